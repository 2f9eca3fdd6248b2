package space

import (
	"context"
	"syscall"
	"testing"
	"time"

	"kvorum.io/e2e/harness/local"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func (r *rig) clientOf(members ...*local.Member) *clientv3.Client {
	r.Helper()
	client, err := r.cluster.Client(members...)
	r.must(err, "connect")
	r.Cleanup(func() { _ = client.Close() })
	return client
}

func TestASessionOnAFollowerSurvivesAHungLeader(t *testing.T) {
	r := start(t, 3, 64)
	leader, client := r.cluster.Members[0], r.clientOf(r.cluster.Members[1])
	r.moveLeaderTo(leader)
	lease, err := client.Grant(r.ctx, 6)
	r.must(err, "grant")
	renewals, err := client.KeepAlive(r.ctx, lease.ID)
	r.must(err, "keep the lease alive")
	<-renewals
	// The next renewal is due in two seconds. It must reach the leader before the others give up on it.
	time.Sleep(1700 * time.Millisecond)
	r.must(leader.Signal(syscall.SIGSTOP), "pause the leader")
	for range 4 {
		if <-renewals == nil {
			t.Fatal("the client has lost its session")
		}
	}
}

func TestALeaseSurvivesAPauseOfAllMembers(t *testing.T) {
	r := start(t, 3, 64)
	renewed, err := r.client.Grant(r.ctx, 5)
	r.must(err, "grant")
	abandoned, err := r.client.Grant(r.ctx, 5)
	r.must(err, "grant")
	signalAll := func(signal syscall.Signal) {
		for _, m := range r.cluster.Members {
			r.must(m.Signal(signal), "signal "+m.Name)
		}
	}
	signalAll(syscall.SIGSTOP)
	time.AfterFunc(7*time.Second, func() { signalAll(syscall.SIGCONT) })
	r.await("only the lease that nobody renews has expired", func() bool {
		ctx, cancel := context.WithTimeout(r.ctx, 30*time.Second)
		defer cancel()
		_, err := r.client.KeepAliveOnce(ctx, renewed.ID)
		r.must(err, "renew")
		left, err := r.client.TimeToLive(ctx, abandoned.ID)
		return err == nil && left.TTL == -1
	})
}
