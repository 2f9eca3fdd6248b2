package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"kvorum.io/e2e/harness/local"
)

const (
	superviseVerb = "supervise"
	supervisorLog = "cluster.err"
	requestLimit  = time.Minute
	stopLimit     = time.Minute
)

// supervisor owns the members and ports of one directory. It serves one request at a time.
type supervisor struct {
	dir      string
	cluster  *local.Cluster // nil while it only holds ports
	program  string
	programs map[*local.Member]string // of members that were restarted with another program
	started  map[*local.Member]time.Duration
	pids     map[*local.Member]int
	inUse    bool // It exits when this is false after a request.
}

// supervise serves the socket in file descriptor 3 until it is stopped, signalled, or its directory is deleted. It leaves no member running.
func supervise(dir string) error {
	file := os.NewFile(3, socketName)
	listener, err := net.FileListener(file)
	if err != nil {
		return err
	}
	file.Close()
	socket := filepath.Join(dir, socketName)
	own, err := os.Stat(socket)
	if err != nil {
		return err
	}
	// A signal that the caller ignores, as under nohup, stays ignored.
	signals := slices.DeleteFunc([]os.Signal{syscall.SIGINT, syscall.SIGHUP}, signal.Ignored)
	ctx, end := signal.NotifyContext(context.Background(), append(signals, syscall.SIGTERM)...)
	defer end()
	context.AfterFunc(ctx, func() { listener.Close() })
	go func() {
		for range time.Tick(time.Second) {
			if now, err := os.Stat(socket); err != nil || !os.SameFile(own, now) {
				end()
			}
		}
	}()

	s := &supervisor{dir: dir, programs: map[*local.Member]string{}, started: map[*local.Member]time.Duration{}, pids: map[*local.Member]int{}}
	defer func() {
		if s.cluster != nil {
			s.cluster.KillAll()
		}
	}()
	for {
		conn, err := listener.Accept()
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
		s.serve(ctx, conn)
		if !s.inUse {
			return os.RemoveAll(socket) // The caller waits for the connection to close, which the exit does.
		}
		conn.Close()
	}
}

func (s *supervisor) serve(ctx context.Context, conn net.Conn) {
	var r request
	_ = conn.SetReadDeadline(time.Now().Add(requestLimit))
	if err := json.NewDecoder(conn).Decode(&r); err != nil {
		fmt.Fprintln(os.Stderr, "cannot read a request:", err)
		return
	}
	_ = conn.SetReadDeadline(time.Time{})
	// A start fails when its caller is killed, because nobody would stop the members.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		_, _ = io.Copy(io.Discard, conn)
		cancel()
	}()
	output, err := s.handle(ctx, r)
	answer := response{Output: output}
	if err != nil {
		answer.Error = err.Error()
	}
	if err := json.NewEncoder(conn).Encode(answer); err != nil {
		fmt.Fprintln(os.Stderr, "cannot send a response:", err)
	}
}

func (s *supervisor) handle(ctx context.Context, r request) (string, error) {
	switch {
	case r.Verb == "start" || r.Verb == "create":
		return s.create(ctx, r)
	case r.Verb == "ports":
		first, err := local.FreePorts(r.Count)
		s.inUse = s.inUse || err == nil
		return fmt.Sprintln(first), err
	case r.Verb == "stop" && r.Member == "":
		if s.cluster != nil {
			s.cluster.StopAll()
		}
		s.inUse = false
		return "", nil
	case s.cluster == nil:
		return "", fmt.Errorf("no cluster runs in %s; start one first", s.dir)
	case r.Verb == "members":
		return s.members(), nil
	case r.Verb == "add":
		return s.add(r.Member)
	case r.Verb == "kill" && r.Member == "":
		s.cluster.KillAll()
		return "", nil
	case r.Verb == "restart" && r.Member == "":
		return "", s.restartAll(ctx, r)
	}
	m := s.member(r.Member)
	switch {
	case m == nil:
		return "", fmt.Errorf("the cluster in %s has no member %q; its members are:\n%s", s.dir, r.Member, s.members())
	case r.Verb == "kill":
		m.Kill()
		return "", nil
	case r.Verb == "stop":
		return "", m.Stop(stopLimit)
	default:
		return "", s.restart(ctx, m, r)
	}
}

func (s *supervisor) create(ctx context.Context, r request) (string, error) {
	if s.cluster != nil {
		return "", fmt.Errorf("a cluster already runs in %s; stop it first", s.dir)
	}
	if _, err := os.Stat(filepath.Join(s.dir, "m0")); err == nil && r.Options.BasePort == 0 {
		return "", fmt.Errorf("%s holds the data of a cluster that had other ports; use a new directory, or \"kill\" and \"restart\" in place of \"stop\"", s.dir)
	}
	c, err := r.Options.New(r.Program, s.dir, r.Count, append([]string{"--log-level", "warn"}, r.Flags...)...)
	if err != nil {
		return "", err
	}
	s.cluster, s.program = c, r.Program
	if r.Verb == "start" {
		if err := s.restartAll(ctx, r); err != nil {
			s.cluster = nil
			return "", err
		}
	}
	s.inUse = true
	var endpoints []string
	for _, url := range c.Endpoints() {
		_, endpoint, _ := strings.Cut(url, "://")
		endpoints = append(endpoints, endpoint)
	}
	return strings.Join(endpoints, ",") + "\n", nil
}

func (s *supervisor) restartAll(ctx context.Context, r request) error {
	s.cluster.StopAll()
	began := time.Now()
	for _, m := range s.cluster.Members {
		if err := s.launch(m, r); err != nil {
			s.cluster.KillAll()
			return err
		}
	}
	if err := s.cluster.AwaitAllHealthy(ctx, local.StartLimit); err != nil {
		s.cluster.KillAll()
		return err
	}
	for _, m := range s.cluster.Members {
		s.started[m] = time.Since(began)
	}
	return nil
}

func (s *supervisor) restart(ctx context.Context, m *local.Member, r request) error {
	if err := m.Stop(stopLimit); err != nil {
		return err
	}
	began := time.Now()
	err := s.launch(m, r)
	if err == nil {
		err = m.AwaitServingContext(ctx, local.StartLimit)
	}
	if err != nil {
		m.Kill()
		return err
	}
	s.started[m] = time.Since(began)
	s.programs[m] = s.cluster.Program
	return nil
}

// launch starts a member with the caller's environment and records its process ID.
func (s *supervisor) launch(m *local.Member, r request) error {
	s.cluster.Program = cmp.Or(r.Program, s.programs[m], s.program)
	if err := s.cluster.Start(m, r.Env...); err != nil {
		return fmt.Errorf("cannot start %s: %w", m.Name, err)
	}
	s.pids[m] = m.Pid()
	var lines strings.Builder
	for _, each := range s.cluster.Members {
		if pid, ok := s.pids[each]; ok {
			fmt.Fprint(&lines, pid)
		}
		lines.WriteByte('\n')
	}
	return os.WriteFile(filepath.Join(s.dir, "pids"), []byte(lines.String()), 0o644)
}

func (s *supervisor) add(name string) (string, error) {
	if strings.ContainsAny(name, "/,= ") || !filepath.IsLocal(name) {
		return "", errors.New("a member's name must be a file name without commas, equals signs and spaces")
	}
	if s.member(name) != nil {
		return "", fmt.Errorf("the cluster in %s already has a member %q", s.dir, name)
	}
	m, err := s.cluster.Place(name)
	if err != nil {
		return "", err
	}
	s.cluster.Joining(s.cluster.Initial() + "," + m.Name + "=" + m.Peer)
	return m.Peer + "\n", nil
}

func (s *supervisor) member(name string) *local.Member {
	for _, m := range s.cluster.Members {
		if m.Name == name {
			return m
		}
	}
	return nil
}

func (s *supervisor) members() string {
	var lines strings.Builder
	for _, m := range s.cluster.Members {
		pid := 0
		if m.Running() {
			pid = m.Pid()
		}
		fmt.Fprintf(&lines, "%s %d %s %s %.3f\n", m.Name, pid, m.Client, m.Peer, s.started[m].Seconds())
	}
	return lines.String()
}
