// Package soak compresses months of a Kubernetes-like load into minutes, and requires that a three-member cluster does not grow meanwhile.
//
//	go test ./reliability/soak -v -timeout 0 -server PROGRAM [-rounds N] [-seed N] [-etcd DIR] [-curves FILE.svg]
//
// With -etcd, a directory with etcd and etcdutl, the same load then runs on etcd. Its curves are drawn and not judged.
package soak

import (
	"flag"
	"fmt"
	"math/rand"
	"os"
	"path/filepath"
	"testing"
	"time"

	"kvorum.io/e2e/harness/local"
)

var (
	server = flag.String("server", "", "Kvorum's program, .../bin/kvorum")
	etcd   = flag.String("etcd", "", "folder with etcd and etcdutl, to run the same load on etcd")
	rounds = flag.Int("rounds", 20, "rounds of load, each with a compaction; a multiple of 10")
	seed   = flag.Int64("seed", 1, "seed of keys, values and restarts")
	curves = flag.String("curves", "", "SVG file to draw the curves into")
)

const (
	startLimit = 2 * time.Minute
	// After a compaction, the database is at most so many times as large as the part that is in use.
	mostOverhead = 1.3
)

// Members keep few WAL files, so that the WAL reaches its steady size before the first round.
var memberFlags = []string{"--max-wals=1", "--snapshot-count=1000", "--snapshot-catchup-entries=1000", "--quota-backend-bytes=268435456"}

func TestClusterStaysAtConstantSize(t *testing.T) {
	if *server == "" {
		t.Skip("the soak test needs -server PROGRAM")
	}
	if *rounds < 10 || *rounds%10 != 0 {
		t.Fatalf("-rounds is %d, but must be a multiple of 10", *rounds)
	}
	t.Logf("seed %d", *seed)
	all := []series{{"Kvorum", soak(t, newKvorum(t, *server))}}
	for round, s := range all[0].samples {
		if s[dbSize] > mostOverhead*s[dbInUse] {
			t.Errorf("after round %d the database has %.1f MiB, of which %.1f MiB are in use", round+1, s[dbSize], s[dbInUse])
		}
	}
	for _, found := range growth(all[0].samples) {
		t.Error(found)
	}
	if *etcd != "" {
		all = append(all, series{"etcd", soak(t, newEtcd(t, *etcd))})
	}
	if *curves != "" {
		check(t, os.WriteFile(*curves, []byte(chart(all)), 0o644))
	}
}

// soak runs all rounds and returns one sample of each.
//
//  1. The cluster is loaded, backed up and restored in place, under the same names and URLs. Later backups go to the same destination.
//  2. Each tenth of the rounds begins with a full backup and ends with a delta. Older backups are deleted.
//  3. In each tenth, one member misses a round: it is killed or stopped before it, and started after it.
//  4. In every third tenth, the newest backup is restored beside the cluster and compared with what was written.
//
// The samples are of the first member. It is never restarted after step 1, because a restart would hide a leak.
func soak(t *testing.T, p product) []sample {
	rng := rand.New(rand.NewSource(*seed))
	c := newCluster(t, p, 3)
	defer c.StopAll()
	check(t, c.StartAll(startLimit))
	w := newWorkload(rng)
	client := connect(t, c)
	check(t, w.createObjects(client))
	p.backUp(c, "full")
	check(t, w.round(client))
	p.backUp(c, "delta")

	c.StopAll()
	for _, m := range c.Members {
		check(t, os.RemoveAll(m.Dir))
	}
	restore(t, p, c, w)
	client = connect(t, c)
	check(t, fillWAL(client))

	var samples []sample
	t.Log(heading())
	perTenth := *rounds / 10
	for tenth := range 10 {
		p.backUp(c, "full")
		absent, missed := c.Members[1+rng.Intn(2)], rng.Intn(perTenth)
		for round := range perTenth {
			if round == missed {
				if tenth%2 == 0 {
					absent.Kill()
				} else {
					check(t, absent.Stop(startLimit))
				}
			}
			check(t, w.round(client))
			if round == missed {
				check(t, c.Start(absent))
				check(t, absent.AwaitHealthy(startLimit))
			}
			samples = append(samples, compactAndMeasure(t, p, c.Members[0], client))
			t.Logf("%5d%s", len(samples), samples[len(samples)-1])
		}
		p.backUp(c, "delta")
		if tenth%3 == 0 {
			beside := newCluster(t, p, 1)
			restore(t, p, beside, w)
			beside.StopAll()
		}
	}
	compareMembers(t, c, w)
	return samples
}

func newCluster(t *testing.T, p product, members int) *local.Cluster {
	c, err := local.New(p.program(), filepath.Join(t.TempDir(), "soak"), members, append(p.flags(), memberFlags...)...)
	check(t, err)
	t.Cleanup(c.StopAll)
	return c
}

// restore starts a cluster from the newest backup.
func restore(t *testing.T, p product, c *local.Cluster, w *workload) {
	for _, m := range c.Members {
		p.restore(c.Identity(m)...)
	}
	check(t, c.StartAll(startLimit))
	compareMembers(t, c, w)
}

// compareMembers requires that every member has exactly the keys and values that were written.
func compareMembers(t *testing.T, c *local.Cluster, w *workload) {
	for _, m := range c.Members {
		client, err := c.Client(m)
		check(t, err)
		if err := w.compare(client); err != nil {
			check(t, fmt.Errorf("member %s: %w", m.Name, err))
		}
		check(t, client.Close())
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
