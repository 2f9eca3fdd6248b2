package main

import (
	"errors"
	"fmt"
	"math/rand"
	"os"
	"slices"
	"sync"
	"syscall"

	"kvorum.io/e2e/harness/suite"
	"kvorum.io/e2e/reliability/histories/history"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	// A member gets several mistakes in a row, because a refused start is much cheaper than a restart.
	mistakesPerRound, mistakesWhileRunning = 8, 3
	// The copies on each member's disk: its own earlier directories, and those that a mistake puts in their place.
	olderCopy, wrongCopy = "older", "wrong"
)

// administrator makes mistakes with the members' directories, and undoes them.
type administrator struct {
	*world
	rng     *rand.Rand
	deck    *mistakeDeck
	foreign directories // of a stopped member of another cluster
	left    int
	rounds  int
}

// makeMistakes alternates between one member and all.
func (w *world) makeMistakes(s settings) error {
	rng := rand.New(rand.NewSource(s.seed))
	a := &administrator{world: w, rng: rng, deck: newMistakeDeck(rng, s.wantedKinds), left: s.faults}
	if err := errors.Join(a.foundOtherCluster(), a.takeFirstCopies(), a.retireWALFiles()); err != nil {
		return err
	}
	for a.left > 0 {
		before := a.left
		for _, count := range []int{1, s.members} {
			if err := a.round(count); err != nil {
				return err
			}
		}
		if a.left == before {
			return fmt.Errorf("%d members admit none of the mistakes %q", s.members, s.wantedKinds)
		}
	}
	return nil
}

// foundOtherCluster writes values into the registers that no client has written, so that the history shows it if a member serves them.
func (a *administrator) foundOtherCluster() error {
	m, err := a.place()
	if err != nil {
		return err
	}
	defer m.Kill()
	a.foreign = m.dirs
	if err := a.startWith(m, m.Member, []string{"--initial-cluster=" + m.Name + "=" + m.Peer, "--initial-cluster-state=new"}); err != nil {
		return err
	}
	err = m.awaitReads()
	for n := 0; n < 8 && err == nil; n++ {
		_, err = pb.NewKVClient(m.conn).Put(suite.Within(adminLimit), &pb.PutRequest{Key: []byte(history.Register(n)), Value: []byte("foreign")})
	}
	return err
}

// takeFirstCopies copies the directories of paused members, as a volume snapshot does.
func (a *administrator) takeFirstCopies() error {
	defer a.outage(a.all())()
	err := inParallel(a.all(), func(m *member) error {
		return errors.Join(m.Signal(syscall.SIGSTOP), keepCopy(m), m.Signal(syscall.SIGCONT))
	})
	return errors.Join(err, a.awaitRepair(a.all(), nil))
}

// keepCopy saves the member's directories so that no power cut damages the copy.
func keepCopy(m *member) error {
	return errors.Join(m.dirs.copyTo(m.dirs.beside(olderCopy)), m.disk.sync())
}

// outage excuses the victims from making progress until the returned function is called.
func (a *administrator) outage(victims []*member) (end func()) {
	o := history.Outage{Span: history.Span{Begin: a.now()}}
	if len(victims) == 1 {
		o.Member = victims[0].Name
	}
	return func() {
		o.End = a.now()
		a.note(func(h *history.History) { h.Outages = append(h.Outages, o) })
	}
}

// round makes mistakes on this many members, and undoes each before the next one, unless the member has repaired it.
//
//  1. Sometimes the members retire WAL files, which older data directories would need.
//  2. Mistakes hit the running victims until one exits.
//  3. They are stopped, killed or lose power, and each further mistake is followed by a start.
//  4. They start on the right directories. All members must return the same hash, with no alarm.
func (a *administrator) round(count int) error {
	if a.left <= 0 {
		return nil
	}
	members := a.all()
	a.rng.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	victims := members[:count]
	if a.rng.Intn(8) == 0 {
		if err := a.retireWALFiles(); err != nil {
			return err
		}
	}
	defer a.outage(victims)()
	for n := range mistakesPerRound {
		running := n < mistakesWhileRunning && !slices.ContainsFunc(victims, func(v *member) bool { return !v.Running() })
		if !running {
			if err := a.stop(victims); err != nil {
				return err
			}
		}
		if m, found := a.deck.draw(situation{count, len(members), a.separateWAL, running}); found && a.left > 0 {
			if err := a.try(m, victims, members); err != nil {
				return fmt.Errorf("%s on %d of %d members, where a member %s: %w", m, count, len(members), m.reaction(), err)
			}
		}
	}
	a.rounds++
	for _, v := range victims {
		if a.rounds%3 == 1 { // The WAL continues a recent copy, but not the first one.
			if err := keepCopy(v); err != nil {
				return err
			}
		}
		if err := a.start(v); err != nil {
			return err
		}
	}
	if err := a.awaitRepair(members, nil); err != nil {
		return fmt.Errorf("after the mistakes were undone: %w", err)
	}
	return nil
}

// retireWALFiles fills WAL files and frees segments, after which a member takes a checkpoint and truncates its WAL.
func (a *administrator) retireWALFiles() error {
	for range 2 {
		if _, err := a.prepareDamage(a.rng); err != nil {
			return err
		}
	}
	a.compact()
	return inParallel(a.all(), func(m *member) error {
		_, err := pb.NewMaintenanceClient(m.conn).Defragment(suite.Within(adminLimit), &pb.DefragmentRequest{})
		return err
	})
}

func (a *administrator) stop(victims []*member) error {
	how, seed := a.rng.Intn(3), a.rng.Int63()
	return inParallel(victims, func(v *member) error {
		if how == 0 || !v.Running() {
			return v.Stop(stopLimit)
		}
		if v.Kill(); how == 1 {
			return nil
		}
		a.count("power cuts")
		a.log.Printf("power cut of %s", v.Name)
		return a.lose(v, rand.New(rand.NewSource(seed)))
	})
}

// try makes one mistake, checks the victims' reaction, and undoes the mistake. The victims are the first of the members.
func (a *administrator) try(m mistake, victims, members []*member) error {
	a.left -= len(victims)
	a.mu.Lock()
	a.done[m.kind] += len(victims)
	a.mu.Unlock()
	attempts := make([]*attempt, len(victims))
	for i, v := range victims {
		a.log.Printf("%s: %s", v.Name, m)
		source, err := a.source(m, v, members[(i+1)%len(members)])
		if err != nil {
			return err
		}
		attempts[i] = &attempt{w: a.world, mistake: m, member: v, source: source, logged: len(v.Log())}
		if attempts[i].before, err = fileStates(attempts[i].protected()); err != nil {
			return err
		}
	}
	made := a.change(m, attempts)
	err := made.err
	if err == nil {
		err = inParallel(attempts, (*attempt).awaitReaction)
	}
	if err == nil && !slices.ContainsFunc(attempts, func(t *attempt) bool { return !t.accepted }) {
		err = a.awaitRepair(members, nil)
	}
	for _, v := range victims {
		if !m.running || !v.Running() { // No restart may meet a half-undone mistake.
			v.Kill()
		}
	}
	if err = errors.Join(err, made.undo()); err != nil {
		return err
	}
	return inParallel(attempts, (*attempt).finish)
}

// source prepares the directories that the mistake uses instead of the victim's own.
func (a *administrator) source(m mistake, v, neighbor *member) (directories, error) {
	wrong := v.dirs.beside(wrongCopy)
	switch {
	case m.kind == older || m.reaction() == excludesTwin:
		return wrong, v.dirs.beside(olderCopy).copyTo(wrong)
	case m.kind == foreign:
		return wrong, a.foreign.copyTo(wrong)
	case m.kind == swapped || m.kind == shared:
		return neighbor.dirs, nil
	}
	return wrong, wrong.empty(m.target)
}

func (a *administrator) change(m mistake, attempts []*attempt) *changes {
	c := &changes{}
	var sources, over []directories
	for _, t := range attempts {
		own := t.dirs
		switch {
		case m.reaction() == excludesTwin && m.kind == linked:
			for i, path := range t.source.paths(m.target) {
				c.move(path, path+".moved")
				c.link(path, own.paths(m.target)[i])
			}
		case m.reaction() == excludesTwin:
			sources, over = append(sources, own), append(over, t.source)
		case m.kind == moved || m.kind == linked:
			for i, path := range own.paths(m.target) {
				elsewhere := fmt.Sprintf("%s/moved-%d", own.root, i)
				if c.move(path, elsewhere); m.kind == linked {
					c.link(path, elsewhere)
				}
			}
		case m.kind == forbidden:
			for _, path := range own.paths(m.target) {
				c.disown(path, a.rng.Intn(2) == 0)
			}
		default:
			sources, over = append(sources, t.source), append(over, own)
		}
	}
	c.mount(m.target, sources, over)
	return c
}

// withoutFilePrivileges returns the command prefix that makes root obey file permissions. The program's group keeps it readable in a home directory.
func withoutFilePrivileges(program string) (string, error) {
	info, err := os.Stat(program)
	if err != nil {
		return "", err
	}
	const dropped = "-dac_override,-dac_read_search,-fowner,-chown"
	return fmt.Sprintf("setpriv --bounding-set=%s --inh-caps=%[1]s --groups=%d", dropped, info.Sys().(*syscall.Stat_t).Gid), nil
}

func inParallel[T any](all []T, do func(T) error) error {
	errs := make([]error, len(all))
	var running sync.WaitGroup
	for i, one := range all {
		running.Go(func() { errs[i] = do(one) })
	}
	running.Wait()
	return errors.Join(errs...)
}
