// Package ledger records every state that a primary had, and judges what standbys, restores and clients show against that record. It does no I/O
// and reads no clock. Its types are not safe for concurrent use.
package ledger

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"time"
)

// Row is one version of a key. A deletion has version 0.
type Row struct {
	Key                               string
	Value                             uint32 // See Checksum.
	Created, Modified, Version, Lease int64
}

// Checksum stands for a value, so that the ledger stays small.
func Checksum(value []byte) uint32 { return crc32.ChecksumIEEE(value) }

func (r Row) hash() uint64 {
	encoded := append(make([]byte, 0, 128), r.Key...)
	for _, field := range [...]int64{int64(r.Value), r.Created, r.Modified, r.Version, r.Lease} {
		encoded = binary.BigEndian.AppendUint64(encoded, uint64(field))
	}
	sum := sha256.Sum256(encoded)
	return binary.BigEndian.Uint64(sum[:])
}

// State identifies all keys at one revision.
type State struct {
	Revision int64
	Keys     int
	Hash     uint64
}

// StateOf describes the result of reading all keys.
func StateOf(revision int64, rows []Row) State {
	state := State{Revision: revision, Keys: len(rows)}
	for _, row := range rows {
		state.Hash += row.hash()
	}
	return state
}

// Change is one revision. It was committed between Sent, which is zero if unknown, and Seen.
type Change struct {
	Revision   int64
	Rows       []Row
	Sent, Seen time.Time
}

type entry struct {
	Change
	state State
}

// History is one line of revisions. A wipe begins a new one. A rollback, a restore and a promotion fork it.
type History struct {
	entries []entry
	hashes  map[string]uint64 // of the keys at the head
	users   [][]string        // every set of users, oldest first
}

// NewHistory returns the history of an empty cluster.
func NewHistory() *History {
	h := &History{hashes: map[string]uint64{}, users: [][]string{nil}}
	h.entries = []entry{{Change{Revision: 1}, State{Revision: 1}}}
	return h
}

// Head is the newest state.
func (h *History) Head() State { return h.entries[len(h.entries)-1].state }

// Append records the next revision.
func (h *History) Append(change Change) error {
	if head := h.Head().Revision; change.Revision != head+1 {
		return NoSilentLoss.Broken("the primary went from revision %d to %d", head, change.Revision)
	}
	h.apply(change)
	return nil
}

func (h *History) apply(change Change) {
	hash := h.Head().Hash
	for _, row := range change.Rows {
		hash -= h.hashes[row.Key]
		delete(h.hashes, row.Key)
		if row.Version != 0 {
			h.hashes[row.Key] = row.hash()
			hash += h.hashes[row.Key]
		}
	}
	h.entries = append(h.entries, entry{change, State{change.Revision, len(h.hashes), hash}})
}

// Fork returns a history that equals this one up to the revision, and then skips revisions without a change.
func (h *History) Fork(revision, skipped int64) *History {
	fork := NewHistory()
	fork.users = slices.Clone(h.users)
	for _, e := range h.entries[1:] {
		if e.Revision <= revision {
			fork.apply(e.Change)
		}
	}
	if skipped > 0 {
		fork.apply(Change{Revision: revision + skipped})
	}
	return fork
}

// SetUsers records the names of all users after a change.
func (h *History) SetUsers(names []string) {
	h.users = append(h.users, slices.Sorted(slices.Values(names)))
}

// Users returns the sorted names of the current users.
func (h *History) Users() []string { return slices.Clone(h.users[len(h.users)-1]) }

func (h *History) at(revision int64) (entry, bool) {
	i, found := slices.BinarySearchFunc(h.entries, revision, func(e entry, r int64) int { return cmp.Compare(e.Revision, r) })
	if !found {
		return entry{}, false
	}
	return h.entries[i], true
}

func (s State) String() string {
	return fmt.Sprintf("revision %d with %d keys and hash %x", s.Revision, s.Keys, s.Hash)
}
