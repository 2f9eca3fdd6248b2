package disasters

import (
	"context"

	"kvorum.io/e2e/harness/suite"
	"kvorum.io/e2e/reliability/disasters/ledger"
)

func (w *world) partitionLink() {
	w.awaitCopy()
	w.cutLink()
	w.advance(3 + w.below(10))
	w.checkStandby()
	w.mendLink()
	w.interruptedWithin(commandTime, w.catchUp)
}

// awaitCopy waits only if the standby has never been seen with data.
func (w *world) awaitCopy() {
	if w.floor == 0 {
		w.catchUp()
	}
}

func (w *world) partitionUntilStalled() {
	w.catchUp()
	w.cutLink()
	w.advance(2)
	w.awaitStandby("the report of a stall", read(w, w.primary.revision), func(s standbyStatus) bool { return s.stalled && s.problem != "" })
	w.mendLink()
	w.awaitStandby("the end of the stall", 0, func(s standbyStatus) bool { return !s.stalled })
}

// partitionMembers separates all members of a cluster until it has lost its quorum. Without such a cluster, it cuts off the clients and the standby.
func (w *world) partitionMembers() {
	s := pick(w.random, w.primary, w.standby)
	for _, other := range []*site{w.primary, w.standby} {
		if len(other.nodes) > len(s.nodes) {
			s = other
		}
	}
	if len(s.nodes) == 1 {
		w.front.LeadTo()
		w.cutLink()
		w.burst()
		w.reconnect()
		return
	}
	for _, n := range s.nodes {
		n.peers.LeadTo()
	}
	w.await(ledger.NoSilentLoss, "the loss of the quorum", func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, 2*commandTime)
		defer cancel()
		return until(suite.ErrorOf(s.revision(ctx)) != nil, "serving linearizable reads")
	})
	w.outcome("a partition took the quorum")
	for _, n := range s.nodes {
		n.peers.LeadTo(n.listenURL)
	}
}

// reconnect leads the clients and the standby to the current members of the primary.
func (w *world) reconnect() {
	w.front.LeadTo(w.primary.urls()...)
	w.mendLink()
}
