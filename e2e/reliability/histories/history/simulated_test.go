package history

import (
	"fmt"
	"math/rand"
	"time"
)

const tick = 10 * time.Millisecond

// simulated returns the history of a correct store, which executes each call at some time between its start and its end. Every tenth call
// fails, and half of those take effect anyway, some of them later.
func simulated(seed int64, calls int) *History {
	rng := rand.New(rand.NewSource(seed))
	h := &History{Seed: seed}
	now := state{revision: 1}
	var late []*Call
	var events [][]Event
	var times []time.Duration
	happen := func(c *Call, at time.Duration) {
		before := now
		after, held, results := now.perform(c, now.revision)
		c.Succeeded, c.Results, c.Revision = held, results, now.revision
		if c.changed() {
			after, _, c.Results = now.perform(c, now.revision+1)
			c.Revision = now.revision + 1
			events = append(events, changes(before, after, c))
			times = append(times, at)
		}
		now = after
	}
	h.Calls = make([]Call, calls)
	for i := range h.Calls {
		at := time.Duration(i+3) * tick
		c := &h.Calls[i]
		*c = random(rng, now, i)
		c.Span = Span{at - time.Duration(rng.Intn(25))*time.Millisecond, at + time.Duration(rng.Intn(25))*time.Millisecond}
		switch rng.Intn(20) {
		case 0: // never happens
			c.Error = "timed out"
		case 1:
			late = append(late, c)
			c.Error = "timed out"
		default:
			happen(c, at)
			c.Outcome = Answered
		}
		if len(late) > 0 && rng.Intn(5) == 0 {
			happen(late[0], at)
			late[0].Results, late[0].Revision, late[0].Succeeded = nil, 0, false
			late = late[1:]
		}
	}
	h.Last = now.revision
	h.End = time.Duration(calls+10) * tick
	for i, member := range []string{"m0", "m1", "m2"} {
		w := Watch{Member: member, Key: everything, End: everything, From: 1, Created: 1, Finished: true}
		if i == 2 {
			w.Key, w.End = Register(2), Register(5)
		}
		for n, told := range events {
			var some []Event
			for _, e := range told {
				if Within(e.Key, w.Key, w.End) {
					some = append(some, e)
				}
			}
			at := times[n] + time.Duration(rng.Intn(5))*tick
			if len(some) > 0 {
				w.Batches = append(w.Batches, Batch{At: at, Revision: told[0].Mod, Events: some})
			} else if rng.Intn(3) == 0 {
				w.Batches = append(w.Batches, Batch{At: at, Revision: told[0].Mod})
			}
		}
		h.Watches = append(h.Watches, w)
		h.Contents = append(h.Contents, Content{Member: member, Revision: now.revision, Hash: 7})
	}
	return h
}

func random(rng *rand.Rand, now state, i int) Call {
	c := Call{Client: rng.Intn(5), Member: fmt.Sprintf("m%d", rng.Intn(3))}
	key, other := rng.Intn(registers), 1+rng.Intn(registers-1)
	put := Action{Kind: Put, Key: Register(key), Value: fmt.Sprint(i)}
	switch rng.Intn(6) {
	case 0:
		c.Then = []Action{put}
	case 1:
		c.Then = []Action{{Kind: Delete, Key: Register(key)}}
	case 2:
		c.Then = []Action{{Kind: Get, Key: RegisterPrefix, End: RegistersEnd}}
	case 3:
		c.Local = true
		c.Then = []Action{{Kind: Get, Key: Register(key)}}
	case 4:
		c.If = []Condition{{Key: Register(key), Field: Mod, Number: now.pairs[key].Mod * int64(rng.Intn(2))}}
		c.Then = []Action{put, {Kind: Delete, Key: Register(key + other)}}
		c.Else = []Action{{Kind: Get, Key: Register(key)}}
	case 5:
		c.If = []Condition{{Key: Register(key), Field: Value, Text: now.pairs[key].Value}}
		c.Then = []Action{put, {Kind: Get, Key: Register(key + other)}}
		c.Else = []Action{{Kind: Put, Key: Register(key + other), Value: fmt.Sprint(i, "else")}}
	}
	return c
}

// changes are the events of a call, in the order of its actions.
func changes(before, after state, c *Call) []Event {
	var all []Event
	for _, a := range c.taken() {
		if a.Kind == Put {
			all = append(all, Event{Pair: after.pairs[place(a.Key)]})
		} else if a.Kind == Delete && before.pairs[place(a.Key)].Version > 0 {
			all = append(all, Event{Pair: Pair{Key: a.Key, Mod: after.revision}, Deleted: true})
		}
	}
	return all
}
