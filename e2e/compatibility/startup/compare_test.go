// Package startup gives etcd and Kvorum the same files, flags and probes, and compares whether they start and what they then are.
//
//	go test ./compatibility/startup -server PATH/kvorum -peers DIR [-results FILE]
//
// The short form, which every run of CI has, adds -short -skip ^TestLong.
package startup

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

var (
	server  = flag.String("server", "", "the kvorum program")
	peers   = flag.String("peers", "", "the directory with etcd, etcdctl and etcdutl")
	results = flag.String("results", "", "a file for the table of all inputs, with the result on both servers")
)

// An input is something that a user gives to a server before the first request.
type input struct {
	name string
	// short puts the input into the short form, which CI runs.
	short bool
	// try gives the input to one server, and describes the result on one line. The line has no port or path, because those differ.
	try func(*trial) string
	// differs is set if Kvorum's result is another one on purpose.
	differs *difference
}

// A difference is a deliberate departure from etcd.
type difference struct {
	// result is what try returns for Kvorum.
	result string
	// documented is a phrase of the row in docs/compatibility.md that gives the reason.
	documented string
	// cause is a phrase of Kvorum's output. It is required if Kvorum refuses the input.
	cause string
}

// compare gives each input to both servers. An input is a subtest, so -run selects it.
func compare(t *testing.T, inputs []input) {
	if *server == "" || *peers == "" {
		t.Fatal("-server and -peers are required")
	}
	for _, in := range inputs {
		if testing.Short() && !in.short {
			continue
		}
		t.Run(in.name, func(t *testing.T) {
			t.Parallel()
			expected, _ := run(t, filepath.Join(*peers, "etcd"), in.try)
			actual, output := run(t, *server, in.try)
			record(t, expected, actual)
			if problem := in.check(expected, actual, output); problem != "" {
				t.Errorf("%s\n  etcd:   %s\n  Kvorum: %s\nKvorum's output ends with:\n%s", problem, expected, actual, tail(output))
			}
		})
	}
}

func run(t *testing.T, program string, try func(*trial) string) (result, output string) {
	tr := newTrial(t, program)
	defer tr.killAll()
	result = try(tr)
	return result, tr.output()
}

func (in input) check(expected, actual, output string) string {
	d := in.differs
	switch {
	case d == nil && expected == actual:
		return ""
	case d == nil:
		return "The servers differ."
	case expected == actual:
		return "The servers agree, so the documented difference is out of date."
	case actual != d.result:
		return fmt.Sprintf("Kvorum's result should be %q.", d.result)
	case actual == refuses && d.cause == "", !strings.Contains(output, d.cause):
		return fmt.Sprintf("Kvorum does not name the cause %q.", d.cause)
	}
	manual, err := os.ReadFile("../../../docs/compatibility.md")
	if err != nil || d.documented == "" || !strings.Contains(string(manual), d.documented) {
		return fmt.Sprintf("docs/compatibility.md does not give the reason %q (%v).", d.documented, err)
	}
	return ""
}

var table struct {
	sync.Mutex
	rows []string
}

// record adds a row to the table of -results.
func record(t *testing.T, etcd, kvorum string) {
	if etcd == kvorum {
		kvorum = "the same"
	}
	table.Lock()
	defer table.Unlock()
	table.rows = append(table.rows, fmt.Sprintf("| %s | %s | %s |\n", strings.ReplaceAll(strings.TrimPrefix(strings.TrimPrefix(t.Name(), "Test"), "Long"), "_", " "), etcd, kvorum))
}

func TestMain(m *testing.M) {
	code := m.Run()
	if *results != "" {
		slices.Sort(table.rows)
		if err := os.WriteFile(*results, []byte("| Input | etcd | Kvorum |\n|---|---|---|\n"+strings.Join(table.rows, "")), 0o644); err != nil {
			fmt.Println("cannot write the table of results:", err)
			code = 1
		}
	}
	os.Exit(code)
}
