package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func attempt(t *testing.T, ctx context.Context, s step) outcome {
	return execute(ctx, s, os.Environ(), filepath.Join(t.TempDir(), "log"))
}

func TestAnyFailingLineFailsTheStep(t *testing.T) {
	o := attempt(t, t.Context(), step{run: "echo out; echo err >&2\nfalse | cat\necho later", cores: 1, limit: time.Minute})
	if o.err != "exit status 1" || o.output != "out\nerr\n" || o.stopped {
		t.Errorf("the outcome is %+v", o)
	}
}

func TestABackgroundStepHasTheLowestPriority(t *testing.T) {
	if o := attempt(t, t.Context(), step{run: "nice", limit: time.Minute}); o.err != "" || o.output != "19\n" {
		t.Errorf("the outcome is %+v", o)
	}
}

func TestAHungStepFailsAtItsLimit(t *testing.T) {
	o := attempt(t, t.Context(), step{run: "sleep 600", cores: 1, limit: 100 * time.Millisecond})
	if !o.stopped || !strings.Contains(o.err, "limit of 100ms") {
		t.Errorf("the outcome is %+v", o)
	}
}

func TestAnInterruptLetsTheStepCleanUpAndStartsNoOther(t *testing.T) {
	ready := filepath.Join(t.TempDir(), "ready")
	s := newSchedule([]step{
		{name: "first", run: "trap 'echo cleaned up; exit 0' TERM; touch '" + ready + "'; while :; do sleep 0.05; done", cores: 1, limit: time.Minute},
		{name: "second", run: "true", cores: 1, limit: time.Minute},
	}, 1)
	ctx, interrupt := context.WithCancel(t.Context())
	go func() {
		defer interrupt()
		for _, err := os.Stat(ready); err != nil && ctx.Err() == nil; _, err = os.Stat(ready) {
			time.Sleep(10 * time.Millisecond)
		}
	}()
	var out strings.Builder
	drive(ctx, s, func(ctx context.Context, j *job) outcome { return attempt(t, ctx, j.step) }, &out)
	if s.job("first").state != failed || s.job("second").state != notRun || !strings.Contains(out.String(), "cleaned up") {
		t.Errorf("the run printed:\n%s", &out)
	}
}
