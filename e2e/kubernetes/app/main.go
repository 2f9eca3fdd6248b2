// Command app is the application of the scenarios `inject` and `discovery`: a gRPC service that knows nothing of Kvorum, and clients that know their own loopback alone.
//
//	app serve [HOST:]PORT          answers grpc.health.v1.Health with the pod's name, until SIGTERM and what is under way then
//	app call etcd:///services/NAME calls it all the time, balanced by clientv3's own resolver, and writes a line of JSON each second
//	app survey DNS PORT NAME…      calls services through that nameserver and through the resolver without retries, and writes such lines
//	app dial HOST:PORT…            calls these addresses without retries, each time on a new connection, and writes such lines
//	app get|put [-at URL] KEY …    one request to the agent of this pod, or to another address
//	app stale KEY                  a serializable read
//	app probed PORT PROBE-PORT     answers HTTPS probes as slowly as it is told to, and records them
//	app ask HOST:PORT              calls it once, and prints the name of the pod that answers
//	app write PREFIX               writes numbered keys through the agent, and exits at an error that it must not retry
//	app wait                       does nothing
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/naming/resolver"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	health "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
)

const (
	podHeader   = "pod"
	callers     = 4
	callPause   = 50 * time.Millisecond
	callTimeout = 5 * time.Second
	dialTimeout = 5 * time.Second
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	if len(args) == 0 {
		return errors.New("serve, call, survey, dial, ask, get, put, stale, probed, write or wait")
	}
	switch {
	case args[0] == "serve" && len(args) == 2:
		return serve(ctx, args[1])
	case args[0] == "call" && len(args) == 2:
		return call(ctx, args[1])
	case args[0] == "survey" && len(args) > 3:
		return survey(ctx, args[1], args[2], args[3:])
	case args[0] == "dial" && len(args) > 1:
		return dial(ctx, args[1:])
	case args[0] == "ask" && len(args) == 2:
		return ask(ctx, args[1])
	case args[0] == "probed" && len(args) == 3:
		return probed(ctx, args[1], args[2])
	case args[0] == "get" || args[0] == "put" || args[0] == "stale":
		return request(ctx, args)
	case args[0] == "write" && len(args) == 2:
		return write(ctx, args[1])
	case args[0] == "wait":
		<-ctx.Done()
		return nil
	}
	return fmt.Errorf("what is %v", args)
}

type service struct {
	health.UnimplementedHealthServer
	name string
}

func (s service) Check(ctx context.Context, _ *health.HealthCheckRequest) (*health.HealthCheckResponse, error) {
	if err := grpc.SetHeader(ctx, metadata.Pairs(podHeader, s.name)); err != nil {
		return nil, err
	}
	return &health.HealthCheckResponse{Status: health.HealthCheckResponse_SERVING}, nil
}

func serve(ctx context.Context, address string) error {
	name, err := os.Hostname()
	if err != nil {
		return err
	}
	// In the host's network, the host name is the node's.
	name = cmp.Or(os.Getenv("POD_NAME"), name)
	if !strings.Contains(address, ":") {
		address = ":" + address
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	server := grpc.NewServer()
	health.RegisterHealthServer(server, service{name: name})
	go func() {
		<-ctx.Done()
		server.GracefulStop()
	}()
	return server.Serve(listener)
}

// ask leaves the name to the pod's own DNS resolver.
func ask(ctx context.Context, address string) error {
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var header metadata.MD
	if _, err := health.NewHealthClient(conn).Check(ctx, &health.HealthCheckRequest{}, grpc.Header(&header)); err != nil {
		return err
	}
	_, err = fmt.Println(header.Get(podHeader)[0])
	return err
}

func store(at string) (*clientv3.Client, error) {
	if at == "" {
		at = os.Getenv("KVORUM_ENDPOINTS")
	}
	return clientv3.New(clientv3.Config{Endpoints: []string{at}, DialTimeout: dialTimeout, Logger: zap.NewNop()})
}

// request prints values, one a line; an error is the store's own text.
func request(ctx context.Context, args []string) error {
	at := ""
	if len(args) > 2 && args[1] == "-at" {
		at, args = args[2], slices.Concat(args[:1], args[3:])
	}
	c, err := store(at)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	switch {
	case args[0] != "put" && len(args) == 2:
		var options []clientv3.OpOption
		if args[0] == "stale" {
			options = append(options, clientv3.WithSerializable())
		}
		answer, err := c.Get(ctx, args[1], options...)
		if err != nil {
			return err
		}
		for _, kv := range answer.Kvs {
			fmt.Println(string(kv.Value))
		}
		return nil
	case args[0] == "put" && len(args) == 3:
		_, err = c.Put(ctx, args[1], args[2])
		return err
	}
	return errors.New("get KEY, stale KEY or put KEY VALUE")
}

// failure is a call that a caller saw fail.
type failure struct {
	At    time.Time `json:"at"`   // when it was made
	Peer  string    `json:"peer"` // who had it, empty when nobody
	Error string    `json:"error"`
}

// second is a line of the output.
type second struct {
	At     time.Time      `json:"at"`
	OK     map[string]int `json:"ok"` // answers by pod
	Failed []failure      `json:"failed,omitempty"`
}

type tally struct {
	mu  sync.Mutex
	now second
}

func (t *tally) ok(pod string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.now.OK[pod]++
}

func (t *tally) failed(f failure) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.now.Failed = append(t.now.Failed, f)
}

func (t *tally) take() second {
	t.mu.Lock()
	defer t.mu.Unlock()
	taken := t.now
	taken.At = time.Now()
	t.now = second{OK: map[string]int{}}
	return taken
}

func call(ctx context.Context, target string) error {
	c, err := store("")
	if err != nil {
		return err
	}
	defer c.Close()
	builder, err := resolver.NewBuilder(c)
	if err != nil {
		return err
	}
	conn, err := grpc.NewClient(target, grpc.WithResolvers(builder), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultServiceConfig(`{"loadBalancingConfig": [{"round_robin": {}}]}`))
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := health.NewHealthClient(conn).Check(ctx, &health.HealthCheckRequest{}, grpc.WaitForReady(true)); err != nil {
		return err
	}
	t := &tally{now: second{OK: map[string]int{}}}
	for range callers {
		go caller(ctx, health.NewHealthClient(conn), t)
	}
	lines := json.NewEncoder(os.Stdout)
	for ctx.Err() == nil {
		time.Sleep(time.Second)
		if err := lines.Encode(t.take()); err != nil {
			return err
		}
	}
	return nil
}

func caller(ctx context.Context, client health.HealthClient, t *tally) {
	for ctx.Err() == nil {
		one, cancel := context.WithTimeout(ctx, callTimeout)
		var header metadata.MD
		var with peer.Peer
		began := time.Now()
		_, err := client.Check(one, &health.HealthCheckRequest{}, grpc.Header(&header), grpc.Peer(&with))
		cancel()
		if err == nil && len(header.Get(podHeader)) == 1 {
			t.ok(header.Get(podHeader)[0])
		} else if ctx.Err() == nil {
			f := failure{At: began, Error: fmt.Sprint(err)}
			if with.Addr != nil {
				f.Peer = with.Addr.String()
			}
			t.failed(f)
		}
		time.Sleep(callPause)
	}
}
