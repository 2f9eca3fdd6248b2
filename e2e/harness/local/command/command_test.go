// These tests call e2e/cluster as scripts do.
//
//	go test ./harness/local/command -server PATH/kvorum      (or PATH/etcd)
package main

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

var server = flag.String("server", "", "a program that takes etcd's flags")

const (
	command = "../../../cluster"
	limit   = 2 * time.Minute
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func serverProgram(t *testing.T) string {
	t.Helper()
	if *server == "" {
		t.Fatal("-server is required")
	}
	program, err := filepath.Abs(*server)
	must(t, err)
	return program
}

// newDir returns a directory whose path is too long for a Unix socket's address.
func newDir(t *testing.T) string {
	dir := filepath.Join(t.TempDir(), strings.Repeat("long ", 25))
	t.Cleanup(func() { succeed(t, "stop", dir) })
	return dir
}

func run(args ...string) (stdout, stderr string, err error) {
	var out, errOut bytes.Buffer
	cmd := exec.Command(command, args...)
	cmd.Stdout, cmd.Stderr = &out, &errOut
	err = cmd.Run()
	return strings.TrimSpace(out.String()), errOut.String(), err
}

func succeed(t *testing.T, args ...string) string {
	t.Helper()
	stdout, stderr, err := run(args...)
	if err != nil {
		t.Fatalf("%v: %v: %s", args, err, stderr)
	}
	return stdout
}

func fail(t *testing.T, message string, args ...string) {
	t.Helper()
	if stdout, stderr, err := run(args...); err == nil || stdout != "" || !strings.Contains(stderr, message) {
		t.Fatalf("%v: wanted a failure with %q, got %v, %q, %q", args, message, err, stdout, stderr)
	}
}

func await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	if !suite.Eventually(limit, 20*time.Millisecond, condition) {
		t.Fatalf("not within %s: %s", limit, what)
	}
}

// column returns one column of the output of "members".
func column(t *testing.T, dir string, index int) (values []string) {
	t.Helper()
	for line := range strings.Lines(succeed(t, "members", dir)) {
		values = append(values, strings.Fields(line)[index])
	}
	return values
}

func alive(pid string) bool {
	n, err := strconv.Atoi(pid)
	return err == nil && n > 0 && syscall.Kill(n, 0) == nil
}

func script(t *testing.T, body string) string {
	path := filepath.Join(t.TempDir(), "server")
	// The lock keeps a concurrent fork from inheriting the open file, which would make its execution fail with ETXTBSY.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	must(t, os.WriteFile(path, []byte("#!/bin/sh\n"+body+"\n"), 0o755))
	return path
}

func connectTo(t *testing.T, endpoints ...string) (*clientv3.Client, context.Context) {
	t.Helper()
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()})
	must(t, err)
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	t.Cleanup(func() { cancel(); client.Close() })
	return client, ctx
}

func awaitKey(t *testing.T, endpoint string) {
	t.Helper()
	client, ctx := connectTo(t, endpoint)
	await(t, endpoint+" has the key", func() bool {
		got, err := client.Get(ctx, "key", clientv3.WithSerializable())
		return err == nil && len(got.Kvs) == 1
	})
}

func TestMembersAreKilledStoppedAndRestarted(t *testing.T) {
	program, dir := serverProgram(t), newDir(t)
	endpoints := strings.Split(succeed(t, "start", program, dir, "3", "0"), ",")
	client, ctx := connectTo(t, endpoints...)
	_, err := client.Put(ctx, "key", "value")
	must(t, err)
	fail(t, "already runs", "start", program, dir, "3", "0")
	fail(t, `no member "m3"`, "kill", dir, "m3")
	before := column(t, dir, 1)
	file, err := os.ReadFile(filepath.Join(dir, "pids"))
	if err != nil || !slices.Equal(strings.Fields(string(file)), before) {
		t.Fatalf("the pids file has %q (%v), but the members are %v", file, err, before)
	}

	succeed(t, "kill", dir, "m1")
	if pids := column(t, dir, 1); alive(before[1]) || !slices.Equal(pids, []string{before[0], "0", before[2]}) {
		t.Fatalf("after killing m1 of %v, the members are %v", before, pids)
	}
	fail(t, "is reserved", "create", program, newDir(t), "1", strings.TrimPrefix(endpoints[1], "127.0.0.1:"))

	marker := filepath.Join(dir, "marker")
	succeed(t, "restart", dir, "m1", script(t, fmt.Sprintf("echo \"$2\" >>'%s'\nexec '%s' \"$@\"", marker, program)))
	awaitKey(t, endpoints[1])
	succeed(t, "stop", dir, "m2")
	if alive(before[2]) {
		t.Fatal("m2 still runs after stop")
	}
	succeed(t, "kill", dir)
	succeed(t, "restart", dir)
	awaitKey(t, endpoints[2])
	if names, _ := os.ReadFile(marker); string(names) != "m1\nm1\n" {
		t.Fatalf("the other program should have run m1 twice, but ran %q", names)
	}

	last := column(t, dir, 1)
	succeed(t, "stop", dir)
	if slices.ContainsFunc(last, alive) {
		t.Fatalf("one of %v still runs after stop", last)
	}
	fail(t, "no cluster runs", "members", dir)
	fail(t, "had other ports", "start", program, dir, "3", "0")
}

func TestAMemberJoins(t *testing.T) {
	dir := newDir(t)
	client, ctx := connectTo(t, succeed(t, "start", serverProgram(t), dir, "1", "0"))
	_, err := client.Put(ctx, "key", "value")
	must(t, err)
	_, err = client.MemberAddAsLearner(ctx, []string{succeed(t, "add", dir, "learner")})
	must(t, err)
	fail(t, "already has a member", "add", dir, "learner")
	succeed(t, "restart", dir, "learner")
	awaitKey(t, column(t, dir, 2)[1])
}

func TestTLSAndNames(t *testing.T) {
	ca, files := local.NewAuthority("ca"), t.TempDir()
	cert, key := ca.Issue("test", "127.0.0.1", time.Now().Add(time.Hour))
	for name, content := range map[string][]byte{"ca.crt": ca.PEM, "server.crt": cert, "server.key.insecure": key} {
		must(t, os.WriteFile(filepath.Join(files, name), content, 0o600))
	}
	t.Setenv("TLS", files)
	t.Setenv("NAME", "node")
	dir := newDir(t)
	endpoint := succeed(t, "start", serverProgram(t), dir, "1", "0")
	if name, url := column(t, dir, 0)[0], column(t, dir, 2)[0]; name != "node0" || url != "https://"+endpoint {
		t.Fatalf("the member is %s at %s", name, url)
	}
	if response, err := (&http.Client{Timeout: limit}).Get("http://" + endpoint + "/health"); err == nil && response.StatusCode == http.StatusOK {
		t.Fatal("the member answers without TLS")
	}
}

func TestBasePortFixesThePorts(t *testing.T) {
	holder, dir := newDir(t), newDir(t)
	base, err := strconv.Atoi(succeed(t, "ports", holder, "12"))
	must(t, err)
	succeed(t, "stop", holder)
	// Another suite may take the released ports for a while.
	var endpoints string
	await(t, "the ports are free", func() bool {
		endpoints, _, err = run("create", "unused", dir, "2", strconv.Itoa(base))
		return err == nil
	})
	if want := fmt.Sprintf("127.0.0.1:%d,127.0.0.1:%d", base, base+10); endpoints != want {
		t.Fatalf("the endpoints are %s, not %s", endpoints, want)
	}
	if peer := column(t, dir, 3)[1]; peer != fmt.Sprintf("http://127.0.0.1:%d", base+11) {
		t.Fatalf("the peer URL of m1 is %s with the base port %d", peer, base)
	}
}

func TestConcurrentCallersGetDifferentPorts(t *testing.T) {
	const count = 50
	own, err := local.FreePorts(count)
	must(t, err)
	shared := newDir(t)
	dirs := []string{shared, shared, shared, newDir(t), newDir(t), newDir(t)}
	firsts := make([]int, len(dirs))
	var callers sync.WaitGroup
	for i, dir := range dirs {
		callers.Go(func() {
			stdout, stderr, _ := run("ports", dir, strconv.Itoa(count))
			var err error
			if firsts[i], err = strconv.Atoi(stdout); err != nil {
				t.Errorf("%v: %s", err, stderr)
			}
		})
	}
	callers.Wait()
	firsts = append(firsts, own)
	slices.Sort(firsts)
	for i := 1; i < len(firsts); i++ {
		if firsts[i]-firsts[i-1] < count {
			t.Fatalf("blocks of %d ports overlap: %v", count, firsts)
		}
	}
}

// awaitPids returns the process IDs of three members once all have been started.
func awaitPids(t *testing.T, dir string) (pids []string) {
	t.Helper()
	await(t, "three members were started", func() bool {
		file, _ := os.ReadFile(filepath.Join(dir, "pids"))
		pids = strings.Fields(string(file))
		return len(pids) == 3
	})
	return pids
}

func TestAFailedStartLeavesNoProcess(t *testing.T) {
	dir := newDir(t)
	fail(t, "m2 ended: bad flag", "start", script(t, `[ "$2" = m2 ] || exec sleep 600; echo bad flag; exit 1`), dir, "3", "0")
	if pids := awaitPids(t, dir); slices.ContainsFunc(pids, alive) {
		t.Fatalf("one of %v still runs", pids)
	}
	fail(t, "no cluster runs", "members", dir)
	fail(t, "cannot start m0", "start", filepath.Join(dir, "missing"), dir, "1", "0")
}

func TestAnAbandonedStartLeavesNoProcess(t *testing.T) {
	for name, abandon := range map[string]func(*exec.Cmd, string) error{
		"the caller is killed":     func(caller *exec.Cmd, _ string) error { return caller.Process.Kill() },
		"the directory is deleted": func(_ *exec.Cmd, dir string) error { return os.RemoveAll(dir) },
	} {
		t.Run(name, func(t *testing.T) {
			dir := newDir(t)
			caller := exec.Command(command, "start", script(t, "exec sleep 600"), dir, "3", "0")
			must(t, caller.Start())
			pids := awaitPids(t, dir)
			must(t, abandon(caller, dir))
			await(t, "the members have exited", func() bool { return !slices.ContainsFunc(pids, alive) })
			if caller.Wait() == nil {
				t.Fatal("the start succeeded")
			}
			await(t, "the supervisor has exited", func() bool {
				_, stderr, _ := run("members", dir)
				_, err := os.Stat(filepath.Join(dir, socketName))
				return strings.Contains(stderr, "no cluster runs") && err != nil
			})
		})
	}
}

func TestWrongArgumentsAreExplained(t *testing.T) {
	dir := newDir(t)
	fail(t, "MEMBERS must be a number", "start", "etcd", dir, "none", "0")
	fail(t, "BASEPORT must be a number", "start", "etcd", dir, "1", "70000")
	fail(t, "not a command", "begin", dir)
	fail(t, "not a command", "stop", dir, "")
	fail(t, "no cluster runs", "restart", dir)
}
