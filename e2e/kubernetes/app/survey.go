package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/client/v3/naming/resolver"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	health "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
)

const (
	surveyPause = 200 * time.Millisecond
	dnsTTL      = time.Second
)

// attempt makes one call, and returns the name of the pod that has answered.
type attempt func(context.Context) (string, error)

// survey calls each service through DNS and through the gRPC resolver, and never retries.
func survey(ctx context.Context, nameserver, port string, services []string) error {
	c, err := store("")
	if err != nil {
		return err
	}
	defer c.Close()
	builder, err := resolver.NewBuilder(c)
	if err != nil {
		return err
	}
	t := &tally{now: second{OK: map[string]int{}}}
	for _, name := range services {
		conn, err := dialWithoutRetries("etcd:///services/"+name, grpc.WithResolvers(builder),
			grpc.WithDefaultServiceConfig(`{"loadBalancingConfig": [{"round_robin": {}}]}`))
		if err != nil {
			return err
		}
		defer conn.Close()
		go t.repeat(ctx, "resolver", name, func(ctx context.Context) (string, error) { return answeringPod(ctx, conn) })
		go t.repeat(ctx, "dns", name, throughDNS(nameserver, name+".services.kvorum.local.", port))
	}
	return t.report(ctx)
}

// dial calls the addresses of Kubernetes Services. An open connection would hide that a Service has lost its pods.
func dial(ctx context.Context, addresses []string) error {
	t := &tally{now: second{OK: map[string]int{}}}
	for _, address := range addresses {
		go t.repeat(ctx, "service", address, func(ctx context.Context) (string, error) { return callOnce(ctx, address) })
	}
	return t.report(ctx)
}

func (t *tally) report(ctx context.Context) error {
	for ctx.Err() == nil {
		time.Sleep(time.Second)
		if err := json.NewEncoder(os.Stdout).Encode(t.take()); err != nil {
			return err
		}
	}
	return nil
}

// repeat counts answers as "WAY POD". Failures count from the first answer on.
func (t *tally) repeat(ctx context.Context, way, service string, call attempt) {
	for answered := false; ctx.Err() == nil; time.Sleep(surveyPause) {
		began := time.Now()
		one, cancel := context.WithTimeout(ctx, callTimeout)
		pod, err := call(one)
		cancel()
		if err == nil {
			answered = true
			t.ok(way + " " + pod)
		} else if answered && ctx.Err() == nil {
			t.failed(failure{At: began, Error: fmt.Sprintf("%s through %s: %v", service, way, err)})
		}
	}
}

// throughDNS caches each response, also a negative one, for its whole TTL. It tries only one address.
func throughDNS(nameserver, name, port string) attempt {
	dns := net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, nameserver)
	}}
	var addresses []net.IP
	var lookupErr error
	var expires time.Time
	return func(ctx context.Context) (string, error) {
		if time.Now().After(expires) {
			addresses, lookupErr = dns.LookupIP(ctx, "ip4", name)
			expires = time.Now().Add(dnsTTL)
		}
		if lookupErr != nil {
			return "", lookupErr
		}
		return callOnce(ctx, net.JoinHostPort(addresses[rand.IntN(len(addresses))].String(), port))
	}
}

func callOnce(ctx context.Context, address string) (string, error) {
	conn, err := dialWithoutRetries("passthrough:///" + address)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	return answeringPod(ctx, conn)
}

func dialWithoutRetries(target string, options ...grpc.DialOption) (*grpc.ClientConn, error) {
	return grpc.NewClient(target, append(options, grpc.WithDisableRetry(), grpc.WithTransportCredentials(insecure.NewCredentials()))...)
}

func answeringPod(ctx context.Context, conn *grpc.ClientConn) (string, error) {
	var header metadata.MD
	_, err := health.NewHealthClient(conn).Check(ctx, &health.HealthCheckRequest{}, grpc.Header(&header))
	return strings.Join(header.Get(podHeader), ","), err
}
