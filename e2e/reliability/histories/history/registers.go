package history

import (
	"fmt"
	"slices"
)

// The registers are the keys whose calls are checked for linearizability. There are few, so that clients contend for them.
const (
	registers      = 8
	RegisterPrefix = "r/"
	RegistersEnd   = "r0"
)

// Register is the key with that number.
func Register(i int) string { return fmt.Sprintf("%s%d", RegisterPrefix, i%registers) }

// state holds all registers at a revision. It is comparable, which the search requires.
type state struct {
	revision int64
	pairs    [registers]Pair // without a version where there is none
}

func place(key string) int { return int(key[len(RegisterPrefix)] - '0') }

// holds evaluates the condition. The fields of a missing key are zero, and a condition on its value never holds.
func (c Condition) holds(s *state) bool {
	p := s.pairs[place(c.Key)]
	switch c.Field {
	case Mod:
		return p.Mod == c.Number
	case Create:
		return p.Create == c.Number
	case Version:
		return p.Version == c.Number
	}
	return p.Version > 0 && p.Value == c.Text
}

// perform executes a transaction at a revision, and returns the expected response.
func (s state) perform(c *Call, revision int64) (after state, held bool, results []Result) {
	held = !slices.ContainsFunc(c.If, func(one Condition) bool { return !one.holds(&s) })
	branch := c.Else
	if held {
		branch = c.Then
	}
	for _, a := range branch {
		var r Result
		switch a.Kind {
		case Get:
			for _, p := range s.pairs {
				if p.Version > 0 && Within(p.Key, a.Key, a.End) {
					r.Pairs = append(r.Pairs, p)
				}
			}
		case Put:
			s.put(a.Key, a.Value, revision)
		case Delete:
			for i, p := range s.pairs {
				if p.Version > 0 && Within(p.Key, a.Key, a.End) {
					s.pairs[i] = Pair{}
					r.Deleted++
				}
			}
		}
		results = append(results, r)
	}
	s.revision = revision
	return s, held, results
}

func (s *state) put(key, value string, revision int64) {
	p := &s.pairs[place(key)]
	if p.Version == 0 {
		p.Create = revision
	}
	*p = Pair{Key: key, Value: value, Create: p.Create, Mod: revision, Version: p.Version + 1}
}

// follow applies watch events. It returns false if they are inconsistent with this state.
func (s state) follow(events []Event) (state, bool) {
	for _, e := range events {
		before := s.pairs[place(e.Key)]
		if e.Deleted {
			if before.Version == 0 {
				return s, false
			}
			s.pairs[place(e.Key)] = Pair{}
		} else {
			s.put(e.Key, e.Value, e.Mod)
			if s.pairs[place(e.Key)] != e.Pair {
				return s, false
			}
		}
		s.revision = e.Mod
	}
	return s, true
}

// sameResults compares responses, and treats an empty list as nil.
func sameResults(a, b []Result) bool {
	return slices.EqualFunc(a, b, func(x, y Result) bool { return x.Deleted == y.Deleted && slices.Equal(x.Pairs, y.Pairs) })
}
