package main

import (
	"context"
	"fmt"
	"hash/crc32"
	"math/rand"
	"sync/atomic"
	"time"

	"kvorum.io/e2e/reliability/histories/history"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

const (
	progressEvery = 500 * time.Millisecond
	// Longer values are recorded by their length and checksum.
	longValue  = 64
	everything = "\x00"
	// Short-lived watchers start at most this many revisions in the past.
	lookBack = 3000
	visit    = 4 * time.Second
)

// archive watches all keys at one member from the beginning to the end.
type archive struct {
	id       atomic.Uint64 // of the member
	seen     atomic.Int64  // up to here it was told everything
	finished atomic.Bool
	stop     context.CancelFunc
	done     chan struct{}
}

// archive starts the archive of a member. A broken watch is resumed at the next revision.
func (w *world) archive(m *member) {
	ctx, cancel := context.WithCancel(context.Background())
	a := &archive{stop: cancel, done: make(chan struct{})}
	m.archive = a
	go func() {
		defer close(a.done)
		for next := int64(1); ctx.Err() == nil; time.Sleep(pollPause) {
			watch, cut := w.watch(ctx, m, everything, everything, next, a)
			watch.Finished = a.finished.Load()
			if watch.Created > 0 {
				w.note(func(h *history.History) { h.Watches = append(h.Watches, watch) })
			}
			next = max(a.seen.Load(), cut) + 1
		}
	}()
}

// watch follows a range from a revision until the context or the stream ends. Its second result reports whether a compaction cancelled it.
func (w *world) watch(ctx context.Context, m *member, key, end string, from int64, a *archive) (history.Watch, int64) {
	told := history.Watch{Member: m.Name, Key: key, End: end, From: from}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := pb.NewWatchClient(m.conn).Watch(ctx)
	if err != nil {
		return told, 0
	}
	create := &pb.WatchCreateRequest{Key: []byte(key), StartRevision: from, Fragment: true}
	if end != "" {
		create.RangeEnd = []byte(end)
	}
	if stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}) != nil {
		return told, 0
	}
	go func() {
		for ctx.Err() == nil {
			time.Sleep(progressEvery)
			_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}})
		}
	}()
	var parts []history.Event // of a message that came in pieces
	for {
		r, err := stream.Recv()
		switch {
		case err != nil:
			return told, 0
		case r.CompactRevision > 0:
			told.Batches = append(told.Batches, history.Batch{At: w.now(), Compacted: r.CompactRevision})
			return told, r.CompactRevision
		case r.Canceled:
			return told, 0
		case r.Created:
			told.Created = r.Header.Revision
			if a != nil {
				a.id.Store(r.Header.MemberId)
			}
			continue
		}
		for _, e := range r.Events {
			parts = append(parts, event(e))
		}
		if r.Fragment {
			continue
		}
		b := history.Batch{At: w.now(), Revision: r.Header.Revision, Events: parts}
		parts = nil
		told.Batches = append(told.Batches, b)
		if a != nil {
			if n := len(b.Events); n > 0 {
				a.seen.Store(b.Events[n-1].Mod)
			} else {
				a.seen.Store(max(a.seen.Load(), b.Revision))
			}
		}
	}
}

func event(e *mvccpb.Event) history.Event {
	return history.Event{Pair: pair(e.Kv), Deleted: e.Type == mvccpb.DELETE}
}

func pair(kv *mvccpb.KeyValue) history.Pair {
	value := string(kv.Value)
	if len(value) > longValue {
		value = fmt.Sprintf("%d bytes, %08x", len(value), crc32.ChecksumIEEE(kv.Value))
	}
	return history.Pair{Key: string(kv.Key), Value: value, Create: kv.CreateRevision, Mod: kv.ModRevision, Version: kv.Version}
}

// visitor opens short watches on random ranges and members, from the current or a past revision.
func (w *world) visitor(ctx context.Context, rng *rand.Rand) {
	for ctx.Err() == nil {
		members := w.all()
		m := members[rng.Intn(len(members))]
		key, end := history.Register(rng.Intn(8)), ""
		if rng.Intn(2) == 0 {
			end = history.RegistersEnd
		}
		from := int64(0)
		if rng.Intn(3) > 0 {
			from = max(1, m.archive.seen.Load()-rng.Int63n(lookBack))
		}
		t, cancel := context.WithTimeout(ctx, time.Duration(rng.Int63n(int64(visit))))
		told, _ := w.watch(t, m, key, end, from, nil)
		cancel()
		if told.Created > 0 {
			w.note(func(h *history.History) { h.Watches = append(h.Watches, told) })
		} else {
			time.Sleep(pollPause)
		}
	}
}
