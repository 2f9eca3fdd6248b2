package registry

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"kvorum.io/e2e/harness/suite"
)

const (
	instancesPerService = 100
	ttl                 = 15 * time.Second
	renewalInterval     = ttl / 3
	// tick is the interval at which etcd's Go client sends the renewals that are due.
	tick           = 500 * time.Millisecond
	ticksInRenewal = int(renewalInterval / tick)
	retryPause     = 200 * time.Millisecond
	attemptsMax    = 50
)

// An instance is a key with a lease, whose id is its number plus one. Its times count from the start of the run, and are 0 until they happen.
type instance struct {
	number int
	// alive is set while the instance renews its lease.
	alive atomic.Bool
	// sent is the time of the latest request that starts the TTL again, and promised that of the latest one that was confirmed.
	sent, promised atomic.Int64
	// confirmed is the time of that confirmation.
	confirmed atomic.Int64
	removed   atomic.Int64
}

func (i *instance) lease() int64 { return int64(i.number + 1) }

func servicePrefix(service int) string { return fmt.Sprintf("services/service-%04d/", service) }

func (i *instance) key() []byte {
	return fmt.Appendf(nil, "%sinstance-%06d", servicePrefix(i.number/instancesPerService), i.number)
}

// The value ends with the time of a change, which is 0 for a registration.
const valueFormat = `{"Op":0,"Addr":"10.0.0.1:8080","Metadata":{"zone":"a","version":"1.2","changed":"%d"}}`

// A connection renews the leases of its instances, and watches some services. It moves to the next member when one fails.
type connection struct {
	*run
	number int
	own    []*instance
	// kept is the connection to the current member.
	kept atomic.Pointer[grpc.ClientConn]
}

func dial(url string) (*grpc.ClientConn, error) {
	return grpc.NewClient("passthrough:///"+strings.TrimPrefix(url, "http://"), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(64<<20)))
}

func (c *connection) keep(ctx context.Context) {
	for member := c.number; ctx.Err() == nil; member++ {
		if conn, err := dial(c.cluster.Members[member%len(c.cluster.Members)].Client); err == nil {
			c.kept.Store(conn)
			group, session := errgroup.WithContext(ctx)
			group.Go(func() error { return c.renew(session, group, conn) })
			group.Go(func() error { return c.watch(session, conn) })
			_ = group.Wait()
			conn.Close()
		}
		_ = suite.Pause(ctx, retryPause)
	}
}

// renew spreads the instances evenly over the ticks, which makes the batches as small as they can be.
func (c *connection) renew(ctx context.Context, group *errgroup.Group, conn *grpc.ClientConn) error {
	stream, err := pb.NewLeaseClient(conn).LeaseKeepAlive(ctx)
	if err != nil {
		return err
	}
	group.Go(func() error {
		for {
			response, err := stream.Recv()
			if err != nil {
				return err
			}
			c.renewed(response)
		}
	})
	random := rand.New(rand.NewPCG(uint64(c.number), 1))
	offset := time.Duration(random.Int64N(int64(renewalInterval)))
	ticks := min(ticksInRenewal, len(c.own))
	interval := renewalInterval / time.Duration(ticks)
	for turn := (c.now()+offset)/interval + 1; ; turn++ {
		if err := suite.Pause(ctx, turn*interval-offset-c.now()); err != nil {
			return err
		}
		for position, i := range c.own {
			// After a reconnection, a renewal that was lost is due at once.
			overdue := c.now()-time.Duration(max(i.sent.Load(), i.confirmed.Load())) > renewalInterval+interval
			if i.alive.Load() && (position%ticks == int(turn)%ticks || overdue) {
				// Only the oldest unconfirmed request is sure to be older than the next confirmation.
				if i.sent.Load() == i.promised.Load() {
					i.sent.Store(int64(c.now()))
				}
				if err := stream.Send(&pb.LeaseKeepAliveRequest{ID: i.lease()}); err != nil {
					return err
				}
			}
		}
	}
}

func (c *connection) renewed(response *pb.LeaseKeepAliveResponse) {
	if i := &c.all[response.ID-1]; response.TTL > 0 {
		i.promised.Store(i.sent.Load())
		i.confirmed.Store(int64(c.now()))
		c.renewals.Add(1)
	}
}

func (c *connection) watch(ctx context.Context, conn *grpc.ClientConn) error {
	var requests []*pb.WatchCreateRequest
	for n := range c.services {
		requests = append(requests, watchPrefix(servicePrefix((c.number*c.services+n)%(c.instances/instancesPerService))))
	}
	if c.sidecars {
		requests = append(requests, &pb.WatchCreateRequest{Key: c.own[0].key()})
	}
	return follow(ctx, conn, requests, func(event *mvccpb.Event) {
		var changed time.Duration
		if event.Type == mvccpb.PUT && event.Kv.Version > 1 {
			if _, err := fmt.Sscanf(string(event.Kv.Value), valueFormat, &changed); err == nil && changed > 0 {
				c.delays.Add(c.now() - changed)
			}
		}
	})
}

func watchPrefix(prefix string) *pb.WatchCreateRequest {
	return &pb.WatchCreateRequest{Key: []byte(prefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix))}
}

// follow passes on the events of some watches until their stream fails.
func follow(ctx context.Context, conn *grpc.ClientConn, requests []*pb.WatchCreateRequest, each func(*mvccpb.Event)) error {
	if len(requests) == 0 {
		return nil
	}
	stream, err := pb.NewWatchClient(conn).Watch(ctx)
	if err != nil {
		return err
	}
	for _, create := range requests {
		if err := stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}); err != nil {
			return err
		}
	}
	for {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		if response.Canceled {
			return fmt.Errorf("a watch was cancelled: %s", response.CancelReason)
		}
		for _, event := range response.Events {
			each(event)
		}
	}
}

// register uses etcd's two requests on every server.
func (c *connection) register(ctx context.Context, i *instance) error {
	i.sent.Store(int64(c.now()))
	i.promised.Store(i.sent.Load())
	err := c.retry(ctx, func(conn *grpc.ClientConn) error {
		_, err := pb.NewLeaseClient(conn).LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: i.lease(), TTL: int64(ttl.Seconds())})
		if errors.Is(err, rpctypes.ErrGRPCLeaseExist) {
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}
	i.confirmed.Store(int64(c.now()))
	i.alive.Store(true)
	return c.put(ctx, i, 0)
}

func (c *connection) put(ctx context.Context, i *instance, changed time.Duration) error {
	return c.retry(ctx, func(conn *grpc.ClientConn) error {
		_, err := pb.NewKVClient(conn).Put(ctx, &pb.PutRequest{Key: i.key(), Value: fmt.Appendf(nil, valueFormat, changed), Lease: i.lease()})
		if errors.Is(err, rpctypes.ErrGRPCLeaseNotFound) {
			// The instance has expired while it was alive, which is counted elsewhere.
			return nil
		}
		return err
	})
}

func (c *connection) retry(ctx context.Context, request func(*grpc.ClientConn) error) error {
	err := errors.New("not connected")
	for attempt := 0; attempt < attemptsMax && ctx.Err() == nil; attempt++ {
		if conn := c.kept.Load(); conn != nil {
			if err = request(conn); err == nil {
				return nil
			}
		}
		_ = suite.Pause(ctx, retryPause)
	}
	return err
}
