package main

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"golang.org/x/sync/errgroup"

	"kvorum.io/e2e/local"
)

const (
	registrars       = 64
	changesPerSecond = 50
	removalLimit     = 5 * time.Minute
	leaderLimit      = time.Minute
)

type step struct {
	name string
	run  func(*run, context.Context) error
}

var steps = []step{{"renew", (*run).renewOnly}, {"change", (*run).change}, {"die", (*run).die}, {"failover", (*run).failOver}}

func stepNames() (names []string) {
	for _, s := range steps {
		names = append(names, s.name)
	}
	return names
}

// A run is one turn of one server.
type run struct {
	options
	cluster  *local.Cluster
	began    time.Time
	all      []instance
	clients  []*connection
	renewals atomic.Int64
	delays   samples
	figures  []figure
	// observed is the member whose watch reports the removals. It is never killed.
	observed *local.Member
}

func (r *run) now() time.Duration { return time.Since(r.began) }

func (r *run) note(name string, value float64) { r.figures = append(r.figures, figure{name, value}) }

func measure(ctx context.Context, s server, o options) ([]figure, error) {
	dir, err := os.MkdirTemp("", "registry")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	cluster, err := local.New(s.program, dir, 3, s.flags...)
	if err != nil {
		return nil, err
	}
	if err := cluster.StartAll(local.StartLimit); err != nil {
		return nil, err
	}
	defer cluster.KillAll()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	r := &run{options: o, cluster: cluster, began: time.Now(), all: make([]instance, o.instances)}
	leader, err := cluster.Leader(leaderLimit)
	if err != nil {
		return nil, err
	}
	r.observed = cluster.Members[(slices.Index(cluster.Members, leader)+1)%len(cluster.Members)]
	go func() { fail(fmt.Errorf("the watch of all services has failed: %w", r.observe(ctx))) }()
	if err := r.register(ctx); err != nil {
		return r.figures, err
	}
	for _, s := range steps {
		if slices.Contains(o.steps, s.name) {
			if err := s.run(r, ctx); err != nil {
				return r.figures, fmt.Errorf("step %s: %w\n%s", s.name, err, r.observed.Tail())
			}
		}
	}
	err = r.checkRemovals()
	return r.figures, err
}

func (r *run) observe(ctx context.Context) error {
	conn, err := dial(r.observed.Client)
	if err != nil {
		return err
	}
	defer conn.Close()
	request := watchPrefix("services/")
	request.Filters = []pb.WatchCreateRequest_FilterType{pb.WatchCreateRequest_NOPUT}
	return follow(ctx, conn, []*pb.WatchCreateRequest{request}, func(event *mvccpb.Event) {
		var service, number int
		if _, err := fmt.Sscanf(string(event.Kv.Key), "services/service-%d/instance-%d", &service, &number); err == nil {
			r.all[number].removed.Store(int64(r.now()))
		}
	})
}

func (r *run) register(ctx context.Context) error {
	for number := range r.connections {
		r.clients = append(r.clients, &connection{run: r, number: number})
	}
	for number := range r.all {
		r.all[number].number = number
		r.clientOf(number).own = append(r.clientOf(number).own, &r.all[number])
	}
	began := r.now()
	group, registering := errgroup.WithContext(ctx)
	group.SetLimit(registrars)
	for number := range r.all {
		if number < r.connections {
			go r.clients[number].keep(ctx)
		}
		group.Go(func() error { return r.clientOf(number).register(registering, &r.all[number]) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	r.note("Registrations, /s", float64(r.instances)/(r.now()-began).Seconds())
	// The background work after the registrations is not part of the next step.
	return pause(ctx, 2*ttl)
}

func (r *run) clientOf(instance int) *connection { return r.clients[instance%r.connections] }

// cores returns the CPU time that all members use in a second of the work.
func (r *run) cores(work func() error) (float64, error) {
	used := func() (sum time.Duration) {
		for _, m := range r.cluster.Members {
			// A member that has exited fails the run through its clients.
			own, _ := m.CPUTime()
			sum += own
		}
		return sum
	}
	began, before := r.now(), used()
	err := work()
	return float64(used()-before) / float64(r.now()-began), err
}

func (r *run) renewOnly(ctx context.Context) error {
	before := r.renewals.Load()
	cores, err := r.cores(func() error { return pause(ctx, r.phase) })
	r.note("Renewals, /s", float64(r.renewals.Load()-before)/r.phase.Seconds())
	r.note("  CPU of all members, cores", cores)
	var memory float64
	for _, m := range r.cluster.Members {
		own, failure := m.AnonymousMiB()
		if failure != nil {
			return failure
		}
		memory += own
	}
	r.note("  anonymous memory of all members, MiB", memory)
	return err
}

// change counts each delay from the time at which its change was due.
func (r *run) change(ctx context.Context) error {
	random := rand.New(rand.NewPCG(1, 1))
	cores, err := r.cores(func() error {
		var group errgroup.Group
		for due, end := r.now(), r.now()+r.phase; due < end && pause(ctx, due-r.now()) == nil; due += time.Second / changesPerSecond {
			number := random.IntN(r.instances)
			group.Go(func() error { return r.clientOf(number).put(ctx, &r.all[number], due) })
		}
		return group.Wait()
	})
	if err != nil {
		return err
	}
	err = pause(ctx, time.Second)
	r.note("Until a watcher sees a change, median, ms", r.delays.milliseconds(0.5))
	r.note("  p99, ms", r.delays.milliseconds(0.99))
	r.note("  CPU of all members with these changes, cores", cores)
	return err
}

// stop ends the renewals of every third instance, beginning with the given one.
func (r *run) stop(first int) (dead []*instance) {
	for number := first; number < len(r.all); number += 3 {
		if r.all[number].removed.Load() == 0 {
			r.all[number].alive.Store(false)
			dead = append(dead, &r.all[number])
		}
	}
	return dead
}

// awaitRemovals returns the time of the last removal.
func (r *run) awaitRemovals(ctx context.Context, dead []*instance) (last time.Duration, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, removalLimit, fmt.Errorf("dead instances remain after %s", removalLimit))
	defer cancel()
	for _, i := range dead {
		for i.removed.Load() == 0 {
			if err := pause(ctx, 50*time.Millisecond); err != nil {
				return 0, err
			}
		}
		last = max(last, time.Duration(i.removed.Load()))
	}
	return last, nil
}

func (r *run) die(ctx context.Context) error {
	dead := r.stop(0)
	if _, err := r.awaitRemovals(ctx, dead); err != nil {
		return err
	}
	var latest time.Duration
	for _, i := range dead {
		latest = max(latest, time.Duration(i.removed.Load()-i.confirmed.Load())-ttl)
	}
	r.note("A third die: the latest removal is late by, s", latest.Seconds())
	return nil
}

// failOver lets another third die together with the leader, so that the next leader gives all of them the same deadline.
func (r *run) failOver(ctx context.Context) error {
	leader, err := r.cluster.Leader(leaderLimit)
	if err != nil {
		return err
	}
	if leader == r.observed {
		return fmt.Errorf("an election has made %s the leader", leader.Name)
	}
	dead := r.stop(1)
	killed := r.now()
	leader.Kill()
	last, err := r.awaitRemovals(ctx, dead)
	if err != nil {
		return err
	}
	r.note("A third die with the leader: the last outlives the TTL by, s", (last - killed - ttl).Seconds())
	return pause(ctx, renewalInterval)
}

func (r *run) checkRemovals() error {
	var alive, early int
	for number := range r.all {
		i := &r.all[number]
		if removed := i.removed.Load(); removed != 0 {
			if i.alive.Load() {
				alive++
			}
			if time.Duration(removed-i.promised.Load()) < ttl {
				early++
			}
		}
	}
	r.note("Live leases that expired", float64(alive))
	if early > 0 {
		return fmt.Errorf("%d instances were removed less than a TTL after a confirmed renewal", early)
	}
	return nil
}

type samples struct {
	mutex  sync.Mutex
	values []float64
}

func (s *samples) add(value time.Duration) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.values = append(s.values, value.Seconds()*1000)
}

func (s *samples) milliseconds(share float64) float64 {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return quantile(s.values, share)
}

func quantile(values []float64, share float64) float64 {
	if len(values) == 0 {
		return math.NaN()
	}
	return slices.Sorted(slices.Values(values))[int(share*float64(len(values)))]
}
