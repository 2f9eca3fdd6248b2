package main

import (
	"fmt"
	"io/fs"
	"maps"
	"math/rand"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

const (
	// The capacity of a member's disk. The backing file is sparse.
	diskBytes = 2 << 30
	sector    = 512
	// Files that were last written longer ago are assumed to be on the disk completely.
	recent = time.Minute
	// The ext4 ioctl that shuts the file system down, and the mode that discards all unwritten data, including the journal.
	shutDown, atOnce = 0x8004587d, 2
	unmountLimit     = 10 * time.Second
)

// disk is a member's file system on its own loop device. Only the data that has reached the device survives a power cut.
type disk struct{ device, at string }

func newDisk(dir, name string) (*disk, error) {
	d := &disk{device: filepath.Join(dir, name+".disk"), at: filepath.Join(dir, name)}
	if err := os.MkdirAll(d.at, 0o755); err != nil {
		return nil, err
	}
	f, err := os.Create(d.device)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if err := f.Truncate(diskBytes); err != nil {
		return nil, err
	}
	if err := command("", "mkfs.ext4 -q -m 0 "+d.device); err != nil {
		return nil, err
	}
	return d, d.mount()
}

func (d *disk) mount() error {
	return command("", "mount -o loop,discard,noatime "+d.device+" "+d.at)
}

// unmount waits for the last process that had files open.
func (d *disk) unmount() error {
	for deadline := time.Now().Add(unmountLimit); ; time.Sleep(pollPause / 10) {
		if err := syscall.Unmount(d.at, 0); err != syscall.EBUSY || time.Now().After(deadline) {
			return err
		}
	}
}

// sync makes everything on the disk durable.
func (d *disk) sync() error { return command("", "sync -f "+d.at) }

// fail makes all further writes fail.
func (d *disk) fail() error {
	root, err := os.Open(d.at)
	if err != nil {
		return err
	}
	defer root.Close()
	mode := uint32(atOnce)
	if _, _, errno := syscall.Syscall(syscall.SYS_IOCTL, root.Fd(), shutDown, uintptr(unsafe.Pointer(&mode))); errno != 0 {
		return fmt.Errorf("shutting %s down: %w", d.at, errno)
	}
	return nil
}

// lose discards all data that was not fsynced, as a power cut does. Random sectors of the unsynced writes in these directories survive, which tears the end of
// the WAL and the files that are overwritten in place. No process may have files open. It returns the number of surviving sectors.
func (d *disk) lose(rng *rand.Rand, dirs []string) (torn int, err error) {
	written := map[string]content{}
	for _, dir := range dirs {
		if err := readRecentFiles(dir, written); err != nil && !os.IsNotExist(err) {
			return 0, err
		}
	}
	if err := d.fail(); err != nil {
		return 0, err
	}
	if err := d.unmount(); err != nil {
		return 0, err
	}
	if err := d.mount(); err != nil {
		return 0, err
	}
	share := []int{0, 10, 50, 90}[rng.Intn(4)]
	for _, path := range slices.Sorted(maps.Keys(written)) {
		n, err := tear(path, written[path], func() bool { return rng.Intn(100) < share })
		if err != nil {
			return 0, err
		}
		torn += n
	}
	return torn, nil
}

// content is a file as processes see it, including data that was not fsynced.
type content struct {
	inode uint64
	bytes []byte
}

func readRecentFiles(dir string, found map[string]content) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || strings.HasPrefix(entry.Name(), activeSegment) {
			return err
		}
		info, err := entry.Info()
		if err != nil || time.Since(info.ModTime()) > recent {
			return err
		}
		bytes, err := os.ReadFile(path)
		found[path] = content{info.Sys().(*syscall.Stat_t).Ino, bytes}
		return err
	})
}

// tear writes back some of the sectors that the file has lost. It skips a file whose name or length differs on the disk.
func tear(path string, before content, wanted func() bool) (int, error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if os.IsNotExist(err) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || info.Sys().(*syscall.Stat_t).Ino != before.inode || info.Size() != int64(len(before.bytes)) {
		return 0, err
	}
	now := make([]byte, len(before.bytes))
	if _, err := f.ReadAt(now, 0); err != nil && len(now) > 0 {
		return 0, err
	}
	torn := 0
	for at := 0; at < len(now); at += sector {
		end := min(at+sector, len(now))
		if string(now[at:end]) != string(before.bytes[at:end]) && wanted() {
			if _, err := f.WriteAt(before.bytes[at:end], int64(at)); err != nil {
				return torn, err
			}
			torn++
		}
	}
	return torn, f.Sync()
}

// fill uses up all free space until undo is called.
func (d *disk) fill() (undo func() error, err error) {
	path := filepath.Join(d.at, "foreign")
	f, err := os.Create(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var left syscall.Statfs_t
	if err := syscall.Fstatfs(int(f.Fd()), &left); err != nil {
		return nil, err
	}
	// The file also needs blocks for its metadata, so the last blocks are allocated in ever smaller pieces.
	at := int64(0)
	for piece := int64(left.Bavail) * left.Bsize; piece >= left.Bsize; {
		if syscall.Fallocate(int(f.Fd()), 0, at, piece) == nil {
			at += piece
		} else {
			piece /= 2
		}
	}
	return func() error { return removeDurably(path) }, nil
}

// removeDurably removes a file so that no power cut brings it back.
func removeDurably(path string) error {
	if err := os.Remove(path); err != nil {
		return err
	}
	folder, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer folder.Close()
	return folder.Sync()
}
