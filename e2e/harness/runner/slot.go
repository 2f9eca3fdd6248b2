package main

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"
)

// A turn is a step that CI runs only when it has room in the slot.
type turn struct {
	step string
	// cost is the time that the step, and the builds that only it needs, add to a run on two cores.
	cost time.Duration
	// paths is a regular expression for the files whose change makes the step likely to fail.
	paths string
	// mandatory makes such a change run the step even if the slot is full.
	mandatory bool
}

// A slot is the part of a run of CI that differs from commit to commit.
type slot struct {
	base   string
	chosen []string
	// reasons says why each step was chosen.
	reasons map[string]string
	cost    time.Duration
	// The steps that are left for later: those that a changed path concerns, and the others.
	laterConcerned, laterOthers []string
}

// fillSlot chooses among the turns. Each commit starts one position further in the rotation, and all rules follow that order.
//
//  1. The first step always runs, so that frequent changes cannot keep any step from its turn.
//  2. Mandatory steps run if a changed path concerns them. If there is none, the first other step that a path concerns runs.
//  3. Further steps run if they fit into the length: first those that a changed path concerns, then the rest.
func fillSlot(turns []turn, c change, length time.Duration) slot {
	s := slot{base: c.base, reasons: map[string]string{}}
	if len(turns) == 0 {
		return s
	}
	first := c.number % len(turns)
	var mandatory, concerned, others []turn
	changed := map[string]string{}
	for _, t := range slices.Concat(turns[first:], turns[:first]) {
		i := slices.IndexFunc(c.paths, regexp.MustCompile(t.paths).MatchString)
		switch {
		case i < 0:
			others = append(others, t)
			continue
		case t.mandatory:
			mandatory = append(mandatory, t)
		default:
			concerned = append(concerned, t)
		}
		changed[t.step] = fmt.Sprintf("%q has changed", c.paths[i])
	}
	take := func(t turn, reason string) {
		s.chosen, s.cost, s.reasons[t.step] = append(s.chosen, t.step), s.cost+t.cost, reason
	}
	take(turns[first], "it has its turn")
	for i, t := range slices.Concat(mandatory, concerned, others) {
		reason, isConcerned := changed[t.step]
		fits := s.cost+t.cost <= length
		switch {
		case t.step == turns[first].step:
		case isConcerned && (fits || t.mandatory || i == 0):
			take(t, reason)
		case isConcerned:
			s.laterConcerned = append(s.laterConcerned, t.step)
		case fits:
			take(t, "there is time left")
		default:
			s.laterOthers = append(s.laterOthers, t.step)
		}
	}
	return s
}

func (s slot) print(out io.Writer) {
	fmt.Fprintf(out, "in the slot, for the changes since %s and an estimated %s:\n", s.base, clock(s.cost))
	for _, name := range s.chosen {
		fmt.Fprintf(out, "  %s, because %s\n", name, s.reasons[name])
	}
	if s.laterConcerned != nil {
		fmt.Fprintf(out, "left for later, although the changes concern them: .ci/run --steps %s\n", strings.Join(s.laterConcerned, ","))
	}
	if s.laterOthers != nil {
		fmt.Fprintf(out, "left for later: .ci/run --steps %s\n", strings.Join(s.laterOthers, ","))
	}
}
