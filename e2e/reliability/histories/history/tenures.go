package history

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Tenure is a period in which a client was confirmed as the holder of a lock or the leader of an election. It lasts until the holder's key is
// deleted.
type Tenure struct {
	Line     string // prefix of the keys of all who want it
	Key      string
	Revision int64 // as of which the holder was told
	Member   string
	At       time.Duration
}

func (t Tenure) String() string {
	return fmt.Sprintf("%.6f s: %s held %s as of revision %d (%s)", t.At.Seconds(), t.Key, t.Line, t.Revision, t.Member)
}

// CheckTenures requires at most one holder at each revision, and that the holder's key exists and is the oldest one.
func CheckTenures(l *Log, tenures []Tenure) []Violation {
	var found []Violation
	sorted := slices.Clone(tenures)
	slices.SortFunc(sorted, func(a, b Tenure) int { return int(a.Revision - b.Revision) })
	latest := map[string]Tenure{}
	for _, t := range sorted {
		own, ok := l.as(t.Key, t.Revision)
		if !ok {
			found = append(found, violated("a holder has a key", []string{t.String()}, "%s did not exist at revision %d", t.Key, t.Revision))
			continue
		}
		for _, p := range l.pairs(t.Line, next(t.Line), t.Revision) {
			if p.Create < own.Create {
				found = append(found, violated("the first in line holds", []string{t.String(), p.String()}, "%s was before %s", p.Key, t.Key))
			}
		}
		if before, ok := latest[t.Line]; ok && before.Key != t.Key {
			if end, gone := l.gone(before.Key, before.Revision); !gone || end.Mod > t.Revision {
				found = append(found, violated("one holder at a time", []string{before.String(), t.String()}, "%s was there until revision %d", before.Key, end.Mod))
			}
		}
		latest[t.Line] = t
	}
	return found
}

// next returns the range end for a prefix that ends with a slash.
func next(prefix string) string { return strings.TrimSuffix(prefix, "/") + "0" }
