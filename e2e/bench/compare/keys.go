package compare

import (
	"encoding/binary"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/harness/suite"
)

// The parts of this file have the manual's "ten million small keys", and run without TLS.

const (
	manyKeys       = 10_000_000
	manyKeysPerTxn = 125
)

// pausePattern matches the line of -verbose:gc for one pause, on the JVM and in the native executable.
var pausePattern = regexp.MustCompile(`(?m)GC\(\d+\) Pause .* ([0-9.]+)ms$`)

// fill writes the keys to one member with etcd's benchmark.
func fill(c comparison) {
	c.TakeTurns(func(server measure.Server) {
		cluster := c.sizedForManyKeys(server, 1)
		load := workload{name: "fill", load: tool(fmt.Sprintf(
			"txn-put --clients=8 --conns=2 --key-size=64 --val-size=32 --txn-ops=%d --key-space-size=%d", manyKeysPerTxn, manyKeys))}
		s := load.run(cluster.Target, c.Size(manyKeys)/manyKeysPerTxn)
		const name = "Filling one member: "
		cluster.Note(name+"transactions, /s", s.Rate()).Gate = true
		cluster.Note(name+"p99, ms", s.Millis[99])
		cluster.Note(name+"p99.9, ms", s.Millis[99.9])
		cluster.Note(name+"anonymous memory, MiB", s.AnonymousMiB)
		noteLongestPause(cluster, name)
	})
}

// sustained fills three members with default timeouts, and then updates the keys at full speed for ten minutes.
func sustained(c comparison) {
	c.TakeTurns(func(server measure.Server) {
		cluster := c.sizedForManyKeys(server, 3, "--auto-compaction-retention=1m")
		clients, keys := cluster.Connections(8), c.Size(manyKeys)
		write := func(call measure.Call) error {
			return suite.ErrorOf(clients[call.Worker].Txn(call).Then(scatteredPuts(call.Number*manyKeysPerTxn, keys)...).Commit())
		}
		term := func() uint64 { return measure.Must(clients[0].Get(c.Limited(time.Minute), "none")).Header.RaftTerm }
		first := term()
		var updates measure.Result
		samples := cluster.MemoryDuring(func() {
			cluster.Run(measure.Load{Workers: len(clients), Count: keys / manyKeysPerTxn}, write)
			updates = cluster.Run(measure.Load{Workers: len(clients), For: c.Period(10 * time.Minute)}, write)
		})
		const name = "Updating three members for ten minutes: "
		cluster.Note(name+"transactions, /s", updates.Rate())
		cluster.Note(name+"slowest transaction, ms", updates.Millis[100])
		cluster.Note(name+"peak anonymous memory of a member, MiB", slices.Max(samples)/float64(len(cluster.Members)))
		noteLongestPause(cluster, name)
		newTerms := term() - first
		cluster.Note(name+"new terms", float64(newTerms))
		measure.Require(newTerms == 0 || !mustNotFail(server), "the writes have caused an election")
	})
}

// scatteredPuts writes the keys of etcd's benchmark, which begin with their least significant bits.
func scatteredPuts(from, keys int) (puts []clientv3.Op) {
	for i := range manyKeysPerTxn {
		key := make([]byte, 64)
		binary.PutVarint(key, int64((from+i)%keys))
		puts = append(puts, clientv3.OpPut(string(key), string(key[:32])))
	}
	return puts
}

// sizedForManyKeys starts members with the heap that the manual's 8 GiB of memory give them.
func (c comparison) sizedForManyKeys(server measure.Server, members int, flags ...string) measure.Cluster {
	cluster := c.NewCluster(server, members, "", slices.Concat(memberFlags, flags)...)
	cluster.Env = []string{"KVORUM_JVM_OPTIONS=-Xmx4g -verbose:gc"}
	cluster.Restart()
	return cluster
}

// noteLongestPause notes nothing for etcd, which logs no pauses, or after a trial that was too short for one.
func noteLongestPause(cluster measure.Cluster, name string) {
	var pauses []float64
	for _, member := range cluster.Members {
		pauses = append(pauses, parsePauses(member.Log())...)
	}
	if len(pauses) > 0 {
		cluster.Note(name+"longest pause of the garbage collector, ms", slices.Max(pauses))
	}
}

func parsePauses(log string) (millis []float64) {
	for _, match := range pausePattern.FindAllStringSubmatch(log, -1) {
		millis = append(millis, measure.Must(strconv.ParseFloat(match[1], 64)))
	}
	return millis
}
