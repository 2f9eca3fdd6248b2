package disasters

import (
	"context"
	"os"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"kvorum.io/e2e/harness/suite"
)

func (c *connection) members(ctx context.Context) ([]*pb.Member, error) {
	list, err := c.MemberList(ctx, &pb.MemberListRequest{Linearizable: true})
	return list.GetMembers(), err
}

func (w *world) memberID(s *site, n *node) uint64 {
	for _, m := range read(w, s.members) {
		if slices.Contains(m.PeerURLs, n.Peer) {
			return m.ID
		}
	}
	return 0
}

// replaceMember adds a member and then removes another, which also works in a cluster of one.
func (w *world) replaceMember(s *site) {
	w.catchUp()
	leaving := pick(w.random, s.nodes...)
	w.addMember(s)
	w.removeMember(s, leaving)
}

func (w *world) addMember(s *site) {
	m, err := s.cluster.Place(w.unique("m"))
	w.must(err)
	n := w.newNode(m)
	w.retry("a new learner", func(ctx context.Context) error {
		return unless(suite.ErrorOf(s.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: []string{n.Peer}, IsLearner: true})), rpctypes.ErrPeerURLExist)
	})
	id := w.memberID(s, n)
	// The learner may ask any member for the list, so all must know it.
	for _, other := range s.nodes {
		read(w, other.client.members)
	}
	s.nodes = append(s.nodes, n)
	s.cluster.Joining(s.initialCluster())
	w.must(s.start(n))
	w.must(n.AwaitServing(waitLimit))
	w.interrupted(func() {
		w.retry("the promotion of the learner", func(ctx context.Context) error {
			return unless(suite.ErrorOf(s.MemberPromote(ctx, &pb.MemberPromoteRequest{ID: id})), rpctypes.ErrMemberNotLearner)
		})
	})
	read(w, n.client.members)
	s.balancer.LeadTo(s.urls()...)
	w.reconnect()
}

func (w *world) removeMember(s *site, n *node) {
	s.nodes = slices.DeleteFunc(s.nodes, func(other *node) bool { return other == n })
	s.balancer.LeadTo(s.urls()...)
	id := w.memberID(s, n)
	w.retry("the removal of a member", func(ctx context.Context) error {
		return unless(suite.ErrorOf(s.MemberRemove(ctx, &pb.MemberRemoveRequest{ID: id})), rpctypes.ErrMemberNotFound)
	})
	s.kill(n)
	n.client.Close()
	s.cluster.Joining(s.initialCluster())
	w.reconnect()
}

// wipeMember starts one of Kvorum's members on an empty disk with its usual flags. It must rejoin with all data, or exit so that it is replaced.
func (w *world) wipeMember() {
	s := w.kvorumSite()
	if len(s.nodes) == 1 {
		s = w.standby
	}
	if len(s.nodes) == 1 {
		w.wipeStandby()
		return
	}
	w.settle()
	n := pick(w.random, s.nodes...)
	s.kill(n)
	w.must(os.RemoveAll(n.Dir))
	w.must(s.start(n))
	n.expected = false
	w.retry("the emptied member to rejoin or exit", func(ctx context.Context) error {
		if !n.Running() {
			return nil
		}
		return suite.ErrorOf(n.client.revision(ctx))
	})
	if n.expected = n.Running(); n.expected {
		w.outcome("an emptied member rejoined")
	} else {
		w.outcome("an emptied member was refused")
		w.removeMember(s, n)
		w.addMember(s)
	}
	w.settle()
}

func (w *world) wipeStandby() {
	w.must(w.standby.wipe())
	w.standby.repository, w.floor = w.newRepository(), 0
	w.must(w.standby.start(w.standby.nodes...))
	for _, n := range w.standby.nodes {
		read(w, n.client.members)
	}
	w.interruptedWithin(commandTime/3, w.catchUp)
}
