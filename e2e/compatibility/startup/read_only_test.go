package startup

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// readOnlyListing describes all files. The times of the directories also reveal a file that was created and deleted again.
func readOnlyListing(tr *trial, directory string) map[string]string {
	listing := map[string]string{}
	must(tr, filepath.Walk(tr.path(directory), func(path string, info fs.FileInfo, err error) error {
		var content []byte
		if err == nil && !info.IsDir() {
			content, err = os.ReadFile(path)
		}
		if err == nil {
			listing[path] = fmt.Sprintf("%v %v %x", info.Mode(), info.ModTime(), sha256.Sum256(content))
		}
		return err
	}))
	return listing
}

func TestLongOfflineCommandsOnlyRead(t *testing.T) {
	after := func(signal syscall.Signal, script, mounts string) func(*trial) {
		return func(tr *trial) {
			m := newDirMember(tr, "m", "--data-dir", "volume/m", "--wal-dir", "volume/wal")
			m.fill(tr.program, signal)
			m.sh(script)
			before := readOnlyListing(tr, "volume")
			for command, expected := range map[string]string{"inspect volume/m": "cluster_id", "dump-log volume/m": "", "export volume/m out.db": ""} {
				cmd := exec.Command(tr.program, strings.Fields(command)...)
				if mounts != "" {
					cmd = dirMounted(mounts, tr.program, strings.Fields(command)...)
				}
				p := tr.spawn(cmd)
				tr.await(command, p.exited)
				if !p.cmd.ProcessState.Success() || !strings.Contains(p.output(), expected) {
					tr.Errorf("%s has failed: %s", command, p.output())
				}
				if now := readOnlyListing(tr, "volume"); !maps.Equal(before, now) {
					tr.Fatalf("%s has changed the files from\n%v\nto\n%v", command, before, now)
				}
			}
			m.sh("mv out.db s.db")
			m.restore("m")
			m.flags = nil
			m.expect(dirHasKey, m.describe(m.launch(peer("etcd"))))
		}
	}
	firstRun(t, []firstTest{
		{name: "after a stop, without the lock and the guard", run: after(syscall.SIGTERM, "rm -r volume/m/member/lock volume/m/member/.touch; chmod -R go+rX volume", "")},
		{name: "a copy whose WAL is in member/wal", run: func(tr *trial) {
			m := newDirMember(tr, "m", "--wal-dir", "m/member/wal")
			m.fill(tr.program, syscall.SIGKILL)
			m.sh("mv m copy; " + tr.program + " export copy out.db")
		}},
		{name: "after a kill", run: after(syscall.SIGKILL, "true", "")},
		{name: "after a kill, on a read-only mount", run: after(syscall.SIGKILL, "true", "mount --bind -o ro volume volume")},
	})
}
