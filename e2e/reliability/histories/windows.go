package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// insideVariable marks a process that runs one window in its own namespaces.
const insideVariable = "KVORUM_HISTORIES_INSIDE"

// tally is what happened in a window, or in all of them.
type tally struct {
	Faults   map[kind]int
	Notes    map[string]int // what else is worth counting
	Answered int
}

func (t *tally) add(other tally) {
	for k, n := range other.Faults {
		t.Faults[k] += n
	}
	for what, n := range other.Notes {
		t.Notes[what] += n
	}
	t.Answered += other.Answered
}

func (t *tally) faults() int {
	all := 0
	for _, n := range t.Faults {
		all += n
	}
	return all
}

func (t *tally) String() string {
	var parts []string
	for _, k := range slices.Sorted(maps.Keys(t.Faults)) {
		parts = append(parts, fmt.Sprintf("%s %d", k, t.Faults[k]))
	}
	for _, what := range slices.Sorted(maps.Keys(t.Notes)) {
		parts = append(parts, fmt.Sprintf("(%s %d)", what, t.Notes[what]))
	}
	return fmt.Sprintf("%d faults: %s; %d answered calls", t.faults(), strings.Join(parts, ", "), t.Answered)
}

// windows spreads the faults over consecutive clusters, each with the next seed, until one has a violation or the time is up. This keeps each
// history short, and a seed reproduces exactly one window.
func windows(s settings) int {
	if os.Getuid() != 0 {
		fail(errors.New("the members get networks and disks of their own, which only root can make: run it as root"))
	}
	begin := time.Now()
	all := tally{Faults: map[kind]int{}, Notes: map[string]int{}}
	seed, status := s.seed, 0
	for left := s.faults; status == 0 && (left > 0 || left == 0 && seed == s.seed); seed++ {
		if s.duration > 0 && time.Since(begin) > s.duration {
			break
		}
		n := min(left, s.window)
		left -= n
		one, ended, err := apart(seed, n)
		if err != nil {
			fail(err)
		}
		all.add(one)
		status = ended
	}
	fmt.Printf("%d members, seeds %d to %d, %.0f s, %s\n", s.members, s.seed, seed-1, time.Since(begin).Seconds(), &all)
	return status
}

// apart runs a window in its own namespaces and returns its exit status. Its changes to the network, disks and processes are confined to them
// and end with it.
func apart(seed int64, faults int) (tally, int, error) {
	var told tally
	reading, writing, err := os.Pipe()
	if err != nil {
		return told, 0, err
	}
	defer reading.Close()
	runtime.LockOSThread() // the signal comes when the thread ends that started the process
	defer runtime.UnlockOSThread()
	c := exec.Command("/proc/self/exe", append(slices.Clone(os.Args[1:]), "-seed", strconv.FormatInt(seed, 10), "-faults", strconv.Itoa(faults))...)
	c.Env = append(os.Environ(), insideVariable+"=1")
	c.Stdin, c.Stdout, c.Stderr = os.Stdin, os.Stdout, os.Stderr
	c.ExtraFiles = []*os.File{writing}
	c.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWPID | syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
	err = c.Start()
	writing.Close()
	if err != nil {
		return told, 0, err
	}
	failed := json.NewDecoder(reading).Decode(&told)
	err = c.Wait()
	var ended *exec.ExitError
	if errors.As(err, &ended) {
		return told, ended.ExitCode(), nil
	}
	return told, 0, errors.Join(err, failed)
}

// report passes this window's tally to the parent process.
func report(t tally) error {
	f := os.NewFile(3, "tally")
	defer f.Close()
	return json.NewEncoder(f).Encode(t)
}
