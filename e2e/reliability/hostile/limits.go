package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"kvorum.io/e2e/harness/local"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// The documented limits.
	requestBytes  = 1_572_864
	txnOperations = 128
	longestLease  = 9_000_000_000
	passwordBytes = 72
	// The overhead of a put beyond its key and value: the user and the request id.
	envelope = 256
	// The settings of a member with lower limits.
	quota, quotaValue = 16 << 20, 100_000
	fewStreams        = 10
	// The maximum latency of any request.
	quick = 5 * time.Second
)

// limit is a call that works up to a size and fails above it with etcd's error.
type limit struct {
	what    string
	most    int
	refusal string
	call    func(ctx context.Context, size int) error
}

// limits tests each documented limit just below and just above it.
func limits(server, dir string) func(context.Context, *target) error {
	return func(ctx context.Context, t *target) error {
		conn, err := connect(t)
		if err != nil {
			return err
		}
		defer conn.Close()
		kv, lease, auth, cluster := pb.NewKVClient(conn), pb.NewLeaseClient(conn), pb.NewAuthClient(conn), pb.NewClusterClient(conn)
		for _, l := range []limit{
			{"bytes of a request, in its value", requestBytes - envelope, "etcdserver: request is too large", func(ctx context.Context, size int) error {
				_, err := kv.Put(ctx, &pb.PutRequest{Key: []byte("large"), Value: make([]byte, size)})
				return err
			}},
			{"bytes of a request, in its key", requestBytes - envelope, "etcdserver: request is too large", func(ctx context.Context, size int) error {
				key := []byte(strings.Repeat("k", size))
				if _, err := kv.Put(ctx, &pb.PutRequest{Key: key}); err != nil {
					return err
				}
				r, err := kv.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: key})
				if err == nil && r.Deleted != 1 {
					err = fmt.Errorf("%d keys of that name", r.Deleted)
				}
				return err
			}},
			{"operations of a transaction", txnOperations, "etcdserver: too many operations in txn request", func(ctx context.Context, size int) error {
				txn := &pb.TxnRequest{}
				for i := range size {
					put := &pb.PutRequest{Key: fmt.Appendf(nil, "txn%d", i)}
					txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
				}
				_, err := kv.Txn(ctx, txn)
				return err
			}},
			{"conditions of a transaction", txnOperations, "etcdserver: too many operations in txn request", func(ctx context.Context, size int) error {
				txn := &pb.TxnRequest{}
				for range size {
					txn.Compare = append(txn.Compare, &pb.Compare{Key: []byte("txn")})
				}
				_, err := kv.Txn(ctx, txn)
				return err
			}},
			{"transactions within each other", txnOperations, "etcdserver: too many operations in txn request", func(ctx context.Context, size int) error {
				_, err := kv.Txn(ctx, nested(size))
				return err
			}},
			{"seconds of a lease", longestLease, "etcdserver: too large lease TTL", func(ctx context.Context, size int) error {
				r, err := lease.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: int64(size)})
				if err == nil {
					_, err = lease.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: r.ID})
				}
				return err
			}},
			{"bytes of a password", passwordBytes, "", func(ctx context.Context, size int) error {
				name := fmt.Sprint("with", size)
				if _, err := auth.UserAdd(ctx, &pb.AuthUserAddRequest{Name: name, Password: strings.Repeat("p", size)}); err != nil {
					return err
				}
				_, err := auth.UserDelete(ctx, &pb.AuthUserDeleteRequest{Name: name})
				return err
			}},
			{"learners", 1, "etcdserver: too many learner members in cluster", func(ctx context.Context, size int) error {
				var failed error
				var added []uint64
				for i := range size {
					// One that was removed a moment ago would count as the same member.
					r, err := cluster.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: []string{fmt.Sprintf("http://127.0.0.1:%d", 10*size+i)}, IsLearner: true})
					if failed = err; err != nil {
						break
					}
					added = append(added, r.Member.ID)
				}
				for _, id := range added {
					if _, err := cluster.MemberRemove(ctx, &pb.MemberRemoveRequest{ID: id}); err != nil {
						return fmt.Errorf("removing the learner: %w", err)
					}
				}
				return failed
			}},
			{"JSON values within each other", jsonDepth, "400", func(ctx context.Context, size int) error {
				// The outer object counts as one level.
				body := `{"unknown":` + strings.Repeat("[", size-1) + strings.Repeat("]", size-1) + `,"key":"YQ=="}`
				return post(ctx, t.member.Client+"/v3/kv/range", body)
			}},
		} {
			if err := l.try(ctx); err != nil {
				return err
			}
		}
		return small(ctx, server, dir)
	}
}

// jsonDepth is the deepest nesting that the gateway accepts.
const jsonDepth = 100

func post(ctx context.Context, url, body string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return nil
}

func (l limit) try(ctx context.Context) error {
	for _, size := range []int{l.most, l.above()} {
		one, cancel := context.WithTimeout(ctx, quick)
		err := l.call(one, size)
		cancel()
		if size == l.most && err != nil {
			return fmt.Errorf("%d %s: %w", size, l.what, err)
		}
		if size > l.most && (err == nil || status.Code(err) == codes.DeadlineExceeded || !strings.Contains(err.Error(), l.refusal)) {
			return fmt.Errorf("%d %s: %v, wanted %q", size, l.what, err, l.refusal)
		}
	}
	return nil
}

// above returns a size over the limit: the next size or, if the whole request is measured, one that exceeds the limit by itself.
func (l limit) above() int {
	if strings.HasPrefix(l.what, "bytes of a request") {
		return l.most + envelope
	}
	return l.most + 1
}

// small tests a member that is configured with low limits.
func small(ctx context.Context, server, dir string) error {
	c, err := local.New(server, filepath.Join(dir, "small"), 1, "--quota-backend-bytes", fmt.Sprint(quota), "--max-concurrent-streams", fmt.Sprint(fewStreams),
		"--max-request-bytes", fmt.Sprint(2*quotaValue), "--max-txn-ops", "2")
	if err != nil {
		return err
	}
	defer c.StopAll()
	if err := c.StartAll(startLimit); err != nil {
		return err
	}
	conn, err := connect(&target{member: c.Members[0]})
	if err != nil {
		return err
	}
	defer conn.Close()
	kv := pb.NewKVClient(conn)
	put := func(ctx context.Context, size int) error {
		_, err := kv.Put(ctx, &pb.PutRequest{Key: []byte("one"), Value: make([]byte, size)})
		return err
	}
	for _, l := range []limit{
		{"bytes of a request, where less is allowed", 2*quotaValue - envelope, "etcdserver: request is too large", func(ctx context.Context, size int) error { return put(ctx, size) }},
		{"operations, where less is allowed", 2, "etcdserver: too many operations in txn request", func(ctx context.Context, size int) error {
			_, err := kv.Txn(ctx, &pb.TxnRequest{Success: make([]*pb.RequestOp, 0), Compare: repeated(&pb.Compare{Key: []byte("one")}, size)})
			return err
		}},
	} {
		if err := l.try(ctx); err != nil {
			return err
		}
	}
	if err := callsAtATime(ctx, pb.NewWatchClient(conn), put); err != nil {
		return err
	}
	return fillQuota(ctx, kv)
}

func repeated[T any](one T, n int) []T {
	all := make([]T, n)
	for i := range all {
		all[i] = one
	}
	return all
}

// callsAtATime opens the maximum number of calls on a connection. The next call must wait until one of them ends.
func callsAtATime(ctx context.Context, watch pb.WatchClient, put func(context.Context, int) error) error {
	var ends []context.CancelFunc
	for range fewStreams {
		open, end := context.WithCancel(ctx)
		defer end()
		ends = append(ends, end)
		if _, err := watch.Watch(open); err != nil {
			return err
		}
	}
	one, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if err := put(one, 1); status.Code(err) != codes.DeadlineExceeded {
		return fmt.Errorf("call %d on a connection: %v", fewStreams+1, err)
	}
	ends[0]()
	next, cancel := context.WithTimeout(ctx, quick)
	defer cancel()
	if err := put(next, 1); err != nil {
		return fmt.Errorf("a call after another one ended: %w", err)
	}
	return nil
}

// fillQuota writes until a write is rejected, which must happen at the quota.
func fillQuota(ctx context.Context, kv pb.KVClient) error {
	for written := 0; ; written += quotaValue {
		_, err := kv.Put(ctx, &pb.PutRequest{Key: fmt.Appendf(nil, "quota%d", written), Value: make([]byte, quotaValue)})
		switch {
		case err == nil && written > quota:
			return fmt.Errorf("%d bytes are taken with a quota of %d", written, quota)
		case err != nil && !strings.Contains(err.Error(), "etcdserver: mvcc: database space exceeded"):
			return err
		case err != nil && written < quota*9/10:
			return fmt.Errorf("with a quota of %d, already %d bytes are too much", quota, written)
		case err != nil:
			return nil
		}
	}
}
