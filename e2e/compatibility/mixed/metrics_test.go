package mixed

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

// mixinMetrics has every metric in the alerts and dashboards of etcd's contrib/mixin, and the
// factor by which each of its series may differ. Sizes depend on the encoding.
var mixinMetrics = map[string]float64{
	"grpc_server_started_total":                        1,
	"grpc_server_handled_total":                        1,
	"grpc_server_handling_seconds_bucket":              1,
	"etcd_server_has_leader":                           1,
	"etcd_server_leader_changes_seen_total":            1,
	"etcd_server_quota_backend_bytes":                  1,
	"etcd_server_proposals_failed_total":               1,
	"etcd_server_proposals_pending":                    1,
	"etcd_server_proposals_committed_total":            1.1,
	"etcd_server_proposals_applied_total":              1.1,
	"etcd_network_client_grpc_received_bytes_total":    1.1,
	"etcd_network_client_grpc_sent_bytes_total":        1.1,
	"etcd_network_peer_sent_bytes_total":               1.5,
	"etcd_network_peer_received_bytes_total":           1.5,
	"etcd_mvcc_db_total_size_in_bytes":                 1.5,
	"etcd_mvcc_db_total_size_in_use_in_bytes":          1.5,
	"etcd_disk_wal_fsync_duration_seconds_bucket":      1.5,
	"etcd_disk_backend_commit_duration_seconds_bucket": anyFactor,
	"etcd_network_peer_round_trip_time_seconds_bucket": anyFactor,
	"etcd_network_peer_sent_failures_total":            anyFactor,
	"process_resident_memory_bytes":                    anyFactor,
}

// anyFactor is for values that depend on the elapsed time or the runtime. Both or neither must be 0.
const anyFactor = 1e6

var (
	peerLabel   = regexp.MustCompile(`(To|From)="\w+",?`)
	finiteBound = regexp.MustCompile(`le="[0-9][^"]*"`)
)

type samples map[string]float64

func TestMetricsOfTheMixinMeanTheSame(t *testing.T) {
	theirs, ours := metricsWorkload(t, etcd()), metricsWorkload(t, *server)
	for _, phase := range slices.Sorted(maps.Keys(theirs)) {
		// etcd leaves out the put above gRPC's size limit. No alert counts the code that it has here.
		put := `grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"`
		theirs[phase]["grpc_server_started_total{"+put+"}"]++
		theirs[phase][`grpc_server_handled_total{grpc_code="InvalidArgument",`+put+"}"]++
		theirs[phase]["grpc_server_handling_seconds_bucket{"+put+`,le="+Inf"}`]++
		all := maps.Clone(theirs[phase])
		maps.Copy(all, ours[phase])
		for _, series := range slices.Sorted(maps.Keys(all)) {
			name, _, _ := strings.Cut(series, "{")
			if a, b := theirs[phase][series], ours[phase][series]; max(a, b) > mixinMetrics[name]*min(a, b) {
				t.Errorf("%s: %s is %v, and %v in etcd", phase, series, b, a)
			}
		}
	}
}

// scrape sums up the members and their peers. Of a finite bucket, it only notes that it exists.
func scrape(t *testing.T, members ...*local.Member) samples {
	found := samples{}
	for _, m := range members {
		page, err := local.Get(m.Client+"/metrics", limit)
		must(t, err)
		for line := range strings.Lines(page) {
			series, text, _ := strings.Cut(strings.TrimSpace(line), " ")
			name, _, _ := strings.Cut(series, "{")
			if mixinMetrics[name] == 0 {
				continue
			}
			value, err := strconv.ParseFloat(text, 64)
			must(t, err)
			if bound := finiteBound.FindString(series); bound != "" {
				found[name+"{"+bound+"}"] = 1
			} else {
				found[peerLabel.ReplaceAllString(series, "")] += value
			}
		}
	}
	return found
}

func (s samples) sum(prefix string) (total float64) {
	for series, value := range s {
		if strings.HasPrefix(series, prefix) {
			total += value
		}
	}
	return total
}

// since subtracts the counts of the start, in which the members wait for each other.
func (s samples) since(start samples) samples {
	for series := range s {
		if name, _, _ := strings.Cut(series, "{"); strings.HasSuffix(name, "_total") || strings.HasPrefix(name, "grpc_") && strings.Contains(series, "+Inf") {
			s[series] -= start[series]
		}
	}
	return s
}

// rawClient has no retries, and can close its socket as the exit of a process does.
type rawClient struct {
	*grpc.ClientConn
	socket atomic.Pointer[net.TCPConn]
}

func dialRaw(t *testing.T, m *local.Member) *rawClient {
	c := &rawClient{}
	dial := func(_ context.Context, address string) (net.Conn, error) {
		socket, err := net.Dial("tcp", address)
		if err == nil {
			c.socket.Store(socket.(*net.TCPConn))
		}
		return socket, err
	}
	var err error
	c.ClientConn, err = grpc.NewClient(local.Address(m.Client), grpc.WithContextDialer(dial), grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

func awaitOpenCalls(t *testing.T, m *local.Member, count float64) {
	t.Helper()
	await(t, m, fmt.Sprint(count, " open calls"), func() bool {
		now := scrape(t, m)
		return now.sum("grpc_server_started_total")-now.sum("grpc_server_handled_total") == count
	})
}

func metricsWorkload(t *testing.T, program string) map[string]samples {
	c := newCluster(t, 2)
	defer c.KillAll()
	leader, follower := c.Members[0], c.Members[1]
	// The second member never campaigns, and a pause of it is far shorter than the first one's timeout.
	c.Extra = []string{"--metrics=extensive", "--election-timeout=50000", "--initial-election-tick-advance=false"}
	start(t, c, program, follower)
	c.Extra = []string{"--metrics=extensive", "--election-timeout=3000"}
	serve(t, c, program, leader)
	must(t, follower.AwaitHealthy(local.StartLimit))
	await(t, leader, "a round trip", func() bool {
		return scrape(t, c.Members...)[`etcd_network_peer_round_trip_time_seconds_bucket{le="+Inf"}`] > 0
	})
	began, ofLeader := scrape(t, c.Members...), scrape(t, leader)

	client := dialRaw(t, leader)
	ordinaryRequests(t, client)
	postJSON(t, leader, "lock/lock", "", `{"name":"bG9jaw==","lease":1}`, new(any))
	refusedRequests(t, client)
	clientsThatLeave(t, leader)
	writeThatTimesOut(t, client, leader, follower)
	await(t, leader, "a commit of the backend", func() bool {
		now := scrape(t, leader)
		return now[`etcd_disk_backend_commit_duration_seconds_bucket{le="+Inf"}`] > 0 && now["etcd_mvcc_db_total_size_in_bytes"] >= 4e6
	})
	phases := map[string]samples{"healthy": scrape(t, c.Members...).since(began)}

	follower.Kill()
	await(t, leader, "the loss of the leader", func() bool { return scrape(t, leader)["etcd_server_has_leader"] == 0 })
	if _, err := pb.NewKVClient(client).Put(clientv3.WithRequireLeader(t.Context()), &pb.PutRequest{Key: []byte("a")}); err == nil {
		t.Fatal("a put succeeded without a leader")
	}
	awaitOpenCalls(t, leader, 0)
	phases["no quorum"] = scrape(t, leader).since(ofLeader)
	// A leader receives only acknowledgements, whose number depends on the elapsed time.
	delete(phases["no quorum"], "etcd_network_peer_received_bytes_total{}")
	return phases
}

func ordinaryRequests(t *testing.T, client *rawClient) {
	ctx, kv := t.Context(), pb.NewKVClient(client)
	for i := range 200 {
		key := fmt.Append(nil, "key/", i)
		must(t, suite.ErrorOf(kv.Put(ctx, &pb.PutRequest{Key: key, Value: make([]byte, 20_000)})))
		must(t, suite.ErrorOf(kv.Range(ctx, &pb.RangeRequest{Key: key})))
	}
	must(t, suite.ErrorOf(kv.Txn(ctx, &pb.TxnRequest{})))
	must(t, suite.ErrorOf(kv.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: []byte("key/0")})))
	must(t, suite.ErrorOf(kv.Compact(ctx, &pb.CompactionRequest{Revision: 5})))
	must(t, suite.ErrorOf(pb.NewLeaseClient(client).LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: 1, TTL: 600})))
}

func refusedRequests(t *testing.T, client *rawClient) {
	ctx, kv, key := t.Context(), pb.NewKVClient(client), []byte("a")
	if i := slices.Index([]error{
		suite.ErrorOf(kv.Put(ctx, &pb.PutRequest{})),
		suite.ErrorOf(kv.Put(ctx, &pb.PutRequest{Key: key, Lease: 99})),
		suite.ErrorOf(kv.Put(ctx, &pb.PutRequest{Key: key, Value: make([]byte, 1_700_000)})),
		suite.ErrorOf(kv.Put(ctx, &pb.PutRequest{Key: key, Value: make([]byte, 3_000_000)})),
		suite.ErrorOf(kv.Range(ctx, &pb.RangeRequest{Key: key, Revision: 2})),
		suite.ErrorOf(kv.Range(ctx, &pb.RangeRequest{Key: key, Revision: 1e9})),
		suite.ErrorOf(pb.NewLeaseClient(client).LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: 1, TTL: 600})),
		suite.ErrorOf(pb.NewAuthClient(client).Authenticate(ctx, &pb.AuthenticateRequest{Name: "nobody"})),
		client.Invoke(ctx, "/etcdserverpb.KV/Unknown", &pb.RangeRequest{}, &pb.RangeResponse{}),
	}, nil); i >= 0 {
		t.Fatalf("request %d was not refused", i)
	}
}

func clientsThatLeave(t *testing.T, m *local.Member) {
	for _, how := range []string{"cancel", "close", "exit", "reset"} {
		client := dialRaw(t, m)
		ctx, cancel := context.WithCancel(t.Context())
		watch, err := pb.NewWatchClient(client).Watch(ctx)
		must(t, err)
		must(t, watch.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte("a")}}}))
		must(t, suite.ErrorOf(watch.Recv()))
		renewals, err := pb.NewLeaseClient(client).LeaseKeepAlive(ctx)
		must(t, err)
		must(t, renewals.Send(&pb.LeaseKeepAliveRequest{ID: 1}))
		must(t, suite.ErrorOf(renewals.Recv()))
		awaitOpenCalls(t, m, 2)
		switch socket := client.socket.Load(); how {
		case "cancel":
			cancel()
		case "close":
			must(t, client.Close())
		case "exit":
			must(t, socket.Close())
		case "reset":
			must(t, errors.Join(socket.SetLinger(0), socket.Close()))
		}
		awaitOpenCalls(t, m, 0)
		cancel()
	}
}

// writeThatTimesOut gives up a write that is committed later. The server is not told the deadline,
// because its timer would race with the client's, and etcd counts another code for each winner.
func writeThatTimesOut(t *testing.T, client *rawClient, leader, follower *local.Member) {
	kv, put := pb.NewKVClient(client), &pb.PutRequest{Key: []byte("late")}
	must(t, follower.Signal(syscall.SIGSTOP))
	must(t, suite.ErrorOf(syscall.Wait4(follower.Pid(), nil, syscall.WUNTRACED, nil)))
	ctx, cancel := context.WithCancel(t.Context())
	go kv.Put(ctx, put)
	await(t, leader, "a pending proposal", func() bool { return scrape(t, leader)["etcd_server_proposals_pending"] == 1 })
	cancel()
	awaitOpenCalls(t, leader, 0)
	must(t, follower.Signal(syscall.SIGCONT))
	must(t, suite.ErrorOf(kv.Put(t.Context(), put)))
	awaitOpenCalls(t, leader, 0)
}
