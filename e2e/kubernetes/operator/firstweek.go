package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// weekYaml is a cluster as somebody keeps it in Git, in a namespace with a quota on everything and a LimitRange.
var weekYaml = `
apiVersion: v1
kind: Namespace
metadata: {name: week, labels: {pod-security.kubernetes.io/enforce: restricted}}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: all, namespace: week}
spec: {hard: {limits.cpu: "4", limits.memory: 4Gi, requests.cpu: "2", requests.memory: 3Gi, persistentvolumeclaims: "2"}}
---
apiVersion: v1
kind: LimitRange
metadata: {name: all, namespace: week}
spec: {limits: [{type: Container, max: {memory: 1Gi}}]}
---
apiVersion: kvorum.io/v1alpha1
kind: KvorumCluster
metadata: {name: week, namespace: week}
spec:
  replicas: 1
  version: ` + oldVersion + `
  image: {repository: ` + storeImage + `}
  storage: {size: 1Gi, storageClassName: local, retention: {whenDeleted: Delete}}
  resources: {requests: {cpu: 50m, memory: 256Mi}, limits: {cpu: "1", memory: 768Mi}}
  update: {maintenanceWindows: [{schedule: "0 4 * * *"}]}
`

// firstWeek follows a new user: it enables the webhook beside a running cluster, adds an application, syncs from Git, and
// uninstalls and reinstalls the operator by both methods.
func firstWeek(w *world) error {
	d := deployed{w, "week", "week"}
	crds := filepath.Join(w.root, "crds")
	if err := w.tool("kubectl", "delete", "-f", crds, "--ignore-not-found", "--timeout=1m"); err != nil {
		return err
	}
	if err := w.helm("injection.enabled=false"); err != nil {
		return err
	}
	if err := w.apply(weekYaml); err != nil {
		return err
	}
	if err := d.ready(3 * time.Minute); err != nil {
		return err
	}
	before, err := d.uids()
	if err != nil {
		return err
	}
	begin := time.Now()
	if err := w.helm("injection.enabled=true"); err != nil {
		return err
	}
	note("upgrade with the webhook: %v", time.Since(begin).Round(time.Second))
	steps := []func() error{
		func() error { return w.inSync(crds) },
		w.besideQuota,
		w.mishaps,
		func() error { return d.ready(time.Minute) },
		func() error { return w.comesAndGoes(d) },
		func() error { return d.unchanged(before) },
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	if err := w.tool("kubectl", "delete", "namespace", d.namespace, "--timeout=3m"); err != nil {
		return err
	}
	if err := w.tool("helm", "uninstall", "kvorum", "-n", operatorNamespace, "--wait"); err != nil {
		return err
	}
	return w.fromNothing(crds)
}

// inSync checks that a GitOps tool would see no drift in the CRDs, the chart's objects and a cluster after the operator has reconciled them.
func (w *world) inSync(crds string) error {
	manifest, err := w.command(context.Background(), "", "helm", "get", "manifest", "kvorum", "-n", operatorNamespace)
	if err != nil {
		return err
	}
	for name, text := range map[string]string{"chart.yaml": manifest, "week.yaml": weekYaml} {
		file := filepath.Join(w.run, name)
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			return err
		}
		if err := w.same("-f", file); err != nil {
			return err
		}
	}
	return w.same("-f", crds)
}

// same fails if the objects in the API server differ from the files.
func (w *world) same(files ...string) error {
	out, err := w.ctl(append([]string{"diff", "--server-side", "--force-conflicts"}, files...)...)
	if err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	return nil
}

// besideQuota runs an application with an agent where each container needs limits.
func (w *world) besideQuota() error {
	about := `, labels: {kvorum.io/inject: week}, annotations: {kvorum.io/prefixes: app/}`
	pod := strings.Replace(waiter("week", "app", about, ""), "args: [wait]", "args: [wait], resources: {limits: {cpu: 100m, memory: 64Mi}}", 1)
	if err := w.apply(pod); err != nil {
		return err
	}
	return await("the application runs beside its agent", 2*time.Minute, func() error {
		p, err := w.get("-n", "week", "pod", "app")
		if err != nil {
			return err
		}
		if status, reason := p.condition("Ready"); status != "True" || !hasAgent(p) {
			return fmt.Errorf("Ready is %q (%s), agent: %v", status, reason, hasAgent(p))
		}
		return nil
	})
}

// comesAndGoes uninstalls and reinstalls the operator, with Helm and with the bundle. The cluster keeps running throughout.
func (w *world) comesAndGoes(d deployed) error {
	if err := w.tool("helm", "uninstall", "kvorum", "-n", operatorNamespace, "--wait"); err != nil {
		return err
	}
	if err := w.bundled(func() error { return nil }); err != nil {
		return err
	}
	o, err := d.get()
	if err != nil {
		return err
	}
	if o.at("metadata", "deletionTimestamp") != nil {
		return errors.New("kubectl delete of the bundle deletes the clusters")
	}
	return w.helm()
}

// bundled installs the operator without Helm, calls do, and uninstalls the operator.
func (w *world) bundled(do func() error) error {
	bundle := filepath.Join(w.root, "charts", "bundle.yaml")
	if err := w.tool("kubectl", "apply", "--server-side", "-f", filepath.Join(w.root, "charts", "namespace.yaml"), "-f", bundle); err != nil {
		return err
	}
	if err := w.tool("kubectl", "-n", operatorNamespace, "rollout", "status", "deployment/kvorum-operator", "--timeout=3m"); err != nil {
		return err
	}
	if err := do(); err != nil {
		return err
	}
	if err := w.tool("kubectl", "delete", "-f", bundle, "--cascade=foreground", "--timeout=3m"); err != nil {
		return err
	}
	return w.tool("kubectl", "wait", "--for=jsonpath={.status.phase}=Active", "namespace/"+operatorNamespace)
}

// fromNothing installs the operator without its CRDs, which it must have created by the time it is ready.
func (w *world) fromNothing(crds string) error {
	if err := w.tool("kubectl", "delete", "-f", crds, "--timeout=1m"); err != nil {
		return err
	}
	return w.bundled(func() error { return w.same("-f", crds) })
}
