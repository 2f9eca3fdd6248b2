package main

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

// changeLimit bounds the estimate of a run for a change.
const changeLimit = 55 * time.Minute

func pathPattern(paths string) *regexp.Regexp {
	alternatives := strings.Join(strings.Fields(regexp.QuoteMeta(paths)), "|")
	return regexp.MustCompile("^(" + strings.ReplaceAll(alternatives, `\*`, ".*") + ")")
}

// stepsFor returns the steps of the rows that match one of the paths, in the order of the rows.
func (p plan) stepsFor(rows []row, paths []string) (steps []string) {
	all := p.stepsOf(allLanes...)
	for _, r := range rows {
		if !slices.ContainsFunc(paths, pathPattern(r.paths).MatchString) {
			continue
		}
		for name := range strings.FieldsSeq(r.tests) {
			if slices.Contains(all, name) {
				steps = append(steps, name)
			} else {
				steps = append(steps, p.stepsOf(name)...)
			}
		}
	}
	return steps
}

// unlisted returns the paths that no row matches.
func unlisted(paths []string) []string {
	paths = slices.Clone(paths)
	for _, r := range append(requiredRows(), furtherRows()...) {
		paths = slices.DeleteFunc(paths, pathPattern(r.paths).MatchString)
	}
	return paths
}

// chooseForChange selects what the tables of paths.go give for the changed paths.
func (p plan) chooseForChange(c change, excluded []string) (selection, error) {
	steps := append(strings.Fields(everyChange), p.stepsFor(requiredRows(), c.paths)...)
	// One of the harness's tests fails until each file is in a row.
	if len(unlisted(c.paths)) > 0 {
		steps = append(steps, "harness")
	}
	further := p.stepsFor(furtherRows(), c.paths)
	for _, name := range further {
		if longer, err := p.choose(nil, excluded, append(steps, name)...); err == nil && longer.estimate() > changeLimit {
			break
		}
		steps = append(steps, name)
	}
	chosen, err := p.choose(nil, excluded, steps...)
	chosen.base = c.base
	for _, name := range p.stepsOf(fullLanes...) {
		switch {
		case slices.Contains(steps, name):
		case slices.Contains(further, name):
			chosen.leftAffected = append(chosen.leftAffected, name)
		default:
			chosen.leftOthers = append(chosen.leftOthers, name)
		}
	}
	return chosen, err
}
