package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kvorum.io/e2e/harness/local"
)

const (
	refusal = `"msg":"data directory refused"`
	waiting = `"msg":"the repair of damaged data is waiting"`
	// No client and no peer knows these ports.
	hiddenClientPort, hiddenPeerPort = 2479, 2480
	// A running member checks its directories once a second.
	unreadableLasts = 1500 * time.Millisecond
	// An isolated member runs for an election timeout. One that waits for its peers, and so neither serves nor exits, runs until the limit.
	isolatedLasts, isolatedLimit = 500 * time.Millisecond, 5 * time.Second
)

// attempt is one mistake on one member.
type attempt struct {
	mistake
	*member
	w      *world
	source directories // what the mistake uses instead of the member's directories
	// The length of the member's log and the protected files, both before the mistake.
	logged   int
	before   map[string]fileState
	accepted bool // whether the member has started, and was right to do so
	waited   bool // whether it has asked its peers for a checkpoint instead
}

// protected returns the directories in which no file may change unless the start is accepted.
func (t *attempt) protected() []directories {
	switch {
	case t.kind == swapped && t.reaction() != refuses:
		return nil
	case t.running:
		return []directories{t.source}
	case t.kind == shared || t.reaction() == isolated:
		return []directories{t.dirs}
	}
	return []directories{t.dirs, t.source}
}

func (t *attempt) awaitReaction() error {
	switch t.reaction() {
	case exits:
		if !t.restartRefuses() {
			t.endRestarts()
		}
		return t.awaitExit()
	case keepsFiles:
		// A busy member may need a new file, and cannot continue without it.
		if _, running := t.AwaitEnd(unreadableLasts); running == nil && !strings.Contains(strings.ToLower(t.fatal()), "denied") {
			return fmt.Errorf("%s has exited for another reason: %s", t.Name, t.Tail())
		}
		return nil
	case excludesTwin:
		return t.startTwin()
	case isolated:
		return t.startIsolated()
	}
	walFiles := t.dirs.walFiles()
	if t.kind == older && t.target == walOnly {
		t.life.Add(1)
	}
	if err := t.w.start(t.member); err != nil {
		return err
	}
	if t.reaction() == mayWait {
		return t.awaitServingOrWaiting()
	}
	err := t.AwaitServing(backLimit)
	t.accepted = t.reaction() == serves || t.reaction() == replays && err == nil
	switch {
	case !t.accepted:
		return t.requireRefusal(t.Member, t.logged)
	case err == nil && t.kind == older && t.target == walOnly:
		return t.awaitSetAside(walFiles)
	}
	return err
}

func (t *attempt) awaitServingOrWaiting() (err error) {
	for deadline := time.Now().Add(backLimit); time.Now().Before(deadline); {
		if err = t.AwaitServing(pollPause); err == nil || !t.Running() {
			t.accepted = true
			return err
		}
		if t.waited = strings.Contains(t.Log()[t.logged:], waiting); t.waited {
			return nil
		}
	}
	return err
}

// awaitSetAside waits for the end of the WAL's repair.
func (t *attempt) awaitSetAside(files []string) error {
	for deadline := time.Now().Add(repairLimit); slices.ContainsFunc(t.dirs.walFiles(), func(f string) bool { return slices.Contains(files, f) }); time.Sleep(pollPause) {
		if time.Now().After(deadline) || !t.Running() {
			return fmt.Errorf("%s has not set its older WAL aside: %s", t.Name, t.Tail())
		}
	}
	return nil
}

func (t *attempt) awaitExit() error {
	if _, err := t.AwaitEnd(noticeLimit); err != nil {
		return err
	}
	if t.fatal() == "" {
		return fmt.Errorf("%s has exited without a reason: %s", t.Name, t.Tail())
	}
	for _, path := range t.dirs.paths(t.target) {
		if _, err := os.Lstat(path); t.kind == moved && !os.IsNotExist(err) {
			return fmt.Errorf("%s has created %s again", t.Name, path)
		}
	}
	t.w.count("exits of running members")
	if !t.restartRefuses() {
		return nil
	}
	restart, err := t.awaitFailedRestart(backLimit)
	if err != nil {
		return err
	}
	return t.requireRefusal(restart, 0)
}

// restartRefuses reports whether the files reveal the mistake to a member that starts. Otherwise a restart could serve foreign data or vote twice.
func (t *attempt) restartRefuses() bool {
	stopped := t.mistake
	stopped.running = false
	return stopped.reaction() == refuses
}

func (t *attempt) requireRefusal(process *local.Member, logged int) error {
	if process.Running() {
		return fmt.Errorf("%s has started", t.Name)
	}
	_, reason, _ := strings.Cut(process.Log()[logged:], `"level":"fatal"`)
	wanted := refusal
	if t.kind == forbidden {
		wanted = "denied"
	}
	// The operator replaces a member that reports damage.
	if process.State().ExitCode() <= 0 || !strings.Contains(strings.ToLower(reason), wanted) || strings.Contains(reason, "data is damaged") {
		return fmt.Errorf("%s has not failed with %s: %s", t.Name, wanted, process.Tail())
	}
	t.w.count("refused starts")
	if t.reaction() == replays {
		t.w.count("older directories refused")
	}
	return nil
}

// hidden describes another process on the member's machine, which clients do not reach.
func (m *member) hidden() *local.Member {
	return &local.Member{Name: m.Name, Dir: m.Dir, Peer: m.Peer, Client: withPort(m.Client, hiddenClientPort), LogTo: m.LogTo + ".hidden"}
}

func withPort(url string, port int) string {
	return fmt.Sprintf("%s:%d", url[:strings.LastIndex(url, ":")], port)
}

// startTwin starts a copy of the running member, which shares a directory with it.
func (t *attempt) startTwin() error {
	twin := t.hidden()
	defer twin.Kill()
	twin.Dir = t.source.data()
	logged := len(twin.Log())
	flags := append(t.source.flags(), "--listen-peer-urls="+withPort(t.Peer, hiddenPeerPort))
	if err := t.w.startWith(t.member, twin, flags); err != nil {
		return err
	}
	_ = twin.AwaitServing(backLimit) // This also returns when the process exits.
	return errors.Join(t.requireRefusal(twin, logged), t.awaitReads())
}

func (t *attempt) startIsolated() error {
	process := t.hidden()
	defer process.Kill()
	logged := len(process.Log())
	if err := t.w.startWith(t.member, process, []string{"--advertise-client-urls=" + t.Client}); err != nil {
		return err
	}
	for deadline := time.Now().Add(backLimit); process.Running() && !strings.Contains(process.Log()[logged:], `"dir-type"`); time.Sleep(pollPause) {
		if time.Now().After(deadline) {
			return fmt.Errorf("%s has not opened its directories: %s", t.Name, process.Tail())
		}
	}
	if process.AwaitServing(isolatedLimit) == nil {
		_, _ = process.AwaitEnd(isolatedLasts)
	}
	t.w.count("starts that no file can refuse")
	return nil
}

// finish checks the files after the mistake was undone.
func (t *attempt) finish() error {
	if t.accepted {
		t.w.count("accepted starts")
		return t.keepOlderDirectory()
	}
	if t.waited {
		t.w.count("starts that wait for a checkpoint")
		return t.keepIfRepaired()
	}
	if strings.Contains(t.Log()[t.logged:], `"msg":"repaired damaged data"`) {
		return fmt.Errorf("%s has taken the mistake for damage: %s", t.Name, t.Tail())
	}
	after, err := fileStates(t.protected())
	if changed := changedFiles(t.before, after); err == nil && len(changed) > 0 {
		return fmt.Errorf("%s has changed %s", t.Name, strings.Join(changed, ", "))
	}
	return err
}

// keepIfRepaired keeps an older data directory that got a checkpoint just before the kill. The member has then written to its WAL.
func (t *attempt) keepIfRepaired() error {
	after, err := fileStates(t.protected())
	changed := changedFiles(t.before, after)
	t.w.log.Printf("%s has changed %v while it waited", t.Name, changed)
	// Every start may rewrite the other files of the WAL directory, which have no entries.
	if err != nil || !slices.ContainsFunc(changed, func(path string) bool { return filepath.Dir(path) == t.dirs.wal() && filepath.Ext(path) == ".log" }) {
		return err
	}
	return t.keepOlderDirectory()
}

// keepOlderDirectory keeps an older directory on which the member has run. Its own is now the older one, so the next mistake could roll back both.
func (t *attempt) keepOlderDirectory() error {
	if t.kind != older {
		return nil
	}
	t.w.count("older " + string(t.target) + " directories kept")
	if t.target == walOnly {
		return errors.Join(os.RemoveAll(t.dirs.wal()), os.Rename(t.source.wal(), t.dirs.wal()), t.disk.sync())
	}
	if !t.dirs.separate {
		if err := errors.Join(os.RemoveAll(t.source.wal()), os.Rename(t.dirs.wal(), t.source.wal())); err != nil {
			return err
		}
	}
	return errors.Join(os.RemoveAll(t.dirs.data()), os.Rename(t.source.data(), t.dirs.data()), t.disk.sync())
}
