package startup

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"kvorum.io/e2e/harness/local"
)

// The two most common results.
const (
	starts  = "starts"
	refuses = "refuses"
)

// A trial is one server with one input, in a directory of its own. That is also the working directory of its processes.
type trial struct {
	testing.TB
	program   string
	dir       string
	processes []*process
}

func newTrial(t testing.TB, program string) *trial {
	// The name of t.TempDir has the test's name, which may be too long for a Unix socket.
	root, err := os.MkdirTemp("", "startup")
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(root) })
	// Trials share peer URLs, and Kvorum does not start empty near the data of an etcd with its URL.
	dir := filepath.Join(root, "a", "b")
	must(t, os.Chmod(root, 0o755))
	must(t, os.MkdirAll(filepath.Dir(dir), 0o755))
	must(t, os.Mkdir(dir, 0o700))
	program, err = filepath.Abs(program)
	must(t, err)
	return &trial{TB: t, program: program, dir: dir}
}

// kvorumOnly is the trial of a test that has no counterpart in etcd.
func kvorumOnly(t *testing.T) *trial {
	t.Parallel()
	tr := newTrial(t, *server)
	t.Cleanup(tr.killAll)
	return tr
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (tr *trial) isEtcd() bool { return tr.program == peer("etcd") }

// peer is the path of etcd, etcdctl or etcdutl.
func peer(name string) string {
	path, _ := filepath.Abs(filepath.Join(*peers, name))
	return path
}

func (tr *trial) path(name string) string { return filepath.Join(tr.dir, name) }

// write creates a file and its directories, and returns its path.
func (tr *trial) write(name, content string) string {
	must(tr, os.MkdirAll(filepath.Dir(tr.path(name)), 0o700))
	must(tr, os.WriteFile(tr.path(name), []byte(content), 0o600))
	return tr.path(name)
}

// url reserves a loopback port.
func (tr *trial) url(scheme string) string {
	port, err := local.FreePort()
	must(tr, err)
	return fmt.Sprintf("%s://127.0.0.1:%d", scheme, port)
}

// memberFlags are the flags of a member whose data directory has its name. It is alone unless --initial-cluster follows.
func memberFlags(name, clientURL, peerURL string, more ...string) []string {
	return append([]string{"--name", name, "--data-dir", name, "--listen-client-urls", clientURL, "--advertise-client-urls", clientURL,
		"--listen-peer-urls", peerURL, "--initial-advertise-peer-urls", peerURL, "--initial-cluster", name + "=" + peerURL}, more...)
}

// A process is a server or a command that a trial has started.
type process struct {
	trial *trial
	cmd   *exec.Cmd
	log   string
	done  chan struct{}
}

// start runs the trial's server.
func (tr *trial) start(args ...string) *process { return tr.spawn(exec.Command(tr.program, args...)) }

// spawn runs any command. Variables in cmd.Env are added to the test's environment.
func (tr *trial) spawn(cmd *exec.Cmd) *process {
	log, err := os.CreateTemp(tr.TempDir(), "output")
	must(tr, err)
	defer log.Close()
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = tr.dir, append(os.Environ(), cmd.Env...), log, log
	must(tr, cmd.Start())
	p := &process{trial: tr, cmd: cmd, log: log.Name(), done: make(chan struct{})}
	go func() { _ = cmd.Wait(); close(p.done) }()
	tr.processes = append(tr.processes, p)
	return p
}

// command runs a program to its end, and returns its output and whether it succeeded.
func (tr *trial) command(program string, args ...string) (string, bool) {
	p := tr.spawn(exec.Command(program, args...))
	tr.await("the end of "+filepath.Base(program), p.exited)
	return p.output(), p.cmd.ProcessState.Success()
}

// await fails the test if the condition does not come true.
func (tr *trial) await(what string, condition func() bool) {
	tr.Helper()
	for deadline := time.Now().Add(local.StartLimit); !condition(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			tr.Fatalf("timed out waiting for %s; the output ends with:\n%s", what, tail(tr.output()))
		}
	}
}

func (tr *trial) output() string {
	var all strings.Builder
	for _, p := range tr.processes {
		all.WriteString(p.output())
	}
	return all.String()
}

func (tr *trial) killAll() {
	for _, p := range tr.processes {
		p.end(syscall.SIGKILL)
	}
}

// outcome waits until the server is healthy at the URL or has exited, and returns starts or refuses. The TLS configuration may be nil.
func (p *process) outcome(url string, config *tls.Config) string {
	p.trial.Helper()
	p.trial.await("the server to become healthy or to exit", func() bool { return p.exited() || healthy(url, config) })
	if p.exited() {
		return refuses
	}
	return starts
}

func healthy(url string, config *tls.Config) bool {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/health", nil)
	if err != nil {
		return false
	}
	response, err := (&http.Transport{TLSClientConfig: config.Clone(), DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return false
	}
	_ = response.Body.Close()
	return response.StatusCode == http.StatusOK
}

func (p *process) exited() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// end sends a signal, and waits until the process has exited.
func (p *process) end(signal syscall.Signal) {
	_ = p.cmd.Process.Signal(signal)
	p.trial.await("the process to exit", p.exited)
}

func (p *process) output() string {
	text, _ := os.ReadFile(p.log)
	return string(text)
}

func tail(output string) string { return output[max(0, len(output)-3000):] }
