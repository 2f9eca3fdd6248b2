//go:build linux

package large

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/harness/local"
)

// A cgroup limits memory. The empty string stands for no limit.
type cgroup string

// newCgroup returns one that is removed with the scope.
func newCgroup(s *measure.Session, mebibytes int) cgroup {
	if mebibytes == 0 {
		return ""
	}
	// With cgroup v2, only the root may have both processes and children with limits.
	parent, file := "/sys/fs/cgroup", "memory.max"
	if v1 := regexp.MustCompile(`(?m)^\d+:memory:(.*)$`).FindSubmatch(measure.Must(os.ReadFile("/proc/self/cgroup"))); v1 != nil {
		parent, file = "/sys/fs/cgroup/memory"+string(v1[1]), "memory.limit_in_bytes"
	}
	dir, err := os.MkdirTemp(parent, "kvorum-large-")
	measure.Require(err == nil, "-memory-mib needs root: %w", err)
	s.Defer(func() { os.Remove(dir) })
	measure.Check(os.WriteFile(filepath.Join(dir, file), []byte(strconv.Itoa(mebibytes<<20)), 0))
	return cgroup(dir)
}

func (c cgroup) add(pid int) error {
	if c == "" {
		return nil
	}
	return os.WriteFile(filepath.Join(string(c), "cgroup.procs"), []byte(strconv.Itoa(pid)), 0)
}

// evict takes a running member's files out of the page cache. The kernel keeps mapped pages, so they are paged out first.
func evict(m *local.Member) {
	unix.Sync()
	process := measure.Must(unix.PidfdOpen(m.Pid(), 0))
	defer unix.Close(process)
	for line := range strings.Lines(string(measure.Must(os.ReadFile(fmt.Sprintf("/proc/%d/maps", m.Pid()))))) {
		var start, end uintptr
		if _, err := fmt.Sscanf(line, "%x-%x", &start, &end); err != nil || !strings.Contains(line, m.Dir+"/") {
			continue
		}
		// One call covers less than 2 GiB.
		for ; start < end; start += 1 << 30 {
			vector := [2]uintptr{start, min(end-start, 1<<30)}
			_, _, errno := unix.Syscall6(unix.SYS_PROCESS_MADVISE, uintptr(process), uintptr(unsafe.Pointer(&vector)), 1, unix.MADV_PAGEOUT, 0, 0)
			// The server may have unmapped the file meanwhile.
			measure.Require(errno == 0 || errno == unix.ENOMEM, "paging out the server's files needs root: %w", errno)
		}
	}
	measure.EachFile(m.Dir, func(file *os.File) error { return unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED) })
}
