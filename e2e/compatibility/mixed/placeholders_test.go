package mixed

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// probes are the tests by which public units, charts and roles decide that a member has data.
const probes = `test -d member/wal && test -d member/snap && test -f member/snap/db && test -s member/snap/db && ls member/wal/*.wal`

func probesFindData(directory string) bool {
	return exec.Command("sh", "-c", `cd "$0" && `+probes, directory).Run() == nil
}

func TestScriptsFindDataInEveryDirectoryThatHasSome(t *testing.T) {
	c := newCluster(t, 1)
	m := storeKey(t, c, etcd())
	found := func(state string) {
		t.Helper()
		if !probesFindData(m.Dir) {
			t.Fatalf("a script takes the directory for an empty one after %s", state)
		}
	}
	restart := func() {
		t.Helper()
		must(t, m.Stop(limit))
		serve(t, c, *server, m)
		hasKey(t, m)
	}
	serve(t, c, *server, m)
	found("a conversion")

	// Earlier releases wrote neither directory.
	must(t, os.RemoveAll(filepath.Join(m.Dir, "member", "snap")))
	must(t, os.RemoveAll(filepath.Join(m.Dir, "member", "wal")))
	restart()
	found("an upgrade")

	snapshot, backups := filepath.Join(c.Dir, "snapshot.db"), filepath.Join(c.Dir, "backups")
	etcdctl(t, m, "snapshot", "save", snapshot)
	run(t, *server, "backup", "--endpoints", m.Client, "--destination", backups)
	for _, command := range [][]string{{"import", snapshot}, {"restore", "--destination", backups, "--latest"}} {
		wipe(t, m)
		run(t, *server, append(command, c.Identity(m)...)...)
		found(command[0])
	}

	wipe(t, m)
	c.Extra = []string{"--wal-dir", filepath.Join(c.Dir, "wal")}
	serve(t, c, *server, m)
	found("a first start with --wal-dir")
}

func TestACopyOfThePlaceholdersPassesForNoBackup(t *testing.T) {
	const advice = "run etcdctl snapshot save"
	c := newCluster(t, 1)
	m := storeKey(t, c, *server)
	own, copied := m.Dir, filepath.Join(c.Dir, "copy.db")
	run(t, "cp", filepath.Join(own, "member", "snap", "db"), copied)
	run(t, "grep", "-q", advice, copied)

	etcdutl, restored := filepath.Join(*peers, "etcdutl"), filepath.Join(c.Dir, "restored")
	for _, command := range [][]string{
		{etcdutl, "snapshot", "status", copied},
		{etcdutl, "snapshot", "restore", copied, "--data-dir", restored + "1"},
		{etcdutl, "snapshot", "restore", copied, "--data-dir", restored + "2", "--skip-hash-check"},
		{*server, "import", copied, "--data-dir", restored + "3", "--skip-hash-check"},
		{*server, "restore", "--destination", copied, "--latest", "--data-dir", restored + "4"},
	} {
		output, err := exec.Command(command[0], command[1:]...).CombinedOutput()
		if err == nil || command[0] == *server && !strings.Contains(string(output), advice) {
			t.Errorf("%v: %v\n%s", command, err, output)
		}
	}

	for _, parts := range [][]string{{"snap"}, {"wal"}, {"snap", "wal"}} {
		m.Dir = filepath.Join(c.Dir, strings.Join(parts, "-"))
		must(t, os.MkdirAll(filepath.Join(m.Dir, "member"), 0o700))
		for _, part := range parts {
			run(t, "cp", "-r", filepath.Join(own, "member", part), filepath.Join(m.Dir, "member"))
		}
		refused(t, c, *server, m, advice)
		refused(t, c, etcd(), m)
	}
}
