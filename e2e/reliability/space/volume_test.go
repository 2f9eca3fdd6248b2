// Package space tests members on small volumes that become full, and with little memory. It mounts tmpfs volumes and creates a cgroup, so it needs root.
//
//	go test ./reliability/space -server PROGRAM -old PROGRAM
package space

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"kvorum.io/e2e/harness/local"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"kvorum.io/e2e/harness/suite"
)

const (
	mib        = 1 << 20
	startLimit = 2 * time.Minute
	testLimit  = 5 * time.Minute
)

var (
	server = flag.String("server", "", "the server's executable")
	old    = flag.String("old", "", "the previous release's executable")
)

// rig is a running cluster in which each member has a volume of its own.
type rig struct {
	*testing.T
	ctx     context.Context
	cluster *local.Cluster
	client  *clientv3.Client
}

func start(t *testing.T, members, volumeMiB int, flags ...string) *rig {
	return startOn(t, slices.Repeat([]int{volumeMiB}, members), flags...)
}

// startOn starts one member for each volume size.
func startOn(t *testing.T, volumesMiB []int, flags ...string) *rig {
	return startOnMounts(t, (*rig).mount, volumesMiB, flags...)
}

func startOnMounts(t *testing.T, mount func(r *rig, dir string, sizeMiB int) string, volumesMiB []int, flags ...string) *rig {
	members := len(volumesMiB)
	if *server == "" {
		t.Fatal("name the server's executable with -server")
	}
	if members == 1 {
		// The request timeout follows the election timeout, and a busy machine needs seconds for a large delete.
		flags = append(flags, "--election-timeout=20000")
	}
	cluster, err := local.New(*server, t.TempDir(), members, flags...)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), testLimit)
	t.Cleanup(cancel)
	r := &rig{T: t, ctx: ctx, cluster: cluster}
	for i, m := range cluster.Members {
		m.Dir = filepath.Join(mount(r, m.Dir, volumesMiB[i]), "data")
	}
	t.Cleanup(func() {
		for _, m := range cluster.Members {
			if t.Failed() {
				t.Logf("the log of %s ends with:\n%s", m.Name, m.Tail())
			}
			m.Kill()
		}
	})
	r.must(cluster.StartAll(startLimit), "start")
	r.connectTo(cluster.Members...)
	return r
}

// connectTo makes a new client, because SetEndpoints closes connections in the background, and a write that still picks one fails.
func (r *rig) connectTo(members ...*local.Member) { r.client = r.clientOf(members...) }

func (r *rig) mount(dir string, sizeMiB int) string {
	r.must(os.MkdirAll(dir, 0o700), "create the mount point")
	r.must(syscall.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%dm", sizeMiB)), "mount a tmpfs (this needs root)")
	r.Cleanup(func() { r.must(syscall.Unmount(dir, syscall.MNT_DETACH), "unmount") })
	return dir
}

func (r *rig) must(err error, what string) {
	r.Helper()
	if err != nil {
		r.Fatalf("%s: %v", what, err)
	}
}

func (r *rig) await(what string, condition func() bool) {
	r.Helper()
	if !suite.Eventually(time.Minute, 50*time.Millisecond, condition) {
		r.Fatalf("waited a minute for this: %s", what)
	}
}

// load describes keys that several clients write in transactions.
type load struct {
	prefix     string
	valueBytes int
	perTxn     int
	clients    int
	lease      clientv3.LeaseID
}

func (l load) key(i int64) string { return fmt.Sprintf("%s%09d", l.prefix, i) }

// write puts up to limit keys, and returns how many were acknowledged and the first error.
func (r *rig) write(l load, limit int64) (int64, error) {
	value := strings.Repeat("v", l.valueBytes)
	var next, acknowledged atomic.Int64
	var failure atomic.Pointer[error]
	var clients sync.WaitGroup
	for range l.clients {
		clients.Go(func() {
			for failure.Load() == nil {
				end := next.Add(int64(l.perTxn))
				if end > limit {
					return
				}
				var puts []clientv3.Op
				for i := end - int64(l.perTxn); i < end; i++ {
					puts = append(puts, clientv3.OpPut(l.key(i), value, clientv3.WithLease(l.lease)))
				}
				if err := r.commit(puts); err != nil {
					failure.CompareAndSwap(nil, &err)
					return
				}
				acknowledged.Add(int64(l.perTxn))
			}
		})
	}
	clients.Wait()
	if err := failure.Load(); err != nil {
		return acknowledged.Load(), *err
	}
	return acknowledged.Load(), nil
}

// commit retries for as long as the member asks its clients to slow down.
func (r *rig) commit(ops []clientv3.Op) error {
	for {
		_, err := r.client.Txn(r.ctx).Then(ops...).Commit()
		if !errors.Is(err, rpctypes.ErrTooManyRequests) {
			return err
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// fill writes until the member refuses with etcd's error, and returns the number of keys.
func (r *rig) fill(l load) int64 {
	r.Helper()
	keys, err := r.write(l, 1<<40)
	if !errors.Is(err, rpctypes.ErrNoSpace) {
		r.Fatalf("after %d keys: %v", keys, err)
	}
	r.Logf("%d keys with values of %d bytes were written; %d bytes are free", keys, l.valueBytes, r.freeBytes())
	return keys
}

func (r *rig) count(prefix string) int64 {
	r.Helper()
	response, err := r.client.Get(r.ctx, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	r.must(err, "count")
	return response.Count
}

func (r *rig) compact() error {
	response, err := r.client.Get(r.ctx, "any")
	if err == nil {
		_, err = r.client.Compact(r.ctx, response.Header.Revision, clientv3.WithCompactPhysical())
	}
	return err
}

func (r *rig) disarm() {
	r.Helper()
	_, err := r.client.AlarmDisarm(r.ctx, &clientv3.AlarmMember{})
	r.must(err, "disarm")
}

func (r *rig) killAndRestart() {
	r.Helper()
	m := r.cluster.Members[0]
	m.Kill()
	r.must(r.cluster.Start(m), "restart")
	r.must(m.AwaitServing(startLimit), "restart")
}

func (r *rig) freeBytes() int64 { return r.freeBytesOn(r.cluster.Members[0]) }

func (r *rig) freeBytesOn(m *local.Member) int64 {
	var stat syscall.Statfs_t
	r.must(syscall.Statfs(filepath.Dir(m.Dir), &stat), "statfs")
	return int64(stat.Bavail) * int64(stat.Bsize)
}

func (r *rig) occupy(leftBytes int64) string { return r.occupyOn(r.cluster.Members[0], leftBytes) }

// occupyOn grows a file that is not the member's until only so many bytes are free, and returns its path.
func (r *rig) occupyOn(m *local.Member, leftBytes int64) string {
	path := filepath.Join(filepath.Dir(m.Dir), "foreign")
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	r.must(err, "create a foreign file")
	defer file.Close()
	block := make([]byte, mib)
	for excess := r.freeBytesOn(m) - leftBytes; excess > 0 && err == nil; excess = r.freeBytesOn(m) - leftBytes {
		_, err = file.Write(block[:min(excess, mib)])
	}
	if !errors.Is(err, syscall.ENOSPC) {
		r.must(err, "fill the volume")
	}
	return path
}

func (r *rig) walFiles() int {
	files, err := os.ReadDir(filepath.Join(r.cluster.Members[0].Dir, "member", "log"))
	r.must(err, "list the WAL")
	return len(slices.DeleteFunc(files, func(f os.DirEntry) bool { return f.Name() == "lock" || strings.HasPrefix(f.Name(), "kvorum-identity") }))
}

func (r *rig) logLine(text string) string {
	r.Helper()
	for line := range strings.Lines(r.cluster.Members[0].Log()) {
		if strings.Contains(line, text) {
			return line
		}
	}
	r.Fatalf("no log line contains %q", text)
	return ""
}

func (r *rig) mustContain(text string, parts ...string) {
	r.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			r.Fatalf("%q is missing from: %s", part, text)
		}
	}
}
