package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/suite"
)

// storeValues are a parent chart's values for charts/kvorum-store. They name etcd's image and have keys of the parent, as those of APISIX do.
const storeValues = `
etcd:
  replicaCount: 3
  prefix: /shop
  image: {repository: bitnamilegacy/etcd, tag: latest}
  persistence: {storageClass: local, size: 1Gi}
  resources: {requests: {cpu: 50m, memory: 256Mi}, limits: {memory: 768Mi}}
  extraEnvVars: [{name: ETCD_BCRYPT_COST, value: "4"}]
`

// parentRelease is the release "shop" of a parent chart whose dependency "etcd" has three members.
type parentRelease struct {
	*world
	namespace string
	dir       string // temporary; holds the parent chart
	trust     *atomic.Pointer[tls.Config]
}

const dependencyName = "shop-etcd"

// withParentRelease gives a scenario a namespace and a directory. After a failure the namespace stays, for the report.
func (w *world) withParentRelease(namespace string, run func(*parentRelease) error) error {
	dir, err := os.MkdirTemp("", namespace)
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if _, err := w.ctl("create", "namespace", namespace); err != nil {
		return err
	}
	if err := run(&parentRelease{world: w, namespace: namespace, dir: dir}); err != nil {
		return err
	}
	return w.tool("kubectl", "delete", "namespace", namespace, "--wait=false")
}

// dependOn writes the parent chart with this chart as its dependency.
func (b *parentRelease) dependOn(name, path string) error {
	parent := filepath.Join(b.dir, "shop")
	chart := fmt.Sprintf("apiVersion: v2\nname: shop\nversion: 1.0.0\ndependencies: [{name: %s, version: '>=0.0.0-0', alias: etcd}]\n", name)
	return errors.Join(os.RemoveAll(parent),
		os.CopyFS(filepath.Join(parent, "charts", name), os.DirFS(filepath.Join(b.root, path))),
		os.WriteFile(filepath.Join(parent, "Chart.yaml"), []byte(chart), 0o644),
		os.WriteFile(filepath.Join(parent, "values.yaml"), []byte(storeValues), 0o644))
}

func (b *parentRelease) upgrade(settings ...string) error {
	args := []string{"upgrade", "--install", "shop", filepath.Join(b.dir, "shop"), "-n", b.namespace}
	for _, s := range settings {
		args = append(args, "--set", "etcd."+s)
	}
	return b.tool("helm", args...)
}

// rollOut upgrades, and waits until every member runs the new template.
func (b *parentRelease) rollOut(settings ...string) error {
	if err := b.upgrade(settings...); err != nil {
		return err
	}
	return await("the members are ready", 5*time.Minute, func() error {
		o, err := b.get("-n", b.namespace, "statefulset", dependencyName)
		if err != nil {
			return err
		}
		if o.number("status", "observedGeneration") != o.number("metadata", "generation") || o.number("status", "readyReplicas") != 3 || o.number("status", "updatedReplicas") != 3 {
			return fmt.Errorf("%v", o.at("status"))
		}
		return nil
	})
}

// wantError fails unless an action was refused with this text.
func wantError(what string, err error, text string) error {
	if err == nil || !strings.Contains(err.Error(), text) {
		return fmt.Errorf("%s: want an error with %q, got: %v", what, text, err)
	}
	return nil
}

// applyRendered applies the StatefulSet as a tool does that renders the chart without access to the cluster.
func (b *parentRelease) applyRendered(settings ...string) error {
	args := []string{"template", "shop", filepath.Join(b.dir, "shop"), "-n", b.namespace, "-s", "charts/etcd/templates/statefulset.yaml",
		"--set", "etcd.auth.rbac.existingSecret=" + dependencyName, "--set", "etcd.auth.token.privateKey.existingSecret=" + dependencyName + "-jwt-token"}
	for _, s := range settings {
		args = append(args, "--set", "etcd."+s)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	rendered, err := b.command(ctx, "", "helm", args...)
	if err != nil {
		return err
	}
	return b.apply(rendered)
}

func (b *parentRelease) url(member, port int) string {
	scheme := "http"
	if b.trust != nil {
		scheme = "https"
	}
	return fmt.Sprintf("%s://%s-%d.%[2]s-headless.%[4]s.svc.cluster.local:%[5]d", scheme, dependencyName, member, b.namespace, port)
}

func (b *parentRelease) login(user, password string) access {
	return access{tls: b.trust, user: user, password: password, endpoints: func() []string { return []string{b.url(0, 2379), b.url(1, 2379), b.url(2, 2379)} }}
}

func (b *parentRelease) asRoot() (access, error) {
	secret, err := b.get("-n", b.namespace, "secret", dependencyName)
	if err != nil {
		return access{}, err
	}
	password, err := base64.StdEncoding.DecodeString(secret.text("data", "etcd-root-password"))
	return b.login("root", string(password)), err
}

// use runs calls with a client of all members, for at most a minute.
func (a access) use(calls func(context.Context, *clientv3.Client) error) error {
	c, err := a.client(a.endpoints()...)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	return calls(ctx, c)
}

// fingerprint lists the ids, the revision and the hash of every member.
func (a access) fingerprint() (text string, err error) {
	err = a.use(func(ctx context.Context, c *clientv3.Client) error {
		got, err := c.Get(ctx, "any")
		if err != nil {
			return err
		}
		return await("every member has the revision", 30*time.Second, func() error {
			text = fmt.Sprintf("cluster %x, revision %d", got.Header.ClusterId, got.Header.Revision)
			for _, endpoint := range a.endpoints() {
				hash, err := c.HashKV(ctx, endpoint, got.Header.Revision)
				if err != nil {
					return err
				}
				text += fmt.Sprintf(", member %x has hash %d", hash.Header.MemberId, hash.Hash)
			}
			return nil
		})
	})
	return text, err
}

func (b *parentRelease) refusesAnonymous() error {
	return wantError("a read without a login", b.login("", "").use(func(ctx context.Context, c *clientv3.Client) error {
		_, err := c.Get(ctx, "any")
		return err
	}), rpctypes.ErrUserEmpty.Error())
}

// storeChart installs the chart with mTLS, and restarts its members under load.
func storeChart(w *world) error {
	return w.withParentRelease("fresh", func(b *parentRelease) error {
		if _, err := b.ctl("label", "namespace", b.namespace, "pod-security.kubernetes.io/enforce=restricted"); err != nil {
			return err
		}
		if err := errors.Join(b.dependOn("kvorum-store", "charts/kvorum-store"), b.makeCertificate()); err != nil {
			return err
		}
		var settings []string
		for _, side := range []string{"auth.client.", "auth.peer."} {
			settings = append(settings, side+"secureTransport=true", side+"enableAuthentication=true", side+"existingSecret=tls", side+"caFilename=cert.pem")
		}
		if err := b.rollOut(settings...); err != nil {
			return err
		}
		root, err := b.asRoot()
		if err != nil {
			return err
		}
		// Without a login, the certificate's name counts, and it is no user's.
		err = b.login("", "").use(func(ctx context.Context, c *clientv3.Client) error {
			_, err := c.Get(ctx, "any")
			return err
		})
		if err := errors.Join(wantError("a read without a login", err, rpctypes.ErrPermissionDenied.Error()),
			wantError("another replicaCount", b.upgrade(append(settings, "replicaCount=5")...), "Set replicaCount=3"),
			wantError("another replicaCount without Helm", b.applyRendered("replicaCount=5"), "is invalid")); err != nil {
			return err
		}
		// The clients keep the first password, so this also shows that an upgrade keeps it.
		load := write("fresh", root)
		err = b.rollOut(append(settings, "logLevel=warn")...)
		if err == nil {
			_, err = load.served(time.Minute)
		}
		summary, lost := load.finish()
		note("rolling update: %s", summary)
		if err := errors.Join(err, lost); err != nil {
			return err
		}
		return b.loseMajority(settings)
	})
}

// loseMajority empties two volumes while the third member is down, in the mode that helm template renders.
func (b *parentRelease) loseMajority(settings []string) error {
	scale := func(replicas string) error {
		return b.tool("kubectl", "-n", b.namespace, "scale", "statefulset", dependencyName, "--replicas="+replicas)
	}
	emptiedLog := func(text string) error {
		return await("the emptied members log "+text, 3*time.Minute, func() error {
			for _, pod := range []string{dependencyName + "-0", dependencyName + "-1"} {
				if log := b.logs(b.namespace, pod); !strings.Contains(log, text) {
					return fmt.Errorf("the log of %s: %s", pod, log)
				}
			}
			return nil
		})
	}
	return suite.InOrder(
		func() error { return b.rollOut(append(settings, "logLevel=warn", "emptyVolume=bootstrap")...) },
		func() error { return scale("0") },
		func() error {
			return b.tool("kubectl", "-n", b.namespace, "wait", "--for=delete", "pod/"+dependencyName+"-2", "--timeout=2m")
		},
		func() error {
			return b.tool("kubectl", "-n", b.namespace, "delete", "pvc", "data-"+dependencyName+"-0", "data-"+dependencyName+"-1")
		},
		func() error { return scale("2") },
		func() error { return emptiedLog(`"waiting-for":["` + dependencyName + `-2"]`) },
		func() error { return scale("3") },
		func() error { return emptiedLog("has already been bootstrapped") })
}

// makeCertificate creates the Secret "tls". Its self-signed certificate is that of the CA, the members and the clients.
func (b *parentRelease) makeCertificate() error {
	cert, key := filepath.Join(b.dir, "cert.pem"), filepath.Join(b.dir, "key.pem")
	out, err := exec.Command("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "1", "-subj", "/CN=shop",
		"-addext", fmt.Sprintf("subjectAltName=DNS:*.%s-headless.%s.svc.cluster.local", dependencyName, b.namespace), "-out", cert, "-keyout", key).CombinedOutput()
	if err != nil {
		return fmt.Errorf("openssl: %w: %s", err, out)
	}
	pair, err := tls.LoadX509KeyPair(cert, key)
	if err != nil {
		return err
	}
	roots := x509.NewCertPool()
	roots.AddCert(pair.Leaf)
	b.trust = new(atomic.Pointer[tls.Config])
	b.trust.Store(&tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12})
	_, err = b.ctl("-n", b.namespace, "create", "secret", "generic", "tls", "--from-file", cert, "--from-file", key)
	return err
}

// storeChartMove follows docs/bitnami.md: it moves a bundled etcd to Kvorum, and then replaces a member whose volume is lost.
func storeChartMove(w *world) error {
	return w.withParentRelease("move", func(b *parentRelease) error {
		root, lease, err := b.startEtcd()
		if err != nil {
			return err
		}
		if err := b.dependOn("kvorum-store", "charts/kvorum-store"); err != nil {
			return err
		}
		if err := errors.Join(wantError("an upgrade while etcd runs", b.upgrade(), "delete statefulset "+dependencyName+" --cascade=foreground"),
			wantError("an upgrade without the password", b.upgrade("auth.rbac.create=false"), "It has a root password"),
			wantError("an upgrade with other names", b.upgrade("fullnameOverride=other"), "would start an empty cluster"),
			wantError("a rolling update without Helm", b.applyRendered(), "is invalid")); err != nil {
			return err
		}
		before, err := root.fingerprint()
		if err != nil {
			return err
		}
		stopped := time.Now()
		if err := b.tool("kubectl", "-n", b.namespace, "delete", "statefulset", dependencyName, "--cascade=foreground"); err != nil {
			return err
		}
		if err := b.rollOut(); err != nil {
			return err
		}
		note("moved in %v: %s", time.Since(stopped).Round(time.Second), before)
		if !strings.Contains(b.logs(b.namespace, dependencyName+"-0"), "converted the data directory of etcd") {
			return errors.New("the first member has not logged a conversion")
		}
		if after, err := root.fingerprint(); err != nil || after != before {
			return fmt.Errorf("etcd had %s; Kvorum has %s: %v", before, after, err)
		}
		if err := errors.Join(b.refusesAnonymous(), b.login("app", "app-password").use(func(ctx context.Context, c *clientv3.Client) error {
			left, err := c.TimeToLive(ctx, lease, clientv3.WithAttachedKeys())
			if err != nil || left.TTL <= 0 || len(left.Keys) != 1 {
				return fmt.Errorf("the lease after the move: %v: %v", left, err)
			}
			if _, err := c.Put(ctx, "/shop/after", "the move"); err != nil {
				return err
			}
			_, err = c.Put(ctx, "/other", "")
			return wantError("a write outside the user's prefix", err, rpctypes.ErrPermissionDenied.Error())
		})); err != nil {
			return err
		}
		return b.replaceLostMember(root)
	})
}

// startEtcd installs real etcd with users, a lease and a history, and with the files that Bitnami's scripts leave in the volumes.
func (b *parentRelease) startEtcd() (root access, lease clientv3.LeaseID, err error) {
	if err := errors.Join(b.loadEtcdImage(), b.dependOn("etcd", "e2e/kubernetes/operator/testdata/bundled-etcd")); err != nil {
		return root, 0, err
	}
	if err := b.rollOut(); err != nil {
		return root, 0, err
	}
	if root, err = b.asRoot(); err != nil {
		return root, 0, err
	}
	err = b.login("", "").use(func(ctx context.Context, c *clientv3.Client) error {
		granted, err := c.Grant(ctx, 3600)
		if err != nil {
			return err
		}
		lease = granted.ID
		var all []error
		keep := func(_ any, err error) { all = append(all, err) }
		for i := range 200 {
			keep(c.Put(ctx, fmt.Sprint("/shop/", i%50), fmt.Sprint("value ", i)))
		}
		keep(c.Delete(ctx, "/shop/7"))
		keep(c.Put(ctx, "/shop/leased", "", clientv3.WithLease(lease)))
		keep(c.RoleAdd(ctx, "app"))
		keep(c.RoleGrantPermission(ctx, "app", "/shop/", clientv3.GetPrefixRangeEnd("/shop/"), clientv3.PermissionType(clientv3.PermReadWrite)))
		keep(c.UserAdd(ctx, "app", "app-password"))
		keep(c.UserGrantRole(ctx, "app", "app"))
		keep(c.UserAdd(ctx, "root", root.password))
		keep(c.UserGrantRole(ctx, "root", "root"))
		keep(c.AuthEnable(ctx))
		return errors.Join(all...)
	})
	if err != nil {
		return root, 0, err
	}
	for member := range 3 {
		volume, err := deployed{world: b.world, namespace: b.namespace}.volume(fmt.Sprintf("data-%s-%d", dependencyName, member))
		if err != nil {
			return root, 0, err
		}
		for _, name := range []string{"member_removal.log", "data/member_id", "data/new_member_envs"} {
			file := filepath.Join(volume, name)
			if err := errors.Join(os.WriteFile(file, []byte("left by a script\n"), 0o700), os.Chown(file, 1001, 0)); err != nil {
				return root, 0, err
			}
		}
	}
	return root, lease, nil
}

func (b *parentRelease) loadEtcdImage() error {
	files, archive := filepath.Join(b.dir, "image"), filepath.Join(b.dir, "etcd.tar")
	program, err := os.ReadFile(filepath.Join(b.bin, "etcd"))
	if err != nil {
		return err
	}
	if err := errors.Join(os.Mkdir(files, 0o755), os.WriteFile(filepath.Join(files, "etcd"), program, 0o755)); err != nil {
		return err
	}
	if err := b.script("image.sh", "localhost/etcd:1", files, archive, "/etcd"); err != nil {
		return err
	}
	return b.script("image.sh", "load", archive)
}

// replaceLostMember deletes a PVC, checks that its member stays out, and replaces it without a restart of the others.
func (b *parentRelease) replaceLostMember(root access) error {
	pod := dependencyName + "-1"
	survivors := root
	survivors.endpoints = func() []string { return []string{b.url(0, 2379), b.url(2, 2379)} }
	uids := func() (string, error) {
		return b.ctl("-n", b.namespace, "get", "pod", dependencyName+"-0", dependencyName+"-2", "-o", "jsonpath={.items[*].metadata.uid}")
	}
	before, err := uids()
	if err != nil {
		return err
	}
	if err := b.tool("kubectl", "-n", b.namespace, "delete", "pvc/data-"+pod, "pod/"+pod); err != nil {
		return err
	}
	err = await("the member without data refuses to start", 3*time.Minute, func() error {
		if log := b.logs(b.namespace, pod); !strings.Contains(log, "couldn't find local name") {
			return fmt.Errorf("its log: %s", log)
		}
		return nil
	})
	if err != nil {
		return err
	}
	err = survivors.use(func(ctx context.Context, c *clientv3.Client) error {
		list, err := c.MemberList(ctx)
		if err != nil {
			return err
		}
		for _, m := range list.Members {
			if m.Name == pod {
				if _, err := c.MemberRemove(ctx, m.ID); err != nil {
					return err
				}
			}
		}
		return await("the member is added", 30*time.Second, func() error {
			_, err := c.MemberAdd(ctx, []string{b.url(1, 2380)})
			return err
		})
	})
	if err != nil {
		return err
	}
	if err := b.rollOut("emptyVolume=join"); err != nil {
		return err
	}
	if err := b.rollOut(); err != nil {
		return err
	}
	if after, err := uids(); err != nil || after != before {
		return fmt.Errorf("the other members were restarted: %s became %s: %v", before, after, err)
	}
	return root.use(func(ctx context.Context, c *clientv3.Client) error {
		survivor, err := c.HashKV(ctx, b.url(0, 2379), 0)
		if err != nil {
			return err
		}
		replaced, err := c.HashKV(ctx, b.url(1, 2379), 0)
		if err == nil && replaced.Hash != survivor.Hash {
			err = fmt.Errorf("the new member has the hash %d instead of %d", replaced.Hash, survivor.Hash)
		}
		return err
	})
}
