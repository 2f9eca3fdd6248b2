package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand"
	"sync"
	"time"

	"kvorum.io/e2e/reliability/histories/history"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	visitors = 2
	tenants  = 3
	holders  = 3
	lastKey  = "the end"
	// Between two rounds, the run waits for this many responses or for the time limit. Otherwise a member that starts slowly would hardly ever
	// serve.
	calmAnswers = 100
	calmLimit   = 4 * time.Second
)

// live runs the clients during the faults, and finally waits until every member and every archive has caught up.
func (w *world) live(s settings) error {
	for _, m := range w.all() {
		w.archive(m)
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var running sync.WaitGroup
	seed := s.seed
	each := func(n int, do func(id int, rng *rand.Rand)) {
		for id := range n {
			seed++
			rng := rand.New(rand.NewSource(seed))
			running.Go(func() { do(id, rng) })
		}
	}
	pause, rivals := thinking, holders
	if s.mistakes || s.snapshots { // The many starts need the CPU.
		pause, rivals = 15*thinking, 0
	}
	each(s.clients, func(id int, rng *rand.Rand) {
		(&client{w: w, id: id, rng: rng, pause: pause, stale: s.stale, known: map[string]history.Pair{}}).run(ctx)
	})
	each(visitors, func(_ int, rng *rand.Rand) { w.visitor(ctx, rng) })
	each(tenants, func(id int, rng *rand.Rand) { w.tenant(ctx, id, rng) })
	each(rivals, func(_ int, rng *rand.Rand) { w.locker(ctx, rng) })
	each(rivals, func(_ int, rng *rand.Rand) { w.candidate(ctx, rng) })

	probing, endProbes := context.WithCancel(context.Background())
	defer endProbes()
	var probes sync.WaitGroup
	for position := range s.members {
		probes.Go(func() { w.probe(probing, position) })
		probes.Go(func() { w.session(probing, position) })
	}

	w.calm()
	err := w.sufferAll(s)
	w.countRepairs()
	cancel()
	running.Wait()
	if err == nil {
		w.awaitExpiry()
	}
	endProbes()
	probes.Wait()
	if err == nil && s.old != "" {
		err = errors.Join(requireRunning(w.all()...), w.upgrade())
	}
	if err == nil {
		err = w.settle()
	}
	if err == nil {
		err = w.proveBackup()
	}
	if err == nil {
		err = requireRunning(w.all()...)
	}
	for _, m := range w.all() {
		m.archive.stop()
		<-m.archive.done
	}
	w.note(func(h *history.History) { h.End = w.now() })
	return err
}

// sufferAll injects the faults of this cluster.
func (w *world) sufferAll(s settings) error {
	if s.mistakes {
		return w.makeMistakes(s)
	}
	if s.snapshots {
		return w.restoreSnapshots(s)
	}
	if s.damageOnly {
		rng := rand.New(rand.NewSource(s.seed))
		for left := s.faults; left > 0; {
			done, err := w.damageFiles(rng, left)
			if err != nil {
				return err
			}
			left -= max(done, 1)
		}
		return nil
	}
	rounds := planned(s.seed, s.kinds, s.faults, s.members, s.points)
	if s.degraded {
		rounds = lastingDegradations(s.seed, s.kinds, s.faults)
	} else if s.old == "" { // An older release need not make progress.
		rounds = withDegradations(s.seed, rounds, s.kinds)
	}
	for i, r := range rounds {
		if err := w.suffer(r); err != nil {
			return fmt.Errorf("round %d of %d: %w", i+1, len(rounds), err)
		}
		w.calm()
	}
	return nil
}

// calm waits until the clients have made progress.
func (w *world) calm() {
	for begin, before := time.Now(), w.answered.Load(); w.answered.Load() < before+calmAnswers && time.Since(begin) < calmLimit; time.Sleep(pollPause / 10) {
	}
}

// upgrade replaces the older program in a rolling update.
func (w *world) upgrade() error {
	w.old = ""
	return w.restartAll()
}

// settle writes once more and then compares the content of all members.
func (w *world) settle() error {
	var last int64
	if err := w.somewhere("the last write", func(ctx context.Context, m *member) error {
		if err := w.disarm(ctx, m); err != nil {
			return err
		}
		r, err := pb.NewKVClient(m.conn).Put(ctx, &pb.PutRequest{Key: []byte(lastKey)})
		if err == nil {
			last = r.Header.Revision
		}
		return err
	}); err != nil {
		return err
	}
	w.note(func(h *history.History) { h.Last = last })
	deadline := time.Now().Add(backLimit)
	for _, m := range w.all() {
		for m.archive.seen.Load() < last {
			if time.Now().After(deadline) {
				return fmt.Errorf("a watch at %s has told nothing above revision %d, %s after revision %d", m.Name, m.archive.seen.Load(), backLimit, last)
			}
			time.Sleep(pollPause)
		}
	}
	for _, m := range w.all() {
		m.archive.finished.Store(true) // what it has not told by now is lost
		read := history.Call{Client: -1, Member: m.called(m.life.Load(), w.now()), Local: true, Then: []history.Action{{Key: history.RegisterPrefix, End: history.RegistersEnd}}}
		var hash *pb.HashKVResponse
		var err error
		for range 20 {
			read.Begin = w.now()
			_, err = call(adminLimit, func(ctx context.Context) (any, error) {
				var failed error
				hash, failed = pb.NewMaintenanceClient(m.conn).HashKV(ctx, &pb.HashKVRequest{Revision: last})
				return nil, errors.Join(failed, send(ctx, m, &read, true))
			})
			if err == nil {
				break
			}
			time.Sleep(pollPause)
		}
		if err != nil {
			return fmt.Errorf("the content of %s: %w", m.Name, err)
		}
		read.End, read.Outcome = w.now(), history.Answered
		w.note(func(h *history.History) {
			h.Calls = append(h.Calls, read)
			h.Contents = append(h.Contents, history.Content{Member: m.Name, Revision: last, Compacted: hash.CompactRevision, Hash: hash.Hash})
		})
	}
	return nil
}

// tally returns the number of faults of each kind.
func (w *world) tally() tally {
	w.mu.Lock()
	defer w.mu.Unlock()
	return tally{Faults: w.done, Notes: w.notes, Answered: int(w.answered.Load())}
}
