package compare

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	storage "go.etcd.io/etcd/client/v3/kubernetes"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	typed "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/clientcmd"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/harness/suite"
)

const (
	nodePrefix = "/registry/leases/kube-node-lease/"
	renewEvery = 10 * time.Second
	// leaseBytes is about what a Lease takes with its owner reference and managed fields.
	leaseBytes = 500
	// inFlight is the sum of the API server's default --max-requests-inflight and --max-mutating-requests-inflight.
	inFlight = 600
)

// nodes sends the leases of many nodes straight to the store, after a fifth of that load as a warm-up.
func nodes(c comparison) {
	c.TakeTurns(func(server measure.Server) {
		cluster, w := c.withAuth(server), named("node-leases")
		w.run(cluster.Target, c.Scaled(w.count/5))
		written := c.DiskWrittenMiB()
		s := w.run(cluster.Target, c.Scaled(w.count))
		cluster.AwaitIdle()
		cluster.Note("Node leases: renewals, /s", s.Rate())
		cluster.Note("Node leases: p99 of a renewal, ms", s.Millis[99])
		cluster.Note("Node leases: CPU for one renewal, µs", s.cpuMicros())
		cluster.Note("Node leases: the load generator's CPU for one renewal, µs", s.LoadSeconds*1e6/float64(s.Ops))
		cluster.Note("Node leases: anonymous memory, MiB", cluster.Usage().AnonymousMiB)
		cluster.Note("Node leases: written to disk, MiB", c.DiskWrittenMiB()-written)
	})
}

// nodeLeases renews each node's lease twice, with the API server's transaction and under the watch of its cache.
func nodeLeases(t *measure.Target, nodes int) measure.Result {
	clients, ctx, total := t.Connections(len(t.URLs)), t.Limited(workloadLimit), 2*nodes
	stored := measure.Must(clients[0].Get(ctx, nodePrefix, clientv3.WithPrefix(), clientv3.WithKeysOnly(), clientv3.WithLimit(int64(nodes))))
	responses := clients[0].Watch(clientv3.WithRequireLeader(ctx), nodePrefix, clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithRev(stored.Header.Revision+1))
	watch := t.Begin(measure.Load{Workers: 1, Count: 1}, func(measure.Call) error {
		seen := 0
		for response := range responses {
			if seen += len(response.Events); seen == total {
				return nil
			}
		}
		return fmt.Errorf("the watch has seen %d of %d renewals", seen, total)
	})
	// A failed renewal leaves the watch waiting, until its client is closed.
	t.Defer(func() { clients[0].Watcher.Close() })
	// A renewal holds its node's revision while it is under way.
	revisions := make([]chan int64, nodes)
	for i, kv := range stored.Kvs {
		revisions[i] = make(chan int64, 1)
		revisions[i] <- kv.ModRevision
	}
	value := []byte(strings.Repeat(randomValue(256), 2)[:leaseBytes])
	result := t.Run(measure.Load{Workers: inFlight, Count: total, Interval: t.Period(renewEvery) / time.Duration(nodes)}, func(c measure.Call) error {
		node := c.Number % nodes
		response, err := storage.Client{Client: clients[c.Worker%len(clients)]}.OptimisticPut(
			c, string(stored.Kvs[node].Key), value, <-revisions[node], storage.PutOptions{GetOnFailure: true})
		revisions[node] <- response.Revision
		if err == nil && !response.Succeeded {
			return fmt.Errorf("another client has changed %s", stored.Kvs[node].Key)
		}
		return err
	})
	watch.Wait()
	return result
}

// api puts a control plane without nodes on the store.
func api(c comparison) {
	c.Exec(nil, "kubernetes/k8s/build.sh", "control")
	c.TakeTurns(func(server measure.Server) {
		cluster, run := c.withAuth(server), filepath.Join(c.Work, "k8s")
		variables := []string{"K8S_NODES=0", "K8S_RUN=" + run, "K8S_ETCD=" + strings.Join(cluster.URLs, ","),
			"K8S_APISERVER_ARGS=" + strings.Join(cluster.TLSFlags("--etcd-cafile", "--etcd-certfile", "--etcd-keyfile"), " ")}
		c.Defer(func() { // This must also run after an interrupt, which Exec would not.
			down := exec.Command("kubernetes/k8s/down.sh")
			down.Env = append(down.Environ(), variables...)
			_ = down.Run()
		})
		c.Exec(variables, "kubernetes/k8s/up.sh")
		config := measure.Must(clientcmd.BuildConfigFromFlags("", filepath.Join(run, "admin.conf")))
		config.QPS = -1
		used := cluster.Using(func() { configMaps(cluster.Target, measure.Must(typed.NewForConfig(config)).ConfigMaps("default")) })
		cluster.Note("Through kube-apiserver: CPU of the store, s", used.CPUSeconds)
		cluster.Note("Through kube-apiserver: anonymous memory, MiB", used.AnonymousMiB)
		cluster.Note("Through kube-apiserver: data directories, MiB", measure.DiskBytes(cluster.Dir)/(1<<20))
	})
}

// configMaps creates objects of 1 KiB. It then updates 100 of them and lists 5 pages each second, for 15 seconds and under a watch.
func configMaps(t *measure.Target, api typed.ConfigMapInterface) {
	const callers = 64
	objects, updates := make([]*core.ConfigMap, t.Size(20_000)), t.Size(1500)
	created := t.Run(measure.Load{Workers: callers, Count: len(objects)}, func(c measure.Call) (err error) {
		object := &core.ConfigMap{ObjectMeta: meta.ObjectMeta{Name: fmt.Sprint("load-", c.Number)}, Data: map[string]string{"text": strings.Repeat("x", 1024)}}
		objects[c.Number], err = api.Create(c, object, meta.CreateOptions{})
		return err
	})
	from := measure.Must(api.List(t.Limited(time.Minute), meta.ListOptions{Limit: 1})).ResourceVersion
	var delays measure.Latencies
	watch := t.Begin(measure.Load{Workers: 1, Count: 1}, func(c measure.Call) error {
		ctx, cancel := context.WithTimeout(c, workloadLimit)
		defer cancel()
		return watchUpdates(ctx, api, from, updates, &delays)
	})
	lists := t.Begin(measure.Load{Workers: callers, Count: t.Size(75), Interval: time.Second / 5}, func(c measure.Call) error {
		return suite.ErrorOf(api.List(c, meta.ListOptions{Limit: 500}))
	})
	updated := t.Run(measure.Load{Workers: callers, Count: updates, Interval: time.Second / 100}, func(c measure.Call) error {
		objects[c.Number].Data["due"] = fmt.Sprint(c.Due.UnixNano())
		return suite.ErrorOf(api.Update(c, objects[c.Number], meta.UpdateOptions{}))
	})
	watch.Wait()
	t.Note("Through kube-apiserver: objects created, /s", created.Rate())
	t.Note("Through kube-apiserver: p99 of updates, ms", updated.Millis[99])
	t.Note("Through kube-apiserver: p99 until a watcher sees an update, ms", delays.Result(0).Millis[99])
	t.Note("Through kube-apiserver: p99 of listing 500 objects, ms", lists.Wait().Millis[99])
}

// watchUpdates records the delay of each event from the time at which its update was due.
func watchUpdates(ctx context.Context, api typed.ConfigMapInterface, from string, count int, delays *measure.Latencies) error {
	watcher, err := api.Watch(ctx, meta.ListOptions{ResourceVersion: from})
	if err != nil {
		return err
	}
	defer watcher.Stop()
	for seen := 0; seen < count; {
		event, open := <-watcher.ResultChan()
		if !open && seen > 0 { // A busy API server ends a watch that falls behind, and an informer goes on from where it was.
			return watchUpdates(ctx, api, from, count-seen, delays)
		}
		changed, ok := event.Object.(*core.ConfigMap)
		if !ok {
			return fmt.Errorf("the watch has ended after %d of %d events: %v", seen, count, event.Object)
		}
		from = changed.ResourceVersion
		if due, err := strconv.ParseInt(changed.Data["due"], 10, 64); err == nil {
			delays.Add(time.Since(time.Unix(0, due)))
			seen++
		}
	}
	return nil
}
