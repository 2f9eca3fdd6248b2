package disasters

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/reliability/disasters/ledger"
)

const (
	// waitLimit only ends a wait that hangs. It is far above what an overloaded machine needs.
	waitLimit    = 3 * time.Minute
	requestLimit = 30 * time.Second
	pollTime     = 100 * time.Millisecond
)

// A world runs one lifecycle. Only the test's goroutine may use it.
type world struct {
	lifecycle
	t       *testing.T
	dir     string
	counts  *tally
	program string // the release of Kvorum that is installed
	names   int

	// These belong to the current step.
	title        string
	random       *rand.Rand
	interruption string

	sites            []*site
	primary, standby *site
	front            *local.Switch // the clients' load balancer
	clients          *clients
	recorder         *recorder
	histories        []*ledger.History
	// floor is the newest revision that the standby was seen to have, or 0 before its first copy.
	floor int64
	// compacted is the revision of the primary's last compaction.
	compacted int64
}

func newWorld(t *testing.T, l lifecycle, counts *tally) *world {
	w := &world{lifecycle: l, t: t, dir: workDirectory(t, l), counts: counts, program: *server, title: "the setup"}
	if l.has(upgrade) {
		w.program = *old
	}
	w.must(os.WriteFile(w.passwordFile(), []byte(root), 0o600))
	w.front = w.newSwitch(local.AnyPort)
	return w
}

func (w *world) live() {
	w.log("%v", w.lifecycle)
	w.primary = w.newSite("source", w.etcd, w.sourceMembers)
	w.foundPrimary()
	w.newStandby(w.standbyMembers)
	w.settle()
	for i, s := range w.steps {
		w.title, w.interruption = fmt.Sprintf("step %d (%v)", i+1, s), s.interruption
		w.random = rand.New(rand.NewPCG(w.seed, uint64(i+1)))
		w.log("%s", w.title)
		settles := w.chance()
		d, _ := find(s.name)
		d.run(w)
		// Otherwise the next disaster strikes while the clusters recover from this one.
		if settles {
			w.settle()
		}
		w.counts.add("step: " + s.name)
		w.counts.add("steps in total")
	}
	w.title = "the final checks"
	w.settle()
	w.awaitSessions()
	w.stopClients()
	w.counts.add("lifecycles without a violation")
}

// foundPrimary starts the primary on empty disks.
func (w *world) foundPrimary() {
	w.must(w.primary.start(w.primary.nodes...))
	w.record(ledger.NewHistory())
	w.createRoot()
	w.startClients(shortLeases)
}

// newStandby replaces the standby with an empty one.
func (w *world) newStandby(members int) {
	if w.standby != nil {
		w.standby.retire()
	}
	w.standby, w.floor = w.newSite("standby", false, members), 0
	w.giveSource(w.standby)
	w.mendLink()
	w.must(w.standby.start(w.standby.nodes...))
}

func (w *world) giveSource(s *site) {
	s.sourceFlags = append(w.login("--standby-"), "--standby-of", s.link.URL, "--standby-compare-interval=10s")
}

func (w *world) cutLink()  { w.standby.link.LeadTo() }
func (w *world) mendLink() { w.standby.link.LeadTo(w.primary.urls()...) }

// kvorumSite is the primary, or the standby if the primary is etcd.
func (w *world) kvorumSite() *site {
	if w.primary.etcd {
		return w.standby
	}
	return w.primary
}

func (w *world) passwordFile() string { return filepath.Join(w.dir, "password") }

// login gives the flags with this prefix that log in as root.
func (w *world) login(prefix string) []string {
	if !w.auth {
		return nil
	}
	return []string{prefix + "user", root, prefix + "password-file", w.passwordFile()}
}

func (w *world) unique(name string) string {
	w.names++
	return fmt.Sprint(name, "-", w.names)
}

func (w *world) chance() bool { return w.random.IntN(2) == 0 }

// below draws from [0, n). It takes one random number whatever n is, so that timing does not change the later draws.
func (w *world) below(n int64) int64 { return int64(w.random.Float64() * float64(n)) }

func (w *world) log(format string, args ...any) {
	w.t.Helper()
	w.t.Logf("%s seed %d: %s", time.Now().UTC().Format("15:04:05.000"), w.seed, fmt.Sprintf(format, args...))
}

// outcome records which of several legal results occurred.
func (w *world) outcome(what string) {
	w.t.Helper()
	w.log("  %s", what)
	w.counts.add("outcome: " + what)
}

func (w *world) must(err error) {
	if err != nil {
		w.t.Helper()
		w.log("%s failed: %v", w.title, err)
		w.t.FailNow()
	}
}

// check counts a verdict, and ends the lifecycle if it is a violation.
func (w *world) check(name string, verdict error) {
	w.t.Helper()
	w.counts.add("check: " + name)
	if verdict != nil {
		w.must(fmt.Errorf("%s: %w", name, verdict))
	}
}

// require is check for a plain condition.
func (w *world) require(p ledger.Promise, name string, holds bool, evidence any) {
	w.t.Helper()
	var verdict error
	if !holds {
		verdict = p.Broken("found %+v", evidence)
	}
	w.check(name, verdict)
}

// await repeats an attempt until it succeeds. The promise is broken if it never does, or if a member exits by itself.
func (w *world) await(p ledger.Promise, what string, attempt func(context.Context) error) {
	w.t.Helper()
	for began := time.Now(); ; time.Sleep(pollTime + min(time.Since(began)/20, time.Second)) {
		ctx, cancel := context.WithTimeout(w.t.Context(), requestLimit)
		err := attempt(ctx)
		cancel()
		if err == nil {
			if waited := time.Since(began); waited > requestLimit/2 {
				w.log("  waited %v for %s", waited.Round(time.Second), what)
			}
			return
		}
		for _, s := range w.sites {
			if exit := s.unexpectedExit(); exit != nil {
				w.must(p.Broken("%v", exit))
			}
		}
		if time.Since(began) > waitLimit {
			w.must(p.Broken("waited %v for %s: %v", waitLimit, what, err))
		}
	}
}

// retry is await for an ordinary request.
func (w *world) retry(what string, request func(context.Context) error) {
	w.t.Helper()
	w.await(ledger.NoSilentLoss, what, request)
}

// read is retry for a request with a result.
func read[T any](w *world, request func(context.Context) (T, error)) (result T) {
	w.t.Helper()
	w.retry(fmt.Sprintf("a response (%T)", result), func(ctx context.Context) (err error) {
		result, err = request(ctx)
		return err
	})
	return result
}

// until turns a condition into the result of an attempt.
func until(done bool, current any) error {
	if done {
		return nil
	}
	return fmt.Errorf("it is still %+v", current)
}
