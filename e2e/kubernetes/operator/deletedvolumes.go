package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// deletedVolumes deletes all PVCs under a writing client, and then asks for hibernation.
// The cluster is paused at first, so that the reports can be checked before the data moves.
func deletedVolumes(w *world) error {
	d := w.the()
	former, err := d.memberNames()
	if err != nil {
		return err
	}
	return d.underWrites("deleted-volumes", 6, func(*ledger) error {
		if err := d.pause(); err != nil {
			return err
		}
		if _, err := w.ctl("-n", d.namespace, "delete", "pvc", "-l", d.selector(), "--wait=false"); err != nil {
			return err
		}
		if err := d.reportsDeletion(10*time.Second, former); err != nil {
			return err
		}
		if err := d.awaitEviction(former[0], false); err != nil {
			return err
		}
		begin := time.Now()
		if err := d.patch(`{"paused": false, "hibernated": true}`); err != nil {
			return err
		}
		if err := d.hibernatesOnNewVolumes(len(former)); err != nil {
			return err
		}
		note("all PVCs deleted → data moved and cluster hibernated: %v", time.Since(begin).Round(time.Second))
		if err := d.patch(`{"hibernated": false}`); err != nil {
			return err
		}
		if err := d.ready(4 * time.Minute); err != nil {
			return err
		}
		o, err := d.get()
		if err != nil {
			return err
		}
		for _, kind := range []string{"VolumesIntact", "FaultDomainsSpread"} {
			if status, reason := o.condition(kind); status != "True" {
				return fmt.Errorf("after the move, %s is %q (%s)", kind, status, reason)
			}
		}
		names, err := d.memberNames()
		if err != nil {
			return err
		}
		if err := d.awaitEviction(names[0], true); err != nil {
			return err
		}
		return d.voters(len(former))
	})
}

// deletedVolumesInAScaleDown deletes the leader's PVC and the PV of the oldest follower. A scale-down would keep both if their volumes were sound.
func deletedVolumesInAScaleDown(w *world) error {
	d := w.the()
	return d.underWrites("deleted-volumes-scale-down", 2, func(*ledger) error {
		if err := d.patch(`{"replicas": 5}`); err != nil {
			return err
		}
		if err := d.ready(6 * time.Minute); err != nil {
			return err
		}
		if err := d.pause(); err != nil {
			return err
		}
		leader, _, err := d.leader()
		if err != nil {
			return err
		}
		names, err := d.memberNames()
		if err != nil {
			return err
		}
		followers := slices.DeleteFunc(names, func(name string) bool { return name == leader })
		if _, err := w.ctl("-n", d.namespace, "delete", "pvc", "-l", d.selector()+",kvorum.io/member="+leader, "--wait=false"); err != nil {
			return err
		}
		volume, err := w.ctl("-n", d.namespace, "get", "pvc", "-l", d.selector()+",kvorum.io/member="+followers[0], "-o", "jsonpath={.items[0].spec.volumeName}")
		if err != nil {
			return err
		}
		if _, err := w.ctl("delete", "pv", strings.TrimSpace(volume), "--wait=false"); err != nil {
			return err
		}
		if err := d.reportsDeletion(time.Minute, []string{leader, followers[0]}); err != nil {
			return err
		}
		if err := d.patch(`{"paused": false, "replicas": 3}`); err != nil {
			return err
		}
		if err := d.ready(4 * time.Minute); err != nil {
			return err
		}
		err = await("the members with sound volumes are left", time.Minute, func() error {
			left, err := d.memberNames()
			if err == nil && !slices.Equal(left, followers[1:]) {
				err = fmt.Errorf("the members are %v, want %v", left, followers[1:])
			}
			return err
		})
		if err != nil {
			return err
		}
		return d.voters(3)
	})
}

// memberNames returns the sorted names of the members that have a pod.
func (d deployed) memberNames() ([]string, error) {
	pods, err := d.pods()
	return slices.Sorted(maps.Keys(pods)), err
}

// pause sets spec.paused, and waits until the operator has seen it.
func (d deployed) pause() error {
	if err := d.patch(`{"paused": true}`); err != nil {
		return err
	}
	_, err := d.ctl("-n", d.namespace, "wait", "kvc/"+d.name, "--for=jsonpath={.status.phase}=Paused", "--timeout=1m")
	return err
}

// reportsDeletion waits until the condition VolumesIntact and an Event name each of these members.
func (d deployed) reportsDeletion(limit time.Duration, members []string) error {
	return await("the deleted volumes are reported", limit, func() error {
		condition, err := d.ctl("-n", d.namespace, "get", "kvc", d.name, "-o", `jsonpath={.status.conditions[?(@.type=="VolumesIntact")].message}`)
		if err != nil {
			return err
		}
		events, err := d.ctl("-n", d.namespace, "get", "events", "--field-selector=reason=VolumeDeleting,type=Warning", "-o", "jsonpath={.items[*].message}")
		if err != nil {
			return err
		}
		for _, name := range members {
			if text := name + " is being deleted"; !strings.Contains(condition, text) || !strings.Contains(events, text) {
				return fmt.Errorf("%q is not in both the condition %q and the Events %q", text, condition, events)
			}
		}
		return nil
	})
}

// awaitEviction waits until the PodDisruptionBudget allows or refuses a dry run of the request that a drain sends.
func (d deployed) awaitEviction(pod string, allowed bool) error {
	request := fmt.Sprintf(`{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": %q}, "deleteOptions": {"dryRun": ["All"]}}`, pod)
	return await(fmt.Sprintf("the eviction of %s is allowed: %v", pod, allowed), time.Minute, func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		_, err := d.command(ctx, request, "kubectl", "create", "--raw", fmt.Sprintf("/api/v1/namespaces/%s/pods/%s/eviction", d.namespace, pod), "-f", "-")
		if allowed {
			return err
		}
		return wantError("the eviction", err, "disruption budget")
	})
}

// hibernatesOnNewVolumes waits until no pod is left, and the cluster has this many PVCs, none of which is being deleted.
func (d deployed) hibernatesOnNewVolumes(want int) error {
	err := await("the cluster hibernates", 8*time.Minute, func() error {
		o, err := d.get()
		if err != nil {
			return err
		}
		pods, err := d.memberNames()
		if err == nil && (len(pods) > 0 || o.text("status", "phase") != "Hibernated") {
			err = fmt.Errorf("the pods are %v, and the conditions are %v", pods, o.at("status", "conditions"))
		}
		return err
	})
	if err != nil {
		return err
	}
	claims, err := d.list("-n", d.namespace, "pvc", "-l", d.selector())
	if err != nil {
		return err
	}
	deleting := slices.ContainsFunc(claims, func(claim object) bool { return claim.text("metadata", "deletionTimestamp") != "" })
	if len(claims) != want || deleting {
		return fmt.Errorf("the hibernated cluster has %d PVCs, want %d; some are being deleted: %v", len(claims), want, deleting)
	}
	return nil
}
