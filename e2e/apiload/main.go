// Command apiload fills a Kubernetes API server with objects, then changes them at a steady pace while it watches and lists them.
//
//	apiload -kubeconfig FILE [-objects 20000] [-rate 100] [-seconds 15]
//
// Prints one JSON line: objects created per second, and the p99 latency of changes, watch events and lists in milliseconds.
// Changes and events count from the moment at which the change was due, so a stall cannot hide by slowing the load.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	typed "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/clientcmd"
)

const (
	callers     = 64
	objectBytes = 1024
	pageSize    = 500
	listsPerSec = 5
	limit       = 4 * time.Minute
)

func main() {
	kubeconfig := flag.String("kubeconfig", "", "of a cluster that is there for this test")
	objects := flag.Int("objects", 20_000, "ConfigMaps of 1 KiB")
	rate := flag.Int("rate", 100, "changes a second")
	seconds := flag.Int("seconds", 15, "for how long")
	flag.Parse()
	if *kubeconfig == "" || *rate < 1 || *seconds < 1 || *rate**seconds > *objects {
		fmt.Fprintln(os.Stderr, "apiload: it takes -kubeconfig, and -rate times -seconds between 1 and -objects")
		os.Exit(2)
	}
	if err := run(*kubeconfig, *objects, *rate, *seconds); err != nil {
		fmt.Fprintln(os.Stderr, "apiload:", err)
		os.Exit(1)
	}
}

func run(kubeconfig string, count, rate, seconds int) error {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return err
	}
	config.QPS = -1
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return err
	}
	api := client.CoreV1().ConfigMaps("default")
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()

	objects := make([]*core.ConfigMap, count)
	begin := time.Now()
	_, err = paced(count, 0, func(i int, _ time.Time) (err error) {
		made := &core.ConfigMap{ObjectMeta: meta.ObjectMeta{Name: fmt.Sprint("load-", i)}, Data: map[string]string{"text": strings.Repeat("x", objectBytes)}}
		objects[i], err = api.Create(ctx, made, meta.CreateOptions{})
		return err
	})
	if err != nil {
		return err
	}
	created := float64(count) / time.Since(begin).Seconds()
	now, err := api.List(ctx, meta.ListOptions{Limit: 1})
	if err != nil {
		return err
	}

	var writes, events, lists []time.Duration
	all, ctx := errgroup.WithContext(ctx)
	all.Go(func() (err error) {
		events, err = watch(ctx, api, now.ResourceVersion, rate*seconds)
		return err
	})
	all.Go(func() (err error) {
		writes, err = paced(rate*seconds, time.Second/time.Duration(rate), func(i int, due time.Time) error {
			objects[i].Data["due"] = fmt.Sprint(due.UnixNano())
			_, err := api.Update(ctx, objects[i], meta.UpdateOptions{})
			return err
		})
		return err
	})
	all.Go(func() (err error) {
		lists, err = paced(listsPerSec*seconds, time.Second/listsPerSec, func(int, time.Time) error {
			_, err := api.List(ctx, meta.ListOptions{Limit: pageSize})
			return err
		})
		return err
	})
	if err := all.Wait(); err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(map[string]float64{"create": created, "write": p99(writes), "watch": p99(events), "list": p99(lists)})
}

// paced makes calls at a fixed interval, and returns each call's latency from the time at which it was due.
func paced(count int, interval time.Duration, call func(i int, due time.Time) error) ([]time.Duration, error) {
	took := make([]time.Duration, count)
	var calls errgroup.Group
	calls.SetLimit(callers)
	begin := time.Now()
	for i := range count {
		due := begin.Add(time.Duration(i) * interval)
		time.Sleep(time.Until(due))
		calls.Go(func() error {
			defer func() { took[i] = time.Since(due) }()
			return call(i, due)
		})
	}
	return took, calls.Wait()
}

func watch(ctx context.Context, api typed.ConfigMapInterface, from string, count int) ([]time.Duration, error) {
	watcher, err := api.Watch(ctx, meta.ListOptions{ResourceVersion: from})
	if err != nil {
		return nil, err
	}
	defer watcher.Stop()
	var took []time.Duration
	for len(took) < count {
		event, open := <-watcher.ResultChan()
		if !open && len(took) > 0 { // a busy API server ends watches that fall behind; informers go on from where they were
			rest, err := watch(ctx, api, from, count-len(took))
			return append(took, rest...), err
		}
		changed, ok := event.Object.(*core.ConfigMap)
		if !ok {
			return nil, fmt.Errorf("the watch ended after %d of %d events: %v", len(took), count, event.Object)
		}
		from = changed.ResourceVersion
		if due, err := strconv.ParseInt(changed.Data["due"], 10, 64); err == nil {
			took = append(took, time.Since(time.Unix(0, due)))
		}
	}
	return took, nil
}

func p99(took []time.Duration) float64 {
	slices.Sort(took)
	return took[len(took)*99/100].Seconds() * 1000
}
