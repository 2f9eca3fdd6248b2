package space

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"kvorum.io/e2e/harness/local"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const noSpace = "because it has no disk space"

var megabytes = load{prefix: "large/", valueBytes: 1_000_000, perTxn: 1, clients: 1}

// startLedByFirst returns three members of which the first one leads and gets all requests.
func startLedByFirst(t *testing.T, volumeMiB int, flags ...string) (r *rig, leader, second, third *local.Member) {
	r = start(t, 3, volumeMiB, append(flags, "--heartbeat-interval=200", "--election-timeout=3000")...)
	members := r.cluster.Members
	r.moveLeaderTo(members[0])
	r.connectTo(members[0])
	return r, members[0], members[1], members[2]
}

func (r *rig) mustWrite(l load, keys int64) {
	r.Helper()
	_, err := r.write(l, keys)
	r.must(err, "write")
}

func (r *rig) page(m *local.Member, path string) string {
	r.Helper()
	body, err := local.Get(m.Client+path, testLimit)
	if body == "" { // An unhealthy member sends a body with its error status.
		r.must(err, "get "+path)
	}
	return body
}

// status returns an empty response if the member does not answer, and fails if it has exited.
func (r *rig) status(m *local.Member) *clientv3.StatusResponse {
	r.Helper()
	if !m.Running() {
		r.Fatalf("%s has exited", m.Name)
	}
	ctx, cancel := context.WithTimeout(r.ctx, time.Second)
	defer cancel()
	response, err := r.client.Status(ctx, m.Client)
	if err != nil {
		return &clientv3.StatusResponse{}
	}
	return response
}

func (r *rig) awaitReportOfNoSpace(m *local.Member) {
	r.Helper()
	r.await("the status of "+m.Name+" names the cause", func() bool { return strings.Contains(fmt.Sprint(r.status(m).Errors), noSpace) })
	r.mustContain(r.page(m, "/health"), `"health":"false"`, noSpace)
	r.mustContain(r.page(m, "/metrics"), "\nkvorum_space_exhausted 1\n")
	r.mustContain(r.page(m, "/livez"), "ok")
}

func (r *rig) awaitRecovery(m *local.Member) {
	r.Helper()
	r.awaitSameData(m)
	r.must(m.AwaitHealthy(startLimit), "wait for "+m.Name)
	r.mustContain(r.page(m, "/metrics"), "\nkvorum_space_exhausted 0\n")
}

func (r *rig) awaitWrites() {
	r.Helper()
	r.await("writes work without a disarm", func() bool {
		_, err := r.client.Put(r.ctx, "writable", "")
		return err == nil
	})
}

func (r *rig) restart(members ...*local.Member) {
	r.Helper()
	for _, m := range members {
		m.Kill()
		r.must(r.cluster.Start(m), "restart "+m.Name)
	}
}

func (r *rig) mustBeUnavailable(err error, what string) {
	r.Helper()
	if status.Code(err) != codes.Unavailable || !strings.Contains(err.Error(), noSpace) {
		r.Fatalf("%s ended with %v", what, err)
	}
}

func TestALeaderWithoutRoomFallsBehindAndSaysWhyWhileTheOthersWrite(t *testing.T) {
	r, full, second, third := startLedByFirst(t, 128)
	r.connectTo(second, third)
	connection := r.clientOf(full).ActiveConnection()
	watch, err := pb.NewWatchClient(connection).Watch(r.ctx)
	r.must(err, "open a watch")
	create := &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte("unchanged")}}
	r.must(watch.Send(&pb.WatchRequest{RequestUnion: create}), "create a watcher")
	_, err = watch.Recv()
	r.must(err, "create a watcher")

	foreign := r.occupyOn(full, 0)
	r.await("another member leads", func() bool {
		leader := r.status(second).Leader
		return leader != 0 && leader == r.status(third).Leader && leader != r.status(full).Header.GetMemberId()
	})
	r.mustWrite(megabytes, 30)
	r.awaitReportOfNoSpace(full)
	_, err = watch.Recv()
	r.mustBeUnavailable(err, "the watch")
	_, err = pb.NewKVClient(connection).Put(r.ctx, &pb.PutRequest{Key: []byte("key")})
	r.mustBeUnavailable(err, "a put")

	r.restart(full)
	r.awaitReportOfNoSpace(full)
	r.mustHaveNoAlarm()
	r.must(os.Remove(foreign), "remove the foreign file")
	r.awaitRecovery(full)
}

func TestABurstStopsNeitherOfTwoFollowersWithLittleRoom(t *testing.T) {
	r, _, second, third := startLedByFirst(t, 256)
	r.connectTo(r.cluster.Members...)
	r.occupyOn(second, 40*mib)
	r.occupyOn(third, 40*mib)
	r.fill(load{prefix: "large/", valueBytes: 1_000_000, perTxn: 1, clients: 32})
	r.awaitSameData(second)
	r.awaitSameData(third)
	r.restart(second, third)
	r.must(second.AwaitServing(startLimit), "restart")
	r.must(third.AwaitServing(startLimit), "restart")
	r.await("a delete works", func() bool {
		_, err := r.client.Delete(r.ctx, "large/", clientv3.WithPrefix())
		return err == nil
	})
	r.must(r.compact(), "compact")
	r.awaitWrites()
	r.awaitRecovery(second)
	r.awaitRecovery(third)
}

func TestAMemberThatWasFullFirstCatchesUpAfterADeleteAndACompaction(t *testing.T) {
	r, _, _, fuller := startLedByFirst(t, 64)
	r.occupyOn(fuller, r.freeBytesOn(fuller)-16*mib)
	r.fill(megabytes)
	r.awaitReportOfNoSpace(fuller)
	_, err := r.client.Delete(r.ctx, "large/", clientv3.WithPrefix())
	r.must(err, "delete")
	r.must(r.compact(), "compact")
	r.awaitWrites()
	r.awaitRecovery(fuller)
}

func TestThePreviousReleaseFollowsThroughFullVolumesAndCanBeRolledBackTo(t *testing.T) {
	if *old == "" {
		t.Fatal("name the previous release's executable with -old")
	}
	r, leader, older, full := startLedByFirst(t, 128)
	r.cluster.Program = *old
	r.restart(older)
	r.must(older.AwaitHealthy(startLimit), "roll back one member")
	blocker := r.occupyOn(full, 2*mib)
	r.mustWrite(megabytes, 10)
	r.awaitReportOfNoSpace(full)
	r.mustHaveNoAlarm()

	foreign := r.occupyOn(leader, 10*mib)
	r.fill(load{prefix: "late/", valueBytes: 100_000, perTxn: 1, clients: 1})
	r.must(os.Remove(foreign), "remove the foreign file")
	r.awaitWrites()
	r.awaitSameData(older)
	r.must(older.AwaitHealthy(startLimit), "the alarm ends on the older member")

	r.must(os.Remove(blocker), "remove the foreign file")
	r.awaitRecovery(full)
	r.must(leader.Stop(startLimit), "stop")
	r.restart(leader)
	r.must(leader.AwaitHealthy(startLimit), "roll back the leader")
	r.awaitSameData(older)
}

func TestMembersStartAndDeleteOnVolumesWithoutAFreeByte(t *testing.T) {
	r, _, _, _ := startLedByFirst(t, 128)
	r.mustWrite(load{prefix: "key/", valueBytes: 1_000, perTxn: 10, clients: 1}, 100)
	var foreign []string
	for _, m := range r.cluster.Members {
		r.awaitSameData(m)
		foreign = append(foreign, r.occupyOn(m, 0))
	}
	r.await("puts are refused", func() bool {
		_, err := r.client.Put(r.ctx, "late", "")
		return errors.Is(err, rpctypes.ErrNoSpace)
	})
	r.restart(r.cluster.Members...)
	for _, m := range r.cluster.Members {
		r.must(m.AwaitServing(startLimit), "restart")
	}
	var deleted *clientv3.DeleteResponse
	r.await("a delete works", func() bool {
		var err error
		deleted, err = r.client.Delete(r.ctx, "key/00000000", clientv3.WithPrefix())
		return err == nil
	})
	_, err := r.client.Compact(r.ctx, deleted.Header.Revision)
	r.must(err, "compact")
	if left := r.count("key/"); left != 90 {
		t.Fatalf("%d keys are left", left)
	}
	for _, file := range foreign {
		r.must(os.Remove(file), "remove the foreign file")
	}
	r.awaitWrites()
	for _, m := range r.cluster.Members {
		r.awaitRecovery(m)
	}
}

func TestAFollowerWithoutRoomForASnapshotSaysSoAndLaterRaisesNoAlarm(t *testing.T) {
	r, _, _, lagging := startLedByFirst(t, 128, "--max-wals=1")
	r.mustWrite(megabytes, 24)
	r.awaitSameData(lagging)
	r.must(lagging.Stop(startLimit), "stop")
	r.mustWrite(megabytes, 24)
	r.must(r.compact(), "compact")
	foreign := r.occupyOn(lagging, 20*mib)
	r.must(r.cluster.Start(lagging), "restart")
	r.awaitReportOfNoSpace(lagging)
	r.mustHaveNoAlarm()

	// The snapshot now fits, but only by using the reserve of 16 MiB.
	file, err := os.Stat(foreign)
	r.must(err, "stat the foreign file")
	r.must(os.Truncate(foreign, file.Size()-(34*mib-r.freeBytesOn(lagging))), "shrink the foreign file")
	r.awaitRecovery(lagging)
	r.mustHaveNoAlarm()
}

func TestAFollowerFreesTheWALOfABackupChainForASnapshot(t *testing.T) {
	r, leader, _, lagging := startLedByFirst(t, 128, fmt.Sprint("--quota-backend-bytes=", 64*mib))
	r.mustWrite(load{prefix: "first/", perTxn: 1, clients: 1}, 1)
	output, err := exec.CommandContext(r.ctx, *server, "backup", "--endpoints", leader.Client, "--destination", t.TempDir()).CombinedOutput()
	r.must(err, "back up: "+string(output))
	r.mustWrite(megabytes, 48)
	r.awaitSameData(lagging)
	r.must(lagging.Stop(startLimit), "stop")
	for part := range 6 {
		for key := range int64(8) {
			r.must(r.commit([]clientv3.Op{clientv3.OpPut(megabytes.key(int64(part)*8+key), strings.Repeat("w", megabytes.valueBytes))}), "overwrite")
		}
		r.must(r.compact(), "compact")
	}
	r.must(r.cluster.Start(lagging), "restart")
	r.awaitRecovery(lagging)
	r.mustHaveNoAlarm()
}
