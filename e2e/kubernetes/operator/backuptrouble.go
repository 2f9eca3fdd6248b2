package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

// stuckBackup creates a backup whose Jobs can never start, because its PVC does not exist.
func (d deployed) stuckBackup() error {
	return d.take("stuck", "destination: {pvc: {claimName: missing}}")
}

// forgedBackups creates backups that claim to be the newest verified runs of a schedule, although the repository at path has none of them.
func (d deployed) forgedBackups(schedule, path string) error {
	cluster, err := d.get()
	if err != nil {
		return err
	}
	// The operator allows for this much difference between clocks.
	completed := time.Now().UTC().Add(4 * time.Minute).Format(time.RFC3339)
	for _, name := range []string{"forged-1", "forged-2"} {
		stored, err := json.Marshal(object{"namespace": d.namespace, "name": name, "uid": "none", "status": object{
			"phase": "Verified", "startedAt": completed, "completedAt": completed, "clusterUID": cluster.text("metadata", "uid"),
			"destination": object{"pvc": object{"claimName": backupClaim, "path": path}},
			"artefact":    object{"id": name + "-0123abcd", "clusterID": cluster.text("status", "clusterID"), "toRevision": 1 << 40},
		}})
		if err != nil {
			return err
		}
		forged, err := json.Marshal(object{
			"apiVersion": "kvorum.io/v1alpha1", "kind": "KvorumBackup", "spec": object{"clusterRef": d.name, "deletionPolicy": "Delete"},
			"metadata": object{
				"name": name, "namespace": d.namespace,
				"labels":      object{"kvorum.io/schedule": schedule},
				"annotations": object{"kvorum.io/stored-status": string(stored)},
			},
		})
		if err != nil {
			return err
		}
		if err := d.apply(string(forged)); err != nil {
			return err
		}
	}
	return nil
}

func isForged(backup object) bool {
	return strings.HasPrefix(backup.text("metadata", "name"), "forged-")
}

// troubleIsReported checks the statuses of the stuck backup, the forged ones and the cluster, and then deletes those backups.
func (d deployed) troubleIsReported() error {
	err := await("the stuck and the forged backups are reported", 2*time.Minute, func() error {
		for name, want := range map[string]string{"stuck": "Pending Stalled", "forged-1": "Failed NotFound", "forged-2": "Failed NotFound"} {
			b, err := d.kube.get("-n", d.namespace, "kvb", name)
			if err != nil {
				return err
			}
			if got := b.text("status", "phase") + " " + b.text("status", "reason"); got != want {
				return fmt.Errorf("%s is %q, expected %q: %v", name, got, want, b.at("status"))
			}
		}
		cluster, err := d.get()
		if err != nil {
			return err
		}
		conditions := fmt.Sprint(cluster.at("status", "conditions"))
		status, _ := cluster.condition("BackupHealthy")
		if status != "True" || !strings.Contains(conditions, "KvorumBackup stuck is stalled") || strings.Contains(conditions+fmt.Sprint(cluster.at("status", "backup")), "forged") {
			return fmt.Errorf("the cluster has the backups %v and the conditions %s", cluster.at("status", "backup"), conditions)
		}
		return nil
	})
	if err != nil {
		return err
	}
	_, err = d.ctl("-n", d.namespace, "delete", "kvb", "stuck", "forged-1", "forged-2", "--timeout=1m")
	return err
}
