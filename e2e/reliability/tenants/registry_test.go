package tenants

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"kvorum.io/e2e/harness/suite"
)

const (
	smallEntry = `{"Op":0,"Addr":"10.9.9.9:80","Metadata":null}`
	dayInTTL   = 86_400
	// instancesMax is the most that an agent serves.
	instancesMax = 100_000
)

// The user b has the permissions of an injected pod, and misuses them. The service a must not notice.
func TestANeighbourCannotHarmAnotherService(t *testing.T) {
	if *only != "" {
		t.Skip("-only selects scenarios of the other test")
	}
	r := startRegistry(t)
	// This registration of the last release must last until the end.
	r.startAgent(t, *old, registering("a-old", "10.0.0.1:80")...)
	first := r.awaitLease(t, "a-old", 0)
	for _, part := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"last-release", r.besideTheLastRelease},
		{"predicted-lease", r.predictedLease},
		{"expired-lease", r.expiredLease},
		{"large-entries", r.largeEntries},
		{"many-services", r.manyServices},
	} {
		t.Run(part.name, part.run)
		r.deleteRange(t, "services/b", "services/c")
	}
	must(t, require(r.leaseOf("a-old") == first, "it has another lease, or none"), "keep the registration of the last release")
}

func (r *registry) besideTheLastRelease(t *testing.T) {
	earlier := r.startAgent(t, *old, append(registering("a-1", "10.0.0.2:80"), "--register-ttl=600")...)
	current := r.startAgent(t, *server, registering("a-2", "10.0.0.3:80")...)
	for _, a := range []*agent{earlier, current} {
		a.awaitAddresses(t, "a", "10.0.0.1", "10.0.0.2", "10.0.0.3")
	}
	// A drain is refused unless the lease id has the mark of a registrant that obeys it.
	r.command(t, *old, "services", "drain", "a", "a-2")
	r.command(t, *server, "services", "drain", "a", "a-1")
	current.awaitAddresses(t, "a", "10.0.0.1")
	r.command(t, *server, "services", "restore", "a", "a-1")
	r.command(t, *server, "services", "restore", "a", "a-2")

	inherited := r.awaitLease(t, "a-1", 0)
	earlier.Kill()
	r.startAgent(t, *server, registering("a-1", "10.0.0.4:80")...)
	r.awaitLease(t, "a-1", inherited)
	current.awaitAddresses(t, "a", "10.0.0.1", "10.0.0.3", "10.0.0.4")
}

// successor returns the id that followed this one in 0.4.0.
func successor(key string, id int64) int64 {
	head := id>>39<<16 | (id>>23+1)&0xffff
	return head<<23 | int64(crc32.ChecksumIEEE(binary.BigEndian.AppendUint64([]byte(key), uint64(head)))&(1<<23-1))
}

func (r *registry) predictedLease(t *testing.T) {
	application, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err, "listen")
	address := application.Addr().String()
	r.startAgent(t, *server, "--register=a", "--register-name=a-3", "--register-address="+address, "--readiness-failure-threshold=1")
	seen := r.awaitLease(t, "a-3", 0)
	r.occupy(t, successor("services/a/a-3", seen), true)

	must(t, application.Close(), "fail the probe")
	r.awaitAbsent(t, "a-3")
	application, err = net.Listen("tcp", address)
	must(t, err, "pass the probe again")
	defer application.Close()
	r.awaitLease(t, "a-3", seen)
}

func (r *registry) expiredLease(t *testing.T) {
	a := r.startAgent(t, *server, append(registering("a-4", "10.0.0.5:80"), "--register-ttl=4")...)
	for _, withKey := range []bool{false, true} {
		seen := r.awaitLease(t, "a-4", 0)
		must(t, a.Signal(syscall.SIGSTOP), "pause the agent")
		r.awaitAbsent(t, "a-4")
		r.occupy(t, seen, withKey)
		must(t, a.Signal(syscall.SIGCONT), "resume the agent")
		r.awaitLease(t, "a-4", seen)
	}
}

// occupy grants a lease with this id as b.
func (r *registry) occupy(t *testing.T, id int64, withKey bool) {
	must(t, suite.ErrorOf(r.b.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: id, TTL: dayInTTL})), "grant the id as b")
	if withKey {
		must(t, suite.ErrorOf(r.b.put(t.Context(), "services/b/hold", 0, id)), "attach a key as b")
	}
}

func (r *registry) largeEntries(t *testing.T) {
	running := r.startAgent(t, *server, "--data-dir="+t.TempDir())
	running.awaitAddresses(t, "a", "10.0.0.1")
	var ports strings.Builder
	for i := range 50_000 {
		fmt.Fprintf(&ports, `"port.p%d":"8080",`, i)
	}
	large := strings.Repeat("x", 1_450_000)
	r.putAll(t, 48, 1, func(i int) (string, string) { return fmt.Sprint("services/b/value-", i), large })
	r.putAll(t, 48, 1, func(i int) (string, string) { return fmt.Sprint("services/b/key-", i, large), smallEntry })
	r.putAll(t, 90, 1, func(i int) (string, string) {
		return fmt.Sprint("services/b/ports-", i), strings.Replace(smallEntry, "null", "{"+ports.String()+`"a":"b"}`, 1)
	})
	r.putAll(t, 1, 1, func(int) (string, string) { return "services/b/z", smallEntry })
	const skipped = 48 + 48 + 90

	check := func(a *agent) {
		a.awaitAddresses(t, "a", "10.0.0.1")
		a.awaitAddresses(t, "b", "10.9.9.9")
		a.awaitMetric(t, "kvorum_agent_dns_entries_too_large_total", func(n int) bool { return n >= skipped })
		a.awaitLog(t, "exceeds a limit")
	}
	check(running)
	for _, flags := range [][]string{nil, {"--mirror=services/"}} {
		started := r.startAgent(t, *server, flags...)
		check(started)
		started.Kill()
	}
	out, warnings := r.command(t, *server, "services", "--instances")
	must(t, require(len(out) < 1<<20 && strings.Contains(out, "10.0.0.1:80"), "the table is too large or lacks a"), "list the instances")
	must(t, require(strings.Contains(warnings, fmt.Sprint(skipped, " entries")), warnings), "report the skipped entries")

	// One revision deletes 70 MB of keys.
	r.deleteRange(t, "services/b/", "services/b0")
	running.awaitAddresses(t, "b")
	running.awaitAddresses(t, "a", "10.0.0.1")
}

func (r *registry) manyServices(t *testing.T) {
	const flood, rest = instancesMax + 5_000, 10_000
	flags := []string{"--data-dir=" + t.TempDir(), "--dns-keep-expired=5m"}
	a := r.startAgent(t, *server, flags...)
	a.awaitAddresses(t, "a", "10.0.0.1")
	name := func(i int) string { return fmt.Sprintf("services/b-%06d/i", i) }
	r.putAll(t, flood, 125, func(i int) (string, string) { return name(i), smallEntry })

	r.startAgent(t, *server, "--register=c", "--register-name=c-1", "--register-address=10.0.1.1:80", "--readiness=none")
	a.awaitAddresses(t, "c", "10.0.1.1")
	a.awaitMetric(t, "kvorum_agent_dns_full", func(n int) bool { return n == 1 })
	a.awaitMetric(t, "kvorum_agent_dns_entries_without_room_total", func(n int) bool { return n >= flood-instancesMax })
	a.awaitLog(t, "no room")

	// These entries are within the limits, but need far more than the heap together.
	zone := strings.Replace(smallEntry, "null", `{"zone":"%d`+strings.Repeat("€", 10)+strings.Repeat("z", 30_000)+`"}`, 1)
	r.putAll(t, 5_000, 25, func(i int) (string, string) { return fmt.Sprint("services/b/", i), fmt.Sprintf(zone, i) })
	out, _ := r.command(t, *server, "services", "--instances", "-w", "json")
	var listed struct{ Instances []struct{} }
	must(t, json.Unmarshal([]byte(out), &listed), "parse the list")
	must(t, require(len(listed.Instances) == flood+5_000+2, fmt.Sprint(len(listed.Instances), " are listed")), "list all instances")
	out, _ = r.command(t, *server, "services")
	must(t, require(strings.Count(out, "\n") == 1+flood+3, "rows are missing"), "list all services")

	a.awaitAddresses(t, "a", "10.0.0.1")
	a.Kill()
	a = r.startAgent(t, *server, flags...)
	a.awaitMetric(t, "kvorum_agent_dns_watching", func(n int) bool { return n == 1 })
	a.awaitAddresses(t, "a", "10.0.0.1")
	a.awaitAddresses(t, "c", "10.0.1.1")

	r.deleteRange(t, name(rest), "services/b0")
	a.awaitMetric(t, "kvorum_agent_dns_instances", func(n int) bool { return n == rest+2 })
	a.awaitMetric(t, "kvorum_agent_dns_full", func(n int) bool { return n == 0 })
}

// putAll writes entries as b, several in each transaction.
func (r *registry) putAll(t *testing.T, count, together int, entry func(i int) (key, value string)) {
	var puts []*pb.RequestOp
	for i := range count {
		key, value := entry(i)
		puts = append(puts, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte(key), Value: []byte(value)}}})
	}
	for some := range slices.Chunk(puts, together) {
		must(t, within(t.Context(), func(ctx context.Context) error { return suite.ErrorOf(r.b.Txn(ctx, &pb.TxnRequest{Success: some})) }), "write as b")
	}
}
