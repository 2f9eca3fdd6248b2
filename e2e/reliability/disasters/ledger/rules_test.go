package ledger

import (
	"strings"
	"testing"
	"time"
)

func second(n int64) time.Time { return time.Unix(1000+n, 0) }

func put(key string, revision int64) Row {
	return Row{Key: key, Value: 7, Created: revision, Modified: revision, Version: 1}
}

// extend appends revision N, sent at second 10*N and seen a second later.
func extend(t *testing.T, h *History, rows ...Row) {
	t.Helper()
	n := rows[0].Modified
	if err := h.Append(Change{n, rows, second(10 * n), second(10*n + 1)}); err != nil {
		t.Fatal(err)
	}
}

func TestEachRuleAcceptsWhatIsLegalAndRejectsTheRest(t *testing.T) {
	a, b, c, deletion := put("a", 2), put("b", 3), put("c", 3), Row{Key: "a", Modified: 4}
	h := NewHistory()
	extend(t, h, a)
	extend(t, h, b, c)
	extend(t, h, deletion)
	h.SetUsers([]string{"root"})
	h.SetUsers([]string{"root", "app"})
	x, y, leased := put("x", 3), put("y", 4), a
	leased.Lease = 1
	fork := h.Fork(2, 0)
	extend(t, fork, x)
	extend(t, fork, y)

	state := func(revision int64, rows ...Row) State { return StateOf(revision, rows) }
	existed := func(s State) error { return h.Existed(Promotable, s, 0) }
	restored := func(target Target, s State, users ...string) error {
		return Restored([]*History{h, fork}, target, s, users)
	}
	at := func(n int64) Target { return Target{Time: second(n)} }
	watched := func(rows ...Row) error { return h.Watched(Watch{From: 2, Rows: rows}) }
	expired := func(n int64) error { return Expiry{1, 5 * time.Second, second(0), second(n)}.WasDue() }
	held := func(token, from, until int64) error {
		return Exclusive([]Hold{{token, second(from), second(until)}, {5, second(0), second(4)}})
	}
	beside := func(v View) error { return OneCluster([]View{{1, 1, 1, 2}, v}) }
	early := state(2, a)

	for name, test := range map[string]struct {
		promise        Promise
		legal, illegal error
	}{
		"a gap in the revisions":      {NoSilentLoss, NewHistory().Append(Change{Revision: 2}), NewHistory().Append(Change{Revision: 3})},
		"half of a revision":          {Promotable, existed(state(3, c, b, a)), existed(state(3, a, b))},
		"a deleted key":               {Promotable, existed(state(4, b, c)), existed(state(4, a, b, c))},
		"another lease":               {Promotable, existed(early), existed(state(2, leased))},
		"a skipped revision":          {Promotable, h.Fork(2, 10).Existed(Promotable, state(12, a), 0), h.Fork(2, 10).Existed(Promotable, state(11, a), 0)},
		"a standby that went back":    {Promotable, h.Existed(Promotable, early, 2), h.Existed(Promotable, early, 3)},
		"earlier users":               {Promotable, h.UsersAreCurrent(Promotable, []string{"app", "root"}), h.UsersAreCurrent(Promotable, []string{"root"})},
		"two histories mixed":         {RealRestore, restored(Target{}, state(4, a, x, y)), restored(Target{}, state(4, a, b, c, y))},
		"another revision":            {RealRestore, restored(Target{Revision: 2}, early), restored(Target{Revision: 3}, early)},
		"a stale backup":              {RealRestore, restored(Target{Floor: 2}, early), restored(Target{Floor: 3}, early)},
		"a write after the time":      {RealRestore, restored(at(20), early), restored(at(19), early)},
		"a write missing at the time": {RealRestore, restored(at(31), early), restored(at(32), early)},
		"a standby ahead of the time": {RealRestore, restored(Target{Time: second(32), Lagging: true}, early), restored(Target{Time: second(19), Lagging: true}, early)},
		"users that never existed":    {RealRestore, restored(Target{}, early, "root"), restored(Target{}, early, "app")},
		"a lost write":                {NoSilentLoss, h.Acknowledged(b), fork.Acknowledged(b)},
		"a missed event":              {KeepsSessions, h.Watched(Watch{"a", 2, []Row{a, deletion}}), watched(a, deletion)},
		"a repeated event":            {KeepsSessions, watched(a), watched(a, a)},
		"half of the events":          {KeepsSessions, watched(a, b, c), watched(a, b)},
		"an invented event":           {KeepsSessions, watched(a, b, c, deletion), watched(a, b, c, deletion, y)},
		"an early expiry":             {KeepsSessions, expired(5), expired(4)},
		"two holders":                 {KeepsSessions, held(6, 4, 8), held(6, 3, 8)},
		"a repeated token":            {KeepsSessions, held(4, 9, 8), held(5, 6, 8)},
		"a token of the lost source":  {KeepsSessions, h.Fenced(5), h.Fenced(4)},
		"a silent stall":              {KeepsUp, AdmitsLag(time.Second, false, ""), AdmitsLag(time.Minute, false, "slow")},
		"a stall without a reason":    {KeepsUp, AdmitsLag(time.Minute, true, "slow"), AdmitsLag(time.Minute, true, "")},
		"two leaders":                 {NoSilentLoss, beside(View{1, 2, 2, 2}), beside(View{1, 1, 2, 2})},
		"two cluster ids":             {NoSilentLoss, beside(View{1, 1, 0, 2}), beside(View{2, 1, 1, 2})},
		"a cluster of its own":        {NoSilentLoss, beside(View{1, 1, 1, 2}), beside(View{1, 1, 1, 1})},
	} {
		if test.legal != nil {
			t.Errorf("%s: the legal case was rejected: %v", name, test.legal)
		}
		if test.illegal == nil || !strings.Contains(test.illegal.Error(), string(test.promise)) {
			t.Errorf("%s: expected a violation of %q, but got %v", name, test.promise, test.illegal)
		}
	}
}
