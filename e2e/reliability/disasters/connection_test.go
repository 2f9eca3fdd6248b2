package disasters

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/reliability/disasters/ledger"
)

// root is the name of the administrator. Each user's name is also the password.
const root = "root"

// A connection sends each request once, as root. etcd's own client would hide retries and their times from the ledger.
type connection struct {
	*grpc.ClientConn
	clientv3.KV
	pb.LeaseClient
	pb.AuthClient
	pb.ClusterClient
	pb.MaintenanceClient

	auth  bool
	token atomic.Pointer[string]
}

func (w *world) connect(url string) *connection {
	c := &connection{auth: w.auth}
	retry := backoff.Config{BaseDelay: pollTime, Multiplier: 1.5, MaxDelay: 5 * pollTime}
	channel, err := grpc.NewClient("passthrough:///"+local.Address(url), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: retry, MinConnectTimeout: requestLimit}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)), grpc.WithUnaryInterceptor(c.intercept))
	w.must(err)
	w.t.Cleanup(func() { channel.Close() })
	c.ClientConn, c.KV = channel, clientv3.NewKVFromKVClient(pb.NewKVClient(channel), nil)
	c.LeaseClient, c.AuthClient = pb.NewLeaseClient(channel), pb.NewAuthClient(channel)
	c.ClusterClient, c.MaintenanceClient = pb.NewClusterClient(channel), pb.NewMaintenanceClient(channel)
	return c
}

func (c *connection) intercept(ctx context.Context, method string, in, out any, channel *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) (err error) {
	if method == "/etcdserverpb.Auth/Authenticate" {
		return invoke(ctx, method, in, out, channel, options...)
	}
	if ctx, err = c.loggedIn(ctx); err != nil {
		return err
	}
	if err = invoke(ctx, method, in, out, channel, options...); err != nil && status.Code(err) != codes.FailedPrecondition {
		c.logOut()
	}
	return err
}

// logOut follows a failure, after which the address may lead to another cluster.
func (c *connection) logOut() { c.token.Store(nil) }

func (c *connection) loggedIn(ctx context.Context) (context.Context, error) {
	token := c.token.Load()
	if token == nil && c.auth {
		response, err := c.Authenticate(ctx, &pb.AuthenticateRequest{Name: root, Password: root})
		if err != nil {
			return ctx, unless(err, rpctypes.ErrAuthNotEnabled)
		}
		token = &response.Token
		c.token.Store(token)
	}
	if token == nil {
		return ctx, nil
	}
	return metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, *token), nil
}

func is(err, etcdError error) bool { return errors.Is(rpctypes.Error(err), etcdError) }

// unless drops a harmless error, such as one that shows that an earlier attempt has succeeded.
func unless(err, harmless error) error {
	if is(err, harmless) {
		return nil
	}
	return err
}

func rowOf(kv *mvccpb.KeyValue) ledger.Row {
	return ledger.Row{Key: string(kv.Key), Value: ledger.Checksum(kv.Value), Created: kv.CreateRevision, Modified: kv.ModRevision, Version: kv.Version, Lease: kv.Lease}
}

func (c *connection) revision(ctx context.Context) (int64, error) {
	response, err := c.Get(ctx, "none")
	if err != nil {
		return 0, err
	}
	return response.Header.Revision, nil
}

// state reads all keys at the revision, or at the newest if it is 0.
func (c *connection) state(ctx context.Context, revision int64) (ledger.State, error) {
	response, err := c.Get(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(revision))
	if err != nil {
		return ledger.State{}, err
	}
	var rows []ledger.Row
	for _, kv := range response.Kvs {
		rows = append(rows, rowOf(kv))
	}
	if revision == 0 {
		revision = response.Header.Revision
	}
	return ledger.StateOf(revision, rows), nil
}

func (c *connection) users(ctx context.Context) ([]string, error) {
	response, err := c.UserList(ctx, &pb.AuthUserListRequest{})
	return slices.Sorted(slices.Values(response.GetUsers())), err
}

// watch delivers whole revisions until the stream ends. It returns the compacted revision if that was the reason.
func (c *connection) watch(ctx context.Context, prefix string, from int64, deliver func([]*mvccpb.Event)) (compacted int64) {
	defer c.logOut()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ctx, err := c.loggedIn(ctx)
	if err != nil {
		return 0
	}
	keys := clientv3.OpGet(prefix, clientv3.WithPrefix())
	create := &pb.WatchCreateRequest{Key: keys.KeyBytes(), RangeEnd: keys.RangeBytes(), StartRevision: from}
	stream, err := pb.NewWatchClient(c.ClientConn).Watch(ctx)
	if err != nil || stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}) != nil {
		return 0
	}
	for {
		response, err := stream.Recv()
		if err != nil || response.Canceled {
			return response.GetCompactRevision()
		}
		deliver(response.Events)
	}
}

// keepAlive renews a lease once, and reports whether it still exists.
func (c *connection) keepAlive(ctx context.Context, lease int64) (alive bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		if err != nil {
			c.logOut()
		}
	}()
	if ctx, err = c.loggedIn(ctx); err != nil {
		return false, err
	}
	stream, err := c.LeaseKeepAlive(ctx)
	if err != nil {
		return false, err
	}
	_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: lease}) // Recv returns the reason for a failure.
	response, err := stream.Recv()
	return response.GetTTL() > 0, err
}
