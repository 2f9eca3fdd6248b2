package main

import (
	"context"
	"fmt"
	"math/rand"
	"strings"
	"time"

	"kvorum.io/e2e/reliability/histories/history"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

const (
	// The longest pause of a client between two calls.
	thinking = 20 * time.Millisecond
	// On average, one call in this many goes to another member.
	wandering = 50
)

// client generates calls on the registers. It remembers what it has read and uses that in the conditions of transactions.
type client struct {
	w     *world
	id    int
	rng   *rand.Rand
	made  int
	pause time.Duration // the longest one between two calls
	stale bool          // reads locally, and does not write that down
	known map[string]history.Pair
}

func (c *client) run(ctx context.Context) {
	var m *member
	for c.w.proceed(ctx) {
		if m == nil || c.rng.Intn(wandering) == 0 {
			members := c.w.all()
			m = members[c.rng.Intn(len(members))]
		}
		one := c.next()
		life := m.life.Load()
		one.Client, one.Begin = c.id, c.w.now()
		_, err := call(callLimit, func(ctx context.Context) (any, error) { return nil, send(ctx, m, &one, one.Local || c.stale) })
		one.End = c.w.now()
		one.Member = m.called(life, one.Begin)
		if err != nil {
			one.Outcome, one.Error = outcome(err), err.Error()
			m = nil
			time.Sleep(pollPause)
		} else {
			one.Outcome = history.Answered
			c.w.answered.Add(1)
			c.learn(&one)
		}
		c.w.note(func(h *history.History) { h.Calls = append(h.Calls, one) })
		time.Sleep(time.Duration(c.rng.Int63n(int64(c.pause))))
	}
}

// outcome classifies a failed call. Only the listed errors guarantee that it had no effect.
func outcome(err error) history.Outcome {
	if strings.Contains(err.Error(), "etcdserver: too many requests") || strings.Contains(err.Error(), "mvcc: ") {
		return history.Refused
	}
	return history.Unknown
}

func (c *client) put(key string) history.Action {
	c.made++
	return history.Action{Kind: history.Put, Key: key, Value: fmt.Sprintf("%d.%d", c.id, c.made)}
}

// next generates a call. It never writes a key twice in one transaction, which etcd rejects.
func (c *client) next() history.Call {
	n := c.rng.Intn(8)
	key, other := history.Register(n), history.Register(n+1+c.rng.Intn(7))
	get := history.Action{Kind: history.Get, Key: key}
	all := history.Action{Kind: history.Get, Key: history.RegisterPrefix, End: history.RegistersEnd}
	one := func(a history.Action) history.Call { return history.Call{Then: []history.Action{a}} }
	switch c.rng.Intn(12) {
	case 0, 1, 2:
		return one(c.put(key))
	case 3, 4:
		return one(get)
	case 5:
		return one(all)
	case 6:
		return one(history.Action{Kind: history.Delete, Key: key})
	case 7:
		return history.Call{Local: true, Then: []history.Action{all}}
	case 8:
		if seen := c.known[key].Mod; seen > 0 {
			return history.Call{At: seen, Then: []history.Action{all}}
		}
		return one(get)
	case 9: // one that the value tells
		return history.Call{If: []history.Condition{{Key: key, Field: history.Value, Text: c.known[key].Value}},
			Then: []history.Action{c.put(other), {Kind: history.Delete, Key: key}, all}, Else: []history.Action{c.put(key)}}
	}
	return history.Call{If: []history.Condition{{Key: key, Field: history.Mod, Number: c.known[key].Mod}},
		Then: []history.Action{c.put(key), c.put(other)}, Else: []history.Action{get}}
}

func (c *client) learn(one *history.Call) {
	if one.At > 0 {
		return
	}
	for i, r := range one.Results {
		for _, p := range r.Pairs {
			c.known[p.Key] = p
		}
		branch := one.Then
		if len(one.If) > 0 && !one.Succeeded {
			branch = one.Else
		}
		if a := branch[i]; a.Kind == history.Put {
			c.known[a.Key] = history.Pair{Key: a.Key, Value: a.Value, Mod: one.Revision}
		} else if a.Kind == history.Get && a.End == "" && len(r.Pairs) == 0 || a.Kind == history.Delete {
			delete(c.known, a.Key)
		}
	}
}

// send makes the call and records its response. A single action is sent as a plain get, put or delete.
func send(ctx context.Context, m *member, one *history.Call, local bool) error {
	kv := pb.NewKVClient(m.conn)
	one.Succeeded = true
	if len(one.If) == 0 && len(one.Then) == 1 {
		switch a := one.Then[0]; a.Kind {
		case history.Get:
			r, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte(a.Key), RangeEnd: end(a), Serializable: local, Revision: one.At})
			if err == nil {
				answered(one, r.Header, history.Result{Pairs: pairs(r.Kvs)})
			}
			return err
		case history.Put:
			r, err := kv.Put(ctx, &pb.PutRequest{Key: []byte(a.Key), Value: []byte(a.Value)})
			if err == nil {
				answered(one, r.Header, history.Result{})
			}
			return err
		case history.Delete:
			r, err := kv.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: []byte(a.Key), RangeEnd: end(a)})
			if err == nil {
				answered(one, r.Header, history.Result{Deleted: r.Deleted})
			}
			return err
		}
	}
	request := &pb.TxnRequest{Success: operations(one.Then), Failure: operations(one.Else)}
	for _, c := range one.If {
		request.Compare = append(request.Compare, compare(c))
	}
	r, err := kv.Txn(ctx, request)
	if err != nil {
		return err
	}
	one.Succeeded = r.Succeeded
	var results []history.Result
	for _, part := range r.Responses {
		results = append(results, history.Result{Pairs: pairs(part.GetResponseRange().GetKvs()), Deleted: part.GetResponseDeleteRange().GetDeleted()})
	}
	answered(one, r.Header, results...)
	return nil
}

func answered(one *history.Call, header *pb.ResponseHeader, results ...history.Result) {
	one.Revision, one.Term, one.Results = header.Revision, header.RaftTerm, results
}

func pairs(kvs []*mvccpb.KeyValue) []history.Pair {
	var all []history.Pair
	for _, kv := range kvs {
		all = append(all, pair(kv))
	}
	return all
}

func end(a history.Action) []byte {
	if a.End == "" {
		return nil
	}
	return []byte(a.End)
}

func operations(actions []history.Action) []*pb.RequestOp {
	var all []*pb.RequestOp
	for _, a := range actions {
		op := &pb.RequestOp{}
		switch a.Kind {
		case history.Get:
			op.Request = &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte(a.Key), RangeEnd: end(a)}}
		case history.Put:
			op.Request = &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte(a.Key), Value: []byte(a.Value)}}
		case history.Delete:
			op.Request = &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: []byte(a.Key), RangeEnd: end(a)}}
		}
		all = append(all, op)
	}
	return all
}

func compare(c history.Condition) *pb.Compare {
	is := &pb.Compare{Key: []byte(c.Key), Result: pb.Compare_EQUAL}
	switch c.Field {
	case history.Mod:
		is.Target, is.TargetUnion = pb.Compare_MOD, &pb.Compare_ModRevision{ModRevision: c.Number}
	case history.Create:
		is.Target, is.TargetUnion = pb.Compare_CREATE, &pb.Compare_CreateRevision{CreateRevision: c.Number}
	case history.Version:
		is.Target, is.TargetUnion = pb.Compare_VERSION, &pb.Compare_Version{Version: c.Number}
	case history.Value:
		is.Target, is.TargetUnion = pb.Compare_VALUE, &pb.Compare_Value{Value: []byte(c.Text)}
	}
	return is
}
