// Command usage measures usage by prefix on one member with a million keys, and what it and quotas cost writes.
//
//	usage -server PATH/kvorum [-keys 1000000] [-seconds 4]
//
// It fails if a tree has the wrong number of keys or takes a second. With -throughput-only it also runs against an older release,
// so that the rates of puts and reads can be compared.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"

	"kvorum.io/e2e/local"
)

const (
	callers    = 64
	keysPerTxn = 128
	limit      = 10 * time.Minute
)

var value = strings.Repeat("v", 100)

type bench struct {
	url    string
	client *clientv3.Client
	keys   int
	period time.Duration
}

func main() {
	server := flag.String("server", "", "the program kvorum")
	keys := flag.Int("keys", 1_000_000, "the number of keys")
	seconds := flag.Int("seconds", 4, "the duration of each measurement of throughput")
	throughputOnly := flag.Bool("throughput-only", false, "use only etcd's API")
	flag.Parse()
	if *server == "" || *keys < 1 || *seconds < 1 {
		fmt.Fprintln(os.Stderr, "usage: it takes -server, and -keys and -seconds above 0")
		os.Exit(2)
	}
	if err := run(*server, bench{keys: *keys, period: time.Duration(*seconds) * time.Second}, *throughputOnly); err != nil {
		fmt.Fprintln(os.Stderr, "usage:", err)
		os.Exit(1)
	}
}

func run(server string, b bench, throughputOnly bool) error {
	dir, err := os.MkdirTemp("", "usage")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	cluster, err := local.New(server, dir, 1)
	if err != nil {
		return err
	}
	defer cluster.KillAll()
	if err := cluster.StartAll(local.StartLimit); err != nil {
		return err
	}
	if b.client, err = cluster.Client(); err != nil {
		return err
	}
	defer b.client.Close()
	b.url = cluster.Members[0].Client
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()

	if err := b.fill(ctx); err != nil {
		return err
	}
	var created atomic.Int64
	created.Store(int64(b.keys))
	update := func() error { return drop(b.client.Put(ctx, key(rand.N(b.keys)), value)) }
	create := func() error { return drop(b.client.Put(ctx, key(int(created.Add(1))), value)) }
	read := func() error { return drop(b.client.Get(ctx, key(rand.N(b.keys)))) }
	if err := b.rate("updates, warming up", update); err != nil {
		return err
	}
	if !throughputOnly {
		if err := b.trees(ctx); err != nil {
			return err
		}
	}
	for _, step := range []struct {
		name string
		call func() error
	}{{"updates", update}, {"reads", read}, {"new keys", create}} {
		if err := b.rate(step.name, step.call); err != nil {
			return err
		}
	}
	if throughputOnly {
		return nil
	}
	quota := map[string]any{"quota": map[string]any{"prefix": []byte("/registry/"), "max_bytes": 1 << 40}}
	if err := b.post(ctx, "quota/set", quota, new(any)); err != nil {
		return err
	}
	return b.rate("new keys below a quota", create)
}

func drop[T any](_ T, err error) error { return err }

// key returns a key whose only colon is its last byte but one. With that separator, each key is a prefix of its own.
func key(i int) string {
	return fmt.Sprintf("/registry/resource-%02d/namespace-%03d/name-%08d:x", i%41, i%499, i)
}

func (b bench) fill(ctx context.Context) error {
	var calls errgroup.Group
	calls.SetLimit(8)
	for first := 0; first < b.keys; first += keysPerTxn {
		calls.Go(func() error {
			var puts []clientv3.Op
			for i := first; i < min(first+keysPerTxn, b.keys); i++ {
				puts = append(puts, clientv3.OpPut(key(i), value))
			}
			return drop(b.client.Txn(ctx).Then(puts...).Commit())
		})
	}
	return calls.Wait()
}

func (b bench) rate(name string, call func() error) error {
	var calls errgroup.Group
	var done atomic.Int64
	begin := time.Now()
	for range callers {
		calls.Go(func() error {
			for time.Since(begin) < b.period {
				if err := call(); err != nil {
					return err
				}
				done.Add(1)
			}
			return nil
		})
	}
	err := calls.Wait()
	fmt.Printf("%-40s %8.0f per second\n", name, float64(done.Load())/time.Since(begin).Seconds())
	return err
}

// trees times the first request for each shape of tree. The last two shapes have to visit every key.
func (b bench) trees(ctx context.Context) error {
	// The gateway initializes itself with its first request.
	if err := b.post(ctx, "quota/list", struct{}{}, new(any)); err != nil {
		return err
	}
	for _, shape := range []struct{ name, separator string }{
		{"tree of resources and namespaces", "/"}, {"tree with all keys on one level", "#"}, {"tree with a prefix for each key", ":"},
	} {
		var tree struct {
			Root struct{ Usage struct{ Keys json.Number } }
		}
		begin := time.Now()
		if err := b.post(ctx, "usage", map[string]any{"depth": 3, "separator": []byte(shape.separator)}, &tree); err != nil {
			return err
		}
		took := time.Since(begin)
		fmt.Printf("%-40s %8d ms\n", shape.name, took.Milliseconds())
		if tree.Root.Usage.Keys.String() != fmt.Sprint(b.keys) || took >= time.Second {
			return fmt.Errorf("the %s has %s of %d keys, and took %v", shape.name, tree.Root.Usage.Keys, b.keys, took)
		}
	}
	return nil
}

func (b bench) post(ctx context.Context, path string, request, response any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	call, err := http.NewRequestWithContext(ctx, http.MethodPost, b.url+"/v3/kvorum/"+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	answer, err := http.DefaultClient.Do(call)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if body, err = io.ReadAll(answer.Body); err != nil {
		return err
	}
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s: %s", path, answer.Status, body)
	}
	return json.Unmarshal(body, response)
}
