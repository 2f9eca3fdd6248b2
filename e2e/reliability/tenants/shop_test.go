package tenants

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"kvorum.io/e2e/harness/local"
)

const (
	orderPrefix  = "shop/orders/"
	orderPause   = 100 * time.Millisecond
	roundPause   = time.Second
	leaseSeconds = 10
	// Shop's largest events and responses are as large as buggy's. Smaller ones would still fit
	// into a budget that buggy has used up.
	largeValueBytes = 256 << 10
	catalogBytes    = 1 << 20
	catalogKey      = "shop/catalog"
	// Shop chooses lease ids up to this one. The leaked leases have the larger ids that members choose.
	chosenLeaseMax = 1 << 40
)

// shop is the correct application, together with the administrator's checks and the health probes.
// It repeats no call, and each of its errors fails the scenario.
type shop struct {
	cluster   *cluster
	began     time.Time
	ctx       context.Context
	cancel    context.CancelFunc
	instances []*instance
	stopping  chan struct{}
	loops     sync.WaitGroup
	rounds    []*atomic.Int64
	harm      errorCounts
	// visitBytes is large only for a few rounds, or shop would use up its own share of the history.
	visitBytes atomic.Int64

	// mutex guards the writes, and the events and holdings of the instances.
	mutex  sync.Mutex
	writes []write
}

// instance is shop's long-lived connection to one member.
type instance struct {
	*client
	member *local.Member
	lease  int64
	// idle is not used while the bugs run, so its connection and its token are the oldest.
	idle     *client
	events   []int64
	holdings []holding
}

func (i *instance) leasedKey() string { return "shop/instances/" + i.member.Name }

func startShop(t *testing.T, c *cluster) *shop {
	s := &shop{cluster: c, began: time.Now(), stopping: make(chan struct{})}
	s.ctx, s.cancel = context.WithCancel(t.Context())
	defer time.AfterFunc(memberCount*callLimit, s.cancel).Stop()
	for _, m := range c.Members {
		s.instances = append(s.instances, s.startInstance(t, m))
	}
	for n, i := range s.instances {
		m, root := i.member, c.root[n]
		s.repeat("put and get", orderPause, func(ctx context.Context) error {
			return putAndGet(ctx, i.client, m, orderPrefix+m.Name, 256, 0, s.acknowledged)
		})
		s.repeat("new client", roundPause, func(ctx context.Context) error {
			return visit(ctx, m, "shop", int(s.visitBytes.Load()), s.acknowledged)
		})
		s.repeat("large get", roundPause, func(ctx context.Context) error { return i.get(ctx, catalogKey, 0) })
		s.repeat("root's top", roundPause, func(ctx context.Context) error { return s.top(ctx, i, root.token) })
		s.repeat("root's status", roundPause, func(ctx context.Context) error {
			state, err := pb.NewMaintenanceClient(root).Status(ctx, &pb.StatusRequest{})
			// The errors of a status include the alarms.
			return cmp.Or(err, require(len(state.GetErrors()) == 0, fmt.Sprint(state.GetErrors())))
		})
		s.repeat("/health", roundPause, func(ctx context.Context) error {
			var result struct{ Health, Reason string }
			err := callJSON(ctx, m.Client+"/health", "", nil, &result)
			return cmp.Or(err, require(result.Health == "true", "unhealthy: "+result.Reason))
		})
	}
	s.awaitRounds(0)
	return s
}

func (s *shop) startInstance(t *testing.T, m *local.Member) *instance {
	open := func() *client {
		c, err := connect(s.ctx, m.Client, "shop", withoutReconnect())
		must(t, err, "log in as shop")
		t.Cleanup(func() { _ = c.Close() })
		return c
	}
	i := &instance{client: open(), idle: open(), member: m}
	var err error
	i.lease, err = grant(s.ctx, i.client, m, s.acknowledged)
	must(t, err, "grant shop's lease")
	must(t, putAndGet(s.ctx, i.idle, m, i.leasedKey(), 16, i.lease, s.acknowledged), "attach a key")
	renewals, err := i.keepAlive(s.ctx, i.lease)
	must(t, err, "keep shop's lease alive")
	s.repeat("keep-alive", roundPause, func(ctx context.Context) error {
		// Closing the connection ends a renewal that hangs.
		defer context.AfterFunc(ctx, func() { _ = i.Close() })()
		return renew(renewals, i.lease)
	})
	events, err := i.watch(s.ctx, orderPrefix)
	must(t, err, "watch as shop")
	go func() { s.note("watch", s.collect(i, events)) }()
	return i
}

func (s *shop) collect(i *instance, stream pb.Watch_WatchClient) error {
	for last := int64(0); ; {
		response, err := receive(stream)
		if err != nil {
			return err
		}
		for _, event := range response.Events {
			if event.Kv.ModRevision <= last {
				return fmt.Errorf("revision %d came after %d", event.Kv.ModRevision, last)
			}
			last = event.Kv.ModRevision
			s.mutex.Lock()
			i.events = append(i.events, last)
			s.mutex.Unlock()
		}
	}
}

func (s *shop) repeat(activity string, pause time.Duration, call func(context.Context) error) {
	rounds := new(atomic.Int64)
	s.rounds = append(s.rounds, rounds)
	s.loops.Go(func() {
		for s.ctx.Err() == nil {
			s.note(activity, within(s.ctx, call))
			rounds.Add(1)
			select {
			case <-s.stopping:
				return
			case <-time.After(pause):
			}
		}
	})
}

// awaitRounds waits until each activity has ended its current round and count more, or shop is harmed.
func (s *shop) awaitRounds(count int64) {
	var before []int64
	for _, rounds := range s.rounds {
		before = append(before, rounds.Load())
	}
	for n, rounds := range s.rounds {
		s.note("progress", await(time.Duration(count+2)*callLimit, func() error {
			return require(rounds.Load() > before[n]+count || s.harmed(), "an activity hangs")
		}))
	}
}

func (s *shop) harmed() bool { return len(s.harm.list()) > 0 }

func (s *shop) note(activity string, err error) {
	if err != nil && s.ctx.Err() == nil {
		s.harm.add(fmt.Errorf("%s: %w", activity, err))
	}
}

func (s *shop) acknowledged(w write) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.writes = append(s.writes, w)
}

func (s *shop) top(ctx context.Context, i *instance, token string) error {
	var top struct{ Holdings []holding }
	err := callJSON(ctx, i.member.Client+"/v3/kvorum/load/top", token, map[string]any{"local": true, "limit": 100}, &top)
	s.mutex.Lock()
	defer s.mutex.Unlock()
	i.holdings = top.Holdings
	return err
}

// holdings returns what top has shown last on each member.
func (s *shop) holdings() (all []holding) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for _, i := range s.instances {
		all = append(all, i.holdings...)
	}
	return all
}

// awaitWatches keeps a compaction from cancelling a watcher that is only late.
func (s *shop) awaitWatches(revision int64) { s.awaitEvents([]int64{revision}) }

func (s *shop) awaitEvents(revisions []int64) {
	s.note("watch", await(settleLimit, func() error {
		s.mutex.Lock()
		defer s.mutex.Unlock()
		for _, i := range s.instances {
			for _, revision := range revisions {
				if _, found := slices.BinarySearch(i.events, revision); !found {
					return fmt.Errorf("%s did not send the event of revision %d", i.member.Name, revision)
				}
			}
		}
		return nil
	}))
}

// finish ends the activities, and checks the leases, the alarms, the events and the audit logs.
func (s *shop) finish(t *testing.T) {
	for _, i := range s.instances {
		s.note("get the leased key on the idle connection", within(s.ctx, func(ctx context.Context) error {
			return i.idle.get(ctx, i.leasedKey(), 0)
		}))
	}
	close(s.stopping)
	s.loops.Wait()
	s.note("alarms", within(s.ctx, func(ctx context.Context) error {
		list, err := pb.NewMaintenanceClient(s.cluster.root[0]).Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_GET})
		return cmp.Or(err, require(len(list.GetAlarms()) == 0, fmt.Sprint(list.GetAlarms())))
	}))
	var orders []int64
	for _, w := range s.writes {
		if strings.HasPrefix(w.key, orderPrefix) {
			orders = append(orders, w.revision)
		}
	}
	s.awaitEvents(orders)
	s.note("audit log", await(settleLimit, func() error { return checkAudited(s.cluster.Members, s.writes, s.began) }))
	t.Logf("shop: checked %d writes in the audit logs, and %d events on each member", len(s.writes), len(orders))
}

func (s *shop) report(t *testing.T) {
	s.cancel()
	s.loops.Wait()
	for _, line := range s.harm.list() {
		t.Errorf("harm: %s", line)
	}
}

// visit is the life of a short job, which needs a little of every shared resource.
func visit(ctx context.Context, m *local.Member, user string, valueBytes int, acknowledged func(write)) error {
	c, err := connect(ctx, m.Client, user, withoutReconnect())
	if err != nil {
		return fmt.Errorf("connect and log in: %w", err)
	}
	defer c.Close()
	lease, err := grant(ctx, c, m, acknowledged)
	if err != nil {
		return fmt.Errorf("grant: %w", err)
	}
	if _, err := c.keepAlive(ctx, lease); err != nil {
		return fmt.Errorf("keep-alive: %w", err)
	}
	key := fmt.Sprintf("%s/jobs/%d/state", user, lease)
	events, err := c.watch(ctx, key)
	if err != nil {
		return fmt.Errorf("watch: %w", err)
	}
	if err := putAndGet(ctx, c, m, key, valueBytes, lease, acknowledged); err != nil {
		return err
	}
	response, err := receive(events)
	if err := cmp.Or(err, require(len(response.GetEvents()) == 1, "the put has no event")); err != nil {
		return fmt.Errorf("receive an event: %w", err)
	}
	if _, err := c.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: lease}); err != nil {
		return fmt.Errorf("revoke: %w", err)
	}
	acknowledged(write{member: m.Name, method: "LeaseRevoke", lease: lease})
	return nil
}

func grant(ctx context.Context, c *client, m *local.Member, acknowledged func(write)) (int64, error) {
	lease := 1 + rand.Int64N(chosenLeaseMax)
	_, err := c.LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: lease, TTL: leaseSeconds})
	if err == nil {
		acknowledged(write{member: m.Name, method: "LeaseGrant", lease: lease})
	}
	return lease, err
}

func putAndGet(ctx context.Context, c *client, m *local.Member, key string, valueBytes int, lease int64, acknowledged func(write)) error {
	revision, err := c.put(ctx, key, valueBytes, lease)
	if err != nil {
		return fmt.Errorf("put: %w", err)
	}
	acknowledged(write{member: m.Name, method: "Put", key: key, revision: revision})
	if err := c.get(ctx, key, revision); err != nil {
		return fmt.Errorf("get: %w", err)
	}
	return nil
}
