package local

import (
	"fmt"
	"os"
	"strings"
	"time"
)

// ticksPerSecond is the unit of the times in /proc, which Linux keeps fixed.
const ticksPerSecond = 100

// CPUTime is what the member's process has used so far. It needs Linux.
func (m *Member) CPUTime() (time.Duration, error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", m.Pid()))
	if err != nil {
		return 0, err
	}
	// The name of the program may contain spaces. The times are the 12th and 13th field after it.
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	var user, system time.Duration
	_, err = fmt.Sscan(fields[11]+" "+fields[12], &user, &system)
	return (user + system) * time.Second / ticksPerSecond, err
}

// AnonymousMiB is the member's resident memory without mapped files. It needs Linux.
func (m *Member) AnonymousMiB() (float64, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", m.Pid()))
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(status), "RssAnon:")
	var kibibytes float64
	_, err = fmt.Sscan(rest, &kibibytes)
	return kibibytes / 1024, err
}
