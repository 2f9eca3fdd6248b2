package tenants

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"kvorum.io/e2e/harness/suite"
)

var (
	phase     = flag.Duration("phase", 5*time.Second, "benchmark: the duration of each idle and each loaded period")
	warmUp    = flag.Duration("warm-up", 30*time.Second, "benchmark: how long shop works at full speed first")
	ramp      = flag.Duration("ramp", time.Second, "benchmark: the unmeasured time before each period")
	bugWarmUp = flag.Duration("bug-warm-up", 5*time.Second, "benchmark: how long each bug runs unmeasured, for the JIT compiler")
	rate      = flag.Int("rate", 100, "benchmark: shop's gets per second, and its puts per second")
)

const (
	slowdownMax = 3
	// The faulty application stands for one on another machine, so it gets only spare CPU time.
	lowestPriority = 19
	measuredKey    = orderPrefix + "measured"
)

// latencies holds those of shop's gets, and those of its puts.
type latencies [2][]time.Duration

// BenchmarkShopLatency compares shop's latency beside each bug with its idle latency, on the member
// that buggy calls. One iteration is an idle period and a loaded period.
func BenchmarkShopLatency(b *testing.B) {
	scenarios, err := plan(*only, "0", *seed)
	must(b, err, "choose the scenarios")
	must(b, require(phase.Seconds()*float64(*rate) >= 100, "-phase and -rate must give at least 100 requests"), "measure a p99")
	c := startCluster(b)
	defer c.checkRunning(b)
	c.warmUp(b)
	for _, s := range scenarios {
		b.Run(s.name, func(b *testing.B) { s.benchmark(b, c) })
	}
}

func (c *cluster) warmUp(b *testing.B) {
	for end := time.Now().Add(*warmUp); ; {
		for _, m := range c.Members {
			shop, err := connect(b.Context(), m.Client, "shop")
			must(b, err, "log in as shop")
			err = suite.InParallel(parallelCalls, 1_000, func(int) error {
				return within(b.Context(), func(ctx context.Context) error {
					return putAndGet(ctx, shop, m, measuredKey, 256, 0, func(write) {})
				})
			})
			must(b, cmp.Or(err, shop.Close()), "warm up")
		}
		must(b, c.cleanUp(b.Context(), func(int64) {}), "compact")
		if time.Now().After(end) {
			return
		}
	}
}

func (s scenario) benchmark(b *testing.B, c *cluster) {
	members, err := c.fromLeader(s.target)
	must(b, err, "find the leader")
	shop, err := connect(b.Context(), members[0].Client, "shop", withoutReconnect())
	must(b, err, "log in as shop")
	defer shop.Close()
	var idle, loaded latencies
	var harm errorCounts
	defer func() {
		for _, line := range harm.list() {
			b.Errorf("harm: %s", line)
		}
	}()
	runBugs := func(into *latencies, duration time.Duration) {
		applications := launch(b, s.bugs, members, lowestPriority)
		for _, a := range applications {
			must(b, a.begin(), "start the bug")
		}
		into.measure(b.Context(), shop, duration, &harm)
		for _, a := range applications {
			must(b, a.stop(), "stop the bug")
			p := a.progress.Load()
			b.Logf("%s (leader: %t): %s", a.bug.name, s.target == 0, p)
			if p.Steps == 0 && (a.bug.stepsMin > 0 || len(p.Errors) == 0) {
				b.Errorf("%s made no step; use a quiet machine or a longer -phase", a.bug.name)
			}
		}
		must(b, c.cleanUp(b.Context(), func(int64) {}), "clean up after buggy")
	}
	var cycle time.Duration
	for _, bug := range s.bugs {
		cycle = max(cycle, bug.cycle)
	}
	if *bugWarmUp > 0 {
		runBugs(new(latencies), max(*bugWarmUp, cycle))
	}
	for b.Loop() {
		idle.measure(b.Context(), shop, *phase, &harm)
		runBugs(&loaded, max(*phase, cycle))
	}
	b.ReportMetric(0, "ns/op")
	for i, method := range []string{"get", "put"} {
		ratio := millis(loaded[i], 99) / millis(idle[i], 99)
		b.ReportMetric(ratio, method+"-p99/idle")
		// Go prints no metrics of a failed benchmark.
		fmt.Printf("%-20s %s: idle p50 %6.2f ms, p99 %6.2f ms; loaded p50 %6.2f ms, p99 %7.2f ms (%.1fx)\n", s.name, method,
			millis(idle[i], 50), millis(idle[i], 99), millis(loaded[i], 50), millis(loaded[i], 99), ratio)
		if ratio > slowdownMax {
			b.Errorf("the p99 of shop's %ss is more than %d times its idle p99", method, slowdownMax)
		}
	}
}

// measure adds one period. No request waits for an earlier one, so that a stall counts in full.
func (l *latencies) measure(ctx context.Context, shop *client, duration time.Duration, harm *errorCounts) {
	calls := [2]func(context.Context) error{
		func(ctx context.Context) error { return shop.get(ctx, measuredKey, 0) },
		func(ctx context.Context) error { return suite.ErrorOf(shop.put(ctx, measuredKey, 256, 0)) },
	}
	interval := time.Second / time.Duration(2**rate)
	took := make([]time.Duration, (*ramp+duration)/interval)
	var all sync.WaitGroup
	began := time.Now()
	for n := range took {
		time.Sleep(time.Until(began.Add(time.Duration(n) * interval)))
		all.Go(func() {
			sent := time.Now()
			if err := within(ctx, calls[n%2]); err != nil {
				harm.add(err)
			}
			took[n] = time.Since(sent)
		})
	}
	all.Wait()
	for n := int(*ramp / interval); n < len(took); n++ {
		l[n%2] = append(l[n%2], took[n])
	}
}

func millis(samples []time.Duration, percentile int) float64 {
	slices.Sort(samples)
	return samples[(len(samples)-1)*percentile/100].Seconds() * 1e3
}
