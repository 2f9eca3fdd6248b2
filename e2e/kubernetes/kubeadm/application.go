package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
)

const (
	namespace  = "default"
	writeEvery = 100 * time.Millisecond
	writesMax  = 20_000
)

// application has a pod on each node, makes ConfigMaps at a steady pace, and follows them with one informer.
type application struct {
	api      *kubernetes.Clientset
	informed cache.Store

	mu           sync.Mutex
	acknowledged map[string]string // identity by name
	last         time.Time         // of the newest of them
	recent       feeling
	surprise     error // what the informer was told of objects that nobody changes
}

type feeling struct {
	written, failed int
	gap             time.Duration
}

func identity(object any) string {
	m := object.(*core.ConfigMap)
	return fmt.Sprint(m.Name, " ", m.UID, " at ", m.ResourceVersion)
}

func startApplication(api *kubernetes.Clientset) (*application, error) {
	a := &application{api: api, acknowledged: map[string]string{}, last: time.Now()}
	ctx, cancel := context.WithTimeout(context.Background(), callLimit)
	defer cancel()
	for _, n := range nodes {
		pod := &core.Pod{ObjectMeta: meta.ObjectMeta{Name: "on-" + n.name()},
			Spec: core.PodSpec{NodeName: n.name(), Containers: []core.Container{{Name: "pause", Image: "localhost/pause:1"}}}}
		if _, err := api.CoreV1().Pods(namespace).Create(ctx, pod, meta.CreateOptions{}); err != nil {
			return nil, err
		}
	}
	surprised := func(err error) {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.surprise = err
	}
	var informer cache.Controller
	a.informed, informer = cache.NewInformerWithOptions(cache.InformerOptions{
		ListerWatcher: cache.NewListWatchFromClient(api.CoreV1().RESTClient(), "configmaps", namespace, fields.Everything()),
		ObjectType:    &core.ConfigMap{},
		Handler: cache.ResourceEventHandlerFuncs{
			UpdateFunc: func(was, is any) {
				if identity(was) != identity(is) {
					surprised(fmt.Errorf("the informer saw %s become %s", identity(was), identity(is)))
				}
			},
			DeleteFunc: func(was any) { surprised(fmt.Errorf("the informer saw the end of %v", was)) },
		}})
	go informer.RunWithContext(context.Background())
	go func() {
		for i := range writesMax {
			go a.write(fmt.Sprint("written-", i))
			time.Sleep(writeEvery)
		}
	}()
	return a, await("the application's pods run", 2*time.Minute, func() error {
		found, err := a.containers()
		if err == nil && len(found) != len(nodes) {
			return fmt.Errorf("%d of them do", len(found))
		}
		return err
	})
}

func (a *application) write(name string) {
	ctx, cancel := context.WithTimeout(context.Background(), callLimit)
	defer cancel()
	made, err := a.api.CoreV1().ConfigMaps(namespace).Create(ctx, &core.ConfigMap{ObjectMeta: meta.ObjectMeta{Name: name}}, meta.CreateOptions{})
	a.mu.Lock()
	defer a.mu.Unlock()
	if err != nil {
		a.recent.failed++
		return
	}
	a.acknowledged[name] = identity(made)
	a.recent.written++
	a.recent.gap, a.last = max(a.recent.gap, time.Since(a.last)), time.Now()
}

// felt returns the results of the writes since it was last called.
func (a *application) felt() feeling {
	a.mu.Lock()
	defer a.mu.Unlock()
	felt := a.recent
	a.recent = feeling{}
	return felt
}

func (a *application) written() map[string]string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return maps.Clone(a.acknowledged)
}

// served waits for thirty more writes.
func (a *application) served() error {
	wanted := len(a.written()) + 30
	return await("the API takes writes", time.Minute, func() error {
		if missing := wanted - len(a.written()); missing > 0 {
			return fmt.Errorf("%d are missing", missing)
		}
		return nil
	})
}

// complete waits until the informer has every acknowledged object, with the UID and resource version that it was made with.
func (a *application) complete() error {
	written := a.written()
	err := await("the informer has all objects", 2*time.Minute, func() error {
		for name, made := range written {
			if has, ok, _ := a.informed.GetByKey(namespace + "/" + name); !ok || identity(has) != made {
				return fmt.Errorf("it lacks %s", made)
			}
		}
		return nil
	})
	a.mu.Lock()
	defer a.mu.Unlock()
	return errors.Join(err, a.surprise)
}

// containers returns the ids of the running containers of the application and of KvorumClusters. It omits the operator, which exits when the
// API server is unreachable for longer than its lease.
func (a *application) containers() (map[string]string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), callLimit)
	defer cancel()
	pods, err := a.api.CoreV1().Pods("").List(ctx, meta.ListOptions{FieldSelector: "metadata.namespace!=kube-system,metadata.namespace!=kvorum-system"})
	if err != nil {
		return nil, err
	}
	found := map[string]string{}
	for _, pod := range pods.Items {
		for _, c := range pod.Status.ContainerStatuses {
			if c.State.Running != nil && pod.DeletionTimestamp == nil {
				found[pod.Name+"/"+c.Name] = c.ContainerID
			}
		}
	}
	return found, nil
}
