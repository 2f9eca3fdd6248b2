//go:build linux

package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A cgroup limits memory. The empty string stands for no limit.
type cgroup string

func newCgroup(mebibytes int64) (cgroup, error) {
	if mebibytes == 0 {
		return "", nil
	}
	// With cgroup v2, only the root may have both processes and children with limits.
	parent, file := "/sys/fs/cgroup", "memory.max"
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return "", err
	}
	if v1 := regexp.MustCompile(`(?m)^\d+:memory:(.*)$`).FindSubmatch(own); v1 != nil {
		parent, file = "/sys/fs/cgroup/memory"+string(v1[1]), "memory.limit_in_bytes"
	}
	dir, err := os.MkdirTemp(parent, "kvorum-large-")
	if err != nil {
		return "", fmt.Errorf("-memory-mib needs root: %w", err)
	}
	if err := os.WriteFile(filepath.Join(dir, file), strconv.AppendInt(nil, mebibytes<<20, 10), 0); err != nil {
		cgroup(dir).remove()
		return "", err
	}
	return cgroup(dir), nil
}

func (c cgroup) add(pid int) error {
	if c == "" {
		return nil
	}
	return os.WriteFile(filepath.Join(string(c), "cgroup.procs"), []byte(strconv.Itoa(pid)), 0)
}

func (c cgroup) remove() {
	if c != "" {
		_ = os.Remove(string(c))
	}
}

// evict takes a running server's files out of the page cache. The kernel keeps mapped pages, so they are paged out first.
func evict(pid int, dir string) error {
	unix.Sync()
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	if err != nil {
		return err
	}
	process, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return err
	}
	defer unix.Close(process)
	for line := range strings.Lines(string(maps)) {
		var start, end uintptr
		if _, err := fmt.Sscanf(line, "%x-%x", &start, &end); err != nil || !strings.Contains(line, dir+"/") {
			continue
		}
		// One call covers less than 2 GiB.
		for ; start < end; start += 1 << 30 {
			vector := [2]uintptr{start, min(end-start, 1<<30)}
			_, _, errno := unix.Syscall6(unix.SYS_PROCESS_MADVISE, uintptr(process), uintptr(unsafe.Pointer(&vector)), 1, unix.MADV_PAGEOUT, 0, 0)
			if errno != 0 && errno != unix.ENOMEM { // The server may have unmapped the file meanwhile.
				return fmt.Errorf("paging out the server's files needs root: %w", errno)
			}
		}
	}
	return eachFile(dir, func(file *os.File) error { return unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED) })
}

// eachFile skips the files that are deleted meanwhile.
func eachFile(dir string, visit func(*os.File) error) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		var file *os.File
		if err == nil && entry.Type().IsRegular() {
			if file, err = os.Open(path); err == nil {
				defer file.Close()
				return visit(file)
			}
		}
		if os.IsNotExist(err) {
			return nil
		}
		return err
	})
}

func gigabytes(dir string) (sum float64, err error) {
	err = eachFile(dir, func(file *os.File) error {
		var stat unix.Stat_t
		err := unix.Fstat(int(file.Fd()), &stat)
		sum += float64(stat.Blocks) * 512 / 1e9
		return err
	})
	return sum, err
}
