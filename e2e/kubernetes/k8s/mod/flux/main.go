// Command flux applies the manifests on its standard input once, with the library and the field
// manager of Flux's kustomize-controller. It prints each object with its kstatus, as JSON.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"github.com/fluxcd/cli-utils/pkg/kstatus/polling"
	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/normalize"
	"github.com/fluxcd/pkg/ssa/utils"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

type result struct {
	Action  string
	Status  string
	Message string
	Object  map[string]any
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	config, err := clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))
	if err != nil {
		return err
	}
	config.QPS, config.WarningHandler = -1, rest.NoWarnings{}
	c, err := client.New(config, client.Options{})
	if err != nil {
		return err
	}
	objects, err := utils.ReadObjects(os.Stdin)
	if err != nil {
		return err
	}
	if err := normalize.UnstructuredList(objects); err != nil {
		return err
	}
	owner := ssa.Owner{Field: "kustomize-controller", Group: "kustomize.toolkit.fluxcd.io"}
	manager := ssa.NewResourceManager(c, polling.NewStatusPoller(c, c.RESTMapper(), polling.Options{}), owner)
	manager.SetOwnerLabels(objects, "kvorum-clusters", "flux-system")
	changes, err := manager.ApplyAllStaged(ctx, objects, ssa.DefaultApplyOptions())
	if err != nil {
		return err
	}
	actions, results := changes.ToMap(), map[string]result{}
	for _, o := range objects {
		name := utils.FmtUnstructured(o)
		if results[name], err = observe(ctx, c, o, actions[name]); err != nil {
			return err
		}
	}
	return json.NewEncoder(os.Stdout).Encode(results)
}

func observe(ctx context.Context, c client.Client, o *unstructured.Unstructured, action ssa.Action) (result, error) {
	found := new(unstructured.Unstructured)
	found.SetGroupVersionKind(o.GroupVersionKind())
	if err := c.Get(ctx, client.ObjectKeyFromObject(o), found); err != nil {
		return result{Action: action.String(), Status: status.NotFoundStatus.String()}, client.IgnoreNotFound(err)
	}
	health, err := status.Compute(found)
	if err != nil {
		return result{}, err
	}
	return result{action.String(), health.Status.String(), health.Message, found.Object}, nil
}
