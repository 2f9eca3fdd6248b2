package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	// Within this time a member has to notice that its disk fails.
	noticeLimit = 20 * time.Second
	// A member that exits because its disk was full has logged that within this time.
	endingLimit = time.Second
)

// powerCut cuts a member's power for a while.
func (w *world) powerCut(f fault, m *member) error {
	m.Kill()
	if err := w.lose(m, f.rng()); err != nil {
		return err
	}
	time.Sleep(f.lasts)
	return w.start(m)
}

// powerCutOfAll cuts the power of all members at once. Every acknowledged write must be on a majority of the disks.
func (w *world) powerCutOfAll(f fault) error {
	all := w.takeAll()
	if all == nil {
		return fmt.Errorf("some member had other faults all the time for %s", backLimit)
	}
	var cutting sync.WaitGroup
	errs := make([]error, len(all))
	for _, m := range all {
		cutting.Go(m.Kill)
	}
	cutting.Wait()
	for i, m := range all {
		rng := rand.New(rand.NewSource(int64(f.pick + i)))
		cutting.Go(func() {
			if errs[i] = w.lose(m, rng); errs[i] == nil {
				errs[i] = w.start(m)
			}
			w.release(m)
		})
	}
	cutting.Wait()
	return errors.Join(errs...)
}

// lose discards the data that a dead member had not fsynced, and boots its machine again.
func (w *world) lose(m *member, rng *rand.Rand) error {
	torn, err := m.disk.lose(rng, m.dirs.paths(both))
	if torn > 0 {
		w.count("power cuts that tore files")
	}
	m.life.Add(1)
	return errors.Join(err, m.boot())
}

// breakDisk makes every write fail. The member must exit by itself, because the disk's content is unknown, and so must its restart. The
// disk is then left as after a power cut.
func (w *world) breakDisk(f fault, m *member) error {
	if err := m.disk.fail(); err != nil {
		return err
	}
	if _, err := m.AwaitEnd(noticeLimit); err != nil {
		m.Kill()
		return fmt.Errorf("%s has a disk that fails, and goes on: %w", m.Name, err)
	}
	_, err := m.awaitFailedRestart(backLimit)
	if m.Kill(); err != nil {
		return err
	}
	if err := m.disk.unmount(); err != nil {
		return err
	}
	if err := m.disk.mount(); err != nil {
		return err
	}
	m.life.Add(1)
	return w.start(m)
}

// fillDisk uses up all free space for a while. A member that receives more entries than its WAL can hold exits, and must restart with all its
// data.
func (w *world) fillDisk(f fault, m *member) error {
	undo, err := m.disk.fill()
	if err != nil {
		return err
	}
	time.Sleep(f.lasts)
	if err := undo(); err != nil {
		return err
	}
	_, running := m.AwaitEnd(endingLimit)
	if reason := m.fatal(); running == nil || reason != "" {
		if !strings.Contains(reason, "No space left on device") {
			return fmt.Errorf("%s ended: %s", m.Name, m.Tail())
		}
		if _, err := m.AwaitEnd(noticeLimit); err != nil {
			return err
		}
		w.count("ended on a full disk")
		if err := w.start(m); err != nil {
			return err
		}
	}
	return w.somewhere("writing after there is room again", func(ctx context.Context, at *member) error {
		if err := w.disarm(ctx, at); err != nil {
			return err
		}
		_, err := pb.NewKVClient(at.conn).Put(ctx, &pb.PutRequest{Key: []byte("room")})
		return err
	})
}

// disarm clears all alarms. A member may still raise one shortly after space was freed.
func (w *world) disarm(ctx context.Context, at *member) error {
	maintenance := pb.NewMaintenanceClient(at.conn)
	list, err := maintenance.Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_GET})
	if err != nil {
		return err
	}
	for _, alarm := range list.Alarms {
		if alarm.Alarm != pb.AlarmType_NOSPACE {
			return fmt.Errorf("alarm %s of member %x", alarm.Alarm, alarm.MemberID)
		}
		if _, err := maintenance.Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE, MemberID: alarm.MemberID, Alarm: alarm.Alarm}); err != nil {
			return err
		}
		w.count("alarms of full disks")
	}
	return nil
}
