package main

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"kvorum.io/e2e/harness/suite"
)

const (
	restoreGood = "restoreInPlace: {backupRef: good, acknowledgeDataLoss: true}"
	// exclusiveVolume can be mounted on every node, but only by one pod at a time.
	exclusiveVolume = "failed-restores-backups"
	leakedSecret    = "kvorum-user-leaked"
)

var rightKey, wrongKey = strings.Repeat("0f", 32), strings.Repeat("a5", 32)

// failedRestores requests restores that cannot succeed while clients write, and then one that can while a node is down.
func failedRestores(w *world) error {
	d := deployed{w, "failed-restores", "db"}
	var saved []string
	var leaked access
	return suite.InOrder(
		d.createExclusiveVolume,
		func() error { return d.placeBackups(rightKey) },
		func() error {
			return w.apply(strings.Replace(shopCluster(d.namespace, d.name, "db", ""), "replicas: 1", "replicas: 3", 1))
		},
		func() error { return d.ready(6 * time.Minute) },
		func() error { return d.fill("saved", 50) },
		func() (err error) { saved, err = d.content(); return err },
		func() (err error) { leaked, err = d.createLeakedUser(); return err },
		func() error { return d.take("good", "type: Full") },
		func() error { _, err := d.backupPhase("good", 3*time.Minute, "Completed"); return err },
		func() error { return d.tool("kubectl", "-n", d.namespace, "delete", "secret", leakedSecret) },
		func() error {
			return d.undisturbed("failures", d.withAWrongKey, d.withoutRoomForAPvc, d.withoutTheBackupsPvc, d.whilePaused)
		},
		func() error { return d.withoutANode(saved, leaked) },
		func() error { return w.tool("kubectl", "delete", "namespace", d.namespace, "--wait=false") })
}

func (d deployed) createExclusiveVolume() error {
	dir := filepath.Join(d.run, "volumes", exclusiveVolume)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return d.apply(fmt.Sprintf(`{apiVersion: v1, kind: PersistentVolume, metadata: {name: %s}, spec: {capacity: {storage: 1Gi},
  accessModes: [ReadWriteOncePod], storageClassName: local, local: {path: %s}, nodeAffinity: {required: %s}}}`, exclusiveVolume, dir, anyNode))
}

// createLeakedUser returns the working credentials of a new KvorumUser.
func (d deployed) createLeakedUser() (access, error) {
	err := suite.InOrder(
		func() error {
			return d.apply(fmt.Sprintf(`{apiVersion: kvorum.io/v1alpha1, kind: KvorumUser, metadata: {name: leaked, namespace: %s},
  spec: {clusterRef: %s, username: leaked, permissions: [{prefix: leaked/, access: Read}]}}`, d.namespace, d.name))
		},
		func() error {
			return d.tool("kubectl", "-n", d.namespace, "wait", "kvorumuser/leaked", "--for=condition=Ready", "--timeout=2m")
		})
	if err != nil {
		return access{}, err
	}
	a, err1 := d.access()
	secret, err2 := d.kube.get("-n", d.namespace, "secret", leakedSecret)
	password, err3 := base64.StdEncoding.DecodeString(secret.text("data", "password"))
	if err := errors.Join(err1, err2, err3); err != nil {
		return access{}, err
	}
	a.user, a.password = "leaked", string(password)
	return a, a.expectLogin(true)
}

// expectLogin checks the first definite response of any member to a login.
func (a access) expectLogin(wanted bool) error {
	accepted := false
	err := await("a member responds to a login", time.Minute, func() error {
		failure := errors.New("no member has an address")
		for _, endpoint := range a.endpoints() {
			c, err := a.dial(3*time.Second, endpoint)
			if accepted = err == nil; accepted {
				return c.Close()
			}
			if errors.Is(err, rpctypes.ErrAuthFailed) {
				return nil
			}
			failure = err
		}
		return failure
	})
	if err == nil && accepted != wanted {
		return fmt.Errorf("the login was accepted: %t", accepted)
	}
	return err
}

func (d deployed) placeBackups(key string) error {
	return d.apply(strings.Replace(shopPlace(d.namespace, key, "volumeName: "+exclusiveVolume+","), "ReadWriteOnce", "ReadWriteOncePod", 1))
}

func (d deployed) request(name, task string) error {
	return d.apply(fmt.Sprintf("{apiVersion: kvorum.io/v1alpha1, kind: KvorumOperation, metadata: {name: %s, namespace: %s}, spec: {clusterRef: %s, %s}}",
		name, d.namespace, d.name, task))
}

// ends requests an operation, and expects this result within a time that is far below its deadline.
func (d deployed) ends(name, task, phase, words string) error {
	if err := d.request(name, task); err != nil {
		return err
	}
	return d.ended(name, 2*time.Minute, phase, words)
}

func (d deployed) ended(name string, limit time.Duration, phase, words string) error {
	var o object
	begin := time.Now()
	err := await("the operation "+name+" ends", limit, func() (err error) {
		if o, err = d.kube.get("-n", d.namespace, "kvo", name); err == nil && o.text("status", "finishedAt") == "" {
			return fmt.Errorf("its status is %v", o.at("status"))
		}
		return err
	})
	if err != nil {
		return err
	}
	note("%s after %v: %s: %s", name, time.Since(begin).Round(time.Second), o.text("status", "phase"), o.text("status", "message"))
	if o.text("status", "phase") != phase || !strings.Contains(o.text("status", "message"), words) {
		return fmt.Errorf("the operation %s should be %s with %q", name, phase, words)
	}
	return nil
}

// undisturbed fails if the steps lose a write, make the writers wait, or replace a pod.
func (d deployed) undisturbed(prefix string, steps ...func() error) error {
	before, err := d.uids()
	if err != nil {
		return err
	}
	l, err := d.startLedger(prefix)
	if err != nil {
		return err
	}
	defer l.stop()
	if err := suite.InOrder(steps...); err != nil {
		return err
	}
	if pause := l.longest(); pause > longPause {
		return fmt.Errorf("no write was acknowledged for %v", pause)
	}
	text, err := l.finish()
	if err != nil {
		return err
	}
	note("%s", text)
	return await("the cluster has exactly its former pods", time.Minute, func() error {
		if after, err := d.uids(); err != nil || !maps.Equal(before, after) {
			return fmt.Errorf("it had %v, and has %v: %v", before, after, err)
		}
		return nil
	})
}

func (d deployed) startLedger(prefix string) (*ledger, error) {
	a, err := d.access()
	if err != nil {
		return nil, err
	}
	l := write(prefix, a)
	if _, err := l.served(time.Minute); err != nil {
		l.stop()
		return nil, err
	}
	l.begin()
	return l, nil
}

func (d deployed) withAWrongKey() error {
	return suite.InOrder(
		func() error { return d.placeBackups(wrongKey) },
		func() error { return d.ends("wrong-key", restoreGood, "Failed", "WrongKey") },
		func() error { return d.tool("kubectl", "-n", d.namespace, "delete", "secret", "backup-key") },
		func() error { return d.ends("no-key", restoreGood, "Failed", "Secret backup-key") },
		func() error { return d.placeBackups(rightKey) })
}

func (d deployed) withoutRoomForAPvc() error {
	return suite.InOrder(
		func() error {
			return d.tool("kubectl", "-n", d.namespace, "create", "quota", "claims", "--hard=persistentvolumeclaims=4")
		},
		func() error {
			return d.tool("kubectl", "-n", d.namespace, "wait", "quota/claims", "--for=jsonpath={.status.used.persistentvolumeclaims}=4", "--timeout=1m")
		},
		func() error { return d.ends("quota", restoreGood, "Failed", "exceeded quota") },
		func() error { return d.tool("kubectl", "-n", d.namespace, "delete", "quota", "claims") })
}

func (d deployed) withoutTheBackupsPvc() error {
	return suite.InOrder(
		func() error {
			return d.tool("kubectl", "-n", d.namespace, "delete", "pvc", backupClaim, "--timeout=1m")
		},
		func() error { return d.awaitBackupLoss(true) },
		func() error { return d.ends("no-pvc", restoreGood, "Rejected", "the PVC "+backupClaim) },
		func() error {
			return d.tool("kubectl", "patch", "pv", exclusiveVolume, "--type=json", "-p", `[{"op":"remove","path":"/spec/claimRef"}]`)
		},
		func() error { return d.placeBackups(rightKey) },
		func() error { return d.awaitBackupLoss(false) })
}

func (d deployed) awaitBackupLoss(lost bool) error {
	return await("the operator sees what became of the backups' PVC", 2*time.Minute, func() error {
		o, err := d.get()
		if _, reason := o.condition("BackupHealthy"); err != nil || (reason == "DestinationLost") != lost {
			return fmt.Errorf("BackupHealthy has the reason %q: %v", reason, err)
		}
		return nil
	})
}

// whilePaused leaves one restore waiting beyond its deadline, and interrupts the plugin that waits for another.
func (d deployed) whilePaused() error {
	return suite.InOrder(
		func() error { return d.patch(`{"paused": true}`) },
		func() error { return d.ends("late", "deadlineSeconds: 5, "+restoreGood, "Failed", "did not start") },
		d.interruptARestore,
		func() error { return d.patch(`{"paused": false}`) },
		func() error { return d.ready(time.Minute) })
}

func (d deployed) interruptARestore() error {
	plugin := exec.Command(d.pluginPath(), "-n", d.namespace, "restore", d.name, "good", "--acknowledge-data-loss")
	var said bytes.Buffer
	plugin.Env, plugin.Stderr = d.env(), &said
	out, err := plugin.StdoutPipe()
	if err != nil {
		return err
	}
	if err := plugin.Start(); err != nil {
		return err
	}
	stop := time.AfterFunc(2*time.Minute, func() { _ = plugin.Process.Kill() })
	defer stop.Stop()
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if strings.Contains(lines.Text(), "spec.paused") {
			// A process in the background ignores SIGINT, and the plugin treats both signals alike.
			err = plugin.Process.Signal(syscall.SIGTERM)
		}
	}
	if exit := plugin.Wait(); err != nil || !strings.Contains(said.String(), "had not started, and was withdrawn") {
		return fmt.Errorf("the interrupted plugin said %q: %w", said.String(), errors.Join(err, exit))
	}
	return nil
}

// withoutANode turns off the node of a follower, lets a restore fail, and then restores the backup.
func (d deployed) withoutANode(saved []string, leaked access) error {
	node, err := d.spareNode()
	if err != nil {
		return err
	}
	number := strings.TrimPrefix(node, "node")
	if err := d.script("node.sh", "stop", number); err != nil {
		return err
	}
	err = suite.InOrder(
		func() error { return d.nodeLost(node) },
		func() error {
			return d.undisturbed("node",
				func() error { return d.placeBackups(wrongKey) },
				func() error { return d.ends("wrong-key-without-a-node", restoreGood, "Failed", "WrongKey") },
				func() error { return d.placeBackups(rightKey) })
		},
		func() error { return d.restoreUnderWrites(leaked) })
	if err := errors.Join(err, d.script("node.sh", number)); err != nil {
		return err
	}
	// The backup after the restore needs the PVC that the restore has read.
	if err := d.ended("good", 6*time.Minute, "Succeeded", "is verified"); err != nil {
		return err
	}
	after, err := d.content()
	after = slices.DeleteFunc(after, func(pair string) bool { return strings.HasPrefix(pair, "restore/") })
	if err != nil || !slices.Equal(saved, after) {
		return fmt.Errorf("the backup has %d keys, and the restored cluster %d: %v", len(saved), len(after), err)
	}
	return nil
}

// spareNode returns a node with one member and without the operator.
func (d deployed) spareNode() (string, error) {
	members, err := d.pods()
	if err != nil {
		return "", err
	}
	operators, err := d.list("-n", operatorNamespace, "pods")
	if err != nil {
		return "", err
	}
	count := map[string]int{}
	for _, pod := range members {
		count[pod.text("spec", "nodeName")]++
	}
	for _, pod := range operators {
		delete(count, pod.text("spec", "nodeName"))
	}
	for _, node := range slices.Backward(slices.Sorted(maps.Keys(count))) {
		if count[node] == 1 {
			return node, nil
		}
	}
	return "", fmt.Errorf("no node without the operator has exactly one member: %v", count)
}

func (d deployed) restoreUnderWrites(leaked access) error {
	l, err := d.startLedger("restore")
	if err != nil {
		return err
	}
	defer l.stop()
	if err := d.request("good", restoreGood); err != nil {
		return err
	}
	if err := d.tool("kubectl", "-n", d.namespace, "wait", "kvo/good", "--for=jsonpath={.status.step}=Grow", "--timeout=4m"); err != nil {
		return err
	}
	if err := leaked.expectLogin(false); err != nil {
		return fmt.Errorf("the password of a Secret that was deleted after the backup: %w", err)
	}
	if _, err := l.served(time.Minute); err != nil {
		return err
	}
	pause := l.longest()
	note("the restore stopped writes for %v", pause)
	if pause >= time.Minute {
		return fmt.Errorf("the restore stopped writes for %v", pause)
	}
	backups, err := d.list("-n", d.namespace, "kvb")
	if !slices.ContainsFunc(backups, func(b object) bool {
		return strings.Contains(b.name(), "-before-restore-") && b.text("status", "phase") == "Completed"
	}) {
		return fmt.Errorf("none of the %d backups has the last writes: %v", len(backups), err)
	}
	return nil
}
