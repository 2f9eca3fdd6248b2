// Package undo replays accidents on a real Kubernetes whose store is Kvorum, and recovers with `kvorum deleted` and `kvorum undo --kubernetes`.
// It needs root, and the programs of ../k8s/build.sh in K8S_BIN.
package undo

import (
	"context"
	"flag"
	"log"
	"os"
	"sync"
	"syscall"
	"testing"
	"time"

	"kvorum.io/e2e/harness/suite"
)

var (
	server = flag.String("server", "", "the absolute path of the program kvorum")
	logs   = flag.String("logs", "", "the directory that keeps the logs and data of a failed test; default: the temporary directory")
	later  = flag.Duration("later", 5*time.Minute, "how long after the last accident the cluster is compared again")
	seed   = flag.Uint64("seed", 0, "the seed of the graphs of owners; default: a random one")
	rounds = flag.Int("rounds", 3, "how many graphs of owners are drawn")
)

// limit bounds each command and each wait.
const limit = 3 * time.Minute

// The nodes have fixed addresses, and the controller manager has a fixed directory for volumes.
const isolate = `ip link set lo up
mkdir -p /tmp/hostpath_pv
mount -t tmpfs volumes /tmp/hostpath_pv
K8S_ISOLATED=1 exec "$@"`

// TestMain moves to its own network and mounts, so that other clusters can run beside it.
func TestMain(m *testing.M) {
	flag.Parse()
	if *server == "" || os.Geteuid() != 0 {
		log.Fatal("run this suite as root, and give it -server")
	}
	if os.Getenv("K8S_ISOLATED") == "" {
		log.Fatal(syscall.Exec("/usr/bin/env", append([]string{"env", "unshare", "--net", "--mount", "sh", "-ec", isolate, "sh"}, os.Args...), os.Environ()))
	}
	m.Run()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func await(t *testing.T, what string, check func() error) {
	t.Helper()
	began := time.Now()
	must(t, suite.Poll(what, limit, 500*time.Millisecond, check))
	t.Logf("%s after %v", what, time.Since(began).Round(time.Second))
}

// repeat calls an action now, and then twice a second until the returned function is called or the test ends.
func repeat(t *testing.T, action func() error) (stop func()) {
	must(t, action())
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for suite.Pause(ctx, 500*time.Millisecond) == nil {
			if err := action(); err != nil {
				t.Error(err)
				return
			}
		}
	})
	t.Cleanup(running.Wait)
	return func() {
		cancel()
		running.Wait()
	}
}
