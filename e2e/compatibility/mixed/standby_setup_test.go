package mixed

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/local"
)

const readOnlyStandby = "this cluster is a read-only standby"

// skipped is less than the number of revisions that a forced promotion skips.
const skipped = 1_000_000_000

// put returns the revision of the write.
func put(t testing.TB, client *clientv3.Client, key, value string, options ...clientv3.OpOption) int64 {
	t.Helper()
	return retried(t, func(ctx context.Context) (*clientv3.PutResponse, error) {
		return client.Put(ctx, key, value, options...)
	}).Header.Revision
}

func endpoints(members ...*local.Member) string { return strings.Join(local.URLs(members...), ",") }

// rootLogin gives the flags with this prefix that log in as root.
func rootLogin(t testing.TB, prefix string) []string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "password")
	must(t, os.WriteFile(file, []byte("root\n"), 0o600))
	return []string{prefix + "-user", "root", prefix + "-password-file", file}
}

// running starts a new cluster with cheap password hashes.
func running(t testing.TB, program string, members int, flags ...string) *local.Cluster {
	t.Helper()
	c := newCluster(t, members)
	c.Extra = append(flags, "--bcrypt-cost=4")
	serve(t, c, program, c.Members...)
	return c
}

func standbyOf(t testing.TB, members int, source *local.Member, flags ...string) *local.Cluster {
	t.Helper()
	return running(t, *server, members, slices.Concat(rootLogin(t, "--standby"), []string{"--standby-of", source.Client, "--standby-compare-interval=2s"}, flags)...)
}

// command runs a client command of Kvorum as root, and returns its output and whether it succeeded.
func command(t testing.TB, m *local.Member, args ...string) (string, bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	out, err := exec.CommandContext(ctx, *server, append(args, "--endpoints", m.Client, "--user", "root:root", "--dial-timeout=30s", "--command-timeout=60s")...).CombinedOutput()
	return string(out), err == nil
}

func commandFails(t testing.TB, m *local.Member, phrase string, args ...string) {
	t.Helper()
	if out, ok := command(t, m, args...); ok || !strings.Contains(out, phrase) {
		t.Fatalf("%s did not fail with %q: %s", args, phrase, out)
	}
}

func commandPrints(t testing.TB, m *local.Member, phrase string, args ...string) {
	t.Helper()
	if out, ok := command(t, m, args...); !ok || !strings.Contains(out, phrase) {
		t.Fatalf("%s did not print %q: %s", args, phrase, out)
	}
}

// promote repeats the command while requests that the clients sent before they were cut off still arrive.
func promote(t testing.TB, m *local.Member) {
	t.Helper()
	await(t, m, "the promotion", func() bool {
		out, ok := command(t, m, "promote")
		if ok && !strings.Contains(out, "where the source had the same data") || !ok && !strings.Contains(out, "still changes") && !strings.Contains(out, "may be repeated") {
			t.Fatalf("promote: %s", out)
		}
		return ok
	})
}

// metric returns 0 if the member does not have it.
func metric(m *local.Member, name string) float64 {
	value, _ := local.Metric(m.Client, name, 10*time.Second)
	return value
}

// eventually is await for conditions that are costly to check.
func eventually(t testing.TB, m *local.Member, what string, condition func() bool) {
	t.Helper()
	await(t, m, what, func() bool {
		if condition() {
			return true
		}
		time.Sleep(200 * time.Millisecond)
		return false
	})
}

func awaitState(t testing.TB, m *local.Member, state string) {
	t.Helper()
	eventually(t, m, "the state "+state, func() bool { return metric(m, `kvorum_standby_state{state="`+state+`"}`) == 1 })
}

// awaitVerified waits until the standby has found the source's hash at this revision or a later one.
func awaitVerified(t testing.TB, m *local.Member, revision int64) {
	t.Helper()
	eventually(t, m, "equal hashes", func() bool { return int64(metric(m, "kvorum_standby_verified_revision")) >= revision })
}

func revisionOf(t testing.TB, client *clientv3.Client) int64 {
	t.Helper()
	return retried(t, func(ctx context.Context) (*clientv3.GetResponse, error) { return client.Get(ctx, "key") }).Header.Revision
}

// content describes the hash, the leases, the users and the roles of an idle cluster.
func content(t testing.TB, m *local.Member) string {
	t.Helper()
	lines := slices.DeleteFunc(strings.Split(observe(t, m, 0), "\n"), func(line string) bool {
		return strings.HasPrefix(line, "cluster ") || strings.HasPrefix(line, "member ") || strings.HasPrefix(line, "auth revision ")
	})
	client := login(t, "root", m)
	for _, lease := range retried(t, client.Leases).Leases {
		live := retried(t, func(ctx context.Context) (*clientv3.LeaseTimeToLiveResponse, error) {
			return client.TimeToLive(ctx, lease.ID, clientv3.WithAttachedKeys())
		})
		lines = append(lines, fmt.Sprintf("lease %x of %d s with %d keys", lease.ID, live.GrantedTTL, len(live.Keys)))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

func sameContent(t testing.TB, one, other *local.Member) {
	t.Helper()
	if a, b := content(t, one), content(t, other); a != b {
		t.Fatalf("the clusters differ:\n%s\n\nand\n\n%s", a, b)
	}
}

// mirror prepares an exact mirror, which logs to the returned member's file.
func mirror(t testing.TB, from, to *local.Cluster, flags ...string) (*exec.Cmd, *local.Member) {
	t.Helper()
	args := []string{"mirror", "--exact", "--source", endpoints(from.Members...), "--destination", endpoints(to.Members...)}
	cmd := exec.CommandContext(t.Context(), *server, slices.Concat(args, rootLogin(t, "--source"), rootLogin(t, "--destination"), flags)...)
	log, err := os.Create(filepath.Join(t.TempDir(), "mirror.log"))
	must(t, err)
	t.Cleanup(func() { log.Close() })
	cmd.Stdout, cmd.Stderr = log, log
	return cmd, &local.Member{Name: "the mirror", LogTo: log.Name()}
}

// largeRevisions makes revisions that exceed a transaction and a log entry: a range is deleted, and a lease with scattered keys is revoked.
func largeRevisions(t testing.TB, client *clientv3.Client, name string) {
	t.Helper()
	lease := retried(t, func(ctx context.Context) (*clientv3.LeaseGrantResponse, error) { return client.Grant(ctx, longTTL) }).ID
	prefix := "app/" + name + "/"
	for batch := range 8 {
		var operations []clientv3.Op
		for n := range 100 {
			key := fmt.Sprintf("%s%d/%03d/%s", prefix, batch, n, strings.Repeat("k", 4000))
			operations = append(operations, clientv3.OpPut(key, "", clientv3.WithLease(lease*clientv3.LeaseID(n%2))))
		}
		retried(t, func(ctx context.Context) (*clientv3.TxnResponse, error) {
			return client.Txn(ctx).Then(operations...).Commit()
		})
	}
	retried(t, func(ctx context.Context) (*clientv3.LeaseRevokeResponse, error) {
		response, err := client.Revoke(ctx, lease)
		return response, unless(rpctypes.ErrLeaseNotFound, err)
	})
	retried(t, func(ctx context.Context) (*clientv3.DeleteResponse, error) {
		return client.Delete(ctx, prefix, clientv3.WithPrefix())
	})
}

func compact(t testing.TB, client *clientv3.Client, revision int64) {
	t.Helper()
	retried(t, func(ctx context.Context) (*clientv3.CompactResponse, error) {
		response, err := client.Compact(ctx, revision)
		return response, unless(rpctypes.ErrCompacted, err)
	})
}

// unless drops the error that shows that an earlier attempt has succeeded.
func unless(repeated, err error) error {
	if errors.Is(err, repeated) {
		return nil
	}
	return err
}

func addUser(t testing.TB, m *local.Member, name string) {
	t.Helper()
	etcdctl(t, m, "--user", "root:root", "user", "add", name+":"+name)
	etcdctl(t, m, "--user", "root:root", "role", "add", name)
	etcdctl(t, m, "--user", "root:root", "role", "grant-permission", name, "read", "key")
	etcdctl(t, m, "--user", "root:root", "user", "grant-role", name, name)
}
