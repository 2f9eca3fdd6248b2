package disasters

import "kvorum.io/e2e/reliability/disasters/ledger"

// beginReseed lets the source change and compact behind the standby's back. It returns when the standby loads a snapshot, or has loaded it.
func (w *world) beginReseed(change func()) {
	w.catchUp()
	w.cutLink()
	w.advance(3)
	change()
	w.reclaim()
	before := read(w, w.standby.standbyStatus)
	w.mendLink()
	w.awaitStandby("a reseed", w.compacted, func(s standbyStatus) bool {
		if s.state == seeding {
			w.outcome("a reseed was caught in progress")
		}
		return s.state == seeding || s.seeds > before.seeds
	})
}

// growSource writes enough for a reseed of many log entries.
func (w *world) growSource() {
	w.putBlocks(48)
	w.putSmallKeys(5 * keysPerTxn)
	if w.chance() {
		w.changeUsers()
	}
}

func (w *world) finishReseed() {
	w.interrupted(w.checkStandby)
	w.checkStandby()
	w.catchUp()
	w.checkMembers(ledger.Promotable, w.standby)
	w.discardBulk()
}

func (w *world) reseed() {
	w.beginReseed(w.growSource)
	w.finishReseed()
}

// reseedNearQuota replaces data that fills more than half of the quota, so the old and the new copy together exceed it.
func (w *world) reseedNearQuota() {
	overwrite := func() { w.putBlocks(w.quotaBytes() * 55 / 100 / blockBytes) }
	overwrite()
	w.beginReseed(overwrite)
	w.finishReseed()
}

// loseSourceInReseed kills both clusters in a reseed. Only the standby comes back.
func (w *world) loseSourceInReseed() {
	w.settle()
	w.beginReseed(w.growSource)
	w.standby.kill(w.standby.nodes...)
	history := w.losePrimary()
	w.must(w.standby.start(w.standby.nodes...))
	w.forcePromotion(history)
	w.discardBulk()
}
