// Package registry measures three members as a service registry. It fails if Kvorum removes an instance before its TTL has passed.
package registry

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/bench/report"
	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

const (
	// limit bounds one turn of one server.
	limit            = 20 * time.Minute
	removalLimit     = 5 * time.Minute
	registrars       = 64
	changesPerSecond = 50

	defaultConnections = 500
	defaultServices    = 5
	defaultPhase       = 30 * time.Second
)

type options struct {
	instances, connections, services int
	sidecars                         bool
	phase                            time.Duration
	// prefix begins the label of each figure.
	prefix string
}

// A run is one turn of one server.
type run struct {
	options
	cluster  measure.Cluster
	ctx      context.Context
	began    time.Time
	all      []instance
	clients  []*connection
	renewals atomic.Int64
	delays   measure.Latencies
	// observed is the member whose watch reports the removals. It is never killed.
	observed *local.Member
}

var (
	stepNames = []string{"renew", "change", "die", "failover"}
	steps     = []func(*run){(*run).renewOnly, (*run).change, (*run).die, (*run).failOver}
)

// Command gives each server a new cluster in each round.
func Command(flags *flag.FlagSet) func(*measure.Session) {
	var o options
	chosen := measure.Choice(flags, "steps", "the steps after the registration", stepNames, stepNames)
	flags.IntVar(&o.instances, "instances", 30_000, "the number of instances, each with its own lease")
	flags.IntVar(&o.connections, "connections", defaultConnections, "the number of connections that share the instances")
	flags.IntVar(&o.services, "services", defaultServices, "the number of services that each connection watches")
	flags.BoolVar(&o.sidecars, "sidecars", false, "give each instance its own connection, on which it also watches its entry, as an agent does")
	flags.DurationVar(&o.phase, "phase", defaultPhase, "how long the steps renew and change measure")
	return func(s *measure.Session) {
		measure.Require(o.connections > 0 && o.instances >= instancesPerService && (o.sidecars || o.instances >= o.connections) && o.phase > 0,
			"there must be at least %d -instances, one for each of the -connections, and a -phase above 0", instancesPerService)
		s.TakeTurns(func(server measure.Server) { o.turn(s, server, *chosen) })
	}
}

// NoteWatchDelay runs only the step change on one server.
func NoteWatchDelay(s *measure.Session, server measure.Server, instances int) {
	options{instances: instances, connections: defaultConnections, services: defaultServices, phase: defaultPhase}.turn(s, server, []string{"change"})
}

func (o options) turn(s *measure.Session, server measure.Server, chosen []string) {
	o.prefix = fmt.Sprintf("A registry of %s instances: ", report.Number(float64(o.instances)))
	o.instances, o.connections, o.phase = max(s.Size(o.instances), instancesPerService), s.Size(o.connections), s.Period(o.phase)
	if o.sidecars {
		o.connections = o.instances
	}
	r := &run{options: o, cluster: s.StartCluster(server, 3, ""), began: time.Now(), all: make([]instance, o.instances)}
	if err := s.Try(func() { r.measure(chosen) }); err != nil {
		// That the other servers are overloaded is a result too.
		measure.Check(s.Ctx.Err())
		measure.Require(server.IsEtcd() || report.IsOlder(server.Name), "%w\n%s", err, r.cluster.Members[0].Tail())
		fmt.Fprintf(os.Stderr, "bench: %s: %v\n", server.Name, err)
	}
}

func (r *run) note(label string, value float64) { r.cluster.Note(r.prefix+label, value) }

func (r *run) now() time.Duration { return time.Since(r.began) }

func (r *run) pause(duration time.Duration) { measure.Check(suite.Pause(r.ctx, duration)) }

func (r *run) measure(chosen []string) {
	ctx, fail := context.WithCancelCause(r.cluster.Limited(limit))
	r.ctx, r.observed = ctx, r.cluster.Follower()
	go func() { fail(fmt.Errorf("the watch of all services has failed: %w", r.observe())) }()
	r.register()
	for i, name := range stepNames {
		if slices.Contains(chosen, name) {
			r.cluster.Scope("step "+name, func() { steps[i](r) })
		}
	}
	r.checkRemovals()
}

func (r *run) observe() error {
	conn, err := dial(r.observed.Client)
	if err != nil {
		return err
	}
	defer conn.Close()
	request := watchPrefix("services/")
	request.Filters = []pb.WatchCreateRequest_FilterType{pb.WatchCreateRequest_NOPUT}
	return follow(r.ctx, conn, []*pb.WatchCreateRequest{request}, func(event *mvccpb.Event) {
		var service, number int
		if _, err := fmt.Sscanf(string(event.Kv.Key), "services/service-%d/instance-%d", &service, &number); err == nil {
			r.all[number].removed.Store(int64(r.now()))
		}
	})
}

func (r *run) register() {
	for number := range r.connections {
		r.clients = append(r.clients, &connection{run: r, number: number})
	}
	for number := range r.all {
		r.all[number].number = number
		r.clientOf(number).own = append(r.clientOf(number).own, &r.all[number])
	}
	r.note("Registrations, /s", r.cluster.Run(measure.Load{Workers: registrars, Count: r.instances}, func(c measure.Call) error {
		if c.Number < r.connections {
			go r.clients[c.Number].keep(r.ctx)
		}
		return r.clientOf(c.Number).register(r.ctx, &r.all[c.Number])
	}).Rate())
	// The background work after the registrations is not part of the next step.
	r.pause(r.cluster.Period(2 * ttl))
}

func (r *run) clientOf(instance int) *connection { return r.clients[instance%r.connections] }

func (r *run) renewOnly() {
	before := r.renewals.Load()
	cores := r.cluster.Cores(func() { r.pause(r.phase) })
	r.note("Renewals, /s", float64(r.renewals.Load()-before)/r.phase.Seconds())
	r.note("CPU for the renewals, cores", cores)
	r.note("Anonymous memory, MiB", r.cluster.Usage().AnonymousMiB)
}

// change counts each delay from the time at which its change was due.
func (r *run) change() {
	load := measure.Load{Workers: changesPerSecond * int(r.phase.Seconds()+1), Interval: time.Second / changesPerSecond, For: r.phase}
	cores := r.cluster.Cores(func() {
		r.cluster.Run(load, func(c measure.Call) error {
			number := rand.New(rand.NewPCG(uint64(c.Number), 1)).IntN(r.instances)
			return r.clientOf(number).put(r.ctx, &r.all[number], c.Due.Sub(r.began))
		})
	})
	r.pause(time.Second)
	delays := r.delays.Result(r.phase).Millis
	r.note("p50 until a watcher sees a change, ms", delays[50])
	r.note("p99 until a watcher sees a change, ms", delays[99])
	r.note("CPU for the renewals and these changes, cores", cores)
	r.note("Anonymous memory after the changes, MiB", r.cluster.Usage().AnonymousMiB)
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
func (r *run) awaitRemovals(dead []*instance) (last time.Duration) {
	ctx, cancel := context.WithTimeoutCause(r.ctx, removalLimit, fmt.Errorf("dead instances remain after %s", removalLimit))
	defer cancel()
	for _, i := range dead {
		measure.Await(ctx, func() bool { return i.removed.Load() != 0 })
		last = max(last, time.Duration(i.removed.Load()))
	}
	return last
}

func (r *run) die() {
	dead := r.stop(0)
	r.awaitRemovals(dead)
	var latest time.Duration
	for _, i := range dead {
		latest = max(latest, time.Duration(i.removed.Load()-i.confirmed.Load())-ttl)
	}
	r.note("A third of the instances die: longest delay of a removal after the TTL, s", latest.Seconds())
}

// failOver lets another third die together with the leader, so that the next leader gives all of them the same deadline.
func (r *run) failOver() {
	leader := measure.Must(r.cluster.Leader(time.Minute))
	measure.Require(leader != r.observed, "an election has made %s the leader", leader.Name)
	dead, killed := r.stop(1), r.now()
	leader.Kill()
	r.note("A third of the instances and the leader die: longest delay of a removal after the TTL, s", (r.awaitRemovals(dead) - killed - ttl).Seconds())
	r.pause(r.cluster.Period(renewalInterval))
}

func (r *run) checkRemovals() {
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
	r.note("Live instances that lost their lease", float64(alive))
	measure.Require(early == 0, "%d instances were removed less than a TTL after a confirmed renewal", early)
}
