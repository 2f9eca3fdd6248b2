// Command planted shows that the histories suite finds bugs: it plants known bugs, one at a time, into a scratch copy of the built server, and the suite has to
// find each. The copy is deleted afterwards.
//
//	planted -server PROGRAM [-source DIR] [-only WORDS] [-seed N]
//
// The source has to be that of the built server. It needs what histories needs.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"kvorum.io/e2e/harness/suite"
)

const (
	// Each bug is found within this many faults.
	faults, window = 50, 5
	outputShown    = 3000
)

type place struct {
	dist   string // of the built server: bin and lib
	source string // the repository's folder store
	suite  string // the built program histories
	dir    string // for scratch copies
	seed   int64
}

func main() {
	server := flag.String("server", "", "built server, .../bin/kvorum")
	source := flag.String("source", "../store", "folder of the server's source")
	only := flag.String("only", "", "only bugs whose names contain this")
	seed := flag.Int64("seed", 1, "of the faults")
	flag.Parse()
	if *server == "" {
		flag.Usage()
		os.Exit(2)
	}
	failed, err := try(*server, *source, *only, *seed)
	if err != nil {
		fmt.Fprintln(os.Stderr, "planted:", err)
	}
	if err != nil || failed > 0 {
		os.Exit(1)
	}
}

func try(server, source, only string, seed int64) (failed int, err error) {
	p := place{source: source, seed: seed}
	if p.dir, err = os.MkdirTemp("", "planted-"); err != nil {
		return 0, err
	}
	defer os.RemoveAll(p.dir)
	if p.dist, err = filepath.Abs(filepath.Join(filepath.Dir(server), "..")); err != nil {
		return 0, err
	}
	p.suite = filepath.Join(p.dir, "histories")
	if err := run("go", "build", "-o", p.suite, "kvorum.io/e2e/reliability/histories"); err != nil {
		return 0, err
	}
	passed := 0
	for _, b := range bugs {
		if !strings.Contains(b.name, only) {
			continue
		}
		begin := time.Now()
		if err := p.convict(b); err != nil {
			failed++
			fmt.Printf("FAIL %s: %v\n", b.name, err)
			continue
		}
		passed++
		fmt.Printf("ok   %s (%.0f s)\n", b.name, time.Since(begin).Seconds())
	}
	fmt.Printf("%d passed, %d failed\n", passed, failed)
	if passed+failed == 0 {
		return 0, errors.New("no bug has such a name")
	}
	return failed, nil
}

func run(name string, args ...string) error {
	return suite.ErrorOf(suite.Output(exec.Command(name, args...)))
}

// convict requires the suite to fail and to report a violation.
func (p place) convict(b bug) error {
	copied := filepath.Join(p.dir, "copy")
	defer os.RemoveAll(copied)
	if err := p.plant(b, copied); err != nil {
		return err
	}
	args := []string{"-server", filepath.Join(copied, "bin", "kvorum"), "-dir", filepath.Join(copied, "run"), "-seed", strconv.FormatInt(p.seed, 10),
		"-faults", strconv.Itoa(faults), "-window", strconv.Itoa(window)}
	out, err := exec.Command(p.suite, append(args, b.run...)...).CombinedOutput()
	if err == nil {
		return fmt.Errorf("nothing was found: %s", out)
	}
	if !slices.ContainsFunc(b.told, func(text string) bool { return strings.Contains(string(out), text) }) {
		return fmt.Errorf("something else was found, %w: %s", err, out[:min(len(out), outputShown)])
	}
	return nil
}

// applyTo returns the text of the bug's file with its edits.
func (b bug) applyTo(sources string) (string, error) {
	source, err := os.ReadFile(filepath.Join(sources, b.file))
	if err != nil {
		return "", err
	}
	text := string(source)
	for _, e := range b.edits {
		if n := strings.Count(text, e.old); n != 1 {
			return "", fmt.Errorf("the source has changed: %q is there %d times", e.old, n)
		}
		text = strings.Replace(text, e.old, e.new, 1)
	}
	return text, nil
}

// plant makes a copy of the built server in which one class has the bug.
func (p place) plant(b bug, copied string) error {
	text, err := b.applyTo(p.source)
	if err != nil {
		return err
	}
	if err := run("cp", "-a", p.dist, copied); err != nil {
		return err
	}
	lib := filepath.Join(copied, "lib")
	if err := os.Remove(filepath.Join(lib, "kvorum.aot")); err != nil && !os.IsNotExist(err) {
		return err // it knows the classes as they were
	}
	module, _, _ := strings.Cut(b.file, "/")
	jars, err := filepath.Glob(filepath.Join(lib, "lib", "main", "io.kvorum.kvorum-"+module+"-*.jar"))
	if err != nil || len(jars) != 1 {
		return fmt.Errorf("the server has %d jars of %s", len(jars), module)
	}
	home, err := os.ReadFile(filepath.Join(lib, "kvorum.jdk"))
	if err != nil {
		return err
	}
	tool := func(name string) string { return filepath.Join(strings.TrimSpace(string(home)), "bin", name) }
	changed, classes := filepath.Join(copied, filepath.Base(b.file)), filepath.Join(copied, "classes")
	if err := os.WriteFile(changed, []byte(text), 0o644); err != nil {
		return err
	}
	if err := run(tool("javac"), "-nowarn", "-proc:none", "-implicit:none", "-d", classes, "-cp", filepath.Join(lib, "lib", "main", "*"), changed); err != nil {
		return err
	}
	return run(tool("jar"), "--update", "--file", jars[0], "-C", classes, ".")
}
