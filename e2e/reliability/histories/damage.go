package main

import (
	"errors"
	"fmt"
	"math"
	"math/rand"
	"os"
	"path/filepath"
	"slices"
)

// The types of damage to a file. A run counts them like the other kinds of faults.
const (
	flipped    kind = "bit flipped"
	zeroed     kind = "block zeroed"
	truncated  kind = "file truncated"
	missing    kind = "file missing"
	unreadable kind = "read error"

	blockBytes = 4096
	stateCopy  = "incoming-raft-state"
	// After this many draws that would destroy a last copy, a member gets no further damage.
	drawsMax = 200
)

// damage is one fault in one file.
type damage struct {
	kind        kind
	file        dataFile
	offset, end int64
	bit         byte
}

func (d damage) String() string { return fmt.Sprintf("%s at %d of %s", d.kind, d.offset, d.file.path) }

// lost returns the first and the last revision or log entry that the damage destroys. It returns false if there is none.
func (d damage) lost() (first, last int64, some bool) {
	first = math.MaxInt64
	// A WAL file cannot be read without its header.
	whole := d.file.part == walPart && d.offset < d.file.records[0].end
	for _, r := range d.file.records {
		if r.first > 0 && (whole || r.offset < d.end && d.offset < r.end) {
			first, last = min(first, r.first), max(last, r.last)
		}
	}
	if d.file.part == walPart && (whole || d.end >= d.file.size) {
		last = math.MaxInt64 // A running member may append more to the file.
	}
	return min(first, last), last, last > 0
}

// claim says that a member has lost a range of revisions or log entries.
type claim struct {
	member      string
	part        part
	first, last int64
}

// copies draws the damage of one round so that everything keeps an intact copy. A revision or a log entry is damaged on one member at most, and a file
// with a local copy is damaged in one of the two.
type copies struct {
	// Every member has the revisions and entries up to these numbers. Later ones may be on a bare majority, so only one member may lose any of them.
	everywhere map[part]int64
	claims     []claim
	damaged    map[string]bool
}

// draw picks damage for the files of one member, or returns false if it finds none that leaves an intact copy.
func (c *copies) draw(rng *rand.Rand, member string, files map[part][]dataFile, parts []part, kinds []kind) (damage, bool) {
	for range drawsMax {
		candidates := files[parts[rng.Intn(len(parts))]]
		if len(candidates) == 0 {
			continue
		}
		f := candidates[rng.Intn(len(candidates))]
		d := damage{kind: kinds[rng.Intn(len(kinds))], file: f, offset: rng.Int63n(f.size), bit: 1 << rng.Intn(8)}
		if f.replicated() {
			r := f.records[rng.Intn(len(f.records))]
			d.offset = r.offset + rng.Int63n(r.end-r.offset)
		}
		switch d.kind {
		case flipped:
			d.end = d.offset + 1
		case zeroed, unreadable:
			d.offset -= d.offset % blockBytes
			d.end = min(d.offset+blockBytes, f.size)
		case truncated:
			d.end = f.size
		case missing:
			d.offset, d.end = 0, f.size
		}
		if c.admit(member, d) {
			return d, true
		}
	}
	return damage{}, false
}

func (c *copies) admit(member string, d damage) bool {
	name := member + " " + d.file.original()
	// The term and the vote in the WAL have their second copy in one small file.
	wal, state := member+" WAL", member+" "+stateCopy
	isWAL, isState := d.file.part == walPart, filepath.Base(d.file.path) == stateCopy
	if c.damaged[name] || isWAL && c.damaged[state] || isState && c.damaged[wal] {
		return false
	}
	if first, last, some := d.lost(); some {
		wanted := claim{member, d.file.part, first, last}
		if slices.ContainsFunc(c.claims, func(other claim) bool { return c.conflict(wanted, other) }) {
			return false
		}
		c.claims = append(c.claims, wanted)
	}
	c.damaged[name], c.damaged[wal], c.damaged[state] = true, c.damaged[wal] || isWAL, c.damaged[state] || isState
	return true
}

func (c *copies) conflict(a, b claim) bool {
	bothRecent := a.last > c.everywhere[a.part] && b.last > c.everywhere[b.part]
	return a.member != b.member && (bothRecent || a.part == b.part && a.first <= b.last && b.first <= a.last)
}

// apply changes the file durably. A read error needs no change, because preload/badblock.c causes it.
func (d damage) apply() error {
	if d.kind == missing {
		return removeDurably(d.file.path)
	}
	f, err := os.OpenFile(d.file.path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	content := make([]byte, min(d.end-d.offset, blockBytes))
	switch d.kind {
	case flipped:
		if _, err = f.ReadAt(content, d.offset); err == nil {
			_, err = f.WriteAt([]byte{content[0] ^ d.bit}, d.offset)
		}
	case zeroed:
		_, err = f.WriteAt(content, d.offset)
	case truncated:
		err = f.Truncate(d.offset)
	}
	return errors.Join(err, f.Sync())
}
