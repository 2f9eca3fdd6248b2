package history

import (
	"fmt"
	"math"
	"time"
)

// Lease is a lease with one key of its own.
type Lease struct {
	ID       int64
	Key      string
	Time     time.Duration // to live, as it was granted
	Renewals []Renewal     // the first is the grant
	Revoked  *Span         `json:",omitempty"` // when somebody wanted it revoked, whatever the answer
}

// Renewal is a call that restarts the lease's TTL.
type Renewal struct {
	Span
	Answered bool // that the lease lives
}

func (r Renewal) String() string { return fmt.Sprintf("%s renewed: %t", r.Span, r.Answered) }

// Two acknowledged probes that are at most this far apart show that the cluster was serving between them.
const servingGap = time.Second

// CheckLeases finds keys that were deleted before their lease's TTL had passed, and keys that outlived it by more than the grace period. A new
// leader restarts the TTL of every lease, and time in which the cluster does not serve is not counted.
func CheckLeases(l *Log, h *History, grace time.Duration) []Violation {
	var found []Violation
	for _, lease := range h.Leases {
		versions := l.keys[lease.Key]
		if len(versions) == 0 || lease.Revoked != nil || len(lease.Renewals) == 0 {
			continue
		}
		var earliest, lastRenewal time.Duration
		for _, r := range lease.Renewals {
			if r.Answered {
				earliest = max(earliest, r.Begin+lease.Time)
			}
			lastRenewal = max(lastRenewal, r.End)
		}
		excerpt := []string{fmt.Sprintf("lease %x of %s, key %s", lease.ID, lease.Time, lease.Key)}
		for _, r := range lease.Renewals[max(0, len(lease.Renewals)-3):] {
			excerpt = append(excerpt, r.String())
		}
		end, gone := l.gone(lease.Key, 0)
		seen, deleted := l.changes[end.Mod].seen, int64(math.MaxInt64)
		if gone {
			deleted = end.Mod
			excerpt = append(excerpt, fmt.Sprintf("%.6f s: deleted at revision %d", seen.Seconds(), end.Mod))
		}
		if gone && seen < earliest {
			found = append(found, violated("a lease lasts its time", excerpt, "%s died %s too early", lease.Key, earliest-seen))
		} else if served, term := longestServed(h.Probes, lastRenewal, deleted); served > lease.Time+grace {
			found = append(found, violated("a lease ends with its time", excerpt, "%s was still there after the leader of term %d had served for %s without a renewal", lease.Key, term, served))
		}
	}
	return found
}

// longestServed returns the longest time for which the leader of one term acknowledged writes, after a moment and below a revision. The probes are in the order
// in which they ended.
func longestServed(probes []Probe, after time.Duration, below int64) (longest time.Duration, term uint64) {
	served, last := map[uint64]time.Duration{}, map[uint64]time.Duration{}
	for _, p := range probes {
		if p.Error != "" || p.Begin < after || p.Revision >= below {
			continue
		}
		if before, known := last[p.Term]; known && p.End-before <= servingGap {
			served[p.Term] += p.End - before
		}
		last[p.Term] = p.End
		if served[p.Term] > longest {
			longest, term = served[p.Term], p.Term
		}
	}
	return longest, term
}
