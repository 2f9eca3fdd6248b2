package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// follower returns a member that does not lead, with the node of its pod. It prefers one on the operator's node, which is the harder case when that node fails.
func (d deployed) follower() (name, node string, err error) {
	leader, _, err := d.leader()
	if err != nil {
		return "", "", err
	}
	pods, err := d.pods()
	if err != nil {
		return "", "", err
	}
	operators, err := d.list("-n", operatorNamespace, "pods", "-l", "app.kubernetes.io/name=kvorum-operator")
	if err != nil {
		return "", "", err
	}
	for candidate, pod := range pods {
		where := pod.text("spec", "nodeName")
		if candidate != leader && (name == "" || len(operators) > 0 && operators[0].text("spec", "nodeName") == where) {
			name, node = candidate, where
		}
	}
	if name == "" {
		return "", "", errors.New("the cluster has no follower")
	}
	return name, node, nil
}

// replacedAfter breaks a member while clients write, and expects a whole cluster without it within the limit.
func (d deployed) replacedAfter(member, replaceAfter string, limit time.Duration, breakIt func() error) error {
	if err := d.patch(`{"healing": {"recreateAfter": "20s", "replaceAfter": "` + replaceAfter + `"}}`); err != nil {
		return err
	}
	defer d.patch(`{"healing": null}`)
	return d.underWrites("replace-"+member, 1, func(*ledger) error {
		if err := breakIt(); err != nil {
			return err
		}
		begin := time.Now()
		err := await(member+" is removed", limit, func() error {
			o, err := d.kube.get("-n", d.namespace, "kvm", member)
			if errors.Is(err, errNotFound) {
				return nil
			}
			return fmt.Errorf("its phase is %q: %v", o.text("status", "phase"), err)
		})
		if err != nil {
			return err
		}
		removed := time.Since(begin)
		if err := d.ready(4 * time.Minute); err != nil {
			return err
		}
		note("%s was removed after %v, and the cluster was Ready after %v", member, removed.Round(time.Second), time.Since(begin).Round(time.Second))
		return d.voters(3)
	})
}

// damageAVolume damages a member's WAL three times. The member repairs it and keeps its id. After the third time, the operator
// replaces the member long before healing.replaceAfter.
func damageAVolume(w *world) error {
	d := w.the()
	member, _, err := d.follower()
	if err != nil {
		return err
	}
	before, err := d.kube.get("-n", d.namespace, "kvm", member)
	if err != nil {
		return err
	}
	err = d.underWrites("repair-"+member, 1, func(*ledger) error {
		for _, reason := range []string{"Repaired", "RepairsRepeat"} {
			if err := d.damageWAL(member); err != nil {
				return err
			}
			if err := d.awaitRepair(before, reason); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return d.replacedAfter(member, "1h", 3*time.Minute, func() error { return d.damageWAL(member) })
}

// damageWAL overwrites the start of a member's WAL files, and restarts the member.
func (d deployed) damageWAL(member string) error {
	folder, err := d.volumeFolder(member)
	if err != nil {
		return err
	}
	files, _ := filepath.Glob(filepath.Join(folder, "data/member/log/*.log"))
	if len(files) == 0 {
		return fmt.Errorf("%s has no WAL", folder)
	}
	for _, name := range files {
		file, err := os.OpenFile(name, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		_, err = file.Write(bytes.Repeat([]byte{0x5a}, 32<<10))
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
	}
	_, err = d.kube.ctl("-n", d.namespace, "delete", "pod", member, "--wait=false")
	return err
}

// awaitRepair waits until the member's condition Repaired has this reason. The member must then serve with its old id, and an Event and
// kubectl kvorum status must report the repair.
func (d deployed) awaitRepair(before object, reason string) error {
	member := before.text("metadata", "name")
	err := await(member+" has repaired its data", 3*time.Minute, func() error {
		now, err := d.kube.get("-n", d.namespace, "kvm", member)
		if err != nil {
			return err
		}
		if id := now.text("status", "memberID"); id != before.text("status", "memberID") {
			return fmt.Errorf("its id is now %q", id)
		}
		_, repaired := now.condition("Repaired")
		if ready, _ := now.condition("Ready"); ready != "True" || repaired != reason {
			return fmt.Errorf("Ready is %q, and the reason of Repaired is %q", ready, repaired)
		}
		events, err := d.list("-n", d.namespace, "events", "--field-selector", "reason=DataRepaired,involvedObject.name="+member)
		if err != nil || len(events) == 0 {
			return fmt.Errorf("it has no Event DataRepaired: %v", err)
		}
		status, err := d.kube.plugin("-n", d.namespace, "status", d.name)
		if err != nil || !strings.Contains(status, reason+": "+member) {
			return fmt.Errorf("the status is %q: %v", status, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return d.ready(2 * time.Minute)
}

// volumeFolder returns the directory on this machine behind a member's local volume.
func (d deployed) volumeFolder(member string) (string, error) {
	m, err := d.kube.get("-n", d.namespace, "kvm", member)
	if err != nil {
		return "", err
	}
	claim, err := d.kube.get("-n", d.namespace, "pvc", m.text("spec", "volumeClaimName"))
	if err != nil {
		return "", err
	}
	volume, err := d.kube.get("pv", claim.text("spec", "volumeName"))
	return volume.text("spec", "local", "path"), err
}

// deleteANode simulates the termination of a spot instance with a local disk. Its member is replaced long before healing.replaceAfter.
func deleteANode(w *world) error {
	return w.withoutAFollowersNode("1h", func(node string) error {
		_, err := w.ctl("delete", "node", node)
		return err
	})
}

// abandonANode leaves a node without power. Its pod can never be confirmed as stopped, and the member is replaced all the same.
func abandonANode(w *world) error {
	return w.withoutAFollowersNode("30s", func(string) error { return nil })
}

func (w *world) withoutAFollowersNode(replaceAfter string, then func(node string) error) error {
	d := w.the()
	member, node, err := d.follower()
	if err != nil {
		return err
	}
	number := strings.TrimPrefix(node, "node")
	// The operator may be on that node too, and then has to move first.
	err = d.replacedAfter(member, replaceAfter, 4*time.Minute, func() error {
		return errors.Join(w.script("node.sh", "stop", number), then(node))
	})
	if err := errors.Join(err, w.script("node.sh", number)); err != nil {
		return err
	}
	if err := w.nodeReady(node); err != nil {
		return err
	}
	return d.spreadAgain()
}

// spreadAgain replaces one of two members that share a node, so that the next scenario finds one on each.
func (d deployed) spreadAgain() error {
	pods, err := d.pods()
	if err != nil {
		return err
	}
	taken := map[string]bool{}
	for name, pod := range pods {
		node := pod.text("spec", "nodeName")
		if pod.at("metadata", "deletionTimestamp") != nil {
			continue
		}
		if taken[node] {
			if err := d.operate("spread-"+name, "replaceMember: {member: "+name+"}", 5*time.Minute); err != nil {
				return err
			}
			return d.ready(time.Minute)
		}
		taken[node] = true
	}
	return nil
}
