// Package disasters takes a primary, a standby and their backups through seeded sequences of disasters under client load. docs/testing.md
// describes it.
//
//	go test ./reliability/disasters -v -timeout 0 -server PROGRAM -peers DIR [-old PROGRAM] [-seed N] [-disasters N] [-steps LIFECYCLES]
package disasters

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
)

var (
	server    = flag.String("server", "", "the kvorum program")
	peers     = flag.String("peers", "", "the directory with etcd, etcdctl and etcdutl")
	old       = flag.String("old", "", "kvorum of the last release; without it, no upgrade is drawn")
	firstSeed = flag.Uint64("seed", 1, "the seed of the first lifecycle; each further one takes the next number")
	disasters = flag.Int("disasters", 2*stepsPerLifecycle, "the number of steps to draw")
	fixed     = flag.String("steps", "", "lifecycles to run instead of drawn ones, separated by spaces, such as etcd/3/1/auth,compact,reseed+kill-both")
	logs      = flag.String("logs", "", "the directory in which failed lifecycles keep their logs and data; default: the temporary directory")
)

func TestDisasters(t *testing.T) {
	if *server == "" || *peers == "" {
		t.Fatal("-server and -peers are required")
	}
	counts := &tally{counts: map[string]int{}}
	t.Cleanup(func() { t.Log(counts) })
	for _, l := range chosenLifecycles(t) {
		t.Run(fmt.Sprint("seed-", l.seed), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, l, counts)
			w.live()
		})
	}
}

func chosenLifecycles(t *testing.T) (lifecycles []lifecycle) {
	if *fixed == "" {
		return drawAll(*firstSeed, *disasters, *old != "")
	}
	for i, text := range strings.Fields(*fixed) {
		l, err := parse(*firstSeed+uint64(i), text)
		if err != nil {
			t.Fatal(err)
		}
		if l.has(upgrade) && *old == "" {
			t.Fatal("the step upgrade needs -old")
		}
		lifecycles = append(lifecycles, l)
	}
	return lifecycles
}

func drawAll(seed uint64, steps int, withUpgrade bool) (lifecycles []lifecycle) {
	for ; steps > 0; seed, steps = seed+1, steps-stepsPerLifecycle {
		l := draw(seed, withUpgrade)
		l.steps = l.steps[:min(steps, stepsPerLifecycle)]
		lifecycles = append(lifecycles, l)
	}
	return lifecycles
}

// workDirectory is removed unless the lifecycle fails.
func workDirectory(t *testing.T, l lifecycle) string {
	dir, err := os.MkdirTemp(*logs, fmt.Sprintf("disasters-%d-", l.seed))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("The logs and data are in %s. Repeat with: -seed %d -steps %v", dir, l.seed, l)
		} else if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// A tally counts the steps, checks and outcomes of all lifecycles.
type tally struct {
	mutex  sync.Mutex
	counts map[string]int
}

func (t *tally) add(name string) { t.addMany(name, 1) }

func (t *tally) addMany(name string, count int) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.counts[name] += count
}

func (t *tally) String() string {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	text := "counts:"
	for _, name := range slices.Sorted(maps.Keys(t.counts)) {
		text += fmt.Sprintf("\n%7d %s", t.counts[name], name)
	}
	return text
}
