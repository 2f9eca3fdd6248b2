//go:build linux

// Command bench measures Kvorum beside etcd and other builds, and writes the tables of the manual. It runs in the directory e2e:
//
//	go run ./bench COMMAND [FLAG...]
//
// docs/internals/benchmarking.md describes the commands, and how to add a row.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"kvorum.io/e2e/bench/compare"
	"kvorum.io/e2e/bench/environment"
	"kvorum.io/e2e/bench/fairness"
	"kvorum.io/e2e/bench/large"
	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/bench/operator"
	"kvorum.io/e2e/bench/registry"
	"kvorum.io/e2e/bench/report"
	"kvorum.io/e2e/bench/undo"
	"kvorum.io/e2e/bench/usage"
)

type command struct {
	name, summary string
	rounds        int
	declare       measure.Command
}

var commands = []command{
	{"compare", "throughput, latency, CPU, memory and startup in several setups", 3, compare.Parts},
	{"workloads", "single workloads on clusters that already run, given as NAME=ENDPOINTS...", 3, compare.Workloads},
	{"operations", "puts during a snapshot, a leadership transfer, a compaction and a failover", 1, compare.Operations},
	{"environment", "slow networks, slow disks and a small container", 1, environment.Command},
	{"jitter", "whether the leader stays while the delays of disks and links vary", 1, environment.Jitter},
	{"large", "a database of millions of objects", 1, large.Command},
	{"registry", "three members as a service registry", 1, registry.Command},
	{"operator", "one operator with hundreds of clusters on thousands of simulated nodes", 1, operator.Command},
	{"floods", "what one client's flood does to a quiet client", 1, fairness.Floods},
	{"cost", "the cost of puts and gets beside that of -old, in many short turns", 9, fairness.Cost},
	{"lone", "what fair shares cost a lone client", 9, fairness.Lone},
	{"undo", "kvorum undo of a large deleted prefix, with a heap of 128 MiB", 1, undo.Command},
	{"namespace", "kvorum undo of 1,000 Kubernetes objects from a backup of 100,000", 1, undo.NamespaceCommand},
	{"usage", "usage by prefix, and puts with and without a quota", 1, usage.Command},
}

// options are the flags of all commands.
type options struct {
	server, native, old, oldNative, flags, peers, out string
	alone, trial                                      bool
	rounds                                            int
	scale                                             float64
}

func defaults() options {
	return options{server: "../store/server/target/kvorum/bin/kvorum", peers: cmp.Or(os.Getenv("PEERS_BIN"), "harness/peers/bin"), out: "../target/bench", scale: 1}
}

// declare has the flags that the command manual takes too.
func (o *options) declare(flags *flag.FlagSet) {
	flags.StringVar(&o.server, "server", o.server, "Kvorum's program; an empty value leaves it out")
	flags.StringVar(&o.native, "native", o.native, "the native executable, to measure it too")
	flags.StringVar(&o.peers, "peers", o.peers, "the directory of etcd and its tools")
	flags.StringVar(&o.out, "out", o.out, "the directory for the table, all figures as JSON, and charts")
	flags.BoolVar(&o.trial, "trial", o.trial, "only see that it runs, with tiny sizes and short waits")
}

func (o options) servers() []measure.Server {
	flags := strings.Fields(o.flags)
	all := []measure.Server{{Name: report.Etcd, Program: filepath.Join(o.peers, "etcd")}, {Name: report.Old, Program: o.old}, {Name: report.OldNative, Program: o.oldNative},
		{Name: report.Kvorum, Program: o.server, Flags: flags}, {Name: report.Native, Program: o.native, Flags: flags}}
	return slices.DeleteFunc(all, func(s measure.Server) bool { return s.Program == "" || o.alone && s.IsEtcd() })
}

// parse returns the benchmark of a command line, and sets the options from it. Like the package flag, it exits if a flag is wrong.
func (o *options) parse(arguments []string) (func(*measure.Session), error) {
	i := slices.IndexFunc(commands, func(c command) bool { return len(arguments) > 0 && c.name == arguments[0] })
	if i < 0 {
		help := "choose a command, and add -h to see its flags:"
		for _, c := range append(commands, command{name: "manual", summary: "measures and rewrites the tables of the manual"}) {
			help += fmt.Sprintf("\n  %-11s %s", c.name, c.summary)
		}
		return nil, errors.New(help)
	}
	flags := flag.NewFlagSet(arguments[0], flag.ExitOnError)
	o.declare(flags)
	flags.StringVar(&o.old, "old", "", "another build of Kvorum, to measure it too")
	flags.StringVar(&o.oldNative, "old-native", "", "another native executable, to measure it beside -native")
	flags.BoolVar(&o.alone, "alone", o.alone, "leave etcd out")
	flags.StringVar(&o.flags, "flags", "", "further flags for -server and -native, separated by spaces")
	flags.IntVar(&o.rounds, "rounds", commands[i].rounds, "the number of turns of each server")
	flags.Float64Var(&o.scale, "scale", o.scale, "multiplies the number of requests of compare and workloads, and the objects of operator")
	benchmark := commands[i].declare(flags)
	_ = flags.Parse(arguments[1:])
	if flags.NArg() > 0 && arguments[0] != "workloads" {
		return nil, fmt.Errorf("%s takes only flags, and %q is none", arguments[0], flags.Arg(0))
	}
	if o.rounds < 1 || o.scale <= 0 || len(o.servers()) == 0 {
		return nil, errors.New("-rounds and -scale must be above 0, and at least one server must be left")
	}
	return benchmark, nil
}

func main() {
	ctx, stop := signal.NotifyContext(untilOutputCloses(context.Background()), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := dispatch(ctx, os.Args[1:])
	if err != nil && ctx.Err() != nil {
		// The other errors only follow from the signal.
		err = context.Cause(ctx)
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func dispatch(ctx context.Context, arguments []string) error {
	if len(arguments) == 3 && arguments[0] == fairness.FloodCommand {
		return fairness.Flood(ctx, arguments[1], arguments[2])
	}
	if len(arguments) == 2 && arguments[0] == compare.NoStoreCommand {
		return compare.ServeNoStore(ctx, arguments[1])
	}
	if len(arguments) > 0 && arguments[0] == "manual" {
		return writeManual(ctx, arguments[1:])
	}
	o := defaults()
	benchmark, err := o.parse(arguments)
	if err != nil {
		return err
	}
	s := o.run(ctx, benchmark, arguments)
	for _, missed := range append(s.Missed, s.Results.Regressions()...) {
		s.Failures = append(s.Failures, errors.New(missed))
	}
	return errors.Join(s.Failures...)
}

// run prints and saves the results, also those of a benchmark that has failed.
func (o options) run(ctx context.Context, benchmark func(*measure.Session), arguments []string) *measure.Session {
	s := &measure.Session{Ctx: ctx, Servers: o.servers(), Peers: o.peers, Rounds: o.rounds, Scale: o.scale, Trial: o.trial}
	if err := s.Try(func() {
		measure.Check(os.MkdirAll(o.out, 0o755))
		s.Work = measure.Must(os.MkdirTemp("", "bench-"))
		s.Defer(func() { os.RemoveAll(s.Work) })
		benchmark(s)
	}); err != nil {
		s.Failures = append(s.Failures, err)
	}
	if len(s.Results.Rows) == 0 {
		return s
	}
	host := machine()
	table := fmt.Sprintf("`bench %s` on %s\n\n%s", strings.Join(arguments, " "), host, s.Results.Table())
	fmt.Println(table)
	figures, err := json.MarshalIndent(map[string]any{
		"command": arguments, "machine": host, "versions": versions(s.Servers), "whole": len(s.Failures) == 0, "trial": o.trial, "results": s.Results}, "", " ")
	for name, content := range map[string]string{
		"table.md": table, "results.json": string(figures), "ratios.svg": s.Results.RatiosChart(""), "curves.svg": s.Results.CurvesChart(),
	} {
		err = errors.Join(err, os.WriteFile(filepath.Join(o.out, name), []byte(content), 0o644))
	}
	if err != nil {
		s.Failures = append(s.Failures, err)
	}
	return s
}

func machine() string {
	cpus, _ := os.ReadFile("/proc/cpuinfo")
	memory, _ := os.ReadFile("/proc/meminfo")
	kernel, _ := os.ReadFile("/proc/sys/kernel/osrelease")
	model := runtime.GOARCH
	if match := regexp.MustCompile(`model name\s*: (.*)`).FindSubmatch(cpus); match != nil {
		model = string(match[1])
	}
	return fmt.Sprintf("%d cores of %s with %.0f GiB of memory and Linux %s",
		runtime.NumCPU(), model, measure.NumberAfter(string(memory), "MemTotal:")/(1<<20), strings.TrimSpace(string(kernel)))
}

func versions(servers []measure.Server) map[string]string {
	found := map[string]string{}
	for _, server := range servers {
		output, _ := exec.Command(server.Program, "--version").Output()
		found[server.Name] = string(output)
	}
	return found
}
