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
	"time"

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

// flagsOf returns the arguments that name the member's flags. A later flag overrides an earlier one.
func flagsOf(m *local.Member, more ...string) []string {
	return append([]string{"--", "etcd", "--name", m.Name, "--data-dir", m.Dir, "--listen-client-urls", m.Client, "--advertise-client-urls", m.Client}, more...)
}

// settingsOf returns the member's configuration file, without a data directory.
func settingsOf(m *local.Member) string {
	return fmt.Sprintf("name: %s\nlisten-client-urls: %s\nadvertise-client-urls: %[2]s\nlisten-peer-urls: %s\ninitial-advertise-peer-urls: %[3]s\ninitial-cluster: %[1]s=%[3]s\n",
		m.Name, m.Client, m.Peer)
}

// startThroughShell starts etcd with a script, which gets the program as $0 and runs in the cluster's directory.
func startThroughShell(t *testing.T, c *local.Cluster, script string) {
	t.Helper()
	cmd := exec.Command("sh", "-c", script, etcd())
	cmd.Dir = c.Dir
	must(t, c.Members[0].Run(cmd))
	must(t, c.Members[0].AwaitHealthy(local.StartLimit))
}

func TestRehearsalReadsTheProcessOrFlagsOrAFileAndChangesNothing(t *testing.T) {
	c := newCluster(t, 1)
	unit := fileWith(t, filepath.Join(c.Dir, "rehearsed.service"), "[Service]\nExecStart=/opt/start-etcd\n")
	m := runningEtcd(t, c)
	me, err := user.Current()
	must(t, err)
	config := fileWith(t, filepath.Join(c.Dir, "etcd.yml"), settingsOf(m)+"data-dir: "+m.Dir+"\nenable-v2: true\n")
	var status []struct{ HashKV struct{ Hash uint32 } }
	must(t, json.Unmarshal([]byte(etcdctl(t, m, "endpoint", "hashkv", "-w", "json")), &status))
	passed := []string{"ok flags .* m0", fmt.Sprintf("ok process .* %d$", m.Pid()), "ok member", "ok version", "ok owner .* " + me.Username, "ok space", "ok v2 keys none", "ok directory", "ok auth off",
		fmt.Sprintf(`ok conversion took \d+\.\d s.* hash %d at revision 2`, status[0].HashKV.Hash)}

	files := func() map[string][sha256.Size]byte {
		all := digests(t, m)
		// etcd itself commits to its database for each snapshot. Any request that changes data is in the WAL.
		delete(all, filepath.Join(m.Dir, "member", "snap", "db"))
		return all
	}
	before := files()
	rehearse(t, m, flagsOf(m), 0, passed...)
	rehearse(t, m, []string{"--", "--config-file", config}, 0, append(passed, "warning flags ignoring enable-v2")...)
	rehearse(t, m, []string{"--unit", unit}, 0, passed...)
	if !maps.Equal(before, files()) {
		t.Fatalf("the rehearsal has changed %s", m.Dir)
	}

	etcdctl(t, m, "put", "other", "value")
	etcdctl(t, m, "del", "other")
	etcdctl(t, m, "compact", "--physical", "4")
	rehearse(t, m, []string{"-w", "json"}, 0, `{"result":"ok","check":"conversion".* at revision 4"}`)
	etcdctl(t, m, "put", "other", "value")
	rehearse(t, m, nil, 0, "ok conversion .* at revision 5")
}

func TestRehearsalSeesWhatAScriptHasGivenEtcd(t *testing.T) {
	c := newCluster(t, 1)
	m := c.Members[0]
	config := fileWith(t, filepath.Join(c.Dir, "etcd.yml"), settingsOf(m)+"peer-client-cert-auth: true\n")
	startThroughShell(t, c, `ETCD_CONFIG_FILE=etcd.yml exec "$0"`)
	rehearse(t, m, nil, 1, "failed flags .*etcd ignores it key=peer-client-cert-auth", "ok process", "ok member", "ok directory .*/m0.etcd/member")

	fileWith(t, config, settingsOf(m))
	later := time.Now().Add(time.Minute)
	must(t, os.Chtimes(config, later, later))
	rehearse(t, m, nil, 1, "failed process .*etcd.yml has changed since etcd started")
}

func TestRehearsalNamesWhatWouldStopTheMigration(t *testing.T) {
	c := newCluster(t, 1)
	m := runningEtcd(t, c)
	rehearse(t, m, flagsOf(m, "--enable-v2"), 1, "kvorum rehearse: .*--enable-v2=true is not supported")
	rehearse(t, m, flagsOf(m, "--no-such-flag"), 1, "kvorum rehearse: .*not defined: -no-such-flag")
	rehearse(t, m, flagsOf(m, "--data-dir", c.Dir), 1, "failed directory .* is not etcd's data", "ok conversion")
	rehearse(t, m, flagsOf(m, "--name", "other"), 1, "failed member --name is other, but the member list has m0")

	rehearse(t, m, flagsOf(m, "--cert-file", "/missing.pem", "--key-file", "/missing.key"), 1, "failed tls .*/missing")
	rehearse(t, m, flagsOf(m, "--auth-token", "jwt,priv-key=/missing.key,sign-method=RS256"), 1, "failed jwt .*priv-key")
	hardened := fileWith(t, filepath.Join(c.Dir, "hardened.service"), "[Service]\nMemoryDenyWriteExecute=True\nNoExecPaths=/\nExecPaths="+etcd()+
		"\nTasksMax=20\nExecStartPre=/usr/bin/etcdutl snapshot status "+m.Dir+"/member/snap/db\n")
	rehearse(t, m, []string{"--unit", hardened}, 1, "failed unit NoExecPaths", "warning unit .*TasksMax=20", "warning jobs .*hardened.service")

	stale := filepath.Join(c.Dir, "stale")
	run(t, "cp", "-r", m.Dir, stale)
	etcdctl(t, m, "put", "later", "value")
	rehearse(t, m, flagsOf(m, "--data-dir", stale), 1, "failed directory .* older copy")

	other := runningEtcd(t, newCluster(t, 1))
	run(t, "curl", "-fsS", other.Client+"/v3/maintenance/alarm", "-d", `{"action":"ACTIVATE","alarm":"NOSPACE","memberID":1}`)
	rehearse(t, other, nil, 0, "warning status .*NOSPACE")
	rehearse(t, m, flagsOf(m, "--data-dir", other.Dir), 1, "failed directory .* another cluster")

	fileWith(t, filepath.Join(m.Dir, "member", "store", "leftover"), "")
	enableAuth(t, m)
	rehearse(t, m, []string{"--user", "app:app"}, 1, "failed directory .* left from an earlier run", "failed conversion .*permission denied")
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
	args := append([]string{"--user", "root:root"}, flagsOf(m)...)
	rehearse(t, m, args, 0, "ok directory", "ok conversion", auth)
	rehearse(t, m, append(args, "--auth-legacy-access"), 0, "ok directory", "ok conversion", "ok auth on")
	if old {
		run(t, "curl", "-fsS", "-X", "PUT", m.Client+"/v2/keys/flannel", "-d", "value=1")
		rehearse(t, m, args, 1, "failed v2 keys .*/flannel", "ok conversion")
		rehearse(t, m, append(args, "--drop-v2-keys"), 0, "ok v2 keys")
	}
	load.finish(t, m)
}
