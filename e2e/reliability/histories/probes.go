package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"kvorum.io/e2e/reliability/histories/history"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"kvorum.io/e2e/harness/suite"
)

const (
	probeLimit = 2 * time.Second
	probePause = 200 * time.Millisecond
	// A session's TTL in seconds. It is long enough for a failover on a busy machine, and a disk hangs for longer.
	sessionLease = 10
	renewalPause = time.Second
)

// memberAt returns the member in a position of the member list. The list is one shorter while a member is being replaced.
func (w *world) memberAt(position int) *member {
	members := w.all()
	return members[position%len(members)]
}

// probe writes to one member again and again. The probes show when the cluster made progress, and in which term.
func (w *world) probe(ctx context.Context, position int) {
	for ; ctx.Err() == nil; time.Sleep(probePause) {
		m := w.memberAt(position)
		p := history.Probe{Member: m.Name, Span: history.Span{Begin: w.now()}}
		r, err := pb.NewKVClient(m.conn).Put(suite.Within(probeLimit), &pb.PutRequest{Key: fmt.Appendf(nil, "probe/%d", position)})
		p.End = w.now()
		if err != nil {
			p.Error = err.Error()
		} else {
			p.Revision, p.Term = r.Header.Revision, r.Header.RaftTerm
		}
		w.note(func(h *history.History) { h.Probes = append(h.Probes, p) })
	}
}

// session keeps a lease alive at one member, and takes a new one when it has lost it. Like etcd's clients, it gives a lease up when no renewal
// was acknowledged within the TTL.
func (w *world) session(ctx context.Context, position int) {
	for ; ctx.Err() == nil; time.Sleep(pollPause) {
		m, renewed := w.memberAt(position), w.now()
		granted, err := grant(m, sessionLease)
		if err != nil {
			continue
		}
		for ; ctx.Err() == nil && w.memberAt(position) == m; time.Sleep(renewalPause) {
			begin := w.now()
			err := keepAlive(m, granted.ID, probeLimit)
			if errors.Is(err, errLeaseGone) || w.now() > renewed+sessionLease*time.Second {
				lost := history.LostSession{Span: history.Span{Begin: renewed, End: w.now()}, Member: m.Name, Lease: granted.ID}
				w.note(func(h *history.History) { h.LostSessions = append(h.LostSessions, lost) })
				break
			}
			if err == nil {
				renewed = begin
			}
		}
	}
}

// awaitExpiry waits, without faults, until the tenants' keys are gone. If one stays, the wait is long enough for the probes to prove that it is late.
func (w *world) awaitExpiry() {
	for deadline := time.Now().Add(2 * (longestLease*time.Second + grace)); time.Now().Before(deadline); time.Sleep(pollPause) {
		r, err := pb.NewKVClient(w.memberAt(0).conn).Range(suite.Within(callLimit), &pb.RangeRequest{Key: []byte(tenantKeys), RangeEnd: []byte(tenantKeysEnd), CountOnly: true})
		if err == nil && r.Count == 0 {
			return
		}
	}
}
