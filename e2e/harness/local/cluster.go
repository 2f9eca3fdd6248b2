// Package local runs members of any server that takes etcd's flags as processes on this machine, and does to them what machines do: kill, pause,
// restart on the same data.
package local

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// Member is one process and its place on disk.
type Member struct {
	Name   string
	Client string // client URL
	Peer   string // peer URL
	Dir    string
	LogTo  string
	cmd    *exec.Cmd
	done   chan struct{}

	transport http.RoundTripper // for health checks; nil without TLS
}

// Cluster is a set of members that were configured together.
type Cluster struct {
	Program string
	Dir     string
	Members []*Member
	Extra   []string // further server flags
	Env     []string // further environment, NAME=value
	token   string
	state   string
	initial string

	basePort int
	tls      *mutualTLS // nil without TLS
}

// StartLimit is a deadline for members to start that also holds on an overloaded machine.
const StartLimit = 5 * time.Minute

// Options are the choices that are fixed when a cluster is created. The zero value gives members m0, m1, ... on free ports without TLS.
type Options struct {
	// BasePort, unless 0, makes member i listen for clients on BasePort+10*i and for peers on the next port.
	BasePort int
	// NamePrefix replaces the "m" in the members' names. Their data directories and logs keep it.
	NamePrefix string
	// TLSDir holds server.crt, server.key.insecure and ca.crt. With it, all ports require mTLS.
	TLSDir string
}

// New prepares n members with the default options; nothing runs yet.
func New(program, dir string, n int, extra ...string) (*Cluster, error) {
	return Options{}.New(program, dir, n, extra...)
}

// New prepares n members; nothing runs yet.
func (o Options) New(program, dir string, n int, extra ...string) (*Cluster, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	c := &Cluster{Program: program, Dir: dir, Extra: extra, token: filepath.Base(dir), state: "new", basePort: o.BasePort}
	if o.TLSDir != "" {
		var err error
		if c.tls, err = loadTLS(o.TLSDir); err != nil {
			return nil, err
		}
	}
	var parts []string
	for i := range n {
		m, err := c.Place(fmt.Sprintf("m%d", i))
		if err != nil {
			return nil, err
		}
		m.Name = fmt.Sprintf("%s%d", cmp.Or(o.NamePrefix, "m"), i)
		parts = append(parts, m.Name+"="+m.Peer)
	}
	c.initial = strings.Join(parts, ",")
	return c, nil
}

// Place reserves ports and a data directory for one more member, without starting it.
func (c *Cluster) Place(name string) (*Member, error) {
	port := c.basePort + 10*len(c.Members)
	var err error
	if c.basePort == 0 {
		port, err = FreePorts(2)
	} else {
		err = reserve(port, 2)
	}
	if err != nil {
		return nil, err
	}
	m := &Member{Name: name, Dir: filepath.Join(c.Dir, name), LogTo: filepath.Join(c.Dir, name+".log")}
	scheme := "http"
	if c.tls != nil {
		scheme, m.transport = "https", c.tls.transport
	}
	m.Client, m.Peer = fmt.Sprintf("%s://127.0.0.1:%d", scheme, port), fmt.Sprintf("%s://127.0.0.1:%d", scheme, port+1)
	c.Members = append(c.Members, m)
	return m, nil
}

// Joining makes members that start from now on join an existing cluster of the given members.
func (c *Cluster) Joining(initial string) {
	c.state = "existing"
	c.initial = initial
}

// Founding makes members that start from now on found a new cluster of the given members.
func (c *Cluster) Founding(initial string) {
	c.state = "new"
	c.initial = initial
}

// Initial is the --initial-cluster value of the members that exist now.
func (c *Cluster) Initial() string { return c.initial }

// Identity gives the flags with which import and restore create a member's directory.
func (c *Cluster) Identity(m *Member) []string {
	return []string{"--data-dir", m.Dir, "--name", m.Name, "--initial-advertise-peer-urls", m.Peer,
		"--initial-cluster", c.initial, "--initial-cluster-token", c.token}
}

// Start runs one member. It does not wait for it to serve.
func (c *Cluster) Start(m *Member, env ...string) error {
	args := []string{"--name", m.Name, "--data-dir", m.Dir, "--listen-client-urls", m.Client, "--advertise-client-urls", m.Client,
		"--listen-peer-urls", m.Peer, "--initial-advertise-peer-urls", m.Peer, "--initial-cluster", c.initial,
		"--initial-cluster-state", c.state, "--initial-cluster-token", c.token}
	if c.tls != nil {
		args = append(args, c.tls.flags...)
	}
	cmd := exec.Command(c.Program, append(args, c.Extra...)...)
	cmd.Env = append(append(os.Environ(), c.Env...), env...)
	return m.Run(cmd)
}

// Run starts a command as the member's process, and appends its output to LogTo. The command may be any server, such as an agent.
func (m *Member) Run(cmd *exec.Cmd) error {
	log, err := os.OpenFile(m.LogTo, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		return err
	}
	m.cmd, m.done = cmd, make(chan struct{})
	go func(cmd *exec.Cmd, done chan struct{}) { _ = cmd.Wait(); close(done) }(m.cmd, m.done)
	return nil
}

// StartAll runs every member and waits until all are healthy. If that fails, it kills them all.
func (c *Cluster) StartAll(limit time.Duration) (err error) {
	defer func() {
		if err != nil {
			c.KillAll()
		}
	}()
	for _, m := range c.Members {
		if err := c.Start(m); err != nil {
			return err
		}
	}
	return c.AwaitAllHealthy(context.Background(), limit)
}

// AwaitAllHealthy waits for each member as AwaitHealthy does. It fails early when any member exits or the context is cancelled.
func (c *Cluster) AwaitAllHealthy(ctx context.Context, limit time.Duration) error {
	for _, m := range c.Members {
		if err := m.await(ctx, healthyPath, limit, c.Members...); err != nil {
			return err
		}
	}
	return nil
}

const (
	healthyPath = "/health"
	servingPath = "/health?serializable=true&exclude=NOSPACE"
)

// AwaitHealthy waits until /health says that linearizable reads work.
func (m *Member) AwaitHealthy(limit time.Duration) error {
	return m.await(context.Background(), healthyPath, limit, m)
}

// AwaitServing waits until the member serves local reads, with or without a quorum.
func (m *Member) AwaitServing(limit time.Duration) error {
	return m.AwaitServingContext(context.Background(), limit)
}

// AwaitServingContext is AwaitServing, which also fails when the context is cancelled.
func (m *Member) AwaitServingContext(ctx context.Context, limit time.Duration) error {
	return m.await(ctx, servingPath, limit, m)
}

// await polls a health endpoint. It fails early when one of the needed members has exited.
func (m *Member) await(ctx context.Context, path string, limit time.Duration, needed ...*Member) error {
	began := time.Now()
	last := errors.New("not asked yet")
	for time.Since(began) < limit && ctx.Err() == nil {
		for _, n := range needed {
			if !n.Running() {
				return fmt.Errorf("%s ended: %s", n.Name, n.Tail())
			}
		}
		if last = m.checkHealth(ctx, path, min(max(limit-time.Since(began), time.Second), 5*time.Second)); last == nil {
			return nil
		}
		// Benchmarks time this wait, so a short one is polled more often.
		time.Sleep(min(max(time.Since(began)/50, 5*time.Millisecond), 20*time.Millisecond))
	}
	return fmt.Errorf("%s is not healthy after %s: %v; log: %s", m.Name, time.Since(began).Round(time.Millisecond), last, m.Tail())
}

func (m *Member) checkHealth(ctx context.Context, path string, timeout time.Duration) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, m.Client+path, nil)
	if err != nil {
		return err
	}
	response, err := (&http.Client{Transport: m.transport, Timeout: timeout}).Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	if !strings.Contains(string(body), `"health":"true"`) {
		return errors.New(string(body))
	}
	return nil
}

// Running tells whether the process lives.
func (m *Member) Running() bool {
	if m.cmd == nil {
		return false
	}
	select {
	case <-m.done:
		return false
	default:
		return true
	}
}

// Pid is the number of the process.
func (m *Member) Pid() int { return m.cmd.Process.Pid }

// State tells how the process has ended.
func (m *Member) State() *os.ProcessState { return m.cmd.ProcessState }

// Signal sends a signal to the process.
func (m *Member) Signal(s syscall.Signal) error { return m.cmd.Process.Signal(s) }

// Kill ends the process as a power cut does, as far as the process is concerned, and waits for its end.
func (m *Member) Kill() {
	if m.Running() {
		_ = m.cmd.Process.Kill()
		<-m.done
	}
}

// Stop asks the process to end and waits; it is killed when it does not within the limit.
func (m *Member) Stop(limit time.Duration) error {
	if !m.Running() {
		return nil
	}
	_ = m.cmd.Process.Signal(syscall.SIGTERM)
	select {
	case <-m.done:
		return nil
	case <-time.After(limit):
		m.Kill()
		return fmt.Errorf("%s did not end within %s of SIGTERM", m.Name, limit)
	}
}

// AwaitEnd waits until the process ended by itself and returns its exit code (-1 when a signal ended it).
func (m *Member) AwaitEnd(limit time.Duration) (int, error) {
	select {
	case <-m.done:
		return m.cmd.ProcessState.ExitCode(), nil
	case <-time.After(limit):
		return 0, fmt.Errorf("%s still runs after %s", m.Name, limit)
	}
}

// Log returns all that the member has logged.
func (m *Member) Log() string {
	log, _ := os.ReadFile(m.LogTo)
	return string(log)
}

// Tail is the end of the member's log.
func (m *Member) Tail() string {
	log := m.Log()
	return log[max(0, len(log)-2000):]
}

// StopAll ends everything that runs.
func (c *Cluster) StopAll() {
	for _, m := range c.Members {
		if m.Running() {
			_ = m.cmd.Process.Signal(syscall.SIGTERM)
		}
	}
	for _, m := range c.Members {
		if m.cmd != nil {
			_ = m.Stop(10 * time.Second)
		}
	}
}

// KillAll kills every member that runs.
func (c *Cluster) KillAll() {
	for _, m := range c.Members {
		m.Kill()
	}
}

// Endpoints are the client URLs of all members.
func (c *Cluster) Endpoints() []string { return URLs(c.Members...) }

// URLs returns the client URLs of the members.
func URLs(members ...*Member) (urls []string) {
	for _, m := range members {
		urls = append(urls, m.Client)
	}
	return urls
}

// Client connects to the given members, or to all.
func (c *Cluster) Client(members ...*Member) (*clientv3.Client, error) {
	eps := c.Endpoints()
	if len(members) > 0 {
		eps = URLs(members...)
	}
	config := clientv3.Config{Endpoints: eps, DialTimeout: 5 * time.Second, DialKeepAliveTime: 2 * time.Second,
		DialKeepAliveTimeout: 2 * time.Second, Logger: zap.NewNop()}
	if c.tls != nil {
		config.TLS = c.tls.client.Clone()
	}
	return clientv3.New(config)
}

// Leader finds the member that leads according to itself.
func (c *Cluster) Leader(limit time.Duration) (*Member, error) {
	deadline := time.Now().Add(limit)
	for time.Now().Before(deadline) {
		for _, m := range c.Members {
			if !m.Running() {
				continue
			}
			cl, err := c.Client(m)
			if err != nil {
				continue
			}
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			st, err := cl.Status(ctx, m.Client)
			cancel()
			cl.Close()
			if err == nil && st.Leader != 0 && st.Leader == st.Header.MemberId {
				return m, nil
			}
		}
		time.Sleep(50 * time.Millisecond)
	}
	return nil, fmt.Errorf("no leader within %s", limit)
}
