package mixed

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"kvorum.io/e2e/harness/local"
)

// tryLock takes the lock "job" in a new session, and returns the session and the fencing token.
func tryLock(t *testing.T, client *clientv3.Client) (*concurrency.Session, int64, error) {
	t.Helper()
	session, err := concurrency.NewSession(client, concurrency.WithTTL(12), concurrency.WithContext(t.Context()))
	must(t, err)
	mutex := concurrency.NewMutex(session, "job")
	if err := mutex.TryLock(t.Context()); err != nil {
		return session, 0, err
	}
	return session, mutex.Header().Revision, nil
}

// awaitStillLocked waits for a lease that is longer than the session's to expire, and requires that the session has kept its lock.
func awaitStillLocked(t *testing.T, m *local.Member, holder *concurrency.Session) {
	t.Helper()
	client := login(t, "root", m)
	leasedKey(t, client, "timer", 14)
	eventually(t, m, "the end of a TTL", func() bool { return countKeys(t, client, "timer") == 0 })
	if _, _, err := tryLock(t, client); !errors.Is(err, concurrency.ErrLocked) {
		t.Fatalf("a second client has tried the lock: %v", err)
	}
	select {
	case <-holder.Done():
		t.Fatal("the holder has lost its session")
	default:
	}
}

func leasedKey(t *testing.T, client *clientv3.Client, key string, ttl int) clientv3.LeaseID {
	t.Helper()
	lease := retried(t, func(ctx context.Context) (*clientv3.LeaseGrantResponse, error) { return client.Grant(ctx, int64(ttl)) }).ID
	put(t, client, key, "", clientv3.WithLease(lease))
	return lease
}

func countKeys(t *testing.T, client *clientv3.Client, prefix string) int64 {
	t.Helper()
	return retried(t, func(ctx context.Context) (*clientv3.GetResponse, error) {
		return client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	}).Count
}

func TestStandbyIsPromotedWhileLeasesAreRenewedAndOthersExpire(t *testing.T) {
	old := running(t, etcd(), 1)
	standby := standbyOf(t, 3, old.Members[0])
	follower := standby.Members[0]
	if follower == leader(t, standby) {
		follower = standby.Members[1]
	}
	awaitState(t, follower, "following")
	back, mirrorLog := mirror(t, standby, old)
	must(t, back.Start())
	awaitLogged(t, mirrorLog, "waiting until the source is promoted")
	writer, moved := login(t, "root", old.Members...), login(t, "root", follower)
	for n := range 120 {
		_, err := moved.KeepAlive(t.Context(), leasedKey(t, writer, fmt.Sprint("live/", n), 10))
		must(t, err)
		leasedKey(t, writer, fmt.Sprint("abandoned/", n), 10+n%30)
	}
	eventually(t, follower, "expiries", func() bool { return countKeys(t, writer, "abandoned/") < 110 })
	commandPrints(t, follower, "where the source had the same data", "promote")
	left := countKeys(t, moved, "abandoned/")
	if left == 0 {
		t.Fatal("the promotion has waited for all abandoned leases")
	}
	put(t, moved, "mirrored", "")
	eventually(t, mirrorLog, "the way back", func() bool { return countKeys(t, writer, "mirrored") == 1 })
	if live := countKeys(t, moved, "live/"); live != 120 {
		t.Fatalf("%d of 120 live clients have their keys", live)
	}
}

// Renewing these leases one after another would take 15 seconds, which is longer than their TTL.
func TestStandbyOfADistantSourceKeepsAllLeasesOfOneClient(t *testing.T) {
	const leases, ttl, roundTrip = 60, 10, 250 * time.Millisecond
	source := running(t, etcd(), 1).Members[0]
	standby := standbyOf(t, 1, delayed(t, source, roundTrip)).Members[0]
	awaitState(t, standby, "following")
	writer, moved := login(t, "root", source), login(t, "root", standby)
	for n := range leases {
		_, err := moved.KeepAlive(t.Context(), leasedKey(t, writer, fmt.Sprint("live/", n), ttl))
		must(t, err)
	}
	leasedKey(t, writer, "timer", ttl+1)
	eventually(t, standby, "the end of a TTL", func() bool { return countKeys(t, writer, "timer") == 0 })
	commandPrints(t, standby, "where the source had the same data", "promote")
	if live := countKeys(t, moved, "live/"); live != leases {
		t.Fatalf("%d of %d renewed leases have their keys", live, leases)
	}
}

func TestStandbyIsNotPromotedWhileALockIsHeldAtTheSource(t *testing.T) {
	p := newStandbyPair(t, etcd())
	clients := newSwitch(t, p.source)
	holder, _, err := tryLock(t, login(t, "root", clients.member))
	must(t, err)
	commandFails(t, p.standby, fmt.Sprintf("%x is still renewed at the source", holder.Lease()), "promote")
	clients.leadTo(p.standby)
	commandPrints(t, p.standby, "where the source had the same data", "promote")
	awaitStillLocked(t, p.standby, holder)
}

func TestStandbyOutwaitsALockWhoseHolderMayRenewLate(t *testing.T) {
	p := newStandbyPair(t, etcd())
	holder, _, err := tryLock(t, p.writer)
	must(t, err)
	holder.Orphan()
	commandPrints(t, p.standby, "where the source had the same data", "promote")
	if _, err := p.writer.KeepAliveOnce(t.Context(), holder.Lease()); err == nil {
		t.Fatal("the holder can still renew its lock at the source")
	}
}

func TestStandbyKeepsTheLockOfAClientThatStaysOnTheFormerPrimary(t *testing.T) {
	p := newStandbyPair(t, *server)
	must(t, p.source.Stop(limit))
	p.sources.Extra = []string{"--standby-of", p.standby.Client}
	serve(t, p.sources, *server, p.source)
	holder, token, err := tryLock(t, p.writer)
	must(t, err)
	awaitVerified(t, p.standby, token)
	commandPrints(t, p.source, "following", "standby", "follow")
	for _, client := range []*clientv3.Client{p.writer, p.reader} {
		retried(t, func(ctx context.Context) (*clientv3.LeaseKeepAliveResponse, error) {
			return client.KeepAliveOnce(ctx, holder.Lease())
		})
	}
	promote(t, p.standby)
	awaitStillLocked(t, p.standby, holder)
}

func TestStandbyThatGotItsSourceWithoutARestartSkipsRevisionsToo(t *testing.T) {
	o := running(t, etcd(), 1).Members[0]
	c := newCluster(t, 1)
	m, file := c.Members[0], filepath.Join(c.Dir, "kvorum.yaml")
	options := fmt.Sprintf("data-dir: %s\nlisten-client-urls: %s\nadvertise-client-urls: %[2]s\nlisten-peer-urls: %s\n", m.Dir, m.Client, m.Peer)
	must(t, os.WriteFile(file, []byte(options), 0o600))
	c.Extra = []string{"--config-file", file}
	serve(t, c, *server, m)
	must(t, os.WriteFile(file, []byte(options+"standby-of: "+o.Client+"\n"), 0o600))
	commandPrints(t, m, "", "reload")
	awaitState(t, m, "following")
	commandPrints(t, m, "continues at revision 1000000001", "promote", "--force")
}

func TestStandbyPromotedByForceIssuesLargerFencingTokensAndWarns(t *testing.T) {
	p := newStandbyPair(t, etcd())
	// A new standby measures its lag a moment after its first copy, and the next entry stores the result.
	eventually(t, p.standby, "a measurement of the lag", func() bool {
		status, _ := command(t, p.standby, "standby", "-w", "json")
		return regexp.MustCompile(`caught_?[uU]p\w+": ?"?[1-9]`).MatchString(status)
	})
	put(t, p.writer, "key", "value")
	watch := p.reader.Watch(t.Context(), "job", clientv3.WithPrefix(), clientv3.WithRev(4))
	p.cut(t)
	_, lost, err := tryLock(t, p.writer)
	must(t, err)
	p.source.Kill()
	p.standby.Kill()
	serve(t, p.standbys, *server, p.standby)
	out, ok := command(t, p.standby, "promote", "--force")
	if !ok || !regexp.MustCompile(`may be lost.*up to date at 2\d+-`).MatchString(out) {
		t.Errorf("promote: %s", out)
	}
	_, token, err := tryLock(t, login(t, "root", p.standby))
	must(t, err)
	if token <= lost {
		t.Errorf("the fencing token %d follows %d", token, lost)
	}
	if response := <-watch; response.CompactRevision < skipped || response.CompactRevision >= token {
		t.Errorf("a watcher was not told to list again: %+v", response)
	}
}
