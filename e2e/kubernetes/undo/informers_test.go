package undo

import (
	"context"
	"fmt"
	"maps"
	"sync/atomic"
	"testing"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/tools/cache"

	"kvorum.io/e2e/harness/suite"
)

// resource takes RESOURCE[.GROUP].
func (p *plane) resource(name string) dynamic.NamespaceableResourceInterface {
	return p.api.Resource(schema.ParseGroupResource(name).WithVersion("v1"))
}

// An informer follows one resource in all namespaces, as a controller does.
type informer struct {
	resource string
	client   dynamic.ResourceInterface
	cached   cache.Store
	// relists counts the lists after the start. They would hide a missed event.
	relists atomic.Int64
}

func startInformer(t *testing.T, p *plane, resource string) *informer {
	i := &informer{resource: resource, client: p.resource(resource)}
	shared := cache.NewSharedInformer(&cache.ListWatch{
		ListWithContextFunc: func(ctx context.Context, options meta.ListOptions) (runtime.Object, error) {
			i.relists.Add(1)
			return i.client.List(ctx, options)
		},
		WatchFuncWithContext: func(ctx context.Context, options meta.ListOptions) (watch.Interface, error) {
			if options.SendInitialEvents != nil {
				i.relists.Add(1)
			}
			return i.client.Watch(ctx, options)
		},
	}, &unstructured.Unstructured{}, 0)
	go shared.RunWithContext(t.Context())
	if !cache.WaitForCacheSync(suite.Within(limit).Done(), shared.HasSynced) {
		t.Fatalf("the informer of %s has not started", resource)
	}
	i.cached = shared.GetStore()
	i.relists.Store(0)
	return i
}

// checkCurrent fails unless the watch alone has given the informer exactly what the API server lists.
func (i *informer) checkCurrent() error {
	list, err := i.client.List(suite.Within(limit), meta.ListOptions{})
	if err != nil {
		return err
	}
	cached := map[string]string{}
	for _, item := range i.cached.List() {
		object := item.(meta.Object)
		cached[cache.MetaObjectToName(object).String()] = object.GetResourceVersion()
	}
	if i.relists.Load() > 0 {
		return suite.Permanent{Err: fmt.Errorf("the informer of %s had to list again", i.resource)}
	}
	if listed := versions(list.Items); !maps.Equal(cached, listed) {
		return fmt.Errorf("the informer of %s has %v, and the API server has %v", i.resource, cached, listed)
	}
	return nil
}

func versions(objects []unstructured.Unstructured) map[string]string {
	byName := map[string]string{}
	for _, object := range objects {
		byName[cache.MetaObjectToName(&object).String()] = object.GetResourceVersion()
	}
	return byName
}
