package history

import (
	"fmt"
	"slices"
	"time"
)

// Outage is the time from the start of a fault until all members served again.
type Outage struct {
	Span
	Member string `json:",omitempty"` // empty when the fault can stop the whole cluster
	// Reachable says that only the member's disk is affected, so it must still pass keep-alives on.
	Reachable bool `json:",omitempty"`
}

// Probe is one of the writes that a client sends to one member, one after the other, for the whole run.
type Probe struct {
	Span
	Member   string
	Error    string `json:",omitempty"`
	Revision int64  `json:",omitempty"`
	Term     uint64 `json:",omitempty"`
}

// LostSession is a lease that ended, or got no renewal acknowledged within its TTL, although a client kept renewing it at one member. The span lasts from
// the last acknowledged renewal until the client gave the lease up.
type LostSession struct {
	Span
	Member string
	Lease  int64
}

func (s Span) overlaps(other Span) bool { return s.Begin <= other.End && other.Begin <= s.End }

// outagesDuring returns the outages that overlap the span, and whether they leave a majority of the members untouched.
func (h *History) outagesDuring(s Span) (outages []Outage, majority bool) {
	affected := map[string]bool{}
	for _, o := range h.Outages {
		if o.overlaps(s) {
			outages = append(outages, o)
			affected[o.Member] = true
		}
	}
	return outages, !affected[""] && 2*len(affected) < h.Members
}

// CheckProgress requires that a healthy member of a healthy majority acknowledges a write at least once within the limit, and that a lease which is renewed
// at such a member survives, whatever happens to the other members.
func CheckProgress(h *History, limit time.Duration) []Violation {
	var found []Violation
	failingSince := map[string]time.Duration{}
	for _, p := range h.Probes {
		outages, majority := h.outagesDuring(p.Span)
		excused := !majority || slices.ContainsFunc(outages, func(o Outage) bool { return o.Member == p.Member })
		since, failing := failingSince[p.Member]
		switch {
		case p.Error == "" || excused:
			delete(failingSince, p.Member)
		case !failing:
			failingSince[p.Member] = p.Begin
		case p.End-since > limit:
			found = append(found, violated("a healthy majority makes progress", described(outages, "last error: "+p.Error),
				"%s acknowledged no write in %s", p.Member, Span{since, p.End}))
			delete(failingSince, p.Member)
		}
	}
	for _, lost := range h.LostSessions {
		outages, majority := h.outagesDuring(lost.Span)
		if majority && !slices.ContainsFunc(outages, func(o Outage) bool { return o.Member == lost.Member && !o.Reachable }) {
			found = append(found, violated("a renewed lease survives", described(outages, fmt.Sprintf("lease %x", lost.Lease)),
				"a lease that was renewed at %s was lost in %s", lost.Member, lost.Span))
		}
	}
	return found
}

func described(outages []Outage, first string) []string {
	lines := []string{first}
	for _, o := range outages {
		lines = append(lines, fmt.Sprintf("%s: a fault of %s", o.Span, o.Member))
	}
	return lines
}
