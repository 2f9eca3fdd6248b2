package tenants

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

const (
	retryPause    = 100 * time.Millisecond
	errorKindsMax = 32
)

// application is a child process that runs one bug:
//
//  1. It connects, and from then on prints its progress as lines of JSON.
//  2. It starts the bug when it reads a byte from its standard input.
//  3. It exits at the end of its input, which closes all that it has leaked.
type application struct {
	bug      bug
	input    io.Writer
	stop     func() error
	progress atomic.Pointer[progress]
}

type progress struct {
	Steps  int64
	Errors []string
}

func (p *progress) String() string {
	return strings.Join(append([]string{fmt.Sprint(p.Steps, " steps")}, p.Errors...), "\n  ")
}

// launch starts a process for each bug, and waits until all have connected.
func launch(t testing.TB, bugs []bug, members []*local.Member, niceness int) (all []*application) {
	self, err := os.Executable()
	must(t, err, "find the test's executable")
	var endpoints []string
	for _, m := range members {
		endpoints = append(endpoints, m.Client)
	}
	for _, b := range bugs {
		command := exec.CommandContext(t.Context(), "nice", "-n", fmt.Sprint(niceness), self, "-child", b.name+"@"+strings.Join(endpoints, ","))
		command.Stderr = os.Stderr
		input, err := command.StdinPipe()
		must(t, err, "open a pipe")
		output, err := command.StdoutPipe()
		must(t, err, "open a pipe")
		must(t, command.Start(), "start "+b.name)
		a := &application{bug: b, input: input, stop: sync.OnceValue(func() error {
			defer time.AfterFunc(time.Minute, func() { _ = command.Process.Kill() }).Stop()
			return cmp.Or(input.Close(), command.Wait())
		})}
		t.Cleanup(func() { _ = a.stop() })
		lines := json.NewDecoder(output)
		next := func() error {
			var p progress
			err := lines.Decode(&p)
			if err == nil {
				a.progress.Store(&p)
			}
			return err
		}
		must(t, next(), "connect "+b.name)
		go func() {
			for next() == nil {
			}
		}()
		all = append(all, a)
	}
	return all
}

func (a *application) begin() error { return suite.ErrorOf(a.input.Write([]byte{'\n'})) }

// holding is a row of top that says how much of a resource a client or a prefix holds.
type holding struct {
	Resource string
	Client   struct{ User, Address string }
	Prefix   []byte
	Held     int64 `json:",string"`
	Limit    int64 `json:",string"`
	Refused  int64 `json:",string"`
}

func (h holding) owner() string { return cmp.Or(string(h.Prefix), h.Client.User, h.Client.Address) }

func (h holding) String() string {
	return fmt.Sprintf("{%s: %d of %d %s, %d refused}", h.owner(), h.Held, h.Limit, h.Resource, h.Refused)
}

// reachedLimit says what is missing to prove that the bug has had its full effect.
func (a *application) reachedLimit(holdings []holding) error {
	b, p := a.bug, a.progress.Load()
	if p.Steps < b.stepsMin {
		return fmt.Errorf("buggy made only %d of %d steps", p.Steps, b.stepsMin)
	}
	if b.refusal != "" && !slices.ContainsFunc(p.Errors, regexp.MustCompile(b.refusal).MatchString) {
		return fmt.Errorf("buggy got no error that matches `%s`", b.refusal)
	}
	if b.resource == "" {
		return nil
	}
	owner := cmp.Or(b.owner, "buggy")
	holdings = slices.DeleteFunc(holdings, func(h holding) bool { return !slices.Contains(strings.Split(b.resource, "|"), h.Resource) })
	if !slices.ContainsFunc(holdings, func(h holding) bool { return h.owner() == owner && b.shown(h) }) {
		return fmt.Errorf("top does not show that %s uses up %s; it shows %v", owner, b.resource, holdings)
	}
	return nil
}

// runApplication is the main function of the child process.
func runApplication(name string, endpoints []string) error {
	scenarios, err := plan(name, "", 0)
	if err != nil {
		return err
	}
	b, ctx := scenarios[0].bugs[0], context.Background()
	if !b.allMembers {
		endpoints = endpoints[:1]
	}
	clients := make([]*client, b.connections)
	for i := range clients {
		if clients[i], err = b.open(ctx, endpoints[i%len(endpoints)]); err != nil {
			return err
		}
	}
	var steps atomic.Int64
	var failures errorCounts
	go func() {
		for out := json.NewEncoder(os.Stdout); out.Encode(progress{steps.Load(), failures.list()}) == nil; {
			time.Sleep(pollPause)
		}
	}()
	if _, err := os.Stdin.Read(make([]byte, 1)); err != nil {
		return err
	}
	for i := range b.workers {
		w := &worker{client: clients[i%len(clients)], ctx: ctx, endpoint: endpoints[0]}
		go func() {
			for b.stepsMax == 0 || steps.Load() < b.stepsMax {
				if err := b.step(w); err != nil {
					failures.add(err)
					time.Sleep(retryPause)
				} else {
					w.steps++
					steps.Add(1)
				}
			}
		}()
	}
	return suite.ErrorOf(io.Copy(io.Discard, os.Stdin))
}

func (b bug) open(ctx context.Context, endpoint string) (*client, error) {
	if b.anonymous {
		return dial(endpoint)
	}
	// A window that grows would move unread responses from the member into this process.
	c, err := connect(ctx, endpoint, "buggy", grpc.WithStaticStreamWindowSize(64<<10), grpc.WithStaticConnWindowSize(16<<20))
	if err != nil {
		return nil, err
	}
	return c, within(ctx, func(ctx context.Context) error { return c.get(ctx, smallKey, 0) })
}

// errorCounts groups errors that differ only in their digits. It is safe for concurrent use.
type errorCounts struct {
	mutex sync.Mutex
	kinds []errorKind
}

type errorKind struct {
	withoutDigits, example string
	count                  int
}

func (e *errorCounts) add(err error) {
	text := strings.Join(strings.FieldsFunc(err.Error(), func(r rune) bool { return '0' <= r && r <= '9' }), "")
	e.mutex.Lock()
	defer e.mutex.Unlock()
	if i := slices.IndexFunc(e.kinds, func(k errorKind) bool { return k.withoutDigits == text }); i >= 0 {
		e.kinds[i].count++
	} else if len(e.kinds) < errorKindsMax {
		e.kinds = append(e.kinds, errorKind{text, err.Error(), 1})
	}
}

func (e *errorCounts) list() (lines []string) {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	for _, k := range e.kinds {
		lines = append(lines, fmt.Sprintf("%d times: %s", k.count, k.example))
	}
	return lines
}
