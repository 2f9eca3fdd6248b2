// Package suite has what the suites share apart from their clusters: waiting, running steps and commands, and reporting a result.
package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// Permanent marks an error that ends a Poll at once.
type Permanent struct{ Err error }

func (p Permanent) Error() string { return p.Err.Error() }

// Poll repeats a check until it passes. After the limit, it returns the last error.
func Poll(what string, limit, pause time.Duration, check func() error) error {
	for deadline := time.Now().Add(limit); ; time.Sleep(pause) {
		err := check()
		if err == nil {
			return nil
		}
		if errors.As(err, new(Permanent)) {
			return fmt.Errorf("waiting for %s: %w", what, err)
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%s: not within %v: %w", what, limit, err)
		}
	}
}

// Eventually reports whether a condition comes to hold within the limit.
func Eventually(limit, pause time.Duration, holds func() bool) bool {
	for deadline := time.Now().Add(limit); !holds(); time.Sleep(pause) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

// Pause waits for the duration, or returns why the context has ended.
func Pause(ctx context.Context, duration time.Duration) error {
	if duration > 0 {
		select {
		case <-ctx.Done():
		case <-time.After(duration):
		}
	}
	return context.Cause(ctx)
}

// Within returns a context for one unary call. A stream would stay open until the limit.
func Within(limit time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	context.AfterFunc(ctx, cancel)
	return ctx
}

// ErrorOf drops the response of a request.
func ErrorOf[T any](_ T, err error) error { return err }

// InOrder stops at the first error.
func InOrder(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// InParallel divides count calls among the workers. Each worker stops at its first error, and one of the errors is returned.
func InParallel(workers, count int, call func(i int) error) error {
	failures := make([]error, workers)
	var all sync.WaitGroup
	for worker := range workers {
		all.Go(func() {
			for i := worker; i < count && failures[worker] == nil; i += workers {
				failures[worker] = call(i)
			}
		})
	}
	all.Wait()
	return cmp.Or(failures...)
}

// Output runs a command and returns all that it has printed. An error includes the command and that output.
func Output(cmd *exec.Cmd) (string, error) {
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s %s: %w: %s", filepath.Base(cmd.Path), strings.Join(cmd.Args[1:], " "), err, out)
	}
	return string(out), err
}
