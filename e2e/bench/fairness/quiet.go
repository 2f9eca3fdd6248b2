package fairness

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/bench/report"
	"kvorum.io/e2e/harness/suite"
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

var floodLabels = map[string]string{"lists": "Large lists", "puts": "Large puts", "watches": "Watches from an old revision", "resets": "Cancelled calls"}

// A sample is what the quiet client saw during one phase.
type sample struct {
	// p99 is in milliseconds, and in the order of putAndGet.
	p99                [2]float64
	failed, leasesLost int
}

// Floods is the command that compares a quiet client's latency under floods with its idle latency.
func Floods(flags *flag.FlagSet) func(*measure.Session) {
	kinds := measure.Choice(flags, "floods", "the floods", slices.Sorted(maps.Keys(floodLabels)), []string{"lists", "puts", "watches"})
	return command(flags, func(s *measure.Session, o options) {
		s.TakeTurns(func(server measure.Server) {
			c := start(s, o, withFairShares(server))
			c.prepare()
			// The warm-up leaves work for the disk and the compiler, which must not pass for idleness. The baseline is therefore the best of three phases.
			idle := c.measure()
			for range 2 {
				next := c.measure()
				idle = sample{[2]float64{min(idle.p99[0], next.p99[0]), min(idle.p99[1], next.p99[1])}, idle.failed + next.failed, idle.leasesLost + next.leasesLost}
			}
			c.note("No flood", idle)
			for _, kind := range *kinds {
				s.Scope(kind, func() { c.flood(kind, idle) })
			}
		})
	})
}

func (c client) note(name string, s sample) {
	for i, w := range putAndGet {
		c.Note(fmt.Sprintf("%s: %s p99, ms", name, strings.ToLower(w.name)), s.p99[i])
	}
	c.Note(name+": failed requests of the quiet client", float64(s.failed))
	c.Note(name+": leases lost", float64(s.leasesLost))
}

// prepare writes the keys that the floods read, and warms the server up.
func (c client) prepare() {
	value := make([]byte, listedValueBytes)
	c.Run(measure.Load{Workers: 1, Count: listedKeys}, func(call measure.Call) error {
		return suite.ErrorOf(c.kv.Put(call, &pb.PutRequest{Key: fmt.Appendf(nil, "%sdefault/%d", listedPrefix, call.Number), Value: value}))
	})
	for _, w := range putAndGet {
		c.drive(w, c.phase/2)
	}
}

// flood runs in a process of its own. That has the lowest priority, because it stands for a client on another machine.
func (c client) flood(kind string, idle sample) {
	command := exec.CommandContext(c.Limited(c.phase+time.Hour), "nice", "-n", "19", measure.Must(os.Executable()), FloodCommand, kind, c.address())
	command.Stderr = os.Stderr
	lines := bufio.NewScanner(measure.Must(command.StdoutPipe()))
	measure.Check(command.Start())
	c.Defer(func() { _ = command.Process.Kill() })
	measure.Require(lines.Scan(), "the flood did not start")
	c.probe(c.Period(rampUp))
	loaded := c.measure()
	measure.Check(command.Process.Signal(syscall.SIGTERM))
	lines.Scan()
	measure.Check(command.Wait())

	name, met := floodLabels[kind], loaded.failed+loaded.leasesLost == 0
	c.note(name, loaded)
	for i, w := range putAndGet {
		c.Note(fmt.Sprintf("%s: %s p99 / idle p99", name, strings.ToLower(w.name)), loaded.p99[i]/idle.p99[i])
		met = met && loaded.p99[i] <= slowdownMax*idle.p99[i]
	}
	c.Note(name+": the flood's throughput, MB/s", measure.NumberAfter(lines.Text(), "rate"))
	c.Note(name+": failed requests of the flood", measure.NumberAfter(lines.Text(), "failed"))
	if !met && !c.IsEtcd() && !report.IsOlder(c.Name) {
		c.Missed = append(c.Missed, fmt.Sprintf("%s: the quiet client of %s had failures, lost leases, or more than %d times its idle p99", name, c.Name, slowdownMax))
	}
}

// measure probes for one phase, while it keeps leases with the shortest possible TTL alive.
func (c client) measure() sample {
	var done atomic.Bool
	leases := c.Begin(measure.Load{Workers: leaseCount, Count: leaseCount, Tolerant: true}, func(call measure.Call) error { return c.keepAlive(call, &done) })
	s := c.probe(c.phase)
	done.Store(true)
	s.leasesLost = leases.Wait().Failed
	return s
}

// keepAlive renews a new lease as etcd's client does, and fails unless it lives until the end.
func (c client) keepAlive(ctx context.Context, done *atomic.Bool) error {
	ctx, cancel := context.WithTimeout(ctx, c.phase+3*quietTimeout)
	defer cancel()
	leases := pb.NewLeaseClient(c.connection)
	lease, err := leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: leaseSeconds})
	if err != nil {
		return err
	}
	stream, err := leases.LeaseKeepAlive(ctx)
	for ; err == nil; err = suite.Pause(ctx, leaseSeconds*time.Second/3) {
		last := done.Load()
		_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: lease.ID})
		if renewed, err := stream.Recv(); err != nil || renewed.TTL <= 0 {
			return fmt.Errorf("the lease is lost: %v", err)
		} else if last {
			return nil
		}
	}
	return err
}

// probe alternates a small put and a linearizable get, one at a time. The latency of a failed request counts too.
func (c client) probe(duration time.Duration) (s sample) {
	var latencies [2]measure.Latencies
	for end := time.Now().Add(duration); time.Now().Before(end); measure.Check(suite.Pause(c.Ctx, quietPause)) {
		for i, w := range putAndGet {
			ctx, cancel := context.WithTimeout(c.Ctx, quietTimeout)
			began := time.Now()
			if w.call(ctx, c.kv, 0) != nil {
				s.failed++
			}
			latencies[i].Add(time.Since(began))
			cancel()
		}
	}
	s.p99 = [2]float64{latencies[0].Result(duration).Millis[99], latencies[1].Result(duration).Millis[99]}
	return s
}
