package history

import "time"

// Check returns the violations of all rules. A key may outlive its lease by the grace period, and a healthy member may reject writes for up to
// the stall limit.
func Check(h *History, grace, stallLimit time.Duration) []Violation {
	l, found := Witnessed(h.Watches)
	found = append(found, CheckWatches(l, h.Watches, h.Compacted, h.Last)...)
	found = append(found, CheckRevisions(h.Calls)...)
	found = append(found, CheckProgress(h, stallLimit)...)
	if h.Last == 0 {
		return found // nobody waited for the end, so nobody knows what is missing
	}
	found = append(found, CheckRegisters(l, h.Calls)...)
	found = append(found, CheckReads(l, h.Calls)...)
	found = append(found, CheckLeases(l, h, grace)...)
	found = append(found, CheckTenures(l, h.Tenures)...)
	return append(found, CheckContents(h.Contents)...)
}
