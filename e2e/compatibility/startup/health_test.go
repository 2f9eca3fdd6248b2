package startup

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"mime"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"kvorum.io/e2e/harness/local"
)

// A probe is one request for the health or the metrics, byte by byte.
type probe struct {
	name, send string
	// halfClose ends the client's side of the connection after the request, as netcat and socat do.
	halfClose bool
	bytewise  bool
	// plain leaves out the TLS handshake on a port that expects one.
	plain     bool
	handshake func(*tls.Config)
	// ask replaces the bytes for a probe that does not speak HTTP/1.
	ask     func(url string) string
	differs *difference
}

// A probedPort is a URL of a running member, with the probes that it gets.
type probedPort struct {
	name, url string
	probes    []probe
}

// compareProbes starts both servers once, because a start costs far more than a probe.
func compareProbes(t *testing.T, setUp func(*trial) []probedPort) {
	kvorum, etcd := kvorumOnly(t), newTrial(t, peer("etcd"))
	t.Cleanup(etcd.killAll)
	expectedPorts, ports := setUp(etcd), setUp(kvorum)
	for i, port := range ports {
		for _, p := range port.probes {
			t.Run(port.name+", "+p.name, func(t *testing.T) {
				expected, actual := p.result(expectedPorts[i].url), p.result(port.url)
				record(t, expected, actual)
				if problem := (input{differs: p.differs}).check(expected, actual, ""); problem != "" {
					t.Errorf("%s\n  etcd:   %s\n  Kvorum: %s", problem, expected, actual)
				}
			})
		}
	}
}

func TestProbesOfAHealthyMember(t *testing.T) {
	compareProbes(t, func(tr *trial) []probedPort {
		client, secure, metrics, secureMetrics := tr.url("http"), tr.url("https"), tr.url("http"), tr.url("https")
		tr.start(memberFlags("a", client+","+secure, tr.url("http"), "--auto-tls", "--listen-metrics-urls", metrics+","+secureMetrics)...).
			serves(client)
		all := slices.Concat(stateProbes(), wireProbes(), malformedProbes())
		return []probedPort{{"client port", client, slices.Concat(all, grpcProbes(), smugglingProbes())}, {"metrics port", metrics, all},
			{"TLS port", secure, append(tlsProbes(), stateProbes()...)}, {"TLS metrics port", secureMetrics, tlsProbes()}}
	})
}

func TestLongProbesOfARestrictedMember(t *testing.T) {
	compareProbes(t, func(tr *trial) []probedPort {
		client, web := tr.url("http"), tr.url("http")
		tr.start(memberFlags("a", client, tr.url("http"), "--listen-client-http-urls", web, "--host-whitelist", "localhost,127.0.0.1")...).serves(web)
		tr.etcdctl(client, "user", "add", "root:secret")
		tr.etcdctl(client, "auth", "enable")
		return []probedPort{{"HTTP port", web, append(stateProbes(), wireProbes()...)}, {"gRPC port", client, append(grpcProbes(), stateProbes()[0])}}
	})
}

func TestLongProbesOfAFullMember(t *testing.T) {
	compareProbes(t, func(tr *trial) []probedPort {
		client := tr.url("http")
		tr.start(memberFlags("a", client, tr.url("http"), "--quota-backend-bytes", "100000")...).serves(client)
		tr.await("the NOSPACE alarm", func() bool {
			tr.command(peer("etcdctl"), "--endpoints", client, "put", "k", strings.Repeat("v", 100_000))
			return !healthy(client, nil)
		})
		return []probedPort{{"client port", client, append(stateProbes(), grpcProbes()...)}}
	})
}

func TestLongProbesOfALearnerAndWithoutAQuorum(t *testing.T) {
	join := func(tr *trial, flags ...string) (first *process, client string) {
		a, aPeer, b, bPeer := tr.url("http"), tr.url("http"), tr.url("http"), tr.url("http")
		first = tr.start(memberFlags("a", a, aPeer)...).serves(a)
		tr.etcdctl(a, append([]string{"member", "add", "b", "--peer-urls", bPeer}, flags...)...)
		tr.start(memberFlags("b", b, bPeer, "--initial-cluster-state", "existing", "--initial-cluster", "a="+aPeer+",b="+bPeer)...).serves(b)
		return first, b
	}
	t.Run("a learner", func(t *testing.T) {
		compareProbes(t, func(tr *trial) []probedPort {
			_, client := join(tr, "--learner")
			// etcd reports an older storage version until its own periodic check has run.
			tr.await("the storage version", func() bool {
				return strings.Contains(probe{send: httpGet("/version")}.result(client), `"storage":"3.7.0"`)
			})
			return []probedPort{{"client port", client, append(stateProbes(), grpcProbes()...)}}
		})
	})
	t.Run("no quorum", func(t *testing.T) {
		compareProbes(t, func(tr *trial) []probedPort {
			first, client := join(tr)
			first.end(syscall.SIGKILL)
			tr.await("the loss of the leader", func() bool { return strings.Contains(probe{send: httpGet("/metrics")}.result(client), "has_leader 0") })
			return []probedPort{{"client port", client, append(stateProbes(), grpcProbes()...)}}
		})
	})
}

// serves fails the test unless the server becomes healthy.
func (p *process) serves(url string) *process {
	if p.outcome(url, nil) != starts {
		p.trial.Fatalf("the server did not start:\n%s", tail(p.output()))
	}
	return p
}

func (tr *trial) etcdctl(url string, args ...string) {
	if output, ok := tr.command(peer("etcdctl"), append([]string{"--endpoints", url}, args...)...); !ok {
		tr.Fatalf("etcdctl %s failed: %s", strings.Join(args, " "), output)
	}
}

// grpcProbes are the checks of the kubelet, Envoy and grpc_health_probe.
func grpcProbes() []probe {
	check := func(service string) probe {
		return probe{name: fmt.Sprintf("gRPC health of %q", service), ask: func(url string) string {
			connection, err := grpc.NewClient(local.Address(url), grpc.WithTransportCredentials(insecure.NewCredentials()))
			if err != nil {
				return err.Error()
			}
			defer connection.Close()
			ctx, cancel := context.WithTimeout(context.Background(), probeLimit)
			defer cancel()
			response, err := grpc_health_v1.NewHealthClient(connection).Check(ctx, &grpc_health_v1.HealthCheckRequest{Service: service})
			if err != nil {
				return status.Code(err).String()
			}
			return response.Status.String()
		}}
	}
	return []probe{check(""), check("etcdserverpb.KV")}
}

const probeLimit = 30 * time.Second

// result describes the response, and whether the connection then serves another request.
func (p probe) result(url string) string {
	if p.ask != nil {
		return p.ask(url)
	}
	connection, err := net.Dial("tcp", local.Address(url))
	if err != nil {
		return err.Error()
	}
	defer connection.Close()
	_ = connection.SetDeadline(time.Now().Add(probeLimit))
	if strings.HasPrefix(url, "https:") && !p.plain {
		// Load balancers seldom verify the certificate.
		config := &tls.Config{InsecureSkipVerify: true}
		if p.handshake != nil {
			p.handshake(config)
		}
		secured := tls.Client(connection, config)
		if secured.Handshake() != nil {
			return "no handshake"
		}
		connection = secured
	}
	size := len(p.send)
	if p.bytewise {
		size = 1
	}
	for piece := range slices.Chunk([]byte(p.send), size) {
		_, _ = connection.Write(piece)
	}
	if p.halfClose {
		_ = connection.(interface{ CloseWrite() error }).CloseWrite()
	}
	reader := bufio.NewReader(connection)
	method, _, _ := strings.Cut(p.send, " ")
	response, err := http.ReadResponse(reader, &http.Request{Method: method})
	if err == nil && response.StatusCode == http.StatusContinue {
		response, err = http.ReadResponse(reader, &http.Request{Method: method})
	}
	if err != nil {
		return endOfConnection(err)
	}
	// Whether etcd says 400 before it closes the connection depends on the kind of port.
	if response.StatusCode == http.StatusBadRequest {
		return "closes"
	}
	description := describeResponse(response)
	if p.halfClose {
		_, err = reader.ReadByte()
	} else {
		_, _ = io.WriteString(connection, httpGet("/livez"))
		_, err = http.ReadResponse(reader, nil)
	}
	if err != nil {
		return description + ", " + endOfConnection(err)
	}
	if response.Close {
		return description + ", stays open against its headers"
	}
	return description + ", stays open"
}

func endOfConnection(err error) string {
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return "hangs"
	}
	return "closes"
}

var hasLeader = regexp.MustCompile(`(?m)^etcd_server_has_leader \d`)

func describeResponse(response *http.Response) string {
	mediaType, _, _ := mime.ParseMediaType(response.Header.Get("Content-Type"))
	parts := []string{response.Proto, fmt.Sprint(response.StatusCode), mediaType}
	for _, name := range []string{"Allow", "Location", "Content-Encoding"} {
		if value := response.Header.Get(name); value != "" {
			parts = append(parts, name+"="+value)
		}
	}
	body, err := io.ReadAll(response.Body)
	// etcd runs its checks in a random order.
	lines := slices.Sorted(strings.SplitSeq(strings.TrimSpace(string(body)), "\n"))
	switch {
	case err != nil:
		lines = []string{"a truncated body"}
	case response.StatusCode == http.StatusMisdirectedRequest, strings.Contains(mediaType, "protobuf"), response.Header.Get("Content-Encoding") != "":
		lines = nil
	case hasLeader.Match(body) && len(lines) > 3:
		lines = []string{"all metrics with", string(hasLeader.Find(body))}
	}
	return strings.Join(strings.Fields(strings.Join(append(parts, lines...), " ")), " ")
}
