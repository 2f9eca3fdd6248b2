package mixed

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kvorum.io/e2e/harness/local"
)

const (
	bootstrapped = "has already been bootstrapped"
	replaceIt    = "data is damaged; replace this member"
	damagedState = `"data-state":"damaged"}`
)

// servingCluster returns three members that know each other's announcements.
func servingCluster(t *testing.T, flags ...string) *local.Cluster {
	t.Helper()
	c := newCluster(t, 3)
	c.Extra = flags
	serve(t, c, *server, c.Members...)
	for _, m := range c.Members {
		etcdctl(t, m, "put", "started", m.Name)
	}
	return c
}

func TestLostDataDoesNotElectAMemberThatLacksAWrite(t *testing.T) {
	c := servingCluster(t)
	complete, emptied, behind := c.Members[0], c.Members[1], c.Members[2]
	must(t, behind.Stop(limit))
	etcdctl(t, complete, "put", "key", "value")
	complete.Kill()

	t.Run("as a founder that reaches nobody at first", func(t *testing.T) {
		wipe(t, emptied)
		start(t, c, *server, emptied)
		awaitLogged(t, emptied, "now serving peer/client/metrics")
		emptied.Kill()
		start(t, c, *server, emptied, behind)
		awaitFailure(t, emptied, replaceIt, bootstrapped, damagedState)
	})
	t.Run("as a member that joins", func(t *testing.T) {
		wipe(t, emptied)
		c.Joining(c.Initial())
		refused(t, c, *server, emptied, bootstrapped, damagedState)
	})
	serve(t, c, *server, complete)
	hasKey(t, behind)
}

func TestLostDataOfARolledBackDiskKeepsTheMemberStopped(t *testing.T) {
	// Only the leader knows what was acknowledged, so a busy machine must not cause an election.
	c := servingCluster(t, "--election-timeout=5000")
	m, other := c.Members[0], c.Members[1]
	must(t, m.Stop(limit))
	earlier := filepath.Join(c.Dir, "earlier")
	run(t, "cp", "-a", m.Dir, earlier)
	serve(t, c, *server, m)
	etcdctl(t, m, "put", "key", "value")
	hasKey(t, m)
	wipe(t, m)
	must(t, os.Rename(earlier, m.Dir))

	refused(t, c, *server, m, replaceIt, "rolled back")
	hasKey(t, other)
	c.KillAll()
	refused(t, c, *server, m, replaceIt, "rolled back")

	c.Extra = []string{"--force-new-cluster"}
	serve(t, c, *server, m)
	m.Kill()
	c.Extra = nil
	serve(t, c, *server, m)
}

func TestLostDataOfAMajorityLeavesTheSurvivorIntact(t *testing.T) {
	c := servingCluster(t)
	survivor, emptied := c.Members[0], c.Members[1:]
	etcdctl(t, survivor, "put", "key", "value")
	must(t, survivor.Stop(limit))
	for _, m := range emptied {
		wipe(t, m)
	}
	c.Extra = append(c.Extra, "--initial-cluster-wait-for-all=false")
	serve(t, c, *server, emptied...)
	for range 20 {
		etcdctl(t, emptied[0], "put", "key", "of the second cluster")
	}
	start(t, c, *server, survivor)
	must(t, survivor.AwaitServing(limit))
	if got := etcdctl(t, survivor, "get", "key", "--consistency=s"); got != "key\nvalue\n" {
		t.Fatalf("the survivor has %q", got)
	}
	awaitLogged(t, survivor, "another cluster with the same id")
}

func TestForcingNeedsDataAndHappensOnceForEachToken(t *testing.T) {
	c := newCluster(t, 2)
	m, added := c.Members[0], c.Members[1]
	force := []string{"--force-new-cluster", "--force-new-cluster-token=once"}
	t.Run("on an empty directory", func(t *testing.T) {
		c.Extra = force
		refused(t, c, *server, m, "holds no data")
	})
	wipe(t, m)
	c.Extra = nil
	serve(t, c, *server, m, added)
	c.KillAll()

	c.Extra = force
	serve(t, c, *server, m)
	etcdctl(t, m, "member", "add", added.Name, "--learner", "--peer-urls", added.Peer)
	// The new member is first only in the WAL, and then in a checkpoint.
	for _, stop := range []func(){m.Kill, func() { must(t, m.Stop(limit)) }} {
		stop()
		serve(t, c, *server, m)
		if list := etcdctl(t, m, "member", "list"); !strings.Contains(list, added.Peer) {
			t.Fatalf("a restart with the same token dropped a member: %s", list)
		}
	}
}
