package main

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// replace adds a learner, promotes it and removes another member. Each step is repeated until the member list shows it, because a response may
// be lost.
func (w *world) replace(f fault) error {
	w.joining.Lock()
	defer w.joining.Unlock()
	fresh, err := w.place()
	if err != nil {
		return err
	}
	fresh.busy = true
	defer w.release(fresh)
	var listed []*pb.Member
	step := func(what string, done func([]*pb.Member) bool, ask func(context.Context, pb.ClusterClient) error) error {
		return w.somewhere(what, func(ctx context.Context, m *member) error {
			cluster := pb.NewClusterClient(m.conn)
			list, err := cluster.MemberList(ctx, &pb.MemberListRequest{Linearizable: true})
			if err != nil {
				return err
			}
			if listed = list.Members; done(listed) {
				return nil
			}
			if err := ask(ctx, cluster); err != nil {
				return err
			}
			return errNotYet
		})
	}
	id := func(m *member) uint64 {
		for _, one := range listed {
			if slices.Contains(one.PeerURLs, m.Peer) {
				return one.ID
			}
		}
		return 0
	}
	if err := step("adding a learner", func([]*pb.Member) bool { return id(fresh) != 0 }, func(ctx context.Context, c pb.ClusterClient) error {
		_, err := c.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: []string{fresh.Peer}, IsLearner: true})
		return err
	}); err != nil {
		return err
	}
	var initial []string
	for _, one := range listed {
		name := one.Name
		if one.ID == id(fresh) {
			name = fresh.Name
		}
		initial = append(initial, name+"="+one.PeerURLs[0])
	}
	w.mu.Lock()
	w.cluster.Joining(strings.Join(initial, ","))
	w.mu.Unlock()
	if err := w.start(fresh); err != nil {
		return err
	}
	if err := step("promoting the learner", func(all []*pb.Member) bool {
		return slices.ContainsFunc(all, func(one *pb.Member) bool { return one.ID == id(fresh) && !one.IsLearner })
	}, func(ctx context.Context, c pb.ClusterClient) error {
		_, err := c.MemberPromote(ctx, &pb.MemberPromoteRequest{ID: id(fresh)})
		return err
	}); err != nil {
		return err
	}
	if err := requireRunning(fresh); err != nil {
		return err
	}
	w.archive(fresh)
	old := w.take(f)
	w.mu.Lock()
	w.members = append(w.members, fresh)
	w.mu.Unlock()
	if old == nil { // all have a fault, so the new one goes again
		old = fresh
	}
	gone := id(old)
	if err := step("removing a member", func(all []*pb.Member) bool {
		return !slices.ContainsFunc(all, func(one *pb.Member) bool { return one.ID == gone })
	}, func(ctx context.Context, c pb.ClusterClient) error {
		_, err := c.MemberRemove(ctx, &pb.MemberRemoveRequest{ID: gone})
		return err
	}); err != nil {
		return err
	}
	w.mu.Lock()
	w.members = slices.DeleteFunc(w.members, func(m *member) bool { return m == old })
	w.mu.Unlock()
	old.archive.stop()
	<-old.archive.done
	old.Kill()
	return errors.Join(old.conn.Close(), old.disk.unmount(), os.Remove(old.disk.device))
}
