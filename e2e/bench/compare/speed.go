package compare

import (
	"fmt"
	"slices"
	"strings"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/bench/registry"
	"kvorum.io/e2e/bench/report"
)

// speedRows are measured with etcd's benchmark, except for the last. Their turns are short, because the speed of a shared machine drifts within seconds.
var speedRows = []workload{
	{"put-50", "Put 2 KiB, 50 clients", 8000, toolPuts(50, objectBytes), nil},
	{"put-500", "Put 2 KiB, 500 clients", 15_000, toolPuts(500, objectBytes), nil},
	{"get-50", "Linearizable get, 50 clients", 15_000, toolRanges(50, objectKey(listPrefix, 0)), prepareList},
	{"put-1", "Put 2 KiB, 1 client", 700, toolPuts(1, objectBytes), nil},
	{"get-1", "Linearizable get, 1 client", 1500, toolRanges(1, objectKey(listPrefix, 0)), prepareList},
	{"put-large", "Put 100 KiB, 8 clients", 500, toolPuts(8, 100<<10), nil},
	{"list", "List 500 values of 2 KiB, 8 clients", 300, toolRanges(8, listPrefix+" --prefix"), prepareList},
	{"list-mixed", "List 500 values with large ones among them, 8 clients", 150, toolRanges(8, mixedPrefix+" --prefix"), prepareMixedList},
	{"connect-burst", "300 new connections at once", 1, connectionBursts, prepareList},
}

func speedRowNames() []string {
	names := []string{"first-puts", "connect-rsa"}
	for _, w := range speedRows {
		names = append(names, w.name)
	}
	return append(names, "connect-ecdsa", "registry")
}

// toolClients gives each connection of etcd's benchmark all members, among which it alternates.
func toolClients(clients int) string {
	return fmt.Sprintf("--clients=%d --conns=%d", clients, min(clients, 3))
}

func toolPuts(clients, size int) load {
	return tool(fmt.Sprintf("put %s --key-size=64 --val-size=%d --key-space-size=10000", toolClients(clients), size))
}

func toolRanges(clients int, keys string) load {
	return tool(strings.Join([]string{"range", keys, "--consistency=l", toolClients(clients)}, " "))
}

// speed measures single requests to three members with mTLS and no authentication, beside a server that stores nothing.
func speed(c comparison) {
	connect := named("connect")
	connect.count = 300
	chosen := func(row string) bool { return slices.Contains(*c.rows, row) }
	c.Scope("RSA certificates", func() {
		targets := c.speedTargets(c.Certificates(measure.RSA))
		if chosen("first-puts") {
			for _, t := range targets {
				s := named("put-2k-tool").runToIdle(t, c.Size(12_000))
				t.Note("The first 12,000 puts of a new cluster: throughput, /s", s.Rate())
				t.Note("The first 12,000 puts of a new cluster: CPU, µs", s.cpuMicros())
			}
		}
		if chosen("connect-rsa") {
			connect.label = "New connections, RSA 2048"
			c.inTurns(connect, targets)
		}
		for _, w := range speedRows {
			if chosen(w.name) {
				c.awaitCompilers(w, targets)
				c.inTurns(w, targets)
			}
		}
		for _, t := range targets {
			t.Note("After these workloads: anonymous memory, MiB", t.Usage().AnonymousMiB)
		}
	})
	if chosen("connect-ecdsa") {
		c.Scope("the operator's certificates", func() {
			connect.label = "New connections, ECDSA P-256"
			c.inTurns(connect, c.speedTargets(c.Certificates(measure.ECDSA)))
		})
	}
	// etcd cannot keep this many leases alive on a small machine.
	for _, server := range c.Servers {
		if chosen("registry") && !server.IsEtcd() {
			c.Scope(server.Name, func() {
				registry.NoteWatchDelay(c.Session, server, 100_000)
			})
		}
	}
}

func (c comparison) speedTargets(tlsDir string) (targets []*measure.Target) {
	for _, server := range c.Servers {
		targets = append(targets, c.StartCluster(server, 3, tlsDir, memberFlags...).Target)
	}
	return append(targets, c.startNoStore(tlsDir))
}

// awaitCompilers repeats a workload on each JVM until its JIT compilers take less than a tenth of the CPU time.
func (c comparison) awaitCompilers(w workload, targets []*measure.Target) {
	const turnsMax, warmShare = 10, 0.1
	for _, t := range targets {
		if t.Name != report.Kvorum && t.Name != report.Old {
			continue
		}
		for range turnsMax {
			if s := w.run(t, c.Scaled(w.count)); c.Trial || s.CompilerSeconds < warmShare*s.CPUSeconds {
				break
			}
		}
	}
}

// inTurns drops a first round, in which the servers warm up. The next one also begins with etcd, which makes that the first column.
func (c comparison) inTurns(w workload, targets []*measure.Target) {
	for round := range 1 + c.Rounds {
		for _, t := range measure.InTurn(targets, max(round-1, 0)) {
			s := w.runToIdle(t, c.Scaled(w.count))
			if round > 0 {
				t.Note(w.label+": throughput, /s", s.Rate()).Gate = true
				t.Note(w.label+": p99, ms", s.Millis[99])
				t.Note(w.label+": CPU, µs", s.cpuMicros())
				t.Note(w.label+": CPU of the JIT compilers, µs", s.CompilerSeconds*1e6/float64(s.Ops))
				t.Note(w.label+": context switches", s.ContextSwitches/float64(s.Ops))
			}
		}
	}
}
