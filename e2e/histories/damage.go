package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kvorum.io/e2e/histories/history"
	"kvorum.io/e2e/local"
)

const (
	damagedPort = 2389
	// Within this time, a damaged member must either refuse to start or serve all its data.
	damagedLimit = 60 * time.Second
)

// flipBit stops a member, flips one bit in a copy of its files, and starts that copy isolated from the other members. The copy may refuse to
// start, exit, or fail requests. Any data that it does return is checked like all other responses. The member then continues with its original
// files.
func (w *world) flipBit(f fault, m *member) error {
	if m.life.Load() > 0 { // what it told before a power cut, it has again only when it has found a quorum
		if err := m.awaitReads(); err != nil {
			return err
		}
	}
	if err := m.Stop(stopLimit); err != nil {
		return err
	}
	last := m.archive.seen.Load() // it has told this, so it must have it
	at := filepath.Join(m.disk.at, "damaged")
	if err := command("", "cp -a --sparse=always "+m.Dir+" "+at); err != nil {
		return err
	}
	file, err := flipOne(filepath.Join(at, "member"), f.rng())
	if err != nil {
		return err
	}
	err = w.tryDamaged(m, at, last)
	if err != nil {
		err = fmt.Errorf("%s with a flipped bit in %s: %w", m.Name, file, err)
	}
	return errors.Join(err, os.RemoveAll(at), w.start(m))
}

func (w *world) tryDamaged(m *member, at string, last int64) error {
	hear, err := w.network.alone(m.Name)
	if err != nil {
		return err
	}
	defer func() { _ = hear() }()
	client := strings.Replace(m.Client, fmt.Sprint(":", clientPort), fmt.Sprint(":", damagedPort), 1)
	damaged := &member{Member: &local.Member{Name: m.Name, Client: client, Peer: m.Peer, Dir: at, LogTo: m.LogTo + ".damaged"}}
	if damaged.conn, err = connect(client); err != nil {
		return err
	}
	defer damaged.conn.Close()
	w.mu.Lock()
	err = w.cluster.Start(damaged.Member, shortLived)
	w.mu.Unlock()
	if err != nil {
		return err
	}
	defer damaged.Kill()
	told := history.Watch{}
	deadline := time.Now().Add(damagedLimit)
	for shown := int64(0); shown < last; time.Sleep(pollPause) {
		if !damaged.Running() {
			w.count("damaged files refused")
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("it neither ends nor shows all up to revision %d, only up to %d: %s", last, shown, damaged.Tail())
		}
		if damaged.AwaitServing(time.Second) == nil {
			told, shown = w.readBack(damaged, last)
		}
	}
	w.count("damaged files harmless")
	told.Member += " with a flipped bit"
	read := history.Call{Client: -1, Member: told.Member, Local: true, At: last, Then: []history.Action{{Key: history.RegisterPrefix, End: history.RegistersEnd}}}
	read.Begin = w.now()
	_, err = call(adminLimit, func(ctx context.Context) (any, error) { return nil, send(ctx, damaged, &read, true) })
	if read.End = w.now(); err == nil {
		read.Outcome = history.Answered
	} else if !strings.Contains(err.Error(), "compacted") {
		return err
	}
	w.note(func(h *history.History) {
		h.Watches = append(h.Watches, told)
		if err == nil {
			h.Calls = append(h.Calls, read)
		}
	})
	return nil
}

// readBack watches a member's remaining history up to a revision, and returns how far it got. Later revisions are ignored, because an isolated
// member may diverge.
func (w *world) readBack(m *member, last int64) (history.Watch, int64) {
	var told history.Watch
	a := &archive{}
	for cut := int64(1); cut > 0; {
		ctx, cancel := context.WithTimeout(context.Background(), damagedLimit/4)
		go func() {
			for ctx.Err() == nil && a.seen.Load() < last {
				time.Sleep(pollPause / 10)
			}
			cancel()
		}()
		from := cut
		told, cut = w.watch(ctx, m, everything, everything, from, a)
		cancel()
		if cut > 0 {
			cut++
		}
	}
	behind := slices.IndexFunc(told.Batches, func(b history.Batch) bool {
		return b.Revision > last && (len(b.Events) == 0 || b.Events[len(b.Events)-1].Mod > last)
	})
	if behind >= 0 {
		told.Batches = told.Batches[:behind]
	}
	return told, a.seen.Load()
}

// flipOne flips one bit in the written part of one file.
func flipOne(dir string, rng *rand.Rand) (string, error) {
	var files []string
	if err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && entry.Name() != "lock" {
			files = append(files, path)
		}
		return err
	}); err != nil {
		return "", err
	}
	for _, i := range rng.Perm(len(files)) {
		bytes, err := os.ReadFile(files[i])
		if err != nil {
			return "", err
		}
		var used []int
		for at := 0; at < len(bytes); at += sector {
			if strings.Trim(string(bytes[at:min(at+sector, len(bytes))]), "\x00") != "" {
				used = append(used, at)
			}
		}
		if len(used) == 0 {
			continue
		}
		at := used[rng.Intn(len(used))]
		at += rng.Intn(min(sector, len(bytes)-at))
		f, err := os.OpenFile(files[i], os.O_WRONLY, 0)
		if err != nil {
			return "", err
		}
		defer f.Close()
		_, err = f.WriteAt([]byte{bytes[at] ^ 1<<rng.Intn(8)}, int64(at))
		name, _ := filepath.Rel(dir, files[i])
		return fmt.Sprintf("%s at %d", name, at), err
	}
	return "", errors.New("there is nothing written in " + dir)
}
