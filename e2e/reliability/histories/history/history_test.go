package history

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

const grace, stallLimit = time.Second, 10 * time.Second

func TestGoodHistoriesPass(t *testing.T) {
	for seed := range int64(30) {
		h := simulated(seed, 1500)
		if found := Check(h, grace, stallLimit); len(found) > 0 {
			t.Fatalf("seed %d: %v", seed, found)
		}
		if failed := slices.IndexFunc(h.Calls, func(c Call) bool { return c.Outcome == Unknown }); failed < 0 {
			t.Fatal("no call failed")
		}
	}
}

func TestManyOverlappingCallsAreDecided(t *testing.T) {
	h := simulated(1, 200)
	for i := range h.Calls {
		h.Calls[i].Begin, h.Calls[i].End = time.Duration(len(h.Calls)-i), time.Hour
	}
	if found := CheckRegisters(l(h), h.Calls); len(found) > 0 {
		t.Fatal(found)
	}
}

// answered returns the first successful call from an index on that satisfies wanted.
func answered(h *History, from int, wanted func(*Call) bool) *Call {
	for i := from; i < len(h.Calls); i++ {
		if c := &h.Calls[i]; c.Outcome == Answered && wanted(c) {
			return c
		}
	}
	panic("the history has no such call")
}

func changed(c *Call) bool { return c.changed() }

// batch returns the first batch with events in the second half of a watch.
func batch(h *History, watch int) int {
	w := h.Watches[watch]
	from := len(w.Batches) / 2
	return from + slices.IndexFunc(w.Batches[from:], func(b Batch) bool { return len(b.Events) > 0 })
}

func without(h *History, revision int64) {
	for i := range h.Watches {
		w := &h.Watches[i]
		w.Batches = slices.DeleteFunc(w.Batches, func(b Batch) bool { return len(b.Events) > 0 && b.Revision == revision })
	}
}

func TestPlantedViolationsAreFound(t *testing.T) {
	for _, one := range []struct {
		name, rule string
		plant      func(*History)
	}{
		{"an acknowledged write is lost", "what was acknowledged is there", func(h *History) {
			without(h, answered(h, 300, changed).Revision)
		}},
		{"a read tells another value", "calls are linearizable", func(h *History) {
			c := answered(h, 300, func(c *Call) bool { return !c.Local && !c.changed() && len(c.Results[0].Pairs) > 1 })
			c.Results[0].Pairs = slices.Clone(c.Results[0].Pairs)
			c.Results[0].Pairs[1].Value = "17"
		}},
		{"a read leaves a key out", "calls are linearizable", func(h *History) {
			c := answered(h, 300, func(c *Call) bool { return !c.Local && !c.changed() && len(c.Results[0].Pairs) > 1 })
			c.Results[0].Pairs = c.Results[0].Pairs[1:]
		}},
		{"a read is old", "calls are linearizable", func(h *History) {
			c := answered(h, 300, func(c *Call) bool { return !c.Local && !c.changed() })
			c.Begin, c.End = c.Begin+time.Second, c.End+time.Second
		}},
		{"a read is old, as its revision tells", "linearizable calls see what was told before they began", func(h *History) {
			c := answered(h, 300, func(c *Call) bool { return !c.Local && !c.changed() })
			c.Begin, c.End = c.Begin+time.Second, c.End+time.Second
		}},
		{"a write happens before it was asked for", "calls are linearizable", func(h *History) {
			c := answered(h, 300, changed)
			c.Begin, c.End = c.Begin+time.Second, c.End+time.Second
		}},
		{"conditions are answered wrongly", "calls are linearizable", func(h *History) {
			c := answered(h, 300, func(c *Call) bool { return len(c.If) > 0 && !c.changed() })
			p, _ := l(h).as(c.If[0].Key, c.Revision)
			c.If[0].Number = p.Mod // so it held
		}},
		{"a delete counts what was not there", "calls are linearizable", func(h *History) {
			c := answered(h, 300, func(c *Call) bool { return c.Then[0].Kind == Delete && c.Results[0].Deleted == 1 })
			c.Results[0].Deleted = 2
		}},
		{"a failed call happens before it began", "calls are linearizable", func(h *History) {
			c := happenedUnknown(h)
			c.Begin += 5 * time.Second
		}},
		{"a refused call happens", "a call happens as it was answered", func(h *History) { happenedUnknown(h).Outcome = Refused }},
		{"a failed call happens twice", "a call happens once", func(h *History) { again(h, happenedUnknown(h).Then[0].Value) }},
		{"an answered call happens twice", "a call happens as it was answered", func(h *History) {
			again(h, answered(h, 300, func(c *Call) bool { return c.changed() && c.taken()[0].Kind == Put }).taken()[0].Value)
		}},
		{"a write comes from nowhere", "all that happens was asked for", func(h *History) { again(h, "nobody's") }},
		{"two writes have one revision", "each change has a revision of its own", func(h *History) {
			answered(h, 400, changed).Revision = answered(h, 300, changed).Revision
		}},
		{"a local read is of no revision", "reads are of one revision", func(h *History) {
			c := answered(h, 300, func(c *Call) bool { return c.Local && len(c.Results[0].Pairs) == 1 })
			c.Results = []Result{{}}
		}},
		{"a member forgets", "revisions of a member never go back", func(h *History) {
			c := answered(h, 300, func(c *Call) bool { return c.Local })
			c.Revision -= 100
			c.Results = []Result{{Pairs: l(h).pairs(c.Then[0].Key, c.Then[0].End, c.Revision)}}
		}},
		{"a watch leaves one out", "watches leave nothing out", func(h *History) {
			i := batch(h, 1)
			h.Watches[1].Batches = slices.Delete(h.Watches[1].Batches, i, i+1)
		}},
		{"a watch never gets the last one", "watches leave nothing out", func(h *History) {
			for len(h.Watches[1].Batches[len(h.Watches[1].Batches)-1].Events) == 0 {
				h.Watches[1].Batches = h.Watches[1].Batches[:len(h.Watches[1].Batches)-1]
			}
			h.Watches[1].Batches = h.Watches[1].Batches[:len(h.Watches[1].Batches)-1]
		}},
		{"a watch tells twice", "watches are ordered, and tell each change once and whole", func(h *History) {
			i := batch(h, 1)
			h.Watches[1].Batches = slices.Insert(h.Watches[1].Batches, i, h.Watches[1].Batches[i])
		}},
		{"a watch tells in another order", "watches leave nothing out", func(h *History) {
			b := h.Watches[0].Batches
			b[len(b)/2], b[len(b)/2+1] = b[len(b)/2+1], b[len(b)/2]
		}},
		{"a watch tears a revision apart", "watches tell a revision as a whole", func(h *History) {
			b := h.Watches[1].Batches
			i := slices.IndexFunc(b, func(one Batch) bool { return len(one.Events) == 2 })
			second := b[i]
			second.Events = second.Events[1:]
			b[i].Events = b[i].Events[:1]
			h.Watches[1].Batches = slices.Insert(b, i+1, second)
		}},
		{"two members tell different things", "watches agree", func(h *History) {
			i := batch(h, 1)
			events := slices.Clone(h.Watches[1].Batches[i].Events)
			events[0].Value = "another"
			h.Watches[1].Batches[i].Events = events
		}},
		{"progress comes too early", "progress is never ahead of changes", func(h *History) {
			i := batch(h, 2)
			h.Watches[2].Batches = slices.Insert(h.Watches[2].Batches, i, Batch{Revision: h.Watches[2].Batches[i].Revision})
		}},
		{"a watch is told of a compaction that nobody asked for", "watches resume", func(h *History) {
			h.Compacted = 100
			h.Watches[2].Finished = false
			h.Watches[2].Batches = append(h.Watches[2].Batches[:3], Batch{Compacted: 101})
		}},
		{"a member has other content", "members have the same content", func(h *History) { h.Contents[2].Hash++ }},
		{"a member has compacted less", "members have the same content", func(h *History) { h.Contents[1].Compacted++ }},
	} {
		t.Run(one.name, func(t *testing.T) {
			h := simulated(3, 1500)
			one.plant(h)
			found := Check(h, grace, stallLimit)
			at := slices.IndexFunc(found, func(v Violation) bool { return v.Rule == one.rule })
			if at < 0 {
				t.Fatalf("found %v", found)
			}
			if lines := len(found[at].Excerpt); lines == 0 || lines > 12 {
				t.Errorf("an excerpt of %d lines: %v", lines, found[at])
			}
		})
	}
}

func l(h *History) *Log {
	log, _ := Witnessed(h.Watches)
	return log
}

// happenedUnknown returns a failed put that took effect anyway.
func happenedUnknown(h *History) *Call {
	steps, _ := steps(l(h), h.Calls)
	for _, s := range steps {
		if s.call.Outcome == Unknown && len(s.call.If) == 0 && s.call.Then[0].Kind == Put {
			return s.call
		}
	}
	panic("no failed call happened")
}

// again appends a revision that puts the value to all watches.
func again(h *History, value string) {
	h.Last++
	e := Event{Pair: Pair{Key: Register(0), Value: value, Mod: h.Last, Create: h.Last, Version: 1}}
	if p, there := l(h).as(Register(0), h.Last); there {
		e.Create, e.Version = p.Create, p.Version+1
	}
	for i := range h.Watches[:2] {
		h.Watches[i].Batches = append(h.Watches[i].Batches, Batch{At: h.End, Revision: h.Last, Events: []Event{e}})
	}
}

func TestAnExcerptIsSmall(t *testing.T) {
	h := simulated(5, 1500)
	c := answered(h, 700, func(c *Call) bool { return !c.Local && !c.changed() && len(c.Results[0].Pairs) > 0 })
	c.Results[0].Pairs[0].Version++
	found := CheckRegisters(l(h), h.Calls)
	if len(found) != 1 || len(found[0].Excerpt) > 3 || !strings.Contains(fmt.Sprint(found), c.String()) {
		t.Error(found)
	}
}

func TestCompactedWatchesGoOn(t *testing.T) {
	h := simulated(4, 300)
	h.Compacted = 50
	for i := range h.Watches {
		whole := h.Watches[i]
		cut := slices.IndexFunc(whole.Batches, func(b Batch) bool { return b.Revision > 50 })
		first, second := whole, whole
		first.Batches = append(slices.Clone(whole.Batches[:10]), Batch{Compacted: 50})
		first.Finished = false
		second.From, second.Batches = 51, whole.Batches[cut:]
		if found := CheckWatches(l(h), []Watch{first, second}, h.Compacted, h.Last); len(found) > 0 {
			t.Error(found)
		}
	}
}

func TestLeases(t *testing.T) {
	const live = 2 * time.Second
	at := seconds
	renewed := func(begin, end float64, answered bool) Renewal { return Renewal{Span{at(begin), at(end)}, answered} }
	for _, one := range []struct {
		name     string
		renewals []Renewal
		outages  []Span  // no write is acknowledged in them
		term     float64 // when a new one begins
		gone     float64 // 0 for never
		rule     string
	}{
		{"its time", []Renewal{renewed(1, 1.1, true)}, nil, 0, 3.2, ""},
		{"too early", []Renewal{renewed(1, 1.1, true)}, nil, 0, 2.9, "a lease lasts its time"},
		{"too early after a renewal", []Renewal{renewed(1, 1.1, true), renewed(2, 2.1, true)}, nil, 0, 3.5, "a lease lasts its time"},
		{"a renewal that failed does not count", []Renewal{renewed(1, 1.1, true), renewed(2, 2.1, false)}, nil, 0, 3.5, ""},
		{"a renewal that failed may count", []Renewal{renewed(1, 1.1, true), renewed(2, 4, false)}, nil, 0, 6.5, ""},
		{"too late", []Renewal{renewed(1, 1.1, true)}, nil, 0, 4.2, "a lease ends with its time"},
		{"never", []Renewal{renewed(1, 1.1, true)}, nil, 0, 0, "a lease ends with its time"},
		{"late because of a fault", []Renewal{renewed(1, 1.1, true)}, []Span{{at(3), at(8)}}, 0, 9, ""},
		{"late because of two faults", []Renewal{renewed(1, 1.1, true)}, []Span{{at(8.5), at(12)}, {at(3), at(8)}}, 0, 12.5, ""},
		{"later than a fault allows", []Renewal{renewed(1, 1.1, true)}, []Span{{at(3), at(8)}}, 0, 10.5, "a lease ends with its time"},
		{"late among many faults", []Renewal{renewed(1, 1.1, true)}, []Span{span(2, 4), span(4.8, 7), span(7.8, 10), span(10.8, 13), span(13.8, 16), span(16.8, 60)}, 0, 0, "a lease ends with its time"},
		{"late because of a new leader", []Renewal{renewed(1, 1.1, true)}, nil, 3, 5.5, ""},
		{"later than a new leader allows", []Renewal{renewed(1, 1.1, true)}, nil, 3, 6.5, "a lease ends with its time"},
	} {
		t.Run(one.name, func(t *testing.T) {
			put := Event{Pair: Pair{Key: "lease/1", Create: 5, Mod: 5, Version: 1}}
			w := Watch{Key: everything, End: everything, Batches: []Batch{{At: at(1.2), Revision: 5, Events: []Event{put}}}}
			if one.gone > 0 {
				w.Batches = append(w.Batches, Batch{At: at(one.gone), Revision: 7, Events: []Event{{Pair: Pair{Key: "lease/1", Mod: 7}, Deleted: true}}})
			}
			h := &History{End: at(60), Leases: []Lease{{ID: 1, Key: "lease/1", Time: live, Renewals: one.renewals}}, Watches: []Watch{w}}
			for now := time.Duration(0); now < h.End; now += 10 * time.Millisecond {
				p := Probe{Span: Span{now, now}, Revision: 6, Term: 6}
				if one.term > 0 && now >= at(one.term) {
					p.Term++
				}
				if one.gone > 0 && now >= at(one.gone) {
					p.Revision = 8
				}
				if slices.ContainsFunc(one.outages, p.overlaps) {
					p.Error = "no leader"
				}
				h.Probes = append(h.Probes, p)
			}
			found := CheckLeases(l(h), h, grace)
			if one.rule == "" && len(found) > 0 || one.rule != "" && (len(found) != 1 || found[0].Rule != one.rule) {
				t.Error(found)
			}
		})
	}
}

func TestTenures(t *testing.T) {
	put := func(key string, revision int64) Event {
		return Event{Pair: Pair{Key: key, Create: revision, Mod: revision, Version: 1}}
	}
	gone := func(key string, revision int64) Event {
		return Event{Pair: Pair{Key: key, Mod: revision}, Deleted: true}
	}
	w := Watch{Key: everything, End: everything}
	for _, e := range []Event{put("lock/a/1", 2), put("lock/a/2", 3), put("lock/b/3", 4), gone("lock/a/1", 6), gone("lock/a/2", 9), put("lock/a/1", 10)} {
		w.Batches = append(w.Batches, Batch{Revision: e.Mod, Events: []Event{e}})
	}
	log := l(&History{Watches: []Watch{w}})
	held := func(line, key string, revision int64) Tenure {
		return Tenure{Line: line, Key: line + key, Revision: revision}
	}
	for _, one := range []struct {
		name    string
		tenures []Tenure
		rules   []string
	}{
		{"one after the other", []Tenure{held("lock/a/", "1", 2), held("lock/b/", "3", 4), held("lock/a/", "2", 6), held("lock/a/", "1", 10)}, nil},
		{"two at a time", []Tenure{held("lock/a/", "1", 2), held("lock/a/", "2", 5)}, []string{"the first in line holds", "one holder at a time"}},
		{"not there", []Tenure{held("lock/a/", "1", 7)}, []string{"a holder has a key"}},
		{"out of turn", []Tenure{held("lock/a/", "2", 4)}, []string{"the first in line holds"}},
	} {
		t.Run(one.name, func(t *testing.T) {
			var rules []string
			for _, v := range CheckTenures(log, one.tenures) {
				rules = append(rules, v.Rule)
			}
			if !slices.Equal(rules, one.rules) {
				t.Error(rules)
			}
		})
	}
}
