package mixed

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/local"
)

func leader(t *testing.T, c *local.Cluster) *local.Member {
	t.Helper()
	var found *local.Member
	eventually(t, c.Members[0], "a leader", func() bool {
		for _, m := range c.Members {
			if metric(m, "etcd_server_is_leader") == 1 {
				found = m
			}
		}
		return found != nil
	})
	return found
}

func restartLeader(t *testing.T, c *local.Cluster) {
	t.Helper()
	m := leader(t, c)
	m.Kill()
	leader(t, c)
	serve(t, c, c.Program, m)
}

func TestStandbyReplacesEtcdUnderLoadAndGoesBack(t *testing.T) {
	old := running(t, etcd(), 3)
	enableAuth(t, old.Members[0])
	oldRoot := login(t, "root", old.Members...)
	clients, link := newSwitch(t, old.Members...), newSwitch(t, old.Members...)
	app := login(t, "app", clients.member)
	l := startLoad(t, app)
	l.advance(t, old.Members[0], 100)
	compact(t, oldRoot, l.lastWatched()-50)
	session := retried(t, func(ctx context.Context) (*clientv3.LeaseGrantResponse, error) { return app.Grant(ctx, 120) }).ID
	_, err := app.KeepAlive(t.Context(), session)
	must(t, err)
	l.slow()

	standby := standbyOf(t, 3, link.member)
	m := standby.Members[0]
	awaitVerified(t, m, l.lastWatched())

	t.Log("both sides lose their leader, and the users change")
	restartLeader(t, standby)
	restartLeader(t, old)
	addUser(t, old.Members[0], "second")
	largeRevisions(t, oldRoot, "followed")
	awaitVerified(t, m, revisionOf(t, oldRoot))

	t.Log("the source compacts past the standby")
	retried(t, func(ctx context.Context) (*clientv3.PutResponse, error) { return oldRoot.Put(ctx, "app/deleted", "") })
	// The standby's last write must survive at the source. Otherwise it cannot rule out a rollback, and waits for a person.
	l.writing.Lock()
	awaitVerified(t, m, put(t, oldRoot, "app/kept", ""))
	link.leadTo()
	l.writing.Unlock()
	retried(t, func(ctx context.Context) (*clientv3.DeleteResponse, error) { return oldRoot.Delete(ctx, "app/deleted") })
	l.advance(t, m, 30)
	compact(t, oldRoot, l.lastWatched())
	eventually(t, m, "a lag", func() bool { return metric(m, "kvorum_standby_lag_seconds") > 2 })
	commandPrints(t, m, "Problem:   source "+link.member.Client, "standby")
	link.leadTo(old.Members...)
	awaitVerified(t, m, revisionOf(t, oldRoot))
	if seeds := metric(m, "kvorum_standby_seeds_total"); seeds < 2 {
		t.Fatalf("the standby has loaded %v snapshots", seeds)
	}

	t.Log("the clients move to Kvorum")
	following, mirrorLog := mirror(t, standby, old)
	must(t, following.Start())
	awaitLogged(t, mirrorLog, "waiting until the source is promoted")
	commandFails(t, m, "the source still changes", "promote", "--quiet-time=30s")
	clients.leadTo()
	// The mirror begins with a temporary lease at etcd, and could also repair a difference before the comparison.
	must(t, following.Process.Signal(syscall.SIGSTOP))
	promote(t, m)
	sameContent(t, old.Members[0], m)
	must(t, following.Process.Signal(syscall.SIGCONT))
	clients.leadTo(standby.Members...)
	l.advance(t, m, 50)
	keys, _ := l.acknowledged()
	holds(t, m, keys)

	t.Log("etcd follows Kvorum")
	newRoot := login(t, "root", standby.Members...)
	addUser(t, m, "third")
	etcdctl(t, m, "--user", "root:root", "user", "delete", "second")
	largeRevisions(t, newRoot, "mirrored")
	restartLeader(t, old)
	reached := revisionOf(t, newRoot)
	eventually(t, mirrorLog, "etcd's revision", func() bool { return min(revisionOf(t, oldRoot), l.lastWatched()) >= reached })
	compact(t, newRoot, reached)

	t.Log("the clients move back")
	clients.leadTo()
	must(t, following.Process.Kill())
	_ = following.Wait()
	await(t, mirrorLog, "the last mirror", func() bool {
		last, log := mirror(t, standby, old, "--until-caught-up")
		err := last.Run()
		if err != nil && !strings.Contains(log.Log(), "still changes") {
			t.Fatal(log.Tail())
		}
		return err == nil
	})
	sameContent(t, m, old.Members[0])
	etcdctl(t, old.Members[0], "--user", "third:third", "get", "key")
	clients.leadTo(old.Members...)
	l.advance(t, old.Members[0], 20)
	l.finish(t, old.Members[0])
	keys, _ = l.acknowledged()
	holds(t, old.Members[0], keys)
	if retried(t, func(ctx context.Context) (*clientv3.LeaseKeepAliveResponse, error) {
		return app.KeepAliveOnce(ctx, session)
	}).TTL != 120 {
		t.Fatal("the session's lease has another TTL")
	}
}

func refusesWrites(t *testing.T, m *local.Member, lease clientv3.LeaseID) {
	t.Helper()
	client := login(t, "root", m)
	ctx := t.Context()
	for name, err := range map[string]error{
		"put":     second(client.Put(ctx, "key", "other")),
		"delete":  second(client.Delete(ctx, "key")),
		"txn":     second(client.Txn(ctx).Then(clientv3.OpPut("key", "other")).Commit()),
		"compact": second(client.Compact(ctx, 2)),
		"grant":   second(client.Grant(ctx, 60)),
		"revoke":  second(client.Revoke(ctx, lease)),
		"role":    second(client.RoleAdd(ctx, "role")),
	} {
		if err == nil || !strings.Contains(err.Error(), readOnlyStandby) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func second[T any](_ T, err error) error { return err }

func TestStandbyOfKvorumFailsOverAndBack(t *testing.T) {
	primary := running(t, *server, 1)
	p := primary.Members[0]
	link := newSwitch(t)
	site := standbyOf(t, 1, link.member)
	s := site.Members[0]
	refusesWrites(t, s, 1)
	if _, err := login(t, "root", s).KeepAliveOnce(t.Context(), 1); err == nil || !strings.Contains(err.Error(), readOnlyStandby) {
		t.Errorf("keep-alive without a copy: %v", err)
	}
	commandFails(t, s, "no consistent data", "promote", "--force")

	etcdctl(t, p, "put", "key", "value")
	link.leadTo(p)
	awaitVerified(t, s, 2)
	hasKey(t, s)
	refusesWrites(t, s, 1)

	t.Log("the roles are swapped without a loss")
	must(t, p.Stop(limit))
	primary.Extra = []string{"--standby-of", s.Client, "--standby-compare-interval=1s"}
	serve(t, primary, *server, p)
	commandPrints(t, p, "following", "standby", "follow")
	refusesWrites(t, p, 1)
	promote(t, s)
	etcdctl(t, s, "put", "later", "value")
	awaitVerified(t, p, 3)

	t.Log("a promoted cluster ignores its flag, also after a crash")
	s.Kill()
	serve(t, site, *server, s)
	writer, reader := login(t, "root", s), login(t, "root", p)
	lease := retried(t, func(ctx context.Context) (*clientv3.LeaseGrantResponse, error) { return writer.Grant(ctx, 5) }).ID
	_, err := writer.KeepAlive(t.Context(), lease)
	must(t, err)
	leased, err := writer.Put(t.Context(), "leased", "", clientv3.WithLease(lease))
	must(t, err)
	awaitVerified(t, p, leased.Header.Revision)

	t.Log("after a disaster, leases expire only once the standby is promoted")
	s.Kill()
	eventually(t, p, "more lag than the TTL", func() bool { return metric(p, "kvorum_standby_lag_seconds") > 8 })
	commandFails(t, p, "the source does not respond", "promote")
	if revisionOf(t, reader) != leased.Header.Revision {
		t.Fatal("the lease has expired on the standby")
	}
	commandPrints(t, p, "promoted at revision 4", "promote", "--force")
	eventually(t, p, "the lease's expiry", func() bool {
		got, err := reader.Get(t.Context(), "leased")
		return err == nil && got.Count == 0 && got.Header.Revision > skipped
	})
	etcdctl(t, p, "put", "only", "here")

	t.Log("a cluster with other writes cannot become the standby")
	serve(t, site, *server, s)
	for range 4 {
		etcdctl(t, s, "put", "only", "there")
	}
	commandFails(t, p, "but this cluster is at", "standby", "follow")
	commandFails(t, s, "cannot be compared", "standby", "follow", "--accept-source")
	etcdctl(t, p, "put", "still", "writable")
}

func TestStandbyIsNotMadeOfAClusterWithOtherData(t *testing.T) {
	o := running(t, etcd(), 1).Members[0]
	etcdctl(t, o, "put", "key", "other")
	c := running(t, *server, 1)
	m := c.Members[0]
	etcdctl(t, m, "put", "key", "value")
	must(t, m.Stop(limit))
	c.Extra = []string{"--standby-of", o.Client}
	serve(t, c, *server, m)
	commandFails(t, m, "the source has the hash", "standby", "follow", "--accept-source")
	etcdctl(t, m, "put", "still", "writable")
}

func TestStandbyKeepsItsDataWhenTheSourceIsRestored(t *testing.T) {
	for name, flags := range map[string][]string{"plainly": nil, "with a bump": {"--bump-revision=1000", "--mark-compacted"}} {
		t.Run(name, func(t *testing.T) {
			old := running(t, etcd(), 1)
			o := old.Members[0]
			etcdctl(t, o, "put", "first", "value")
			snapshot := filepath.Join(old.Dir, "snapshot.db")
			etcdctl(t, o, "snapshot", "save", snapshot)
			etcdctl(t, o, "put", "key", "value")
			link := newSwitch(t, o)
			s := standbyOf(t, 1, link.member).Members[0]
			awaitVerified(t, s, 3)

			link.leadTo()
			wipe(t, o)
			restore(t, old, o, snapshot, flags...)
			serve(t, old, etcd(), o)
			for range 3 {
				etcdctl(t, o, "put", "other", "history")
			}
			link.leadTo(o)
			awaitState(t, s, "diverged")
			hasKey(t, s)
			if revision := revisionOf(t, login(t, "root", s)); revision != 3 {
				t.Fatalf("the standby is at revision %d", revision)
			}
			commandFails(t, s, "was not promoted", "promote")

			fresh := standbyOf(t, 1, o).Members[0]
			awaitVerified(t, fresh, revisionOf(t, login(t, "root", o)))
		})
	}
}

func TestStandbyBackupRestoresARevisionInsideAnEntry(t *testing.T) {
	old := running(t, etcd(), 1)
	o := old.Members[0]
	etcdctl(t, o, "put", "key", "value")
	link := newSwitch(t, o)
	standby := standbyOf(t, 1, link.member)
	s := standby.Members[0]
	awaitVerified(t, s, 2)
	repository := filepath.Join(standby.Dir, "backups")
	run(t, *server, "backup", "--endpoints", s.Client, "--destination", repository)
	link.leadTo()
	for range 5 {
		etcdctl(t, o, "put", "more", "value")
	}
	link.leadTo(o)
	awaitVerified(t, s, 7)
	run(t, *server, "backup", "--endpoints", s.Client, "--destination", repository, "--type", "delta")

	restored := newCluster(t, 1)
	r := restored.Members[0]
	run(t, *server, append([]string{"restore", "--destination", repository, "--revision=4", "--bump-revision=0", "--mark-compacted=false"}, restored.Identity(r)...)...)
	serve(t, restored, *server, r)
	if revision := revisionOf(t, login(t, "root", r)); revision != 4 {
		t.Fatalf("the restored cluster is at revision %d", revision)
	}
	etcdctl(t, r, "put", "no longer", "a standby")
}

func TestThePreviousReleaseOpensTheDataOfAStandby(t *testing.T) {
	if *previous == "" {
		t.Skip("needs -previous")
	}
	o := running(t, etcd(), 1).Members[0]
	standby := standbyOf(t, 1, o)
	s := standby.Members[0]
	awaitState(t, s, "following")
	must(t, s.Stop(limit))
	marker, err := os.ReadFile(filepath.Join(s.Dir, "member", "kvorum"))
	must(t, err)
	if !strings.Contains(string(marker), "format=2\n") {
		t.Fatalf("the marker is %s", marker)
	}
	serve(t, standby, *previous, s)
	awaitState(t, s, "following")
}

func TestStandbyFollowsOverMutualTLSWithACertificateAsLogin(t *testing.T) {
	old := newCluster(t, 1)
	withPeerTLS(t, old)
	o := old.Members[0]
	port, err := local.FreePorts(1)
	must(t, err)
	secure := fmt.Sprint("https://127.0.0.1:", port)
	cert, key := filepath.Join(old.Dir, "peer.crt"), filepath.Join(old.Dir, "peer.key")
	old.Extra = append(old.Extra, "--listen-client-urls", o.Client+","+secure, "--cert-file", cert, "--key-file", key, "--trusted-ca-file", cert, "--client-cert-auth")
	serve(t, old, etcd(), o)
	etcdctl(t, o, "put", "key", "value")
	etcdctl(t, o, "user", "add", "peer", "--no-password")
	etcdctl(t, o, "user", "grant-role", "peer", "root")
	enableAuth(t, o)

	s := running(t, *server, 1, "--standby-of", secure, "--standby-cacert", cert, "--standby-cert", cert, "--standby-key", key).Members[0]
	awaitVerified(t, s, 2)
	sameContent(t, o, s)
}

func TestStandbyWithoutACompleteCopyIsNotExported(t *testing.T) {
	// The source responds, but refuses a snapshot to a user without the root role.
	o := running(t, etcd(), 1).Members[0]
	enableAuth(t, o)
	etcdctl(t, o, "--user", "root:root", "role", "grant-permission", "app", "--prefix", "read", "")
	password := filepath.Join(t.TempDir(), "password")
	must(t, os.WriteFile(password, []byte("app"), 0o600))
	s := standbyOf(t, 1, o, "--standby-user=app", "--standby-password-file", password).Members[0]
	awaitLogged(t, s, "standby-keys")
	must(t, s.Stop(limit))
	out, err := exec.CommandContext(t.Context(), *server, "export", s.Dir, filepath.Join(t.TempDir(), "export.db")).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "no consistent data") {
		t.Fatalf("export: %v: %s", err, out)
	}
}
