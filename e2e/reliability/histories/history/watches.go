package history

import (
	"fmt"
	"slices"
	"time"
)

// Watch is one watch at one member, from its creation to its end. Resuming at another member starts a new Watch.
type Watch struct {
	Member   string
	Key, End string
	From     int64 // the first revision that was asked for; 0 for what comes
	Created  int64 // revision that the member told at the creation
	Batches  []Batch
	Finished bool // it was waited for until it had told the last revision of the run
}

// Batch is one watch response. Without events, it is a progress notification.
type Batch struct {
	At        time.Duration
	Revision  int64
	Events    []Event `json:",omitempty"`
	Compacted int64   `json:",omitempty"`
}

const everything = "\x00"

func (w *Watch) whole() bool { return w.Key == everything && w.End == everything }

func (b Batch) String() string {
	switch {
	case b.Compacted > 0:
		return fmt.Sprintf("%.6f s: compacted up to %d", b.At.Seconds(), b.Compacted)
	case len(b.Events) == 0:
		return fmt.Sprintf("%.6f s: progress up to %d", b.At.Seconds(), b.Revision)
	}
	return fmt.Sprintf("%.6f s: %s", b.At.Seconds(), joined(b.Events))
}

// CheckWatches compares every watch with the log. Each change in its range must arrive exactly once, complete and in order, and no progress
// notification may overtake a change.
func CheckWatches(l *Log, watches []Watch, compacted, last int64) []Violation {
	var found []Violation
	for i := range watches {
		if v, ok := watches[i].check(l, compacted, last); !ok {
			found = append(found, v)
		}
	}
	return found
}

func (w *Watch) check(l *Log, compacted, last int64) (Violation, bool) {
	next := w.From // the first revision that was not told yet
	if next == 0 {
		next = w.Created + 1
	}
	bad := func(i int, rule, format string, values ...any) (Violation, bool) {
		excerpt := []string{fmt.Sprintf("watch at %s of %q to %q from %d, created at %d", w.Member, w.Key, w.End, w.From, w.Created)}
		for _, b := range w.Batches[max(0, i-2):min(i+1, len(w.Batches))] {
			excerpt = append(excerpt, b.String())
		}
		return violated(rule, excerpt, format, values...), false
	}
	for i, b := range w.Batches {
		if b.Compacted > 0 {
			if b.Compacted <= next || b.Compacted > compacted {
				return bad(i, "watches resume", "revision %d is called compacted, but %d is the highest that anybody asked to compact", next, compacted)
			}
			return Violation{}, true
		}
		for _, told := range byRevision(b.Events) {
			revision := told[0].Mod
			if revision < next {
				return bad(i, "watches are ordered, and tell each change once and whole", "revision %d comes when %d is next", revision, next)
			}
			if lost := l.first(next, revision-1, w.Key, w.End); lost > 0 {
				return bad(i, "watches leave nothing out", "revision %d was left out: %s", lost, joined(l.changes[lost].events))
			}
			var want []Event
			for _, e := range l.changes[revision].events {
				if Within(e.Key, w.Key, w.End) {
					want = append(want, e)
				}
			}
			if !slices.Equal(want, told) {
				return bad(i, "watches tell a revision as a whole", "revision %d is %s", revision, joined(want))
			}
			next = revision + 1
		}
		if len(b.Events) == 0 {
			if lost := l.first(next, b.Revision, w.Key, w.End); lost > 0 {
				return bad(i, "progress is never ahead of changes", "progress up to %d, but revision %d was not told: %s", b.Revision, lost, joined(l.changes[lost].events))
			}
			next = max(next, b.Revision+1)
		}
	}
	if w.Finished {
		if lost := l.first(next, last, w.Key, w.End); lost > 0 {
			return bad(len(w.Batches), "watches leave nothing out", "revision %d never came: %s", lost, joined(l.changes[lost].events))
		}
	}
	return Violation{}, true
}
