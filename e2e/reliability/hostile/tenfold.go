package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"kvorum.io/e2e/harness/suite"
)

const (
	// Ten times the load may cost this many times as much. A quadratic cost would be a hundred times as much.
	tenfoldMost = 25
	// Less CPU time cannot be distinguished from the member's background work.
	leastCPU = 100 * time.Millisecond
	workers  = 20
	// The number of changes to the watched key.
	changes = 20
)

// tenfold checks that ten times the load costs about ten times the CPU time, and not a hundred times.
func tenfold(ctx context.Context, t *target) error {
	conn, err := connect(t)
	if err != nil {
		return err
	}
	defer conn.Close()
	kv, lease := pb.NewKVClient(conn), pb.NewLeaseClient(conn)
	put := func(i int) error {
		_, err := kv.Put(ctx, &pb.PutRequest{Key: fmt.Appendf(nil, "tenfold/%06d", i), Value: make([]byte, 100)})
		return err
	}
	watched := func(n int) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		stream, err := pb.NewWatchClient(conn).Watch(ctx)
		if err != nil {
			return err
		}
		receive := func(times int) error {
			for range times {
				if _, err := stream.Recv(); err != nil {
					return err
				}
			}
			return nil
		}
		create := &pb.WatchCreateRequest{Key: []byte("tenfold/000000")}
		for range n {
			if err := stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}); err != nil {
				return err
			}
			if err := receive(1); err != nil {
				return err
			}
		}
		for range changes {
			if err := errors.Join(put(0), receive(n)); err != nil {
				return err
			}
		}
		return nil
	}
	for _, one := range []struct {
		what string
		few  int
		do   func(n int) error
	}{
		{"puts", 500, func(n int) error { return suite.InParallel(workers, n, put) }},
		{"keys of a range", 500, func(n int) error {
			return suite.InParallel(workers, 50, func(int) error {
				r, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte("tenfold/"), RangeEnd: []byte("tenfold0"), Limit: int64(n)})
				if err == nil && len(r.Kvs) != n {
					err = fmt.Errorf("%d keys of %d", len(r.Kvs), n)
				}
				return err
			})
		}},
		{"operations of a transaction", 12, func(n int) error {
			return suite.InParallel(workers, 200, func(int) error {
				txn := &pb.TxnRequest{}
				for i := range n {
					txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: fmt.Appendf(nil, "tenfold/%06d", i)}}})
				}
				_, err := kv.Txn(ctx, txn)
				return err
			})
		}},
		{"leases", 300, func(n int) error {
			return suite.InParallel(workers, n, func(int) error {
				r, err := lease.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 1000})
				if err == nil {
					_, err = lease.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: r.ID})
				}
				return err
			})
		}},
		{"watchers of a key", 100, watched},
	} {
		if err := one.do(10 * one.few); err != nil { // so that both are measured warm
			return fmt.Errorf("%s: %w", one.what, err)
		}
		var cost [2]time.Duration
		for i, n := range []int{one.few, 10 * one.few} {
			before, err := t.member.CPUTime()
			if err == nil {
				err = one.do(n)
			}
			after, failed := t.member.CPUTime()
			if err = errors.Join(err, failed); err != nil {
				return fmt.Errorf("%s: %w", one.what, err)
			}
			cost[i] = max(after-before, leastCPU)
		}
		t.note("%s: %.1f times", one.what, float64(cost[1])/float64(cost[0]))
		if cost[1] > tenfoldMost*cost[0] {
			return fmt.Errorf("%d %s cost %v, ten times as many %v", one.few, one.what, cost[0], cost[1])
		}
	}
	return nil
}
