package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

const (
	// cleanupTime is how long a stopped step has for taking its clusters down, before it is killed.
	cleanupTime = 45 * time.Second
	// mostOutput is how much of the end of a step's output is kept in memory. The log file has all of it.
	mostOutput = 16 << 20
	// Linux divides the CPU between sessions first, and between the threads of a session after that. A background step lowers both priorities.
	lowestPriority = "renice -n 19 -p $$ >/dev/null; { echo 19 >/proc/self/autogroup; } 2>/dev/null\n"
)

// execute runs one attempt at a step and writes its output to the log file.
//
// Each step has a session of its own. So a step with many busy threads cannot starve its neighbor, and all its processes can be stopped together.
func execute(ctx context.Context, s step, env []string, logFile string) outcome {
	log, err := os.Create(logFile)
	if err != nil {
		return outcome{err: err.Error()}
	}
	defer log.Close()
	ctx, cancel := context.WithTimeoutCause(ctx, s.limit, fmt.Errorf("it was stopped at its limit of %s", s.limit))
	defer cancel()
	script := "set -euo pipefail\n" + s.run
	if s.background() {
		script = lowestPriority + script
	}
	command := exec.Command("bash", "-c", script)
	command.Env, command.Stdout, command.Stderr = env, log, log
	command.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	begin := time.Now()
	if err := command.Start(); err != nil {
		return outcome{err: err.Error()}
	}
	ended := make(chan error, 1)
	go func() { ended <- command.Wait() }()
	var o outcome
	select {
	case err = <-ended:
		endGroup(command.Process.Pid)
	case <-ctx.Done():
		endGroup(command.Process.Pid)
		<-ended
		err, o.stopped = context.Cause(ctx), true
	}
	if err != nil {
		o.err = err.Error()
	}
	o.took, o.cpu = time.Since(begin), command.ProcessState.UserTime()+command.ProcessState.SystemTime()
	if o.output, err = endOf(log); err != nil {
		o.err = "its log cannot be read: " + err.Error()
	}
	if o.err == "" {
		if skips, err := unexpectedSkips(io.NewSectionReader(log, 0, math.MaxInt64), s.skips); err != nil {
			o.err = "its log cannot be read: " + err.Error()
		} else if skips != nil {
			o.err = "it skipped tests that the plan expects to run: " + strings.Join(skips, "; ")
		}
	}
	return o
}

// endGroup asks the processes of a step to end, and kills those that are left after cleanupTime.
func endGroup(group int) {
	if syscall.Kill(-group, syscall.SIGTERM) != nil {
		return
	}
	for deadline := time.Now().Add(cleanupTime); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		if errors.Is(syscall.Kill(-group, 0), syscall.ESRCH) {
			return
		}
	}
	_ = syscall.Kill(-group, syscall.SIGKILL)
}

func endOf(log *os.File) (string, error) {
	info, err := log.Stat()
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(io.NewSectionReader(log, max(0, info.Size()-mostOutput), mostOutput))
	return string(text), err
}

// drive runs the schedule to its end. It prints the output of each step in one piece, when the step has ended.
func drive(ctx context.Context, s *schedule, attempt func(context.Context, *job) outcome, out io.Writer) {
	type result struct {
		*job
		outcome outcome
	}
	results := make(chan result)
	begin := time.Now()
	for {
		if ctx.Err() != nil {
			s.cancel()
		}
		for _, j := range s.next() {
			if j.retried == nil {
				j.began = time.Since(begin)
			}
			fmt.Fprintf(out, "=== %s %s: started\n", clock(time.Since(begin)), j.name)
			go func() { results <- result{j, attempt(ctx, j)} }()
		}
		if s.count(running) == 0 {
			return
		}
		r := <-results
		s.finish(r.job, r.outcome)
		fmt.Fprintf(out, "=== output of %s\n%s", r.name, wholeLines(r.outcome.output))
		fmt.Fprintf(out, "=== %s %s: %s, %.0f s\n", clock(time.Since(begin)), r.name, verdict(r.job), r.outcome.took.Seconds())
	}
}
