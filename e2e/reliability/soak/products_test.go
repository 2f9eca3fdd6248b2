package soak

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

// product is what differs between Kvorum and etcd in a soak. Its methods end the test when they fail.
type product interface {
	program() string
	flags() []string
	// backUp takes a backup of the type "full" or "delta", and deletes those that the newest two full backups make unnecessary.
	backUp(c *local.Cluster, kind string)
	// restore writes a data directory from the newest backup.
	restore(memberFlags ...string)
	// backupSize returns the MiB at the destination, without the files that only the older of the two full backups needs.
	backupSize() float64
	// liveHeap returns the bytes of a member's heap after a full garbage collection.
	liveHeap(m *local.Member) float64
}

func run(t *testing.T, program string, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), startLimit)
	defer cancel()
	check(t, suite.ErrorOf(suite.Output(exec.CommandContext(ctx, program, args...))))
}

type kvorum struct {
	t                *testing.T
	bin, destination string
	taken            int
	fulls            []string
}

func newKvorum(t *testing.T, bin string) *kvorum {
	return &kvorum{t: t, bin: bin, destination: t.TempDir()}
}

func (k *kvorum) program() string { return k.bin }
func (k *kvorum) flags() []string { return nil }

// Two full backups share most segments if they come from the same member, and none otherwise. Counting only the newer one hides that step,
// but no garbage and no backup that should have been deleted.
func (k *kvorum) backupSize() (total float64) {
	var manifests [2]string
	for i, id := range k.fulls {
		manifest, err := os.ReadFile(filepath.Join(k.destination, "backups", id+".json"))
		check(k.t, err)
		manifests[i] = string(manifest)
	}
	eachFile(k.t, k.destination, func(path string, size float64) {
		if hash := filepath.Base(path); !strings.Contains(manifests[0], hash) || strings.Contains(manifests[1], hash) {
			total += size
		}
	})
	return total
}

func (k *kvorum) backUp(c *local.Cluster, kind string) {
	k.taken++
	id := fmt.Sprintf("%s-%d", kind, k.taken)
	run(k.t, k.bin, "backup", "--endpoints="+strings.Join(c.Endpoints(), ","), "--destination="+k.destination, "--type="+kind, "--id="+id)
	if kind == "full" {
		k.fulls = append(k.fulls, id)
	}
	if len(k.fulls) > 2 {
		run(k.t, k.bin, "backup", "delete", "--destination="+k.destination, "--id="+k.fulls[0], "--cascade", "--grace=0")
		k.fulls = k.fulls[1:]
	}
}

func (k *kvorum) restore(memberFlags ...string) {
	run(k.t, k.bin, append([]string{"restore", "--destination=" + k.destination, "--latest"}, memberFlags...)...)
}

func (k *kvorum) liveHeap(m *local.Member) float64 {
	executable, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", m.Pid()))
	check(k.t, err)
	if filepath.Base(executable) != "java" { // Nothing outside of the native executable can start a collection, so all its anonymous memory counts.
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", m.Pid()))
		check(k.t, err)
		return numberAfter(k.t, string(status), "RssAnon:") * 1024
	}
	run(k.t, filepath.Join(filepath.Dir(executable), "jcmd"), "-J-XX:TieredStopAtLevel=1", strconv.Itoa(m.Pid()), "GC.run")
	return numberAfter(k.t, get(k.t, m.Client+"/metrics"), "kvorum_heap_used_bytes ")
}

// etcdServer has only one type of backup, the snapshot. It keeps the newest two.
type etcdServer struct {
	t                *testing.T
	bin, destination string
	taken            int
}

func newEtcd(t *testing.T, bin string) *etcdServer {
	return &etcdServer{t: t, bin: bin, destination: t.TempDir()}
}

func (e *etcdServer) program() string { return filepath.Join(e.bin, "etcd") }
func (e *etcdServer) flags() []string { return []string{"--enable-pprof"} }
func (e *etcdServer) newest() string  { return filepath.Join(e.destination, strconv.Itoa(e.taken%2)) }

func (e *etcdServer) backupSize() (total float64) {
	eachFile(e.t, e.newest(), func(_ string, size float64) { total += size })
	return total
}

func (e *etcdServer) backUp(c *local.Cluster, _ string) {
	e.taken++
	client := connect(e.t, c)
	defer client.Close()
	snapshot, err := client.SnapshotWithVersion(context.Background())
	check(e.t, err)
	defer snapshot.Snapshot.Close()
	file, err := os.Create(e.newest())
	check(e.t, err)
	defer file.Close()
	_, err = io.Copy(file, snapshot.Snapshot)
	check(e.t, err)
}

func (e *etcdServer) restore(memberFlags ...string) {
	run(e.t, filepath.Join(e.bin, "etcdutl"), append([]string{"snapshot", "restore", e.newest()}, memberFlags...)...)
}

func (e *etcdServer) liveHeap(m *local.Member) float64 {
	get(e.t, m.Client+"/debug/pprof/heap?gc=1")
	return numberAfter(e.t, get(e.t, m.Client+"/metrics"), "go_memstats_heap_alloc_bytes ")
}
