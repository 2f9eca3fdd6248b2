package disasters

import (
	"context"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"kvorum.io/e2e/reliability/disasters/ledger"
)

// settle waits until the standby has the primary's keys and users, and checks every member of both.
func (w *world) settle() {
	w.advance(2)
	w.catchUp()
	w.await(ledger.KeepsUp, "the users on the standby", func(ctx context.Context) error {
		users, err := w.standby.users(ctx)
		if err != nil {
			return err
		}
		return w.recorder.history.UsersAreCurrent(ledger.KeepsUp, users)
	})
	w.checkMembers(ledger.NoSilentLoss, w.primary)
	w.checkMembers(ledger.Promotable, w.standby)
}

// catchUp waits until the standby follows, and has the revision that the primary has now.
func (w *world) catchUp() {
	target := read(w, w.primary.revision)
	w.awaitStandby("the standby to catch up", target, func(s standbyStatus) bool { return s.state == following && s.revision >= target })
	w.floor = target
}

// awaitStandby polls a standby whose source is honest and has the target revision. It confirms the source if the standby has reason for doubt.
func (w *world) awaitStandby(what string, target int64, done func(standbyStatus) bool) {
	var behindSince time.Time
	w.await(ledger.KeepsUp, what, func(ctx context.Context) error {
		asked := time.Now()
		s, err := w.standby.standbyStatus(ctx)
		if err != nil || behindSince.IsZero() {
			behindSince = time.Now() // A member that restarts measures its lag anew.
		}
		switch {
		case err != nil:
			return err
		case s.state == diverged:
			w.require(ledger.KeepsUp, "only a compaction casts doubt on an honest source", s.inDoubt() && w.compacted > w.floor, s)
			if err := w.standby.acceptSource(ctx); err != nil {
				return err
			}
			w.outcome("an honest source was confirmed")
			behindSince = time.Time{}
		case s.revision < target && (s.hasData || s.state == following):
			w.check("a standby admits its lag", ledger.AdmitsLag(asked.Sub(behindSince), s.stalled, s.problem))
		}
		return until(done(s), s)
	})
}

func (s standbyStatus) inDoubt() bool { return strings.Contains(s.problem, "--accept-source") }

func (w *world) stateOf(p ledger.Promise, c *connection, revision int64) (state ledger.State) {
	w.t.Helper()
	w.await(p, "a read of all keys", func(ctx context.Context) (err error) {
		state, err = c.state(ctx, revision)
		return err
	})
	return state
}

// checkStandby requires that the standby serves a state of its source, however far behind it is.
func (w *world) checkStandby() {
	state := w.stateOf(ledger.Promotable, w.standby.connection, 0)
	w.check("a lagging standby has a state that existed", w.history().Existed(ledger.Promotable, state, w.floor))
}

func (w *world) checkMembers(p ledger.Promise, s *site) {
	var views []ledger.View
	for _, n := range s.nodes {
		state := w.stateOf(p, n.client, 0)
		w.check("a member has a state that existed", w.history().Existed(p, state, w.floor))
		views = append(views, read(w, n.client.view))
	}
	w.check("the members form one cluster", ledger.OneCluster(views))
}

func (c *connection) view(ctx context.Context) (ledger.View, error) {
	before, err := c.Status(ctx, &pb.StatusRequest{})
	if err != nil {
		return ledger.View{}, err
	}
	members, err := c.members(ctx)
	if err != nil {
		return ledger.View{}, err
	}
	after, err := c.Status(ctx, &pb.StatusRequest{})
	if err != nil {
		return ledger.View{}, err
	}
	// A member does not read its term and its leader atomically.
	stable := before.RaftTerm == after.RaftTerm && before.Leader == after.Leader
	return ledger.View{Cluster: after.Header.ClusterId, Term: after.RaftTerm, Leader: after.Leader, Members: len(members)}, until(stable, "electing")
}
