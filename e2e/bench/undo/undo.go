// Package undo measures how fast kvorum undo restores a deleted prefix or namespace on one member, and checks every value.
package undo

import (
	"encoding/binary"
	"flag"
	"fmt"
	"math/rand/v2"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/harness/suite"
)

const (
	prefix            = "/undo/"
	keysPerTxn        = 128
	goalSecondsPerKey = 30.0 / 100_000
)

func key(i int) string { return fmt.Sprintf("%s%09d", prefix, i) }

func value(i int) string {
	var seed [32]byte
	binary.BigEndian.PutUint64(seed[:], uint64(i))
	bytes := make([]byte, 2048)
	_, _ = rand.NewChaCha8(seed).Read(bytes)
	return string(bytes)
}

// Command leaves etcd out, which has no such command.
func Command(flags *flag.FlagSet) func(*measure.Session) {
	count := flags.Int("keys", 100_000, "the number of keys")
	return func(s *measure.Session) {
		measure.Require(*count > 0, "-keys must be above 0")
		s.TakeTurns(func(server measure.Server) {
			if !server.IsEtcd() {
				restore(s, server, s.Size(*count))
			}
		})
	}
}

func restore(s *measure.Session, server measure.Server, keys int) {
	cluster := s.StartCluster(server, 1, "", "--quota-backend-bytes=17179869184")
	client := cluster.Connect(cluster.URLs...)
	s.Run(measure.Load{Workers: 4, Count: (keys + keysPerTxn - 1) / keysPerTxn}, func(c measure.Call) error {
		var puts []clientv3.Op
		for i := c.Number * keysPerTxn; i < min((c.Number+1)*keysPerTxn, keys); i++ {
			puts = append(puts, clientv3.OpPut(key(i), value(i)))
		}
		return suite.ErrorOf(client.Txn(c).Then(puts...).Commit())
	})
	ctx := s.Limited(time.Hour)
	good := measure.Must(client.Get(ctx, key(0))).Header.Revision
	// One deletion of a million keys could time out on a small machine.
	for i := 0; i < keys; i += 100_000 {
		measure.Must(client.Delete(ctx, key(i), clientv3.WithRange(key(i+100_000))))
	}

	seconds := measure.Timed(func() {
		s.Exec([]string{"KVORUM_JVM_OPTIONS=-Xmx128m"}, server.Program, "undo", prefix, "--prefix", "--apply",
			fmt.Sprint("--rev=", good), "--endpoints="+cluster.URLs[0], "--scratch="+s.Work)
	})

	for first := 0; first < keys; first += keysPerTxn {
		page := measure.Must(client.Get(ctx, key(first), clientv3.WithRange(key(first+keysPerTxn)))).Kvs
		measure.Require(len(page) == min(keysPerTxn, keys-first), "keys from %s on are missing", key(first))
		for i, pair := range page {
			measure.Require(string(pair.Value) == value(first+i), "%s has a wrong value", pair.Key)
		}
	}
	cluster.Note(fmt.Sprintf("Undo of %d keys of 2 KiB, s", keys), seconds)
	if goal := goalSecondsPerKey * float64(max(keys, 100_000)); seconds > goal {
		s.Missed = append(s.Missed, fmt.Sprintf("the undo took %.1f s on %s, and the goal is %.0f s", seconds, server.Name, goal))
	}
}
