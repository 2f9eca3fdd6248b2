package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"kvorum.io/e2e/local"
)

const (
	costWorkers   = 100
	costKeys      = 10_000
	costRounds    = 9
	warmRequests  = 300_000
	warmPhasesMax = 4
	// The unit of the CPU times in /proc/PID/stat.
	clockTick = 10 * time.Millisecond
)

type workload struct {
	name string
	call func(ctx context.Context, kv pb.KVClient, n int64) error
}

var smallValue = make([]byte, 256)

func podKey(n int64) []byte { return fmt.Appendf(nil, "/registry/pods/default/pod-%d", n%costKeys) }

var workloads = [2]workload{
	{"put", func(ctx context.Context, kv pb.KVClient, n int64) error {
		_, err := kv.Put(ctx, &pb.PutRequest{Key: podKey(n), Value: smallValue})
		return err
	}},
	{"get", func(ctx context.Context, kv pb.KVClient, n int64) error {
		_, err := kv.Range(ctx, &pb.RangeRequest{Key: podKey(n)})
		return err
	}},
}

// drive runs a workload as fast as possible, and returns the number of requests.
func drive(ctx context.Context, kv pb.KVClient, w workload, duration time.Duration) (int64, error) {
	var count atomic.Int64
	failures := make([]error, costWorkers)
	end := time.Now().Add(duration)
	var all sync.WaitGroup
	for i := range costWorkers {
		all.Go(func() {
			for failures[i] == nil && time.Now().Before(end) {
				failures[i] = w.call(ctx, kv, count.Add(1))
			}
		})
	}
	all.Wait()
	for _, failure := range failures {
		if failure != nil {
			return 0, failure
		}
	}
	return count.Load(), nil
}

func cpuTime(cluster *local.Cluster) (time.Duration, error) {
	var sum time.Duration
	for _, member := range cluster.Members {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", member.Pid()))
		if err != nil {
			return 0, err
		}
		// The user and system times are the 12th and 13th fields after the program's name.
		for _, field := range strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))[11:13] {
			ticks, err := strconv.Atoi(field)
			if err != nil {
				return 0, err
			}
			sum += time.Duration(ticks) * clockTick
		}
	}
	return sum, nil
}

// build is one of the two servers that are compared.
type build struct {
	cluster       *local.Cluster
	kv            pb.KVClient
	rates, micros []float64
}

func (b *build) round(ctx context.Context, w workload) error {
	before, errBefore := cpuTime(b.cluster)
	began := time.Now()
	count, err := drive(ctx, b.kv, w, *phase/6)
	took := time.Since(began)
	after, errAfter := cpuTime(b.cluster)
	b.rates = append(b.rates, float64(count)/took.Seconds())
	b.micros = append(b.micros, float64((after-before).Microseconds())/float64(count))
	return errors.Join(errBefore, err, errAfter)
}

// warmUp runs a workload until the JIT compiler has had enough requests, or says that it has not.
func warmUp(ctx context.Context, kv pb.KVClient, w workload) error {
	var sum int64
	for phases := 0; sum < warmRequests; phases++ {
		if phases == warmPhasesMax {
			fmt.Printf("warning: only %d %ss in the warm-up; use a quiet machine or a longer -phase\n", sum, w.name)
			break
		}
		count, err := drive(ctx, kv, w, *phase)
		if err != nil {
			return err
		}
		sum += count
	}
	return nil
}

// compareCost lets two warm builds take turns, and prints the medians of their rounds.
func compareCost(ctx context.Context) error {
	var builds [2]build
	for i, program := range []string{*old, *server} {
		cluster, remove, err := start(program, "--quota-backend-bytes=8000000000")
		if err != nil {
			return err
		}
		defer remove()
		connection, err := connect(quietSource, addressOf(cluster))
		if err != nil {
			return err
		}
		defer connection.Close()
		builds[i] = build{cluster: cluster, kv: pb.NewKVClient(connection)}
		for _, w := range workloads {
			if err := warmUp(ctx, builds[i].kv, w); err != nil {
				return err
			}
		}
	}
	for _, w := range workloads {
		a, b := builds[0], builds[1]
		for round := range costRounds {
			first, second := &a, &b
			if round%2 == 1 {
				first, second = second, first
			}
			if err := errors.Join(first.round(ctx, w), second.round(ctx, w)); err != nil {
				return err
			}
		}
		fmt.Printf("%s: requests/s %s; server CPU per request (µs) %s\n", w.name, change(a.rates, b.rates), change(a.micros, b.micros))
	}
	return nil
}

func change(before, after []float64) string {
	slices.Sort(before)
	slices.Sort(after)
	a, b := before[len(before)/2], after[len(after)/2]
	return fmt.Sprintf("%.1f old, %.1f new (%+.1f %%)", a, b, 100*(b/a-1))
}
