package disasters

import (
	"context"
	"slices"
	"strings"

	"kvorum.io/e2e/harness/suite"
	"kvorum.io/e2e/reliability/disasters/ledger"
)

// upgrade lets the last release store a standby, prefix quotas and backups, and then replaces it one member at a time.
func (w *world) upgrade() {
	sites := slices.Compact([]*site{w.standby, w.kvorumSite()})
	if w.chance() {
		slices.Reverse(sites)
	}
	quota := prefixQuota{prefix: "limited/", maxKeys: 1, keys: 1}
	w.retry("a key under the quota", func(ctx context.Context) error { return suite.ErrorOf(w.primary.Put(ctx, quota.prefix+"first", "")) })
	w.catchUp()
	for _, s := range sites {
		w.retry("a prefix quota", func(ctx context.Context) error { return s.setQuota(ctx, quota) })
		w.backUp(s)
		w.backUp(s)
	}
	seeds := read(w, w.standby.standbyStatus).seeds

	w.program = *server
	for _, s := range sites {
		s.cluster.Program = *server
		for _, n := range s.nodes {
			if w.chance() {
				w.must(n.Stop(waitLimit))
			}
			w.must(s.crash([]*node{n}))
			w.settle()
		}
	}

	after := read(w, w.standby.standbyStatus)
	w.require(ledger.OpensOldData, "an upgraded standby needs no reseed", after.seeds == seeds, after)
	for _, s := range sites {
		found := read(w, s.firstQuota)
		w.require(ledger.OpensOldData, "an upgrade keeps a prefix quota", found == quota, found)
		last := len(s.repository.backups) - 1
		w.continueChain(ledger.OpensOldData, s)
		// The new delta is replayed on top of the old backups.
		w.restoreID(s.repository, last+int(w.below(2)))
	}
	if !w.primary.etcd {
		w.await(ledger.OpensOldData, "the refusal by the quota", func(ctx context.Context) error {
			_, err := w.primary.Put(ctx, quota.prefix+"second", "")
			w.require(ledger.OpensOldData, "an upgraded quota refuses a write", err != nil, "a second key")
			return until(strings.Contains(err.Error(), "quota"), err)
		})
	}
}
