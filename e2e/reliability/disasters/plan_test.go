package disasters

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// A disaster is one type of step. Its name is KIND or KIND:VARIANT.
type disaster struct {
	name   string
	weight int
	run    func(*world)
	// interruptions lists what can strike in the middle of it.
	interruptions []string
}

const (
	killSource  = "kill-source"
	killStandby = "kill-standby"
	killBoth    = "kill-both"
	killCommand = "kill-command"
	disconnect  = "disconnect"

	upgrade    = "upgrade"
	hugeDelete = "delete-prefix:huge"
	fillQuota  = "fill-quota"
	fullReseed = "reseed:full"

	stepsPerLifecycle = 10
)

func catalog() []disaster {
	servers := []string{killSource, killStandby, killBoth, disconnect}
	all := append([]string{killCommand, killCommand}, servers...)
	command := []string{killCommand}
	return []disaster{
		{"kill:source", 4, func(w *world) { w.must(w.primary.crash(w.victims(w.primary))) }, nil},
		{"kill:standby", 4, func(w *world) { w.must(w.standby.crash(w.victims(w.standby))) }, nil},
		{"partition:link", 4, (*world).partitionLink, servers},
		{"partition:members", 4, (*world).partitionMembers, nil},
		{"partition:long", 1, (*world).partitionUntilStalled, nil},
		{"replace-member:source", 3, func(w *world) { w.replaceMember(w.primary) }, servers},
		{"replace-member:standby", 3, func(w *world) { w.replaceMember(w.standby) }, servers},
		{"wipe:source", 3, (*world).wipeSource, servers},
		{"wipe:standby", 2, (*world).wipeStandby, servers},
		{"wipe:member", 2, (*world).wipeMember, nil},
		{"roll-back:source", 4, (*world).rollBackSource, servers},
		{"roll-back:standby", 2, (*world).rollBackStandby, servers},
		{"compact", 7, func(w *world) { w.interrupted(w.compact) }, servers},
		{"delete-prefix", 4, func(w *world) { w.deletePrefix(20_000) }, servers},
		{hugeDelete, 1, func(w *world) { w.deletePrefix(400_000) }, nil},
		{fillQuota, 4, (*world).fillQuota, servers},
		{"change-users", 7, func(w *world) { w.interrupted(w.changeUsers) }, servers},
		{"back-up:source", 3, func(w *world) { w.backUpUnderLoad(w.kvorumSite()) }, all},
		{"back-up:standby", 4, func(w *world) { w.backUpUnderLoad(w.standby) }, all},
		{"restore:id", 2, func(w *world) { w.restoreDrawn(w.restoreID) }, command},
		{"restore:revision", 3, func(w *world) { w.restoreDrawn(w.restoreRevision) }, command},
		{"restore:time", 3, func(w *world) { w.restoreDrawn(w.restoreTime) }, command},
		{"restore:source", 3, (*world).restoreSource, servers},
		{"reseed", 5, (*world).reseed, servers},
		{fullReseed, 2, (*world).reseedNearQuota, servers},
		{"reseed:source-lost", 3, (*world).loseSourceInReseed, nil},
		{"promote:planned", 4, (*world).promotePlanned, servers},
		{"promote:straggler", 2, (*world).promoteWithStraggler, nil},
		{"promote:forced", 3, (*world).promoteForced, []string{killStandby, killCommand}},
		{"fail-back", 5, (*world).failBack, servers},
		{upgrade, 0, (*world).upgrade, nil},
	}
}

func find(name string) (disaster, bool) {
	for _, d := range catalog() {
		if d.name == name {
			return d, true
		}
	}
	return disaster{}, false
}

// A step is written as NAME or NAME+INTERRUPTION.
type step struct{ name, interruption string }

func (s step) String() string { return strings.TrimSuffix(s.name+"+"+s.interruption, "+") }

// A lifecycle is a source, a standby, and what happens to them.
type lifecycle struct {
	seed                          uint64
	etcd, auth                    bool
	sourceMembers, standbyMembers int
	steps                         []step
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func draw(seed uint64, withUpgrade bool) lifecycle {
	random := rand.New(rand.NewPCG(seed, 0))
	l := lifecycle{seed: seed, etcd: seed%2 == 1, auth: pick(random, false, true),
		sourceMembers: pick(random, 1, 1, 1, 1, 3), standbyMembers: pick(random, 1, 1, 1, 1, 3)}
	// The upgrade comes first, because the last release does not survive the other steps.
	if random.IntN(4) == 0 && withUpgrade {
		l.steps = []step{{name: upgrade}}
	}
	var urn []disaster
	for _, d := range catalog() {
		urn = append(urn, slices.Repeat([]disaster{d}, d.weight)...)
	}
	for len(l.steps) < stepsPerLifecycle {
		d := pick(random, urn...)
		s := step{name: d.name}
		if d.interruptions != nil && random.IntN(2) == 0 {
			s.interruption = pick(random, d.interruptions...)
		}
		l.steps = append(l.steps, s)
		// The huge prefix needs a quota that takes too long to fill.
		if l.has(hugeDelete) && (l.has(fillQuota) || l.has(fullReseed)) {
			l.steps = l.steps[:len(l.steps)-1]
		}
	}
	return l
}

func (l lifecycle) has(name string) bool {
	return slices.ContainsFunc(l.steps, func(s step) bool { return s.name == name })
}

func (l lifecycle) quotaBytes() int {
	if l.has(hugeDelete) {
		return 256 << 20
	}
	return 24 << 20
}

// String gives the form that parse reads, such as "etcd/3/1/auth,compact,reseed+kill-both".
func (l lifecycle) String() string {
	source, access := "kvorum", "open"
	if l.etcd {
		source = "etcd"
	}
	if l.auth {
		access = "auth"
	}
	text := fmt.Sprintf("%s/%d/%d/%s", source, l.sourceMembers, l.standbyMembers, access)
	for _, s := range l.steps {
		text += "," + s.String()
	}
	return text
}

func parse(seed uint64, text string) (lifecycle, error) {
	words := strings.Split(text, ",")
	l := lifecycle{seed: seed}
	var source, access string
	_, err := fmt.Sscan(strings.ReplaceAll(words[0], "/", " "), &source, &l.sourceMembers, &l.standbyMembers, &access)
	l.etcd, l.auth = source == "etcd", access == "auth"
	if err != nil || l.String() != words[0] || min(l.sourceMembers, l.standbyMembers) < 1 {
		return l, fmt.Errorf("%q does not describe the clusters; write etcd/3/1/auth or kvorum/1/3/open", words[0])
	}
	for _, word := range words[1:] {
		name, interruption, _ := strings.Cut(word, "+")
		if d, found := find(name); !found || interruption != "" && !slices.Contains(d.interruptions, interruption) {
			return l, fmt.Errorf("there is no step %q; see the catalog in plan_test.go", word)
		}
		l.steps = append(l.steps, step{name, interruption})
	}
	return l, nil
}

func TestPlanOfASeedIsRepeatedByItsText(t *testing.T) {
	for seed := range uint64(100) {
		text := draw(seed, true).String()
		if parsed, err := parse(seed, text); err != nil || !reflect.DeepEqual(parsed, draw(seed, true)) {
			t.Errorf("%s was read as %v: %v", text, parsed, err)
		}
	}
}

func TestPlanWithAMistakeIsRefused(t *testing.T) {
	for _, text := range []string{"compact", "etc/1/1/open", "etcd/0/1/open", "etcd/1/1/open,flood", "etcd/1/1/open,compact+kill-command"} {
		if _, err := parse(1, text); err == nil {
			t.Errorf("%s was accepted", text)
		}
	}
}

func TestPlanOfTheLongRunHasEveryDisaster(t *testing.T) {
	lifecycles := drawAll(1, 300, true)
	for _, d := range catalog() {
		if !slices.ContainsFunc(lifecycles, func(l lifecycle) bool { return l.has(d.name) }) {
			t.Errorf("%s is never drawn", d.name)
		}
	}
}
