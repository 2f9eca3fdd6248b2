package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// A step is one command of a run.
type step struct {
	name string
	// run is a bash command. It starts in the directory e2e, with the variables of environment.go.
	run string
	// needs names the steps that must have passed before this one starts. Selecting a step selects them.
	needs []string
	// after names the steps that must have ended before this one starts, if they are part of the run.
	after    []string
	requires []requirement
	// cores is how many CPU cores the step must be able to count on to meet its deadlines.
	// A step with none has no deadlines, and gets only the CPU time that the others leave.
	cores float64
	// limit is when the step is stopped as hung.
	limit time.Duration
	jvm   jvmOptions
	// retry is nil for a step that is never repeated.
	retry retryRule
}

func (s step) background() bool { return s.cores == 0 }

func (s step) retriedBy(rule retryRule) step {
	s.retry = rule
	return s
}

// A suite is what a caller selects or excludes by name.
type suite struct {
	name string
	// lane is longRun for a suite that only the long run has.
	lane   string
	proves string
	steps  []step
}

// A plan is all that can run. Steps that are ready start in the order of the plan.
type plan struct {
	preparations []step
	suites       []suite
	// wholes gives, for a suite that is a part of one in another lane, the name of that one. The name stands for both.
	wholes map[string]string
}

// A selection is the part of a plan that one run executes.
type selection struct {
	steps []step
	// suitesOf gives, for each step, the selected suites that contain it or need it.
	suitesOf map[string][]string
	excluded []string
}

const longRun = "all"

// isAmong reports whether one of the names on the command line stands for the suite.
func (p plan) isAmong(s suite, names ...string) bool {
	whole, isPart := p.wholes[s.name]
	return slices.Contains(names, s.name) || slices.Contains(names, s.lane) || isPart && slices.Contains(names, whole)
}

// choose selects the named suites and lanes, without the excluded ones, and all steps that they need.
func (p plan) choose(names, excluded []string) (selection, error) {
	for _, name := range slices.Concat(names, excluded) {
		if !slices.ContainsFunc(p.suites, func(s suite) bool { return p.isAmong(s, name) }) {
			return selection{}, fmt.Errorf("there is no suite or lane %q; e2e/ci --list prints them", name)
		}
	}
	all := slices.Clone(p.preparations)
	for _, s := range p.suites {
		all = append(all, s.steps...)
	}
	chosen := selection{suitesOf: map[string][]string{}}
	var include func(name, suite string)
	include = func(name, suite string) {
		if slices.Contains(chosen.suitesOf[name], suite) {
			return
		}
		chosen.suitesOf[name] = append(chosen.suitesOf[name], suite)
		for _, needed := range all[slices.IndexFunc(all, func(s step) bool { return s.name == name })].needs {
			include(needed, suite)
		}
	}
	for _, s := range p.suites {
		switch {
		case !p.isAmong(s, names...):
		case p.isAmong(s, excluded...):
			chosen.excluded = append(chosen.excluded, s.name)
		default:
			for _, own := range s.steps {
				include(own.name, s.name)
			}
		}
	}
	chosen.steps = slices.DeleteFunc(all, func(s step) bool { return chosen.suitesOf[s.name] == nil })
	if len(chosen.steps) == 0 {
		return selection{}, fmt.Errorf("nothing is left to run without %s", strings.Join(excluded, ", "))
	}
	return chosen, nil
}
