package main

import (
	"slices"
	"strings"
	"time"
)

type state int

const (
	waiting state = iota
	running
	passed
	failed
	// notRun is the state of a step that needs a failed one, or that an interrupt kept from starting.
	notRun
)

// A job is a step and its progress.
type job struct {
	step
	state state
	// reason says why the job failed or did not run.
	reason string
	// retried names the timeouts for which the job was repeated.
	retried []string
	// began counts from the start of the run. The other two add up over both attempts.
	began, took, cpu time.Duration
	output           string
}

// An outcome is the result of one attempt at a step.
type outcome struct {
	// err is empty when the command succeeded.
	err string
	// stopped reports that the runner ended the command, whose output is therefore incomplete.
	stopped   bool
	output    string
	took, cpu time.Duration
}

// A schedule decides which steps run side by side. It starts no process and reads no clock.
//
// Steps with deadlines share the cores of the machine: their sum of step.cores stays within the capacity, unless one step alone exceeds it.
// Background steps run beside them, at most backgroundJobs at a time.
type schedule struct {
	capacity float64
	jobs     []*job
}

const backgroundJobs = 2

func newSchedule(steps []step, capacity float64) *schedule {
	s := &schedule{capacity: capacity}
	for _, st := range steps {
		s.jobs = append(s.jobs, &job{step: st})
	}
	return s
}

func (s *schedule) in(names []string, states ...state) []string {
	var found []string
	for _, j := range s.jobs {
		if slices.Contains(names, j.name) && slices.Contains(states, j.state) {
			found = append(found, j.name)
		}
	}
	return found
}

// next marks the jobs that can start now as running, and returns them.
func (s *schedule) next() []*job {
	s.dropBlocked()
	var used float64
	var background int
	var nodes bool
	count := func(j *job) {
		used += j.cores
		nodes = nodes || j.nodes
		if j.background() {
			background++
		}
	}
	for _, j := range s.jobs {
		if j.state == running {
			count(j)
		}
	}
	var started []*job
	for _, j := range s.jobs {
		if j.state != waiting || j.nodes && nodes || s.in(slices.Concat(j.needs, j.after), waiting, running) != nil {
			continue
		}
		const rounding = 1e-9
		if j.background() && background < backgroundJobs || !j.background() && (used == 0 || used+j.cores <= s.capacity+rounding) {
			j.state = running
			count(j)
			started = append(started, j)
		}
	}
	return started
}

// dropBlocked gives up the jobs that need a failed one, directly or through others.
func (s *schedule) dropBlocked() {
	for dropped := true; dropped; {
		dropped = false
		for _, j := range s.jobs {
			if missing := s.in(j.needs, failed, notRun); j.state == waiting && missing != nil {
				j.state, j.reason, dropped = notRun, "it needs "+strings.Join(missing, " and "), true
			}
		}
	}
}

// finish records an attempt. A job whose first attempt failed only through timeouts is queued again, and then gets the whole machine.
func (s *schedule) finish(j *job, o outcome) {
	j.took, j.cpu, j.output = j.took+o.took, j.cpu+o.cpu, o.output
	if o.err == "" {
		j.state = passed
		return
	}
	j.state, j.reason = failed, o.err
	if j.retry == nil || j.retried != nil || o.stopped {
		return
	}
	if command, timeouts := j.retry(j.run, o.output); timeouts != nil {
		j.state, j.reason, j.retried, j.run, j.cores = waiting, "", timeouts, command, max(j.cores, s.capacity)
	}
}

// cancel gives up every job that has not started.
func (s *schedule) cancel() {
	for _, j := range s.jobs {
		if j.state == waiting {
			j.state, j.reason = notRun, "the run was interrupted"
		}
	}
}

func (s *schedule) count(st state) int {
	n := 0
	for _, j := range s.jobs {
		if j.state == st {
			n++
		}
	}
	return n
}
