package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	keptRevisions = 20
	scheduleLead  = 10 * time.Second // the least time between setting a schedule and its first run
)

// leaderTransfer asks with a KvorumOperation for a named follower to lead, while clients write. That takes one election and restarts no member.
func leaderTransfer(w *world) error {
	d := w.the()
	uids, err := d.uids()
	if err != nil {
		return err
	}
	return d.underWrites("transfer", 1, func(*ledger) error {
		old, err := d.agreedLeader()
		if err != nil {
			return err
		}
		target := slices.DeleteFunc(slices.Sorted(maps.Keys(uids)), func(name string) bool { return name == old })[0]
		begin := time.Now()
		if err := d.operate(fmt.Sprint("transfer-", begin.Unix()), "transferLeader: {to: "+target+"}", 2*time.Minute); err != nil {
			return err
		}
		note("leadership moved from %s to %s in %v", old, target, time.Since(begin).Round(time.Second))
		if now, err := d.agreedLeader(); err != nil || now != target {
			return fmt.Errorf("the operation has succeeded, but the members' leader is %q instead of %s (error: %v)", now, target, err)
		}
		err = await("the cluster's status names the new leader", time.Minute, func() error {
			named, _, err := d.leader()
			if err == nil && named != target {
				err = fmt.Errorf("it names %s instead of %s", named, target)
			}
			return err
		})
		if err != nil {
			return err
		}
		if err := d.ready(time.Minute); err != nil {
			return err
		}
		return d.unchanged(uids)
	})
}

// agreedLeader waits until all members report the same leader, and returns its name.
func (d deployed) agreedLeader() (name string, err error) {
	err = await("all members report the same leader", 30*time.Second, func() error {
		return d.open(func(ctx context.Context, c *clientv3.Client, endpoints []string) error {
			reported := map[uint64]bool{}
			for _, endpoint := range endpoints {
				status, err := c.Status(ctx, endpoint)
				if err != nil {
					return err
				}
				reported[status.Leader] = true
			}
			list, err := c.MemberList(ctx)
			if err != nil {
				return err
			}
			for _, m := range list.Members {
				if len(reported) == 1 && reported[m.ID] {
					name = m.Name
					return nil
				}
			}
			return fmt.Errorf("they report the member IDs %x", slices.Sorted(maps.Keys(reported)))
		})
	})
	return name, err
}

// compaction schedules a compaction for the next full minute. The history stays until then; afterwards every member has exactly the revisions that were to be kept.
func compaction(w *world) error {
	d := w.the()
	if err := d.fill("history", 2*keptRevisions); err != nil {
		return err
	}
	before, err := d.content()
	if err != nil {
		return err
	}
	newest, err := d.revision()
	if err != nil {
		return err
	}
	oldest := newest - keptRevisions
	due := time.Now().UTC().Add(scheduleLead + time.Minute).Truncate(time.Minute)
	if err := d.patch(fmt.Sprintf(`{"maintenance": {"compaction": {"schedule": "%d %d * * *", "keepRevisions": %d}}}`, due.Minute(), due.Hour(), keptRevisions)); err != nil {
		return err
	}
	a, err := d.access()
	if err != nil {
		return err
	}
	for _, endpoint := range a.endpoints() {
		if err := awaitCompaction(a, endpoint, oldest, due); err != nil {
			return err
		}
	}
	note("all members compacted up to revision %d, %v after the scheduled time", oldest, time.Since(due).Round(time.Second))
	if after, err := d.content(); err != nil || !slices.Equal(before, after) {
		return fmt.Errorf("%d keys before the compaction, %d after it; first difference: %s (error: %v)", len(before), len(after), difference(before, after), err)
	}
	if err := w.told(d.namespace, d.name, "Compacted"); err != nil {
		return err
	}
	if err := d.patch(`{"maintenance": {"compaction": null}}`); err != nil {
		return err
	}
	return d.ready(time.Minute)
}

// awaitCompaction waits until one member refuses the revision before the oldest. It fails if that happens before the due time, or if the oldest is gone too.
func awaitCompaction(a access, endpoint string, oldest int64, due time.Time) error {
	c, err := a.client(endpoint)
	if err != nil {
		return err
	}
	defer c.Close()
	readAt := func(revision int64) error {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		_, err := c.Get(ctx, "history/0000", clientv3.WithRev(revision))
		return err
	}
	err = await(endpoint+" has compacted its history", time.Until(due)+2*time.Minute, func() error {
		if err := readAt(oldest - 1); !errors.Is(err, rpctypes.ErrCompacted) {
			return fmt.Errorf("a read at revision %d returns the error %v", oldest-1, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if early := time.Until(due); early > 0 {
		return fmt.Errorf("%s compacted its history %v before the scheduled time", endpoint, early)
	}
	if err := readAt(oldest); err != nil {
		return fmt.Errorf("%s must keep revision %d: %w", endpoint, oldest, err)
	}
	return nil
}
