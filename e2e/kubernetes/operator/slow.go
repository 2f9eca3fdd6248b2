package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/suite"
)

const (
	// slowLimit is the healing time and the deadline that slow members have to outlast.
	slowLimit = 40 * time.Second
	// failPointTemplate takes the fail point from an annotation, so a change reaches only the containers that start later.
	failPointTemplate = `podTemplate: {extraEnv: [{name: KVORUM_FAIL_POINT, valueFrom: {fieldRef: {fieldPath: "metadata.annotations['fail-point']"}}}]}`
)

// failPoint returns when every new container gets the value. During a restore, no member can prove the change, so it is forced.
func (d deployed) failPoint(value string) error {
	if err := d.patch(`{"podTemplate": {"annotations": {"fail-point": "` + value + `"}}}`); err != nil {
		return err
	}
	return await("the fail point is in force", time.Minute, func() error {
		o, err := d.get()
		if err != nil || o.number("status", "observedGeneration") != o.number("metadata", "generation") {
			return fmt.Errorf("the operator has not seen it: %v", err)
		}
		for _, c := range o.objects("status", "conditions") {
			if c.text("type") != "RevisionProven" || c.text("reason") == "Forced" {
				continue
			}
			if _, command, found := strings.Cut(c.text("message"), forceHint); found && c.text("reason") == "NotTried" {
				_, err = d.plugin(strings.Fields(command)...)
			}
			return errors.Join(err, errors.New(c.text("message")))
		}
		return nil
	})
}

// fillBlocks writes 4 MiB, so each pass over the data reaches the fail point work.advanced 64 times.
func (d deployed) fillBlocks() error {
	return d.open(func(ctx context.Context, c *clientv3.Client, _ []string) error {
		for n := range 64 {
			if _, err := c.Put(ctx, fmt.Sprint("block/", n), strings.Repeat("x", 64<<10)); err != nil {
				return err
			}
		}
		return nil
	})
}

// underSteadyWrites is underWrites that also fails if the clients were locked out.
func (d deployed) underSteadyWrites(prefix string, leaderChanges uint64, steps ...func() error) error {
	return d.underWrites(prefix, leaderChanges, func(l *ledger) error {
		l.begin()
		if err := suite.InOrder(steps...); err != nil {
			return err
		}
		if l.longest() > longPause {
			return fmt.Errorf("no write was acknowledged for %v", l.longest())
		}
		return nil
	})
}

// awaitMessage waits until a condition of the cluster contains the text.
func (d deployed) awaitMessage(condition, text string) error {
	return await(condition+" says "+text, 2*time.Minute, func() error {
		o, err := d.get()
		for _, c := range o.objects("status", "conditions") {
			if c.text("type") == condition && strings.Contains(c.text("message"), text) {
				return nil
			}
		}
		return fmt.Errorf("the conditions are %v: %v", o.at("status", "conditions"), err)
	})
}

// outlastsTheLimit expects a member to show the activity, and to get ready in the same container after more than slowLimit.
// A restore completes in a pod of its own, and the member then gets another.
func (d deployed) outlastsTheLimit(member, activity string) error {
	if err := d.awaitMessage("Advancing", member+": "+activity); err != nil {
		return err
	}
	begin := time.Now()
	before, err := d.uids()
	if err := errors.Join(err, d.failPoint("")); err != nil {
		return err
	}
	out, err := d.plugin("-n", d.namespace, "status", d.name)
	_, shown, found := strings.Cut(out, "Progress:  "+member+": ")
	if err != nil || !found {
		return fmt.Errorf("kubectl kvorum status shows no progress: %q, %v", out, err)
	}
	err = await("the pod of "+member+" is ready", 3*time.Minute, func() error {
		pods, err := d.pods()
		if status, _ := pods[member].condition("Ready"); err != nil || status != "True" {
			return fmt.Errorf("Ready is %q: %v", status, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	took := time.Since(begin).Round(time.Second)
	note("%s showed %q, and was ready after %v", member, strings.Split(shown, "\n")[0], took)
	if took <= slowLimit {
		return fmt.Errorf("%s was too fast to exceed the limit of %v", member, slowLimit)
	}
	if err := d.ready(2 * time.Minute); err != nil {
		return err
	}
	after, err := d.uids()
	if replaced := after[member] != before[member]; err != nil || replaced != (activity == "Restoring") {
		return fmt.Errorf("the pod of %s is %q, and was %q: %v", member, after[member], before[member], err)
	}
	return nil
}

// slowStart restarts one follower three times: slowly, into a hang, and into a crash loop.
func slowStart(w *world) error {
	d := deployed{w, "slow", "slow"}
	if _, err := d.startWithData(d.manifest(3, "Delete", failPointTemplate)); err != nil {
		return err
	}
	member, _, err := d.follower()
	if err := errors.Join(err, d.fillBlocks()); err != nil {
		return err
	}
	restart := func(failPoint, healing string) func() error {
		return func() error {
			if err := errors.Join(d.failPoint(failPoint), d.patch(`{"healing": {`+healing+`}}`)); err != nil {
				return err
			}
			_, err := d.ctl("-n", d.namespace, "delete", "pod", member, "--wait=false")
			return err
		}
	}
	healed := func(kept bool) func() error {
		return func() error {
			if err := errors.Join(d.failPoint(""), d.ready(3*time.Minute)); err != nil {
				return err
			}
			pods, err := d.pods()
			if _, found := pods[member]; err != nil || found != kept {
				return fmt.Errorf("after healing, %s exists: %v, expected %v: %v", member, found, kept, err)
			}
			return d.voters(3)
		}
	}
	err = d.underSteadyWrites("slow", 1,
		restart("work.advanced:700ms", fmt.Sprintf(`"recreateAfter": "%v", "replaceAfter": "%[1]v"`, slowLimit)),
		func() error { return d.outlastsTheLimit(member, "Starting") },
		restart("work.advanced:3600000ms", `"replaceAfter": "1h"`),
		func() error { return d.awaitMessage("Advancing", "no progress since") },
		healed(true),
		restart("work.advanced:32", `"replaceAfter": "30s"`),
		func() error {
			return d.tool("kubectl", "-n", d.namespace, "wait", "--for=delete", "--timeout=3m", "kvm/"+member)
		},
		healed(false))
	if err != nil {
		return err
	}
	return w.tool("kubectl", "delete", "namespace", d.namespace, "--wait=false")
}

// slowRestore restores in place, and then scales up. A restored cluster has no log, so its learners need snapshots.
func slowRestore(w *world) error {
	d := deployed{w, "slow-restore", "big"}
	seconds := int(slowLimit.Seconds())
	restore := fmt.Sprintf(`{apiVersion: kvorum.io/v1alpha1, kind: KvorumOperation, metadata: {name: restore, namespace: %s},
  spec: {clusterRef: big, deadlineSeconds: %d, restoreInPlace: {backupRef: full, acknowledgeDataLoss: true}}}`, d.namespace, seconds)
	return suite.InOrder(
		func() error { return w.apply(shopPlace(d.namespace, strings.Repeat("0f", 32), "")) },
		func() error {
			_, err := d.startWithData(shopCluster(d.namespace, d.name, "big", failPointTemplate))
			return err
		},
		d.fillBlocks,
		func() error { return d.take("full", "type: Full") },
		func() error {
			_, err := d.backupPhase("full", 3*time.Minute, "Completed")
			return err
		},
		func() error { return d.failPoint("work.advanced:320ms") },
		func() error { return d.apply(restore) },
		func() error { return d.outlastsTheLimit("big-1", "Restoring") },
		func() error {
			return d.tool("kubectl", "-n", d.namespace, "wait", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=2m", "kvo/restore")
		},
		func() error {
			return d.underSteadyWrites("learner", 1,
				func() error { return d.failPoint("work.advanced:400ms") },
				func() error {
					return d.patch(fmt.Sprintf(`{"replicas": 3, "update": {"progressDeadlineSeconds": %d}}`, seconds))
				},
				func() error { return d.outlastsTheLimit("big-2", "ReceivingSnapshot") })
		},
		func() error {
			if value, err := d.read("kept"); err != nil || value != "value" {
				return fmt.Errorf("the restored key has the value %q: %v", value, err)
			}
			return w.tool("kubectl", "delete", "namespace", d.namespace, "--wait=false")
		})
}
