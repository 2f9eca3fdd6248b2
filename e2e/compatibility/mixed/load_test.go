package mixed

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"kvorum.io/e2e/harness/local"
)

// longTTL outlasts every test, so that no lease expires.
const longTTL = 3600

// retried repeats a call that may fail while members start or elect a leader.
func retried[T any](t testing.TB, call func(context.Context) (T, error)) T {
	t.Helper()
	for deadline := time.Now().Add(limit); ; time.Sleep(20 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		result, err := call(ctx)
		cancel()
		if err == nil {
			return result
		}
		if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
}

// login connects as a user whose password is its name. It also works while authentication is off.
func login(t testing.TB, user string, members ...*local.Member) *clientv3.Client {
	t.Helper()
	config := clientv3.Config{Endpoints: local.URLs(members...), Username: user, Password: user, DialTimeout: limit, Logger: zap.NewNop()}
	client := retried(t, func(context.Context) (*clientv3.Client, error) { return clientv3.New(config) })
	t.Cleanup(func() { client.Close() })
	return client
}

// enableAuth adds the users root and app. The second may use the keys that begin with "app/".
func enableAuth(t *testing.T, m *local.Member) {
	t.Helper()
	for _, name := range []string{"root", "app"} {
		etcdctl(t, m, "user", "add", name+":"+name)
		etcdctl(t, m, "role", "add", name)
		etcdctl(t, m, "user", "grant-role", name, name)
	}
	etcdctl(t, m, "role", "grant-permission", "app", "--prefix", "readwrite", "app/")
	etcdctl(t, m, "auth", "enable")
}

type written struct {
	revision int64
	lease    clientv3.LeaseID
}

// load writes and watches with one client, whichever program serves, and remembers what was acknowledged.
type load struct {
	// writing is locked to hold up the writers.
	writing sync.RWMutex
	client  *clientv3.Client
	writers sync.WaitGroup
	stop    context.CancelFunc
	pause   atomic.Int64 // nanoseconds that each writer waits in addition

	mutex   sync.Mutex
	keys    map[string]written
	newest  int64    // the highest revision that was acknowledged
	watched int64    // the last revision that the watcher has received
	faults  []string // of the watcher
}

// startLoad needs a store without keys.
func startLoad(t *testing.T, client *clientv3.Client) *load {
	ctx, stop := context.WithCancel(t.Context())
	l := &load{client: client, stop: stop, keys: map[string]written{}, watched: 1}
	go l.watch(t.Context())
	for writer := range 8 {
		l.writers.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				l.write(ctx, fmt.Sprintf("app/%d/%d", writer, n), n)
				time.Sleep(5*time.Millisecond + time.Duration(l.pause.Load()))
			}
		})
	}
	return l
}

// slow reduces the load for a long test.
func (l *load) slow() { l.pause.Store(int64(300 * time.Millisecond)) }

func (l *load) write(ctx context.Context, key string, n int) {
	l.writing.RLock()
	defer l.writing.RUnlock()
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	var lease clientv3.LeaseID
	if n%4 >= 2 {
		granted, err := l.client.Grant(ctx, longTTL)
		if err != nil {
			return
		}
		lease = granted.ID
	}
	operations := []clientv3.Op{clientv3.OpPut(key, key, clientv3.WithLease(lease)), clientv3.OpPut("app/shared", key)}
	if n%4 == 1 {
		operations[1] = clientv3.OpDelete("app/shared")
	}
	response, err := l.client.Txn(ctx).If(clientv3.Compare(clientv3.Version(key), "=", 0)).Then(operations...).Commit()
	if err != nil || !response.Succeeded {
		return
	}
	if n%4 == 3 {
		_, _ = l.client.Revoke(ctx, lease)
		return
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.keys[key] = written{response.Header.Revision, lease}
	l.newest = max(l.newest, response.Header.Revision)
}

// watch expects each revision once and in order, because each changes a key that it watches.
func (l *load) watch(ctx context.Context) {
	for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		for response := range l.client.Watch(ctx, "app/", clientv3.WithPrefix(), clientv3.WithRev(l.lastWatched()+1)) {
			l.mutex.Lock()
			for i, event := range response.Events {
				revision := event.Kv.ModRevision
				if revision != l.watched+1 && (i == 0 || revision != l.watched) {
					l.faults = append(l.faults, fmt.Sprintf("revision %d after %d", revision, l.watched))
				}
				l.watched = revision
			}
			l.mutex.Unlock()
		}
	}
}

func (l *load) lastWatched() int64 {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.watched
}

// acknowledged returns the keys that must exist, and the revision of the newest.
func (l *load) acknowledged() (map[string]written, int64) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return maps.Clone(l.keys), l.newest
}

// advance waits until more writes were acknowledged and watched.
func (l *load) advance(t *testing.T, m *local.Member, revisions int64) {
	t.Helper()
	_, from := l.acknowledged()
	await(t, m, "more writes", func() bool {
		_, newest := l.acknowledged()
		return min(newest, l.lastWatched()) >= from+revisions
	})
}

// finish stops the writers, and checks what the watcher has received.
func (l *load) finish(t *testing.T, m *local.Member) {
	t.Helper()
	l.stop()
	l.writers.Wait()
	_, newest := l.acknowledged()
	await(t, m, "the last event", func() bool { return l.lastWatched() >= newest })
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if len(l.faults) > 0 {
		t.Fatalf("the watcher received %s", l.faults)
	}
}

// holds checks that a member has the keys with their revisions and leases.
func holds(t *testing.T, m *local.Member, keys map[string]written) {
	t.Helper()
	client := login(t, "root", m)
	found := map[string]written{}
	for _, kv := range retried(t, func(ctx context.Context) (*clientv3.GetResponse, error) {
		return client.Get(ctx, "app/", clientv3.WithPrefix())
	}).Kvs {
		found[string(kv.Key)] = written{kv.ModRevision, clientv3.LeaseID(kv.Lease)}
	}
	leases := map[clientv3.LeaseID]bool{clientv3.NoLease: true}
	for _, lease := range retried(t, client.Leases).Leases {
		leases[lease.ID] = true
	}
	for key, want := range keys {
		if found[key] != want || !leases[want.lease] {
			t.Fatalf("%s has %s as %v instead of %v; its lease exists: %t", m.Name, key, found[key], want, leases[want.lease])
		}
	}
}
