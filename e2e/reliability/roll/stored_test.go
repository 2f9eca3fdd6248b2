// Package roll tests Kvorum against an earlier release. since.sh builds that release and runs this test and run.py.
//
//	go test ./reliability/roll -v -old PROGRAM -server PROGRAM
package roll

import (
	"context"
	"flag"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"kvorum.io/e2e/harness/local"

	clientv3 "go.etcd.io/etcd/client/v3"
	"kvorum.io/e2e/harness/suite"
)

var (
	old    = flag.String("old", "", "program of the earlier release, .../bin/kvorum")
	server = flag.String("server", "", "program under test")
)

const limit = 2 * time.Minute

// TestStoredDataOfAnEarlierReleaseOpens lets the earlier release write a data directory and a backup repository, and the program under test go on with both.
func TestStoredDataOfAnEarlierReleaseOpens(t *testing.T) {
	if *old == "" || *server == "" {
		t.Skip("this test needs -old PROGRAM and -server PROGRAM")
	}
	destination := "--destination=" + t.TempDir()
	s := newStore(t, *old)
	endpoints := "--endpoints=" + s.member.Client
	s.start()
	s.write("first")
	s.compact()
	s.write("second")
	run(t, *old, "backup", endpoints, destination, "--id=old-full")
	s.write("third")
	run(t, *old, "backup", endpoints, destination, "--id=old-delta", "--type=delta")
	backedUp := s.content()
	s.write("only in the WAL")
	written := s.content()
	s.member.Kill()

	s.cluster.Program = *server
	s.start()
	s.expect("the data directory", written)
	s.compact()
	s.write("after the upgrade")
	run(t, *server, "backup", endpoints, destination, "--id=new-full")
	s.write("after the new backup")
	run(t, *server, "backup", endpoints, destination, "--id=new-delta", "--type=delta")
	written = s.content()
	s.cluster.StopAll()

	for which, expected := range map[string]string{"--id=old-delta": backedUp, "--latest": written} {
		restored := newStore(t, *server)
		run(t, *server, "restore", destination, which, "--revision-bump=0", "--mark-compacted=false", "--data-dir="+restored.member.Dir,
			"--name="+restored.member.Name, "--initial-cluster="+restored.cluster.Initial(), "--initial-advertise-peer-urls="+restored.member.Peer)
		restored.start()
		restored.expect("the restore with "+which, expected)
		restored.cluster.StopAll()
	}
}

// store is a cluster of one member and its client.
type store struct {
	t       *testing.T
	cluster *local.Cluster
	member  *local.Member
	client  *clientv3.Client
}

func newStore(t *testing.T, program string) *store {
	c := must(local.New(program, t.TempDir(), 1))(t)
	t.Cleanup(c.StopAll)
	return &store{t: t, cluster: c, member: c.Members[0]}
}

func (s *store) start() {
	if err := s.cluster.StartAll(limit); err != nil {
		s.t.Fatal(err)
	}
	client := must(s.cluster.Client())(s.t)
	s.t.Cleanup(func() { client.Close() })
	s.client = client
}

func (s *store) context() context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	s.t.Cleanup(cancel)
	return ctx
}

// write adds keys, overwrites and deletes some, and adds a lease, a user and a role.
func (s *store) write(name string) {
	t, ctx := s.t, s.context()
	for batch := range 20 {
		var puts []clientv3.Op
		for n := range 100 {
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s/%02d/%02d", name, batch, n), strings.Repeat(name, 100)))
		}
		must(s.client.Txn(ctx).Then(append(puts, clientv3.OpPut("overwritten", name))...).Commit())(t)
	}
	must(s.client.Delete(ctx, name+"/0", clientv3.WithPrefix()))(t)
	lease := must(s.client.Grant(ctx, 3600))(t)
	must(s.client.Put(ctx, name+"/leased", "", clientv3.WithLease(lease.ID)))(t)
	must(s.client.RoleAdd(ctx, name))(t)
	must(s.client.UserAddWithOptions(ctx, name, "", &clientv3.UserAddOptions{NoPassword: true}))(t)
}

func (s *store) compact() {
	revision := must(s.client.Put(s.context(), "compacted", ""))(s.t).Header.Revision
	must(s.client.Compact(s.context(), revision, clientv3.WithCompactPhysical()))(s.t)
}

// content describes keys, history, leases, users and roles.
func (s *store) content() string {
	t, ctx := s.t, s.context()
	keys := must(s.client.Get(ctx, "", clientv3.WithPrefix(), clientv3.WithCountOnly()))(t)
	hash := must(s.client.HashKV(ctx, s.member.Client, 0))(t)
	leased := map[clientv3.LeaseID]string{}
	for _, lease := range must(s.client.Leases(ctx))(t).Leases {
		leased[lease.ID] = fmt.Sprintf("%q", must(s.client.TimeToLive(ctx, lease.ID, clientv3.WithAttachedKeys()))(t).Keys)
	}
	return fmt.Sprintf("%d keys at revision %d, compacted at %d, hash %d, leases %v, users %q, roles %q", keys.Count, keys.Header.Revision,
		hash.CompactRevision, hash.Hash, leased, must(s.client.UserList(ctx))(t).Users, must(s.client.RoleList(ctx))(t).Roles)
}

func (s *store) expect(what, expected string) {
	if found := s.content(); found != expected {
		s.t.Errorf("%s has\n%s\nbut must have\n%s", what, found, expected)
	}
}

func run(t *testing.T, program string, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	must(suite.Output(exec.CommandContext(ctx, program, args...)))(t)
}

// must returns a function that gives the value, or ends the test with the error.
func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}
