package mixed

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/local"
)

const notConverted = "cannot convert the data directory of etcd"

// observe describes what must be the same before and after a conversion. Revision 0 is the newest.
func observe(t testing.TB, m *local.Member, revision int64) string {
	t.Helper()
	client := login(t, "root", m)
	// A linearizable read makes the member catch up.
	header := retried(t, func(ctx context.Context) (*clientv3.GetResponse, error) { return client.Get(ctx, "key") }).Header
	revision = cmp.Or(revision, header.Revision)
	hash := retried(t, func(ctx context.Context) (*clientv3.HashKVResponse, error) {
		return client.HashKV(ctx, m.Client, revision)
	})
	lines := []string{
		fmt.Sprintf("cluster %x, member %x", header.ClusterId, header.MemberId),
		fmt.Sprintf("revision %d, compacted at %d, hash %d", revision, hash.CompactRevision, hash.Hash),
		fmt.Sprint("auth revision ", retried(t, client.AuthStatus).AuthRevision),
	}
	for _, member := range retried(t, func(ctx context.Context) (*clientv3.MemberListResponse, error) { return client.MemberList(ctx) }).Members {
		lines = append(lines, fmt.Sprintf("member %x %q %s %s learner=%t", member.ID, member.Name, member.PeerURLs, member.ClientURLs, member.IsLearner))
	}
	for _, name := range retried(t, client.UserList).Users {
		user := retried(t, func(ctx context.Context) (*clientv3.AuthUserGetResponse, error) { return client.UserGet(ctx, name) })
		lines = append(lines, fmt.Sprint("user ", name, user.Roles))
	}
	// etcd 3.5 does not show the implicit permissions of the root role.
	for _, name := range slices.DeleteFunc(retried(t, client.RoleList).Roles, func(name string) bool { return name == "root" }) {
		for _, p := range retried(t, func(ctx context.Context) (*clientv3.AuthRoleGetResponse, error) { return client.RoleGet(ctx, name) }).Perm {
			lines = append(lines, fmt.Sprintf("role %s %s %q %q", name, p.PermType, p.Key, p.RangeEnd))
		}
	}
	for _, alarm := range retried(t, client.AlarmList).Alarms {
		lines = append(lines, fmt.Sprintf("alarm %s of %x", alarm.Alarm, alarm.MemberID))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

func same(t *testing.T, kvorum, etcd string) {
	t.Helper()
	if kvorum != etcd {
		t.Fatalf("Kvorum has\n%s\n\nbut etcd has\n%s", kvorum, etcd)
	}
}

// goBack runs the command that a member has logged when it converted its directory.
func goBack(t *testing.T, m *local.Member) {
	t.Helper()
	m.Kill()
	log, err := os.ReadFile(m.LogTo)
	must(t, err)
	for line := range strings.Lines(string(log)) {
		var entry struct{ Command string }
		if json.Unmarshal([]byte(line), &entry) == nil && entry.Command != "" {
			run(t, "sh", "-c", entry.Command)
			return
		}
	}
	t.Fatalf("%s has not logged the way back: %s", m.Name, m.Tail())
}

func digests(t *testing.T, m *local.Member) map[string][sha256.Size]byte {
	t.Helper()
	all := map[string][sha256.Size]byte{}
	must(t, filepath.WalkDir(m.Dir, func(path string, entry fs.DirEntry, err error) error {
		var content []byte
		if err == nil && !entry.IsDir() {
			content, err = os.ReadFile(path)
		}
		all[path] = sha256.Sum256(content)
		return err
	}))
	return all
}

// refusedUnchanged also checks that the refusal has left every file as it was.
func refusedUnchanged(t *testing.T, c *local.Cluster, m *local.Member, phrases ...string) {
	t.Helper()
	before := digests(t, m)
	refused(t, c, *server, m, phrases...)
	if !maps.Equal(before, digests(t, m)) {
		t.Fatalf("the refusal has changed %s", m.Dir)
	}
}

func restore(t *testing.T, c *local.Cluster, m *local.Member, snapshot string, flags ...string) {
	t.Helper()
	wipe(t, m)
	run(t, filepath.Join(*peers, "etcdutl"), slices.Concat([]string{"snapshot", "restore", snapshot}, c.Identity(m), flags)...)
}

// snapshots returns two snapshots of one etcd. Both have the key, and the second has a later write.
func snapshots(t *testing.T) (older, newer string) {
	t.Helper()
	c := newCluster(t, 1)
	m := c.Members[0]
	older, newer = filepath.Join(c.Dir, "older.db"), filepath.Join(c.Dir, "newer.db")
	serve(t, c, etcd(), m)
	etcdctl(t, m, "put", "key", "value")
	etcdctl(t, m, "user", "add", "app:app")
	etcdctl(t, m, "snapshot", "save", older)
	etcdctl(t, m, "put", "later", "value")
	etcdctl(t, m, "snapshot", "save", newer)
	m.Kill()
	return older, newer
}

func TestConversionOfARestoredSnapshot(t *testing.T) {
	_, snapshot := snapshots(t)
	for members, flags := range map[int][]string{1: nil, 3: {"--bump-revision=1000000", "--mark-compacted"}} {
		t.Run(fmt.Sprint(members, " members"), func(t *testing.T) {
			c := newCluster(t, members)
			for _, m := range c.Members {
				restore(t, c, m, snapshot, flags...)
			}
			serve(t, c, *server, c.Members...)
			var converted []string
			for _, m := range c.Members {
				converted = append(converted, observe(t, m, 0))
			}
			client := login(t, "", c.Members...)
			retried(t, func(ctx context.Context) (any, error) { return client.Put(ctx, "after", "conversion") })
			for _, m := range c.Members {
				goBack(t, m)
			}
			serve(t, c, etcd(), c.Members...)
			for i, m := range c.Members {
				same(t, converted[i], observe(t, m, 0))
			}
		})
	}
}

func TestConversionOfAKilledCluster(t *testing.T) {
	convertUnderLoad(t, func(m *local.Member) { m.Kill() })
}

func TestConversionOfAStoppedCluster(t *testing.T) {
	convertUnderLoad(t, func(m *local.Member) { _ = m.Stop(limit) })
}

// convertUnderLoad replaces etcd below clients that keep running. One member is far behind and arrives late.
func convertUnderLoad(t *testing.T, stop func(*local.Member)) {
	c := newCluster(t, 3)
	// etcd's database lags behind its WAL, and a busy machine causes no election that would fail a command.
	c.Extra = []string{"--bcrypt-cost=4", "--snapshot-count=200", "--backend-batch-interval=1m", "--election-timeout=3000"}
	serve(t, c, etcd(), c.Members...)
	first, majority, late := c.Members[0], c.Members[:2], c.Members[2]
	enableAuth(t, first)
	// Each member must have stored the users before it is killed.
	holds(t, late, nil)
	l := startLoad(t, login(t, "app", majority...))
	l.advance(t, first, 50)
	stop(late)
	l.advance(t, first, 300)
	etcdctl(t, first, "--user=root:root", "compact", "--physical", fmt.Sprint(l.lastWatched()))
	l.advance(t, first, 100)
	var stopping sync.WaitGroup
	for _, m := range majority {
		stopping.Go(func() { stop(m) })
	}
	stopping.Wait()
	beforeConversion, revision := l.acknowledged()

	serve(t, c, *server, majority...)
	l.advance(t, first, 100)
	l.finish(t, first)
	serve(t, c, *server, late)
	all, _ := l.acknowledged()
	var converted []string
	for _, m := range c.Members {
		awaitLogged(t, m, "the converted data matches a majority")
		holds(t, m, all)
		converted = append(converted, observe(t, m, revision))
	}

	for _, m := range c.Members {
		goBack(t, m)
	}
	serve(t, c, etcd(), c.Members...)
	for i, m := range c.Members {
		holds(t, m, beforeConversion)
		same(t, converted[i], observe(t, m, revision))
	}
}

func TestConversionAppliesTheWALAsEtcdDid(t *testing.T) {
	c := newCluster(t, 1)
	m := c.Members[0]
	c.Extra = []string{"--bcrypt-cost=4"}
	storeKey(t, c, etcd())
	database := filepath.Join(m.Dir, "member", "snap", "db")
	early, err := os.ReadFile(database)
	must(t, err)

	serve(t, c, etcd(), m)
	enableAuth(t, m)
	root, app, ctx := login(t, "root", m), login(t, "app", m), t.Context()
	accepted := func(_ any, err error) { t.Helper(); must(t, err) }
	rejected := func(_ any, err error) {
		t.Helper()
		if err == nil {
			t.Fatal("etcd has accepted the request")
		}
	}
	kept, err := app.Grant(ctx, longTTL)
	must(t, err)
	revoked, err := app.Grant(ctx, longTTL)
	must(t, err)
	expiring, err := app.Grant(ctx, 1)
	must(t, err)
	// The lease may have expired already.
	_, _ = app.Put(ctx, "app/expiring", "", clientv3.WithLease(expiring.ID))
	accepted(app.Put(ctx, "app/revoked", "", clientv3.WithLease(revoked.ID)))
	accepted(app.Put(ctx, "app/kept", "", clientv3.WithLease(kept.ID)))
	accepted(root.Put(ctx, "of-root", "", clientv3.WithLease(kept.ID)))
	rejected(app.Revoke(ctx, kept.ID))
	accepted(app.Revoke(ctx, revoked.ID))
	rejected(app.Put(ctx, "app/revoked", "", clientv3.WithLease(revoked.ID)))
	rejected(app.Put(ctx, "forbidden", ""))
	rejected(app.Txn(ctx).Then(clientv3.OpPut("forbidden", "")).Commit())
	accepted(app.Txn(ctx).If(clientv3.Compare(clientv3.Version("app/kept"), "=", 0)).
		Else(clientv3.OpTxn(nil, []clientv3.Op{clientv3.OpPut("app/nested", "1"), clientv3.OpGet("app/kept")}, nil)).Commit())
	compacted, err := app.Put(ctx, "app/nested", "2")
	must(t, err)
	accepted(app.Delete(ctx, "app/n", clientv3.WithPrefix()))
	accepted(root.Compact(ctx, compacted.Header.Revision, clientv3.WithCompactPhysical()))
	rejected(root.Compact(ctx, 1_000_000))
	rejected(app.UserAdd(ctx, "intruder", "intruder"))
	accepted(root.UserAdd(ctx, "changed", "before"))
	accepted(root.UserChangePassword(ctx, "changed", "changed"))
	accepted(root.UserAdd(ctx, "deleted", "deleted"))
	accepted(root.UserDelete(ctx, "deleted"))

	removed, err := root.MemberAddAsLearner(ctx, []string{placed(t, c, "removed").Peer})
	must(t, err)
	rejected(root.MemberAddAsLearner(ctx, []string{placed(t, c, "too-many").Peer}))
	accepted(root.MemberRemove(ctx, removed.Member.ID))
	learner, err := root.MemberAddAsLearner(ctx, []string{placed(t, c, "learner").Peer})
	must(t, err)
	accepted(root.MemberUpdate(ctx, learner.Member.ID, []string{placed(t, c, "moved").Peer}))
	// Some releases of etcd make a learner a voter in their member list when its URL is updated.
	accepted(root.MemberRemove(ctx, learner.Member.ID))
	accepted(root.MemberAddAsLearner(ctx, []string{placed(t, c, "last").Peer}))

	await(t, m, "the expiry", func() bool { return len(retried(t, root.Leases).Leases) == 1 })
	raise := &etcdserverpb.AlarmRequest{Action: etcdserverpb.AlarmRequest_ACTIVATE, Alarm: etcdserverpb.AlarmType_NOSPACE, MemberID: kept.MemberId}
	accepted(etcdserverpb.NewMaintenanceClient(root.ActiveConnection()).Alarm(ctx, raise))
	rejected(root.Put(ctx, "during-the-alarm", ""))
	accepted(root.AlarmDisarm(ctx, &clientv3.AlarmMember{}))
	accepted(root.Put(ctx, "after-the-alarm", ""))
	want := observe(t, m, 0)
	m.Kill()

	// With the early database, all these requests are only in the WAL.
	must(t, os.WriteFile(database, early, 0o600))
	serve(t, c, *server, m)
	same(t, observe(t, m, 0), want)
	login(t, "changed", m)
	if leases := retried(t, login(t, "root", m).Leases).Leases; len(leases) != 1 || leases[0].ID != kept.ID {
		t.Fatalf("the leases are %v instead of %d", leases, kept.ID)
	}
}

func placed(t *testing.T, c *local.Cluster, name string) *local.Member {
	t.Helper()
	m, err := c.Place(name)
	must(t, err)
	return m
}

func TestConversionDropsTheTailOfADeposedLeader(t *testing.T) {
	c := newCluster(t, 3)
	serve(t, c, etcd(), c.Members...)
	for _, m := range c.Members {
		etcdctl(t, m, "put", "key", "value")
		// This makes etcd commit its database.
		etcdctl(t, m, "defrag")
	}
	deposed, err := c.Leader(limit)
	must(t, err)
	others := slices.DeleteFunc(slices.Clone(c.Members), func(m *local.Member) bool { return m == deposed })
	client := login(t, "", deposed)
	for _, m := range others {
		m.Kill()
	}
	var puts sync.WaitGroup
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	// These make the stale log the longest.
	for range 50 {
		puts.Go(func() { _, _ = client.Put(ctx, "key", "never acknowledged") })
	}
	puts.Wait()
	deposed.Kill()
	serve(t, c, etcd(), others...)
	etcdctl(t, others[0], "put", "later", "value")
	want := etcdctl(t, others[0], "get", "", "--prefix")
	c.KillAll()

	serve(t, c, *server, deposed, others[0])
	if got := etcdctl(t, deposed, "get", "", "--prefix"); got != want {
		t.Fatalf("the deposed leader has %q instead of %q", got, want)
	}
	hasKey(t, deposed)
}

func TestConversionServesNoMemberWithOtherData(t *testing.T) {
	older, newer := snapshots(t)
	c := newCluster(t, 3)
	odd, first, second := c.Members[0], c.Members[1], c.Members[2]
	restore(t, c, odd, older)
	restore(t, c, first, newer)
	restore(t, c, second, newer)

	// Two members that differ cannot tell which of them is right.
	start(t, c, *server, odd, first)
	awaitLogged(t, odd, "found different data on another member")
	awaitLogged(t, first, "serving no clients until the hash is compared")
	for _, m := range []*local.Member{odd, first} {
		if m.AwaitServing(time.Second) == nil {
			t.Fatalf("%s serves clients", m.Name)
		}
	}
	start(t, c, *server, second)
	awaitFailure(t, odd, "the converted data differs from that of the other members")
	must(t, first.AwaitHealthy(limit))
	hasKey(t, first)
	refused(t, c, *server, odd, "the converted data differs")
}

func TestConversionRefusesARunningEtcdAndADamagedWAL(t *testing.T) {
	c := newCluster(t, 1)
	m := c.Members[0]
	serve(t, c, etcd(), m)
	etcdctl(t, m, "put", "key", "value")
	twin := placed(t, c, "twin")
	twin.Name, twin.Dir, twin.Peer = m.Name, m.Dir, m.Peer
	refused(t, c, *server, twin, notConverted, "stop etcd first")
	etcdctl(t, m, "put", "later", "value")
	hasKey(t, m)
	m.Kill()

	file := filepath.Join(m.Dir, "member", "wal", "0000000000000000-0000000000000000.wal")
	wal, err := os.ReadFile(file)
	must(t, err)
	wal[strings.Index(string(wal), "value")] ^= 1
	must(t, os.WriteFile(file, wal, 0o600))
	refusedUnchanged(t, c, m, notConverted, file+" is damaged")
}

func TestConversionSurvivesACrashAtEachStep(t *testing.T) {
	c := newCluster(t, 1)
	m := c.Members[0]
	wal := filepath.Join(c.Dir, "wal")
	c.Extra = []string{"--wal-dir", wal}
	storeKey(t, c, etcd())
	for step := 1; ; step++ {
		c.Env = []string{fmt.Sprint("KVORUM_FAIL_POINT=convert.step:", step)}
		start(t, c, *server, m)
		c.Env = nil
		if m.AwaitHealthy(limit) == nil {
			if step < 10 {
				t.Fatalf("the conversion has only %d steps", step-1)
			}
			return
		}
		if code, _ := m.AwaitEnd(limit); code != 137 {
			t.Fatalf("at step %d the member exited with %d: %s", step, code, m.Tail())
		}
		// etcd has all data, or does not start.
		start(t, c, etcd(), m)
		if m.AwaitHealthy(limit) == nil {
			hasKey(t, m)
		}
		m.Kill()
		serve(t, c, *server, m)
		hasKey(t, m)
		goBack(t, m)
		must(t, os.RemoveAll(filepath.Join(m.Dir, "member.kvorum")))
		must(t, os.RemoveAll(filepath.Join(wal, "kvorum")))
	}
}

func TestConversionReadsAWALWhoseFirstFilesWerePurged(t *testing.T) {
	c := newCluster(t, 1)
	m := c.Members[0]
	c.Extra = []string{"--snapshot-count=20", "--max-wals=2"}
	serve(t, c, etcd(), m)
	client := login(t, "", m)
	for range 140 {
		_, err := client.Put(t.Context(), "large", strings.Repeat("x", 1<<20))
		must(t, err)
	}
	await(t, m, "the purge", func() bool {
		_, err := os.Stat(filepath.Join(m.Dir, "member", "wal", "0000000000000000-0000000000000000.wal"))
		return err != nil
	})
	want := observe(t, m, 0)
	m.Kill()
	serve(t, c, *server, m)
	same(t, observe(t, m, 0), want)
}

func TestConversionLeavesAnOrdinaryCluster(t *testing.T) {
	c := newCluster(t, 1)
	first := c.Members[0]
	c.Extra = []string{"--strict-reconfig-check=false"}
	join := func(program, name string) *local.Member {
		m := placed(t, c, name)
		client := login(t, "", first)
		added, err := client.MemberAddAsLearner(t.Context(), []string{m.Peer})
		must(t, err)
		c.Joining(c.Initial() + "," + m.Name + "=" + m.Peer)
		start(t, c, program, m)
		retried(t, func(ctx context.Context) (any, error) { return client.MemberPromote(ctx, added.Member.ID) })
		must(t, m.AwaitHealthy(limit))
		hasKey(t, m)
		return m
	}
	serve(t, c, etcd(), first)
	etcdctl(t, first, "put", "key", "value")
	second := join(etcd(), "second")
	want := observe(t, second, 0)
	c.StopAll()

	serve(t, c, *server, first, second)
	same(t, observe(t, second, 0), want)
	third := join(*server, "third")
	backups := filepath.Join(c.Dir, "backups")
	run(t, *server, "backup", "--endpoints", first.Client, "--destination", backups)
	c.KillAll()
	serve(t, c, *server, second, third)
	hasKey(t, third)

	restored := newCluster(t, 1)
	m := restored.Members[0]
	run(t, *server, append([]string{"restore", "--destination", backups, "--latest"}, restored.Identity(m)...)...)
	serve(t, restored, *server, m)
	hasKey(t, m)
}

func TestConversionOfOneMemberDoesNotHarmEtcd(t *testing.T) {
	c := newCluster(t, 3)
	serve(t, c, etcd(), c.Members...)
	m, others := c.Members[0], c.Members[1:]
	etcdctl(t, m, "put", "key", "value")
	etcdctl(t, m, "defrag")
	c.KillAll()

	start(t, c, *server, m)
	awaitLogged(t, m, "now serving peer/client/metrics")
	serve(t, c, etcd(), others...)
	awaitFailure(t, m, mixedCluster)
	etcdctl(t, others[0], "put", "later", "value")
	goBack(t, m)
	serve(t, c, etcd(), m)
	if got := etcdctl(t, m, "get", "later"); got != "later\nvalue\n" {
		t.Fatalf("%s has %q", m.Name, got)
	}
}
