package main

import (
	"fmt"
	"strings"
	"time"
)

// deletedByMistake asks to delete a protected cluster, its namespace, its PVC and its CAs. The admission policy refuses each request and says what to do, and
// the same requests pass once the protection is off.
func deletedByMistake(w *world) error {
	d := deployed{w, "protected", "shop"}
	if err := w.apply(shopPlace(d.namespace, strings.Repeat("ab", 32), "") + "---" + shopCluster(d.namespace, d.name, "shop", "deletion: {protect: true}")); err != nil {
		return err
	}
	if err := d.ready(3 * time.Minute); err != nil {
		return err
	}
	// A second owner keeps it through a foreground deletion. On OpenShift, only who may delete an object may add one.
	err := await("the CA's ConfigMap has a second owner", time.Minute, func() error {
		trust, err := w.get("-n", d.namespace, "configmap", d.name+"-ca")
		if owners := trust.objects("metadata", "ownerReferences"); err == nil && len(owners) != 2 {
			return fmt.Errorf("its owners are %v", owners)
		}
		return err
	})
	if err != nil {
		return err
	}
	protected := [][]string{
		{"kvc", d.name}, {"kvc", "--all", "--cascade=foreground"}, {"namespace", d.namespace}, {"pvc", "-l", d.selector()},
		{"secret", d.name + "-client-ca"}, {"secret", d.name + "-peer-ca"},
	}
	// A dry run passes admission too, and leaves the cluster intact while the API server has not yet loaded the policy's parameters.
	tryToDelete := func(what []string) error {
		_, err := w.ctl(append([]string{"-n", d.namespace, "delete", "--dry-run=server"}, what...)...)
		return err
	}
	for _, what := range protected {
		err := await(fmt.Sprint("the deletion of ", what, " is refused"), time.Minute, func() error {
			if err := tryToDelete(what); err == nil || !strings.Contains(err.Error(), "kubectl patch kvorumcluster shop -n "+d.namespace) {
				return fmt.Errorf("the answer is %v", err)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	for _, other := range [][]string{{"pvc", backupClaim}, {"secret", "backup-key"}, {"secret", d.name + "-0-client-tls"}} {
		if err := tryToDelete(other); err != nil {
			return fmt.Errorf("%v is not protected: %w", other, err)
		}
	}
	if err := d.patch(`{"deletion": {"protect": false}}`); err != nil {
		return err
	}
	for _, what := range protected {
		if err := await(fmt.Sprint(what, " can be deleted"), time.Minute, func() error { return tryToDelete(what) }); err != nil {
			return err
		}
	}
	return w.tool("kubectl", "delete", "namespace", d.namespace, "--timeout=4m")
}
