package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	// Ten times the load may cost this many times as much. A quadratic cost would be a hundred times as much.
	tenfoldMost = 25
	// Less CPU time cannot be distinguished from the member's background work.
	leastTicks = 10
	workers    = 20
	// The number of changes to the watched key.
	changes = 20
)

// ticks returns the CPU time that the member has used, in hundredths of a second.
func ticks(t *target) (int, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", t.member.Pid()))
	if err != nil {
		return 0, err
	}
	fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
	var user, system int
	_, err = fmt.Sscan(fields[11]+" "+fields[12], &user, &system)
	return user + system, err
}

// each calls do for all numbers below n, with limited concurrency.
func each(n int, do func(i int) error) error {
	errs := make([]error, workers)
	var running sync.WaitGroup
	for worker := range workers {
		running.Go(func() {
			for i := worker; i < n && errs[worker] == nil; i += workers {
				errs[worker] = do(i)
			}
		})
	}
	running.Wait()
	return errors.Join(errs...)
}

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
		{"puts", 500, func(n int) error { return each(n, put) }},
		{"keys of a range", 500, func(n int) error {
			return each(50, func(int) error {
				r, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte("tenfold/"), RangeEnd: []byte("tenfold0"), Limit: int64(n)})
				if err == nil && len(r.Kvs) != n {
					err = fmt.Errorf("%d keys of %d", len(r.Kvs), n)
				}
				return err
			})
		}},
		{"operations of a transaction", 12, func(n int) error {
			return each(200, func(int) error {
				txn := &pb.TxnRequest{}
				for i := range n {
					txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: fmt.Appendf(nil, "tenfold/%06d", i)}}})
				}
				_, err := kv.Txn(ctx, txn)
				return err
			})
		}},
		{"leases", 300, func(n int) error {
			return each(n, func(int) error {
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
		var cost [2]int
		for i, n := range []int{one.few, 10 * one.few} {
			before, err := ticks(t)
			if err == nil {
				err = one.do(n)
			}
			after, failed := ticks(t)
			if err = errors.Join(err, failed); err != nil {
				return fmt.Errorf("%s: %w", one.what, err)
			}
			cost[i] = max(after-before, leastTicks)
		}
		t.note("%s: %.1f times", one.what, float64(cost[1])/float64(cost[0]))
		if cost[1] > tenfoldMost*cost[0] {
			return fmt.Errorf("%d %s cost %d ms, ten times as many %d ms", one.few, one.what, 10*cost[0], 10*cost[1])
		}
	}
	return nil
}
