package space

import (
	"context"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"kvorum.io/e2e/harness/local"
)

const (
	minimumMiB      = 256
	largeValues     = 50
	largeValueBytes = 1_000_000
	loadTime        = 40 * time.Second
)

// A server reads its memory limit when it starts, so it must be in the cgroup before that.
const inCgroup = `#!/bin/sh
echo $$ >"$TEST_CGROUP/cgroup.procs" && exec "$TEST_SERVER" "$@"
`

func TestLoadDoesNotKillAMemberWithTheMinimumOfMemory(t *testing.T) {
	r := startWithMinimumOfMemory(t)
	_, err := r.write(load{prefix: "large/", valueBytes: largeValueBytes, perTxn: 1, clients: 2}, largeValues)
	r.must(err, "write large values")
	all, err := r.client.Get(r.ctx, "large/", clientv3.WithPrefix())
	r.must(err, "read 50 MB while the heap is free")
	if len(all.Kvs) != largeValues {
		t.Fatalf("the range has %d keys", len(all.Kvs))
	}

	r.fillKeyIndex()
	r.loadInAllWays()

	_, err = r.client.Get(r.ctx, "large/", clientv3.WithPrefix())
	if status.Code(err) != codes.ResourceExhausted || !strings.Contains(err.Error(), "kvorum: response is too large") {
		t.Errorf("a read of 50 MB beside a full key index ended with %v", err)
	}
	r.await("a page of 4 MB is served", func() bool {
		_, err := r.client.Get(r.ctx, "large/", clientv3.WithPrefix(), clientv3.WithLimit(4))
		return err == nil
	})
}

// startWithMinimumOfMemory keeps the data on a disk, because the pages of a tmpfs would count against the limit.
func startWithMinimumOfMemory(t *testing.T) *rig {
	dir := t.TempDir()
	cluster, err := local.New(filepath.Join(dir, "in-cgroup"), dir, 1, "--election-timeout=20000")
	ctx, cancel := context.WithTimeout(context.Background(), testLimit)
	t.Cleanup(cancel)
	r := &rig{T: t, ctx: ctx, cluster: cluster}
	r.must(err, "prepare the member")
	r.must(os.WriteFile(cluster.Program, []byte(inCgroup), 0o700), "write the launcher")

	own, err := os.ReadFile("/proc/self/cgroup")
	r.must(err, "find the cgroup")
	parent, limit := "/sys/fs/cgroup", "memory.max"
	if v1 := regexp.MustCompile(`(?m)^\d+:memory:(.*)$`).FindSubmatch(own); v1 != nil {
		parent, limit = "/sys/fs/cgroup/memory"+string(v1[1]), "memory.limit_in_bytes"
	}
	group, err := os.MkdirTemp(parent, "kvorum-test-")
	r.must(err, "create a cgroup (this needs root)")
	m := cluster.Members[0]
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the log ends with:\n%s", m.Tail())
		}
		m.Kill()
		r.must(os.Remove(group), "remove the cgroup")
	})
	r.must(os.WriteFile(filepath.Join(group, limit), []byte(strconv.Itoa(minimumMiB*mib)), 0), "limit the memory")
	// The options of other tests would turn off the optimizing compiler, which needs memory too.
	cluster.Env = []string{"TEST_CGROUP=" + group, "TEST_SERVER=" + *server, "KVORUM_JVM_OPTIONS="}
	r.must(cluster.StartAll(startLimit), "start")
	r.connectTo(m)
	return r
}

// fillKeyIndex writes keys up to the memory quota, and then frees enough of it for puts of existing keys.
func (r *rig) fillKeyIndex() {
	padding := strings.Repeat("k", 200)
	var err error
	for keys := 0; err == nil; {
		var puts []clientv3.Op
		for ; len(puts) < 128; keys++ {
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("small/%07d/%s", keys, padding), "v"))
		}
		err = r.commit(puts)
	}
	r.mustContain(err.Error(), "kvorum: memory quota exceeded")
	_, err = r.client.Delete(r.ctx, "small/000", clientv3.WithPrefix())
	r.must(err, "delete 10,000 keys")
	// A compaction keeps the deletions of its own revision.
	_, err = r.client.Delete(r.ctx, "small/002", clientv3.WithRange("small/0020001"))
	r.must(err, "delete one more key")
	r.must(r.compact(), "compact")
	_, err = r.client.Put(r.ctx, "hot", "v")
	r.must(err, "write below the memory quota")
}

// loadInAllWays fails if the member ends, or if one of the small kinds of load never succeeds.
func (r *rig) loadInAllWays() {
	m := r.cluster.Members[0]
	first, err := r.client.Get(r.ctx, "any")
	r.must(err, "read the revision")
	ctx, cancel := context.WithTimeout(r.ctx, loadTime)
	defer cancel()
	value := strings.Repeat("v", largeValueBytes)
	large := func(values int) clientv3.Op {
		return clientv3.OpGet("large/", clientv3.WithPrefix(), clientv3.WithLimit(int64(values)))
	}
	do := func(op clientv3.Op) func(*clientv3.Client, int) error {
		return func(client *clientv3.Client, _ int) error {
			_, err := client.Do(ctx, op)
			return err
		}
	}
	kinds := []struct {
		name        string
		clients     int
		mustSucceed bool
		request     func(client *clientv3.Client, round int) error
	}{
		{"gets", 4, true, do(clientv3.OpGet("any"))},
		{"lists of 2 MB", 16, true, do(large(2))},
		{"lists of 6 MB", 2, true, do(large(6))},
		{"large puts", 8, true, do(clientv3.OpPut("hot", value))},
		{"ranges of up to 50 MB", 3, false, func(client *clientv3.Client, round int) error {
			return do(large(largeValues>>(round%4)))(client, round)
		}},
		{"transactions that read up to 30 MB", 8, false, func(client *clientv3.Client, round int) error {
			return do(clientv3.OpTxn(nil, []clientv3.Op{large(30 >> (round % 4))}, nil))(client, round)
		}},
		{"writes that read 15 MB", 2, false, do(clientv3.OpTxn(nil, []clientv3.Op{clientv3.OpPut("written", "v"), large(15)}, nil))},
		{"sorted ranges", 2, false, do(clientv3.OpGet("small/001", clientv3.WithPrefix(), clientv3.WithSort(clientv3.SortByModRevision, clientv3.SortDescend)))},
		{"watches of the history", 16, true, func(client *clientv3.Client, round int) error {
			watching, stop := context.WithCancel(ctx)
			defer stop()
			from := first.Header.Revision + 1 + int64(round%10)
			if response := <-client.Watch(watching, "hot", clientv3.WithRev(from), clientv3.WithPrevKV()); len(response.Events) == 0 {
				return fmt.Errorf("the watch ended: %v", response.Err())
			}
			return nil
		}},
		{"gateway ranges of 4 MB", 4, false, func(*clientv3.Client, int) error {
			return post(ctx, m.Client+"/v3/kv/range", `{"key":"bGFyZ2Uv","range_end":"bGFyZ2Uw","limit":4}`)
		}},
	}
	var clients sync.WaitGroup
	succeeded := make([]atomic.Int64, len(kinds))
	for i, kind := range kinds {
		for range kind.clients {
			client := r.clientOf(m)
			clients.Go(func() {
				for round := 0; ctx.Err() == nil; round++ {
					if kind.request(client, round) == nil {
						succeeded[i].Add(1)
					}
					time.Sleep(20 * time.Millisecond)
				}
			})
		}
	}
	mostMiB := 0.0
	for ; ctx.Err() == nil && m.Running(); time.Sleep(20 * time.Millisecond) {
		mostMiB = math.Max(mostMiB, anonymousMiB(m.Pid()))
	}
	cancel()
	clients.Wait()
	r.Logf("the member had at most %.0f MiB of anonymous memory", mostMiB)
	if !m.Running() {
		r.Fatalf("the member ended under load: %v", m.State())
	}
	for i, kind := range kinds {
		r.Logf("%d %s succeeded", succeeded[i].Load(), kind.name)
		if kind.mustSucceed && succeeded[i].Load() == 0 {
			r.Errorf("none of the %s succeeded", kind.name)
		}
	}
}

func post(ctx context.Context, url, body string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if _, err = io.Copy(io.Discard, response.Body); err == nil && response.StatusCode != http.StatusOK {
		return fmt.Errorf("status %d", response.StatusCode)
	}
	return err
}

var anonymousField = regexp.MustCompile(`RssAnon:\s*(\d+)`)

// anonymousMiB returns 0 for a process that has ended.
func anonymousMiB(pid int) float64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	found := anonymousField.FindSubmatch(text)
	if found == nil {
		return 0
	}
	kibibytes, _ := strconv.ParseFloat(string(found[1]), 64)
	return kibibytes / 1024
}
