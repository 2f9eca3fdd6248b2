package tenants

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"kvorum.io/e2e/harness/suite"
)

const (
	smallKey   = "buggy/small"
	largeKey   = "buggy/large"
	pagePrefix = "buggy/pages/"
	pageKeys   = 16

	reportBatches = 16

	// jobUser has a password of the default bcrypt cost, so that its checks queue up.
	jobUser = "buggy-job"
)

// bug is an ordinary mistake of an application, and the evidence that it has had its full effect.
type bug struct {
	name string
	// Each worker repeats the step, and pauses only after an error.
	step                 func(*worker) error
	workers, connections int
	// allMembers spreads the connections, for resources that are replicated.
	allMembers bool
	// anonymous connections do not log in.
	anonymous bool
	// At least stepsMin steps must succeed. stepsMax bounds a leak that the member does not stop.
	stepsMin, stepsMax int64
	// cycle is the shortest period of the benchmark that includes all that the bug does.
	cycle time.Duration
	// refusal is a regular expression that one of buggy's errors must match.
	refusal string
	// Top must have a row for the resource (or one of "a|b") and the owner (default: buggy) that shown accepts.
	resource, owner string
	shown           func(holding) bool
}

func used(h holding) bool { return h.Held > 0 }

// full allows for a limit that moves with what the other clients hold.
func full(h holding) bool { return h.Limit > 0 && h.Held >= h.Limit-h.Limit/4 }

func fullAndRefused(h holding) bool { return full(h) && h.Refused > 0 }

func shareExceeded(owner, noun string) string {
	return `(ResourceExhausted desc =|watcher cancelled:) kvorum: share exceeded: the ` + owner + ` may hold at most \d+[^;]*` + noun
}

// allBugs lists the bugs. In a pair, the later one joins when the earlier one has reached its
// limit. A bug therefore comes after those that need the resource which it uses up.
func allBugs() []bug {
	const user = `user "buggy"`
	return []bug{
		{name: "nested-transactions", step: (*worker).sendNestedTransaction, workers: 1, connections: 1, stepsMin: reportBatches + 3,
			refusal: `share exceeded: the ` + user + ` may scan at most \d+ keys`},
		{name: "lease-keys", step: (*worker).attachKeys, workers: 1, connections: 1, stepsMin: 100, cycle: 25 * time.Second,
			refusal: shareExceeded(user, "keys"), resource: "lease-keys", shown: fullAndRefused},
		{name: "unread-events", step: (*worker).ignoreEvents, workers: 1, connections: 1, stepsMin: ignoredStreams + 4, stepsMax: ignoredStreams + 32,
			resource: "event-memory", shown: full},
		{name: "watchers", step: (*worker).leakWatchers, workers: 1, connections: 1, stepsMin: 1, stepsMax: 10_000,
			refusal: shareExceeded(user, "watcher"), resource: "watchers", shown: fullAndRefused},
		{name: "keep-alive-streams", step: (*worker).leakKeepAliveStream, workers: 64, connections: 2, stepsMin: 1, stepsMax: 50_000,
			refusal: shareExceeded(user, "(streams|reserved calls)"), resource: "streams|reserved-calls", shown: fullAndRefused},
		{name: "watch-streams", step: (*worker).leakWatchStream, workers: 64, connections: 2, stepsMax: 50_000,
			refusal: shareExceeded(user, "streams"), resource: "streams", shown: fullAndRefused},
		{name: "leases", step: (*worker).leakLease, workers: 192, connections: 3, allMembers: true, stepsMin: 1, stepsMax: 1_000_000,
			refusal: shareExceeded(user, "leases"), resource: "leases", shown: fullAndRefused},
		{name: "history", step: (*worker).rewriteKey, workers: 6, connections: 3, allMembers: true, stepsMin: 1,
			refusal: shareExceeded(`prefix "buggy/"`, "history"), resource: "history", owner: "buggy/", shown: fullAndRefused},
		{name: "large-gets", step: (*worker).getLargeKey, workers: 8, connections: 2, stepsMin: 32},
		{name: "short-pages", step: (*worker).getPage, workers: 8, connections: 2, stepsMin: 32},
		{name: "small-calls", step: (*worker).getSmallKey, workers: 256, connections: 32, stepsMin: 2_000,
			resource: "event-loop", shown: used},
		{name: "cancelled-calls", step: (*worker).cancelCalls, workers: 32, connections: 32, stepsMin: 64,
			resource: "event-loop", shown: used},
		{name: "unread-responses", step: (*worker).ignoreResponse, workers: 8, connections: 8, stepsMin: 1, stepsMax: 2_000,
			refusal: shareExceeded(user, "response"), resource: "response-memory", shown: fullAndRefused},
		{name: "large-puts", step: (*worker).putLargeValue, workers: 96, connections: 24,
			refusal: shareExceeded(user, "request memory"), resource: "event-loop", shown: used},
		{name: "gateway-puts", step: (*worker).putThroughGateway, workers: 48, connections: 1,
			refusal: `429 .*share exceeded: the user \\"buggy\\" .* request memory`, resource: "event-loop", shown: used},
		{name: "logins", step: (*worker).logInAndGet, workers: 12, connections: 3, allMembers: true, anonymous: true, stepsMin: 1, stepsMax: 1_000_000,
			refusal: "an old token: .*invalid auth token", resource: "tokens", shown: full},
		{name: "connections", step: (*worker).leakConnection, workers: 4, connections: 1, stepsMin: 1, stepsMax: 2 * openFilesMax,
			refusal: shareExceeded(user, "connections"), resource: "connections", shown: fullAndRefused},
		{name: "wrong-password", step: (*worker).retryWrongPassword, workers: 1_200, connections: 4, anonymous: true, stepsMin: 1,
			refusal: shareExceeded(`user "`+jobUser+`"`, "password"), resource: "password-checks", owner: jobUser, shown: fullAndRefused},
		// Listed in full, this many transactions would rotate all audit files away.
		{name: "huge-transactions", step: (*worker).sendHugeTransaction, workers: 2, connections: 2, anonymous: true, stepsMin: 40},
		{name: "silent-connections", step: (*worker).leakSilentConnection, workers: 1, connections: 1, anonymous: true, stepsMin: openFilesMax, stepsMax: 16 * openFilesMax,
			resource: "connections", owner: "127.0.0.1", shown: full},
	}
}

// worker is one thread of the faulty application. Its calls have no deadline, and end with the process.
type worker struct {
	*client
	ctx      context.Context
	endpoint string
	steps    int

	lease             int64
	keys, refusals    int
	batches           int
	leakedConnections int
	stream            pb.Watch_WatchClient
	tokens            []string
	transaction       *pb.TxnRequest
}

func (w *worker) rewriteKey() error { return suite.ErrorOf(w.put(w.ctx, "buggy/state", 100_000, 0)) }

// putLargeValue and putThroughGateway name a lease that does not exist, so that they add no history.
func (w *worker) putLargeValue() error {
	return suite.ErrorOf(w.put(w.ctx, largeKey, catalogBytes, -1))
}

func (w *worker) putThroughGateway() error {
	put := map[string]any{"key": []byte(largeKey), "value": make([]byte, catalogBytes), "lease": "-1"}
	return callJSON(w.ctx, w.endpoint+"/v3/kv/put", w.token, put, new(any))
}

func (w *worker) leakLease() error {
	response, err := w.LeaseGrant(w.ctx, &pb.LeaseGrantRequest{TTL: 3600})
	w.lease = response.GetID()
	return err
}

func (w *worker) ensureLease() error {
	if w.lease != 0 {
		return nil
	}
	return w.leakLease()
}

func puts(prefix string, first, count int, lease int64) *pb.TxnRequest {
	txn := &pb.TxnRequest{}
	for i := range count {
		put := &pb.PutRequest{Key: fmt.Appendf(nil, "%s%06d", prefix, first+i), Value: []byte("v"), Lease: lease}
		txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
	}
	return txn
}

// attachKeys adds keys to one lease. After some refusals it revokes the lease, and begins again.
func (w *worker) attachKeys() error {
	const batch, refusalsMax = 100, 15
	if w.refusals == refusalsMax {
		_, err := w.LeaseRevoke(w.ctx, &pb.LeaseRevokeRequest{ID: w.lease})
		w.lease, w.keys, w.refusals = 0, 0, 0
		return err
	}
	if err := w.ensureLease(); err != nil {
		return err
	}
	if _, err := w.Txn(w.ctx, puts("buggy/sessions/", w.keys, batch, w.lease)); err != nil {
		w.refusals++
		return err
	}
	w.keys += batch
	return nil
}

func (w *worker) leakWatchStream() error { return suite.ErrorOf(w.watch(w.ctx, smallKey)) }

func (w *worker) leakKeepAliveStream() error {
	if err := w.ensureLease(); err != nil {
		return err
	}
	return suite.ErrorOf(w.keepAlive(w.ctx, w.lease))
}

func (w *worker) leakWatchers() (err error) {
	if w.stream == nil {
		if w.stream, err = pb.NewWatchClient(w).Watch(w.ctx); err != nil {
			return err
		}
	}
	return addWatchers(w.stream, fmt.Sprintf("buggy/watched/%d/", w.steps), 100)
}

const ignoredStreams = 200

// ignoreEvents opens watch streams that it never reads, and then writes their key.
func (w *worker) ignoreEvents() error {
	if w.steps < ignoredStreams {
		return suite.ErrorOf(w.watch(w.ctx, "buggy/feed"))
	}
	return suite.ErrorOf(w.put(w.ctx, "buggy/feed", largeValueBytes, 0))
}

func (w *worker) getSmallKey() error { return w.get(w.ctx, smallKey, 0) }

func (w *worker) getLargeKey() error { return w.get(w.ctx, largeKey, 0) }

func (w *worker) getPage() error {
	return suite.ErrorOf(w.Range(w.ctx, &pb.RangeRequest{Key: []byte(pagePrefix), RangeEnd: endOf(pagePrefix), Limit: pageKeys}))
}

// sendGet does not wait for the response.
func (w *worker) sendGet(ctx context.Context, key string) (grpc.ClientStream, error) {
	call, err := w.NewStream(ctx, &grpc.StreamDesc{}, pb.KV_Range_FullMethodName)
	if err != nil {
		return nil, err
	}
	return call, call.SendMsg(&pb.RangeRequest{Key: []byte(key)})
}

// cancelCalls gives up on many calls at once. It waits for the last one, because gRPC would
// otherwise queue frames without a bound.
func (w *worker) cancelCalls() error {
	for range 100 {
		ctx, cancel := context.WithCancel(w.ctx)
		_, err := w.sendGet(ctx, smallKey)
		cancel()
		if err != nil {
			return err
		}
	}
	return w.getSmallKey()
}

// ignoreResponse leaves a large response unread. It reads every second one, and so sees refusals.
func (w *worker) ignoreResponse() error {
	if err := w.getLargeKey(); err != nil {
		return err
	}
	return suite.ErrorOf(w.sendGet(w.ctx, largeKey))
}

// logInAndGet takes a new token for a request. It sometimes tries an old token to see whether that
// has ended, and tries each only once, because a use renews it.
func (w *worker) logInAndGet() error {
	const tryEvery = 16
	token, err := w.logIn(w.ctx, "buggy", passwordOf("buggy"))
	if err != nil {
		return err
	}
	if w.tokens = append(w.tokens, token); len(w.tokens)%tryEvery == 0 {
		if err := w.get(withToken(w.ctx, w.tokens[len(w.tokens)/tryEvery]), smallKey, 0); err != nil {
			return fmt.Errorf("an old token: %w", err)
		}
	}
	return w.get(withToken(w.ctx, token), smallKey, 0)
}

// invalid counts a request that the member has rejected as invalid as a successful step.
func invalid(err error) error {
	if status.Code(err) == codes.InvalidArgument {
		return nil
	}
	return cmp.Or(err, errors.New("an invalid request was accepted"))
}

// sendNestedTransaction writes some keys, and then nests its reads to get around --max-txn-ops.
// It takes turns between many gets, and a write that scans all its keys many times.
func (w *worker) sendNestedTransaction() error {
	const prefix, end, width = "buggy/report/", "buggy/report0", 60
	if w.batches++; w.batches <= reportBatches {
		return suite.ErrorOf(w.Txn(w.ctx, puts(prefix, w.batches*100, 100, 0)))
	}
	read, txn := &pb.RangeRequest{Key: []byte(smallKey)}, &pb.TxnRequest{}
	if w.batches%2 == 0 {
		read, txn = &pb.RangeRequest{Key: []byte(prefix), RangeEnd: []byte(end), MaxModRevision: 1}, puts(prefix, 0, 1, 0)
	}
	inner := &pb.TxnRequest{Success: slices.Repeat([]*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: read}}}, width)}
	txn.Success = append(txn.Success, slices.Repeat([]*pb.RequestOp{{Request: &pb.RequestOp_RequestTxn{RequestTxn: inner}}}, width)...)
	return suite.ErrorOf(w.Txn(w.ctx, txn))
}

func (w *worker) retryWrongPassword() error {
	return invalid(suite.ErrorOf(w.logIn(w.ctx, jobUser, "an old password")))
}

func (w *worker) sendHugeTransaction() error {
	if w.transaction == nil {
		w.transaction = puts("import/", 0, 40_000, 0)
	}
	return invalid(suite.ErrorOf(w.Txn(w.ctx, w.transaction)))
}

// leakConnection creates a client for one request, and does not close it even if that is refused.
func (w *worker) leakConnection() error {
	if w.leakedConnections == 2*openFilesMax {
		return errors.New("the application has run out of connections")
	}
	c, err := connect(w.ctx, w.endpoint, "buggy")
	if err != nil {
		return err
	}
	w.leakedConnections++
	return c.get(w.ctx, smallKey, 0)
}

// leakSilentConnection is a TCP check that sends nothing, and leaves the closing to the member.
func (w *worker) leakSilentConnection() error {
	const checkInterval = 4 * time.Millisecond
	time.Sleep(checkInterval)
	c, err := net.DialTimeout("tcp", addressOf(w.endpoint), callLimit)
	if err == nil {
		go func() {
			_, _ = io.Copy(io.Discard, c)
			_ = c.Close()
		}()
	}
	return err
}
