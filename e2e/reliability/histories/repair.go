package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"kvorum.io/e2e/reliability/histories/history"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// scenario says which members have damaged files in one round.
type scenario string

const (
	oneMember  scenario = "damage on one member"
	otherDown  scenario = "damage while another member is down"
	allMembers scenario = "damage on all members"

	// A member gets up to this many faults at a time, because a restart takes much longer than a repair.
	damagesMax = 8
	// The values of a round fill WAL files and segments, and are enough for a checkpoint.
	ballastPuts, ballastBytes, ballastKeys = 24, 48 << 10, 100
	// A member has this long to repair itself once it runs.
	repairLimit = 90 * time.Second
)

var scenarios = []scenario{oneMember, otherDown, allMembers}

// victim is a member with damaged files.
type victim struct {
	*member
	running bool // when it was damaged
	damages []damage
	logged  int // the length of its log before that
}

func (v victim) has(wanted func(damage) bool) bool { return slices.ContainsFunc(v.damages, wanted) }

// lostEntries reports whether the member may not know all the entries that it has acknowledged or applied.
func (v victim) lostEntries() bool {
	return v.has(func(d damage) bool { return strings.HasPrefix(d.file.path, v.dirs.wal()) })
}

// mayCrash reports whether the process has mapped a file that was truncated, so that an access raises SIGBUS.
func (v victim) mayCrash() bool {
	return v.running && v.has(func(d damage) bool {
		return d.kind == truncated && (d.file.part == segmentPart || d.file.part == sidePart)
	})
}

// awaitNotice waits until the member logs damage. It may never do so, because a start does not read every byte.
func (v victim) awaitNotice() {
	for deadline := time.Now().Add(callLimit); time.Now().Before(deadline) && !strings.Contains(v.Log()[v.logged:], "damaged"); {
		time.Sleep(pollPause / 5)
	}
}

// damageFiles runs one round of each scenario, or of the first one if the cluster is too small for the others. It stops early after the given number of faults.
func (w *world) damageFiles(rng *rand.Rand, most int) (int, error) {
	done := 0
	for _, s := range scenarios {
		if done >= most || s != oneMember && len(w.all()) < 3 {
			break
		}
		n, err := w.damageRound(rng, s, most-done)
		if done += n; err != nil {
			return done, fmt.Errorf("%s: %w", s, err)
		}
		w.count(string(s))
	}
	return done, nil
}

// damageRound damages files, and requires the members to repair them with no help but the start of a stopped process.
//
//  1. Ballast is written, and every member applies it.
//  2. Each victim is killed, stopped or left running. Its files are damaged, and a stopped one is started.
//  3. Sometimes a victim is killed or loses power, or a member is cut off, during the repair.
//  4. The members that run must return the same hash, which reads all their records. There must be no alarm.
//  5. A running member does not read its other files, so a victim that kept running is restarted, and the previous step is repeated.
func (w *world) damageRound(rng *rand.Rand, s scenario, most int) (done int, err error) {
	members := w.all()
	rng.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	intact, err := w.prepareDamage(rng)
	if err != nil {
		return 0, err
	}
	outage := history.Outage{Span: history.Span{Begin: w.now()}}
	defer func() {
		outage.End = w.now()
		w.note(func(h *history.History) { h.Outages = append(h.Outages, outage) })
	}()
	chosen, up := members[:1], members
	switch s {
	case oneMember:
		outage.Member = members[0].Name
	case otherDown:
		up = members[:len(members)-1]
		members[len(up)].Kill()
		w.log.Printf("%s is down", members[len(up)].Name)
	case allMembers:
		chosen = members
	}
	victims, err := w.damageAll(rng, intact, chosen, most)
	for _, v := range victims {
		done += len(v.damages)
	}
	if err != nil {
		return done, err
	}
	if s != otherDown && rng.Intn(2) == 0 {
		if err := w.disturbRepair(rng, victims[0], members, &outage); err != nil {
			return done, err
		}
	}
	if s == otherDown {
		// Entries that the victim has lost may be only on the stopped member, so it may wait for that one.
		if !victims[0].lostEntries() {
			err = w.awaitRepair(up, victims)
		}
		if err = errors.Join(err, w.start(members[len(up)])); err != nil {
			return done, err
		}
	}
	if err := w.awaitRepair(members, victims); err != nil {
		return done, err
	}
	for _, v := range victims {
		if v.running {
			v.Kill()
			if v.lostEntries() {
				v.life.Add(1)
			}
			err = errors.Join(err, w.start(v.member))
		}
	}
	return done, errors.Join(err, w.awaitRepair(members, nil))
}

// prepareDamage writes ballast, sometimes compacts, and notes what all members have.
func (w *world) prepareDamage(rng *rand.Rand) (*copies, error) {
	if rng.Intn(4) == 0 {
		w.compact()
	}
	for range ballastPuts {
		put := &pb.PutRequest{Key: fmt.Appendf(nil, "ballast/%d", rng.Intn(ballastKeys)), Value: make([]byte, ballastBytes)}
		rng.Read(put.Value)
		if err := w.somewhere("writing ballast", func(ctx context.Context, m *member) error {
			_, err := pb.NewKVClient(m.conn).Put(ctx, put)
			return err
		}); err != nil {
			return nil, err
		}
	}
	intact := &copies{damaged: map[string]bool{}}
	err := w.somewhere("reading the status", func(ctx context.Context, m *member) error {
		status, err := pb.NewMaintenanceClient(m.conn).Status(ctx, &pb.StatusRequest{})
		intact.everywhere = map[part]int64{segmentPart: status.GetHeader().GetRevision(), walPart: int64(status.GetRaftAppliedIndex())}
		return err
	})
	return intact, errors.Join(err, w.well())
}

// damageAll starts the stopped victims only after all are damaged, so that their faults overlap.
func (w *world) damageAll(rng *rand.Rand, intact *copies, chosen []*member, most int) ([]victim, error) {
	victims := make([]victim, len(chosen))
	for i, m := range chosen {
		victims[i].member, victims[i].logged = m, len(m.Log())
		switch rng.Intn(3) {
		case 0:
			victims[i].running = true
			m.damagedWhileRunning.Store(true)
		case 1:
			m.Kill()
		default:
			if err := m.Stop(stopLimit); err != nil {
				return nil, err
			}
		}
	}
	for i := range victims {
		if err := w.damageOne(rng, intact, &victims[i], min(most, damagesMax/2+rng.Intn(damagesMax/2+1))); err != nil {
			return victims, err
		}
		most -= len(victims[i].damages)
	}
	for _, v := range victims {
		if v.running {
			continue
		}
		if v.lostEntries() {
			v.life.Add(1)
		}
		// Otherwise a power cut during the repair could make damage to the last records look like a torn write.
		if err := v.disk.sync(); err != nil {
			return victims, err
		}
		var env []string
		if i := slices.IndexFunc(v.damages, func(d damage) bool { return d.kind == unreadable }); i >= 0 {
			env = []string{fmt.Sprintf("KVORUM_BAD_BLOCK=%d %s", v.damages[i].offset, v.damages[i].file.path)}
		}
		if err := w.start(v.member, env...); err != nil {
			return victims, err
		}
	}
	return victims, nil
}

func (w *world) damageOne(rng *rand.Rand, intact *copies, v *victim, count int) error {
	parts := []part{sidePart, manifestPart, smallPart}
	if len(w.all()) >= 3 {
		parts = append(parts, segmentPart, segmentPart, segmentPart)
		// The repair of a WAL may replace all segments, which would hide their damage in every round.
		if rng.Intn(2) == 0 {
			parts = append(parts, walPart, walPart, walPart, walPart)
		}
	}
	kinds := []kind{flipped, flipped, zeroed, truncated, missing}
	if !v.running { // The bad block is set at the start, as if the page cache had hidden it until then.
		kinds = append(kinds, unreadable, unreadable)
	}
	kinds = slices.DeleteFunc(kinds, func(k kind) bool { return len(w.wantedKinds) > 0 && !slices.Contains(w.wantedKinds, string(k)) })
	files := dataFiles(v.dirs)
	for len(v.damages) < count && len(kinds) > 0 {
		d, found := intact.draw(rng, v.Name, files, parts, kinds)
		if !found {
			break
		}
		if err := d.apply(); v.running && (os.IsNotExist(err) || errors.Is(err, io.EOF)) {
			continue // The member has deleted or replaced the file.
		} else if err != nil {
			return err
		}
		if d.kind == unreadable {
			kinds = slices.DeleteFunc(kinds, func(k kind) bool { return k == unreadable })
		}
		v.damages = append(v.damages, d)
		w.log.Printf("%s (running: %t): %s", v.Name, v.running, d)
		w.count("damage to a " + string(d.file.part))
		w.mu.Lock()
		w.done[d.kind]++
		w.mu.Unlock()
	}
	return nil
}

// disturbRepair kills the victim, cuts its power or cuts a member off, at a random time during the victim's start or repair.
func (w *world) disturbRepair(rng *rand.Rand, v victim, members []*member, outage *history.Outage) error {
	f := fault{kind: split, lasts: time.Duration(rng.Int63n(int64(longest)))}
	target := members[rng.Intn(len(members))]
	if !v.running && rng.Intn(4) > 0 {
		f, target = fault{kind: []kind{kill, cut, cut}[rng.Intn(3)], pick: rng.Int()}, v.member
	}
	if target != v.member {
		outage.Member = ""
	}
	delay := time.Duration(rng.Int63n(int64(longest)))
	if f.kind == cut {
		// Slow fsyncs make it likely that the repair has unsynced writes.
		if err := v.writeTrouble(trouble{SyncMicros: pollPause.Microseconds()}); err != nil {
			return err
		}
		v.awaitNotice()
		time.Sleep(delay / 2)
		v.Kill()
		if err := v.writeTrouble(trouble{}); err != nil {
			return err
		}
	} else {
		time.Sleep(delay)
	}
	w.log.Printf("%s of %s during the repair", f.kind, target.Name)
	w.count(string(f.kind) + " during a repair")
	return w.act(f, target)
}

// awaitRepair waits until the members acknowledge a write, return the same hash for its revision, and know of no unrepaired file.
func (w *world) awaitRepair(members []*member, victims []victim) error {
	last := errNotYet
	crashed := map[*member]bool{}
	for deadline := time.Now().Add(repairLimit); time.Now().Before(deadline); time.Sleep(pollPause) {
		for _, m := range members {
			if m.Running() {
				continue
			}
			if crashed[m] || !slices.ContainsFunc(victims, func(v victim) bool { return v.member == m && v.mayCrash() }) {
				return fmt.Errorf("%s ended: %s", m.Name, m.Tail())
			}
			crashed[m] = true
			w.count("restarts after a mapped file was truncated")
			m.life.Add(1)
			if err := w.start(m); err != nil {
				return err
			}
		}
		var contents []history.Content
		if contents, last = hashes(members); errors.Is(last, errAlarm) {
			return last
		} else if last != nil {
			continue
		}
		if differ := history.CheckContents(contents); len(differ) > 0 {
			return fmt.Errorf("after the repair: %s", differ[0])
		}
		return nil
	}
	return fmt.Errorf("no repair within %s: %w", repairLimit, last)
}

var (
	errAlarm   = errors.New("damage has raised an alarm")
	unrepaired = regexp.MustCompile(`(?m)^kvorum_unrepaired_files [^0]`)
)

func hashes(members []*member) ([]history.Content, error) {
	ctx, cancel := context.WithTimeout(context.Background(), callLimit)
	defer cancel()
	alarms, err := pb.NewMaintenanceClient(members[0].conn).Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_GET})
	if len(alarms.GetAlarms()) > 0 {
		return nil, fmt.Errorf("%w: %s", errAlarm, alarms.Alarms)
	}
	put, failed := pb.NewKVClient(members[0].conn).Put(ctx, &pb.PutRequest{Key: []byte("repaired")})
	if err = errors.Join(err, failed); err != nil {
		return nil, fmt.Errorf("%s: %w", members[0].Name, err)
	}
	var contents []history.Content
	for _, m := range members {
		// The linearizable read makes the member apply the put and all compactions.
		_, err := pb.NewKVClient(m.conn).Range(ctx, &pb.RangeRequest{Key: []byte("repaired")})
		hash, failed := pb.NewMaintenanceClient(m.conn).HashKV(ctx, &pb.HashKVRequest{Revision: put.Header.Revision})
		if err = errors.Join(err, failed); err != nil {
			return nil, fmt.Errorf("%s: %w", m.Name, err)
		}
		if unrepaired.MatchString(m.metrics()) {
			return nil, fmt.Errorf("%s has unrepaired files", m.Name)
		}
		contents = append(contents, history.Content{Member: m.Name, Revision: put.Header.Revision, Compacted: hash.CompactRevision, Hash: hash.Hash})
	}
	return contents, nil
}

// countRepairs adds the repairs that the members have logged to the tally.
func (w *world) countRepairs() {
	repaired := regexp.MustCompile(`"msg":"repaired damaged data","part":"(\w+)"`)
	for _, m := range w.all() {
		log, _ := os.ReadFile(m.LogTo)
		for _, found := range repaired.FindAllSubmatch(log, -1) {
			w.count("logged repairs of " + string(found[1]))
		}
	}
}
