// Command runner runs test suites side by side, as far as the machine has cores for them. It is called through e2e/ci and .ci/run.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

const usage = `Usage: e2e/ci [OPTION ...] [NAME ...]

Runs test suites, and builds what they need. NAME is a suite, a lane, "full" for every lane, or "all" for the long
versions of all end-to-end suites. Without a name it runs the end-to-end suites of every lane.

  --list               print the suites, their lanes, which need root, and what they prove
  --list-steps         print the steps of all suites
  --steps STEP,...     run single steps, by the names that the report has
  --long               run the long version of what is named
  --dry-run            print the seed and the steps that would run
  --skip NAME,...      exclude suites or lanes; any other suite that cannot run here fails the run
  --ci                 as .ci/run: always package the tree; without a name, run the tests of the changed paths
  --resume             continue the last "full" or "all" run, without the steps that it has passed
  --since COMMIT       test the changes since COMMIT (default: origin/main, or else the last release)
  --test-log FILE      check the output of a ./mvnw test that has passed, instead of running it
  --logs DIR           keep each step's log in DIR (default: a temporary folder, kept after a failure)
  --cores N            how many cores the steps may share (default: all; with "full", 1.5 times as many; with "all", one step runs at a time)
  --missing-packages   print the Debian packages that the suites need and this machine lacks, and run nothing

  KVORUM_BIN   the program under test, such as the native executable (default: the JVM build)
  PEERS_BIN    the folder for etcd and its tools (default: e2e/harness/peers/bin)
  K8S_BIN      the folder for Kubernetes and the images (default: below e2e/kubernetes/k8s/bin)
  SEED         the seed of the random suites (default: taken from the hash of the commit)
  REQUESTS     the length of the differential
`

// settings are the caller's choices.
type settings struct {
	names, excluded          []string
	long, ci, list, packages bool
	logs, program            string
	cores                    float64
	steps                    []string
	listSteps, dryRun        bool
	since, testLog           string
	journaled, resume        bool
	seed                     uint64
}

// choose selects what the caller has named, or else the tests of the changed paths.
func (s settings) choose(read func() (change, error)) (selection, error) {
	if len(s.names)+len(s.steps) > 0 {
		return newPlan(s).choose(s.names, s.excluded, s.steps...)
	}
	c, err := read()
	if err != nil {
		return selection{}, err
	}
	return newPlan(s).chooseForChange(c, s.excluded)
}

func parse(args []string) (settings, error) {
	var s settings
	flags := flag.NewFlagSet("e2e/ci", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.BoolVar(&s.list, "list", false, "")
	flags.BoolVar(&s.ci, "ci", false, "")
	flags.BoolVar(&s.packages, "missing-packages", false, "")
	flags.StringVar(&s.logs, "logs", "", "")
	flags.Float64Var(&s.cores, "cores", 0, "")
	flags.BoolVar(&s.long, "long", false, "")
	flags.BoolVar(&s.listSteps, "list-steps", false, "")
	flags.BoolVar(&s.dryRun, "dry-run", false, "")
	flags.StringVar(&s.since, "since", "", "")
	flags.StringVar(&s.testLog, "test-log", "", "")
	flags.BoolVar(&s.resume, "resume", false, "")
	for name, list := range map[string]*[]string{"skip": &s.excluded, "steps": &s.steps} {
		flags.Func(name, "", func(names string) error {
			*list = append(*list, strings.Split(names, ",")...)
			return nil
		})
	}
	// Options may follow names.
	for ; ; args = flags.Args()[1:] {
		if err := flags.Parse(args); err != nil {
			return s, err
		}
		if flags.NArg() == 0 {
			break
		}
		s.names = append(s.names, flags.Arg(0))
	}
	everything := slices.Contains(s.names, longRun)
	s.long = s.long || everything
	s.journaled = everything || slices.Contains(s.names, fullRun)
	if s.resume && !s.journaled {
		return s, errors.New(`--resume needs the name "full" or "all"`)
	}
	if i := slices.Index(s.names, fullRun); i >= 0 {
		// The report names a commit, so an older build must not be tested.
		s.names, s.ci = slices.Replace(s.names, i, i+1, fullLanes...), true
	}
	if everything || len(s.names)+len(s.steps) == 0 && (!s.ci || s.long) {
		s.names = append(s.names, endToEndLanes...)
		if s.ci {
			s.names = append(s.names, javaLanes...)
		}
	}
	if s.cores <= 0 && !s.long {
		s.cores = float64(runtime.NumCPU())
		if s.journaled {
			// Most steps wait for elections, leases or pods during half of their time.
			s.cores *= 1.5
		}
	}
	return s, nil
}

func main() {
	s, err := parse(os.Args[1:])
	if errors.Is(err, flag.ErrHelp) {
		if !s.packages {
			fmt.Print(usage)
		}
		return
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "e2e/ci: %v\n\n%s", err, usage)
		os.Exit(2)
	}
	status, err := run(s)
	if err != nil {
		fmt.Fprintln(os.Stderr, "e2e/ci:", err)
	}
	os.Exit(status)
}

// run returns the exit status: 1 if a suite failed or cannot run, 2 for a mistake of the caller's.
func run(s settings) (int, error) {
	root, err := resolvePaths(&s)
	if err != nil {
		return 2, err
	}
	switch {
	case s.packages && (s.list || s.listSteps || s.dryRun):
		return 0, nil
	case s.list:
		list(os.Stdout, newPlan(s))
		return 0, nil
	case s.listSteps:
		fmt.Println(strings.Join(newPlan(s).stepsOf(allLanes...), "\n"))
		return 0, nil
	}
	if s.seed, err = seedOf(root, os.Getenv("SEED")); err != nil {
		return 2, err
	}
	chosen, err := s.choose(func() (change, error) { return readChange(root, s.since, lastRelease) })
	if err != nil {
		return 2, err
	}
	progress, err := openJournal(root, s)
	if err == nil && s.resume {
		chosen, err = progress.remaining(newPlan(s), chosen)
	}
	if err != nil {
		return 2, err
	}
	if !s.packages {
		progress.print(os.Stdout)
		printChoice(os.Stdout, chosen, s.seed)
	}
	if s.dryRun {
		fmt.Println("steps:", strings.Join(slices.Sorted(maps.Keys(chosen.suitesOf)), ", "))
		return 0, nil
	}
	lacks := chosen.lacks(shellSucceeds)
	for _, l := range lacks {
		if !s.packages {
			fmt.Fprintf(os.Stderr, "e2e/ci: %s\n", l)
		} else if len(l.packages) > 0 {
			fmt.Println(strings.Join(l.packages, "\n"))
		}
	}
	if s.packages {
		return 0, nil
	}
	if len(lacks) > 0 {
		return 1, errors.New("nothing has run")
	}
	temporary := s.logs == ""
	if temporary {
		s.logs, err = os.MkdirTemp("", "kvorum-ci-")
	} else {
		err = os.MkdirAll(s.logs, 0o755)
	}
	if err != nil {
		return 2, err
	}
	env, err := newEnvironment(s, root)
	if err == nil && s.journaled && !s.resume {
		err = os.WriteFile(progress.file, nil, 0o644)
	}
	if err != nil {
		return 2, err
	}
	_, clean := headOf(root)
	if s.journaled && !clean {
		fmt.Fprintln(os.Stderr, "e2e/ci: no result is saved for --resume, because the tree differs from its commit; see git status")
	}
	if !runSelection(chosen, env, progress, os.Stdout) {
		if s.journaled && clean {
			fmt.Fprintln(os.Stderr, "e2e/ci: to continue, repeat the command with --resume; without it, the saved results are dropped")
		}
		return 1, errors.New("the logs are in " + s.logs)
	}
	if temporary {
		return 0, os.RemoveAll(s.logs)
	}
	return 0, nil
}

// resolvePaths makes the caller's paths absolute, moves to the directory e2e, and returns the root of the repository.
func resolvePaths(s *settings) (root string, err error) {
	for _, path := range []*string{&s.logs, &s.testLog} {
		if *path == "" {
			continue
		}
		if *path, err = filepath.Abs(*path); err != nil {
			return "", err
		}
	}
	if program := os.Getenv("KVORUM_BIN"); program != "" {
		if s.program, err = filepath.Abs(program); err == nil {
			s.program, err = filepath.EvalSymlinks(s.program)
		}
		if err != nil {
			return "", fmt.Errorf("KVORUM_BIN names no program: %w", err)
		}
	}
	if err := os.Chdir(os.Getenv("E2E_DIR")); err != nil {
		return "", fmt.Errorf("start the runner with e2e/ci, which sets E2E_DIR: %w", err)
	}
	return filepath.Dir(os.Getenv("E2E_DIR")), nil
}

func runSelection(chosen selection, env environment, progress journal, out io.Writer) bool {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	defer stop()
	begin := time.Now()
	tests := newPlan(env.settings).stepsOf(allLanes...)
	s := newSchedule(chosen.steps, env.cores)
	drive(ctx, s, func(ctx context.Context, j *job) outcome {
		work := filepath.Join(env.logs, j.name)
		if j.retried != nil {
			work += "-retry"
		}
		prepared, variables, err := env.prepare(j.step, work)
		if err != nil {
			return outcome{err: err.Error()}
		}
		o := execute(ctx, prepared, variables, work+".log")
		if o.err == "" {
			_ = os.RemoveAll(work)
		}
		if o.err == "" && env.journaled && slices.Contains(tests, j.name) {
			if err := progress.record(j.name); err != nil {
				fmt.Fprintf(os.Stderr, "e2e/ci: --resume will repeat %s, because its result cannot be saved: %v\n", j.name, err)
			}
		}
		return o
	}, out)
	green := report(out, s, chosen.excluded, time.Since(begin))
	progress.print(out)
	printChoice(out, chosen, env.seed)
	return green
}
