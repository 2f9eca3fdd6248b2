package disasters

import (
	"context"
	"errors"
	"os/exec"
	"slices"
	"strings"
	"time"

	"kvorum.io/e2e/harness/suite"
)

// victims draws one member or all of them.
func (w *world) victims(s *site) []*node {
	return pick(w.random, slices.Clone(s.nodes), []*node{pick(w.random, s.nodes...)})
}

// interrupted runs a short action, during which the step's interruption strikes.
func (w *world) interrupted(action func()) { w.interruptedWithin(50*time.Millisecond, action) }

// interruptedWithin strikes at a drawn time within the span, or at the end of the action if that comes first. It strikes once in a step. The
// action must not start or kill members.
func (w *world) interruptedWithin(span time.Duration, action func()) {
	kind := w.interruption
	if kind == "" || kind == killCommand {
		action()
		return
	}
	w.interruption = ""
	w.counts.add("interruption: " + kind)
	primary, standby, front := w.primary, w.standby, w.front
	ofPrimary, ofStandby, delay := w.victims(primary), w.victims(standby), time.Duration(w.below(int64(span)))
	running, finish := context.WithCancel(w.t.Context())
	struck := make(chan error)
	go func() {
		_ = suite.Pause(running, delay)
		var err error
		switch kind {
		case killSource:
			err = primary.crash(ofPrimary)
		case killStandby:
			err = standby.crash(ofStandby)
		case killBoth:
			err = errors.Join(standby.crash(ofStandby), primary.crash(ofPrimary))
		case disconnect:
			standby.link.Drop()
			standby.balancer.Drop()
			front.Drop()
		}
		struck <- err
	}()
	defer func() {
		finish()
		w.must(<-struck)
	}()
	action()
}

// commandTime is roughly how long a command or a promotion takes.
const commandTime = 1500 * time.Millisecond

type result struct {
	code   int
	output string
}

// kvorum runs a command. If the step says so, it kills a first run of it.
func (w *world) kvorum(args ...string) result {
	if w.interruption == killCommand {
		w.interruption = ""
		if w.execute(pollTime+time.Duration(w.below(int64(commandTime))), w.program, args...).code < 0 {
			w.counts.add("interruption: " + killCommand)
		}
	}
	return w.execute(waitLimit, w.program, args...)
}

// execute kills the program at the limit. The exit code is then negative.
func (w *world) execute(limit time.Duration, program string, args ...string) result {
	ctx, cancel := context.WithTimeout(w.t.Context(), limit)
	defer cancel()
	command := exec.CommandContext(ctx, program, args...)
	output, err := command.CombinedOutput()
	if command.ProcessState == nil && ctx.Err() == nil {
		w.must(err)
	}
	r := result{command.ProcessState.ExitCode(), strings.TrimSpace(string(output))}
	if r.code > 0 {
		w.log("  %s exited with %d: %s", args[0], r.code, r.lastLine())
	}
	return r
}

func (r result) lastLine() string { return r.output[strings.LastIndexByte(r.output, '\n')+1:] }
