package disasters

import (
	"context"
	"fmt"
	"path/filepath"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"kvorum.io/e2e/harness/suite"
	"kvorum.io/e2e/reliability/disasters/ledger"
)

// losePrimary kills the primary, and returns its history with everything that the standby or a client can have seen.
func (w *world) losePrimary() *ledger.History {
	w.cutLink()
	w.stopClients()
	w.recorder.stop()
	w.primary.kill(w.primary.nodes...)
	return w.recorder.history
}

// makeChangesToLose gives the standby writes, and sometimes users, that the source is about to forget.
func (w *world) makeChangesToLose() {
	if w.chance() {
		w.changeUsers()
	}
	w.advance(5)
	w.settle()
}

// resume records a primary that has gone back to an earlier state, and gives it new clients.
func (w *world) resume(fork *ledger.History, users []string) {
	fork.SetUsers(users)
	head := fork.Head().Revision
	w.check("a recovered primary has a state that existed", fork.Existed(ledger.RealRestore, w.stateOf(ledger.RealRestore, w.primary.connection, head), head))
	w.record(fork)
	w.checkUsers(ledger.RealRestore)
	w.startClients(shortLeases)
}

func (w *world) wipeSource() {
	w.makeChangesToLose()
	lost := w.losePrimary()
	w.must(w.primary.wipe())
	w.primary.sourceFlags, w.primary.repository = nil, w.newRepository()
	w.foundPrimary()
	w.meetChangedSource(lost)
}

// rollBackSource takes backups in both histories, so that a chain could mix them.
func (w *world) rollBackSource() {
	w.settle()
	s, revision, users := w.primary, w.history().Head().Revision, w.history().Users()
	w.must(s.copyDisks())
	w.advance(3)
	if !s.etcd {
		w.backUp(s)
	}
	w.makeChangesToLose()
	lost := w.losePrimary()
	w.must(s.rollBackDisks())
	w.resume(lost.Fork(revision, 0), users)
	if !s.etcd {
		w.overtake(lost)
		w.backUp(s)
		w.restoreRevision(s.repository, len(s.repository.backups)-1)
	}
	w.meetChangedSource(lost)
}

func (w *world) rollBackStandby() {
	w.settle()
	s, floor := w.standby, w.floor
	w.must(s.copyDisks())
	w.makeChangesToLose()
	w.backUp(s)
	if w.chance() {
		w.compact()
	}
	w.must(s.rollBackDisks())
	w.floor = floor
	w.checkStandby()
	w.interruptedWithin(commandTime, w.catchUp)
	w.backUp(s)
	w.restoreRevision(s.repository, len(s.repository.backups)-1)
}

// restoreSource restores every member of the primary in place, as the manual says.
func (w *world) restoreSource() {
	s, revision, users := w.primary, w.history().Head().Revision, w.history().Users()
	var bump int64
	var restore func(*node)
	if s.etcd {
		restore = w.saveEtcdSnapshot()
	} else {
		b := w.backUp(s)
		revision, bump = b.revision, pick[int64](w.random, 0, 1_000_000_000)
		restore = func(n *node) {
			r := w.restoreInto(s, n, s.repository, bump, "--id="+b.id)
			w.require(ledger.RealRestore, "a complete backup can be restored", r.code == 0, r)
		}
	}
	w.makeChangesToLose()
	lost := w.losePrimary()
	w.must(s.wipe())
	s.sourceFlags, s.repository.forked = nil, true
	for _, n := range s.nodes {
		restore(n)
	}
	w.must(s.start(s.nodes...))
	w.resume(lost.Fork(revision, w.skippedAfter(revision, bump)), users)
	w.meetChangedSource(lost)
}

// skippedAfter returns how far the restored primary has jumped. It has compacted there, so a watch from before tells.
func (w *world) skippedAfter(revision, bump int64) int64 {
	if bump == 0 {
		return 0
	}
	first := read(w, func(ctx context.Context) (int64, error) {
		response := <-w.primary.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(revision))
		return response.CompactRevision, until(response.CompactRevision > revision, response)
	})
	return first - revision
}

func (w *world) saveEtcdSnapshot() (restore func(*node)) {
	file, from := filepath.Join(w.dir, w.unique("snapshot")), w.primary.nodes[0]
	save := []string{"snapshot", "save", file, "--endpoints", from.Client}
	if w.auth {
		save = append(save, fmt.Sprintf("--user=%s:%s", root, root))
	}
	read(w, from.client.revision)
	w.retry("a snapshot of etcd", func(context.Context) error {
		r := w.execute(waitLimit, filepath.Join(*peers, "etcdctl"), save...)
		return until(r.code == 0, r)
	})
	return func(n *node) {
		r := w.execute(waitLimit, filepath.Join(*peers, "etcdutl"), append([]string{"snapshot", "restore", file}, w.primary.cluster.Identity(n.Member)...)...)
		w.must(until(r.code == 0, r))
	}
}

// overtake takes the primary past the revisions of the lost history, unless that history has skipped too many.
func (w *world) overtake(lost *ledger.History) {
	const reachable = 5_000
	w.retry("the lost revision", func(context.Context) error {
		w.burst()
		missing := lost.Head().Revision - read(w, w.primary.revision)
		return until(missing < 0 || missing > reachable, missing)
	})
}

// deleteAllKeys leaves no old key that could contradict the standby's history.
func (w *world) deleteAllKeys() {
	w.stopClients()
	w.retry("the deletion of all keys", func(ctx context.Context) error {
		return suite.ErrorOf(w.primary.Delete(ctx, "", clientv3.WithPrefix()))
	})
	w.startClients(shortLeases)
	w.advance(2)
}

// meetChangedSource connects the standby to a source that has lost its history. The standby must stop with its keys and users, and a person then
// chooses one side.
func (w *world) meetChangedSource(lost *ledger.History) {
	w.advance(2)
	// Each of these hides more of the evidence.
	if disguise := w.below(4); disguise > 0 {
		w.overtake(lost)
		if disguise > 2 {
			w.deleteAllKeys()
		}
		if disguise > 1 {
			w.compact()
		}
		if w.chance() {
			w.changeUsers()
			w.changeUsers()
		}
	}
	untouched := func() {
		state := w.stateOf(ledger.Promotable, w.standby.connection, 0)
		w.check("a changed source leaves the standby's keys", lost.Existed(ledger.Promotable, state, w.floor))
		w.check("a changed source leaves the standby's users", lost.UsersAreCurrent(ledger.Promotable, read(w, w.standby.users)))
	}
	var s standbyStatus
	w.mendLink()
	w.interruptedWithin(commandTime, func() {
		w.await(ledger.Promotable, "the standby to diverge", func(context.Context) error {
			s = read(w, w.standby.standbyStatus)
			untouched()
			return until(s.state == diverged, s)
		})
	})
	w.advance(3)
	untouched()
	switch {
	case w.below(3) == 0:
		w.outcome("a diverged standby was promoted")
		w.losePrimary()
		w.forcePromotion(lost)
	case s.inDoubt() && w.acceptChangedSource():
		w.outcome("a changed source was confirmed")
		w.standby.repository.forked, w.floor = true, 0
		w.settle()
	default:
		untouched()
		w.outcome("a diverged standby was replaced")
		w.newStandby(len(w.standby.nodes))
	}
}

// acceptChangedSource reports whether the standby follows after the confirmation. It may find a contradiction instead.
func (w *world) acceptChangedSource() bool {
	before, target := read(w, w.standby.standbyStatus), read(w, w.primary.revision)
	w.await(ledger.Promotable, "the confirmation", func(ctx context.Context) error {
		if err := w.standby.acceptSource(ctx); status.Code(err) != codes.FailedPrecondition {
			return err
		}
		return nil
	})
	var s standbyStatus
	w.await(ledger.KeepsUp, "the result of the confirmation", func(context.Context) error {
		read(w, w.standby.revision)
		s = read(w, w.standby.standbyStatus)
		return until(s.state == diverged || s.state == following && s.revision >= target && s.revision != before.revision, s)
	})
	return s.state == following
}
