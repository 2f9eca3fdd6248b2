// Package measure has what all benchmarks share: servers that take turns, their clusters, their use of CPU and memory, and load.
//
// A benchmark is a sequence of steps that cannot go on after a failure. So Check and Must end it with a panic, which Try turns
// back into an error after it has removed the clusters. Only the benchmark's own goroutine may call them, and the methods of Session.
package measure

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kvorum.io/e2e/bench/report"
	"kvorum.io/e2e/harness/suite"
)

// A Command declares its own flags, and returns the benchmark that uses them.
type Command func(*flag.FlagSet) func(*Session)

// A Server is one column of the results.
type Server struct {
	Name    string
	Program string
	Flags   []string
}

// IsEtcd is false for every build of Kvorum.
func (s Server) IsEtcd() bool { return s.Name == report.Etcd }

// A Session is one run of a command.
type Session struct {
	Ctx     context.Context
	Servers []Server
	// Peers is the directory of etcd and its tools, and Work the one for temporary files.
	Peers, Work string
	Rounds      int
	Scale       float64
	// Trial shrinks all sizes and waits, to see that a benchmark still runs.
	Trial   bool
	Results report.Results
	// Failures have left the results incomplete. Missed goals have not.
	Failures []error
	Missed   []string

	cleanups []func()
}

type failure struct{ error }

// Check ends the benchmark if there is an error.
func Check(err error) {
	if err != nil {
		panic(failure{err})
	}
}

// Must returns the value, or ends the benchmark.
func Must[T any](value T, err error) T {
	Check(err)
	return value
}

// Require ends the benchmark unless the condition holds.
func Require(condition bool, format string, arguments ...any) {
	if !condition {
		Check(fmt.Errorf(format, arguments...))
	}
}

// Defer adds a cleanup to the innermost Try or Scope.
func (s *Session) Defer(cleanup func()) { s.cleanups = append(s.cleanups, cleanup) }

// Try runs work, and then removes the clusters, connections and loads that it has started.
func (s *Session) Try(work func()) (err error) {
	outer := s.cleanups
	s.cleanups = nil
	defer func() {
		for _, cleanup := range slices.Backward(s.cleanups) {
			cleanup()
		}
		s.cleanups = outer
		cause := recover()
		if failed, ok := cause.(failure); ok {
			err = failed.error
		} else if cause != nil {
			panic(cause)
		}
	}()
	Check(context.Cause(s.Ctx))
	work()
	return nil
}

// Scope is Try for work whose failure ends the benchmark. The error then begins with the name.
func (s *Session) Scope(name string, work func()) {
	if err := s.Try(work); err != nil {
		Check(fmt.Errorf("%s: %w", name, err))
	}
}

// InTurn begins with another element in each round, so that none always runs first.
func InTurn[T any](all []T, round int) []T {
	return slices.Concat(all[round%len(all):], all[:round%len(all)])
}

// TakeTurns gives each server a Scope in each round. Drift in the machine's speed thus meets all of them alike.
func (s *Session) TakeTurns(turn func(Server)) {
	for round := range s.Rounds {
		for _, server := range InTurn(s.Servers, round) {
			s.Scope(server.Name, func() { turn(server) })
		}
	}
}

// Size returns a count that only a trial changes.
func (s *Session) Size(count int) int {
	if s.Trial {
		return min(max(count/100, 1), 20_000)
	}
	return max(count, 1)
}

// Scaled returns a count that -scale changes too.
func (s *Session) Scaled(count int) int { return s.Size(int(float64(count) * s.Scale)) }

// Period returns a duration that only a trial changes.
func (s *Session) Period(duration time.Duration) time.Duration {
	if s.Trial {
		return duration / 20
	}
	return duration
}

// Limited returns a context that ends after the limit or with the scope. It has no deadline, which gRPC would send with each request.
func (s *Session) Limited(limit time.Duration) context.Context {
	ctx, cancel := context.WithCancelCause(s.Ctx)
	timer := time.AfterFunc(limit, func() { cancel(fmt.Errorf("the work has not ended within %s", limit)) })
	s.Defer(func() { timer.Stop(); cancel(nil) })
	return ctx
}

// Await polls a condition until the context ends.
func Await(ctx context.Context, done func() bool) {
	for !done() {
		Check(suite.Pause(ctx, 50*time.Millisecond))
	}
}

// Timed returns the seconds that the work takes.
func Timed(work func()) float64 {
	began := time.Now()
	work()
	return time.Since(began).Seconds()
}

// Tool returns the path of one of etcd's programs.
func (s *Session) Tool(name string) string { return executable(filepath.Join(s.Peers, name)) }

func executable(path string) string {
	_, err := exec.LookPath(path)
	Require(err == nil, "%v; build Kvorum with ./mvnw -DskipTests package, and etcd with e2e/harness/peers/build.sh e2e/harness/peers/bin", err)
	return Must(filepath.Abs(path))
}

// Exec runs a command for at most an hour, with further NAME=value variables, and returns its output.
func (s *Session) Exec(variables []string, command ...string) string {
	ctx := s.Limited(time.Hour)
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Env = append(os.Environ(), variables...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	output, err := cmd.Output()
	Check(context.Cause(ctx))
	said := cmp.Or(stderr.String(), string(output))
	Require(err == nil, "%s has failed: %v: %s", filepath.Base(command[0]), err, said[max(0, len(said)-1000):])
	return string(output)
}

// Choice declares a flag that takes some of the names, separated by commas.
func Choice(flags *flag.FlagSet, name, usage string, names, chosen []string) *[]string {
	usage = fmt.Sprintf("%s: some of %s (default %s)", usage, strings.Join(names, ", "), strings.Join(chosen, ","))
	flags.Func(name, usage, func(value string) error {
		chosen = strings.Split(value, ",")
		if slices.ContainsFunc(chosen, func(name string) bool { return !slices.Contains(names, name) }) {
			return errors.New("it takes some of " + strings.Join(names, ", "))
		}
		return nil
	})
	return &chosen
}
