package tenants

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
)

// client is one connection to one member. It uses the generated stubs, because etcd's client hides
// errors: it retries calls, logs in again and reopens streams.
type client struct {
	*grpc.ClientConn
	pb.KVClient
	pb.LeaseClient
	token string
}

func addressOf(endpoint string) string { return strings.TrimPrefix(endpoint, "http://") }

func passwordOf(user string) string { return "password-of-" + user }

// dial returns a client without credentials, which connects at its first call.
func dial(endpoint string, options ...grpc.DialOption) (*client, error) {
	c := &client{}
	var err error
	c.ClientConn, err = grpc.NewClient("passthrough:///"+addressOf(endpoint), append(options,
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithPerRPCCredentials(c),
		grpc.WithDisableRetry(), grpc.WithNoProxy(), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(64<<20)))...)
	c.KVClient, c.LeaseClient = pb.NewKVClient(c.ClientConn), pb.NewLeaseClient(c.ClientConn)
	return c, err
}

// withoutReconnect makes calls fail after the member has closed the connection.
func withoutReconnect() grpc.DialOption {
	var used atomic.Bool
	return grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
		if used.Swap(true) {
			return nil, errors.New("the connection was lost")
		}
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	})
}

// connect opens a connection and logs in.
func connect(ctx context.Context, endpoint, user string, options ...grpc.DialOption) (*client, error) {
	c, err := dial(endpoint, options...)
	if err != nil {
		return nil, err
	}
	if c.token, err = c.logIn(ctx, user, passwordOf(user)); err != nil {
		_ = c.Close()
		return nil, err
	}
	return c, nil
}

func (c *client) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	if c.token == "" {
		return nil, nil
	}
	return map[string]string{"token": c.token}, nil
}

func (c *client) RequireTransportSecurity() bool { return false }

// withToken gives a token to the calls of a client without credentials.
func withToken(ctx context.Context, token string) context.Context {
	return metadata.AppendToOutgoingContext(ctx, "token", token)
}

func (c *client) logIn(ctx context.Context, user, password string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	response, err := pb.NewAuthClient(c).Authenticate(ctx, &pb.AuthenticateRequest{Name: user, Password: password})
	return response.GetToken(), err
}

// put returns the revision of the write.
func (c *client) put(ctx context.Context, key string, valueBytes int, lease int64) (int64, error) {
	response, err := c.Put(ctx, &pb.PutRequest{Key: []byte(key), Value: make([]byte, valueBytes), Lease: lease})
	return response.GetHeader().GetRevision(), err
}

// get fails unless the key exists and was written at the revision or later.
func (c *client) get(ctx context.Context, key string, revision int64) error {
	response, err := c.Range(ctx, &pb.RangeRequest{Key: []byte(key)})
	if err == nil && (len(response.Kvs) == 0 || response.Kvs[0].ModRevision < revision) {
		return fmt.Errorf("the key %s is missing or stale", key)
	}
	return err
}

// watch opens a stream with one watcher.
func (c *client) watch(ctx context.Context, prefix string) (pb.Watch_WatchClient, error) {
	stream, err := pb.NewWatchClient(c).Watch(ctx)
	if err != nil {
		return nil, err
	}
	return stream, addWatchers(stream, prefix, 1)
}

func addWatchers(stream pb.Watch_WatchClient, prefix string, count int) error {
	create := &pb.WatchCreateRequest{Key: []byte(prefix), RangeEnd: endOf(prefix)}
	for range count {
		// Recv returns the reason why a Send has failed.
		_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
	}
	var first error
	for range count {
		_, err := receive(stream)
		first = cmp.Or(first, err)
	}
	return first
}

// receive turns the cancellation of a watcher into an error.
func receive(stream pb.Watch_WatchClient) (*pb.WatchResponse, error) {
	response, err := stream.Recv()
	if response.GetCanceled() {
		return nil, errors.New("watcher cancelled: " + cmp.Or(response.CancelReason, "compacted"))
	}
	return response, err
}

// keepAlive opens a stream and renews the lease once.
func (c *client) keepAlive(ctx context.Context, lease int64) (pb.Lease_LeaseKeepAliveClient, error) {
	stream, err := c.LeaseKeepAlive(ctx)
	if err != nil {
		return nil, err
	}
	return stream, renew(stream, lease)
}

func renew(stream pb.Lease_LeaseKeepAliveClient, lease int64) error {
	_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: lease})
	response, err := stream.Recv()
	return cmp.Or(err, require(response.GetTTL() > 0, "the lease has expired"))
}

func endOf(prefix string) []byte { return []byte(clientv3.GetPrefixRangeEnd(prefix)) }
