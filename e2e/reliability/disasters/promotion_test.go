package disasters

import (
	"context"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"kvorum.io/e2e/reliability/disasters/ledger"
)

// promotePlanned promotes while the clients renew their leases and a lease expires every second.
func (w *world) promotePlanned() {
	w.catchUp()
	for seconds := range int64(8) {
		w.retry("an abandoned lease", func(ctx context.Context) error { return w.primary.abandonLease(ctx, 2+seconds) })
	}
	lease := read(w, func(ctx context.Context) (*pb.LeaseGrantResponse, error) {
		return w.primary.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: int64(longLeases.Seconds())})
	}).ID
	renew := func(ctx context.Context) error {
		alive, err := w.clients.keepAlive(ctx, lease)
		if err == nil || status.Code(err) == codes.FailedPrecondition {
			w.require(ledger.KeepsSessions, "a moved client renews its lease", alive, err)
		}
		return err
	}
	w.moveClients()
	w.await(ledger.KeepsSessions, "a keep-alive before the promotion", renew)
	w.promote()
	w.await(ledger.KeepsSessions, "a keep-alive after the promotion", renew)
	w.newStandby(len(w.standby.nodes))
}

func (w *world) moveClients() { w.front.LeadTo(w.standby.urls()...) }

// tryPromotion returns the reason for a refusal, or nil once the standby is promoted.
func (w *world) tryPromotion() (refusal error) {
	w.await(ledger.KeepsSessions, "a decision about the promotion", func(context.Context) error {
		ctx, cancel := context.WithTimeout(w.t.Context(), waitLimit)
		defer cancel()
		if refusal = w.standby.promote(ctx); status.Code(refusal) != codes.FailedPrecondition {
			return refusal
		}
		w.log("  %v", refusal)
		return nil
	})
	return refusal
}

// promote makes a planned promotion after the clients have moved, and swaps the roles of the sites.
func (w *world) promote() {
	// An interruption, an election, or a request that was under way when the clients moved can each cause one refusal.
	const repetitions = 3
	var refusal error
	w.interruptedWithin(2*commandTime, func() { refusal = w.tryPromotion() })
	for i := 0; refusal != nil && i < repetitions; i++ {
		w.outcome("a planned promotion was repeated")
		read(w, w.primary.revision)
		refusal = w.tryPromotion()
	}
	w.require(ledger.KeepsSessions, "a planned promotion succeeds", refusal == nil, refusal)
	w.finishPromotion()
}

func (w *world) finishPromotion() {
	w.takeOver(w.history())
	w.checkUsers(ledger.KeepsSessions)
	w.awaitSessions()
}

// takeOver makes the promoted standby the primary, and returns the revision with which it begins.
func (w *world) takeOver(followed *ledger.History) int64 {
	var s standbyStatus
	w.await(ledger.Promotable, "the state promoted", func(context.Context) error {
		s = read(w, w.standby.standbyStatus)
		return until(s.state == promoted, s)
	})
	first := s.promotedRevision + s.skipped
	state := w.stateOf(ledger.Promotable, w.standby.connection, first)
	state.Revision = s.promotedRevision
	w.check("a promoted standby has a state that existed", followed.Existed(ledger.Promotable, state, w.floor))
	w.primary, w.standby = w.standby, w.primary
	w.record(followed.Fork(s.promotedRevision, s.skipped))
	return first
}

// promoteWithStraggler leaves the holder of a lock at the source. If the promotion succeeds anyway, a rival asks the new primary for that lock.
func (w *world) promoteWithStraggler() {
	w.settle()
	straggler := &session{client: w.primary.connection, key: appPrefix + w.unique("lock"), ttl: shortLeases}
	w.awaitLock(straggler)
	ctx, cancel := context.WithCancel(w.t.Context())
	defer cancel()
	var renewing sync.WaitGroup
	renewing.Go(func() { repeat(ctx, renewPause, func(ctx context.Context, _ int) { _ = straggler.renew(ctx) }) })
	w.moveClients()
	var refusal error
	w.await(ledger.KeepsSessions, "a quiet source", func(context.Context) error {
		refusal = w.tryPromotion()
		return until(refusal == nil || strings.Contains(refusal.Error(), "lease"), refusal)
	})
	rival := &session{client: w.standby.connection, key: straggler.key, ttl: shortLeases}
	if refusal == nil {
		w.finishPromotion()
		w.awaitLock(rival)
	}
	cancel()
	renewing.Wait()
	switch {
	case refusal != nil:
		w.outcome("a straggler prevented a promotion")
		w.promote()
		w.awaitLock(rival)
		w.judgeSessions(straggler, rival)
	case straggler.longestGap >= straggler.ttl/2-time.Second:
		// A lease that goes half of its TTL without a renewal counts as abandoned. The source reports whole seconds.
		w.outcome("a straggler was starved")
	default:
		w.judgeSessions(straggler, rival)
	}
	w.newStandby(len(w.standby.nodes))
}

// promoteForced loses the source after it has issued fencing tokens that the standby does not know.
func (w *world) promoteForced() {
	w.awaitCopy()
	w.cutLink()
	w.advance(2)
	w.awaitSessions()
	w.forcePromotion(w.losePrimary())
	w.discardBulk()
}

func (w *world) forcePromotion(followed *ledger.History) {
	args := []string{"promote", "--force", "--endpoints", w.standby.endpoints(), "--dial-timeout=30s", "--command-timeout=60s"}
	if w.auth {
		args = append(args, "--user", root+":"+root)
	}
	var r result
	w.interruptedWithin(commandTime, func() {
		w.await(ledger.Promotable, "a forced promotion", func(context.Context) error {
			read(w, w.standby.members)
			r = w.kvorum(args...)
			w.require(ledger.Promotable, "a forced promotion is not refused", !strings.Contains(r.output, "was not promoted"), r)
			return until(r.code == 0, r)
		})
	})
	w.check("a forced promotion fences the source", followed.Fenced(w.takeOver(followed)+1))
	w.require(ledger.KeepsSessions, "a forced promotion warns of lost writes", strings.Contains(r.output, "lost"), r)
	users := read(w, w.primary.users)
	w.check("a forced promotion has users that existed", followed.UsersExisted(ledger.KeepsSessions, users))
	w.require(ledger.KeepsSessions, "a forced promotion keeps root and another user", len(users) > 1, users)
	w.recorder.history.SetUsers(users)
	w.checkUsers(ledger.KeepsSessions)
	w.startClients(shortLeases)
	w.newStandby(len(w.standby.nodes))
}
