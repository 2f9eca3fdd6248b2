// Fairness measures what one client's flood does to a quiet client, on Kvorum and on etcd.
//
//	go run ./fairness -server DIR/bin/kvorum -etcd DIR/etcd
//	go run ./fairness -server DIR/bin/kvorum -old OTHER/bin/kvorum
//	go run ./fairness -server DIR/bin/kvorum -lone
//
// The first form exits with 1 if Kvorum's quiet client has more than three times its idle p99, has
// a failed request, or loses a lease. The second compares the cost of puts and reads with another
// build, with default flags. The third exits with 1 if fair shares cost a lone client more than 5 %
// of its throughput. The program needs Linux, where all of 127.0.0.0/8 is loopback.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"kvorum.io/e2e/local"
)

var (
	server  = flag.String("server", "", "Kvorum's program")
	flags   = flag.String("flags", "--fair-shares", "Kvorum's flags for the floods and -lone, separated by spaces")
	etcd    = flag.String("etcd", "", "etcd's program, to run the floods on it too")
	old     = flag.String("old", "", "another build of Kvorum: compare the cost of requests instead of flooding")
	lone    = flag.Bool("lone", false, "compare a lone client's throughput with and without -flags instead of flooding")
	rounds  = flag.Int("rounds", 9, "turns of each server with -old and -lone")
	members = flag.Int("members", 1, "members of each cluster; all clients call the first")
	phase   = flag.Duration("phase", 4*time.Second, "duration of each measurement")
	kinds   = flag.String("floods", "lists,puts,watches", "any of lists, puts, watches and resets")
	flooder = flag.String("flood", "", "internal: be the flooding client, as KIND@HOST:PORT")
)

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	var err error
	switch kind, address, _ := strings.Cut(*flooder, "@"); {
	case kind != "":
		err = flood(ctx, kind, address)
	case *server == "":
		err = errors.New("-server is required")
	case *rounds < 1:
		err = errors.New("-rounds must be at least 1")
	case *lone:
		err = compareLone(ctx)
	case *old != "":
		err = compareCost(ctx)
	default:
		err = compareFairness(ctx)
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "fairness:", err)
		os.Exit(1)
	}
}

// start runs a cluster in a temporary directory, and returns the function that removes it.
func start(program string, extra ...string) (*local.Cluster, func(), error) {
	dir, err := os.MkdirTemp("", "fairness")
	if err != nil {
		return nil, nil, err
	}
	cluster, err := local.New(program, dir, *members, extra...)
	if err == nil {
		err = cluster.StartAll(local.StartLimit)
	}
	if err != nil {
		return nil, nil, errors.Join(err, os.RemoveAll(dir))
	}
	return cluster, func() { cluster.KillAll(); _ = os.RemoveAll(dir) }, nil
}

func addressOf(cluster *local.Cluster) string {
	return strings.TrimPrefix(cluster.Members[0].Client, "http://")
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
