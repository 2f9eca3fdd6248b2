package soak

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"kvorum.io/e2e/harness/local"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// The measures, as indexes of a sample.
const (
	dbSize = iota
	dbInUse
	dataFiles
	preallocated
	walFiles
	backupFiles
	heap
	descriptors
	segments
	compactionTime
	measureCount
)

const mib = 1 << 20

// sample has the measures of one member after one round.
type sample [measureCount]float64

// measures describes the columns of a sample. The slack is the step in which a measure moves without a leak, such as one file.
var measures = [measureCount]struct {
	name  string
	slack float64
}{
	dbSize:         {"dbSize, MiB", 0.5},
	dbInUse:        {"in use, MiB", 0.5},
	dataFiles:      {"data files, MiB", 8},
	preallocated:   {"preallocated", 1},
	walFiles:       {"WAL, MiB", 64},
	backupFiles:    {"backups, MiB", 8},
	heap:           {"live heap, MiB", 2},
	descriptors:    {"descriptors", 4},
	segments:       {"segments", 4},
	compactionTime: {"compaction, ms", 500},
}

func heading() string {
	line := "round"
	for _, m := range measures {
		line += fmt.Sprintf("%17s", m.name)
	}
	return line
}

func (s sample) String() string {
	line := ""
	for _, value := range s {
		line += fmt.Sprintf("%17.1f", value)
	}
	return line
}

func compactAndMeasure(t *testing.T, p product, m *local.Member, client *clientv3.Client) (s sample) {
	begin, cpuBefore := time.Now(), cpuTime(t, m)
	check(t, compact(client))
	// Other processes inflate the elapsed time, and the member's other threads its CPU time. A compaction that does more work raises both.
	s[compactionTime] = float64(min(time.Since(begin), cpuTime(t, m)-cpuBefore).Milliseconds())
	check(t, retried(func(ctx context.Context) error {
		status, err := client.Status(ctx, m.Client)
		if err == nil {
			s[dbSize], s[dbInUse] = float64(status.DbSize)/mib, float64(status.DbSizeInUse)/mib
		}
		return err
	}))
	s[heap] = p.liveHeap(m) / mib
	open, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", m.Pid()))
	check(t, err)
	s[descriptors] = float64(len(open))
	eachFile(t, m.Dir, func(path string, size float64) {
		if slices.Contains([]string{"log", "wal"}, filepath.Base(filepath.Dir(path))) {
			s[walFiles] += size
		} else if unsealed, _ := filepath.Match("active-*.seg", filepath.Base(path)); unsealed {
			// The active segment and the spares take their whole size in advance, so a leak shows in their number.
			s[preallocated]++
		} else {
			s[dataFiles] += size
		}
		if filepath.Ext(path) == ".seg" {
			s[segments]++
		}
	})
	s[backupFiles] = p.backupSize()
	return s
}

// cpuTime returns the user and system time of a member's process.
func cpuTime(t *testing.T, m *local.Member) time.Duration {
	used, err := m.CPUTime()
	check(t, err)
	return used
}

// eachFile visits the files below a directory with the MiB that they take on disk. Files that a running member deletes meanwhile are skipped.
func eachFile(t *testing.T, dir string, visit func(path string, size float64)) {
	check(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if errors.Is(err, fs.ErrNotExist) && path != dir {
			return nil
		}
		if err == nil && info.Mode().IsRegular() {
			visit(path, float64(info.Sys().(*syscall.Stat_t).Blocks)*512/mib)
		}
		return err
	}))
}

func get(t *testing.T, url string) string {
	body, err := local.Get(url, requestLimit)
	check(t, err)
	return body
}

// numberAfter returns the number in the line that begins with the name.
func numberAfter(t *testing.T, text, name string) float64 {
	_, rest, found := strings.Cut(text, "\n"+name)
	if !found {
		t.Fatalf("no line begins with %q", name)
	}
	number, err := strconv.ParseFloat(strings.Fields(rest)[0], 64)
	check(t, err)
	return number
}
