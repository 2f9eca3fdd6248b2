package mixed

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"kvorum.io/e2e/harness/local"
)

// rehearse requires the exit code, and for each pattern a line of the report that begins with it.
func rehearse(t *testing.T, m *local.Member, args []string, code int, patterns ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	scratch := t.TempDir()
	cmd := exec.CommandContext(ctx, *server, append([]string{"rehearse", "--endpoints", m.Client, "--scratch", scratch}, args...)...)
	out, _ := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		t.Fatalf("the exit code is %d instead of %d:\n%s", cmd.ProcessState.ExitCode(), code, out)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?m)^" + strings.ReplaceAll(pattern, " ", " +")).Match(out) {
			t.Fatalf("no line is like %q:\n%s", pattern, out)
		}
	}
	if left, _ := os.ReadDir(scratch); len(left) > 0 {
		t.Fatalf("the rehearsal has left %v", left)
	}
}

func fileWith(t *testing.T, file, content string) string {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(file), 0o755))
	must(t, os.WriteFile(file, []byte(content), 0o644))
	return file
}

func runningEtcd(t *testing.T, c *local.Cluster) *local.Member {
	t.Helper()
	serve(t, c, etcd(), c.Members...)
	etcdctl(t, c.Members[0], "put", "key", "value")
	return c.Members[0]
}

func TestRehearsalReadsFlagsAFileOrAUnitAndChangesNothing(t *testing.T) {
	c := newCluster(t, 1)
	m := runningEtcd(t, c)
	me, err := user.Current()
	must(t, err)
	config := fileWith(t, filepath.Join(c.Dir, "etcd.yml"), "name: m0\ndata-dir: "+m.Dir+"\nenable-v2: true\n")
	defaults := fileWith(t, filepath.Join(c.Dir, "default"), fmt.Sprintf("DAEMON_ARGS=\"--name m0 \\\n --data-dir %s\"\n", m.Dir))
	unit := fileWith(t, filepath.Join(c.Dir, "rehearsed.service"), "[Service]\nEnvironmentFile=-"+defaults+"\nExecStart=/usr/bin/etcd $DAEMON_ARGS\n")
	fileWith(t, unit+".d/user.conf", "[Service]\nUser="+me.Username+"\n")
	var status []struct{ HashKV struct{ Hash uint32 } }
	must(t, json.Unmarshal([]byte(etcdctl(t, m, "endpoint", "hashkv", "-w", "json")), &status))
	passed := []string{"ok flags .* m0", "ok version", "ok owner .* " + me.Username, "ok space", "ok v2 keys none", "ok directory", "ok auth off",
		fmt.Sprintf(`ok conversion took \d+\.\d s.* hash %d at revision 2`, status[0].HashKV.Hash)}

	files := func() map[string][sha256.Size]byte {
		all := digests(t, m)
		// etcd itself commits to its database for each snapshot. Any request that changes data is in the WAL.
		delete(all, filepath.Join(m.Dir, "member", "snap", "db"))
		return all
	}
	before := files()
	rehearse(t, m, []string{"--", "etcd", "--name", "m0", "--data-dir", m.Dir}, 0, passed...)
	rehearse(t, m, []string{"--", "--config-file", config}, 0, append(passed, "warning flags ignoring enable-v2")...)
	rehearse(t, m, []string{"--unit", unit}, 0, passed...)
	if !maps.Equal(before, files()) {
		t.Fatalf("the rehearsal has changed %s", m.Dir)
	}

	etcdctl(t, m, "put", "other", "value")
	etcdctl(t, m, "del", "other")
	etcdctl(t, m, "compact", "--physical", "4")
	rehearse(t, m, []string{"--unit", unit, "-w", "json"}, 0, `{"result":"ok","check":"conversion".* at revision 4"}`)
	etcdctl(t, m, "put", "other", "value")
	rehearse(t, m, []string{"--unit", unit}, 0, "ok conversion .* at revision 5")
}

func TestRehearsalNamesWhatWouldStopTheMigration(t *testing.T) {
	c := newCluster(t, 1)
	m := runningEtcd(t, c)
	rehearse(t, m, []string{"--", "--data-dir", m.Dir, "--enable-v2"}, 1, "kvorum rehearse: .*--enable-v2=true is not supported")
	rehearse(t, m, []string{"--", "--data-dir", m.Dir, "--no-such-flag"}, 1, "kvorum rehearse: .*not defined: -no-such-flag")
	rehearse(t, m, []string{"--", "--data-dir", c.Dir}, 1, "failed directory .* is not etcd's data", "ok conversion")

	rehearse(t, m, []string{"--", "--data-dir", m.Dir, "--cert-file", "/missing.pem", "--key-file", "/missing.key"}, 1, "failed tls .*/missing")
	rehearse(t, m, []string{"--", "--data-dir", m.Dir, "--auth-token", "jwt,priv-key=/missing.key,sign-method=RS256"}, 1, "failed jwt .*priv-key")
	relative := fileWith(t, filepath.Join(c.Dir, "relative.service"), "[Service]\nWorkingDirectory="+c.Dir+"\nExecStart=/usr/bin/etcd\n")
	rehearse(t, m, []string{"--unit", relative}, 1, "kvorum rehearse: .*run this in "+c.Dir)
	hardened := fileWith(t, filepath.Join(c.Dir, "hardened.service"), "[Service]\nMemoryDenyWriteExecute=true\nExecStart=/usr/bin/etcd --data-dir "+m.Dir+
		"\nExecStartPre=/usr/bin/etcdutl snapshot status "+m.Dir+"/member/snap/db\n")
	rehearse(t, m, []string{"--unit", hardened}, 0, "warning unit MemoryDenyWriteExecute", "warning jobs .*hardened.service")

	stale := filepath.Join(c.Dir, "stale")
	run(t, "cp", "-r", m.Dir, stale)
	etcdctl(t, m, "put", "later", "value")
	rehearse(t, m, []string{"--", "--data-dir", stale}, 1, "failed directory .* older copy")

	other := runningEtcd(t, newCluster(t, 1))
	run(t, "curl", "-fsS", other.Client+"/v3/maintenance/alarm", "-d", `{"action":"ACTIVATE","alarm":"NOSPACE","memberID":1}`)
	rehearse(t, other, []string{"--", "--data-dir", other.Dir}, 0, "warning status .*NOSPACE")
	rehearse(t, m, []string{"--", "--data-dir", other.Dir}, 1, "failed directory .* another cluster")

	unit := fileWith(t, filepath.Join(c.Dir, "rehearsed.service"), "[Service]\nUser=daemon\nExecStart=/usr/bin/etcd --data-dir "+m.Dir+"\n")
	fileWith(t, filepath.Join(m.Dir, "member", "store", "leftover"), "")
	enableAuth(t, m)
	rehearse(t, m, []string{"--user", "app:app", "--unit", unit}, 1,
		"failed owner .* runs as daemon", "failed directory .* left from an earlier run", "failed conversion .*permission denied")
}

func TestRehearsalUnderLoad(t *testing.T) {
	c := newCluster(t, 1)
	old := strings.Contains(run(t, etcd(), "--version"), "3.5.16")
	c.Extra = []string{"--snapshot-count=200"}
	if old {
		c.Extra = append(c.Extra, "--enable-v2")
	}
	serve(t, c, etcd(), c.Members...)
	m := c.Members[0]
	enableAuth(t, m)
	load := startLoad(t, login(t, "app", m))
	load.advance(t, m, 100)
	auth := "ok auth on"
	if old {
		auth = "warning auth .*--auth-legacy-access"
	}
	args := []string{"--user", "root:root", "--", "--data-dir", m.Dir}
	rehearse(t, m, args, 0, "ok directory", "ok conversion", auth)
	rehearse(t, m, append(args, "--auth-legacy-access"), 0, "ok directory", "ok conversion", "ok auth on")
	if old {
		run(t, "curl", "-fsS", "-X", "PUT", m.Client+"/v2/keys/flannel", "-d", "value=1")
		rehearse(t, m, args, 1, "failed v2 keys .*/flannel", "ok conversion")
		rehearse(t, m, append(args, "--drop-v2-keys"), 0, "ok v2 keys")
	}
	load.finish(t, m)
}
