package main

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"kvorum.io/e2e/harness/local"
)

// The delay before a restart doubles, as the kubelet's does, but within shorter bounds.
const firstBackOff, longestBackOff = 250 * time.Millisecond, 2 * time.Second

// supervisor starts a member again whenever it exits, until the suite itself stops, kills or starts that member.
//
// Each restart is a process with its own log. The member's Running, AwaitEnd and Log still describe the process that the suite has
// started, so a restart hides no exit from the checks.
type supervisor struct {
	cancel   context.CancelFunc
	done     chan struct{}
	mu       sync.Mutex
	restarts []*local.Member
	err      error // of the restart that could not be made
}

// supervise watches a process that has just started. The function restart returns the next running process.
func supervise(first *local.Member, restart func() (*local.Member, error)) *supervisor {
	ctx, cancel := context.WithCancel(context.Background())
	s := &supervisor{cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(s.done)
		process := first
		for backOff := firstBackOff; ; backOff = min(2*backOff, longestBackOff) {
			for process.Running() && sleep(ctx, pollPause/5) {
			}
			if !sleep(ctx, backOff) {
				return
			}
			var err error
			process, err = restart()
			s.mu.Lock()
			if s.err = err; err == nil {
				s.restarts = append(s.restarts, process)
			}
			s.mu.Unlock()
			if err != nil {
				return
			}
		}
	}()
	return s
}

// sleep reports whether the context still lasts afterwards.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}

// processes returns the restarts so far, of which only the last may be running.
func (s *supervisor) processes() ([]*local.Member, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.restarts), s.err
}

// end makes no further restart, and kills the last one.
func (s *supervisor) end() {
	s.cancel()
	<-s.done
	for _, process := range s.restarts {
		process.Kill()
	}
}

// start runs a member with the older or the current program, under a new supervisor. Its restarts have the same program, flags and environment.
func (w *world) start(m *member, env ...string) error {
	m.endRestarts()
	m.damagedWhileRunning.Store(false)
	launch, err := w.launcher(m, nil, env)
	if err == nil {
		err = launch(m.Member)
	}
	if err != nil {
		return err
	}
	first := *m.Member
	m.supervisor.Store(supervise(&first, func() (*local.Member, error) {
		if m.damagedWhileRunning.Load() {
			m.life.Add(1)
		}
		process := &local.Member{Name: m.Name, Dir: m.Dir, Peer: m.Peer, Client: m.Client, LogTo: fmt.Sprintf("%s.restart-%d", m.LogTo, m.restarts.Add(1))}
		w.log.Printf("%s has exited, and its restart logs to %s", m.Name, process.LogTo)
		w.count("restarts by the supervisor")
		return process, launch(process)
	}))
	return nil
}

// endRestarts leaves only the process that the suite has started, if that still runs.
func (m *member) endRestarts() {
	if s := m.supervisor.Swap(nil); s != nil {
		s.end()
	}
}

// Kill kills the member, which stays down until the suite starts it.
func (m *member) Kill() {
	m.endRestarts()
	m.Member.Kill()
}

// Stop stops the member, which stays down until the suite starts it.
func (m *member) Stop(limit time.Duration) error {
	m.endRestarts()
	return m.Member.Stop(limit)
}

// awaitFailedRestart returns the first restart of a supervised member, once that has exited too.
func (m *member) awaitFailedRestart(limit time.Duration) (*local.Member, error) {
	for deadline := time.Now().Add(limit); ; time.Sleep(pollPause / 5) {
		restarts, err := m.supervisor.Load().processes()
		switch late := time.Now().After(deadline); {
		case err != nil:
			return nil, err
		case len(restarts) > 0 && !restarts[0].Running():
			return restarts[0], nil
		case late && len(restarts) > 0:
			return nil, fmt.Errorf("%s has exited, but keeps running after a restart: %s", m.Name, restarts[0].Tail())
		case late:
			return nil, fmt.Errorf("%s was not restarted within %s", m.Name, limit)
		}
	}
}

// requireRunning reports the members that have exited since the suite started them, even if their restarts serve.
func requireRunning(members ...*member) error {
	return inParallel(members, func(m *member) error {
		if !m.Running() {
			return fmt.Errorf("%s ended: %s", m.Name, m.Tail())
		}
		return nil
	})
}

// stopAll ends every process for good.
func (w *world) stopAll() {
	for _, m := range w.all() {
		m.endRestarts()
	}
	w.cluster.StopAll()
}
