package measure

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"kvorum.io/e2e/bench/report"
	"kvorum.io/e2e/harness/suite"
)

// loadLimit bounds a load whose server hangs.
const loadLimit = 2 * time.Hour

// A Load is a number of workers that each make one call after the other. Without Count and For, it runs until it is stopped.
type Load struct {
	Workers int
	Count   int
	For     time.Duration
	// Interval is the time between the calls of all workers together. Latency then counts from the time at which a call was due, so
	// that a stalled server cannot hide by slowing the load (coordinated omission).
	Interval time.Duration
	// Pause is the mean of a random wait before each call, which keeps the workers out of step. It is no part of the latency.
	Pause time.Duration
	// Tolerant counts failed calls. Otherwise the first one ends the benchmark, because quick failures would pass for throughput.
	Tolerant bool
}

// A Call is the context of one call of a load.
type Call struct {
	context.Context
	Worker, Number int
	Due            time.Time
}

// A Result summarizes the operations of a load.
type Result struct {
	Ops, Failed int
	Took        time.Duration
	// Millis has the percentiles 50, 90, 99, 99.9 and 100 of the latency.
	Millis     map[float64]float64
	MeanMillis float64
	// LongestGap is the longest time between two operations that succeeded.
	LongestGap time.Duration
}

// Rate is the number of operations in a second.
func (r Result) Rate() float64 { return float64(r.Ops) / r.Took.Seconds() }

// Latencies collects the durations of operations from any goroutine. Its zero value is ready for use.
type Latencies struct {
	mutex      sync.Mutex
	millis     []float64
	last       time.Time
	longestGap time.Duration
}

// Add records operations that have just ended.
func (l *Latencies) Add(latencies ...time.Duration) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	now := time.Now()
	if len(l.millis) > 0 {
		l.longestGap = max(l.longestGap, now.Sub(l.last))
	}
	l.last = now
	for _, latency := range latencies {
		l.millis = append(l.millis, latency.Seconds()*1000)
	}
}

// Result summarizes the operations so far, which took the given time together.
func (l *Latencies) Result(took time.Duration) Result {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	slices.Sort(l.millis)
	result := Result{Ops: len(l.millis), Took: took, Millis: map[float64]float64{}, LongestGap: l.longestGap}
	for _, millis := range l.millis {
		result.MeanMillis += millis / float64(len(l.millis))
	}
	for _, percent := range []float64{50, 90, 99, 99.9, 100} {
		result.Millis[percent] = report.Percentile(l.millis, percent)
	}
	return result
}

// Running is a load that has begun.
type Running struct {
	ctx       context.Context
	stop      context.CancelFunc
	began     time.Time
	workers   sync.WaitGroup
	latencies Latencies
	failed    atomic.Int64
}

// Run runs a load to its end.
func (s *Session) Run(load Load, call func(Call) error) Result { return s.Begin(load, call).Wait() }

// Begin starts a load in the background. It ends at the latest with the scope.
func (s *Session) Begin(load Load, call func(Call) error) *Running {
	ctx, fail := context.WithCancelCause(s.Limited(loadLimit))
	// Stopping lets the calls in flight finish.
	open, stop := context.WithCancel(ctx)
	r := &Running{ctx: ctx, stop: stop, began: time.Now()}
	s.Defer(func() { fail(nil); r.workers.Wait() })
	var next atomic.Int64
	for worker := range load.Workers {
		r.workers.Go(func() {
			for {
				c := Call{ctx, worker, int(next.Add(1)) - 1, time.Now()}
				if load.Interval > 0 {
					c.Due = r.began.Add(time.Duration(c.Number) * load.Interval)
				} else if load.Pause > 0 {
					c.Due = c.Due.Add(rand.N(2 * load.Pause))
				}
				if load.Count > 0 && c.Number >= load.Count || load.For > 0 && c.Due.Sub(r.began) >= load.For || suite.Pause(open, time.Until(c.Due)) != nil {
					return
				}
				if load.Pause > 0 {
					c.Due = time.Now()
				}
				if err := call(c); err == nil {
					r.latencies.Add(time.Since(c.Due))
				} else if r.failed.Add(1); !load.Tolerant {
					fail(err)
				}
			}
		})
	}
	return r
}

// Wait returns when the load has ended by itself.
func (r *Running) Wait() Result {
	r.workers.Wait()
	Check(context.Cause(r.ctx))
	result := r.latencies.Result(time.Since(r.began))
	result.Failed = int(r.failed.Load())
	return result
}

// Stop ends the load after the calls that are in flight.
func (r *Running) Stop() Result {
	r.stop()
	return r.Wait()
}
