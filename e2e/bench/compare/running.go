package compare

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"kvorum.io/e2e/bench/measure"
)

// Workloads is the command that runs single workloads on clusters that were started by other means.
func Workloads(flags *flag.FlagSet) func(*measure.Session) {
	var all []string
	for _, w := range workloads {
		all = append(all, w.name)
	}
	names := measure.Choice(flags, "only", "the workloads", all, strings.Fields(
		"put1 put100 range-lin range-ser range-1000 txn-mixed stm lease-keepalive lease-grant watch-fanout watch-latency watch-prefix load1m count1m page1m"))
	list := flags.Bool("list", false, "only describe the workloads")
	tlsDir := flags.String("tls", "", "use mTLS with the files that e2e/cluster takes from TLS=DIR")
	return func(s *measure.Session) {
		if *list {
			for _, w := range workloads {
				fmt.Printf("%-16s %s\n", w.name, w.label)
			}
			return
		}
		measure.Require(flags.NArg() > 0, "name at least one cluster after the flags, as NAME=HOST:PORT,HOST:PORT")
		s.Servers = nil
		var targets []*measure.Target
		for _, argument := range flags.Args() {
			name, endpoints, ok := strings.Cut(argument, "=")
			measure.Require(ok, "%q is not NAME=ENDPOINTS", argument)
			urls := strings.Split(endpoints, ",")
			for i, url := range urls {
				if *tlsDir != "" && !strings.Contains(url, "://") {
					urls[i] = "https://" + url
				}
			}
			pids := listeners(urls)
			if len(pids) == 0 {
				fmt.Fprintf(os.Stderr, "bench: no process of this machine listens on %s, so its CPU and memory are not measured\n", endpoints)
			}
			targets = append(targets, &measure.Target{Session: s, Server: measure.Server{Name: name}, URLs: urls, Pids: func() []int { return pids }})
			targets[len(targets)-1].UseTLS(*tlsDir)
		}
		for _, name := range *names {
			// The keys of load1m are new only once.
			for round := 0; round < s.Rounds && (round == 0 || name != "load1m"); round++ {
				for _, t := range measure.InTurn(targets, round) {
					if err := s.Try(func() { noteAll(t, named(name)) }); err != nil {
						s.Failures = append(s.Failures, err)
						measure.Check(s.Ctx.Err())
					}
				}
			}
		}
	}
}

func noteAll(t *measure.Target, w workload) {
	run := w.runWarm
	if w.name == "load1m" {
		run = w.run
	}
	s := run(t, t.Scaled(w.count))
	t.Note(w.name+": throughput, /s", s.Rate())
	for _, percent := range []float64{50, 90, 99, 99.9} {
		t.Note(fmt.Sprintf("%s: p%g, ms", w.name, percent), s.Millis[percent])
	}
	t.Note(w.name+": failed", float64(s.Failed))
	t.Note(w.name+": CPU for each, µs", s.cpuMicros())
	t.Note(w.name+": resident memory, MiB", s.ResidentMiB)
	t.Note(w.name+": peak resident memory, MiB", s.PeakMiB)
	t.Note(w.name+": threads", s.Threads)
	t.Note(w.name+": written, MiB", s.WrittenMiB)
	t.Note(w.name+": CPU of the load generator, s", s.LoadSeconds)
	t.Note(w.name+": CPU of other processes, s", max(0, s.MachineSeconds-s.CPUSeconds-s.LoadSeconds))
	// With authentication, only root may ask for the status.
	if status, err := t.Connect(t.URLs[0]).Status(t.Limited(10*time.Second), t.URLs[0]); err == nil {
		t.Note(w.name+": database, MiB", float64(status.DbSize)/(1<<20))
		t.Note(w.name+": database in use, MiB", float64(status.DbSizeInUse)/(1<<20))
	}
}

// listeners finds the processes of this machine that listen on the ports of the URLs.
func listeners(urls []string) (pids []int) {
	ipv4, _ := os.ReadFile("/proc/self/net/tcp")
	ipv6, _ := os.ReadFile("/proc/self/net/tcp6")
	sockets := listeningSockets(string(ipv4)+string(ipv6), urls)
	descriptors, _ := filepath.Glob("/proc/[0-9]*/fd/*")
	for _, descriptor := range descriptors {
		if link, _ := os.Readlink(descriptor); slices.Contains(sockets, link) {
			pids = append(pids, int(measure.NumberAfter(strings.ReplaceAll(descriptor, "/", " "), "proc")))
		}
	}
	return slices.Compact(pids)
}

func listeningSockets(table string, urls []string) (sockets []string) {
	const listening = "0A"
	for _, url := range urls {
		port, _ := strconv.Atoi(strings.TrimSuffix(url[strings.LastIndex(url, ":")+1:], "/"))
		for line := range strings.Lines(table) {
			if fields := strings.Fields(line); len(fields) > 9 && fields[3] == listening && strings.HasSuffix(fields[1], fmt.Sprintf(":%04X", port)) {
				sockets = append(sockets, "socket:["+fields[9]+"]")
			}
		}
	}
	return sockets
}
