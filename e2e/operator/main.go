// Command operator runs Kvorum on a real Kubernetes (e2e/k8s) and does to it what users and machines do.
//
//	operator [-nodes N] [-short] [-scenarios NAME,…] [-keep] [-as-is]
//
// It builds what is missing (binaries, images), starts a cluster of its own, runs the scenarios, and takes the cluster down, also after a signal. The last line is
// "N passed, N failed". A failure prints statuses and the ends of the logs; everything else is in K8S_BIN/failed/SCENARIO. Needs root, except for -nodes 0.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// world is what scenarios share.
type world struct {
	*kube
	root   string // of the repository
	images string // folder of the image archives
	short  bool
}

// scenario is one promise, shown.
type scenario struct {
	name  string
	nodes int // how many it needs at least
	run   func(*world) error
}

// note prints a figure or a fact of the running scenario.
func note(format string, args ...any) { fmt.Printf("    "+format+"\n", args...) }

func main() {
	nodes := flag.Int("nodes", 3, "nodes of the cluster; scenarios that need more are left out")
	short := flag.Bool("short", false, "run the scenarios of CI, with released Kubernetes programs and images of the distributions that are already built")
	only := flag.String("scenarios", "", "comma-separated names; default: all that the nodes allow, or those of -short")
	keep := flag.Bool("keep", false, "leave the cluster up at the end; a cluster that is up is used")
	asIs := flag.Bool("as-is", false, "use the cluster that is up as it is: build and load nothing, and leave it up")
	flag.Parse()
	if err := run(untilStopped(), *nodes, *short, *only, *keep || *asIs, *asIs); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

// untilStopped ends at a signal, and when the parent process ends: `go run` does not pass SIGTERM on.
func untilStopped() context.Context {
	ctx, stop := context.WithCancel(context.Background())
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	parent := os.Getppid()
	go func() {
		for len(signals) == 0 && os.Getppid() == parent {
			time.Sleep(200 * time.Millisecond)
		}
		stop()
	}()
	return ctx
}

func run(ctx context.Context, nodes int, short bool, only string, keep, asIs bool) error {
	w, err := newWorld(nodes, short)
	if err != nil {
		return err
	}
	stages, err := plan(nodes, short, only)
	if err != nil {
		return err
	}
	if err := w.checkMachine(); err != nil {
		return err
	}
	chosen := slices.Concat(slices.Concat(stages...)...)
	if !keep {
		os.Setenv("K8S_OWNER", strconv.Itoa(os.Getpid()))
	}
	down := func() {
		if !keep {
			_ = w.script("down.sh") // It prints its own errors.
		}
	}
	if asIs {
		err = w.connect()
	} else {
		err = w.up(ctx, chosen)
	}
	if err != nil {
		down()
		return err
	}
	r := &results{world: w}
	r.runAll(ctx, stages)
	down()
	return r.summary(chosen)
}

// plan returns the stages of the run: those of the short run, or else one lane of the chosen scenarios.
func plan(nodes int, short bool, only string) ([]stage, error) {
	if short && nodes == 0 {
		return nil, errors.New("-short needs a node: use -nodes 1")
	}
	if short && only == "" {
		return shortRun(), nil
	}
	var chosen lane
	names := strings.Split(only, ",")
	for _, s := range scenarios {
		if only != "" && slices.Contains(names, s.name) || only == "" && s.nodes <= nodes && !isNative(s) {
			chosen = append(chosen, s)
		}
	}
	if only != "" && len(chosen) != len(names) {
		return nil, fmt.Errorf("no such scenario among %s", only)
	}
	if i := slices.IndexFunc(chosen, func(s scenario) bool { return isRolling(s) || isNative(s) }); short && i >= 0 {
		return nil, fmt.Errorf("the scenario %s needs images that -short does not build: run it without -short", chosen[i].name)
	}
	return []stage{{chosen}}, nil
}
