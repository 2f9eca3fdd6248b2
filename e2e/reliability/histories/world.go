package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"kvorum.io/e2e/harness/local"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"kvorum.io/e2e/harness/suite"
)

const (
	// The limit is generous, because a restart can take this long on a small, busy machine.
	backLimit = 180 * time.Second
	callLimit = 5 * time.Second
	pollPause = 100 * time.Millisecond
	// Members retain few entries, so that a member that was down for long needs a snapshot.
	entriesKept = "100"
	// The timeouts are short, so that much can happen in little time.
	heartbeat, election = "50", "500"
	// The directory for the members' disk images, and the share of memory that they may use.
	disksFolder, disksShare = "disks", "60%"
)

// world is the cluster under test.
type world struct {
	recorder
	network  *network
	cluster  *local.Cluster
	mu       sync.Mutex
	members  []*member
	together int // faults at a time
	placed   int
	done     map[kind]int
	notes    map[string]int
	willing  atomic.Pointer[member] // who answered last
	answered atomic.Int64
	quiet    atomic.Bool // only probes, sessions and tenants send requests
	joining  sync.Mutex  // one member at a time
	// The current program, and the older one that some members run. old is empty if all run the same.
	server, old string
	preload     string // of preload/trouble.c
	authority   *local.Authority
	renewing    sync.Mutex
	log         *log.Logger // of the faults, to be read beside those of the members
	backups     backups
	wantedKinds []string // empty if all are wanted
	separateWAL bool     // whether the members have --wal-dir
}

func newWorld(s settings) (*world, error) {
	network, err := newNetwork(s.dir)
	if err != nil {
		return nil, err
	}
	prefix := ""
	if s.mistakes {
		if prefix, err = withoutFilePrivileges(s.server); err != nil {
			return nil, err
		}
	}
	program, err := network.program(prefix)
	if err != nil {
		return nil, err
	}
	w := &world{network: network, done: map[kind]int{}, notes: map[string]int{}, together: together(s.members), recorder: recorder{start: time.Now()}, server: s.server, old: s.old, wantedKinds: s.wantedKinds}
	w.separateWAL = s.old == "" && s.seed%2 != 0
	w.authority = local.NewAuthority("members")
	if w.preload, err = compiled(s.dir); err != nil {
		return nil, err
	}
	told, err := os.Create(filepath.Join(s.dir, "faults.log"))
	if err != nil {
		return nil, err
	}
	w.log = log.New(told, "", log.LUTC|log.Lmicroseconds)
	disks := filepath.Join(s.dir, disksFolder)
	if err := os.MkdirAll(disks, 0o755); err != nil {
		return nil, err
	}
	if err := syscall.Mount("disks", disks, "tmpfs", 0, "size="+disksShare); err != nil {
		return nil, fmt.Errorf("mounting a tmpfs for the members' disks: %w", err)
	}
	flags := []string{"--snapshot-count=" + entriesKept, "--snapshot-catchup-entries=" + entriesKept, "--max-wals=1", "--log-level=info",
		"--heartbeat-interval=" + heartbeat, "--election-timeout=" + election}
	if s.snapshots { // The last ones count.
		flags = append(flags, "--heartbeat-interval="+snapshotHeartbeat, "--election-timeout="+snapshotElection)
	}
	if s.old == "" && s.seed%2 == 0 {
		flags = append(flags, "--batch-lease-expiries")
	}
	if w.cluster, err = local.New(program, s.dir, 0, flags...); err != nil {
		return nil, err
	}
	var initial []string
	for range s.members {
		m, err := w.place()
		if err != nil {
			return nil, err
		}
		m.old = s.old != ""
		w.members = append(w.members, m)
		initial = append(initial, m.Name+"="+m.Peer)
	}
	w.cluster.Joining(strings.Join(initial, ","))
	w.cluster.Extra = append(w.cluster.Extra, "--initial-cluster-state=new") // the last one counts
	for _, m := range w.members {
		if err := w.start(m); err != nil {
			return nil, err
		}
	}
	w.cluster.Extra = flags
	return w, w.well()
}

// place prepares a new member, without starting it or adding it to the cluster.
func (w *world) place() (*member, error) {
	w.renewing.Lock()
	defer w.renewing.Unlock()
	w.mu.Lock()
	defer w.mu.Unlock()
	name := fmt.Sprintf("m%d", w.placed)
	w.placed++
	address, err := w.network.join(name)
	if err != nil {
		return nil, err
	}
	if err := issue(w.authority, w.network.certificates(name), address); err != nil {
		return nil, err
	}
	if err := trust(w.network.certificates(name), w.authority); err != nil {
		return nil, err
	}
	m, err := newMember(w.cluster.Dir, name, address, w.separateWAL)
	if err != nil {
		return nil, err
	}
	w.cluster.Members = append(w.cluster.Members, m.Member) // so that all are stopped in the end
	return m, nil
}

// proceed blocks while the clients are paused, and reports whether a client should continue.
func (w *world) proceed(ctx context.Context) bool {
	for w.quiet.Load() && ctx.Err() == nil {
		time.Sleep(pollPause)
	}
	return ctx.Err() == nil
}

// count notes something that happened.
func (w *world) count(what string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.notes[what]++
}

func (w *world) all() []*member {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.members)
}

// well waits until every member serves linearizable reads and no alarm is active.
func (w *world) well() error {
	for _, m := range w.all() {
		if err := m.awaitReads(); err != nil {
			return err
		}
	}
	return w.somewhere("taking alarms back", w.disarm)
}

// take reserves a member that has no other fault: the leader if the fault asks for it and it is known, or else any member.
func (w *world) take(f fault) *member {
	leader := uint64(0)
	if f.leader {
		leader = w.leader()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	free := slices.DeleteFunc(slices.Clone(w.members), func(m *member) bool { return m.busy })
	if len(free) == 0 {
		return nil
	}
	m := free[f.pick%len(free)]
	for _, one := range free {
		if leader != 0 && one.archive.id.Load() == leader {
			m = one
		}
	}
	m.busy = true
	return m
}

// takeThis reserves the member once it has no other fault. It returns false if the member was removed or the wait times out.
func (w *world) takeThis(m *member) bool {
	return len(w.takeWhen(func() []*member {
		if !slices.Contains(w.members, m) {
			return []*member{} // There is nothing to wait for.
		}
		if m.busy {
			return nil
		}
		return []*member{m}
	})) > 0
}

// takeAll waits until no member has a fault.
func (w *world) takeAll() []*member {
	return w.takeWhen(func() []*member {
		if slices.ContainsFunc(w.members, func(m *member) bool { return m.busy }) {
			return nil
		}
		return slices.Clone(w.members)
	})
}

func (w *world) takeWhen(free func() []*member) []*member {
	for deadline := time.Now().Add(backLimit); time.Now().Before(deadline); time.Sleep(pollPause / 10) {
		w.mu.Lock()
		wanted := free()
		for _, m := range wanted {
			m.busy = true
		}
		w.mu.Unlock()
		if wanted != nil {
			return wanted
		}
	}
	return nil
}

func (w *world) release(m *member) {
	w.mu.Lock()
	defer w.mu.Unlock()
	m.busy = false
}

// leader returns the leader's id according to any member, or 0 if none responds in time.
func (w *world) leader() uint64 {
	for _, m := range w.all() {
		status, err := pb.NewMaintenanceClient(m.conn).Status(suite.Within(time.Second), &pb.StatusRequest{})
		if err == nil && status.Leader != 0 {
			return status.Leader
		}
	}
	return 0
}

// call makes one call with a timeout.
func call[T any](limit time.Duration, do func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	return do(ctx)
}

// somewhere tries the members in turn until one succeeds, beginning with the one that succeeded last.
func (w *world) somewhere(what string, ask func(ctx context.Context, m *member) error) error {
	var last error
	for deadline := time.Now().Add(backLimit); time.Now().Before(deadline); time.Sleep(pollPause) {
		members := w.all()
		if i := slices.Index(members, w.willing.Load()); i > 0 {
			members[0], members[i] = members[i], members[0]
		}
		for _, m := range members {
			_, last = call(callLimit, func(ctx context.Context) (any, error) { return nil, ask(ctx, m) })
			if last == nil {
				w.willing.Store(m)
				return nil
			}
		}
	}
	return fmt.Errorf("%s: not within %s: %w", what, backLimit, last)
}

var errNotYet = errors.New("not yet")
