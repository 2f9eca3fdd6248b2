// Package fairness measures what one client's flood does to a quiet client, and what the protection against it costs.
// It needs Linux, where all of 127.0.0.0/8 is loopback.
package fairness

import (
	"context"
	"flag"
	"fmt"
	"net"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/harness/suite"
)

const (
	callers = 100
	podKeys = 10_000
)

type options struct {
	members int
	phase   time.Duration
}

// command declares the flags that the commands of this package share.
func command(flags *flag.FlagSet, benchmark func(*measure.Session, options)) func(*measure.Session) {
	members := flags.Int("members", 1, "the members of each cluster; all clients call the first")
	phase := flags.Duration("phase", 4*time.Second, "the duration of each measurement")
	return func(s *measure.Session) {
		measure.Require(*members > 0 && *phase > 0, "-members and -phase must be above 0")
		benchmark(s, options{*members, s.Period(*phase)})
	}
}

// withFairShares gives Kvorum that flag, unless -flags names others.
func withFairShares(server measure.Server) measure.Server {
	if !server.IsEtcd() && len(server.Flags) == 0 {
		server.Flags = []string{"--fair-shares"}
	}
	return server
}

// A client is one connection to the first member of a cluster.
type client struct {
	measure.Cluster
	options
	connection *grpc.ClientConn
	kv         pb.KVClient
}

func start(s *measure.Session, o options, server measure.Server, flags ...string) client {
	return client{Cluster: s.StartCluster(server, o.members, "", append(flags, "--quota-backend-bytes=8000000000")...), options: o}.reconnected()
}

func (c client) address() string { return strings.TrimPrefix(c.URLs[0], "http://") }

func (c client) reconnected(options ...grpc.DialOption) client {
	connection := measure.Must(connect(quietSource, c.address(), options...))
	c.Defer(func() { connection.Close() })
	c.connection, c.kv = connection, pb.NewKVClient(connection)
	return c
}

// from returns a dialer with its own source address, which is how a server tells clients apart.
func from(source string) *net.Dialer {
	return &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(source)}}
}

func connect(source, address string, options ...grpc.DialOption) (*grpc.ClientConn, error) {
	return grpc.NewClient("passthrough:///"+address, append(options,
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1<<30)),
		grpc.WithContextDialer(func(ctx context.Context, to string) (net.Conn, error) {
			return from(source).DialContext(ctx, "tcp", to)
		}))...)
}

type workload struct {
	name    string
	workers int
	call    func(ctx context.Context, kv pb.KVClient, n int) error
}

var smallValue = make([]byte, 256)

func podKey(n int) []byte { return fmt.Appendf(nil, "/registry/pods/default/pod-%d", n%podKeys) }

var putAndGet = [2]workload{
	{"Put", callers, func(ctx context.Context, kv pb.KVClient, n int) error {
		return suite.ErrorOf(kv.Put(ctx, &pb.PutRequest{Key: podKey(n), Value: smallValue}))
	}},
	{"Get", callers, func(ctx context.Context, kv pb.KVClient, n int) error {
		return suite.ErrorOf(kv.Range(ctx, &pb.RangeRequest{Key: podKey(n)}))
	}},
}

// drive runs a workload as fast as possible.
func (c client) drive(w workload, duration time.Duration) measure.Result {
	return c.Run(measure.Load{Workers: w.workers, For: duration}, func(call measure.Call) error { return w.call(call, c.kv, call.Number) })
}
