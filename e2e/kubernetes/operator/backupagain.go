package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// backupAppliedAgain deletes a cluster with its data and its KvorumBackup, and applies both again, as a GitOps tool does. The backup must be found and not
// taken again, the empty cluster must not write to the repository, and a recovery from the repository must have the keys.
func backupAppliedAgain(w *world) error {
	d := deployed{w, "applied-again", "shop"}
	cluster := shopCluster(d.namespace, d.name, "shop", "")
	if err := w.apply(shopPlace(d.namespace, strings.Repeat("ab", 32), "") + "---" + cluster); err != nil {
		return err
	}
	if err := d.ready(3 * time.Minute); err != nil {
		return err
	}
	if err := d.fill("real", 20); err != nil {
		return err
	}
	before, err := d.content()
	if err != nil {
		return err
	}
	monday, err := d.takeUntil("monday", "Completed")
	if err != nil {
		return err
	}
	id := monday.text("status", "artefact", "id")
	if err := d.restoredWithoutStatus("monday", id); err != nil {
		return fmt.Errorf("after an orphan deletion and a restore of the object: %w", err)
	}

	if err := w.tool("kubectl", "-n", d.namespace, "delete", "kvb", "monday", "--cascade=orphan"); err != nil {
		return err
	}
	if err := w.tool("kubectl", "-n", d.namespace, "delete", "kvc", d.name); err != nil {
		return err
	}
	if err := w.apply(cluster); err != nil {
		return err
	}
	if err := d.ready(3 * time.Minute); err != nil {
		return err
	}
	if _, err := d.takeUntil("monday", "Completed"); err != nil {
		return err
	}
	tuesday, err := d.takeUntil("tuesday", "Failed")
	if err != nil {
		return fmt.Errorf("the empty cluster's backup: %w", err)
	}
	if reason := tuesday.text("status", "reason"); reason != "ForeignRepository" {
		return fmt.Errorf("the empty cluster's backup failed with %s: %s", reason, tuesday.text("status", "message"))
	}
	if err := d.onlyBackup("monday", id); err != nil {
		return fmt.Errorf("after both objects were applied again: %w", err)
	}

	recovered := deployed{w, d.namespace, "recovered"}
	if err := w.apply(shopCluster(d.namespace, recovered.name, "shop", "bootstrap: {recovery: {location: 'pvc://backups/shop'}}")); err != nil {
		return err
	}
	if err := recovered.ready(5 * time.Minute); err != nil {
		return err
	}
	after, err := recovered.content()
	if err != nil {
		return err
	}
	if !slices.Equal(before, after) {
		return fmt.Errorf("%d keys before, %d after the recovery; first difference: %s", len(before), len(after), difference(before, after))
	}
	if _, err := recovered.takeUntil("wednesday", "Completed"); err != nil {
		return fmt.Errorf("the recovered cluster's backup: %w", err)
	}
	return w.tool("kubectl", "delete", "namespace", d.namespace, "--timeout=4m")
}

// takeUntil applies a KvorumBackup whose deletion deletes its data, and waits for a phase.
func (d deployed) takeUntil(name, phase string) (object, error) {
	if err := d.take(name, "deletionPolicy: Delete"); err != nil {
		return nil, err
	}
	return d.backupPhase(name, 3*time.Minute, phase)
}

// restoredWithoutStatus deletes a KvorumBackup with --cascade=orphan, and creates it again as Velero does: with its annotations, and without UID and status.
func (d deployed) restoredWithoutStatus(name, id string) error {
	saved, err := d.kube.get("-n", d.namespace, "kvb", name)
	if err != nil {
		return err
	}
	if err := d.tool("kubectl", "-n", d.namespace, "delete", "kvb", name, "--cascade=orphan"); err != nil {
		return err
	}
	restored, err := json.Marshal(object{
		"apiVersion": saved["apiVersion"], "kind": saved["kind"], "spec": saved["spec"],
		"metadata": object{"name": name, "namespace": d.namespace, "annotations": saved.at("metadata", "annotations")},
	})
	if err != nil {
		return err
	}
	if err := d.apply(string(restored)); err != nil {
		return err
	}
	if _, err := d.backupPhase(name, time.Minute, "Completed"); err != nil {
		return err
	}
	err = await("the restored backup is found in the repository", 3*time.Minute, func() error {
		b, err := d.kube.get("-n", d.namespace, "kvb", name)
		if status, reason := b.condition("Confirmed"); err == nil && status != "True" {
			err = fmt.Errorf("Confirmed is %q (%s): %s", status, reason, b.text("status", "message"))
		}
		return err
	})
	if err != nil {
		return err
	}
	return d.onlyBackup(name, id)
}

// onlyBackup checks that the repository holds the backup with this id and no other, and that the KvorumBackup names it.
func (d deployed) onlyBackup(name, id string) error {
	backup, err := d.kube.get("-n", d.namespace, "kvb", name)
	if err != nil {
		return err
	}
	dir, err := d.volume(backupClaim)
	if err != nil {
		return err
	}
	manifests, err := os.ReadDir(filepath.Join(dir, "shop", "backups"))
	if err != nil {
		return err
	}
	if found := backup.text("status", "artefact", "id"); found != id || len(manifests) != 1 || manifests[0].Name() != id+".json" {
		return fmt.Errorf("expected only the backup %s, but %s names %s and the repository holds %v", id, name, found, manifests)
	}
	return nil
}
