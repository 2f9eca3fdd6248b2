package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/suite"
)

// appUser is a KvorumUser of a cluster in its own namespace. It may write the keys below its name.
type appUser struct {
	deployed
	user string
}

// credentials are the keys of a KvorumUser's Secret.
type credentials map[string]string

func (u appUser) secretName() string { return "kvorum-user-" + u.user }

func (u appUser) create(spec string) error {
	return u.apply(fmt.Sprintf("{apiVersion: kvorum.io/v1alpha1, kind: KvorumUser, metadata: {name: %s, namespace: %s}, spec: {%s}}", u.user, u.namespace,
		join(fmt.Sprintf("clusterRef: %s, permissions: [{prefix: %s/, access: ReadWrite}]", u.name, u.user), spec)))
}

// annotate sets an annotation, which also triggers a reconcile of the user.
func (u appUser) annotate(annotation string) error {
	_, err := u.ctl("-n", u.namespace, "annotate", "--overwrite", "kvu", u.user, annotation)
	return err
}

// reaches waits until a condition has a reason.
func (u appUser) reaches(condition, reason string) error {
	return await(fmt.Sprintf("%s of the user %s is %s", condition, u.user, reason), 90*time.Second, func() error {
		o, err := u.kube.get("-n", u.namespace, "kvu", u.user)
		if _, found := o.condition(condition); err != nil || found != reason {
			return fmt.Errorf("status %v, %v", o.at("status"), err)
		}
		return nil
	})
}

func (u appUser) credentials() (credentials, error) {
	secret, err := u.kube.get("-n", u.namespace, "secret", u.secretName())
	if err != nil {
		return nil, err
	}
	found := credentials{}
	data, _ := secret.at("data").(map[string]any)
	for key := range data {
		value, err := base64.StdEncoding.DecodeString(secret.text("data", key))
		if err != nil {
			return nil, err
		}
		found[key] = string(value)
	}
	return found, nil
}

// provisioned creates the user and returns its credentials.
func (u appUser) provisioned(spec string) (credentials, error) {
	if err := u.create(spec); err != nil {
		return nil, err
	}
	if err := u.reaches("Ready", "Provisioned"); err != nil {
		return nil, err
	}
	return u.credentials()
}

func (c credentials) tlsConfig() (*tls.Config, error) {
	trust := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	trust.RootCAs.AppendCertsFromPEM([]byte(c["ca.crt"]))
	if c["tls.crt"] != "" {
		pair, err := tls.X509KeyPair([]byte(c["tls.crt"]), []byte(c["tls.key"]))
		if err != nil {
			return nil, err
		}
		trust.Certificates = []tls.Certificate{pair}
	}
	return trust, nil
}

// put opens a new connection with only the Secret's content, and writes a key.
func (c credentials) put(key string) error {
	trust, err := c.tlsConfig()
	if err != nil {
		return err
	}
	a := access{tls: new(atomic.Pointer[tls.Config]), user: c["username"], password: c["password"]}
	a.tls.Store(trust)
	client, err := a.client(c["endpoints"])
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	_, err = client.Put(ctx, key, "value")
	return err
}

// via returns the credentials with the address of one member, because this machine does not route to Services.
func (c credentials) via(d deployed) credentials {
	direct := maps.Clone(c)
	if members := d.follow(d.namespace, d.selector(), "https", d.name+"-peer")(); len(members) > 0 {
		direct["endpoints"] = members[0]
	}
	return direct
}

func (u appUser) works(c credentials) error {
	if err := c.via(u.deployed).put(u.user + "/key"); err != nil {
		return fmt.Errorf("%s cannot write: %w", c["username"], err)
	}
	return nil
}

func (u appUser) worksSoon(c credentials) error {
	return await("the credentials work", 90*time.Second, func() error { return u.works(c) })
}

// refusedSoon waits until the store rejects the credentials. A network error does not count.
func (u appUser) refusedSoon(c credentials) error {
	return await(c["username"]+" is refused", 90*time.Second, func() error {
		err := u.works(c)
		if err == nil || !strings.Contains(err.Error(), "authentication failed") && !strings.Contains(err.Error(), "permission denied") {
			return fmt.Errorf("the write ended with %v", err)
		}
		return nil
	})
}

// rotate asks for new credentials and returns them.
func (u appUser) rotate(old credentials) (next credentials, err error) {
	if err := u.annotate("kvorum.io/rotate=after-" + old["username"]); err != nil {
		return nil, err
	}
	err = await("the Secret has new credentials", time.Minute, func() (err error) {
		if next, err = u.credentials(); err == nil && next["username"] == old["username"] {
			return errors.New("it has the old ones")
		}
		return err
	})
	return next, err
}

// usersCluster creates a cluster of one member in a namespace of its own. The caller deletes the namespace.
func (w *world) usersCluster(namespace, spec string) (deployed, error) {
	d := deployed{w, namespace, "kv"}
	if err := w.apply(shopPlace(namespace, strings.Repeat("5a", 32), "") + "---" + shopCluster(namespace, d.name, d.name, spec)); err != nil {
		return d, err
	}
	return d, d.ready(3 * time.Minute)
}

// consumerYaml is a pod as a chart makes it: it has the Secret in environment variables and one file.
const consumerYaml = `
apiVersion: v1
kind: Pod
metadata: {name: POD, namespace: NAMESPACE}
spec:
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  ` + podSecurity + `
  containers:
  - name: app
    image: localhost/etcdctl:1
    args: [watch, web/key, --rev=REVISION]
    env:
    - {name: ETCDCTL_ENDPOINTS, valueFrom: {secretKeyRef: {name: SECRET, key: endpoints}}}
    - {name: ETCDCTL_USER, valueFrom: {secretKeyRef: {name: SECRET, key: username}}}
    - {name: ETCDCTL_PASSWORD, valueFrom: {secretKeyRef: {name: SECRET, key: etcd-password}}}
    - {name: ETCDCTL_CACERT, value: /etcd/ca.crt}
    - {name: ETCDCTL_DIAL_TIMEOUT, value: 30s}
    volumeMounts: [{name: etcd, mountPath: /etcd}]
    ` + appSecurity + `
  volumes: [{name: etcd, secret: {secretName: SECRET}}]
`

// connectAnApplication gives an application a KvorumUser, rotates its password under it, and takes the user away.
func connectAnApplication(w *world) error {
	return w.withAnyCluster("us-east", connectTo)
}

// withAnyCluster uses the shared cluster if that exists, and else one of its own in this namespace.
func (w *world) withAnyCluster(namespace string, use func(deployed) error) error {
	if _, err := w.the().get(); err == nil {
		return use(w.the())
	}
	defer w.ctl("delete", "namespace", namespace, "--wait=false")
	d, err := w.usersCluster(namespace, "")
	if err != nil {
		return err
	}
	return use(d)
}

func connectTo(d deployed) error {
	w := d.world
	begin := time.Now()
	web, legacy := appUser{d, "web"}, appUser{d, "legacy"}
	first, err := web.provisioned("rotation: {gracePeriod: 0s}, secretTemplate: {extraKeys: {etcd-password: password}}")
	if err != nil {
		return err
	}
	if err := first.via(d).put("other/key"); err == nil || !strings.Contains(err.Error(), "permission denied") {
		return fmt.Errorf("a write outside the prefix ended with %v", err)
	}
	const pod = "web-with-a-user"
	var second credentials
	err = suite.InOrder(
		func() error { return web.works(first) },
		func() error {
			// Earlier revisions of a shared cluster may be compacted.
			revision, err := d.modRevision("web/key")
			if err != nil {
				return err
			}
			return w.apply(strings.NewReplacer("REVISION", fmt.Sprint(revision), "POD", pod, "NAMESPACE", d.namespace, "SECRET", web.secretName()).Replace(consumerYaml))
		},
		func() error {
			return await("the application reads its key", 2*time.Minute, func() error {
				if out, err := w.ctl("-n", d.namespace, "logs", pod); !strings.Contains(out, "PUT\nweb/key\nvalue") {
					return fmt.Errorf("it wrote %q, %v", out, err)
				}
				return nil
			})
		},
		func() error { _, err := w.readyPod(d.namespace, pod); return err },
		// The pod still has the first password, so that outlasts its grace period.
		func() (err error) { second, err = web.rotate(first); return err },
		func() error { return web.works(second) },
		func() error { return web.annotate("look=1") },
		func() error { return web.reaches("Rotated", "PodsNotRestarted") },
		func() error { return web.works(first) },
		func() error { _, err := w.ctl("-n", d.namespace, "delete", "pod", pod); return err },
		func() error { return web.annotate("look=2") },
		func() error { return web.refusedSoon(first) },
		// Somebody changes the password by hand, and creates a user that a KvorumUser then asks for.
		func() error {
			return d.open(func(ctx context.Context, c *clientv3.Client, _ []string) error {
				_, changed := c.UserChangePassword(ctx, second["username"], "by hand")
				_, added := c.UserAdd(ctx, "legacy", "by hand")
				return errors.Join(changed, added)
			})
		},
		func() error { return legacy.create("username: legacy") },
		func() error { return legacy.reaches("Ready", "UsernameTaken") },
		func() error { return web.worksSoon(second) },
		func() error { _, err := w.ctl("-n", d.namespace, "delete", "kvu", web.user, legacy.user); return err },
		func() error { return web.refusedSoon(second) },
		func() error {
			return d.open(func(ctx context.Context, c *clientv3.Client, _ []string) error {
				_, kept := c.Authenticate(ctx, "legacy", "by hand")
				_, removed := c.UserDelete(ctx, "legacy")
				return errors.Join(kept, removed)
			})
		},
		func() error {
			return await("the Secret is deleted", time.Minute, func() error {
				if _, err := web.credentials(); !errors.Is(err, errNotFound) {
					return fmt.Errorf("reading it ended with %v", err)
				}
				return nil
			})
		})
	note("from the first KvorumUser to its deletion: %v", time.Since(begin).Round(time.Second))
	return err
}

// worksWithLateFiles connects again and again while something runs, each time with the Secret as it was 90 s before: a kubelet can take that long.
func (u appUser) worksWithLateFiles(run func() error) error {
	type version struct {
		at   time.Time
		keys credentials
	}
	first, err := u.credentials()
	if err != nil {
		return err
	}
	versions := []version{{time.Now(), first}}
	done := make(chan error, 1)
	go func() { done <- run() }()
	for {
		now, err := u.credentials()
		if err != nil {
			return err
		}
		versions = append(versions, version{time.Now(), now})
		for len(versions) > 1 && time.Since(versions[1].at) > 90*time.Second {
			versions = versions[1:]
		}
		if err := u.works(versions[0].keys); err != nil {
			return fmt.Errorf("with the Secret of %v ago: %w", time.Since(versions[0].at).Round(time.Second), err)
		}
		select {
		case err := <-done:
			return err
		case <-time.After(3 * time.Second):
		}
	}
}

// saved is an object as a tool like Velero creates it again: without uid, owners and status.
func (u appUser) saved(kind, name string) (string, error) {
	o, err := u.kube.get("-n", u.namespace, kind, name)
	if err != nil {
		return "", err
	}
	delete(o, "status")
	maps.DeleteFunc(o.at("metadata").(map[string]any), func(field string, _ any) bool {
		return !slices.Contains([]string{"name", "namespace", "labels", "annotations"}, field)
	})
	text, err := json.Marshal(o)
	return string(text), err
}

// comesBack deletes the user and its Secret, and restores them in one of the two orders.
func (u appUser) comesBack(secretFirst bool) error {
	before, err1 := u.credentials()
	secret, err2 := u.saved("secret", u.secretName())
	user, err3 := u.saved("kvu", u.user)
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	create := func(text string) func() error {
		return func() error {
			_, err := u.command(context.Background(), text, "kubectl", "create", "-f", "-")
			return err
		}
	}
	restore := []func() error{create(user), func() error { return u.reaches("Ready", "WaitingForSecret") }, create(secret)}
	if secretFirst {
		restore = []func() error{create(secret), create(user)}
	}
	return suite.InOrder(
		func() error {
			_, err := u.ctl("-n", u.namespace, "delete", "kvu", u.user, "--cascade=foreground")
			return err
		},
		func() error { return u.refusedSoon(before) },
		func() error { return suite.InOrder(restore...) },
		func() error { return u.reaches("Ready", "Provisioned") },
		func() error { return u.works(before) })
}

// restoreApplicationUsers takes a user with a password and one with a certificate through a restore in place, a restore of their objects, and a new CA.
func restoreApplicationUsers(w *world) error {
	defer w.ctl("delete", "namespace", "us-west", "--wait=false")
	d, err := w.usersCluster("us-west", "tls: {client: {mode: Managed, clientAuth: Required}}")
	if err != nil {
		return err
	}
	web, mtls, gone := appUser{d, "web"}, appUser{d, "mtls"}, appUser{d, "gone"}
	var old, current, certificate, deleted credentials
	plugin := func(args ...string) func() error {
		return func() error {
			if out, err := w.plugin(append([]string{"-n", d.namespace}, args...)...); err != nil {
				return fmt.Errorf("%w: %s", err, out)
			}
			return d.ready(4 * time.Minute)
		}
	}
	return suite.InOrder(
		func() (err error) { deleted, err = gone.provisioned(""); return err },
		func() error { return d.take("early", "type: Full") },
		func() error { _, err := d.backupPhase("early", 3*time.Minute, "Completed"); return err },
		func() error { _, err := w.ctl("-n", d.namespace, "delete", "kvu", gone.user); return err },
		func() (err error) { old, err = web.provisioned(""); return err },
		func() (err error) { current, err = web.rotate(old); return err },
		func() (err error) { certificate, err = mtls.provisioned("authentication: Certificate"); return err },
		// The backup has the deleted user and none of the others.
		plugin("restore", d.name, "early", "--acknowledge-data-loss"),
		func() error {
			return errors.Join(web.worksSoon(current), web.worksSoon(old), mtls.worksSoon(certificate), gone.refusedSoon(deleted))
		},
		func() error { return web.comesBack(false) },
		func() error { return web.works(old) },
		func() error { return mtls.comesBack(true) },
		func() error { return mtls.worksWithLateFiles(plugin("rotate-certificates", d.name, "--authority")) },
		func() error {
			return await("the Secret has the new CA and a certificate of it", time.Minute, func() error {
				ca, _, err1 := d.trust()
				renewed, err2 := mtls.credentials()
				if err := errors.Join(err1, err2); err != nil {
					return err
				}
				if renewed["ca.crt"] != ca || ca == certificate["ca.crt"] {
					return errors.New("ca.crt is not the new CA")
				}
				return mtls.works(renewed)
			})
		})
}
