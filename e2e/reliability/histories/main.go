// Command histories checks the store's consistency: many clients record their responses while members crash, pause, lose power and are cut off, disks and clocks fail,
// members are replaced and history is compacted, several of these at a time. Then it checks the recorded history.
//
//	histories -server PROGRAM [-old PROGRAM] [-members N] [-faults N] [-seed N] [-duration TIME] [-clients N] [-kinds NAME,...] [-points NAME,...] [-dir DIR]
//	histories -server PROGRAM -damage [-kinds NAME,...] ...        only damages files, several at a time, and counts each as a fault
//	histories -server PROGRAM -mistakes [-kinds NAME,...] ...        only makes administrators' mistakes with directories, and undoes them
//	histories -server PROGRAM -degraded [-kinds NAME,...] ...        only slows disks, narrows links and drops connections, and requires progress meanwhile
//	histories -server PROGRAM -snapshots ...        only restores volume snapshots of different times on three members, and undoes that
//	histories -server PROGRAM -stale ...        must find violations: serializable reads are recorded as linearizable
//	histories -check FILE        checks again the history that a run has left
//
// A supervisor restarts each member that exits, as the kubelet does. An exit that no fault explains still fails the run.
//
// The faults are spread over consecutive clusters, each with a seed of its own, so that histories stay short. A seed gives the same faults again, though
// not the same moments. On a violation it prints the part of the history that shows it, and exits with 1; the history, the members' logs and their data stay. It needs
// root and gcc: network, disks and processes are in namespaces of its own.
package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"kvorum.io/e2e/reliability/histories/history"
)

const (
	// How long a key may outlive its lease on a machine that is busy.
	grace = 5 * time.Second
	// How long a healthy member of a healthy majority may acknowledge no write.
	stallLimit = 10 * time.Second
	// The number of violations that are printed. Later ones follow from the first.
	toldMost = 5
	// The fail points that every member reaches while clients write.
	defaultPoints = "raft.log.before-write,raft.log.before-sync,raft.log.after-sync,raft.log.before-roll,raft.log.after-roll,raft.node.before-checkpoint,mvcc.seal.before-force,mvcc.manifest.before-rename,mvcc.manifest.after-dir-sync"
)

type settings struct {
	server, old, dir                 string
	members, faults, window, clients int
	seed                             int64
	duration                         time.Duration
	kinds                            []kind
	points                           []string
	stale, damageOnly, mistakes      bool
	degraded, snapshots              bool
	wantedKinds                      []string
}

func main() {
	var s settings
	flag.StringVar(&s.server, "server", "", "server program that takes etcd's flags")
	flag.StringVar(&s.old, "old", "", "an older program that some of the members run")
	flag.StringVar(&s.dir, "dir", "", "where members keep data and logs (default: a temporary directory, removed when all is well)")
	flag.IntVar(&s.members, "members", 3, "of the cluster")
	flag.IntVar(&s.faults, "faults", 50, "how many, besides the disks that hang; each kind comes once before one comes again")
	flag.IntVar(&s.window, "window", 50, "most faults of one cluster; the next ones come to a new one, with the next seed")
	flag.IntVar(&s.clients, "clients", 8, "that read and write")
	flag.Int64Var(&s.seed, "seed", time.Now().UnixNano(), "of faults and calls")
	flag.DurationVar(&s.duration, "duration", 0, "after which no other cluster begins, whatever faults are left (default: no limit)")
	flag.BoolVar(&s.stale, "stale", false, "read locally what is written down as linearizable, to see that the checks notice")
	flag.BoolVar(&s.damageOnly, "damage", false, "inject only damage to files, and count each damaged file as a fault")
	flag.BoolVar(&s.mistakes, "mistakes", false, "make only administrators' mistakes with directories, and count one fault for each member that they hit")
	flag.BoolVar(&s.degraded, "degraded", false, "inject only slow disks, narrow links and silent drops, each until the cluster has made progress in spite of it")
	flag.BoolVar(&s.snapshots, "snapshots", false, "only restore volume snapshots that were taken at different times, and undo that; needs three members of one version")
	kinds := flag.String("kinds", "", "comma-separated kinds of faults, as a run tells them (default: all)")
	points := flag.String("points", defaultPoints, "comma-separated names of fail points")
	check := flag.String("check", "", "file of a history to check, instead of a run")
	flag.Parse()
	s.points = strings.Split(*points, ",")
	if *check != "" {
		h, err := read(*check)
		if err != nil {
			fail(err)
		}
		os.Exit(judge(h))
	}
	wanted := strings.FieldsFunc(*kinds, func(r rune) bool { return r == ',' })
	if s.damageOnly || s.mistakes {
		s.wantedKinds, wanted = wanted, []string{string(damaged)}
	}
	s.kinds = possible(s.members, wanted)
	if s.old != "" { // An older release can neither repair itself nor help its peers.
		s.kinds = slices.DeleteFunc(s.kinds, func(k kind) bool { return k == damaged })
	}
	if s.degraded {
		s.kinds = slices.DeleteFunc(s.kinds, func(k kind) bool { return !slices.Contains(degradations, k) })
	}
	if s.server == "" || s.members < 1 || s.clients < 1 || s.faults < 0 || s.window < 1 || len(s.kinds) == 0 || s.damageOnly && s.mistakes ||
		s.snapshots && (s.members != 3 || s.old != "" || s.damageOnly || s.mistakes || s.degraded) {
		flag.Usage()
		os.Exit(2)
	}
	if os.Getenv(insideVariable) == "" {
		os.Exit(windows(s))
	}
	os.Exit(run(s))
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, "histories:", err)
	os.Exit(1)
}

func run(s settings) int {
	fmt.Println("seed", s.seed)
	var err error
	temporary := s.dir == ""
	if temporary {
		s.dir, err = os.MkdirTemp("", "histories-")
	} else {
		s.dir = filepath.Join(s.dir, fmt.Sprint(s.seed))
		err = os.MkdirAll(s.dir, 0o755)
	}
	if err == nil {
		s.dir, err = filepath.Abs(s.dir)
	}
	if err == nil {
		s.server, err = filepath.Abs(s.server)
	}
	if err == nil && s.old != "" {
		s.old, err = filepath.Abs(s.old)
	}
	if err == nil {
		err = os.Chdir(s.dir) // A JVM that crashes leaves its report there.
	}
	if err != nil {
		fail(err)
	}
	w, err := newWorld(s)
	if w != nil {
		defer w.stopAll()
	}
	if err == nil {
		err = w.live(s)
	}
	if w == nil {
		fail(err)
	}
	w.note(func(h *history.History) { h.Seed, h.Members = s.seed, s.members })
	told := w.tally()
	fmt.Printf("%.0f s, %s\n", w.now().Seconds(), &told)
	if err := report(told); err != nil {
		fail(err)
	}
	status := judge(&w.h)
	if err != nil {
		fmt.Println("the cluster did not get well:", err)
		status = 1
	}
	if status != 0 || !temporary {
		if err := write(&w.h, filepath.Join(s.dir, "history.json")); err != nil {
			fmt.Println(err)
			status = 1
		}
	}
	w.stopAll()
	if status != 0 {
		for _, m := range w.all() { // the disks end with this process
			if err := m.dirs.copyTo(directories{filepath.Join(s.dir, m.Name), w.separateWAL}); err != nil {
				fmt.Println(err)
			}
		}
		fmt.Printf("seed %d; history.json, the members' logs and their data are in %s\n", s.seed, s.dir)
		return status
	}
	if temporary {
		leave(s.dir)
	}
	return 0
}

// leave unmounts the disks in a directory and removes it.
func leave(dir string) {
	mounted, _ := filepath.Glob(filepath.Join(dir, disksFolder, "*"))
	for _, at := range append(mounted, filepath.Join(dir, disksFolder)) {
		_ = syscall.Unmount(at, 0)
	}
	os.RemoveAll(dir)
}

// judge prints the violations of a history and returns the exit code. A history without any successful call proves nothing.
func judge(h *history.History) int {
	begin := time.Now()
	found := history.Check(h, grace, stallLimit)
	for _, v := range found[:min(toldMost, len(found))] {
		fmt.Println("VIOLATION", v)
	}
	answered := 0
	for _, c := range h.Calls {
		if c.Outcome == history.Answered {
			answered++
		}
	}
	fmt.Printf("%d calls (%d answered), %d watches, %d leases, %d locks and offices checked in %.1f s: %d violations\n",
		len(h.Calls), answered, len(h.Watches), len(h.Leases), len(h.Tenures), time.Since(begin).Seconds(), len(found))
	if len(found) > 0 || answered == 0 {
		return 1
	}
	return 0
}
