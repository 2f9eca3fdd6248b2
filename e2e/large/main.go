//go:build linux

// Command large measures a large database of objects that resemble those of Kubernetes.
//
//	large -server PATH/kvorum [-etcd DIR] [-objects 2000000] [-memory-mib 4096] [-steps a,b]
//	large -server PATH/kvorum -replace
//	large -server PATH/kvorum -objects 1000000 -repair
//
// It prints one column for each server, and fails if a result is wrong. It needs Linux, and root for -memory-mib.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// limit bounds the whole run.
const limit = 3 * time.Hour

type options struct {
	objects   int
	memoryMiB int64
	steps     []string
	replace   bool
	repair    bool
}

func (o options) members() int {
	if o.replace || o.repair {
		return 3
	}
	return 1
}

// A server is one column of the results.
type server struct {
	name    string
	program string
	// tools is the directory of etcdctl and etcdutl, and is empty for Kvorum.
	tools string
}

func main() {
	var o options
	kvorum := flag.String("server", "", "the program kvorum")
	etcd := flag.String("etcd", "", "a directory with etcd, etcdctl and etcdutl, to measure them too")
	old := flag.String("old", "", "another build of kvorum, to measure it too")
	names := flag.String("steps", strings.Join(stepNames(), ","), "the steps after the load")
	flag.IntVar(&o.objects, "objects", 2_000_000, "the number of objects, of 2 KiB each")
	flag.Int64Var(&o.memoryMiB, "memory-mib", 0, "limits the memory of the servers and commands together, including the page cache")
	flag.BoolVar(&o.replace, "replace", false, "instead of the steps, replace one of three members under 2 MiB/s of writes")
	flag.BoolVar(&o.repair, "repair", false, "instead of the steps, let one of three members repair a damaged record")
	flag.Parse()
	o.steps = strings.Split(*names, ",")
	unknown := slices.ContainsFunc(o.steps, func(name string) bool { return !slices.Contains(stepNames(), name) })
	if *kvorum == "" || o.objects < namespaces || unknown {
		fmt.Fprintf(os.Stderr, "large: it takes -server, at least %d -objects, and -steps from %v\n", namespaces, stepNames())
		os.Exit(2)
	}
	var servers []server
	if *etcd != "" {
		servers = append(servers, server{"etcd", filepath.Join(*etcd, "etcd"), *etcd})
	}
	if *old != "" {
		servers = append(servers, server{"old", *old, ""})
	}
	if err := measure(append(servers, server{"kvorum", *kvorum, ""}), o); err != nil {
		fmt.Fprintln(os.Stderr, "large:", err)
		os.Exit(1)
	}
}

// measure loads all servers, and then lets them take turns for each step.
func measure(servers []server, o options) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	dir, err := os.MkdirTemp("", "large")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := checkSpace(dir, servers, o); err != nil {
		return err
	}
	group, err := newCgroup(o.memoryMiB)
	if err != nil {
		return err
	}
	defer group.remove()
	var runs []*run
	for _, s := range servers {
		r, err := start(ctx, s, filepath.Join(dir, s.name), o, group)
		if r != nil {
			defer r.close()
		}
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		runs = append(runs, r)
	}
	for _, s := range selectedSteps(o) {
		for _, r := range runs {
			if err := s.run(r); err != nil {
				return fmt.Errorf("%s, step %s: %w\n%s", r.name, s.name, err, r.cluster.Members[0].Tail())
			}
		}
		printFigures(runs)
	}
	return nil
}

// checkSpace allows for one copy of each database beside a backup and its restore, or beside the other members. etcd's files are twice as large.
func checkSpace(dir string, servers []server, o options) error {
	var copies, largest uint64
	for _, s := range servers {
		factor := uint64(1)
		if s.tools != "" {
			factor = 2
		}
		copies, largest = copies+factor, max(largest, factor)
	}
	if o.members() > 1 {
		copies *= 3
	} else {
		copies += 2 * largest
	}
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		return err
	}
	if need, free := copies*uint64(o.objects)*valueBytes*9/8, stat.Bavail*uint64(stat.Bsize); free < need {
		return fmt.Errorf("%s has %d GB free, and this run needs %d GB; lower -objects, or set TMPDIR", dir, free/1e9, need/1e9)
	}
	return nil
}

// printFigures prints what the last step has measured, with the ratio to the first server.
func printFigures(runs []*run) {
	for i, first := range runs[0].figures {
		fmt.Printf("%-52s", first.name)
		for _, r := range runs {
			fmt.Printf(" %s %9.2f", r.name, r.figures[i].value)
			if r != runs[0] && first.value > 0 {
				fmt.Printf(" (%.2f)", r.figures[i].value/first.value)
			}
		}
		fmt.Println()
	}
	for _, r := range runs {
		r.figures = nil
	}
}
