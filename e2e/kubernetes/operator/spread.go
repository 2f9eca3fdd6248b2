package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"kvorum.io/e2e/harness/suite"
)

const zoneLabel = "topology.kubernetes.io/zone"

// spreadByRestart uses volumes that every node can mount, and nodes without zone labels. A rolling update and a deleted pod keep the spread
// although one node is busy, and a restart brings a drained member back.
func spreadByRestart(w *world) error {
	d := deployed{w, "spread-network", "kv"}
	if err := w.networkVolumes(d.namespace); err != nil {
		return err
	}
	kept, err := d.startWithData(strings.Replace(d.manifest(3, "Delete"), "storageClassName: local", "storageClassName: "+d.namespace, 1))
	if err != nil {
		return err
	}
	member, node, err := d.follower()
	if err != nil {
		return err
	}
	defer w.ctl("uncordon", node)
	defer w.ctl("label", "nodes", "--all", zoneLabel+"-")
	step := func(args ...string) func() error { return func() error { return w.tool("kubectl", args...) } }
	err = d.underWrites("spread", 3, func(*ledger) error {
		return suite.InOrder(
			func() error { return d.rebalanceAfter("never") },
			func() error { return d.keepBusy(node) },
			func() error { return d.patch(`{"resources": {"requests": {"cpu": "60m"}}}`) },
			func() error { return d.ready(5 * time.Minute) },
			func() error { return d.awaitNodes("the rolling update has kept the spread", 3, 0) },
			// Now only the other nodes have a zone, which the scheduler's spread score favours.
			step("label", "nodes", "-l", "kubernetes.io/hostname!="+node, zoneLabel+"=a"),
			func() error { return d.deletePodOn(node) },
			func() error {
				return d.awaitNodes("a deleted pod has returned to the node without a zone", 3, 2*time.Minute)
			},
			step("label", "nodes", "--all", zoneLabel+"-"),
			func() error { return d.drainMembers(node) },
			func() error { return d.awaitNodes("the drained member runs beside another", 2, 3*time.Minute) },
			step("uncordon", node),
			func() error { return d.awaitMessage("Rebalancing", "is never") },
			func() error { return d.awaitSafeToEvict("true") },
			// The field wins over the annotation.
			func() error { return d.patch(`{"spread": {"rebalanceAfter": "10s"}}`) },
			func() error { return d.awaitNodes("a member has returned", 3, 3*time.Minute) },
			func() error { return kept.survives("moved by a restart") })
	})
	if err != nil {
		return fmt.Errorf("%s began on %s: %w", member, node, err)
	}
	return w.tool("kubectl", "delete", "namespace", d.namespace, "--wait=false")
}

// spreadByReplacement keeps a node drained until its member, whose volume is local, is replaced beside another one. After the uncordon, a new
// member joins on that node before a crowded one leaves.
func spreadByReplacement(w *world) error {
	d := deployed{w, "spread-local", "kv"}
	if _, err := d.startWithData(d.manifest(3, "Delete")); err != nil {
		return err
	}
	member, node, err := d.follower()
	if err := errors.Join(err, d.rebalanceAfter("10s")); err != nil {
		return err
	}
	defer w.ctl("uncordon", node)
	if err := d.replacedAfter(member, "30s", 3*time.Minute, func() error { return d.drainMembers(node) }); err != nil {
		return err
	}
	err = d.underWrites("return", 0, func(*ledger) error {
		return suite.InOrder(
			func() error { return d.awaitNodes("the replacement runs beside another member", 2, 0) },
			func() error { return w.tool("kubectl", "uncordon", node) },
			func() error { return d.awaitNodes("a member has returned", 3, 4*time.Minute) },
			func() error { return d.voters(3) })
	})
	if err != nil {
		return err
	}
	if value, err := d.read("kept"); err != nil || value != "value" {
		return fmt.Errorf("the first key has the value %q: %v", value, err)
	}
	return w.tool("kubectl", "delete", "namespace", d.namespace, "--wait=false")
}

func (d deployed) rebalanceAfter(value string) error {
	return d.tool("kubectl", "-n", d.namespace, "annotate", "--overwrite", "kvc", d.name, "kvorum.io/rebalance-after="+value)
}

func (d deployed) drainMembers(node string) error {
	return d.tool("kubectl", "drain", node, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=2m", "--pod-selector="+d.selector())
}

func (d deployed) deletePodOn(node string) error {
	return d.tool("kubectl", "-n", d.namespace, "delete", "pods", "-l", d.selector(), "--field-selector=spec.nodeName="+node)
}

// keepBusy reserves half of a node's memory, so that the scheduler's other scores favour the other nodes.
func (d deployed) keepBusy(node string) error {
	n, err := d.kube.get("node", node)
	if err != nil {
		return err
	}
	kibibytes, err := strconv.Atoi(strings.TrimSuffix(n.text("status", "allocatable", "memory"), "Ki"))
	if err != nil {
		return err
	}
	requests := fmt.Sprintf("args: [wait], resources: {requests: {memory: %dKi}}", kibibytes/2)
	if err := d.apply(strings.Replace(waiter(d.namespace, "busy", "", "nodeName: "+node), "args: [wait]", requests, 1)); err != nil {
		return err
	}
	_, err = d.readyPod(d.namespace, "busy")
	return err
}

// awaitNodes waits until the cluster is Ready with three ready pods on so many nodes.
func (d deployed) awaitNodes(what string, want int, limit time.Duration) error {
	begin := time.Now()
	return await(what, limit, func() error {
		pods, err := d.pods()
		if err != nil {
			return err
		}
		nodes := map[string][]string{}
		for _, name := range slices.Sorted(maps.Keys(pods)) {
			if ready, _ := pods[name].condition("Ready"); ready != "True" || pods[name].text("metadata", "deletionTimestamp") != "" {
				return fmt.Errorf("%s is not ready", name)
			}
			node := pods[name].text("spec", "nodeName")
			nodes[node] = append(nodes[node], name)
		}
		if len(pods) != 3 || len(nodes) != want {
			o, _ := d.get()
			_, reason := o.condition("Rebalancing")
			return fmt.Errorf("the members run on %v, and Rebalancing has the reason %q", nodes, reason)
		}
		if err := d.ready(0); err != nil {
			return err
		}
		note("%s after %v: %v", what, time.Since(begin).Round(time.Second), nodes)
		return nil
	})
}
