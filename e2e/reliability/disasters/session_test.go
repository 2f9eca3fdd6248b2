package disasters

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/reliability/disasters/ledger"
)

// A session renews a lease and competes for a lock. It claims only what its responses prove, so a starved session claims less.
type session struct {
	client *connection
	key    string
	ttl    time.Duration

	lease   int64
	renewed time.Time // when the last successful renewal was sent
	token   int64     // of the last hold
	holding bool

	locks    atomic.Int64
	renewals int
	// longestGap is at least the longest time that the server went without a renewal.
	longestGap time.Duration
	holds      []ledger.Hold
	expiries   []ledger.Expiry
}

// takeTurn leaves failed requests to the next turn.
func (s *session) takeTurn(ctx context.Context, _ int) {
	if s.renew(ctx) != nil {
		return
	}
	if s.token != 0 {
		s.unlock(ctx)
	} else {
		_ = s.lock(ctx)
	}
}

func (s *session) renew(ctx context.Context) error {
	sent := time.Now()
	if s.lease == 0 {
		granted, err := s.client.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: int64(s.ttl.Seconds())})
		s.lease, s.renewed = granted.GetID(), sent
		return err
	}
	alive, err := s.client.keepAlive(ctx, s.lease)
	s.longestGap = max(s.longestGap, time.Since(s.renewed))
	if err != nil {
		return err
	}
	if !alive {
		s.expiries = append(s.expiries, ledger.Expiry{Lease: s.lease, TTL: s.ttl, Renewed: s.renewed, Noticed: time.Now()})
		s.lease, s.token, s.holding = 0, 0, false
		return errors.New("the lease has expired")
	}
	// After a longer gap, the revocation may already be in the log while a new leader still renews the lease.
	if time.Since(s.renewed) >= s.ttl {
		s.lease, s.token, s.holding = 0, 0, false
		return errors.New("the renewal came too late")
	}
	s.renewed = sent
	s.renewals++
	if s.holding {
		s.holds[len(s.holds)-1].Until = sent.Add(s.ttl)
	}
	return nil
}

func (s *session) lock(ctx context.Context) error {
	get := clientv3.OpGet(s.key)
	response, err := s.client.Txn(ctx).If(clientv3.Compare(clientv3.CreateRevision(s.key), "=", 0)).
		Then(clientv3.OpPut(s.key, "", clientv3.WithLease(clientv3.LeaseID(s.lease))), get).Else(get).Commit()
	if err != nil {
		return err
	}
	owner := response.Responses[len(response.Responses)-1].GetResponseRange().Kvs[0]
	if owner.Lease != s.lease {
		return errors.New("another session holds the lock")
	}
	s.token, s.holding = owner.CreateRevision, true
	s.holds = append(s.holds, ledger.Hold{Token: s.token, From: time.Now(), Until: s.renewed.Add(s.ttl)})
	s.locks.Add(1)
	return nil
}

func (s *session) unlock(ctx context.Context) {
	if hold, now := &s.holds[len(s.holds)-1], time.Now(); now.Before(hold.Until) {
		hold.Until = now
	}
	s.holding = false
	ours := clientv3.Compare(clientv3.CreateRevision(s.key), "=", s.token)
	if _, err := s.client.Txn(ctx).If(ours).Then(clientv3.OpDelete(s.key)).Commit(); err == nil {
		s.token = 0
	}
}

func (w *world) awaitLock(s *session) {
	w.await(ledger.KeepsSessions, "the lock "+s.key, func(ctx context.Context) error {
		if err := s.renew(ctx); err != nil {
			return err
		}
		return s.lock(ctx)
	})
}

// judgeSessions takes the stopped sessions of one lock.
func (w *world) judgeSessions(sessions ...*session) {
	var holds []ledger.Hold
	for _, s := range sessions {
		holds = append(holds, s.holds...)
		w.counts.addMany("load: lease renewals", s.renewals)
		for _, expiry := range s.expiries {
			w.check("a lost lease was due", expiry.WasDue())
		}
	}
	w.counts.addMany("load: locks taken", len(holds))
	w.check("a lock has one holder", ledger.Exclusive(holds))
}
