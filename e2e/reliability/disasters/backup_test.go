package disasters

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/reliability/disasters/ledger"
)

// These exit codes are documented.
const (
	exitFailed   = 1
	exitDeltaGap = 3
)

type repository struct {
	dir     string
	backups []backup
	// forked means that the backups may belong to several histories.
	forked bool
}

type backup struct {
	id string
	// The cluster had the floor when the backup began. The command reported the revision.
	floor, revision int64
	began, ended    time.Time
	ofStandby       bool
	// seamless means that this is a delta with every revision since the previous backup.
	seamless bool
}

func (w *world) newRepository() *repository {
	return &repository{dir: filepath.Join(w.dir, w.unique("repository"))}
}

// backUp continues the site's chain, or starts a new one where the command says so.
func (w *world) backUp(s *site) backup {
	if len(s.repository.backups) == 0 || w.tryBackup(s, "delta").code != 0 {
		r := w.tryBackup(s, "full")
		w.require(ledger.KeepsUp, "a full backup works", r.code == 0, r)
	}
	return s.repository.backups[len(s.repository.backups)-1]
}

// tryBackup repeats the command with the same id while it cannot reach the cluster.
func (w *world) tryBackup(s *site, kind string) (r result) {
	b := backup{id: w.unique(kind), began: time.Now(), ofStandby: s == w.standby}
	w.await(ledger.KeepsUp, "a backup", func(context.Context) error {
		// Any member may serve the backup, so each must have the floor.
		for _, n := range s.nodes {
			if revision := read(w, n.client.revision); b.floor == 0 {
				b.floor = revision
			}
		}
		r = w.kvorum(append([]string{"backup", "--json", "--endpoints", s.endpoints(), "--destination", s.repository.dir,
			"--scratch", w.dir, "--id", b.id, "--type", kind}, w.login("--")...)...)
		return until(r.code != exitFailed, r)
	})
	// A full backup after a hole is complete, although it has the exit code of a gap.
	var report struct{ OK bool }
	if r.code == exitDeltaGap && json.Unmarshal([]byte(r.lastLine()), &report) == nil && report.OK {
		r.code = 0
	}
	w.require(ledger.RealRestore, "a backup succeeds or reports a gap", r.code == 0 || r.code == exitDeltaGap, r)
	if r.code == 0 {
		b.revision, b.ended = w.reportedRevision(r), time.Now()
		s.repository.backups = append(s.repository.backups, b)
		w.outcome("a " + kind + " backup was taken")
	}
	return r
}

// reportedRevision reads the result of a backup or of a restore.
func (w *world) reportedRevision(r result) int64 {
	var report struct{ ToRevision, RestoredRevision int64 }
	if err := json.Unmarshal([]byte(r.lastLine()), &report); err != nil || max(report.ToRevision, report.RestoredRevision) == 0 {
		w.must(fmt.Errorf("the command reported no revision: %s", r.output))
	}
	return max(report.ToRevision, report.RestoredRevision)
}

// backUpUnderLoad takes a backup that may be interrupted, and then a delta that has no excuse.
func (w *world) backUpUnderLoad(s *site) {
	w.catchUp()
	w.interruptedWithin(commandTime, func() { w.backUp(s) })
	w.advance(3)
	w.burst()
	w.advance(3)
	w.catchUp()
	w.continueChain(ledger.KeepsUp, s)
}

func (w *world) continueChain(p ledger.Promise, s *site) {
	r := w.tryBackup(s, "delta")
	w.require(p, "a delta continues an unbroken chain", r.code == 0, r)
	s.repository.backups[len(s.repository.backups)-1].seamless = true
}

// restoreDrawn restores a drawn backup, or a point between it and the one before.
func (w *world) restoreDrawn(restore func(*repository, int)) {
	s, interruption := pick(w.random, w.kvorumSite(), w.standby), w.interruption
	w.interruption = ""
	if len(s.repository.backups) == 0 {
		w.backUpUnderLoad(s)
	} else {
		w.catchUp()
		w.backUp(s)
	}
	w.interruption = interruption
	restore(s.repository, 1+int(w.below(int64(len(s.repository.backups)-1))))
}

func (w *world) restoreID(r *repository, index int) {
	b := r.backups[index]
	w.checkRestore(r, ledger.Target{Revision: b.revision, Floor: b.floor}, true, "--id="+b.id)
}

func (w *world) restoreRevision(r *repository, index int) {
	previous, b := r.backups[index-1], r.backups[index]
	revision := previous.revision + w.below(b.revision-previous.revision)
	w.checkRestore(r, ledger.Target{Revision: revision}, b.seamless && !r.forked, fmt.Sprint("--revision=", revision))
}

func (w *world) restoreTime(r *repository, index int) {
	previous, b := r.backups[index-1], r.backups[index]
	moment := previous.ended.Add(time.Duration(w.below(int64(b.began.Sub(previous.ended))))).Truncate(time.Millisecond)
	target := ledger.Target{Time: moment, Lagging: !r.alwaysPrimary(index)}
	if !r.forked {
		target.Floor = previous.floor
	}
	w.checkRestore(r, target, b.seamless && !r.forked, "--time="+moment.UTC().Format(time.RFC3339Nano))
}

// alwaysPrimary reports whether the site is known to have been the primary between this backup and the one before.
func (r *repository) alwaysPrimary(index int) bool {
	return r.backups[index].seamless && !r.backups[index].ofStandby
}

func (w *world) restoreInto(s *site, n *node, r *repository, bump int64, choice string) result {
	return w.kvorum(slices.Concat([]string{"restore", "--json", "--destination", r.dir, choice,
		fmt.Sprint("--bump-revision=", bump), fmt.Sprint("--mark-compacted=", bump != 0)}, s.cluster.Identity(n.Member))...)
}

// checkRestore restores into a new member, and judges what that serves. The command may refuse unless the target is certainly covered.
func (w *world) checkRestore(r *repository, target ledger.Target, covered bool, choice string) {
	s := w.newSite("restored", false, 1)
	defer s.retire()
	w.log("  restoring %s with %s into %v", filepath.Base(r.dir), choice, s)
	restore := w.restoreInto(s, s.nodes[0], r, 0, choice)
	if restore.code > 0 && !covered {
		w.outcome("a restore was refused")
		return
	}
	w.require(ledger.RealRestore, "a complete backup can be restored", restore.code == 0, restore)
	w.must(s.start(s.nodes...))
	// Leases expire in the restored cluster, so its newest revision may already be its own.
	revision := w.reportedRevision(restore)
	state, users := w.stateOf(ledger.RealRestore, s.connection, revision), read(w, s.users)
	w.history()
	w.check("a restore has a state that existed", ledger.Restored(w.histories, target, state, users))
	later := read(w, func(ctx context.Context) (*clientv3.GetResponse, error) {
		return s.Get(ctx, "", clientv3.WithPrefix(), clientv3.WithKeysOnly(), clientv3.WithMinModRev(revision+1))
	})
	w.require(ledger.RealRestore, "a restore has no later write", len(later.Kvs) == 0, later.Kvs)
}
