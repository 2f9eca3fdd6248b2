package space

import (
	"context"
	"fmt"
	"testing"
	"time"

	"kvorum.io/e2e/harness/local"
)

// startWithSmallMember returns a cluster whose third member has a small volume and is stopped. The others keep all WAL files and get all requests.
func startWithSmallMember(t *testing.T) (*rig, *local.Member) {
	r := startOn(t, []int{1024, 1024, 64}, "--election-timeout=5000", "--max-wals=0", "--snapshot-count=1000000")
	small := r.cluster.Members[2]
	r.must(small.Stop(startLimit), "stop the small member")
	r.connectTo(r.cluster.Members[:2]...)
	return r, small
}

// overwrite writes twice as much as the small volume holds. The database never has more than 16 MB.
func (r *rig) overwrite() {
	for round := range 16 {
		_, err := r.write(load{prefix: "key/", valueBytes: 100_000, perTxn: 1, clients: 4}, 80)
		r.must(err, fmt.Sprint("write 8 MB in round ", round))
		r.must(r.compact(), "compact")
	}
}

// awaitSameData waits until a member has the first member's data. It fails at once if a member stops.
func (r *rig) awaitSameData(m *local.Member) {
	r.Helper()
	r.await(m.Name+" has the same data as the first member", func() bool {
		for _, member := range r.cluster.Members {
			if !member.Running() {
				r.Fatalf("%s has stopped", member.Name)
			}
		}
		ctx, cancel := context.WithTimeout(r.ctx, time.Second)
		defer cancel()
		want, wantErr := r.client.HashKV(ctx, r.cluster.Members[0].Client, 0)
		got, err := r.client.HashKV(ctx, m.Client, 0)
		return wantErr == nil && err == nil && got.HashRevision == want.HashRevision && got.CompactRevision == want.CompactRevision && got.Hash == want.Hash
	})
}

func (r *rig) mustHaveNoAlarm() {
	r.Helper()
	alarms, err := r.client.AlarmList(r.ctx)
	r.must(err, "list the alarms")
	if len(alarms.Alarms) > 0 {
		r.Fatalf("the data fits on every volume, but there are alarms: %v", alarms.Alarms)
	}
}

func TestAFollowerCatchesUpFromMoreWALThanItsVolumeHolds(t *testing.T) {
	for name, failPoint := range map[string]string{
		"slow sealing":    "mvcc.seal.before-force:50ms",
		"slow compaction": "mvcc.rewrite.before-swap:200ms",
	} {
		t.Run(name, func(t *testing.T) {
			r, small := startWithSmallMember(t)
			r.overwrite()
			r.must(r.cluster.Start(small, "KVORUM_FAIL_POINT="+failPoint), "restart")
			r.awaitSameData(small)
			r.mustHaveNoAlarm()
		})
	}
}

func TestAFollowerThatAppliesSlowlyDoesNotFillItsVolumeUnderLoad(t *testing.T) {
	r, small := startWithSmallMember(t)
	r.must(r.cluster.Start(small, "KVORUM_FAIL_POINT=mvcc.seal.before-force:200ms"), "restart")
	r.must(small.AwaitHealthy(startLimit), "restart")
	r.overwrite()
	r.awaitSameData(small)
	r.mustHaveNoAlarm()
}

// The followers apply quickly and keep forwarding writes, which the leader must not take faster than it applies them.
func TestALeaderThatAppliesSlowlyDoesNotFillItsVolumeUnderLoad(t *testing.T) {
	r, small := startWithSmallMember(t)
	r.must(r.cluster.Start(small, "KVORUM_FAIL_POINT=mvcc.seal.before-force:200ms"), "restart")
	r.must(small.AwaitHealthy(startLimit), "restart")
	r.moveLeaderTo(small)
	r.overwrite()
	r.awaitSameData(small)
	r.mustHaveNoAlarm()
}

func (r *rig) moveLeaderTo(m *local.Member) {
	status, err := r.client.Status(r.ctx, m.Client)
	r.must(err, "get the status")
	leader, err := r.cluster.Leader(startLimit)
	r.must(err, "find the leader")
	client, err := r.cluster.Client(leader)
	r.must(err, "connect to the leader")
	defer client.Close()
	_, err = client.MoveLeader(r.ctx, status.Header.MemberId)
	r.must(err, "move the leadership")
}
