package main

import (
	"cmp"
	"fmt"
	"math/rand"
	"slices"
)

// The mistakes of administrators. A run counts one fault for each member that a mistake hits.
const (
	older     kind = "older directory"
	foreign   kind = "foreign directory"
	swapped   kind = "swapped directory"
	shared    kind = "shared directory"
	linked    kind = "linked directory"
	moved     kind = "moved directory"
	unmounted kind = "unmounted directory"
	forbidden kind = "unreadable directory"
)

var mistakeKinds = []kind{older, foreign, swapped, shared, linked, moved, unmounted, forbidden}

// reaction is what a mistake requires of a member.
type reaction string

const (
	refuses reaction = "refuses to start"
	// One directory of the only member is older, and the other may or may not have all that it lacks.
	replays reaction = "replays its WAL or refuses to start"
	// All data directories are older, so a member whose WAL does not reach back to its own may find no peer with a newer checkpoint.
	mayWait reaction = "starts or waits for a peer's checkpoint"
	serves  reaction = "starts"
	// The directories are empty or agree with each other, so no file reveals the mistake. Clients stay away, and the peers must take no harm.
	isolated     reaction = "harms nobody"
	exits        reaction = "exits"
	keepsFiles   reaction = "repairs nothing"
	excludesTwin reaction = "keeps a second process out"
)

// mistake is made with the directories of one member or of all.
type mistake struct {
	kind    kind
	target  target
	running bool
	// Whether it hits every member, and whether the cluster has only one.
	hitsAll, alone bool
}

func (m mistake) String() string {
	return fmt.Sprintf("%s (%s, running: %t)", m.kind, m.target, m.running)
}

func (m mistake) leavesNothing() bool { return m.kind == moved || m.kind == unmounted }

func (m mistake) reaction() reaction {
	switch {
	case m.running && (m.kind == shared || m.kind == linked):
		return excludesTwin
	case m.running && m.kind == forbidden:
		return keepsFiles
	case m.running:
		return exits
	case m.kind == linked:
		return serves
	case m.kind == older && m.alone:
		return replays
	case m.kind == older && m.hitsAll:
		return mayWait
	case m.kind == older:
		return serves
	case m.target == both && (m.kind == foreign || m.kind == swapped || m.leavesNothing()):
		return isolated
	}
	return refuses
}

// situation decides which mistakes can be made.
type situation struct {
	victims, members  int
	separate, running bool
}

func (s situation) admits(m mistake) bool {
	switch {
	case m.kind == swapped:
		return s.victims > 1
	case m.kind == shared:
		return s.running || s.victims < s.members // Somebody must be using the directory.
	case m.kind == older && m.target == walOnly:
		return s.running || s.victims == 1 // A cluster in which all WALs are older goes on without the writes that they lack.
	case m.kind == older:
		return s.running || m.target != both // Such a member has forgotten votes and entries, and cannot know it.
	case m.leavesNothing():
		return s.separate || m.target == both // A data directory that lacks only member/log is damaged.
	}
	return true
}

// mistakeDeck draws the kind that has occurred least often, and then its rarest variant, so that a short run has all kinds.
type mistakeDeck struct {
	rng      *rand.Rand
	wanted   []string // empty if all kinds are wanted
	kinds    map[kind]int
	variants map[mistake]int
}

func newMistakeDeck(rng *rand.Rand, wanted []string) *mistakeDeck {
	return &mistakeDeck{rng, wanted, map[kind]int{}, map[mistake]int{}}
}

// draw returns false if the situation admits none of the wanted kinds.
func (d *mistakeDeck) draw(s situation) (mistake, bool) {
	var all []mistake
	for _, k := range mistakeKinds {
		for _, t := range []target{dataOnly, walOnly, both} {
			if m := (mistake{k, t, s.running, s.victims == s.members, s.members == 1}); s.admits(m) && (len(d.wanted) == 0 || slices.Contains(d.wanted, string(k))) {
				all = append(all, m)
			}
		}
	}
	if len(all) == 0 {
		return mistake{}, false
	}
	d.rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	m := slices.MinFunc(all, func(a, b mistake) int {
		return cmp.Or(d.kinds[a.kind]-d.kinds[b.kind], d.variants[a]-d.variants[b])
	})
	d.kinds[m.kind]++
	d.variants[m]++
	return m, true
}
