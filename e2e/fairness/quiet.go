package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

const (
	quietSource  = "127.0.0.1"
	quietPause   = 4 * time.Millisecond
	quietTimeout = 10 * time.Second
	leaseCount   = 10
	leaseSeconds = 2
	slowdownMax  = 3
	// A flood may begin with a burst, which is not measured.
	rampUp = time.Second
)

// sample is what the quiet client saw during one phase.
type sample struct {
	put, get           time.Duration // p99
	failed, leasesLost int
}

func compareFairness(ctx context.Context) error {
	fmt.Printf("%-7s %-8s %19s %19s %7s %12s  %s\n", "server", "flood", "put p99", "get p99", "failed", "leases lost", "flood's rate")
	met, err := runFloods(ctx, "kvorum", *server, strings.Fields(*flags)...)
	if err == nil && *etcd != "" {
		_, err = runFloods(ctx, "etcd", *etcd)
	}
	if err == nil && !met {
		return fmt.Errorf("Kvorum's quiet client had failures, lost leases, or more than %d times its idle p99", slowdownMax)
	}
	return err
}

// runFloods prints one server's rows, and tells whether it met the goal.
func runFloods(ctx context.Context, name, program string, extra ...string) (bool, error) {
	cluster, remove, err := start(program, append(extra, "--quota-backend-bytes=8000000000")...)
	if err != nil {
		return false, err
	}
	defer remove()
	connection, err := connect(quietSource, addressOf(cluster))
	if err != nil {
		return false, err
	}
	defer connection.Close()
	if err := prepare(ctx, pb.NewKVClient(connection)); err != nil {
		return false, err
	}
	// The warm-up leaves work for the disk and the compiler, which must not pass for idleness. The
	// baseline is therefore the best of three phases.
	idle := sample{put: quietTimeout, get: quietTimeout}
	for range 3 {
		s, err := measure(ctx, connection)
		if err != nil {
			return false, err
		}
		idle = sample{min(idle.put, s.put), min(idle.get, s.get), idle.failed + s.failed, idle.leasesLost + s.leasesLost}
	}
	printRow(name, "none", idle, idle, "")
	met := true
	for kind := range strings.SplitSeq(*kinds, ",") {
		loaded, rate, err := measureDuring(ctx, connection, kind+"@"+addressOf(cluster))
		if err != nil {
			return false, fmt.Errorf("%s on %s: %w", kind, name, err)
		}
		printRow(name, kind, loaded, idle, rate)
		met = met && loaded.failed+loaded.leasesLost == 0 && loaded.put <= slowdownMax*idle.put && loaded.get <= slowdownMax*idle.get
	}
	return met, nil
}

func printRow(name, kind string, s, idle sample, rate string) {
	cell := func(p99, base time.Duration) string {
		return fmt.Sprintf("%.2f ms (%.1fx)", p99.Seconds()*1e3, float64(p99)/float64(base))
	}
	fmt.Printf("%-7s %-8s %19s %19s %7d %12d  %s\n", name, kind, cell(s.put, idle.put), cell(s.get, idle.get), s.failed, s.leasesLost, rate)
}

// prepare writes the keys that the floods read, and warms the server up.
func prepare(ctx context.Context, kv pb.KVClient) error {
	value := make([]byte, listedValueBytes)
	for i := range listedKeys {
		if _, err := kv.Put(ctx, &pb.PutRequest{Key: fmt.Appendf(nil, "%sdefault/%d", listedPrefix, i), Value: value}); err != nil {
			return err
		}
	}
	for _, w := range workloads {
		if _, err := drive(ctx, kv, w, *phase/2); err != nil {
			return err
		}
	}
	return nil
}

// measureDuring runs the flood in a process of its own. That has the lowest priority, because it
// stands for a client on another machine.
func measureDuring(ctx context.Context, connection *grpc.ClientConn, target string) (sample, string, error) {
	self, err := os.Executable()
	if err != nil {
		return sample{}, "", err
	}
	command := exec.CommandContext(ctx, "nice", "-n", "19", self, "-flood", target)
	command.Stderr = os.Stderr
	out, err := command.StdoutPipe()
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		return sample{}, "", err
	}
	lines := bufio.NewScanner(out)
	if !lines.Scan() {
		return sample{}, "", errors.Join(errors.New("the flood did not start"), command.Wait())
	}
	_, err = probe(ctx, pb.NewKVClient(connection), rampUp)
	var loaded sample
	if err == nil {
		loaded, err = measure(ctx, connection)
	}
	_ = command.Process.Signal(syscall.SIGTERM)
	lines.Scan()
	return loaded, lines.Text(), errors.Join(err, command.Wait())
}

// measure probes for one phase, while it keeps leases with the shortest possible TTL alive.
func measure(ctx context.Context, connection *grpc.ClientConn) (sample, error) {
	leases := pb.NewLeaseClient(connection)
	var done atomic.Bool
	var lost atomic.Int64
	var all sync.WaitGroup
	for range leaseCount {
		all.Go(func() {
			if !keepAlive(ctx, leases, &done) {
				lost.Add(1)
			}
		})
	}
	s, err := probe(ctx, pb.NewKVClient(connection), *phase)
	done.Store(true)
	all.Wait()
	s.leasesLost = int(lost.Load())
	return s, err
}

// keepAlive renews a new lease as etcd's client does, and tells whether it lived until the end.
func keepAlive(ctx context.Context, leases pb.LeaseClient, done *atomic.Bool) bool {
	ctx, cancel := context.WithTimeout(ctx, *phase+3*quietTimeout)
	defer cancel()
	lease, err := leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: leaseSeconds})
	if err != nil {
		return false
	}
	stream, err := leases.LeaseKeepAlive(ctx)
	for err == nil {
		last := done.Load()
		_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: lease.ID})
		renewed, err := stream.Recv()
		if alive := err == nil && renewed.TTL > 0; last || !alive {
			return alive
		}
		time.Sleep(leaseSeconds * time.Second / 3)
	}
	return false
}

// probe alternates a small put and a linearizable get, one at a time.
func probe(ctx context.Context, kv pb.KVClient, duration time.Duration) (sample, error) {
	var s sample
	var latencies [2][]time.Duration
	for end := time.Now().Add(duration); time.Now().Before(end) && ctx.Err() == nil; time.Sleep(quietPause) {
		for i, w := range workloads {
			call, cancel := context.WithTimeout(ctx, quietTimeout)
			began := time.Now()
			if w.call(call, kv, 0) != nil {
				s.failed++
			}
			latencies[i] = append(latencies[i], time.Since(began))
			cancel()
		}
	}
	if ctx.Err() != nil {
		return s, ctx.Err()
	}
	s.put, s.get = p99(latencies[0]), p99(latencies[1])
	return s, nil
}

func p99(latencies []time.Duration) time.Duration {
	slices.Sort(latencies)
	return latencies[len(latencies)*99/100]
}
