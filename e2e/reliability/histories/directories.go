package main

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// target says which of a member's directories a mistake hits.
type target string

const (
	dataOnly target = "data" // Without --wal-dir, member/log then stays, as a volume of its own would.
	walOnly  target = "WAL"
	both     target = "data and WAL"

	// The owner of unreadable files.
	otherUser = 65534
)

// directories are the data directory and the WAL directory of a member, or a copy of them.
type directories struct {
	root     string
	separate bool // whether the member has --wal-dir
}

func (d directories) data() string { return filepath.Join(d.root, "data") }

func (d directories) wal() string {
	if d.separate {
		return filepath.Join(d.root, "wal")
	}
	return filepath.Join(d.data(), "member", "log")
}

func (d directories) flags() []string {
	if d.separate {
		return []string{"--wal-dir=" + d.wal()}
	}
	return nil
}

// beside returns other directories on the same disk.
func (d directories) beside(name string) directories {
	return directories{filepath.Join(d.root, name), d.separate}
}

// paths returns the topmost directories of the target.
func (d directories) paths(t target) []string {
	switch {
	case t == walOnly:
		return []string{d.wal()}
	case t == both && d.separate:
		return []string{d.data(), d.wal()}
	}
	return []string{d.data()}
}

// empty leaves only the mount points of the target.
func (d directories) empty(t target) error {
	err := os.RemoveAll(d.root)
	for _, path := range d.paths(t) {
		err = errors.Join(err, os.MkdirAll(path, 0o700))
	}
	return err
}

func (d directories) copyTo(other directories) error {
	err := other.empty(both)
	for _, path := range d.paths(both) {
		err = errors.Join(err, command("", "cp -a --sparse=always "+path+" "+other.root))
	}
	return err
}

// walFiles returns the paths of the WAL files, oldest first.
func (d directories) walFiles() []string {
	files, _ := filepath.Glob(filepath.Join(d.wal(), "*.log")) // Only a bad pattern fails.
	return files
}

// fileState changes with each write to a file, and when the file is replaced.
type fileState struct {
	inode    uint64
	size     int64
	modified syscall.Timespec
}

// fileStates lists all files but empty lock files, which a start creates before it reads anything.
func fileStates(all []directories) (map[string]fileState, error) {
	found := map[string]fileState{}
	visit := func(path string, entry fs.DirEntry, err error) error {
		if os.IsNotExist(err) {
			return nil
		} else if err != nil || entry.IsDir() {
			return err
		}
		var s syscall.Stat_t
		if err = syscall.Lstat(path, &s); entry.Name() != "lock" && entry.Name() != ".lock" || s.Size > 0 {
			found[path] = fileState{s.Ino, s.Size, s.Mtim}
		}
		return err
	}
	var err error
	for _, d := range all {
		for _, path := range d.paths(both) {
			err = errors.Join(err, filepath.WalkDir(path, visit))
		}
	}
	return found, err
}

// changedFiles returns the files that were written, created or deleted.
func changedFiles(before, after map[string]fileState) []string {
	all := maps.Clone(before)
	maps.Copy(all, after)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(path string) bool { return before[path] == after[path] })
}

// changes are changes to directories that can be undone. After the first error, no further one is made.
type changes struct {
	err   error
	undos []func() error
}

func (c *changes) apply(do, undo func() error) {
	if c.err != nil {
		return
	}
	if c.err = do(); c.err == nil {
		c.undos = append(c.undos, undo)
	}
}

func (c *changes) undo() (err error) {
	for _, undo := range slices.Backward(c.undos) {
		err = errors.Join(err, undo())
	}
	return err
}

// mount puts each source over the directories in the same position.
func (c *changes) mount(t target, sources, over []directories) {
	var from, to []string
	for i, d := range over {
		from, to = append(from, sources[i].paths(t)...), append(to, d.paths(t)...)
		if t == dataOnly && !d.separate {
			from, to = append(from, d.wal()), append(to, d.wal())
		}
	}
	// All sources are opened first, because one mount can hide the source of another.
	for i, path := range from {
		source, err := os.Open(path)
		if c.err = errors.Join(c.err, err); c.err != nil {
			return
		}
		defer source.Close()
		from[i] = fmt.Sprintf("/proc/self/fd/%d", source.Fd())
	}
	for i, path := range to {
		c.apply(func() error { return syscall.Mount(from[i], path, "", syscall.MS_BIND, "") }, func() error { return syscall.Unmount(path, syscall.MNT_DETACH) })
	}
}

// move renames a directory. Undoing that deletes whatever has taken its place.
func (c *changes) move(from, to string) {
	c.apply(func() error { return os.Rename(from, to) }, func() error { return errors.Join(os.RemoveAll(from), os.Rename(to, from)) })
}

func (c *changes) link(path, to string) {
	c.apply(func() error { return os.Symlink(to, path) }, func() error { return os.Remove(path) })
}

// disown gives the files in a directory to another user. It leaves out the lock files unless it includes the directories.
func (c *changes) disown(root string, withDirectories bool) {
	chown := func(user int) func() error {
		return func() error {
			return filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
				if err == nil && (withDirectories || !entry.IsDir() && entry.Name() != "lock") {
					err = os.Lchown(path, user, user)
				}
				if os.IsNotExist(err) { // A running member has deleted the file.
					return nil
				}
				return err
			})
		}
	}
	c.apply(chown(otherUser), chown(0))
}
