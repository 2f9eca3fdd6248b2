package disasters

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"kvorum.io/e2e/harness/suite"
	"kvorum.io/e2e/reliability/disasters/ledger"
)

// A recorder watches all keys of the primary. It misses no state, because the steps let it catch up before they compact or destroy the primary.
type recorder struct {
	history *ledger.History // belongs to the test's goroutine
	stop    context.CancelFunc

	mutex   sync.Mutex
	pending []ledger.Change
}

// record continues the history with the revisions of the primary.
func (w *world) record(history *ledger.History) {
	if w.recorder != nil {
		w.recorder.stop()
	}
	ctx, stop := context.WithCancel(w.t.Context())
	r := &recorder{history: history, stop: stop}
	w.recorder, w.histories, w.compacted = r, append(w.histories, history), 0
	primary, next := w.primary, history.Head().Revision+1
	go func() {
		for suite.Pause(ctx, pollTime) == nil {
			primary.watch(ctx, "", next, func(events []*mvccpb.Event) { next = cmp.Or(r.receive(events), next) })
		}
	}()
}

// receive returns the revision after the events, or 0 if there are none.
func (r *recorder) receive(events []*mvccpb.Event) (next int64) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for _, event := range events {
		row := rowOf(event.Kv)
		if row.Modified+1 != next {
			next = row.Modified + 1
			r.pending = append(r.pending, ledger.Change{Revision: row.Modified, Seen: time.Now()})
		}
		change := &r.pending[len(r.pending)-1]
		change.Rows = append(change.Rows, row)
		if strings.HasPrefix(row.Key, journalPrefix) {
			change.Sent, _ = time.Parse(time.RFC3339Nano, string(event.Kv.Value))
		}
	}
	return next
}

func (r *recorder) take() (changes []ledger.Change) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	changes, r.pending = r.pending, nil
	return changes
}

// history returns the primary's history, once that has every revision that was committed before the call.
func (w *world) history() *ledger.History {
	target, history := read(w, w.primary.revision), w.recorder.history
	w.retry("the watch of the primary", func(context.Context) error {
		for _, change := range w.recorder.take() {
			w.check("revisions are consecutive", history.Append(change))
		}
		return until(history.Head().Revision >= target, history.Head())
	})
	return history
}
