// Package tenants tests that the bugs of one application do not harm another one. The user buggy
// runs them against three small members, while the user shop works from the same IP address.
// A second test has a neighbour that misuses the service registry.
//
//	go test ./reliability/tenants -v -timeout 0 -server PROGRAM -old PROGRAM [-seed N] [-pairs all] [-only a,b+c]
//	go test ./reliability/tenants -v -timeout 0 -run '^$' -bench . -benchtime 3x -server PROGRAM
package tenants

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

var (
	server = flag.String("server", "", "the server's executable")
	old    = flag.String("old", "", "the executable of the last release")
	flags  = flag.String("flags", "", "further flags of the members, separated by spaces")
	heap   = flag.String("heap", "128m", "the heap size of each member, which most limits follow")
	logs   = flag.String("logs", "", "where the clusters of a failed run are kept (default: the temporary directory)")
	seed   = flag.Uint64("seed", 1, "chooses the pairs, the order, and the member that buggy calls")
	pairs  = flag.String("pairs", "3", "how many pairs of bugs the test runs, or all")
	only   = flag.String("only", "", "the scenarios to run, such as history,leases+watchers")
	reach  = flag.Duration("reach", 2*time.Minute, "the time in which a bug must reach its limit")
	child  = flag.String("child", "", "internal: be the faulty application, as BUG@URL,URL,...")
)

func TestMain(m *testing.M) {
	flag.Parse()
	if *child == "" {
		os.Exit(m.Run())
	}
	name, endpoints, _ := strings.Cut(*child, "@")
	if err := runApplication(name, strings.Split(endpoints, ",")); err != nil {
		fmt.Fprintf(os.Stderr, "the application with the bug %s failed: %v\n", name, err)
		os.Exit(1)
	}
}

func TestAFaultyApplicationDoesNotHarmAnother(t *testing.T) {
	scenarios, err := plan(*only, *pairs, *seed)
	must(t, err, "choose the scenarios")
	t.Logf("seed %d, %d scenarios", *seed, len(scenarios))
	var c *cluster
	for _, s := range scenarios {
		// One failure must not cause those of the following scenarios.
		if c == nil || !c.reusable {
			if c != nil {
				c.KillAll()
			}
			// With five times the default share, buggy causes more load and reaches its limits sooner.
			c = startCluster(t, "--fair-share-percent=50")
		}
		t.Run(s.name, func(t *testing.T) { s.run(t, c) })
	}
}

// scenario is one bug or several, in the order in which they start.
type scenario struct {
	name string
	bugs []bug
	// target counts the members from the leader, which is 0.
	target int
}

func (s scenario) run(t *testing.T, c *cluster) {
	c.reusable = false
	defer c.checkRunning(t)
	members, err := c.fromLeader(s.target)
	must(t, err, "find the leader")
	t.Logf("buggy calls %s (leader: %t)", members[0].Name, s.target == 0)
	shop := startShop(t, c)
	defer shop.report(t)

	applications := launch(t, s.bugs, members, 0)
	for _, a := range applications {
		began := time.Now()
		must(t, a.begin(), "start the bug")
		_ = await(*reach, func() error {
			if err = a.reachedLimit(shop.holdings()); shop.harmed() {
				return nil // The scenario has failed already.
			}
			return err
		})
		if err != nil {
			t.Errorf("limit of %s: %v", a.bug.name, err)
		} else {
			t.Logf("%s took %s to take full effect", a.bug.name, time.Since(began).Round(pollPause))
		}
	}
	shop.visitBytes.Store(largeValueBytes)
	shop.awaitRounds(2)
	shop.visitBytes.Store(0)
	for _, a := range applications {
		must(t, a.stop(), "stop the bug")
		t.Logf("%s: %s", a.bug.name, a.progress.Load())
	}

	must(t, c.cleanUp(t.Context(), shop.awaitWatches), "clean up after buggy")
	for _, m := range members {
		must(t, await(settleLimit, func() error {
			return within(t.Context(), func(ctx context.Context) error { return visit(ctx, m, "buggy", largeValueBytes, func(write) {}) })
		}), "work as buggy again on "+m.Name)
	}
	shop.finish(t)
	c.reusable = true
}

// plan returns the named scenarios, or else every bug alone and some pairs in a random order.
func plan(only, pairs string, seed uint64) ([]scenario, error) {
	names := strings.Split(only, ",")
	if only == "" {
		var err error
		if names, err = draw(pairs, rand.New(rand.NewPCG(seed, 0))); err != nil {
			return nil, err
		}
	}
	var scenarios []scenario
	for _, name := range names {
		s, parts := scenario{name: name}, strings.Split(name, "+")
		// The target depends only on the seed and the bugs, so that -only repeats a scenario.
		sum := seed
		var known []string
		for i, b := range allBugs() {
			known = append(known, b.name)
			if slices.Contains(parts, b.name) {
				s.bugs = append(s.bugs, b)
				sum += uint64(i)
			}
		}
		if len(s.bugs) != len(parts) {
			return nil, fmt.Errorf("%q has an unknown or repeated bug; choose from %s", name, strings.Join(known, ", "))
		}
		s.target = int(sum % memberCount)
		scenarios = append(scenarios, s)
	}
	return scenarios, nil
}

func draw(pairs string, random *rand.Rand) ([]string, error) {
	var alone, paired []string
	for _, b := range allBugs() {
		for _, earlier := range alone {
			paired = append(paired, earlier+"+"+b.name)
		}
		alone = append(alone, b.name)
	}
	for _, names := range [][]string{alone, paired} {
		random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	}
	if pairs != "all" {
		count, err := strconv.Atoi(pairs)
		if err != nil || count < 0 || count > len(paired) {
			return nil, fmt.Errorf("-pairs must be all, or a number from 0 to %d", len(paired))
		}
		paired = paired[:count]
	}
	return append(alone, paired...), nil
}

const (
	pollPause   = 100 * time.Millisecond
	settleLimit = 15 * time.Second
	// callLimit only ends a hang. It is longer than the server's own request timeout.
	callLimit = 15 * time.Second
)

func must(t testing.TB, err error, action string) {
	t.Helper()
	if err != nil {
		t.Fatalf("cannot %s: %v", action, err)
	}
}

// await polls a check until it passes, and otherwise returns its last error.
func await(limit time.Duration, check func() error) error {
	for end := time.Now().Add(limit); ; time.Sleep(pollPause) {
		if err := check(); err == nil || time.Now().After(end) {
			return err
		}
	}
}

func within(ctx context.Context, call func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	return call(ctx)
}

func require(holds bool, otherwise string) error {
	if !holds {
		return errors.New(otherwise)
	}
	return nil
}
