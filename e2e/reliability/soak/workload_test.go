package soak

import (
	"context"
	"errors"
	"fmt"
	"math/rand"
	"slices"
	"testing"
	"time"

	"kvorum.io/e2e/harness/local"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"kvorum.io/e2e/harness/suite"
)

const (
	prefix = "/registry/"
	// Objects that rarely change, and how many of them change in a round.
	objects, objectBytes, objectChanges = 12000, 2000, 8
	// Nodes, each of which writes its status several times in a round.
	nodes, statusBytes, statusUpdates = 50, 8000, 10
	// Pods that are created in a round and deleted in the next.
	pods, podBytes = 200, 3000
	// Events of a round. They have new keys and end with their leases: every second lease expires, the others are revoked.
	eventLeases, eventsPerLease, eventBytes, eventTTL = 80, 100, 200, 2

	writers      = 8
	requestLimit = 10 * time.Second
	retryLimit   = time.Minute
	retryPause   = 50 * time.Millisecond
)

// workload writes as a Kubernetes control plane does, and knows what the store must hold after each round.
type workload struct {
	rng      *rand.Rand
	rounds   int
	expected map[string]string
}

func newWorkload(rng *rand.Rand) *workload {
	return &workload{rng: rng, expected: map[string]string{}}
}

// connect returns a client of the first member, which the others' restarts leave running.
func connect(t *testing.T, c *local.Cluster) *clientv3.Client {
	client, err := c.Client(c.Members[0])
	check(t, err)
	t.Cleanup(func() { client.Close() })
	return client
}

func (w *workload) value(bytes int) string {
	value := make([]byte, bytes)
	w.rng.Read(value)
	return string(value)
}

func (w *workload) put(key string, bytes int) clientv3.Op {
	w.expected[key] = w.value(bytes)
	return clientv3.OpPut(key, w.expected[key])
}

func objectKey(n int) string {
	return fmt.Sprintf("%sconfigmaps/team-%02d/settings-%05d", prefix, n%50, n)
}

func podKey(round, n int) string { return fmt.Sprintf("%spods/batch/job-%05d-%03d", prefix, round, n) }

func (w *workload) createObjects(client *clientv3.Client) error {
	var puts []clientv3.Op
	for n := range objects {
		puts = append(puts, w.put(objectKey(n), objectBytes))
	}
	return commit(client, puts, 100)
}

// round writes one round of the load under a watch with previous values, and returns when that watch has seen the last event key end.
func (w *workload) round(client *clientv3.Client) error {
	w.rounds++
	ctx, cancel := context.WithTimeout(context.Background(), 3*retryLimit)
	defer cancel()
	watch := client.Watch(ctx, prefix+"events/", clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithCreatedNotify())
	<-watch
	if err := w.writeEvents(client); err != nil {
		return fmt.Errorf("round %d, events: %w", w.rounds, err)
	}
	if err := w.writeObjects(client); err != nil {
		return fmt.Errorf("round %d, objects: %w", w.rounds, err)
	}
	ended := map[string]bool{}
	for response := range watch {
		for _, e := range response.Events {
			if e.Type == clientv3.EventTypeDelete && e.PrevKv != nil {
				ended[string(e.Kv.Key)] = true
			}
		}
		if len(ended) == eventLeases*eventsPerLease {
			return nil
		}
	}
	return fmt.Errorf("round %d: the watch saw only %d of %d events end", w.rounds, len(ended), eventLeases*eventsPerLease)
}

func (w *workload) writeEvents(client *clientv3.Client) error {
	var requests []func(context.Context) error
	for n := range eventLeases {
		value, name := w.value(eventBytes), w.rng.Uint64()
		requests = append(requests, func(ctx context.Context) error {
			lease, err := client.Grant(ctx, eventTTL)
			if err != nil {
				return err
			}
			var puts []clientv3.Op
			for i := range eventsPerLease {
				key := fmt.Sprintf("%sevents/batch/job-%05d-%03d.%016x", prefix, w.rounds, i, name)
				puts = append(puts, clientv3.OpPut(key, value, clientv3.WithLease(lease.ID)))
			}
			if _, err = client.Txn(ctx).Then(puts...).Commit(); err != nil || n%2 == 0 {
				return err
			}
			if _, err = client.Revoke(ctx, lease.ID); errors.Is(err, rpctypes.ErrLeaseNotFound) {
				return nil // On a busy machine the lease can expire first.
			}
			return err
		})
	}
	return inParallel(requests)
}

func (w *workload) writeObjects(client *clientv3.Client) error {
	var ops []clientv3.Op
	for _, n := range w.rng.Perm(objects)[:objectChanges] {
		ops = append(ops, w.put(objectKey(n), objectBytes))
	}
	for n := range pods {
		ops = append(ops, w.put(podKey(w.rounds, n), podBytes), clientv3.OpDelete(podKey(w.rounds-1, n)))
		delete(w.expected, podKey(w.rounds-1, n))
	}
	err := commit(client, ops, 1)
	for update := 0; update < statusUpdates && err == nil; update++ {
		ops = nil
		for n := range nodes {
			ops = append(ops, w.put(fmt.Sprintf("%sminions/node-%03d", prefix, n), statusBytes))
		}
		err = commit(client, ops, 1)
	}
	return err
}

// compare reads all keys and compares them with what was written.
func (w *workload) compare(client *clientv3.Client) error {
	var found *clientv3.GetResponse
	if err := retried(func(ctx context.Context) (err error) {
		found, err = client.Get(ctx, prefix, clientv3.WithPrefix())
		return err
	}); err != nil {
		return err
	}
	if len(found.Kvs) != len(w.expected) {
		return fmt.Errorf("it has %d keys, but %d were written", len(found.Kvs), len(w.expected))
	}
	for _, kv := range found.Kvs {
		if w.expected[string(kv.Key)] != string(kv.Value) {
			return fmt.Errorf("the value of %s is not the one that was written", kv.Key)
		}
	}
	return nil
}

// fillWAL writes four WAL files of 64 MiB, as the first days of a cluster do. It compacts on the way, so that the database stays small.
func fillWAL(client *clientv3.Client) error {
	value := string(make([]byte, 1<<20))
	for range 32 {
		if err := commit(client, slices.Repeat([]clientv3.Op{clientv3.OpPut("filler", value)}, 8), 1); err != nil {
			return err
		}
		if err := compact(client); err != nil {
			return err
		}
	}
	return commit(client, []clientv3.Op{clientv3.OpDelete("filler")}, 1)
}

// compact removes all history and waits until the first member has done so on disk. It writes first, as kube-apiserver does.
func compact(client *clientv3.Client) error {
	return retried(func(ctx context.Context) error {
		put, err := client.Put(ctx, "compact_rev_key", "")
		if err == nil {
			_, err = client.Compact(ctx, put.Header.Revision, clientv3.WithCompactPhysical())
		}
		return err
	})
}

// commit sends operations in transactions of the given size.
func commit(client *clientv3.Client, ops []clientv3.Op, size int) error {
	var requests []func(context.Context) error
	for chunk := range slices.Chunk(ops, size) {
		requests = append(requests, func(ctx context.Context) error {
			_, err := client.Txn(ctx).Then(chunk...).Commit()
			return err
		})
	}
	return inParallel(requests)
}

func inParallel(requests []func(context.Context) error) error {
	return suite.InParallel(writers, len(requests), func(i int) error { return retried(requests[i]) })
}

// retried repeats a request while a leader is elected. A full database is never retried.
func retried(request func(context.Context) error) error {
	for deadline := time.Now().Add(retryLimit); ; time.Sleep(retryPause) {
		ctx, cancel := context.WithTimeout(context.Background(), requestLimit)
		err := request(ctx)
		cancel()
		if err == nil || errors.Is(err, rpctypes.ErrNoSpace) || time.Now().After(deadline) {
			return err
		}
	}
}
