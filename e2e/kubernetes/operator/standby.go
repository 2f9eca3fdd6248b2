package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/suite"
)

// standby follows a cluster with mTLS and authentication, promotes the standby, applies its manifest again, and fails back by force. Applications keep their credentials.
func standby(w *world) error {
	const mTLS = "tls: {client: {mode: Managed, clientAuth: Required}}"
	primary, err := w.usersCluster("standby", mTLS)
	if err != nil {
		return err
	}
	site := deployed{w, "standby-site", "site"}
	apps := &failover{primary: primary, site: site, held: map[string]credentials{}}
	manifest := shopCluster(site.namespace, site.name, site.name, mTLS+"\n  standby: "+primary.asSource())
	var before map[string]string
	return suite.InOrder(
		func() error { return primary.fill("before", 20) },
		apps.provision,
		func() error { return w.apply(shopPlace(site.namespace, strings.Repeat("5a", 32), "")) },
		func() error { return primary.admit(site) },
		apps.copyCA,
		func() error { return w.apply(manifest) },
		func() error { return site.follows(primary) },
		apps.copyUsers,
		func() (err error) { before, err = site.uids(); return err },
		func() error { return site.take("of-standby", "") },
		func() error { _, err := site.backupPhase("of-standby", 3*time.Minute, "Completed"); return err },
		func() error {
			if site.patch(`{"standby": null}`) == nil {
				return errors.New("spec.standby was removed from a standby")
			}
			return nil
		},
		apps.warned,
		func() error {
			addresses, err := w.ctl("-n", site.namespace, "get", "endpointslices", "-l", "kubernetes.io/service-name="+site.name+"-client", "-o", "jsonpath={.items[*].endpoints[*].addresses}")
			if err == nil && strings.TrimSpace(addresses) == "" {
				err = errors.New("the client Service of the standby has no endpoints")
			}
			return err
		},
		func() error { return primary.fill("last", 5) },
		site.promoted,
		func() error {
			after, err := site.uids()
			if err == nil && !maps.Equal(before, after) {
				err = fmt.Errorf("the promotion restarted a member: %v, then %v", before, after)
			}
			return err
		},
		func() error { return site.hasContentOf(primary) },
		apps.kept,
		apps.adoptAndRemove,
		func() error { return site.fill("promoted", 5) },
		func() error { return w.apply(manifest) },
		func() error { _, err := w.plugin("-n", site.namespace, "restart", site.name); return err },
		func() error {
			return await("the restarted cluster accepts writes", time.Minute, func() error { return site.fill("restarted", 1) })
		},
		// The failback.
		func() error { return site.admit(primary) },
		func() error { return primary.patch(`{"standby": ` + site.asSource() + `}`) },
		func() error { _, err := w.plugin("-n", primary.namespace, "follow", primary.name); return err },
		func() error { return primary.follows(site) },
		func() error { return primary.hasContentOf(site) },
		func() error { return primary.take("before-force", "") },
		func() error { _, err := primary.backupPhase("before-force", 3*time.Minute, "Completed"); return err },
		func() error { return site.patch(`{"hibernated": true}`) },
		func() error { return primary.statusShows("StandbyInSync", "Stalled") },
		func() error {
			out, err := w.plugin("-n", primary.namespace, "promote", primary.name, "--force")
			if err == nil && !(regexp.MustCompile(`skipped \d{13} revisions`).MatchString(out) && strings.Contains(out, "may be lost")) {
				err = fmt.Errorf("the forced promotion printed %q", out)
			}
			return err
		},
		func() error { return appUser{primary, "web"}.worksSoon(apps.held["web"]) },
		func() error { return primary.take("after-force", "") },
		func() error { _, err := primary.backupPhase("after-force", 3*time.Minute, "Completed"); return err },
		func() error {
			return w.tool("kubectl", "delete", "namespace", primary.namespace, site.namespace, "--wait=false")
		})
}

// asSource returns the spec.standby of a cluster that follows this one.
func (d deployed) asSource() string {
	return fmt.Sprintf(`{"endpoints": ["https://%s-client.%s.svc:2379"], "caSecretRef": "source-tls", "certificateSecretRef": "source-tls", "passwordSecretRef": "source-root"}`, d.name, d.namespace)
}

// admit gives another site the Secrets that asSource names.
func (d deployed) admit(site deployed) error {
	named := func(name string) string { return fmt.Sprintf(`.metadata = {name: %q}`, name) }
	return errors.Join(d.copyTo(site, named("source-tls"), "secret/"+d.name+"-operator-tls"), d.copyTo(site, named("source-root"), "secret/"+d.name+"-root"))
}

// follows waits until the status shows the source's revision.
func (d deployed) follows(source deployed) error {
	revision, err := source.revision()
	if err != nil {
		return err
	}
	err = await(d.name+" follows "+source.name, 3*time.Minute, func() error {
		o, err := d.get()
		if _, reason := o.condition("StandbyInSync"); err == nil && (reason != "Following" || int64(o.number("status", "standby", "revision")) != revision) {
			err = fmt.Errorf("%s at %v, and the source is at revision %d", reason, o.at("status", "standby"), revision)
		}
		return err
	})
	if err != nil {
		return err
	}
	return d.ready(time.Minute)
}

// promoted promotes a standby, and waits until root has the password of the cluster's own Secret.
func (d deployed) promoted() error {
	if _, err := d.plugin("-n", d.namespace, "promote", d.name); err != nil {
		return err
	}
	return await("root of "+d.name+" has its own password", time.Minute, func() error { _, err := d.revision(); return err })
}

func (d deployed) hasContentOf(other deployed) error {
	want, err := other.content()
	if err != nil {
		return err
	}
	got, err := d.content()
	if err == nil && strings.Join(got, "\n") != strings.Join(want, "\n") {
		err = fmt.Errorf("%s differs from %s: %s", d.name, other.name, difference(want, got))
	}
	return err
}

// etcdSnapshot creates a cluster from a snapshot in etcd's format on a PVC. The snapshot has authentication, with another root password.
func etcdSnapshot(w *world) error {
	old, err := w.usersCluster("snapshot", "")
	if err != nil {
		return err
	}
	fresh := deployed{w, old.namespace, "imported"}
	return suite.InOrder(
		func() error { return old.fill("old", 20) },
		// The PVC gets its volume when a pod uses it.
		func() error { return old.take("binds", "") },
		func() error { _, err := old.backupPhase("binds", 3*time.Minute, "Completed"); return err },
		func() error { return old.saveSnapshot("backups", "etcd.db") },
		func() error {
			return w.apply(shopCluster(fresh.namespace, fresh.name, fresh.name, "bootstrap: {etcdSnapshot: {location: 'pvc://backups/etcd.db'}}"))
		},
		func() error { return fresh.ready(3 * time.Minute) },
		func() error { return fresh.hasContentOf(old) },
		func() error { return w.tool("kubectl", "delete", "namespace", old.namespace, "--wait=false") })
}

func (d deployed) saveSnapshot(claim, name string) error {
	directory, err := d.volume(claim)
	if err != nil {
		return err
	}
	return d.open(func(ctx context.Context, c *clientv3.Client, _ []string) error {
		stream, err := c.Snapshot(ctx)
		if err != nil {
			return err
		}
		defer stream.Close()
		snapshot, err := io.ReadAll(stream)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(directory, name), snapshot, 0o644)
	})
}
