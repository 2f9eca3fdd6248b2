package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand"
	"net/http"
	"time"

	"kvorum.io/e2e/reliability/histories/history"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"kvorum.io/e2e/harness/suite"
)

const (
	// The store raises shorter TTLs to this minimum.
	shortestLease = 2
	longestLease  = 4
	holdersLease  = 10
	// The range of the tenants' keys.
	tenantKeys, tenantKeysEnd = "lease/", "lease0"
	// A client that waits for a lock gives up before its lease expires.
	patience = 8 * time.Second
	tenure   = 300 * time.Millisecond
)

func (w *world) anybody(rng *rand.Rand) *member {
	members := w.all()
	return members[rng.Intn(len(members))]
}

func grant(m *member, seconds int64) (*pb.LeaseGrantResponse, error) {
	return pb.NewLeaseClient(m.conn).LeaseGrant(suite.Within(callLimit), &pb.LeaseGrantRequest{TTL: seconds})
}

// tenant puts keys with leases, renews the leases a few times, and then abandons them.
func (w *world) tenant(ctx context.Context, id int, rng *rand.Rand) {
	for n := 0; ctx.Err() == nil; n++ {
		m := w.anybody(rng)
		begin := w.now()
		granted, err := grant(m, shortestLease+rng.Int63n(longestLease-shortestLease+1))
		if err != nil {
			time.Sleep(pollPause)
			continue
		}
		live := time.Duration(granted.TTL) * time.Second
		lease := history.Lease{ID: granted.ID, Key: fmt.Sprintf("%s%d.%d", tenantKeys, id, n), Time: live,
			Renewals: []history.Renewal{{Span: history.Span{Begin: begin, End: w.now()}, Answered: true}}}
		_, err = pb.NewKVClient(m.conn).Put(suite.Within(callLimit), &pb.PutRequest{Key: []byte(lease.Key), Lease: lease.ID})
		for range rng.Intn(5) {
			if err != nil || ctx.Err() != nil {
				break
			}
			time.Sleep(time.Duration(rng.Int63n(int64(live))))
			lease.Renewals = append(lease.Renewals, w.renew(w.anybody(rng), lease.ID))
		}
		w.note(func(h *history.History) { h.Leases = append(h.Leases, lease) })
	}
}

func (w *world) renew(m *member, lease int64) history.Renewal {
	begin := w.now()
	err := keepAlive(m, lease, callLimit)
	return history.Renewal{Span: history.Span{Begin: begin, End: w.now()}, Answered: err == nil}
}

var errLeaseGone = errors.New("the lease is gone")

func keepAlive(m *member, lease int64, limit time.Duration) error {
	_, err := call(limit, func(ctx context.Context) (any, error) {
		stream, err := pb.NewLeaseClient(m.conn).LeaseKeepAlive(ctx)
		if err != nil {
			return nil, err
		}
		if err := stream.Send(&pb.LeaseKeepAliveRequest{ID: lease}); err != nil {
			return nil, err
		}
		r, err := stream.Recv()
		if err == nil && r.TTL <= 0 {
			err = errLeaseGone
		}
		return nil, err
	})
	return err
}

// ask calls the JSON gateway, which serves the lock and election APIs.
func ask[T any](m *member, path string, request any) (T, error) {
	var answer T
	body, err := json.Marshal(request)
	if err != nil {
		return answer, err
	}
	r, err := (&http.Client{Timeout: patience}).Post(m.Client+path, "application/json", bytes.NewReader(body))
	if err != nil {
		return answer, err
	}
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	if err == nil && r.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", r.Status, text)
	}
	if err == nil {
		err = json.Unmarshal(text, &answer)
	}
	return answer, err
}

type header struct {
	Revision int64 `json:"revision,string"`
}

// line is a position in the queue for a lock.
type line struct {
	Name  []byte `json:"name"`
	Lease int64  `json:"lease,string"`
	Value []byte `json:"value,omitempty"`
}

type locked struct {
	Header header `json:"header"`
	Key    []byte `json:"key"`
}

// locker takes a lock repeatedly. Sometimes it does not unlock, so that the expiry of its lease must release the lock.
func (w *world) locker(ctx context.Context, rng *rand.Rand) {
	for ; w.proceed(ctx); time.Sleep(pollPause) {
		m := w.anybody(rng)
		granted, err := grant(m, holdersLease)
		if err != nil {
			continue
		}
		got, err := ask[locked](m, "/v3/lock/lock", line{Name: []byte("lock"), Lease: granted.ID})
		if err == nil {
			w.held("lock/", string(got.Key), got.Header.Revision, m)
			time.Sleep(time.Duration(rng.Int63n(int64(tenure))))
		}
		if err != nil || rng.Intn(5) > 0 {
			revoke(m, granted.ID)
		}
	}
}

type office struct {
	Name  []byte `json:"name"`
	Key   []byte `json:"key"`
	Rev   int64  `json:"rev,string"`
	Lease int64  `json:"lease,string"`
}

type elected struct {
	Leader office `json:"leader"`
}

// candidate campaigns in an election. The response does not say at which revision it became the leader, so it checks that its key still
// exists.
func (w *world) candidate(ctx context.Context, rng *rand.Rand) {
	for ; w.proceed(ctx); time.Sleep(pollPause) {
		m := w.anybody(rng)
		granted, err := grant(m, holdersLease)
		if err != nil {
			continue
		}
		got, err := ask[elected](m, "/v3/election/campaign", line{Name: []byte("office"), Lease: granted.ID, Value: []byte("me")})
		if err == nil {
			r, err := pb.NewKVClient(m.conn).Range(suite.Within(callLimit), &pb.RangeRequest{Key: got.Leader.Key})
			if err == nil && len(r.Kvs) == 1 && r.Kvs[0].CreateRevision == got.Leader.Rev {
				w.held("office/", string(got.Leader.Key), r.Header.Revision, m)
			}
			time.Sleep(time.Duration(rng.Int63n(int64(tenure))))
			_, _ = ask[struct{}](m, "/v3/election/resign", map[string]office{"leader": got.Leader})
		}
		if err != nil || rng.Intn(5) > 0 {
			revoke(m, granted.ID)
		}
	}
}

func (w *world) held(line, key string, revision int64, m *member) {
	w.note(func(h *history.History) {
		h.Tenures = append(h.Tenures, history.Tenure{Line: line, Key: key, Revision: revision, Member: m.Name, At: w.now()})
	})
}

// revoke revokes a lease. If that fails, the lease expires.
func revoke(m *member, lease int64) {
	_, _ = pb.NewLeaseClient(m.conn).LeaseRevoke(suite.Within(callLimit), &pb.LeaseRevokeRequest{ID: lease})
}
