package space

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// writesAgain is the last step of the manual's procedure. One disarm must be enough.
func (r *rig) writesAgain() {
	r.Helper()
	r.disarm()
	_, err := r.write(load{prefix: "after/", valueBytes: 100_000, perTxn: 1, clients: 1}, 50)
	r.must(err, "write after the alarm was disarmed")
}

func TestAVolumeFullOfSmallKeysIsFreedByOneDelete(t *testing.T) {
	r := start(t, 1, 128)
	keys := r.fill(load{prefix: "small/", valueBytes: 100, perTxn: 128, clients: 4})
	if keys < 200_000 {
		t.Fatalf("a volume of 128 MiB took only %d small keys", keys)
	}
	r.mustContain(r.logLine("NOSPACE"), "free disk space is below the reserve", `"free-bytes":`, `"reserve-bytes":`)
	r.killAndRestart()
	deleted, err := r.client.Delete(r.ctx, "small/", clientv3.WithPrefix())
	r.must(err, "delete all keys")
	if deleted.Deleted != keys {
		t.Fatalf("%d keys were deleted, but %d were acknowledged", deleted.Deleted, keys)
	}
	r.must(r.compact(), "compact")
	r.writesAgain()
	r.killAndRestart()
	if left := r.count("small/"); left != 0 {
		t.Fatalf("%d deleted keys are back", left)
	}
}

func TestALeaseWhoseKeysFillTheVolumeCanBeRevoked(t *testing.T) {
	r := start(t, 1, 64)
	lease, err := r.client.Grant(r.ctx, 3600)
	r.must(err, "grant")
	r.fill(load{prefix: fmt.Sprintf("%0300d", 0), perTxn: 128, clients: 4, lease: lease.ID})
	_, err = r.client.Revoke(r.ctx, lease.ID)
	r.must(err, "revoke")
	r.must(r.compact(), "compact")
	r.writesAgain()
}

func TestDeletingEverySecondLargeValueFreesAFullVolume(t *testing.T) {
	r := start(t, 1, 256)
	large := load{prefix: "large/", valueBytes: 200_000, perTxn: 1, clients: 1}
	keys := r.fill(large)
	if keys*200_000 < 256*mib*3/4 {
		t.Fatalf("%d values of 200 kB are less than three quarters of the volume", keys)
	}
	for i := int64(0); i < keys; i += 2 {
		_, err := r.client.Delete(r.ctx, large.key(i))
		r.must(err, "delete")
	}
	r.must(r.compact(), "compact")
	r.writesAgain()
	_, err := r.client.Defragment(r.ctx, r.cluster.Members[0].Client)
	r.must(err, "defragment")
	r.await("a third of the volume is free", func() bool { return r.freeBytes() > 256*mib/3 })
	if left := r.count("large/"); left != keys/2 {
		t.Fatalf("%d of %d keys are left", left, keys)
	}
}

func TestOldWALFilesGiveWayBeforeWritesAreRefused(t *testing.T) {
	r := start(t, 1, 128, "--max-wals=0", "--snapshot-count=1000000")
	for round := range 12 {
		_, err := r.write(load{prefix: "key/", valueBytes: 20_000, perTxn: 10, clients: 4}, 1_000)
		r.must(err, fmt.Sprint("write 20 MB in round ", round))
		r.must(r.compact(), "compact")
	}
}

func TestConcurrentLargeWritesStopNoMemberOfASmallCluster(t *testing.T) {
	fillWithLargeValuesAndFree(start(t, 3, 64, "--election-timeout=5000"))
}

// The others have space and keep accepting writes, so this member must take its checkpoints although it is always behind with sealing.
func TestAMemberThatSealsSlowlyDoesNotFillItsVolumeWithWAL(t *testing.T) {
	r := start(t, 3, 64, "--election-timeout=5000")
	slow := r.cluster.Members[2]
	slow.Kill()
	r.must(r.cluster.Start(slow, "KVORUM_FAIL_POINT=mvcc.seal.before-force:200ms"), "restart with a slow disk")
	r.must(r.cluster.AwaitAllHealthy(r.ctx, startLimit), "wait for all members")
	// The slow member may need a snapshot, and then never learns the results of the proposals that the snapshot skips.
	r.connectTo(r.cluster.Members[:2]...)
	// If the WAL kept each value too, at most 33 would fit.
	if written := fillWithLargeValuesAndFree(r); written <= 33 {
		t.Errorf("the volumes were full after %d values of 1 MB", written)
	}
	r.connectTo(slow)
	r.writesAgain()
}

func fillWithLargeValuesAndFree(r *rig) int64 {
	written := r.fill(load{prefix: "large/", valueBytes: 1_000_000, perTxn: 1, clients: 64})
	_, err := r.client.Delete(r.ctx, "large/", clientv3.WithPrefix())
	r.must(err, "delete all keys")
	r.must(r.compact(), "compact")
	for _, m := range r.cluster.Members {
		r.awaitSameData(m)
		_, err = r.client.Defragment(r.ctx, m.Client)
		r.must(err, "defragment "+m.Name)
	}
	r.writesAgain()
	return written
}

func TestTheQuotaIsLoggedAsTheCauseOfItsAlarm(t *testing.T) {
	r := start(t, 1, 128, "--quota-backend-bytes=4000000")
	r.fill(load{prefix: "key/", valueBytes: 100_000, perTxn: 1, clients: 1})
	r.mustContain(r.logLine("NOSPACE"), "--quota-backend-bytes", `"quota-bytes":4000000`, `"free-bytes":`)
	_, err := r.client.Delete(r.ctx, "key/", clientv3.WithPrefix())
	r.must(err, "delete all keys")
	r.must(r.compact(), "compact")
	r.killAndRestart()
	if _, err = r.client.Put(r.ctx, "key", ""); !errors.Is(err, rpctypes.ErrNoSpace) {
		t.Fatalf("a put before the disarm ended with %v", err)
	}
}

// shrinkTo takes the free space away from the member, including what it gains by deleting old WAL files.
func (r *rig) shrinkTo(freeBytes int64) string {
	r.occupy(8 * mib)
	r.await("the old WAL files are deleted", func() bool { return r.walFiles() <= 3 })
	return r.occupy(freeBytes)
}

func TestADeleteThatDoesNotFitIsRefusedAndWorksInParts(t *testing.T) {
	r := start(t, 1, 128)
	lease, err := r.client.Grant(r.ctx, 3600)
	r.must(err, "grant")
	small := load{prefix: "small/", valueBytes: 100, perTxn: 100, clients: 1, lease: lease.ID}
	keys, err := r.write(small, 80_000)
	r.must(err, "write")
	foreign := r.shrinkTo(6 * mib)

	_, err = r.client.Revoke(r.ctx, lease.ID)
	r.mustContain(fmt.Sprint(err), "nothing was deleted")
	all := clientv3.OpDelete("small/", clientv3.WithPrefix())
	r.mustContain(fmt.Sprint(r.commit([]clientv3.Op{all})), "nothing was deleted")
	_, err = r.client.Do(r.ctx, all)
	advice := regexp.MustCompile(`delete at most (\d+) keys at a time`).FindStringSubmatch(fmt.Sprint(err))
	if advice == nil || r.count("small/") != keys {
		t.Fatalf("the delete was not refused with advice: %v", err)
	}
	part, err := strconv.ParseInt(advice[1], 10, 64)
	r.must(err, "parse the advice")
	for end := part; r.count("small/") > 0; end += part {
		_, err = r.client.Delete(r.ctx, "small/", clientv3.WithRange(small.key(end)))
		r.must(err, "delete a part")
		r.must(r.compact(), "compact")
	}
	r.must(os.Remove(foreign), "remove the foreign file")
	r.writesAgain()
}

func TestAMemberWithoutRoomForASegmentStartsAndRefusesADeleteInsteadOfExiting(t *testing.T) {
	r := start(t, 1, 64)
	m := r.cluster.Members[0]
	r.mustWrite(load{prefix: "key/", perTxn: 1, clients: 1}, 2)
	r.must(m.Stop(startLimit), "stop")
	foreign := r.occupy(0)
	r.killAndRestart()
	// The start has deleted a spare WAL file. What is left suffices for the tombstones, but not for their file.
	r.occupy(100 << 10)
	_, err := r.client.Delete(r.ctx, "key/", clientv3.WithPrefix())
	r.mustContain(fmt.Sprint(err), "nothing was deleted")
	r.must(os.Remove(foreign), "remove the foreign file")
	r.awaitWrites()
	if left := r.count("key/"); left != 2 {
		t.Fatalf("%d keys are left", left)
	}
}

func TestAVolumeFilledByOthersFailsACompactionAndLosesNothing(t *testing.T) {
	r := start(t, 1, 128)
	values := load{prefix: "key/", valueBytes: 100_000, perTxn: 1, clients: 1}
	keys, err := r.write(values, 100)
	r.must(err, "write")
	for i := int64(0); i < keys; i += 2 {
		_, err = r.client.Delete(r.ctx, values.key(i))
		r.must(err, "delete")
	}
	foreign := r.shrinkTo(0)
	r.mustContain(fmt.Sprint(r.compact()), "could not remove the old revisions", "No space left on device")
	r.occupy(0)
	acknowledged, _ := r.write(load{prefix: "late/", valueBytes: 1, perTxn: 1, clients: 1}, 200)
	r.cluster.Members[0].Kill()
	r.must(os.Remove(foreign), "remove the foreign file")
	r.killAndRestart()
	if left, late := r.count("key/"), r.count("late/"); left != keys/2 || late < acknowledged {
		t.Fatalf("%d of %d keys and %d of %d late keys are left", left, keys/2, late, acknowledged)
	}
	r.writesAgain()
}
