package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

// lane is a list of scenarios that run one after the other.
type lane []scenario

// stage is a set of lanes that run at the same time. The next stage begins when all of them have ended.
type stage []lane

// results runs scenarios and records how each one ended.
type results struct {
	*world

	mu       sync.Mutex
	running  []string
	passed   []string
	failures []string // "name: error"
	stopped  bool     // no further scenario begins or is recorded
}

// runAll returns when the last stage has ended, or, after reporting the running scenarios as failed, when the context ends.
func (r *results) runAll(ctx context.Context, stages []stage) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		for _, lanes := range stages {
			var group sync.WaitGroup
			for _, scenarios := range lanes {
				group.Go(func() {
					for _, s := range scenarios {
						r.runOne(s)
					}
				})
			}
			group.Wait()
		}
	}()
	select {
	case <-done:
	case <-ctx.Done():
		r.mu.Lock()
		defer r.mu.Unlock()
		r.stopped = true
		for _, name := range r.running {
			r.failures = append(r.failures, name+": the run was stopped by a signal")
		}
		fmt.Println("=== stopped by a signal during", strings.Join(r.running, " and "))
		r.report()
	}
}

func (r *results) runOne(s scenario) {
	r.mu.Lock()
	if r.stopped {
		r.mu.Unlock()
		return
	}
	r.running = append(r.running, s.name)
	r.mu.Unlock()

	fmt.Println("===", s.name)
	begin := time.Now()
	err := s.run(r.world)
	took := time.Since(begin).Round(time.Second)

	r.mu.Lock()
	defer r.mu.Unlock()
	r.running = slices.DeleteFunc(r.running, func(name string) bool { return name == s.name })
	switch {
	case r.stopped:
	case err == nil:
		r.passed = append(r.passed, s.name)
		fmt.Printf("=== %s: ok, %v\n", s.name, took)
	default:
		r.failures = append(r.failures, fmt.Sprintf("%s: after %v: %v", s.name, took, err))
		r.fail(s.name, err)
		// Every later scenario needs install. In the short run each builds on the one before, and would only wait for its deadlines.
		r.stopped = r.short || isReadme(s) || s.name == "install" || s.name == "install-operator"
	}
}

// summary repeats the failures, so that the end of the output names them, and returns the last line as an error unless every chosen scenario has passed.
func (r *results) summary(chosen []scenario) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, failure := range r.failures {
		fmt.Println("FAILED", failure)
	}
	if left := len(chosen) - len(r.passed) - len(r.failures); left > 0 {
		fmt.Printf("%d scenarios did not run to their end\n", left)
	}
	line := fmt.Sprintf("%d passed, %d failed", len(r.passed), len(r.failures))
	if len(r.passed) < len(chosen) {
		return errors.New(line)
	}
	fmt.Println(line)
	return nil
}
