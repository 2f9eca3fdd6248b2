package main

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"time"

	"kvorum.io/e2e/harness/suite"
)

const (
	managedSource = `{"mode": "Managed", "secretRef": null, "issuerRef": null}`
	secretSource  = `{"mode": "Secret", "secretRef": "given", "issuerRef": null}`
	// trustPauseMax is the longest time without a write. It is shorter than one step of a change.
	trustPauseMax = 10 * time.Second
	trustOverlap  = "12s"
)

// trustCluster has three members, a KvorumUser, and a pod with an agent.
type trustCluster struct{ appUser }

func (w *world) trustCluster(namespace, spec string) (trustCluster, error) {
	d, err := w.usersCluster(namespace, spec)
	t := trustCluster{appUser{d, "web"}}
	if err != nil {
		return t, err
	}
	return t, suite.InOrder(
		func() error { return d.overlap(trustOverlap) },
		func() error { return d.patch(`{"replicas": 3}`) },
		func() error { _, err := t.provisioned(""); return err },
		t.startAgent,
		func() error { return d.ready(4 * time.Minute) },
		t.agentWrites,
	)
}

// overlap shortens the steps of a change, for clients that load their files sooner than a kubelet does.
func (d deployed) overlap(duration string) error {
	_, err := d.ctl("-n", d.namespace, "annotate", "--overwrite", "kvc", d.name, "kvorum.io/ca-overlap="+duration)
	return err
}

// changeCA moves both planes to a user's Secret and back, reverts halfway, and kills the operator.
func changeCA(w *world) error {
	t, err := w.trustCluster("trust", "")
	if err != nil {
		return err
	}
	uids, err := t.uids()
	if err != nil {
		return err
	}
	return t.withoutLockout(2,
		t.giveSecret(ellipticKey),
		t.use(secretSource), t.reports("CertificatesValid", "step 2 of 3"), t.clientsSee("given"),
		t.use(managedSource), t.settlesOnManaged,
		t.use(secretSource), t.reports("CertificatesValid", "step 1 of 3"), t.killOperator, t.settlesOn("given", 1),
		t.giveSecret("rsa:2048"), t.settlesOn("given", 1),
		t.backUp,
		func() error { return t.unchanged(uids) },
		t.use(`{"mode": "Managed", "secretRef": null, "clientAuth": "Required"}`),
		t.reports("Progressing", "the agent in the pod trust/app"),
		func() error { return t.unchanged(uids) },
		t.startAgent,
		func() error { return t.rolled(uids, 5*time.Minute) },
		t.settlesOnManaged, t.agentWrites,
	)
}

// withoutLockout runs the steps while clients write, and while the KvorumUser keeps opening new connections.
func (t trustCluster) withoutLockout(leaderChanges uint64, steps ...func() error) error {
	err := t.underWrites("trust", leaderChanges, func(l *ledger) error {
		ctx, cancel := context.WithCancel(context.Background())
		probed := make(chan error, 1)
		go func() { probed <- t.probe(ctx, l) }()
		l.begin()
		err := suite.InOrder(steps...)
		cancel()
		if l.longest() > trustPauseMax {
			err = errors.Join(err, fmt.Errorf("no write was acknowledged for %v", l.longest()))
		}
		return errors.Join(err, <-probed)
	})
	if err != nil {
		return err
	}
	return t.kubectl("delete", "kvc/"+t.name, "pod/app", "--wait=false")
}

// probe connects to every member with the user's Secret of a second ago. It does not retry, so one rejected certificate fails it.
func (t trustCluster) probe(ctx context.Context, l *ledger) error {
	connections := 0
	for ctx.Err() == nil {
		files, err1 := t.credentials()
		config, err2 := files.tlsConfig()
		suite.Pause(ctx, time.Second)
		_, published, err3 := t.trust()
		pods, err4 := t.pods()
		cluster, err5 := t.get()
		if err := errors.Join(err1, err2, err3, err4, err5); err != nil {
			return err
		}
		published.GetClientCertificate = t.operatorCertificate
		l.access.tls.Store(published)
		if _, reason := cluster.condition("Ready"); reason == "QuorumLost" {
			return fmt.Errorf("the cluster reports a lost quorum: %v", cluster.at("status", "conditions"))
		}
		config.ServerName = fmt.Sprintf("%s-client.%s.svc", t.name, t.namespace)
		client := http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
		for name, p := range pods {
			if ready, _ := p.condition("Ready"); ready != "True" {
				continue
			}
			// A member that is stopping fails with other errors.
			if response, err := client.Get("https://" + p.text("status", "podIP") + ":2379/version"); err == nil {
				response.Body.Close()
				connections++
			} else if strings.Contains(err.Error(), "tls: ") {
				return fmt.Errorf("the user is locked out of %s: %w", name, err)
			}
		}
	}
	if connections == 0 {
		return errors.New("the user never connected")
	}
	note("%d new connections, no certificate rejected", connections)
	return nil
}

func (t trustCluster) kubectl(args ...string) error {
	_, err := t.ctl(append([]string{"-n", t.namespace}, args...)...)
	return err
}

func (t trustCluster) use(source string) func() error {
	return func() error { return t.patch(`{"tls": {"client": ` + source + `, "peer": ` + source + `}}`) }
}

// reports waits until the message of a condition contains the text.
func (t trustCluster) reports(condition, text string) func() error {
	return func() error {
		return await(condition+" says "+text, 3*time.Minute, func() error {
			o, err := t.get()
			for _, c := range o.objects("status", "conditions") {
				if c.text("type") == condition && strings.Contains(c.text("message"), text) {
					return nil
				}
			}
			return errors.Join(err, fmt.Errorf("the conditions are %v", o.at("status", "conditions")))
		})
	}
}

func (t trustCluster) value(secret, key string) (string, error) {
	found, err := t.kube.get("-n", t.namespace, "secret", secret)
	if err != nil {
		return "", err
	}
	text, err := base64.StdEncoding.DecodeString(found.text("data", key))
	return string(text), err
}

// clientsSee waits until all members present a certificate from the CA in this Secret.
func (t trustCluster) clientsSee(secret string) func() error {
	return func() error {
		return await("the members use the CA of "+secret, time.Minute, func() error { return t.presents(secret, "ca.crt") })
	}
}

func (t trustCluster) presents(secret, key string) error {
	ca, err1 := t.value(secret, key)
	config, err2 := credentials{"ca.crt": ca}.tlsConfig()
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	config.GetClientCertificate = t.operatorCertificate
	_, err := t.shown(config)
	return err
}

func (t trustCluster) settlesOnManaged() error {
	return t.settles(t.name+"-client-ca", t.name+"-peer-ca", "tls.crt", 1)
}

func (t trustCluster) settlesOn(secret string, clientCAs int) func() error {
	return func() error { return t.settles(secret, secret, "ca.crt", clientCAs) }
}

// settles waits until the members use the CAs in these Secrets, and the former CAs are dropped.
func (t trustCluster) settles(client, peer, key string, clientCAs int) error {
	begin := time.Now()
	defer func() { note("waited %v for the CA of %s", time.Since(begin).Round(time.Second), client) }()
	return await("the change to the CA of "+client+" is over", 4*time.Minute, func() error {
		o, err1 := t.get()
		published, _, err2 := t.trust()
		user, err3 := t.credentials()
		wanted, err4 := t.value(peer, key)
		mounted, err5 := t.value(o.text("status", "leader", "name")+"-peer-tls", "ca.crt")
		if err := errors.Join(err1, err2, err3, err4, err5); err != nil {
			return err
		}
		if _, reason := o.condition("CertificatesValid"); reason != "Valid" {
			return fmt.Errorf("the conditions are %v", o.at("status", "conditions"))
		}
		if count := strings.Count(published, "BEGIN"); count != clientCAs || user["ca.crt"] != published || mounted != wanted {
			return fmt.Errorf("clients trust %d CAs; the user has them: %v; peers trust only theirs: %v", count, user["ca.crt"] == published, mounted == wanted)
		}
		return errors.Join(t.presents(client, key), t.works(user))
	})
}

// giveSecret writes the Secret "given" with a certificate from a new CA. Its key has OpenSSL's traditional format.
func (t trustCluster) giveSecret(algorithm string, extensions ...string) func() error {
	return func() error {
		dir, err := os.MkdirTemp("", "trust")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		request := "req -x509 -nodes -days 90 -newkey " + algorithm
		names := fmt.Sprintf("DNS:*.%[1]s-peer.%[2]s.svc,DNS:*.%[1]s-peer.%[2]s.svc.cluster.local,DNS:%[1]s-client.%[2]s.svc", t.name, t.namespace)
		added := strings.Join(append([]string{"basicConstraints=CA:FALSE", "subjectAltName=" + names}, extensions...), " -addext ")
		for _, args := range []string{
			request + " -subj /CN=company -keyout ca.key -out ca.crt",
			request + " -subj /CN=members -keyout leaf.key -out tls.crt -CA ca.crt -CAkey ca.key -addext " + added,
			"pkey -traditional -in leaf.key -out tls.key",
		} {
			openssl := exec.Command("openssl", strings.Fields(args)...)
			openssl.Dir = dir
			if out, err := openssl.CombinedOutput(); err != nil {
				return fmt.Errorf("openssl %s: %w: %s", args, err, out)
			}
		}
		yaml, err := t.ctl("-n", t.namespace, "create", "secret", "generic", "given", "--dry-run=client", "-o", "yaml",
			"--from-file", dir+"/ca.crt", "--from-file", dir+"/tls.crt", "--from-file", dir+"/tls.key")
		if err != nil {
			return err
		}
		return t.apply(yaml)
	}
}

func (t trustCluster) killOperator() error {
	_, err := t.ctl("-n", operatorNamespace, "delete", "pods", "--all", "--grace-period=0", "--force")
	return err
}

func (t trustCluster) backUp() error {
	_, err := t.plugin("-n", t.namespace, "backup", t.name)
	return err
}

func (t trustCluster) startAgent() error {
	if err := t.kubectl("delete", "pod", "app", "--ignore-not-found"); err != nil {
		return err
	}
	return t.apply(waiter(t.namespace, "app", ", labels: {kvorum.io/inject: "+t.name+"}, annotations: {kvorum.io/prefixes: app/}", ""))
}

func (t trustCluster) agentWrites() error {
	return await("the application writes through its agent", 2*time.Minute, func() error {
		_, err := t.app(t.namespace, "app", "put", "app/key", "value")
		return err
	})
}
