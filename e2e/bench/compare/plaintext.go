package compare

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/bench/report"
	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

// The parts of this file run without TLS.

// rest is the time that members get to finish their background work.
const rest = 8 * time.Second

var newMembers = map[int]string{1: "One new member", 3: "Three new members"}

// cold measures the start and the first writes of new processes on empty directories.
func cold(c comparison) {
	for _, members := range []int{1, 3} {
		c.TakeTurns(func(server measure.Server) {
			cluster, name := c.NewCluster(server, members, "", memberFlags...), newMembers[members]
			cluster.Note(name+": time until healthy, s", cluster.Restart()).Gate = true
			cluster.Note(name+": CPU until then, s", cluster.Usage().CPUSeconds).Gate = true
			firstWrites(cluster, name, true)
		})
	}
}

// warmUp measures the first writes of members that were given --warm-up-time, once they are ready.
func warmUp(c comparison) {
	for _, members := range []int{1, 3} {
		c.TakeTurns(func(server measure.Server) {
			if server.Name == report.Kvorum {
				// The members share the cores, so each needs this long.
				server.Flags = append(slices.Clone(server.Flags), fmt.Sprint("--warm-up-time=", c.Period(time.Duration(members)*30*time.Second)))
			} else if !server.IsEtcd() {
				return
			}
			cluster, name := c.NewCluster(server, members, "", memberFlags...), newMembers[members]+" with a warm-up"
			cluster.Note(name+": time until ready, s", measure.Timed(func() {
				cluster.Restart()
				measure.Await(c.Limited(local.StartLimit), func() bool { return !slices.ContainsFunc(cluster.URLs, isNotReady) })
			}))
			firstWrites(cluster, name, false)
		})
	}
}

func isNotReady(url string) bool {
	response, err := (&http.Client{Timeout: 5 * time.Second}).Get(url + "/readyz")
	return err != nil || response.Body.Close() != nil || response.StatusCode != http.StatusOK
}

func firstWrites(c measure.Cluster, name string, gate bool) {
	c.Note(name+": resident memory of all members after the start, MiB", c.Usage().ResidentMiB)
	one := named("put1").run(c.Target, c.Scaled(1500))
	c.Note(name+": first 1,500 puts of one client, /s", one.Rate()).Gate = gate
	c.Note(name+": CPU for each of them, µs", one.cpuMicros())
	c.Note(name+": first 6,000 puts of 100 clients, /s", named("put100").run(c.Target, c.Scaled(6000)).Rate()).Gate = gate
}

// warm measures more kinds of requests on clusters that stay up, and then their CPU time when they are idle.
func warm(c comparison) {
	type work struct {
		name  string
		count int
	}
	for _, setup := range []struct {
		name    string
		members int
		works   []work
	}{
		{"One warm member", 1, []work{{"put1", 3000}, {"put100", 30_000}, {"range-lin", 40_000}, {"range-1000", 900}, {"txn-mixed", 3000}, {"lease-grant", 1500}}},
		{"Three warm members", 3, []work{{"put1", 2100}, {"put100", 18_000}, {"stm", 10_000}, {"lease-keepalive", 25_000}, {"watch-fanout", 150}}},
	} {
		c.Scope(setup.name, func() {
			clusters := c.startAll(func(server measure.Server) measure.Cluster { return c.plaintext(server, setup.members) })
			// An additional first round warms the members up.
			for round := -1; round < c.Rounds; round++ {
				for _, work := range setup.works {
					for _, cluster := range measure.InTurn(clusters, max(round, 0)) {
						w := named(work.name)
						if s, name := w.runWarm(cluster.Target, c.Scaled(work.count)), setup.name+": "+w.label; round >= 0 {
							cluster.Note(name+", /s", s.Rate()).Gate = strings.HasPrefix(w.name, "put")
							cluster.Note(name+": p99, ms", s.Millis[99])
							cluster.Note(name+": CPU for each, µs", s.cpuMicros())
							if w.name == "stm" {
								cluster.Note(name+": failed, %", 100*float64(s.Failed)/float64(s.Ops))
							}
							cluster.Note(setup.name+": resident memory of all members, MiB", s.ResidentMiB)
						}
					}
				}
			}
			measure.Check(suite.Pause(c.Ctx, c.Period(rest)))
			for _, cluster := range clusters {
				cores := cluster.Cores(func() { measure.Check(suite.Pause(c.Ctx, c.Period(10*time.Second))) })
				cluster.Note(setup.name+": CPU of one idle member, %", 100*cores/float64(setup.members))
			}
		})
	}
}

// pacedPuts begins small puts at a fixed rate, which feel each pause of the members. It counts those that fail.
func pacedPuts(t *measure.Target, perSecond int, duration time.Duration) *measure.Running {
	const timeout = 15 * time.Second
	var clients []*clientv3.Client
	for range connectionsMax {
		clients = append(clients, t.Connect(t.URLs...))
	}
	value := strings.Repeat("x", 256)
	// There are enough workers for all puts of a stall that lasts until the timeout.
	load := measure.Load{Workers: perSecond * int(timeout.Seconds()), Interval: time.Second / time.Duration(perSecond), For: duration, Tolerant: true}
	return t.Begin(load, func(c measure.Call) error {
		ctx, cancel := context.WithTimeout(c, timeout)
		defer cancel()
		return suite.ErrorOf(clients[c.Number%len(clients)].Put(ctx, fmt.Sprintf("pace/%06d", c.Number%1000), value))
	})
}

// longestPutDuring returns the milliseconds of the longest of a hundred puts a second.
func longestPutDuring(t *measure.Target, work func()) float64 {
	puts := pacedPuts(t, 100, 0)
	work()
	result := puts.Stop()
	measure.Require(result.Failed == 0, "%d paced puts have failed", result.Failed)
	return result.Millis[100]
}

// memory follows the memory of a member while new keys are written at full speed, and afterwards.
func memory(c comparison) {
	c.TakeTurns(func(server measure.Server) {
		cluster, name := c.plaintext(server, 1), fmt.Sprintf("Writing %s new keys: ", report.Number(float64(c.keys)))
		samples := cluster.MemoryDuring(func() {
			cluster.Note(name+"longest put meanwhile, ms", longestPutDuring(cluster.Target, func() {
				cluster.Note(name+"keys written, /s", named("load1m").run(cluster.Target, c.Size(c.keys)).Rate())
			}))
			measure.Check(suite.Pause(c.Ctx, c.Period(rest)))
		})
		cluster.Note(name+"peak anonymous memory, MiB", slices.Max(samples))
		cluster.Note(name+"anonymous memory some seconds later, MiB", samples[len(samples)-1])
		for i, sample := range samples {
			c.Results.AddPoint(server.Name, name+"anonymous memory in MiB, over seconds", false, float64(i)*measure.MemorySampleInterval.Seconds(), sample)
		}
	})
}

func restart(c comparison) {
	c.TakeTurns(func(server measure.Server) {
		cluster, name := c.plaintext(server, 1), "100,000 keys that were written twice: "
		for range 2 {
			named("load1m").run(cluster.Target, c.Size(100_000))
		}
		cluster.Note(name+"`snapshot save`, s", measure.Timed(func() { cluster.Etcdctl("snapshot", "save", cluster.Dir+"/saved.db") }))
		cluster.Note(name+"restart after `kill -9`, s", cluster.Restart())
	})
	c.TakeTurns(func(server measure.Server) {
		cluster := c.plaintext(server, 1)
		named("put100").run(cluster.Target, c.Scaled(60_000))
		cluster.Note("60,000 single puts: restart after `kill -9`, s", cluster.Restart())
	})
}

// growth writes the keys of each size, writes a tenth of them again, compacts the history, and restarts.
func growth(c comparison) {
	for _, keys := range c.sizes {
		c.TakeTurns(func(server measure.Server) {
			cluster, load := c.plaintext(server, 1), named("load1m")
			note := func(label string, value float64) {
				cluster.Note(fmt.Sprintf("One member, %s keys: %s", report.Number(float64(keys)), label), value)
				if value > 0 {
					c.Results.AddPoint(server.Name, label+", over the number of keys (both logarithmic)", true, float64(keys), value)
				}
			}
			note("longest put during that load, ms", longestPutDuring(cluster.Target, func() {
				var took time.Duration
				for range c.writes {
					took += load.run(cluster.Target, c.Size(keys)).Took
				}
				note("keys written, /s", float64(c.writes*c.Size(keys))/took.Seconds())
				note("anonymous memory, MiB", cluster.Usage().AnonymousMiB)
			}))
			load.run(cluster.Target, c.Size(keys/10))
			note("longest put during the compaction, ms", longestPutDuring(cluster.Target, func() {
				note("compaction, s", measure.Timed(func() { compact(cluster.Target) }))
			}))
			note("restart after `kill -9`, s", cluster.Restart())
		})
	}
}

// compact returns when all history is physically removed.
func compact(t *measure.Target) {
	client, ctx := t.Connect(t.URLs[0]), t.Limited(workloadLimit)
	measure.Must(client.Compact(ctx, measure.Must(client.Get(ctx, "none")).Header.Revision, clientv3.WithCompactPhysical()))
}
