package history

import (
	"fmt"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/anishathalye/porcupine"
)

const (
	// The number of calls that are searched together. Revisions order the calls, so a history splits into parts that each begin with the state at
	// the previous revision.
	partCalls = 400
	// A part normally takes milliseconds. One that takes longer than this is reported as undecided.
	searchLimit = time.Minute
)

// step is the unit that the search orders: a successful call, or the events of a failed call that took effect.
type step struct {
	Span
	revision int64
	call     *Call
	events   []Event
}

func (s step) writes() bool { return s.call == nil || s.call.changed() }

func (s step) String() string {
	if s.call.Outcome == Answered {
		return s.call.String()
	}
	return fmt.Sprintf("%s; yet it happened: %s", s.call, joined(s.events))
}

// CheckRegisters checks linearizability: it searches for an order of all calls on the registers that respects their start and end times and
// explains every response. A failed call is included if the log shows that it took effect, at any time after it began.
func CheckRegisters(l *Log, calls []Call) []Violation {
	steps, found := steps(l, calls)
	if len(found) > 0 {
		return found
	}
	sort.SliceStable(steps, func(i, j int) bool {
		a, b := steps[i], steps[j]
		return a.revision < b.revision || a.revision == b.revision && a.writes() && !b.writes()
	})
	var begin state
	for len(steps) > 0 {
		n := min(partCalls, len(steps))
		for n < len(steps) && steps[n].revision == steps[n-1].revision {
			n++
		}
		part := steps[:n]
		switch search(begin, part) {
		case porcupine.Illegal:
			return []Violation{smallest(l, begin, part)}
		case porcupine.Unknown:
			return []Violation{violated("calls are linearizable", nil, "undecided after %s: revisions %d to %d", searchLimit, part[0].revision, part[n-1].revision)}
		}
		begin = l.registers(part[n-1].revision)
		steps = steps[n:]
	}
	return nil
}

func search(begin state, steps []step) porcupine.CheckResult {
	type progress struct {
		state
		taken int
	}
	operations := make([]porcupine.Operation, len(steps))
	earlier := make([]int, len(steps)) // how many steps have a lower revision
	for i, s := range steps {
		earlier[i] = sort.Search(i, func(j int) bool { return steps[j].revision == s.revision })
		operations[i] = porcupine.Operation{ClientId: s.call.Client, Input: i, Call: int64(s.Begin), Return: int64(s.End)}
	}
	return porcupine.CheckOperationsTimeout(porcupine.Model{
		Init: func() any { return progress{begin, 0} },
		Step: func(now, input, _ any) (bool, any) {
			before, i := now.(progress), input.(int)
			// Revisions never fall, so a step that is skipped could not come later. Trying such orders would take exponential time.
			if before.taken < earlier[i] {
				return false, before
			}
			ok, after := take(before.state, steps[i])
			return ok, progress{after, before.taken + 1}
		},
	}, operations, searchLimit)
}

// take reports whether the step can follow this state, and returns the resulting state.
func take(before state, s step) (bool, state) {
	if s.revision < before.revision || s.writes() && s.revision == before.revision {
		return false, before
	}
	if s.call.Outcome != Answered {
		after, ok := before.follow(s.events)
		return ok, after
	}
	after, held, results := before.perform(s.call, s.revision)
	return held == s.call.Succeeded && sameResults(results, s.call.Results), after
}

// smallest minimizes a violation. It drops the steps after the first contradiction, and then the earlier steps that are not needed for it.
func smallest(l *Log, begin state, steps []step) Violation {
	end := sort.Search(len(steps), func(n int) bool { return search(begin, steps[:n]) != porcupine.Ok })
	steps = steps[:min(end, len(steps))]
	from := begin
	for i := len(steps) - 1; i > 0; i-- {
		if start := l.registers(steps[i-1].revision); search(start, steps[i:]) == porcupine.Illegal {
			from, steps = start, steps[i:]
			break
		}
	}
	excerpt := []string{fmt.Sprintf("as of revision %d: %s", from.revision, joined(slices.DeleteFunc(slices.Clone(from.pairs[:]), func(p Pair) bool { return p.Version == 0 })))}
	for _, s := range steps[max(0, len(steps)-10):] {
		excerpt = append(excerpt, s.String())
	}
	return violated("calls are linearizable", excerpt, "no order explains the answers up to revision %d", steps[len(steps)-1].revision)
}

// registers returns the state of the registers at a revision.
func (l *Log) registers(revision int64) state {
	s := state{revision: revision}
	for i := range s.pairs {
		s.pairs[i], _ = l.as(Register(i), revision)
	}
	return s
}

// steps determines which calls took effect, and requires a call for every change in the log.
func steps(l *Log, calls []Call) ([]step, []Violation) {
	var all []step
	var found []Violation
	caused := map[int64]*Call{}
	writer := map[string]*Call{} // by value
	var deleters []*Call         // that failed
	for i := range calls {
		c := &calls[i]
		if c.Local || c.At > 0 {
			continue
		}
		for _, a := range slices.Concat(c.Then, c.Else) {
			if a.Kind == Put {
				writer[a.Value] = c
			} else if a.Kind == Delete && c.Outcome == Unknown {
				deleters = append(deleters, c)
			}
		}
		if c.Outcome != Answered {
			continue
		}
		all = append(all, step{Span: c.Span, revision: c.Revision, call: c})
		if c.changed() {
			if other := caused[c.Revision]; other != nil {
				found = append(found, violated("each change has a revision of its own", []string{other.String(), c.String()}, "two calls were told revision %d", c.Revision))
			}
			caused[c.Revision] = c
			if _, told := l.changes[c.Revision]; !told {
				found = append(found, violated("what was acknowledged is there", []string{c.String()}, "no watch told revision %d", c.Revision))
			}
		}
	}
	slices.SortFunc(deleters, func(a, b *Call) int { return int(a.Begin - b.Begin) })
	happened := map[*Call]int64{}
	for _, revision := range l.revisions {
		events := l.changes[revision].events
		if !Within(events[0].Key, RegisterPrefix, RegistersEnd) || caused[revision] != nil {
			continue
		}
		c := cause(events, writer, deleters)
		switch {
		case c == nil:
			found = append(found, violated("all that happens was asked for", []string{joined(events)}, "nobody asked for revision %d", revision))
		case c.Outcome != Unknown:
			found = append(found, violated("a call happens as it was answered", []string{c.String(), joined(events)}, "it happened at revision %d", revision))
		case happened[c] > 0 && slices.ContainsFunc(events, func(e Event) bool { return !e.Deleted }):
			found = append(found, violated("a call happens once", []string{c.String(), joined(events)}, "it happened at revisions %d and %d", happened[c], revision))
		default:
			happened[c] = revision
			all = append(all, step{Span: Span{c.Begin, math.MaxInt64}, revision: revision, call: c, events: events})
		}
	}
	return all, found
}

// cause finds the call that made these events: by the value of a put; for mere deletions, the earliest failed call that would delete these keys.
func cause(events []Event, writer map[string]*Call, deleters []*Call) *Call {
	for _, e := range events {
		if !e.Deleted {
			return writer[e.Value]
		}
	}
	for _, c := range deleters {
		for _, branch := range [][]Action{c.Then, c.Else} {
			if !slices.ContainsFunc(events, func(e Event) bool {
				return !slices.ContainsFunc(branch, func(a Action) bool { return a.Kind == Delete && Within(e.Key, a.Key, a.End) })
			}) {
				return c
			}
		}
	}
	return nil
}

// CheckReads compares serializable and historical reads with the log. A read may be stale, but must match some revision.
func CheckReads(l *Log, calls []Call) []Violation {
	for _, c := range calls {
		if c.Outcome != Answered || !c.Local && c.At == 0 {
			continue
		}
		revision := c.Revision
		if c.At > 0 {
			revision = c.At
		}
		for i, a := range c.Then {
			if want := l.pairs(a.Key, a.End, revision); !slices.Equal(want, c.Results[i].Pairs) {
				return []Violation{violated("reads are of one revision", []string{c.String()}, "revision %d has %s", revision, joined(want))}
			}
		}
	}
	return nil
}
