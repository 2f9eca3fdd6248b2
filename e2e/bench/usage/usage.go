// Package usage measures usage by prefix on one member with a million keys, and what it and quotas cost writes.
// It fails if a tree has the wrong number of keys or takes a second.
package usage

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/harness/suite"
)

const (
	callers    = 64
	keysPerTxn = 128
)

var value = strings.Repeat("v", 100)

// key returns a key whose only colon is its last byte but one. With that separator, each key is a prefix of its own.
func key(i int) string {
	return fmt.Sprintf("/registry/resource-%02d/namespace-%03d/name-%08d:x", i%41, i%499, i)
}

// Command measures only the throughput on etcd, which has no usage and no quotas.
func Command(flags *flag.FlagSet) func(*measure.Session) {
	count := flags.Int("keys", 1_000_000, "the number of keys")
	seconds := flags.Int("seconds", 4, "the duration of each measurement of throughput")
	throughputOnly := flags.Bool("throughput-only", false, "use only etcd's API, for a release that has no usage")
	return func(s *measure.Session) {
		measure.Require(*count > 0 && *seconds > 0, "-keys and -seconds must be above 0")
		keys, load := s.Size(*count), measure.Load{Workers: callers, For: s.Period(time.Duration(*seconds) * time.Second)}
		s.TakeTurns(func(server measure.Server) {
			cluster, hasUsage := s.StartCluster(server, 1, ""), !*throughputOnly && !server.IsEtcd()
			client := cluster.Connect(cluster.URLs...)
			s.Run(measure.Load{Workers: 8, Count: (keys + keysPerTxn - 1) / keysPerTxn}, func(c measure.Call) error {
				var puts []clientv3.Op
				for i := c.Number * keysPerTxn; i < min((c.Number+1)*keysPerTxn, keys); i++ {
					puts = append(puts, clientv3.OpPut(key(i), value))
				}
				return suite.ErrorOf(client.Txn(c).Then(puts...).Commit())
			})
			var created atomic.Int64
			update := func(c measure.Call) error { return suite.ErrorOf(client.Put(c, key(rand.N(keys)), value)) }
			create := func(c measure.Call) error {
				return suite.ErrorOf(client.Put(c, key(keys+int(created.Add(1))), value))
			}
			read := func(c measure.Call) error { return suite.ErrorOf(client.Get(c, key(rand.N(keys)))) }
			cluster.Note("Updates while the member warms up, /s", s.Run(load, update).Rate())
			if hasUsage {
				trees(cluster, keys)
			}
			cluster.Note("Updates, /s", s.Run(load, update).Rate())
			cluster.Note("Reads, /s", s.Run(load, read).Rate())
			cluster.Note("New keys, /s", s.Run(load, create).Rate())
			if hasUsage {
				post(cluster, "quota/set", map[string]any{"quota": map[string]any{"prefix": []byte("/registry/"), "max_bytes": 1 << 40}}, new(any))
				cluster.Note("New keys below a quota, /s", s.Run(load, create).Rate())
			}
		})
	}
}

// trees times the first request for each shape of tree. The last two shapes have to visit every key.
func trees(c measure.Cluster, keys int) {
	// The gateway initializes itself with its first request.
	post(c, "quota/list", struct{}{}, new(any))
	for _, shape := range []struct{ name, separator string }{
		{"tree of resources and namespaces", "/"}, {"tree with all keys on one level", "#"}, {"tree with a prefix for each key", ":"},
	} {
		var tree struct {
			Root struct{ Usage struct{ Keys json.Number } }
		}
		seconds := measure.Timed(func() { post(c, "usage", map[string]any{"depth": 3, "separator": []byte(shape.separator)}, &tree) })
		c.Note("A "+shape.name+", s", seconds)
		measure.Require(tree.Root.Usage.Keys.String() == fmt.Sprint(keys), "the %s has %s of %d keys", shape.name, tree.Root.Usage.Keys, keys)
		if seconds >= 1 {
			c.Missed = append(c.Missed, fmt.Sprintf("the %s took %.2f s on %s, and the goal is less than a second", shape.name, seconds, c.Name))
		}
	}
}

func post(c measure.Cluster, path string, request, response any) {
	answer := measure.Must((&http.Client{Timeout: time.Minute}).Post(c.URLs[0]+"/v3/kvorum/"+path, "application/json", bytes.NewReader(measure.Must(json.Marshal(request)))))
	defer answer.Body.Close()
	body := measure.Must(io.ReadAll(answer.Body))
	measure.Require(answer.StatusCode == http.StatusOK, "%s: %s: %s", path, answer.Status, body)
	measure.Check(json.Unmarshal(body, response))
}
