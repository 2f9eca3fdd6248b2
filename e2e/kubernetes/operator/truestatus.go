package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"kvorum.io/e2e/harness/suite"
)

// viewerYaml is a user who may read the cluster's namespace and nothing else, and a quota that has room for one PVC.
const viewerYaml = `
apiVersion: v1
kind: ServiceAccount
metadata: {name: viewer, namespace: watched}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: viewer, namespace: watched}
rules: [{apiGroups: [kvorum.io], resources: ["*"], verbs: [get, list]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: viewer, namespace: watched}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: viewer}
subjects: [{kind: ServiceAccount, name: viewer, namespace: watched}]
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: one-volume, namespace: watched}
spec: {hard: {persistentvolumeclaims: "1"}}
`

// trueStatus reverts a scale-up that a quota refuses, and then takes the operator away in three ways. A user who may read only the cluster's
// namespace must be warned of each, and of nothing while the operator works.
func trueStatus(w *world) error {
	d := deployed{w, "watched", "kv"}
	if err := suite.InOrder(func() error { return d.apply(d.manifest(1, "Delete")) }, func() error { return d.ready(5 * time.Minute) }); err != nil {
		return err
	}
	viewer, err := d.viewer()
	if err != nil {
		return err
	}
	defer os.Remove(viewer)
	shows := func(first, text string) func() error {
		return func() error {
			out, err := d.plugin("--kubeconfig", viewer, "-n", d.namespace, "status", d.name)
			line, _, _ := strings.Cut(out, "\n")
			if err != nil || !strings.HasPrefix(line, first) || !strings.Contains(line, text) {
				return fmt.Errorf("kubectl kvorum status does not begin with %s and %q: %s (error: %v)", first, text, out, err)
			}
			note("%s", line)
			return nil
		}
	}
	step := func(tool string, args ...string) func() error {
		return func() error { return w.tool(tool, args...) }
	}
	return suite.InOrder(
		func() error { return d.patch(`{"replicas": 3}`) },
		func() error { return d.awaitMessage("Ready", "exceeded quota") },
		func() error { return d.patch(`{"replicas": 1}`) },
		func() error { return d.ready(30 * time.Second) },
		shows("Cluster:", d.name),
		step("kubectl", "-n", operatorNamespace, "scale", "deployment/kvorum-operator", "--replicas=0"),
		func() error { return w.awaitLease("renewTime") },
		shows("Warning:", "scaled to zero"),
		func() error { return w.helm("watchNamespaces={default}") },
		step("kubectl", "-n", operatorNamespace, "scale", "deployment/kvorum-operator", "--replicas=1"),
		func() error { return w.awaitLease("acquireTime") },
		shows("Warning:", "watchNamespaces includes watched"),
		step("helm", "uninstall", "kvorum", "-n", operatorNamespace, "--wait"),
		shows("Warning:", "uninstalled"),
		func() error { return w.helm() },
		func() error { return d.patch(`{"update": {"minReadySeconds": 3}}`) },
		func() error { return d.ready(2 * time.Minute) },
		shows("Cluster:", d.name),
		step("kubectl", "delete", "namespace", d.namespace, "--wait=false"))
}

// viewer creates the user of viewerYaml, and returns the path of a kubeconfig for it.
func (d deployed) viewer() (string, error) {
	if err := d.apply(viewerYaml); err != nil {
		return "", err
	}
	token, err1 := d.ctl("-n", d.namespace, "create", "token", "viewer")
	cluster, err2 := d.ctl("config", "view", "--minify", "--flatten", "-o", "jsonpath={.clusters[0].cluster}")
	if err := errors.Join(err1, err2); err != nil {
		return "", err
	}
	path := filepath.Join(d.run, "viewer.conf")
	return path, os.WriteFile(path, fmt.Appendf(nil, `apiVersion: v1
kind: Config
current-context: viewer
clusters: [{name: test, cluster: %s}]
users: [{name: viewer, user: {token: %s}}]
contexts: [{name: viewer, context: {cluster: test, user: viewer}}]
`, cluster, strings.TrimSpace(token)), 0o600)
}

// awaitLease waits until a time in the operator's Lease is more than a minute old. For acquireTime, the Lease must also be held.
func (w *world) awaitLease(field string) error {
	return await("the Lease's "+field+" is a minute old", 4*time.Minute, func() error {
		lease, err := w.api.call("GET", "/apis/coordination.k8s.io/v1/namespaces/"+operatorNamespace+"/leases/kvorum-operator", "")
		if err != nil {
			return err
		}
		held := time.Since(stamp(lease.text("spec", "renewTime"))) < 10*time.Second
		if time.Since(stamp(lease.text("spec", field))) < 70*time.Second || held != (field == "acquireTime") {
			return fmt.Errorf("its spec is %v", lease.at("spec"))
		}
		return nil
	})
}
