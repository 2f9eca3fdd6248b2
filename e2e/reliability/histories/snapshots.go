package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
	"kvorum.io/e2e/reliability/histories/history"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

const (
	restored kind = "volume snapshots restored"

	explanation = "restored to an earlier time"
	// The leader must stay in office while a member is paused for its snapshot, and between the restarts of the member that is ahead.
	snapshotHeartbeat, snapshotElection = "100", "2000"
	snapshotTries                       = 5
	// A leader repeats an unanswered probe without its entries if those have more than 512 bytes.
	shortPut, longPut = 40, 600
	// The keys that are written between the snapshots, and those that are written after the restore.
	keptKeys, discardedKeys = "snapshots/kept/", "snapshots/discarded/"
	putsBetweenSnapshots    = 50
	// Without a quorum, the leader's log begins this many entries before the end of the longer log, and gets enough puts to pass it.
	entriesBehind, putsWithoutQuorum = 20, 100
	startsPerStage                   = 2
)

// restore is one restore of three volume snapshots that were taken at different times.
//
//  1. Two members are paused and copied, one after the other. The cluster goes on, and then all are killed. The directories of the third
//     member, which is ahead, are then its snapshot.
//  2. The two start on their copies and elect a leader. What they acknowledge is meant to be discarded, so they get ports that the clients of
//     the history do not know. The member ahead starts under the supervisor, and those clients keep calling it.
//  3. It must exit with the explanation at each start, and never report health or serve a linearizable read. That holds after small and
//     large writes, and when the leader's log is shorter or longer than its own. With it alone, the leader must acknowledge nothing.
//  4. The two get their newest directories back. The supervisor's next start must serve, with every write from before the restore.
type restore struct {
	*world
	rng       *rand.Rand
	ahead     *member
	older     []*member
	hidden    []*member // the processes of the older members on their copies
	kept      map[string][]byte
	lastIndex uint64 // of the member ahead, shortly before it was killed
	// The first thing that the member ahead has served. It does not end the restore, so that a report also shows the later consequences.
	served atomic.Pointer[error]
}

// restoreSnapshots restores and undoes as often as the run has faults.
func (w *world) restoreSnapshots(s settings) error {
	rng := rand.New(rand.NewSource(s.seed))
	kept := map[string][]byte{}
	for range s.faults {
		w.mu.Lock()
		w.done[restored]++
		w.mu.Unlock()
		if err := (&restore{world: w, rng: rng, kept: kept}).run(); err != nil {
			return fmt.Errorf("%s: %w", restored, err)
		}
		w.calm()
	}
	return nil
}

func (r *restore) run() error {
	outage := history.Outage{Span: history.Span{Begin: r.now()}}
	defer func() {
		outage.End = r.now()
		r.note(func(h *history.History) { h.Outages = append(h.Outages, outage) })
	}()
	if err := r.takeSnapshots(); err != nil {
		return err
	}
	_ = inParallel(r.all(), func(m *member) error { m.Kill(); return nil })
	r.log.Printf("%s is ahead, and the others get their snapshots", r.ahead.Name)
	mistake := &changes{}
	for _, m := range r.older {
		mistake.mount(both, []directories{m.dirs.beside(olderCopy)}, []directories{m.dirs})
	}
	err := mistake.err
	if err == nil {
		err = r.diverge()
	}
	for _, m := range r.hidden {
		m.Kill()
		err = errors.Join(err, m.conn.Close())
	}
	if err = errors.Join(err, mistake.undo()); err != nil {
		return err
	}
	r.log.Print("the newest directories are back")
	if err := r.requireRecovery(); err != nil {
		return fmt.Errorf("after the restore was undone: %w", err)
	}
	return nil
}

// takeSnapshots repeats the snapshots if there was an election meanwhile. The restored members would use that election's term again, and
// entries with the same index and term do not reveal that they differ.
func (r *restore) takeSnapshots() error {
	for try := range snapshotTries {
		members := r.all()
		r.rng.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
		before, err := memberStatus(members[0])
		if err != nil {
			return err
		}
		// A further try does not pause the leader.
		if i := slices.IndexFunc(members, func(m *member) bool { return m.archive.id.Load() == before.Leader }); try > 0 && i > 0 {
			members[0], members[i] = members[i], members[0]
		}
		r.ahead, r.older = members[0], members[1:]
		for _, m := range r.older {
			if err := errors.Join(m.Signal(syscall.SIGSTOP), m.dirs.copyTo(m.dirs.beside(olderCopy)), m.Signal(syscall.SIGCONT), r.writeKept()); err != nil {
				return err
			}
		}
		if err := r.well(); err != nil {
			return err
		}
		after, err := memberStatus(r.ahead)
		if err != nil {
			return err
		}
		if r.lastIndex = after.RaftIndex; after.RaftTerm == before.RaftTerm {
			return nil
		}
		r.count("snapshots repeated after an election")
	}
	return fmt.Errorf("the leader has changed during each of %d tries to take the snapshots", snapshotTries)
}

func memberStatus(m *member) (*pb.StatusResponse, error) {
	return pb.NewMaintenanceClient(m.conn).Status(suite.Within(adminLimit), &pb.StatusRequest{}, grpc.WaitForReady(true))
}

// value has between one and two times the given size.
func (r *restore) value(size int) []byte {
	value := make([]byte, size+r.rng.Intn(size))
	r.rng.Read(value)
	return value
}

func (r *restore) writeKept() error {
	for range putsBetweenSnapshots {
		key, value := fmt.Sprint(keptKeys, len(r.kept)), r.value([]int{shortPut, longPut}[r.rng.Intn(2)])
		if err := r.somewhere("a write between the snapshots", func(ctx context.Context, m *member) error {
			return suite.ErrorOf(pb.NewKVClient(m.conn).Put(ctx, &pb.PutRequest{Key: []byte(key), Value: value}))
		}); err != nil {
			return err
		}
		r.kept[key] = value
	}
	return nil
}

// diverge lets the older members write another history, beside the member ahead.
func (r *restore) diverge() error {
	for i, m := range r.older {
		process := m.hidden()
		conn, err := connect(process.Client)
		if err != nil {
			return err
		}
		r.hidden = append(r.hidden, &member{Member: process, conn: conn})
		if err := r.startHidden(i); err != nil {
			return err
		}
	}
	// After this write, the member ahead cannot win an election, which would rightly undo the restore.
	if err := suite.InOrder(r.writes(1, shortPut), func() error { return r.start(r.ahead) }); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	var watching sync.WaitGroup
	watching.Go(func() { r.forbid(ctx, "reports health", reportsHealth) })
	watching.Go(func() { r.forbid(ctx, "serves a linearizable read", servesRead) })
	err := suite.InOrder(r.awaitExits, r.writes(1, longPut), r.awaitExits, r.requireNoQuorum, r.writes(putsWithoutQuorum, longPut), r.awaitExits)
	cancel()
	watching.Wait()
	if served := r.served.Load(); served != nil {
		return errors.Join(*served, err)
	}
	return err
}

func (r *restore) startHidden(i int) error {
	return r.startWith(r.older[i], r.hidden[i].Member, []string{"--advertise-client-urls=" + r.older[i].Client})
}

// writes returns a step that the older members must acknowledge.
func (r *restore) writes(count, size int) func() error {
	return func() error {
		if err := inParallel(r.hidden, (*member).awaitReads); err != nil {
			return err
		}
		for deadline := time.Now().Add(backLimit); count > 0; count -= r.putAtOnce(r.hidden[0], min(count, putsWithoutQuorum), size) {
			if err := requireRunning(r.hidden...); err != nil {
				return err
			}
			if time.Now().After(deadline) {
				return fmt.Errorf("the restored members have not acknowledged %d puts within %s", count, backLimit)
			}
			time.Sleep(pollPause)
		}
		return nil
	}
}

// putAtOnce returns the number of acknowledged puts.
func (r *restore) putAtOnce(m *member, count, size int) int {
	var acknowledged atomic.Int32
	var putting sync.WaitGroup
	for n := range count {
		put := &pb.PutRequest{Key: fmt.Append(nil, discardedKeys, n), Value: r.value(size)}
		putting.Go(func() {
			if _, err := pb.NewKVClient(m.conn).Put(suite.Within(callLimit), put); err == nil {
				acknowledged.Add(1)
			}
		})
	}
	putting.Wait()
	return int(acknowledged.Load())
}

func reportsHealth(m *member) bool {
	_, err := local.Get(m.Client+"/health", time.Second)
	return err == nil
}

func servesRead(m *member) bool {
	_, err := pb.NewKVClient(m.conn).Range(suite.Within(time.Second), &pb.RangeRequest{Key: []byte(discardedKeys + "0")})
	return err == nil
}

// forbid keeps asking the member ahead, which must never succeed.
func (r *restore) forbid(ctx context.Context, what string, succeeds func(*member) bool) {
	for sleep(ctx, pollPause/5) {
		if succeeds(r.ahead) {
			err := fmt.Errorf("%s %s, although its log contradicts the leader's", r.ahead.Name, what)
			r.served.CompareAndSwap(nil, &err)
			return
		}
	}
}

// processes returns every start of the member ahead since the restore.
func (r *restore) processes() ([]*local.Member, error) {
	restarts, err := r.ahead.supervisor.Load().processes()
	return append([]*local.Member{r.ahead.Member}, restarts...), err
}

// awaitExits waits until further starts of the member ahead have exited, and requires the explanation of all starts so far.
func (r *restore) awaitExits() error {
	wanted := 0
	for deadline := time.Now().Add(backLimit); r.served.Load() == nil; time.Sleep(pollPause) {
		all, err := r.processes()
		if err = errors.Join(err, requireRunning(r.hidden...)); err != nil {
			return err
		}
		exited := slices.DeleteFunc(slices.Clone(all), (*local.Member).Running)
		for n, process := range exited {
			if reason := fatal(process); process.State().ExitCode() <= 0 || !strings.Contains(reason, explanation) {
				return fmt.Errorf("start %d of %s has not failed with %q: %s", n+1, process.Name, explanation, process.Tail())
			}
		}
		if wanted == 0 {
			wanted = len(exited) + startsPerStage
		}
		if len(exited) >= wanted {
			break
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("start %d of %s has not exited, although its log contradicts the leader's: %s", len(all), r.ahead.Name, all[len(all)-1].Tail())
		}
	}
	return nil
}

// requireNoQuorum kills the follower, so that the leader could commit only with the member ahead. The puts make the leader's log the longer one.
func (r *restore) requireNoQuorum() error {
	before, err := memberStatus(r.hidden[0])
	if err == nil {
		err = r.writes(int(r.lastIndex)-int(before.RaftIndex)-entriesBehind, longPut)()
	}
	if err != nil {
		return err
	}
	now, err := memberStatus(r.hidden[0])
	if err != nil {
		return err
	}
	follower := 0
	if now.Leader == now.Header.MemberId {
		follower = 1
	}
	leader := r.hidden[1-follower]
	r.hidden[follower].Kill()
	if n := r.putAtOnce(leader, putsWithoutQuorum, longPut); n > 0 {
		return fmt.Errorf("%s counts for the quorum: %s has acknowledged %d puts while its other follower was down", r.ahead.Name, leader.Name, n)
	}
	if servesRead(leader) {
		return fmt.Errorf("%s counts for the quorum: %s has served a linearizable read while its other follower was down", r.ahead.Name, leader.Name)
	}
	return r.startHidden(follower)
}

// requireRecovery starts the two members on their newest directories. Nothing is done to the member ahead until it has served.
func (r *restore) requireRecovery() error {
	earlier, err := r.processes()
	if err = errors.Join(err, inParallel(r.older, func(m *member) error { return r.start(m) })); err != nil {
		return err
	}
	for deadline := time.Now().Add(backLimit); !reportsHealth(r.ahead) || !servesRead(r.ahead); time.Sleep(pollPause) {
		all, err := r.processes()
		if err = errors.Join(err, requireRunning(r.older...)); err != nil {
			return err
		}
		if last := all[len(all)-1]; len(all) > len(earlier) && !last.Running() || time.Now().After(deadline) {
			return fmt.Errorf("%s does not serve again: %s", r.ahead.Name, last.Tail())
		}
	}
	if err := errors.Join(inParallel(r.older, (*member).awaitReads), inParallel(r.all(), r.requireKept)); err != nil {
		return err
	}
	// After a start by the suite, any exit is unexpected again.
	if err := r.start(r.ahead); err != nil {
		return err
	}
	return r.awaitRepair(r.all(), nil)
}

// requireKept requires all keys from between the snapshots, and none from after the restore.
func (r *restore) requireKept(m *member) error {
	found, err := pb.NewKVClient(m.conn).Range(suite.Within(adminLimit), &pb.RangeRequest{Key: []byte("snapshots/"), RangeEnd: []byte("snapshots0")}, grpc.WaitForReady(true))
	if err != nil {
		return fmt.Errorf("%s: %w", m.Name, err)
	}
	for _, kv := range found.Kvs {
		if !bytes.Equal(kv.Value, r.kept[string(kv.Key)]) {
			return fmt.Errorf("%s has a value of %s that was not written before the restore", m.Name, kv.Key)
		}
	}
	if len(found.Kvs) != len(r.kept) {
		return fmt.Errorf("%s has only %d of the %d keys that were written between the snapshots", m.Name, len(found.Kvs), len(r.kept))
	}
	return nil
}
