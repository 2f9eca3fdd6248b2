package history

import (
	"slices"
	"sort"
	"time"
)

// Log holds all changes by revision, as the watches of the whole key space delivered them.
type Log struct {
	revisions []int64
	changes   map[int64]change
	keys      map[string][]Event
	names     []string // of the keys, in order
}

// change holds the events of a revision and the time at which they were first received.
type change struct {
	events []Event
	seen   time.Duration
}

// Witnessed builds the log from the watches of the whole key space, which must agree.
func Witnessed(watches []Watch) (*Log, []Violation) {
	l := &Log{changes: map[int64]change{}, keys: map[string][]Event{}}
	var found []Violation
	teller := map[int64]string{}
	for _, w := range watches {
		if !w.whole() {
			continue
		}
		for _, b := range w.Batches {
			for _, told := range byRevision(b.Events) {
				revision := told[0].Mod
				known, ok := l.changes[revision]
				switch {
				case !ok:
					l.changes[revision] = change{told, b.At}
					teller[revision] = w.Member
				case !slices.Equal(known.events, told):
					found = append(found, violated("watches agree", []string{teller[revision] + ": " + joined(known.events), w.Member + ": " + joined(told)},
						"two members tell revision %d differently", revision))
				case b.At < known.seen:
					l.changes[revision] = change{told, b.At}
				}
			}
		}
	}
	for revision := range l.changes {
		l.revisions = append(l.revisions, revision)
	}
	slices.Sort(l.revisions)
	for _, revision := range l.revisions {
		for _, e := range l.changes[revision].events {
			l.keys[e.Key] = append(l.keys[e.Key], e)
		}
	}
	for name := range l.keys {
		l.names = append(l.names, name)
	}
	slices.Sort(l.names)
	return l, found
}

// byRevision groups events that follow each other.
func byRevision(events []Event) [][]Event {
	var groups [][]Event
	for i, e := range events {
		if i == 0 || e.Mod != events[i-1].Mod {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], e)
	}
	return groups
}

// after returns the index of the first revision above the given one.
func (l *Log) after(revision int64) int {
	return sort.Search(len(l.revisions), func(i int) bool { return l.revisions[i] > revision })
}

// first is the earliest revision from begin to end, both included, with a change in the range, and 0 when there is none.
func (l *Log) first(begin, end int64, key, keyEnd string) int64 {
	for i := l.after(begin - 1); i < len(l.revisions) && l.revisions[i] <= end; i++ {
		for _, e := range l.changes[l.revisions[i]].events {
			if Within(e.Key, key, keyEnd) {
				return l.revisions[i]
			}
		}
	}
	return 0
}

// as returns the key at a revision, or false if it did not exist.
func (l *Log) as(key string, revision int64) (Pair, bool) {
	versions := l.keys[key]
	i := sort.Search(len(versions), func(i int) bool { return versions[i].Mod > revision })
	if i == 0 || versions[i-1].Deleted {
		return Pair{}, false
	}
	return versions[i-1].Pair, true
}

// gone returns the event that deleted a key which existed at the revision, or false if there is none.
func (l *Log) gone(key string, revision int64) (Event, bool) {
	for _, e := range l.keys[key] {
		if e.Mod > revision && e.Deleted {
			return e, true
		}
	}
	return Event{}, false
}

// pairs are all keys of a range as of a revision, in order.
func (l *Log) pairs(begin, end string, revision int64) []Pair {
	var all []Pair
	for _, name := range l.names[sort.SearchStrings(l.names, begin):] {
		if !Within(name, begin, end) {
			break
		}
		if p, ok := l.as(name, revision); ok {
			all = append(all, p)
		}
	}
	return all
}
