package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"kvorum.io/e2e/harness/suite"
)

// azurite runs e2e/tools/backup/emulators.sh for Azurite alone.
func (w *world) azurite(args ...string) error {
	cmd := exec.Command(filepath.Join(w.root, "e2e", "tools", "backup", "emulators.sh"), args...)
	cmd.Env = append(os.Environ(), "EMULATOR_HOST="+hostAddress(), "EMULATORS=azure")
	return suite.ErrorOf(suite.Output(cmd))
}

// backupAzure restores a backup from Azurite into a new cluster, and deletes it after its own cluster is gone.
// It uses an account key, because the nodes have no webhook for a workload identity.
func backupAzure(w *world) error {
	dir := filepath.Join(w.run, "azurite")
	defer w.azurite("stop", dir)
	if err := suite.InOrder(func() error { return w.azurite("build") }, func() error { return w.azurite("start", dir) }); err != nil {
		return err
	}
	b, err := readBucket(dir)
	if err != nil {
		return err
	}
	old, err := w.usersCluster("azure", "")
	if err != nil {
		return err
	}
	fresh := deployed{w, old.namespace, "restored"}
	storage := fmt.Sprintf("{azure: {account: kvorum, container: backups, prefix: shop, endpoint: '%s', caSecretRef: azure, credentialsSecretRef: azure}}", b.values["AZURITE_ENDPOINT"])
	kubectl := func(args ...string) func() error {
		return func() error { _, err := w.ctl(append([]string{"-n", old.namespace}, args...)...); return err }
	}
	var taken object
	return suite.InOrder(
		kubectl("create", "secret", "generic", "azure", "--from-file=ca.crt="+b.values["EMULATOR_CA_FILE"], "--from-literal=AZURE_STORAGE_KEY="+b.values["AZURITE_KEY"]),
		kubectl("create", "serviceaccount", "cloud"),
		// Only the cluster may name the endpoint.
		func() error { return old.take("too-early", "destination: "+storage) },
		kubectl("wait", "kvb/too-early", "--for=jsonpath={.status.reason}=DestinationNotAllowed", "--timeout=50s"),
		kubectl("patch", "kvc", old.name, "--type=json", "-p",
			"[{op: replace, path: /spec/backup/destination, value: "+storage+"}, {op: add, path: /spec/backup/serviceAccountName, value: cloud}]"),
		func() error { return old.patch(`{"backup": {"compress": true, "scratchStorageClassName": "local"}}`) },
		func() error { return old.fill("old", 20) },
		func() error { return old.take("in-azure", "deletionPolicy: Delete, verify: true") },
		func() (err error) { taken, err = old.backupPhase("in-azure", 3*time.Minute, "Verified"); return err },
		func() error {
			recovery := fmt.Sprintf("bootstrap: {recovery: {location: '%s', source: %s}}", taken.text("status", "artefact", "uri"), storage)
			return w.apply(shopCluster(fresh.namespace, fresh.name, fresh.name, recovery))
		},
		func() error { return fresh.ready(3 * time.Minute) },
		func() error { return fresh.hasContentOf(old) },
		kubectl("delete", "kvc", old.name, fresh.name, "--timeout=50s"),
		// Without its ServiceAccount the Job waits, so that it can be looked at.
		kubectl("delete", "serviceaccount", "cloud"),
		kubectl("delete", "kvb", "in-azure", "--wait=false"),
		func() error {
			return await("the deletion has the backup's ServiceAccount", time.Minute,
				kubectl("wait", "job/in-azure-delete-1", "--for=jsonpath={.spec.template.spec.serviceAccountName}=cloud", "--timeout=5s"))
		},
		kubectl("create", "serviceaccount", "cloud"),
		func() error { return await("the container has no manifest", 2*time.Minute, b.hasNoAzureManifest) },
		kubectl("delete", "namespace", old.namespace, "--wait=false"))
}

func (b bucket) hasNoAzureManifest() error {
	list, err := exec.Command("curl", "-sf", "-m", "30", "--noproxy", "*", "--cacert", b.values["EMULATOR_CA_FILE"],
		"-H", "Authorization: Bearer "+b.values["AZURITE_TOKEN"], b.values["AZURITE_ENDPOINT"]+"/backups?restype=container&comp=list").Output()
	if err == nil && (strings.Contains(string(list), "shop/backups/") || !strings.Contains(string(list), "shop/deleted/")) {
		err = fmt.Errorf("the container has %s", list)
	}
	return err
}
