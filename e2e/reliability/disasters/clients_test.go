package disasters

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/suite"
	"kvorum.io/e2e/reliability/disasters/ledger"
)

const (
	appPrefix = "app/"
	// Journal keys are written once, so lost writes always leave evidence. Their values are the times at which they were sent.
	journalPrefix = appPrefix + "journal/"
	lockKey       = appPrefix + "lock"

	// With shortLeases, other leases are abandoned and expire all the time. With longLeases, nothing expires.
	shortLeases = 10 * time.Second
	longLeases  = time.Hour

	writePause  = 150 * time.Millisecond
	renewPause  = 400 * time.Millisecond
	clientLimit = 5 * time.Second
)

// clients write, hold a lock, renew leases and watch through the load balancer. They live through everything but a loss of history, after which
// the manual says to restart them.
type clients struct {
	*connection
	name    string
	stop    context.CancelFunc
	running sync.WaitGroup
	// These show progress.
	writes, watched atomic.Int64
	// The test reads these only after the clients have stopped, except for their atomic fields.
	puts     []ledger.Row
	watches  []ledger.Watch
	sessions []*session
}

func (w *world) startClients(ttl time.Duration) {
	w.revokeLeases()
	w.front.LeadTo(w.primary.urls()...)
	from := read(w, w.primary.revision) + 1
	ctx, stop := context.WithCancel(w.t.Context())
	c := &clients{connection: w.connect(w.front.URL), name: w.unique("clients"), stop: stop}
	w.clients = c
	c.running.Go(func() { repeat(ctx, writePause, c.write) })
	c.running.Go(func() { c.observe(ctx, from) })
	for range 2 {
		s := &session{client: c.connection, key: lockKey, ttl: ttl}
		c.sessions = append(c.sessions, s)
		c.running.Go(func() { repeat(ctx, renewPause, s.takeTurn) })
	}
	if ttl == shortLeases {
		c.running.Go(func() { repeat(ctx, 2*renewPause, func(ctx context.Context, _ int) { _ = c.abandonLease(ctx, 3) }) })
	}
}

// revokeLeases ends the sessions of earlier clients.
func (w *world) revokeLeases() {
	before := read(w, w.primary.revision)
	w.retry("the end of all leases and their keys", func(ctx context.Context) error {
		list, err := w.primary.LeaseLeases(ctx, &pb.LeaseLeasesRequest{})
		for _, lease := range list.GetLeases() {
			if err == nil {
				err = unless(suite.ErrorOf(w.primary.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: lease.ID})), rpctypes.ErrLeaseNotFound)
			}
		}
		if err != nil {
			return err
		}
		keys, err := w.primary.Get(ctx, appPrefix, clientv3.WithPrefix(), clientv3.WithMaxModRev(before))
		for i := 0; err == nil && i < len(keys.Kvs); i++ {
			err = until(keys.Kvs[i].Lease == 0, keys.Kvs[i])
		}
		return err
	})
}

// repeat slows down when the responses do, so that the clients leave a busy machine to the members that are starting.
func repeat(ctx context.Context, interval time.Duration, action func(ctx context.Context, turn int)) {
	var took time.Duration
	for turn := 0; suite.Pause(ctx, interval+min(10*took, 2*interval)) == nil; turn++ {
		began := time.Now()
		limited, cancel := context.WithTimeout(ctx, clientLimit)
		action(limited, turn)
		cancel()
		took = time.Since(began)
	}
}

func (c *clients) write(ctx context.Context, turn int) {
	key, value := fmt.Sprint(journalPrefix, c.name, "/", turn), time.Now().Format(time.RFC3339Nano)
	register := fmt.Sprint(appPrefix, "register/", turn%7)
	operations := []clientv3.Op{clientv3.OpPut(key, value)}
	switch c.writes.Load() % 5 {
	case 0:
		operations = append(operations, clientv3.OpDelete(register))
	case 1:
		// An open-ended range lets one revision put and delete the same key.
		operations = append(operations, clientv3.OpPut("zz", value), clientv3.OpDelete("z", clientv3.WithFromKey()))
	default:
		operations = append(operations, clientv3.OpPut(register, value))
	}
	if response, err := c.Txn(ctx).Then(operations...).Commit(); err == nil {
		c.puts = append(c.puts, ledger.Row{Key: key, Value: ledger.Checksum([]byte(value)), Modified: response.Header.Revision})
		c.writes.Add(1)
	}
}

func (c *connection) abandonLease(ctx context.Context, seconds int64) error {
	lease, err := c.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: seconds})
	if err != nil {
		return err
	}
	return suite.ErrorOf(c.Put(ctx, fmt.Sprint(appPrefix, "abandoned/", lease.ID), "", clientv3.WithLease(clientv3.LeaseID(lease.ID))))
}

// observe resumes its watch after each failure, and starts a new one after a compaction.
func (c *clients) observe(ctx context.Context, next int64) {
	current := ledger.Watch{Prefix: appPrefix, From: next}
	for suite.Pause(ctx, writePause) == nil {
		compacted := c.watch(ctx, appPrefix, next, func(events []*mvccpb.Event) {
			for _, event := range events {
				current.Rows, next = append(current.Rows, rowOf(event.Kv)), event.Kv.ModRevision+1
				c.watched.Store(event.Kv.ModRevision)
			}
		})
		if compacted != 0 {
			c.watches, next = append(c.watches, current), compacted+1
			current = ledger.Watch{Prefix: appPrefix, From: next}
		}
	}
	c.watches = append(c.watches, current)
}

func (w *world) awaitGrowth(p ledger.Promise, what string, counter func() int64, by int64) {
	w.t.Helper()
	target := counter() + by
	w.await(p, what, func(context.Context) error { return until(counter() >= target, counter()) })
}

// advance waits until the clients have made this many further writes.
func (w *world) advance(writes int64) {
	w.t.Helper()
	w.awaitGrowth(ledger.NoSilentLoss, "the clients' writes", w.clients.writes.Load, writes)
}

// awaitSessions waits until the lock is taken again and the watch moves on.
func (w *world) awaitSessions() {
	c := w.clients
	w.awaitGrowth(ledger.KeepsSessions, "the lock", func() int64 { return c.sessions[0].locks.Load() + c.sessions[1].locks.Load() }, 1)
	w.awaitGrowth(ledger.KeepsSessions, "the clients' watch", c.watched.Load, 1)
}

// stopClients judges everything that the clients saw.
func (w *world) stopClients() {
	c := w.clients
	c.stop()
	c.running.Wait()
	c.Close()
	history := w.history()
	for _, put := range c.puts {
		w.check("an acknowledged write exists", history.Acknowledged(put))
	}
	for _, watch := range c.watches {
		w.check("a watch is complete", history.Watched(watch))
	}
	w.judgeSessions(c.sessions...)
}

// burst makes many revisions at once, so that a standby stores several in one log entry. It ignores failures.
func (w *world) burst() {
	ctx, cancel := context.WithTimeout(w.t.Context(), requestLimit)
	defer cancel()
	var writers sync.WaitGroup
	for n := range 200 {
		writers.Go(func() { _, _ = w.primary.Put(ctx, fmt.Sprint(appPrefix, "burst/", n%20), strings.Repeat("b", n)) })
	}
	writers.Wait()
}
