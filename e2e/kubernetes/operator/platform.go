package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"kvorum.io/e2e/harness/suite"
)

// teamPolicy refuses the pods of one namespace unless they follow a platform team's rules.
const teamPolicy = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: team}
spec:
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: policy}}
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  validations:
  - expression: >-
      'team' in object.metadata.labels && 'cost-center' in object.metadata.annotations && object.spec.priorityClassName == 'team'
      && 'kubernetes.io/os' in object.spec.nodeSelector && has(object.spec.affinity.nodeAffinity)
    message: no team
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: team}
spec: {policyName: team, validationActions: [Deny]}
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: team}
value: 1
`

const (
	anyNode      = `{nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: In, values: [linux]}]}]}`
	teamTemplate = `podTemplate: {labels: {team: a}, annotations: {cost-center: b}, priorityClassName: team, nodeSelector: {kubernetes.io/os: linux},
    affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: ` + anyNode + `}}}`
)

// podPolicy adopts three PVCs under an admission policy, first with a template that violates it.
func podPolicy(w *world) error {
	d := deployed{w, "policy", "kv"}
	if err := w.apply(teamPolicy); err != nil {
		return err
	}
	kept, err := d.startWithData(d.manifest(3, "Retain", teamTemplate))
	if err != nil {
		return err
	}
	a, err := d.access()
	if err != nil {
		return err
	}
	l := write("policy", a)
	defer l.stop()
	if _, err := l.served(time.Minute); err != nil {
		return err
	}
	err = suite.InOrder(
		func() error { return d.delete("foreground") },
		func() error {
			l.stop()
			l.done.Wait()
			return d.apply(d.manifest(3, "Retain"))
		},
		func() error { return d.awaitMessage("OperatorAttention", "no team") },
		func() error { return d.awaitMessage("Progressing", "not inspected yet: kv-0 (") },
		func() error { return d.apply(d.manifest(3, "Delete", teamTemplate)) },
		func() error { return kept.survives("adopted under the policy") })
	if err != nil {
		return err
	}
	// The CA and root's password were deleted with the cluster.
	if l.access, err = d.access(); err != nil {
		return err
	}
	text, err := l.finish()
	if err != nil {
		return err
	}
	note("%s", text)
	return w.tool("kubectl", "delete", "namespace", d.namespace, "--wait=false")
}

// networkVolumes offers three volumes that every node can mount, because the nodes share this machine's directories.
func (w *world) networkVolumes(class string) error {
	yaml := "apiVersion: storage.k8s.io/v1\nkind: StorageClass\nmetadata: {name: " + class + "}\nprovisioner: kubernetes.io/no-provisioner\nvolumeBindingMode: WaitForFirstConsumer\n"
	for n := range 3 {
		dir := filepath.Join(w.run, fmt.Sprint("volumes/", class, "/", n))
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return err
		}
		yaml += fmt.Sprintf(`---
apiVersion: v1
kind: PersistentVolume
metadata: {name: %s-%d}
spec: {capacity: {storage: %s}, accessModes: [ReadWriteOnce], storageClassName: %s, local: {path: %s}, nodeAffinity: {required: %s}}
`, class, n, volumeSize, class, dir, anyNode)
	}
	return w.apply(yaml)
}

func (d deployed) awaitSafeToEvict(want string) error {
	return await("safe-to-evict is "+want, time.Minute, func() error {
		pods, err := d.pods()
		if err != nil || len(pods) != 3 {
			return fmt.Errorf("there are %d pods: %v", len(pods), err)
		}
		for name, pod := range pods {
			if value := pod.text("metadata", "annotations", "cluster-autoscaler.kubernetes.io/safe-to-evict"); value != want {
				return fmt.Errorf("%s has %q", name, value)
			}
		}
		return nil
	})
}

func (d deployed) evict(pod string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	_, err := d.command(ctx, `{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "`+pod+`"}}`, "kubectl",
		"create", "--raw", "/api/v1/namespaces/"+d.namespace+"/pods/"+pod+"/eviction", "-f", "-")
	return err
}

// autoscaler taints the leader's node and evicts its pod although no node is free, as Karpenter may. Without its taint, the node stands for a new one.
func autoscaler(w *world) error {
	d := deployed{w, "autoscaled", "kv"}
	if err := w.networkVolumes("network"); err != nil {
		return err
	}
	kept, err := d.startWithData(strings.Replace(d.manifest(3, "Delete"), "storageClassName: local", "storageClassName: network", 1))
	if err != nil {
		return err
	}
	leader, node, err1 := d.leader()
	other, _, err2 := d.follower()
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	const taint = "ToBeDeletedByClusterAutoscaler:NoSchedule"
	defer w.ctl("taint", "node", node, taint+"-")
	err = d.underSteadyWrites("evict", 1,
		func() error { return d.awaitSafeToEvict("false") },
		func() error { return w.tool("kubectl", "taint", "node", node, taint) },
		func() error {
			return await("the leadership has left "+node, time.Minute, func() error {
				if _, where, err := d.leader(); err != nil || where == node {
					return fmt.Errorf("it is on %q: %v", where, err)
				}
				return nil
			})
		},
		func() error { return d.evict(leader) },
		func() error {
			if err := d.evict(other); err == nil || !strings.Contains(err.Error(), "disruption budget") {
				return fmt.Errorf("the PodDisruptionBudget did not refuse a second eviction: %v", err)
			}
			return d.awaitSafeToEvict("false")
		},
		func() error {
			return await(leader+" waits for a node of its own", 2*time.Minute, func() error {
				pods, err := d.pods()
				if _, reason := pods[leader].condition("PodScheduled"); err != nil || reason != "Unschedulable" {
					return fmt.Errorf("it is on %q: %v", pods[leader].text("spec", "nodeName"), err)
				}
				return nil
			})
		},
		func() error { return w.tool("kubectl", "taint", "node", node, taint+"-") },
		func() error { return d.awaitNodes("the member has a node again", 3, 2*time.Minute) },
		func() error { return kept.survives("evicted") })
	if err != nil {
		return err
	}
	return w.tool("kubectl", "delete", "namespace", d.namespace, "--wait=false")
}
