package main

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

// manifest is the cluster as a user keeps it in Git. The rest of the specification follows as lines of YAML.
func (d deployed) manifest(replicas int, whenDeleted string, rest ...string) string {
	return fmt.Sprintf(`
apiVersion: v1
kind: Namespace
metadata: {name: %[1]s}
---
apiVersion: kvorum.io/v1alpha1
kind: KvorumCluster
metadata: {name: %[2]s, namespace: %[1]s}
spec:
  replicas: %[3]d
  version: %[4]s
  image: {repository: %[5]s}
  storage: {size: 1Gi, storageClassName: local, retention: {whenDeleted: %[6]s}}
  resources: {requests: {cpu: 50m, memory: 256Mi}, limits: {memory: 768Mi}}
  auth: {enabled: true}
  config: {bcrypt-cost: "4"}
  update: {minReadySeconds: 2}
  %[7]s
`, d.namespace, d.name, replicas, oldVersion, storeImage, whenDeleted, strings.Join(rest, "\n  "))
}

// witness is what must survive: a key, and the ids of the cluster and its members.
type witness struct {
	deployed
	identity string
}

// startWithData applies the manifest and writes the key that a witness looks for.
func (d deployed) startWithData(manifest string) (witness, error) {
	if err := d.apply(manifest); err != nil {
		return witness{}, err
	}
	if err := d.ready(5 * time.Minute); err != nil {
		return witness{}, err
	}
	a, err := d.access()
	if err != nil {
		return witness{}, err
	}
	c, err := a.client(a.endpoints()...)
	if err != nil {
		return witness{}, err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if _, err := c.Put(ctx, "kept", "value"); err != nil {
		return witness{}, err
	}
	o, err := d.get()
	if err != nil {
		return witness{}, err
	}
	return witness{d, identity(o)}, nil
}

// survives waits for Ready, and fails unless the same members serve the same data.
func (w witness) survives(what string) error {
	begin := time.Now()
	if err := w.ready(5 * time.Minute); err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	if value, err := w.read("kept"); err != nil || value != "value" {
		return fmt.Errorf("%s: the cluster is Ready, and the key has the value %q: %v", what, value, err)
	}
	o, err := w.get()
	if err != nil {
		return err
	}
	if identity(o) != w.identity {
		return fmt.Errorf("%s: the cluster is %s, and was %s", what, identity(o), w.identity)
	}
	note("%s: Ready with its data after %v", what, time.Since(begin).Round(time.Second))
	return nil
}

func (d deployed) delete(cascade string) error {
	return d.tool("kubectl", "-n", d.namespace, "delete", "kvc", d.name, "--cascade="+cascade, "--timeout=3m")
}

// deleteAndApplyAgain is what people and GitOps tools do to move an object or to change a fixed field.
func deleteAndApplyAgain(w *world) error {
	d := deployed{w, "again", "again"}
	kept, err := d.startWithData(d.manifest(1, "Delete"))
	if err != nil {
		return err
	}
	pods, err := d.uids()
	if err != nil {
		return err
	}
	if err := d.delete("orphan"); err != nil {
		return err
	}
	if err := d.unchanged(pods); err != nil {
		return fmt.Errorf("after the orphan deletion: %w", err)
	}
	if err := w.apply(d.manifest(1, "Retain")); err != nil {
		return err
	}
	if err := kept.survives("orphaned and applied"); err != nil {
		return err
	}
	if err := d.unchanged(pods); err != nil {
		return fmt.Errorf("after the adoption: %w", err)
	}
	// Argo CD deletes in the foreground. The CAs and root's password go with the cluster.
	if err := d.delete("foreground"); err != nil {
		return err
	}
	if err := w.apply(d.manifest(1, "Retain")); err != nil {
		return err
	}
	if err := kept.survives("deleted and applied"); err != nil {
		return err
	}
	return w.tool("kubectl", "delete", "namespace", d.namespace, "--wait=false")
}

// startEmptyOnRequest asks for an empty cluster beside the PVC that a deleted one has left.
func startEmptyOnRequest(w *world) error {
	d := deployed{w, "anew", "anew"}
	if _, err := d.startWithData(d.manifest(1, "Retain")); err != nil {
		return err
	}
	if err := d.delete("background"); err != nil {
		return err
	}
	if err := d.apply(d.manifest(1, "Retain", "bootstrap: {empty: true}")); err != nil {
		return err
	}
	if err := d.ready(5 * time.Minute); err != nil {
		return err
	}
	if value, err := d.read("kept"); err != nil || value != "" {
		return fmt.Errorf("with bootstrap.empty the key has the value %q: %v", value, err)
	}
	claims, err := d.list("-n", d.namespace, "pvc", "-l", d.selector())
	if err != nil || len(claims) != 2 {
		return fmt.Errorf("there are %d PVCs instead of the retained and the new one: %v", len(claims), err)
	}
	err = await("the retained PVC needs no attention", time.Minute, func() error {
		o, err := d.get()
		if status, _ := o.condition("OperatorAttention"); err != nil || status != "False" {
			return fmt.Errorf("OperatorAttention is %q: %v", status, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return w.tool("kubectl", "delete", "namespace", d.namespace, "--wait=false")
}

// veleroOrder is the order in which Velero restores these kinds.
var veleroOrder = []string{"pvc", "secrets", "configmaps", "pods", "services", "kvc", "kvm", "kvo"}

// restoreANamespace imitates Velero, and then a restore of only the KvorumCluster followed by its PVCs.
func restoreANamespace(w *world) error {
	d := deployed{w, "velero", "velero"}
	kept, err := d.startWithData(d.manifest(3, "Delete"))
	if err != nil {
		return err
	}
	if err := d.operate("last-week", "restart: {members: [velero-2]}", 4*time.Minute); err != nil {
		return err
	}
	if err := d.ready(time.Minute); err != nil {
		return err
	}
	backup, err := d.saveNamespace()
	if err != nil {
		return err
	}
	if err := backup.replace(veleroOrder...); err != nil {
		return err
	}
	restored, err := d.pods()
	if err != nil {
		return err
	}
	neverRestarted := map[string]string{}
	for name, pod := range restored {
		neverRestarted[name] = pod.text("metadata", "uid") + "/0"
	}
	if err := kept.survives("restored in Velero's order"); err != nil {
		return err
	}
	if err := d.unchanged(neverRestarted); err != nil {
		return fmt.Errorf("the restored pods: %w", err)
	}
	if o, err := w.get("-n", d.namespace, "kvo", "last-week"); err != nil || o.text("status", "phase") != "Rejected" {
		return fmt.Errorf("the restored operation has the status %v: %v", o.at("status"), err)
	}
	if err := backup.replace("kvc"); err != nil {
		return err
	}
	if err := d.tells(time.Minute, "waits for that cluster's PVCs"); err != nil {
		return err
	}
	if err := backup.create("pvc"); err != nil {
		return err
	}
	if err := kept.survives("restored from the PVCs alone"); err != nil {
		return err
	}
	return w.tool("kubectl", "delete", "namespace", d.namespace, "--wait=false")
}

// namespaceBackup holds objects by kind, without what a backup tool drops when it restores them.
type namespaceBackup struct {
	deployed
	objects map[string][]object
}

func (d deployed) saveNamespace() (namespaceBackup, error) {
	backup := namespaceBackup{d, map[string][]object{}}
	for _, kind := range veleroOrder {
		out, err := d.ctl("-n", d.namespace, "get", kind, "-o", "json")
		if err != nil {
			return backup, err
		}
		var all object
		if err := json.Unmarshal([]byte(out), &all); err != nil {
			return backup, err
		}
		for _, o := range all.objects("items") {
			if o.name() != "kube-root-ca.crt" {
				backup.objects[kind] = append(backup.objects[kind], asRestored(o))
			}
		}
	}
	return backup, nil
}

func asRestored(o object) object {
	delete(o, "status")
	metadata, _ := o.at("metadata").(map[string]any)
	for _, field := range []string{"uid", "resourceVersion", "creationTimestamp", "generation", "ownerReferences", "managedFields"} {
		delete(metadata, field)
	}
	annotations, _ := o.at("metadata", "annotations").(map[string]any)
	delete(annotations, "pv.kubernetes.io/bind-completed")
	delete(annotations, "pv.kubernetes.io/bound-by-controller")
	spec, _ := o.at("spec").(map[string]any)
	delete(spec, "nodeName")
	if o.text("spec", "clusterIP") != "None" {
		delete(spec, "clusterIP")
		delete(spec, "clusterIPs")
	}
	return o
}

// replace deletes the namespace, makes its volumes available again, and restores these kinds into a new one.
func (b namespaceBackup) replace(kinds ...string) error {
	if err := b.tool("kubectl", "delete", "namespace", b.namespace, "--timeout=4m"); err != nil {
		return err
	}
	for _, claim := range b.objects["pvc"] {
		if _, err := b.ctl("patch", "pv", claim.text("spec", "volumeName"), "--type=merge", "-p", `{"spec":{"claimRef":{"uid":null,"resourceVersion":null}}}`); err != nil {
			return err
		}
	}
	if _, err := b.ctl("create", "namespace", b.namespace); err != nil {
		return err
	}
	if _, err := b.ctl("-n", b.namespace, "wait", "--for=create", "serviceaccount/default"); err != nil {
		return err
	}
	return b.create(kinds...)
}

// create leaves an object that exists as it is, as Velero does.
func (b namespaceBackup) create(kinds ...string) error {
	for _, kind := range kinds {
		list, err := json.Marshal(object{"apiVersion": "v1", "kind": "List", "items": b.objects[kind]})
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		_, err = b.command(ctx, string(list), "kubectl", "create", "-f", "-")
		cancel()
		if err != nil && !onlyAlreadyExists(err.Error()) {
			return err
		}
	}
	return nil
}

func onlyAlreadyExists(errors string) bool {
	existing := strings.Count(errors, "(AlreadyExists)")
	return existing > 0 && existing == strings.Count(errors, "Error from server")
}
