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
	warmRequests  = 300_000
	warmPhasesMax = 4
	// The unit of the CPU times in /proc/PID/stat.
	clockTick = 10 * time.Millisecond
)

type workload struct {
	name    string
	workers int
	call    func(ctx context.Context, kv pb.KVClient, n int64) error
}

var smallValue = make([]byte, 256)

func podKey(n int64) []byte { return fmt.Appendf(nil, "/registry/pods/default/pod-%d", n%costKeys) }

var workloads = [2]workload{
	{"put", costWorkers, func(ctx context.Context, kv pb.KVClient, n int64) error {
		_, err := kv.Put(ctx, &pb.PutRequest{Key: podKey(n), Value: smallValue})
		return err
	}},
	{"get", costWorkers, func(ctx context.Context, kv pb.KVClient, n int64) error {
		_, err := kv.Range(ctx, &pb.RangeRequest{Key: podKey(n)})
		return err
	}},
}

// drive runs a workload as fast as possible, and returns the number of requests.
func drive(ctx context.Context, kv pb.KVClient, w workload, duration time.Duration) (int64, error) {
	var count atomic.Int64
	failures := make([]error, w.workers)
	end := time.Now().Add(duration)
	var all sync.WaitGroup
	for i := range w.workers {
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
	name          string
	cluster       *local.Cluster
	kv            pb.KVClient
	rates, micros []float64
}

func (b *build) round(ctx context.Context, w workload, duration time.Duration) error {
	before, errBefore := cpuTime(b.cluster)
	began := time.Now()
	count, err := drive(ctx, b.kv, w, duration)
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
		builds[i] = build{name: []string{"old", "new"}[i], cluster: cluster, kv: pb.NewKVClient(connection)}
		for _, w := range workloads {
			if err := warmUp(ctx, builds[i].kv, w); err != nil {
				return err
			}
		}
	}
	for _, w := range workloads {
		if _, err := alternate(ctx, builds[0], builds[1], w, *phase/6); err != nil {
			return err
		}
	}
	return nil
}

// alternate lets two builds take turns and prints the result. It returns b's throughput relative to a's.
func alternate(ctx context.Context, a, b build, w workload, duration time.Duration) (float64, error) {
	first, second := &a, &b
	for range *rounds {
		if err := errors.Join(first.round(ctx, w, duration), second.round(ctx, w, duration)); err != nil {
			return 0, err
		}
		first, second = second, first
	}
	// The speed of a machine drifts, so each round is compared with its neighbour.
	change := func(measure string, before, after []float64) float64 {
		var ratios []float64
		for i := range before {
			ratios = append(ratios, after[i]/before[i])
		}
		percent := func(n int) float64 { return 100 * (quartile(ratios, n) - 1) }
		fmt.Printf("%s: %s %.1f %s, %.1f %s (%+.1f %%; quartiles %+.1f and %+.1f %%)\n",
			w.name, measure, quartile(before, 2), a.name, quartile(after, 2), b.name, percent(2), percent(1), percent(3))
		return quartile(ratios, 2)
	}
	change("server CPU per request (µs)", a.micros, b.micros)
	return change("requests/s", a.rates, b.rates), nil
}

func quartile(values []float64, n int) float64 {
	return slices.Sorted(slices.Values(values))[len(values)*n/4]
}
