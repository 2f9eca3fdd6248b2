package space

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

func (r *rig) run(program string, arguments ...string) {
	output, err := exec.CommandContext(r.ctx, program, arguments...).CombinedOutput()
	r.must(err, program+": "+string(output))
}

func (r *rig) mountBtrfs(dir string, sizeMiB int) string {
	image := filepath.Join(r.TempDir(), "image")
	r.must(os.MkdirAll(dir, 0o700), "create the mount point")
	r.run("truncate", "-s", fmt.Sprintf("%dM", sizeMiB), image)
	r.run("mkfs.btrfs", "-q", image)
	r.run("mount", "-o", "loop", image, dir)
	r.Cleanup(func() { r.must(syscall.Unmount(dir, syscall.MNT_DETACH), "unmount") })
	return dir
}

func TestBtrfsLosesNoMoreSpaceThanTheSizeOfTheFiles(t *testing.T) {
	const metadataBytes = 16 * mib
	r := startOnMounts(t, (*rig).mountBtrfs, []int{4200})
	m := r.cluster.Members[0]
	for round, keys := range []int64{36, 5, 5, 5, 5, 5} {
		r.mustWrite(load{prefix: fmt.Sprint(round), valueBytes: mib, perTxn: 1, clients: 1}, keys)
		_, err := r.client.Defragment(r.ctx, r.client.Endpoints()[0])
		r.must(err, "seal the active segment")
	}
	r.killAndRestart()
	m.Kill()
	r.run("btrfs", "filesystem", "sync", m.Dir)
	var files int64
	r.must(filepath.Walk(m.Dir, func(_ string, file fs.FileInfo, err error) error {
		if err == nil {
			files += file.Sys().(*syscall.Stat_t).Blocks * 512
		}
		return err
	}), "measure the files")
	var volume syscall.Statfs_t
	r.must(syscall.Statfs(m.Dir, &volume), "statfs")
	if taken := int64(volume.Blocks-volume.Bfree) * int64(volume.Bsize); taken > files+metadataBytes {
		t.Fatalf("files of %d MiB take %d MiB of the volume", files/mib, taken/mib)
	}
}

func TestAMemberWorksOnAFileSystemThatReportsNoSize(t *testing.T) {
	r := start(t, 1, 0) // A tmpfs without a limit reports no blocks.
	r.mustWrite(load{prefix: "k", valueBytes: mib, perTxn: 1, clients: 1}, 20)
	r.killAndRestart()
	r.mustHaveNoAlarm()
	if count := r.count("k"); count != 20 {
		t.Fatalf("%d of 20 keys are left", count)
	}
}
