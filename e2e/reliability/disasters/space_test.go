package disasters

import (
	"context"
	"fmt"
	"math/rand/v2"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/suite"
)

const (
	bulkPrefix = "bulk/"
	blockBytes = 128 << 10
	keysPerTxn = 1000
)

func (w *world) compact() {
	w.compacted = w.history().Head().Revision
	w.retry("a compaction", func(ctx context.Context) error {
		return unless(suite.ErrorOf(w.primary.Compact(ctx, w.compacted, clientv3.WithCompactPhysical())), rpctypes.ErrCompacted)
	})
}

// reclaim frees the primary's space as the manual says.
func (w *world) reclaim() {
	w.compact()
	for _, n := range w.primary.nodes {
		read(w, n.client.revision)
		w.retry("a defragmentation", func(ctx context.Context) error {
			return suite.ErrorOf(n.client.Defragment(ctx, &pb.DefragmentRequest{}))
		})
	}
	w.retry("the end of the alarms", func(ctx context.Context) error {
		list, err := w.primary.Alarm(ctx, &pb.AlarmRequest{})
		for _, alarm := range list.GetAlarms() {
			if err == nil {
				_, err = w.primary.Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE, MemberID: alarm.MemberID, Alarm: pb.AlarmType_NOSPACE})
			}
		}
		return err
	})
}

// putBlock writes an incompressible value.
func (w *world) putBlock(ctx context.Context, number int) error {
	var seed [32]byte
	copy(seed[:], fmt.Sprint(number, w.title))
	value := make([]byte, blockBytes)
	_, _ = rand.NewChaCha8(seed).Read(value)
	return suite.ErrorOf(w.primary.Put(ctx, fmt.Sprint(bulkPrefix, "block/", number), string(value)))
}

// withSpace retries a write, and frees space whenever it is refused for the lack of it.
func (w *world) withSpace(write func(context.Context) error) {
	w.retry("a large write", func(ctx context.Context) error {
		err := write(ctx)
		if is(err, rpctypes.ErrNoSpace) {
			w.reclaim()
		}
		return err
	})
}

func (w *world) putBlocks(count int) {
	for number := range count {
		w.withSpace(func(ctx context.Context) error { return w.putBlock(ctx, number) })
	}
}

func (w *world) putSmallKeys(count int) {
	for first := 0; first < count; first += keysPerTxn {
		var puts []clientv3.Op
		for n := range keysPerTxn {
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s%06d", bulkPrefix, first+n), ""))
		}
		w.withSpace(func(ctx context.Context) error { return suite.ErrorOf(w.primary.Txn(ctx).Then(puts...).Commit()) })
	}
}

func (w *world) deleteBulk() {
	w.retry("the deletion of a prefix", func(ctx context.Context) error {
		return suite.ErrorOf(w.primary.Delete(ctx, bulkPrefix, clientv3.WithPrefix()))
	})
}

// discardBulk leaves the primary small and writable.
func (w *world) discardBulk() {
	w.deleteBulk()
	w.reclaim()
	for _, n := range w.primary.nodes {
		w.withSpace(func(ctx context.Context) error { return suite.ErrorOf(n.client.Put(ctx, "writable", "")) })
	}
}

func (w *world) deletePrefix(keys int) {
	w.putSmallKeys(keys)
	w.catchUp()
	w.interruptedWithin(commandTime/3, func() {
		w.deleteBulk()
		w.checkStandby()
		w.catchUp()
	})
	w.reclaim()
}

// fillQuota writes until the primary refuses. The standby has the same quota, and must take all of it.
func (w *world) fillQuota() {
	w.interruptedWithin(commandTime/3, func() {
		for number, full := 0, false; !full; number++ {
			if number*blockBytes > 10*w.quotaBytes() {
				w.must(fmt.Errorf("%v has accepted ten times its quota", w.primary))
			}
			w.retry("a large write", func(ctx context.Context) error {
				err := w.putBlock(ctx, number)
				full = is(err, rpctypes.ErrNoSpace)
				return unless(err, rpctypes.ErrNoSpace)
			})
		}
	})
	w.catchUp()
	w.checkStandby()
	w.discardBulk()
}
