// Package compare runs a fixed list of workloads on several servers, in the setups that the manual publishes.
package compare

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/bench/report"
)

// A comparison is a session with the flags of the parts.
type comparison struct {
	*measure.Session
	keys, writes int
	sizes        []int
	rows         *[]string
}

var parts = map[string]func(comparison){
	"speed": speed, "production": production, "setups": setups, "nodes": nodes, "api": api, "steady": steady,
	"cold": cold, "warm-up": warmUp, "warm": warm, "memory": memory, "restart": restart, "growth": growth,
	"fill": fill, "sustained": sustained,
}

// Parts is the command compare. A part that fails does not keep the others from running.
func Parts(flags *flag.FlagSet) func(*measure.Session) {
	var c comparison
	names := measure.Choice(flags, "parts", "what to measure", slices.Sorted(maps.Keys(parts)), []string{"production", "cold", "memory", "restart"})
	c.rows = measure.Choice(flags, "rows", "the rows of the part speed", speedRowNames(), speedRowNames())
	sizes := flags.String("sizes", "100000,1000000,10000000", "the numbers of keys of the part growth")
	flags.IntVar(&c.writes, "writes", 1, "how often the part growth writes each key")
	flags.IntVar(&c.keys, "keys", 300_000, "the number of keys of the part memory")
	return func(s *measure.Session) {
		c.Session = s
		for size := range strings.SplitSeq(*sizes, ",") {
			c.sizes = append(c.sizes, measure.Must(strconv.Atoi(size)))
		}
		measure.Require(min(c.writes, c.keys, slices.Min(c.sizes)) > 0, "-writes, -keys and -sizes must be above 0")
		// Missing tools should not show only after an hour.
		s.Tool("benchmark")
		s.Tool("etcdctl")
		for _, name := range *names {
			if err := s.Try(func() { parts[name](c) }); err != nil {
				s.Failures = append(s.Failures, fmt.Errorf("the part %s is incomplete: %w", name, err))
			}
		}
	}
}

func mustNotFail(server measure.Server) bool {
	return server.Name == report.Kvorum || server.Name == report.Native
}

var memberFlags = []string{"--log-level=warn", fmt.Sprint("--quota-backend-bytes=", int64(32<<30))}

// plaintext starts a cluster without TLS.
func (c comparison) plaintext(server measure.Server, members int) measure.Cluster {
	return c.StartCluster(server, members, "", memberFlags...)
}

// withTLS starts three members with mTLS on all ports, as Kubernetes runs its store.
func (c comparison) withTLS(server measure.Server) measure.Cluster {
	return c.StartCluster(server, 3, c.Certificates(measure.RSA), memberFlags...)
}

// withAuth also enables authentication. The user may not write all of the binary keys that etcd's benchmark puts.
func (c comparison) withAuth(server measure.Server) measure.Cluster {
	// The one login is part of a snapshot's time, which should not measure bcrypt.
	cluster := c.StartCluster(server, 3, c.Certificates(measure.RSA), append(memberFlags, "--bcrypt-cost=4")...)
	cluster.EnableAuth("!", measure.CertificateUser)
	return cluster
}

// startAll returns a cluster of each server. They stay up, so that they can take turns for each workload.
func (c comparison) startAll(start func(measure.Server) measure.Cluster) (clusters []measure.Cluster) {
	for _, server := range c.Servers {
		clusters = append(clusters, start(server))
	}
	return clusters
}

// production measures requests with mTLS and authentication. Each workload of this list gives a group of rows.
func production(c comparison) {
	names := []string{"put-256b", "put-2k", "put-2k-one", "put-100k", "put-1m", "get", "get-one", "list", "watch-fanout", "connect"}
	clusters := c.startAll(c.withAuth)
	for _, cluster := range clusters {
		smallCluster(cluster)
		// The JVM's compilers need two rounds of half the size at any -scale.
		for _, name := range slices.Repeat(names, 2) {
			named(name).run(cluster.Target, c.Size(named(name).count/2))
		}
		cluster.AwaitIdle()
	}
	for round := range c.Rounds {
		for _, name := range names {
			for _, cluster := range measure.InTurn(clusters, round) {
				w := named(name)
				s := w.runToIdle(cluster.Target, c.Scaled(w.count))
				cluster.Note(w.label+": throughput, /s", s.Rate()).Gate = true
				cluster.Note(w.label+": p99, ms", s.Millis[99])
				cluster.Note(w.label+": CPU, µs", s.cpuMicros())
				if strings.HasPrefix(name, "put") {
					cluster.Note(w.label+": written to disk, KiB", s.WrittenMiB*1024/float64(s.Ops))
				}
			}
		}
	}
}

// smallCluster measures the memory under load and the time of a snapshot, while the cluster holds little data.
func smallCluster(c measure.Cluster) {
	samples := c.MemoryDuring(func() {
		for _, w := range []workload{named("put-256b"), named("get")} {
			w.run(c.Target, c.Scaled(w.count))
		}
	})
	c.Note("A small member under load: anonymous memory, MiB", slices.Max(samples)/float64(len(c.Members)))
	named("load1m").run(c.Target, c.Size(200_000))
	for range c.Rounds {
		c.AwaitIdle()
		c.Note("`snapshot save`, 200,000 keys: duration, s", measure.Timed(func() { c.Etcdctl("--user=root:root", "snapshot", "save", c.Dir+"/saved.db") }))
	}
}

// setups measures mTLS without authentication, beside the same puts with it. Each line of its list is a row.
func setups(c comparison) {
	note := func(cluster measure.Cluster, label string, s sample) {
		cluster.Note(label+", /s", s.Rate())
		cluster.Note(label+": CPU for each, µs", s.cpuMicros())
	}
	c.TakeTurns(func(server measure.Server) {
		cluster := c.withTLS(server)
		note(cluster, "The first 12,000 puts of etcd's `benchmark` in a new cluster", named("put-2k-tool").runToIdle(cluster.Target, c.Size(12_000)))
	})
	open, secured := c.startAll(c.withTLS), c.startAll(c.withAuth)
	for _, cluster := range slices.Concat(open, secured) {
		named("put-2k").run(cluster.Target, c.Size(40_000))
	}
	for _, row := range []struct {
		workload
		clusters []measure.Cluster
		setup    string
	}{
		{named("put-2k-tool"), open, "without"},
		{named("put-2k"), open, "without"},
		{named("put-2k"), secured, "with"},
		{named("list"), open, "without"},
		{named("put-100k"), open, "without"},
	} {
		for round := range c.Rounds {
			for _, cluster := range measure.InTurn(row.clusters, round) {
				note(cluster, row.label+", "+row.setup+" authentication", row.runToIdle(cluster.Target, c.Scaled(row.count)))
			}
		}
	}
}
