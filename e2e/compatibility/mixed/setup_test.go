// Package mixed starts etcd and Kvorum on each other's directories and in each other's clusters.
//
//	go test ./compatibility/mixed -server PATH/kvorum -peers DIR [-previous PATH/kvorum]
package mixed

import (
	"context"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

var (
	server   = flag.String("server", "", "the kvorum program")
	peers    = flag.String("peers", "", "the directory with etcd, etcdctl and etcdutl")
	previous = flag.String("previous", "", "kvorum of an earlier release, to roll back to")
)

const limit = 90 * time.Second

func etcd() string { return filepath.Join(*peers, "etcd") }

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newCluster prepares members that can each be started as either program.
func newCluster(t testing.TB, members int) *local.Cluster {
	t.Helper()
	if *server == "" || *peers == "" {
		t.Fatal("-server and -peers are required")
	}
	c, err := local.New(*server, t.TempDir(), members)
	must(t, err)
	t.Cleanup(c.KillAll)
	return c
}

// start runs members as the program, each with an empty log file.
func start(t testing.TB, c *local.Cluster, program string, members ...*local.Member) {
	t.Helper()
	c.Program = program
	for _, m := range members {
		must(t, os.RemoveAll(m.LogTo))
		must(t, c.Start(m))
	}
}

func serve(t testing.TB, c *local.Cluster, program string, members ...*local.Member) {
	t.Helper()
	start(t, c, program, members...)
	for _, m := range members {
		must(t, m.AwaitHealthy(local.StartLimit))
	}
}

// refused starts a member, which must exit with an error and log all the phrases.
func refused(t testing.TB, c *local.Cluster, program string, m *local.Member, phrases ...string) {
	t.Helper()
	start(t, c, program, m)
	awaitFailure(t, m, phrases...)
}

func awaitFailure(t testing.TB, m *local.Member, phrases ...string) {
	t.Helper()
	await(t, m, "the exit", func() bool {
		if m.Running() && m.AwaitHealthy(50*time.Millisecond) == nil {
			t.Fatalf("%s serves clients", m.Name)
		}
		return !m.Running()
	})
	if code, _ := m.AwaitEnd(limit); code == 0 {
		t.Fatalf("%s exited with 0: %s", m.Name, m.Tail())
	}
	for _, phrase := range phrases {
		if !strings.Contains(m.Log(), phrase) {
			t.Fatalf("%s did not log %q: %s", m.Name, phrase, m.Tail())
		}
	}
}

func awaitLogged(t testing.TB, m *local.Member, phrase string) {
	t.Helper()
	await(t, m, phrase, func() bool { return strings.Contains(m.Log(), phrase) })
}

func await(t testing.TB, m *local.Member, what string, condition func() bool) {
	t.Helper()
	if !suite.Eventually(limit, 20*time.Millisecond, condition) {
		t.Fatalf("waited in vain for %q of %s: %s", what, m.Name, m.Tail())
	}
}

func run(t testing.TB, program string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	out, err := suite.Output(exec.CommandContext(ctx, program, args...))
	must(t, err)
	return out
}

func etcdctl(t testing.TB, m *local.Member, args ...string) string {
	t.Helper()
	common := []string{"--endpoints", m.Client, "--command-timeout=30s", "--dial-timeout=30s"}
	return run(t, filepath.Join(*peers, "etcdctl"), append(common, args...)...)
}

func hasKey(t testing.TB, m *local.Member) {
	t.Helper()
	if got := etcdctl(t, m, "get", "key"); got != "key\nvalue\n" {
		t.Fatalf("%s has %q instead of the key", m.Name, got)
	}
}

func wipe(t testing.TB, m *local.Member) {
	t.Helper()
	m.Kill()
	must(t, os.RemoveAll(m.Dir))
}
