package roll

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/encoding/protowire"

	"kvorum.io/e2e/harness/local"
)

// harmfulRequest stops a member of 0.8.0 that accepts it, and stops it again at each start.
type harmfulRequest struct {
	name string
	// log is the reason that a member with a large heap gives when it stops.
	log string
	// refused says that the program under test must not propose it.
	refused bool
	txn     *pb.TxnRequest
	put     *pb.PutRequest
}

func harmfulRequests() []harmfulRequest {
	groups := append(bytes.Repeat([]byte{0x7b}, 1000), bytes.Repeat([]byte{0x7c}, 1000)...)
	var fields []byte
	for number := protowire.Number(20); number < 350_000; number++ {
		fields = protowire.AppendVarint(protowire.AppendTag(fields, number, protowire.VarintType), 0)
	}
	deep := &pb.TxnRequest{Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: putWith(nil)}}}}
	for range 499 {
		deep = &pb.TxnRequest{Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestTxn{RequestTxn: deep}}}}
	}
	return []harmfulRequest{
		{name: "unknown groups", log: "cannot decode its request", put: putWith(groups)},
		{name: "nested transactions", log: "cannot decode its request", txn: deep, refused: true},
		// This one stops only a member with a small heap, and others store it in their WAL.
		{name: "unknown fields", put: putWith(fields)},
	}
}

func putWith(unknownFields []byte) *pb.PutRequest {
	put := &pb.PutRequest{Key: []byte("harmful"), Value: []byte("applied")}
	put.ProtoReflect().SetUnknown(unknownFields)
	return put
}

func (r harmfulRequest) send(s *store, client *clientv3.Client) (err error) {
	kv := pb.NewKVClient(client.ActiveConnection())
	if r.txn != nil {
		_, err = kv.Txn(s.context(), r.txn)
	} else {
		_, err = kv.Put(s.context(), r.put)
	}
	return err
}

const deepTransactions = "--max-txn-ops=1024"

var smallestHeap = []string{"KVORUM_JVM_OPTIONS=-Xmx128m -XX:TieredStopAtLevel=1"}

func needPrograms(t *testing.T) {
	if *old == "" || *server == "" {
		t.Skip("this test needs -old PROGRAM and -server PROGRAM")
	}
}

func TestHarmfulRequestsInAStuckDirectoryAreApplied(t *testing.T) {
	needPrograms(t)
	for _, request := range harmfulRequests() {
		t.Run(request.name, func(t *testing.T) {
			s := newStore(t, *old)
			s.cluster.Extra = []string{deepTransactions}
			s.start()
			s.write("before")
			before := must(s.client.Get(s.context(), "before", clientv3.WithPrefix()))(t)
			if err := request.send(s, s.client); (err != nil) != (request.log != "") {
				t.Fatalf("the earlier release responded with %v", err)
			}
			if request.log != "" {
				must(s.member.AwaitEnd(limit))(t)
			}
			s.member.Kill()
			if !strings.Contains(s.member.Log(), request.log) {
				t.Fatalf("the earlier release has stopped for another reason:\n%s", s.member.Tail())
			}

			s.cluster.Program, s.cluster.Env = *server, smallestHeap
			s.start()
			after := must(s.client.Get(s.context(), "before", clientv3.WithPrefix()))(t)
			if fmt.Sprint(after.Kvs) != fmt.Sprint(before.Kvs) {
				t.Errorf("the %d earlier keys have changed, and are now %d", before.Count, after.Count)
			}
			if found := must(s.client.Get(s.context(), "harmful"))(t); found.Count != 1 {
				t.Error("the committed request is not applied")
			}
		})
	}
}

func TestHarmfulRequestsToAnUpgradedMemberStopNoOtherMember(t *testing.T) {
	needPrograms(t)
	c := must(local.New(*old, t.TempDir(), 3, deepTransactions))(t)
	c.Env = smallestHeap
	t.Cleanup(c.StopAll)
	s := &store{t: t, cluster: c}
	s.start()
	upgraded := c.Members[0]
	upgraded.Kill()
	c.Program = *server
	if err := c.Start(upgraded); err != nil {
		t.Fatal(err)
	}
	if err := c.AwaitAllHealthy(t.Context(), limit); err != nil {
		t.Fatal(err)
	}
	client := must(c.Client(upgraded))(t)
	defer client.Close()
	for _, request := range harmfulRequests() {
		if err := request.send(s, client); (err != nil) != request.refused {
			t.Fatalf("%s: the upgraded member responded with %v", request.name, err)
		}
		revision := must(client.Put(s.context(), "after", request.name))(t).Header.Revision
		expected := must(client.HashKV(s.context(), upgraded.Client, revision))(t).Hash
		for _, m := range c.Members[1:] {
			own := must(c.Client(m))(t)
			must(own.Get(s.context(), "after"))(t)
			if hash := must(own.HashKV(s.context(), m.Client, revision))(t).Hash; hash != expected {
				t.Errorf("%s: %s has the hash %d instead of %d", request.name, m.Name, hash, expected)
			}
			own.Close()
		}
	}
}
