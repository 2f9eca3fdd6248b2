package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

const issuersYaml = `
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: self-signed, namespace: issued}
spec: {selfSigned: {}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: authority, namespace: issued}
spec: {isCA: true, commonName: company, secretName: authority, privateKey: {algorithm: ECDSA, rotationPolicy: Always}, issuerRef: {name: self-signed}}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: company, namespace: issued}
spec: {ca: {secretName: authority}}
`

// certManager moves a cluster with mTLS to cert-manager, which then renews its CA with a new key.
// Clients trust two CAs meanwhile, because the operator's own still issues the certificates of the user and the agent.
func certManager(w *world) error {
	stop, err := w.startCertManager()
	if err != nil {
		return err
	}
	defer stop()
	t, err := w.trustCluster("issued", "tls: {client: {clientAuth: Required}}")
	if err != nil {
		return err
	}
	uids, err := t.uids()
	if err != nil {
		return err
	}
	return t.withoutLockout(2,
		func() error { return w.apply(issuersYaml) },
		t.use(`{"mode": "CertManager", "issuerRef": {"name": "company"}}`), t.settlesOn("authority", 2),
		t.upgradeFromDirectIssuing, t.settlesOn("authority", 2),
		t.renewAuthority, t.reports("CertificatesValid", "step 1 of 3"), t.killOperator, t.settlesOn("authority", 2),
		t.backUp,
		func() error { return t.unchanged(uids) },
		// Every peer and the agent have to connect again.
		func() error { return t.operate("restart", "restart: {reason: test}", 5*time.Minute) },
		t.agentWrites, t.startAgent, t.agentWrites,
		t.use(managedSource), t.settlesOnManaged,
		func() error {
			left, err := t.ctl("-n", t.namespace, "get", "certificates", "-l", t.selector(), "-o", "name")
			if left != "" {
				return fmt.Errorf("the mode Managed has left %s", left)
			}
			return err
		},
	)
}

// startCertManager runs the controller beside the control plane.
func (w *world) startCertManager() (stop func(), err error) {
	if err := w.script("build.sh", "cert-manager"); err != nil {
		return nil, err
	}
	crds := filepath.Join(w.bin, "cert-manager-crds.yaml")
	_, err1 := w.ctl("apply", "--server-side", "-f", crds)
	_, err2 := w.ctl("wait", "--for=condition=Established", "-f", crds)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	log, err := os.Create(filepath.Join(w.run, "log", "cert-manager.log"))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	controller := exec.Command(filepath.Join(w.bin, "cert-manager"))
	controller.Env, controller.Stderr = w.env(), log
	input, err := controller.StdinPipe()
	if err != nil {
		return nil, err
	}
	return func() {
		if err := errors.Join(input.Close(), controller.Wait()); err != nil {
			note("cert-manager failed: %v; see %s", err, log.Name())
		}
	}, controller.Start()
}

// renewAuthority sets the condition with which cert-manager starts every renewal, and waits for the new key.
func (t trustCluster) renewAuthority() error {
	before, err := t.value("authority", "tls.key")
	if err != nil {
		return err
	}
	patch := fmt.Sprintf(`[{"op": "add", "path": "/status/conditions/-", "value": {"type": "Issuing", "status": "True", "lastTransitionTime": %q}}]`, time.Now().Format(time.RFC3339))
	if err := t.kubectl("patch", "certificate", "authority", "--subresource=status", "--type=json", "-p", patch); err != nil {
		return err
	}
	return await("the CA has a new key", time.Minute, func() error {
		now, err := t.value("authority", "tls.key")
		if now == before {
			return errors.New("the key is the same")
		}
		return err
	})
}

// upgradeFromDirectIssuing starts the operator on a peer plane as releases before 0.4.0 leave it, where cert-manager writes the mounted Secrets.
func (t trustCluster) upgradeFromDirectIssuing() error {
	members, err := t.pods()
	if err != nil {
		return err
	}
	commands := [][]string{
		{"-n", operatorNamespace, "scale", "deployment", "--all", "--replicas=0"},
		{"-n", operatorNamespace, "delete", "pods", "--all"},
		{"delete", "secret", t.name + "-peer-trust"},
	}
	var afterwards [][]string
	for member := range members {
		name := member + "-peer-tls"
		commands = append(commands,
			[]string{"delete", "secret", name},
			[]string{"patch", "certificate", name, "--type=merge", "-p", `{"spec": {"secretName": "` + name + `"}}`},
			[]string{"wait", "--for=create", "secret/" + name},
			[]string{"delete", "secret", name + "-issued"})
		afterwards = append(afterwards, []string{"wait", "--for=create", "--timeout=100s", "secret/" + name + "-issued"})
	}
	commands = append(commands, []string{"-n", operatorNamespace, "scale", "deployment", "--all", "--replicas=1"})
	for _, args := range append(commands, afterwards...) {
		if err := t.kubectl(args...); err != nil {
			return err
		}
	}
	return nil
}
