package mixed

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/local"
)

// A standbyPair is a source of one member and its standby, with a link between them that a test can cut.
type standbyPair struct {
	sources, standbys *local.Cluster
	source, standby   *local.Member
	link              *addressSwitch
	writer, reader    *clientv3.Client
}

func newStandbyPair(t *testing.T, program string, flags ...string) *standbyPair {
	t.Helper()
	p := &standbyPair{sources: running(t, program, 1, flags...)}
	p.source = p.sources.Members[0]
	p.link = newSwitch(t, p.source)
	p.standbys = standbyOf(t, 1, p.link.member, flags...)
	p.standby = p.standbys.Members[0]
	p.writer, p.reader = login(t, "root", p.source), login(t, "root", p.standby)
	awaitVerified(t, p.standby, put(t, p.writer, "key", "value"))
	return p
}

// cut disconnects the standby once it has everything, and returns its revision.
func (p *standbyPair) cut(t *testing.T) int64 {
	t.Helper()
	revision := revisionOf(t, p.writer)
	awaitVerified(t, p.standby, revision)
	p.link.leadTo()
	return revision
}

func (p *standbyPair) mend() { p.link.leadTo(p.source) }

// copyDisk returns a function that rolls the source back to its present state.
func (p *standbyPair) copyDisk(t *testing.T) func() {
	t.Helper()
	saved := t.TempDir() + "/copy"
	must(t, p.source.Stop(limit))
	run(t, "cp", "-a", p.source.Dir, saved)
	serve(t, p.sources, p.sources.Program, p.source)
	return func() {
		wipe(t, p.source)
		must(t, os.Rename(saved, p.source.Dir))
		serve(t, p.sources, p.sources.Program, p.source)
	}
}

// overwrite puts one key ten times and compacts, which leaves the least evidence of a history.
func (p *standbyPair) overwrite(t *testing.T, key string) {
	t.Helper()
	for range 10 {
		put(t, p.writer, key, "value")
	}
	compact(t, p.writer, revisionOf(t, p.writer))
}

func (p *standbyPair) putMegabytes(t *testing.T, from, to int, letter string) {
	t.Helper()
	for n := from; n < to; n++ {
		put(t, p.writer, fmt.Sprint("large/", n), strings.Repeat(letter, 1_000_000))
	}
}

func (p *standbyPair) standbyHas(t *testing.T, keys int64) {
	t.Helper()
	got := retried(t, func(ctx context.Context) (*clientv3.GetResponse, error) {
		return p.reader.Get(ctx, "", clientv3.WithPrefix(), clientv3.WithCountOnly())
	})
	if got.Count != keys {
		t.Fatalf("the standby has %d keys instead of %d", got.Count, keys)
	}
}

func withEachSource(t *testing.T, test func(*testing.T, *standbyPair)) {
	for name, program := range map[string]string{"etcd": etcd(), "kvorum": *server} {
		t.Run(name, func(t *testing.T) { test(t, newStandbyPair(t, program)) })
	}
}

func TestStandbyKeepsItsKeysWhenTheSourceIsWiped(t *testing.T) {
	withEachSource(t, func(t *testing.T, p *standbyPair) {
		put(t, p.writer, "second", "")
		p.cut(t)
		wipe(t, p.source)
		serve(t, p.sources, p.sources.Program, p.source)
		p.overwrite(t, "other")
		p.mend()
		awaitState(t, p.standby, "diverged")
		p.standbyHas(t, 2)
		commandPrints(t, p.standby, "promoted at revision 3", "promote", "--force")
		hasKey(t, p.standby)
	})
}

func TestStandbyFollowsARolledBackSourceOnlyWhenConfirmed(t *testing.T) {
	withEachSource(t, func(t *testing.T, p *standbyPair) {
		rollBack := p.copyDisk(t)
		put(t, p.writer, "lost", "")
		p.cut(t)
		rollBack()
		p.overwrite(t, "key")
		p.mend()
		awaitState(t, p.standby, "diverged")
		p.standbyHas(t, 2)
		commandPrints(t, p.standby, "--accept-source", "standby")
		commandPrints(t, p.standby, "State:", "standby", "follow", "--accept-source")
		awaitVerified(t, p.standby, revisionOf(t, p.writer))
		p.standbyHas(t, 1)
	})
}

func TestStandbyNoticesARollbackThatEndsWithTheSameWrite(t *testing.T) {
	p := newStandbyPair(t, etcd())
	rollBack := p.copyDisk(t)
	put(t, p.writer, "lost", "")
	put(t, p.writer, "same", "")
	p.cut(t)
	rollBack()
	for _, key := range []string{"other", "same", "later"} {
		put(t, p.writer, key, "")
	}
	p.mend()
	awaitState(t, p.standby, "diverged")
	p.standbyHas(t, 3)
}

func TestStandbyKeepsItsUsersWhenTheSourceIsRolledBack(t *testing.T) {
	p := newStandbyPair(t, etcd())
	users := func() string { return strings.Join(retried(t, p.reader.UserList).Users, ",") }
	etcdctl(t, p.source, "user", "add", "old:old")
	rollBack := p.copyDisk(t)
	etcdctl(t, p.source, "user", "add", "new:new")
	etcdctl(t, p.source, "user", "delete", "old")
	eventually(t, p.standby, "the new user", func() bool { return users() == "new" })
	rollBack()
	awaitState(t, p.standby, "diverged")
	commandFails(t, p.standby, "--accept-source", "standby", "follow")
	if got := users(); got != "new" {
		t.Fatalf("the standby has the users %q", got)
	}
	commandPrints(t, p.standby, "following", "standby", "follow", "--accept-source")
	awaitVerified(t, p.standby, put(t, p.writer, "later", ""))
	if got := users(); got != "old" {
		t.Fatalf("after the confirmation, the standby has the users %q", got)
	}
}

func TestStandbyCanBePromotedAfterACrashInAReseed(t *testing.T) {
	p := newStandbyPair(t, etcd())
	p.cut(t)
	put(t, p.writer, "key", "newer")
	etcdctl(t, p.source, "user", "add", "new:new")
	p.putMegabytes(t, 0, 60, "a")
	compact(t, p.writer, revisionOf(t, p.writer))
	p.standby.Kill()
	p.mend()
	// Each value is an entry, so this write is in the middle of the reseed.
	must(t, p.standbys.Start(p.standby, "KVORUM_FAIL_POINT=raft.log.after-sync:40"))
	await(t, p.standby, "the crash", func() bool { return !p.standby.Running() })
	p.source.Kill()
	serve(t, p.standbys, *server, p.standby)
	commandPrints(t, p.standby, "the previous copy is served", "standby")
	hasKey(t, p.standby)
	commandPrints(t, p.standby, "promoted at revision 2", "promote", "--force")
	put(t, p.reader, "later", "")
	p.standby.Kill()
	serve(t, p.standbys, *server, p.standby)
	hasKey(t, p.standby)
	p.standbyHas(t, 2)
	if users := retried(t, p.reader.UserList).Users; len(users) > 0 {
		t.Fatalf("the old copy has the new users %q", users)
	}
}

func TestStandbyReseedsWithinTheSourcesQuota(t *testing.T) {
	p := newStandbyPair(t, etcd(), "--quota-backend-bytes=67108864")
	p.putMegabytes(t, 0, 36, "a")
	p.cut(t)
	for part := range 4 {
		p.putMegabytes(t, 9*part, 9*part+9, "b")
		etcdctl(t, p.source, "compact", "--physical", fmt.Sprint(revisionOf(t, p.writer)))
		etcdctl(t, p.source, "defrag")
	}
	p.mend()
	awaitVerified(t, p.standby, revisionOf(t, p.writer))
	promote(t, p.standby)
	put(t, p.reader, "there is", "room")
	if alarms := etcdctl(t, p.standby, "alarm", "list"); alarms != "" {
		t.Fatal(alarms)
	}
}

// withHeap limits the heap of the JVMs that the test starts.
func withHeap(t testing.TB, size string) {
	t.Setenv("KVORUM_JVM_OPTIONS", os.Getenv("KVORUM_JVM_OPTIONS")+" -Xmx"+size)
}

func putSmallKeys(t testing.TB, client *clientv3.Client, count int) {
	t.Helper()
	for first := 0; first < count; first += 1000 {
		var operations []clientv3.Op
		for n := range 1000 {
			operations = append(operations, clientv3.OpPut(fmt.Sprintf("many/%06d", first+n), ""))
		}
		retried(t, func(ctx context.Context) (*clientv3.TxnResponse, error) {
			return client.Txn(ctx).Then(operations...).Commit()
		})
	}
}

// The smaller heap has no room for the delete as one message, so it arrives in a snapshot.
func TestStandbyFollowsALargeDeleteInEtcd(t *testing.T) {
	old := running(t, etcd(), 1, "--max-txn-ops=1000").Members[0]
	writer := login(t, "root", old)
	putSmallKeys(t, writer, 400_000)
	bySeeds := map[float64]*local.Member{}
	for seeds, heap := range map[float64]string{1: "384m", 2: "96m"} {
		withHeap(t, heap)
		bySeeds[seeds] = standbyOf(t, 1, old).Members[0]
		awaitVerified(t, bySeeds[seeds], revisionOf(t, writer))
	}
	deleted := retried(t, func(ctx context.Context) (*clientv3.DeleteResponse, error) {
		return writer.Delete(ctx, "many/", clientv3.WithPrefix())
	})
	for seeds, standby := range bySeeds {
		awaitVerified(t, standby, deleted.Header.Revision)
		if got := metric(standby, "kvorum_standby_seeds_total"); got != seeds {
			t.Errorf("the standby has loaded %v snapshots instead of %v", got, seeds)
		}
	}
}

func TestStandbyReportsAStallAndCatchesUpWithMoreThanItsHeap(t *testing.T) {
	withHeap(t, "96m")
	p := newStandbyPair(t, etcd())
	chained := standbyOf(t, 1, p.standby).Members[0]
	awaitVerified(t, chained, p.cut(t))
	p.putMegabytes(t, 0, 120, "a")
	eventually(t, p.standby, "a stall", func() bool { return metric(p.standby, "kvorum_standby_stalled") == 1 })
	commandPrints(t, p.standby, "following, stalled", "standby")
	eventually(t, chained, "its source's stall", func() bool { return metric(chained, "kvorum_standby_stalled") == 1 })
	commandFails(t, chained, "its source is itself a standby", "promote")
	if out := run(t, *server, "backup", "--endpoints", p.standby.Client, "--destination", t.TempDir()); !strings.Contains(out, "is stalled") {
		t.Errorf("the backup gave no warning: %s", out)
	}
	chained.Kill()
	p.standby.Kill()
	restarted := time.Now()
	serve(t, p.standbys, *server, p.standby)
	eventually(t, p.standby, "the lag from before the restart", func() bool {
		return metric(p.standby, "kvorum_standby_lag_seconds") > time.Since(restarted).Seconds()+30
	})
	p.mend()
	awaitVerified(t, p.standby, revisionOf(t, p.writer))
	eventually(t, p.standby, "the end of the stall", func() bool { return metric(p.standby, "kvorum_standby_stalled") == 0 })
	if seeds := metric(p.standby, "kvorum_standby_seeds_total"); seeds != 1 {
		t.Fatalf("the standby has loaded %v snapshots", seeds)
	}
}
