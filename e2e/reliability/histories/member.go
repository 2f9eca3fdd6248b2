package main

import (
	"bytes"
	_ "embed"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"kvorum.io/e2e/harness/local"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
)

const (
	clientPort, peerPort = 2379, 2380
	stopLimit            = 60 * time.Second
	slowestSync          = 300 * time.Millisecond
	longestJump          = 24 * time.Hour
	// The processes live for seconds, so the C1 compiler is enough.
	shortLived = "KVORUM_JVM_OPTIONS=-Xmx512m -XX:TieredStopAtLevel=1"
)

// Clients reconnect soon after a member has restarted.
var quickly = backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.5, MaxDelay: time.Second}

// member is a process with its disk, its client connection, and the archive that watches it.
type member struct {
	*local.Member
	disk    *disk
	dirs    directories
	conn    *grpc.ClientConn
	archive *archive
	busy    bool // a fault has it
	old     bool // it runs the older program
	// Each power cut, and each damage to the WAL, starts a new life. A member that then has no quorum may serve an older revision than before, but may lose nothing else.
	life atomic.Int32

	supervisor atomic.Pointer[supervisor] // nil while the suite keeps the member down
	restarts   atomic.Int32               // by all its supervisors
	// The files were damaged since the suite started the member, so a restart begins a new life.
	damagedWhileRunning atomic.Bool
}

func newMember(dir, name, address string, separateWAL bool) (*member, error) {
	d, err := newDisk(filepath.Join(dir, disksFolder), name)
	if err != nil {
		return nil, err
	}
	dirs := directories{d.at, separateWAL}
	m := &member{disk: d, dirs: dirs, Member: &local.Member{Name: name, Client: fmt.Sprintf("http://%s:%d", address, clientPort), Peer: fmt.Sprintf("https://%s:%d", address, peerPort),
		Dir: dirs.data(), LogTo: filepath.Join(dir, name+".log")}}
	if m.conn, err = connect(m.Client); err != nil {
		return nil, err
	}
	return m, errors.Join(m.writeTrouble(trouble{}), m.boot())
}

func (m *member) bootIDFile() string { return m.LogTo + ".boot-id" }

// boot gives the member's machine a new boot id.
func (m *member) boot() error {
	id, err := os.ReadFile("/proc/sys/kernel/random/uuid")
	return errors.Join(err, os.WriteFile(m.bootIDFile(), id, 0o644))
}

func connect(url string) (*grpc.ClientConn, error) {
	return grpc.NewClient(strings.TrimPrefix(url, "http://"), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: quickly, MinConnectTimeout: time.Second}))
}

// awaitReads waits until the member serves linearizable reads, even if some disk is full.
func (m *member) awaitReads() error {
	last := errNotYet
	for deadline := time.Now().Add(backLimit); time.Now().Before(deadline); time.Sleep(pollPause / 5) {
		if !m.Running() {
			return fmt.Errorf("%s ended: %s", m.Name, m.Tail())
		}
		if _, last = local.Get(m.Client+"/health?exclude=NOSPACE", callLimit); last == nil {
			return nil
		}
	}
	return fmt.Errorf("%s does not serve reads after %s: %w; log: %s", m.Name, backLimit, last, m.Tail())
}

// metrics returns the member's metrics, or the empty string if it does not respond.
func (m *member) metrics() string {
	text, _ := local.Get(m.Client+"/metrics", callLimit)
	return text
}

func (m *member) fatal() string { return fatal(m.Member) }

// fatal returns the log line that says why the member's last process exited, or the empty string.
func fatal(m *local.Member) string {
	log, _ := os.ReadFile(m.LogTo)
	_, rest, _ := bytes.Cut(log[bytes.LastIndex(log, []byte(`"msg":"Running: "`))+1:], []byte(`"level":"fatal"`))
	line, _, _ := bytes.Cut(rest, []byte("\n"))
	return string(line)
}

// called returns the name under which a response is recorded, which includes the member's life. A response that arrived during a power cut may
// belong to either life.
func (m *member) called(life int32, asked time.Duration) string {
	switch now := m.life.Load(); {
	case now != life:
		return fmt.Sprintf("%s at a power cut (%s)", m.Name, asked)
	case now > 0:
		return fmt.Sprintf("%s after power cut %d", m.Name, now)
	}
	return m.Name
}

// trouble is the struct of preload/trouble.c.
type trouble struct{ ClockSeconds, SyncMicros, SyncHangs int64 }

//go:embed preload/trouble.c
var troubleSource []byte

//go:embed preload/badblock.c
var badBlockSource []byte

// compiled builds the library that the members preload.
func compiled(dir string) (string, error) {
	at := filepath.Join(dir, "trouble.so")
	c := exec.Command("gcc", "-shared", "-fPIC", "-O2", "-o", at, "-x", "c", "-", "-ldl")
	c.Stdin = bytes.NewReader(slices.Concat(troubleSource, badBlockSource))
	if out, err := c.CombinedOutput(); err != nil {
		return "", fmt.Errorf("gcc has to compile what moves clocks and slows disks: %w: %s", err, out)
	}
	return at, nil
}

func (m *member) troubleFile() string { return m.LogTo + ".trouble" }

// writeTrouble changes the file in place, because the process has mapped it.
func (m *member) writeTrouble(t trouble) error {
	f, err := os.OpenFile(m.troubleFile(), os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer f.Close()
	return binary.Write(f, binary.NativeEndian, t)
}

func (m *member) suffers(t trouble, lasts time.Duration) error {
	if err := m.writeTrouble(t); err != nil {
		return err
	}
	time.Sleep(lasts)
	return m.writeTrouble(trouble{})
}

// startWith runs a process on a member's machine, without a supervisor. The flags override the usual ones.
func (w *world) startWith(m *member, process *local.Member, flags []string) error {
	launch, err := w.launcher(m, flags, nil)
	if err != nil {
		return err
	}
	return launch(process)
}

// launcher chooses the member's program, and returns a function that runs it.
func (w *world) launcher(m *member, flags, env []string) (func(*local.Member) error, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	cluster := *w.cluster
	cluster.Extra = slices.Concat(cluster.Extra, m.dirs.flags(), flags)
	env = slices.Concat(env, []string{shortLived, "LD_PRELOAD=" + w.preload, "KVORUM_TROUBLE=" + m.troubleFile(), "KVORUM_BOOT_ID=" + m.bootIDFile()})
	return func(process *local.Member) error { return cluster.Start(process, env...) }, w.choose(m)
}

// choose alternates between the two programs at each start. One member keeps the older program, so that the cluster never enables a format
// that it cannot read. A single member is upgraded permanently at its second start.
func (w *world) choose(m *member) error {
	program := w.server
	if w.old != "" {
		others := 0
		for _, one := range w.members {
			if one != m && one.old {
				others++
			}
		}
		if _, err := os.Stat(m.Dir); err != nil {
			m.old = m.old || others > 0 // its first start
		} else if m.old = others == 0 && len(w.members) > 1 || others > 0 && !m.old; m.old {
			w.notes["back to the older program"]++
		} else {
			w.notes["to the newer program"]++
		}
		if m.old {
			program = w.old
		}
	}
	return w.network.runs(m.Name, program)
}
