// Package roll tests what Kvorum promises about earlier releases: it opens what any of them has stored, and rolls from the last one.
//
//	go test ./reliability/roll -v -run StoredData -server PROGRAM
//	go test ./reliability/roll -v -run TestRecord -old PROGRAM -release VERSION
package roll

import (
	"context"
	"crypto/sha256"
	"flag"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

var (
	old    = flag.String("old", "", "program of an earlier release, .../bin/kvorum")
	server = flag.String("server", "", "program under test")
)

const limit = 2 * time.Minute

// store is a cluster, its first member, and a client of that member.
type store struct {
	t       *testing.T
	cluster *local.Cluster
	member  *local.Member
	client  *clientv3.Client
}

// newStore prepares a cluster of one member.
func newStore(t *testing.T, program string) *store {
	return storeOf(t, must(local.New(program, t.TempDir(), 1))(t))
}

func storeOf(t *testing.T, c *local.Cluster) *store {
	t.Cleanup(func() {
		c.KillAll()
		for _, m := range c.Members {
			if t.Failed() {
				t.Logf("the log of %s ends with:\n%s", m.Name, m.Tail())
			}
		}
	})
	return &store{t: t, cluster: c, member: c.Members[0]}
}

// start starts these members, or all, and waits until they serve.
func (s *store) start(members ...*local.Member) {
	if len(members) == 0 {
		members = s.cluster.Members
	}
	for _, m := range members {
		check(s.t, s.cluster.Start(m))
	}
	for _, m := range members {
		check(s.t, m.AwaitHealthy(limit))
	}
	s.connect(members[0])
}

func (s *store) connect(m *local.Member) {
	client := must(s.cluster.Client(m))(s.t)
	s.t.Cleanup(func() { client.Close() })
	s.member, s.client = m, client
}

func (s *store) context() context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	s.t.Cleanup(cancel)
	return ctx
}

// leaseSeconds is a century, so that the recorded leases never expire.
const leaseSeconds = 100 * 365 * 24 * 3600

// write adds keys, overwrites and deletes some, and adds a lease, a user and a role.
func (s *store) write(name string) {
	t, ctx := s.t, s.context()
	for batch := range 3 {
		var puts []clientv3.Op
		for n := range 10 {
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s/%d/%d", name, batch, n), strings.Repeat(name, 10*n)))
		}
		must(s.client.Txn(ctx).Then(append(puts, clientv3.OpPut("overwritten", name))...).Commit())(t)
	}
	must(s.client.Delete(ctx, name+"/0", clientv3.WithPrefix()))(t)
	lease := must(s.client.Grant(ctx, leaseSeconds))(t)
	must(s.client.Put(ctx, name+"/leased", "\x00\xff", clientv3.WithLease(lease.ID)))(t)
	must(s.client.RoleAdd(ctx, name))(t)
	must(s.client.RoleGrantPermission(ctx, name, name+"/", name+"0", clientv3.PermissionType(clientv3.PermReadWrite)))(t)
	must(s.client.UserAddWithOptions(ctx, name, "", &clientv3.UserAddOptions{NoPassword: true}))(t)
	must(s.client.UserGrantRole(ctx, name, name))(t)
}

func (s *store) compact() {
	revision := must(s.client.Put(s.context(), "compacted", ""))(s.t).Header.Revision
	must(s.client.Compact(s.context(), revision, clientv3.WithCompactPhysical()))(s.t)
}

// content describes the keys, their history, the leases, the users and the roles. The history is read at each revision, and its digest
// is the test's own, so that it does not rely on the member's hash.
func (s *store) content() []string {
	t, ctx := s.t, s.context()
	keys := must(s.client.Get(ctx, "", clientv3.WithPrefix(), clientv3.WithCountOnly()))(t)
	hash := must(s.client.HashKV(ctx, s.member.Client, 0))(t)
	history := sha256.New()
	for revision := max(hash.CompactRevision, 1); revision <= keys.Header.Revision; revision++ {
		for _, pair := range must(s.client.Get(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(revision)))(t).Kvs {
			fmt.Fprintf(history, "%q %q %d %d %d %d\n", pair.Key, pair.Value, pair.CreateRevision, pair.ModRevision, pair.Version, pair.Lease)
		}
	}
	lines := []string{
		fmt.Sprintf("keys: %d at revision %d, compacted at %d", keys.Count, keys.Header.Revision, hash.CompactRevision),
		fmt.Sprintf("history: hash %d, SHA-256 %x", hash.Hash, history.Sum(nil)),
	}
	for _, lease := range must(s.client.Leases(ctx))(t).Leases {
		found := must(s.client.TimeToLive(ctx, lease.ID, clientv3.WithAttachedKeys()))(t)
		lines = append(lines, fmt.Sprintf("lease %x: %d seconds, keys %s", lease.ID, found.GrantedTTL, found.Keys))
	}
	for _, user := range must(s.client.UserList(ctx))(t).Users {
		lines = append(lines, fmt.Sprintf("user %s: roles %s", user, must(s.client.UserGet(ctx, user))(t).Roles))
	}
	for _, role := range must(s.client.RoleList(ctx))(t).Roles {
		line := "role " + role + ":"
		for _, p := range must(s.client.RoleGet(ctx, role))(t).Perm {
			line += fmt.Sprintf(" %s %s to %s", p.PermType, p.Key, p.RangeEnd)
		}
		lines = append(lines, line)
	}
	slices.Sort(lines)
	return lines
}

func (s *store) expect(what string, expected []string) {
	s.t.Helper()
	if found := s.content(); !slices.Equal(found, expected) {
		s.t.Errorf("%s has\n%s\nbut must have\n%s", what, strings.Join(found, "\n"), strings.Join(expected, "\n"))
	}
}

// command runs a command of the cluster's program against the first member.
func (s *store) command(args ...string) string {
	s.t.Helper()
	return run(s.t, s.cluster.Program, append(args, "--endpoints="+s.member.Client)...)
}

func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	return must(suite.Output(exec.CommandContext(ctx, program, args...)))(t)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// must returns a function that gives the value, or ends the test with the error.
func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		check(t, err)
		return value
	}
}
