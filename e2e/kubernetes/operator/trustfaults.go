package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"kvorum.io/e2e/harness/suite"
)

const ellipticKey = "ec -pkeyopt ec_paramgen_curve:P-256"

// changeCAInterrupted moves a cluster with mTLS to a user's Secret, while a node fails, the operator crashes and the cluster grows.
// Clients trust two CAs at the end, because the operator's own still issues the certificates of the user and the agent.
func changeCAInterrupted(w *world) error {
	t, err := w.trustCluster("interrupted", "tls: {client: {clientAuth: Required}}")
	if err != nil {
		return err
	}
	return t.withoutLockout(2,
		t.giveSecret(ellipticKey),
		t.use(secretSource), t.hasReissued, t.settlesOn("given", 2),
		t.withoutANode(
			t.use(managedSource), t.killOperator, t.reports("CertificatesValid", "waits for "+t.name+"-"), t.agentWrites,
			t.giveSecret("rsa:2048"), t.use(secretSource), t.reports("CertificatesValid", "step 1 of 3"),
			func() error { return t.patch(`{"replicas": 5}`) },
		),
		t.backUp, t.becomes(`{"replicas": 5}`), t.settlesOn("given", 2),
		t.becomes(`{"replicas": 3}`),
		t.agentWrites, t.startAgent, t.agentWrites,
	)
}

// hasReissued awaits the Event of the second step. That step has no overlap if no CA is dropped, so a poll can miss its condition.
func (t trustCluster) hasReissued() error {
	return await("an Event reports step 2 of 3", 3*time.Minute, func() error {
		messages, err := t.ctl("-n", t.namespace, "get", "events", "--field-selector=reason=CertificatesRotating", "-o", "jsonpath={.items[*].message}")
		if !strings.Contains(messages, "step 2 of 3") {
			return errors.Join(err, fmt.Errorf("the Events say %q", messages))
		}
		return nil
	})
}

// mtlsWithASecret covers the certificates of users that the operator's own never resemble: their common name is not root,
// and they may be valid for servers only.
func mtlsWithASecret(w *world) error {
	d, err := w.usersCluster("given", "tls: {client: {clientAuth: Required}}")
	if err != nil {
		return err
	}
	t := trustCluster{appUser{deployed: d}}
	const serverOnly = "extendedKeyUsage=serverAuth"
	return suite.InOrder(
		func() error { return t.overlap("1s") },
		t.giveSecret(ellipticKey),
		t.becomes(`{"auth": {"enabled": false}}`),
		t.use(secretSource), t.clientsSee("given"),
		t.becomes(`{"auth": {"enabled": true}, "tls": {"peer": `+managedSource+`}}`),
		t.changeRootPassword, t.backUp, d.servesThePlugin,
		// The member demands client certificates until it restarts.
		func() error {
			return t.patch(`{"update": {"strategy": "Manual"}, "tls": {"client": {"clientAuth": "Optional"}}}`)
		},
		t.giveSecret(ellipticKey, serverOnly), t.clientsSee("given"), t.backUp,
		t.becomes(`{"update": {"strategy": null}}`), t.backUp,
		// With this certificate, mTLS would lock the operator out. The backup shows that a re-created pod does not demand it.
		func() error { return t.patch(`{"tls": {"client": {"clientAuth": "Required"}}}`) },
		t.awaitHeldClientAuth,
		func() error { return t.kubectl("delete", "pod", t.name+"-0") },
		t.backUp, t.awaitHeldClientAuth,
		func() error { return t.kubectl("delete", "kvc", t.name, "--wait=false") },
	)
}

func (t trustCluster) awaitHeldClientAuth() error {
	return await("the change of clientAuth waits", time.Minute, func() error {
		if held, err := t.value(t.name+"-client-trust", "held-client-auth"); held != "REQUIRED" {
			return errors.Join(err, errors.New("the operator has not recorded it"))
		}
		return nil
	})
}

// becomes edits the spec, and waits until the cluster is ready with it.
func (t trustCluster) becomes(spec string) func() error {
	return func() error {
		if err := t.patch(spec); err != nil {
			return err
		}
		return t.ready(4 * time.Minute)
	}
}

func (t trustCluster) changeRootPassword() error {
	if err := t.kubectl("patch", "secret", t.name+"-root", "-p", `{"stringData": {"password": "changed"}}`); err != nil {
		return err
	}
	return await("root has the new password", time.Minute, func() error {
		if accepted, err := t.value(t.name+"-operator-login", "password"); accepted != "changed" {
			return errors.Join(err, errors.New("the operator has not set it"))
		}
		_, err := t.read("key")
		return err
	})
}

// withoutANode runs the steps while a follower's node has no power. The cordon keeps a new operator pod away from it.
func (t trustCluster) withoutANode(steps ...func() error) func() error {
	return func() error {
		node, err := t.followerNode()
		if err != nil {
			return err
		}
		number := strings.TrimPrefix(node, "node")
		if err = errors.Join(t.kubectl("cordon", node), t.script("node.sh", "stop", number)); err == nil {
			err = suite.InOrder(steps...)
		}
		return errors.Join(err, t.script("node.sh", number), t.nodeReady(node), t.kubectl("uncordon", node))
	}
}

// followerNode returns a member's node that has neither the leader nor the application.
func (t trustCluster) followerNode() (string, error) {
	_, leading, err1 := t.leader()
	app, err2 := t.kube.get("-n", t.namespace, "pod", "app")
	pods, err3 := t.pods()
	if err := errors.Join(err1, err2, err3); err != nil {
		return "", err
	}
	for _, p := range pods {
		if node := p.text("spec", "nodeName"); node != leading && node != app.text("spec", "nodeName") {
			return node, nil
		}
	}
	return "", fmt.Errorf("the members of %s are not spread over three nodes", t.name)
}
