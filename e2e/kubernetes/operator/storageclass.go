package main

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// movingYaml is a cluster of one member whose memory limit is too low to start with.
var movingYaml = `
apiVersion: v1
kind: Namespace
metadata: {name: moving}
---
apiVersion: kvorum.io/v1alpha1
kind: KvorumCluster
metadata: {name: moving, namespace: moving}
spec:
  replicas: 1
  version: ` + oldVersion + `
  storage: {size: 1Gi, storageClassName: local, retention: {whenDeleted: Delete}}
  resources: {requests: {cpu: 50m, memory: 48Mi}, limits: {memory: 48Mi}}
  auth: {enabled: true}
  config: {bcrypt-cost: "4"}
  update: {minReadySeconds: 2}
`

// storageClass corrects a memory limit after the status has named it, and then moves the only
// member to another storage class while a client writes. At first that class does not exist.
func storageClass(w *world) error {
	d := deployed{w, "moving", "moving"}
	if err := w.apply(movingYaml); err != nil {
		return err
	}
	if err := d.tells(2*time.Minute, "moving-0 was OOMKilled", "48Mi"); err != nil {
		return err
	}
	if err := d.patch(`{"resources": {"requests": {"memory": "256Mi"}, "limits": {"memory": "768Mi"}}}`); err != nil {
		return err
	}
	if err := d.ready(3 * time.Minute); err != nil {
		return err
	}
	if err := d.patch(`{"storage": {"storageClassName": "moved"}}`); err != nil {
		return err
	}
	err := await("the status names the missing StorageClass", time.Minute, func() error {
		o, err := d.get()
		if err != nil {
			return err
		}
		if _, reason := o.condition("StorageHealthy"); reason != "StorageClassNotFound" {
			return fmt.Errorf("StorageHealthy has the reason %s", reason)
		}
		return d.onlyClaim("local")
	})
	if err != nil {
		return err
	}
	err = d.underWrites("moving/", 1, func(*ledger) error {
		if err := w.staticClass("moved"); err != nil {
			return err
		}
		if err := await("the member has moved", 4*time.Minute, func() error { return d.onlyClaim("moved") }); err != nil {
			return err
		}
		return d.ready(time.Minute)
	})
	if err != nil {
		return err
	}
	if err := d.voters(1); err != nil {
		return err
	}
	_, err = w.ctl("delete", "namespace/"+d.namespace, "storageclass/moved", "--timeout=2m")
	return err
}

// staticClass creates a StorageClass and gives it one of the free local volumes.
func (w *world) staticClass(name string) error {
	err := await("a free volume has the class "+name, time.Minute, func() error {
		volumes, err := w.list("pv")
		if err != nil {
			return err
		}
		for _, v := range volumes {
			// A volume that a restore has reserved for its PVC is Available too.
			if v.text("status", "phase") == "Available" && v.at("spec", "claimRef") == nil && v.text("spec", "storageClassName") == "local" {
				// The resourceVersion makes the patch fail if another scenario has just bound the volume.
				patch := fmt.Sprintf(`{"metadata": {"resourceVersion": %q}, "spec": {"storageClassName": %q}}`, v.text("metadata", "resourceVersion"), name)
				_, err := w.ctl("patch", "pv", v.name(), "--type=merge", "-p", patch)
				return err
			}
		}
		return errors.New("no local volume is free")
	})
	if err != nil {
		return err
	}
	return w.apply(`
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: ` + name + `}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
`)
}

// onlyClaim fails unless the cluster has one PVC, of this storage class.
func (d deployed) onlyClaim(class string) error {
	classes, err := d.ctl("-n", d.namespace, "get", "pvc", "-l", d.selector(), "-o", "jsonpath={.items[*].spec.storageClassName}")
	if err == nil && strings.TrimSpace(classes) != class {
		err = fmt.Errorf("the PVCs have the classes %q, want one of %s", classes, class)
	}
	return err
}
