package mixed

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"kvorum.io/e2e/harness/local"
)

const stoppedByGuard = "member/.touch: is a directory"

// storeKey leaves a stopped member with one key.
func storeKey(t *testing.T, c *local.Cluster, program string) *local.Member {
	t.Helper()
	m := c.Members[0]
	serve(t, c, program, m)
	etcdctl(t, m, "put", "key", "value")
	must(t, m.Stop(limit))
	return m
}

// removeGuards leaves the directory as the first releases wrote it.
func removeGuards(t *testing.T, m *local.Member) {
	t.Helper()
	for _, name := range []string{".touch", "snap", "wal"} {
		must(t, os.RemoveAll(filepath.Join(m.Dir, "member", name)))
	}
}

func TestEtcdRefusesNewImportedAndRestoredDirectories(t *testing.T) {
	c := newCluster(t, 1)
	m := storeKey(t, c, *server)
	refused(t, c, etcd(), m, stoppedByGuard)

	// kubeadm upgrade backs the directory up file by file, and fails on anything else.
	must(t, filepath.WalkDir(m.Dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && !entry.Type().IsRegular() {
			t.Errorf("%s is neither a file nor a directory", path)
		}
		return err
	}))

	serve(t, c, *server, m)
	hasKey(t, m)
	snapshot, backups := filepath.Join(c.Dir, "snapshot.db"), filepath.Join(c.Dir, "backups")
	etcdctl(t, m, "snapshot", "save", snapshot)
	run(t, *server, "backup", "--endpoints", m.Client, "--destination", backups)

	for _, command := range [][]string{{"import", snapshot}, {"restore", "--destination", backups, "--latest"}} {
		wipe(t, m)
		run(t, *server, append(command, c.Identity(m)...)...)
		refused(t, c, etcd(), m, stoppedByGuard)
	}

	// Follow the rollback in docs/control-plane.md, which replaces only the directory member.
	restored := filepath.Join(m.Dir, "new")
	must(t, os.Rename(filepath.Join(m.Dir, "member"), filepath.Join(m.Dir, "before")))
	restore := append([]string{"snapshot", "restore", snapshot}, c.Identity(m)...)
	run(t, filepath.Join(*peers, "etcdutl"), append(restore, "--data-dir", restored)...)
	must(t, os.Rename(filepath.Join(restored, "member"), filepath.Join(m.Dir, "member")))
	serve(t, c, etcd(), m)
	hasKey(t, m)
}

func TestEtcdDoesNotDeleteASeparateWALDirectory(t *testing.T) {
	c := newCluster(t, 1)
	c.Extra = []string{"--wal-dir", filepath.Join(c.Dir, "wal")}
	m := storeKey(t, c, *server)
	refused(t, c, etcd(), m, stoppedByGuard)

	own := m.Dir
	m.Dir = filepath.Join(c.Dir, "empty")
	refused(t, c, etcd(), m)
	m.Dir = own
	serve(t, c, *server, m)
	hasKey(t, m)
}

func TestDataThatEtcdStartedBesideComesBackAndIsGuarded(t *testing.T) {
	c := newCluster(t, 1)
	m := storeKey(t, c, *server)
	removeGuards(t, m)
	serve(t, c, etcd(), m)
	must(t, m.Stop(limit))

	refused(t, c, *server, m, "holds data of both Kvorum and etcd", "move member/wal and member/snap out")
	for _, name := range []string{"wal", "snap"} {
		must(t, os.Rename(filepath.Join(m.Dir, "member", name), filepath.Join(c.Dir, name)))
	}
	serve(t, c, *server, m)
	hasKey(t, m)
	must(t, m.Stop(limit))
	refused(t, c, etcd(), m, stoppedByGuard)
}

// The steps are those of docs/troubleshooting.md.
func TestTheLastCheckpointCanBeExportedAfterEtcdDeletedTheLog(t *testing.T) {
	c := newCluster(t, 1)
	wal := filepath.Join(c.Dir, "wal")
	c.Extra = []string{"--wal-dir", wal}
	m := storeKey(t, c, *server)
	removeGuards(t, m)
	must(t, os.RemoveAll(filepath.Join(wal, "kvorum-not-etcd.wal")))
	serve(t, c, etcd(), m)
	must(t, m.Stop(limit))
	refused(t, c, *server, m, "deleted this member's log")

	snapshot := filepath.Join(c.Dir, "snapshot.db")
	run(t, *server, "export", "--skip-damaged", m.Dir, snapshot)

	wipe(t, m)
	c.Extra = nil
	run(t, *server, append([]string{"import", snapshot}, c.Identity(m)...)...)
	serve(t, c, *server, m)
	hasKey(t, m)
}

func TestThePreviousReleaseOpensAGuardedDirectory(t *testing.T) {
	if *previous == "" {
		t.Skip("needs -previous")
	}
	// The manual asks for a newer leader while the first member is rolled back, so the other two keep running.
	c := newCluster(t, 3)
	m := c.Members[0]
	separateWAL := []string{"--wal-dir", filepath.Join(c.Dir, "wal")}
	for _, program := range []string{*previous, *server} {
		c.StopAll()
		c.Extra = nil
		start(t, c, program, c.Members[1:]...)
		c.Extra = separateWAL
		serve(t, c, program, m)
		must(t, c.AwaitAllHealthy(t.Context(), local.StartLimit))
		if program == *previous {
			etcdctl(t, m, "put", "key", "value")
		}
	}
	guarded := func() {
		hasKey(t, m)
		must(t, m.Stop(limit))
		refused(t, c, etcd(), m, stoppedByGuard)
	}
	guarded()
	must(t, c.Members[1].AwaitHealthy(limit))
	serve(t, c, *previous, m)
	guarded()
}
