package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/project"
	"kvorum.io/e2e/harness/suite"
)

// All but the last three are examples of the manual.
const (
	migrationBackup = "KvorumBackup/demo/before-the-migration"
	transferTask    = "KvorumOperation/demo/transfer"
	restartTask     = "KvorumOperation/demo/demo-restart-1"
	laptopCluster   = "KvorumCluster/laptop/demo"
	nightlySchedule = "KvorumBackupSchedule/demo/nightly"
	webUser         = "KvorumUser/demo/web"
	restoreTask     = "KvorumOperation/demo/restore"
	recoveryTask    = "KvorumOperation/demo/recover"
	expiringTask    = "KvorumOperation/demo/expiring"
)

// quietTime is how long Flux keeps applying after a step. An operation that is due starts within seconds.
const quietTime = 12 * time.Second

// platform is a repository with the manual's examples, and what its cluster must keep.
type platform struct {
	*repository
	released string            // the directory of the last release
	ledgers  map[string]string // what each finished ledger has left, by its prefix
}

// gitOps keeps the examples in Git, first those of the last release and then today's.
func gitOps(w *world) error {
	released, err := w.loadRelease()
	if err != nil {
		return err
	}
	p := &platform{&repository{deployed: w.the(), applied: map[string]application{}}, released, map[string]string{}}
	defer func() { note("Flux has applied %d objects %d times", len(p.manifests), p.syncs) }()
	return suite.InOrder(
		func() error { return w.script("build.sh", "flux") },
		timed("the release is installed", p.installRelease),
		timed("the release has run the examples and a restore", p.runReleasedExamples),
		p.step("the operator is upgraded", effects{}, p.upgradeOperator),
		p.step("the released plugin has read everything", effects{}, p.releasedPlugin),
		p.step("today's examples are rolled out", effects{restarts: 4, elections: 3}, p.upgradeExamples),
		p.step("the application has a new agent", effects{restarts: 1}, p.restartApplication),
		p.step("a day has passed", effects{}, p.ageOperations),
		p.step("an operation has expired", effects{restarts: 1, elections: 1}, p.expireOperation),
		p.step("a wrong version is rejected and reverted", effects{}, p.rejectVersion),
		p.step("the operator has restarted", effects{}, p.restartOperator),
		p.step("an outage is over", effects{restarts: 2, elections: 4}, p.outage))
}

// effects are exactly how many pods a step restarts, and how many elections it may cause.
type effects struct {
	restarts  int
	elections uint64
}

// step runs under writes. The writes of all earlier steps must remain too.
func (p *platform) step(what string, want effects, do func() error) func() error {
	return timed(what, func() error {
		before, err := p.runningPods()
		if err != nil {
			return err
		}
		prefix := fmt.Sprint("ledger-", len(p.ledgers))
		err = p.underWrites(prefix, want.elections, func(*ledger) error {
			return suite.InOrder(do, func() error {
				return p.holds("the clusters and the application stay ready", quietTime, p.has(isCurrent, demoCluster, laptopCluster, webWorkload))
			})
		})
		if err != nil {
			return err
		}
		after, err := p.runningPods()
		if err != nil {
			return err
		}
		maps.DeleteFunc(after, func(name, uid string) bool { return before[name] == uid })
		if len(after) != want.restarts {
			return fmt.Errorf("%d pods have restarted instead of %d: %v", len(after), want.restarts, after)
		}
		return p.keepsLedgers(prefix)
	})
}

// runningPods identifies the members of both running clusters, and the application's pod.
func (p *platform) runningPods() (map[string]string, error) {
	pods, err := p.uids()
	laptop, laptopErr := deployed{p.world, laptopNamespace, "demo"}.uids()
	web, webErr := p.list("-n", p.namespace, "pods", "-l", "app=web")
	if err := errors.Join(err, laptopErr, webErr); err != nil {
		return nil, err
	}
	for name, uid := range laptop {
		pods["laptop/"+name] = uid
	}
	for _, pod := range web {
		pods[pod.name()] = pod.text("metadata", "uid")
	}
	return pods, nil
}

func (p *platform) keepsLedgers(newest string) error {
	return p.open(func(ctx context.Context, c *clientv3.Client, _ []string) error {
		for _, prefix := range append(slices.Collect(maps.Keys(p.ledgers)), newest) {
			found, err := c.Get(ctx, prefix+"/", clientv3.WithPrefix())
			if err != nil {
				return err
			}
			if prefix == newest {
				p.ledgers[prefix] = fmt.Sprint(found.Kvs)
			} else if p.ledgers[prefix] != fmt.Sprint(found.Kvs) {
				return fmt.Errorf("the keys of %s have changed since its writers ended; %d are left", prefix, len(found.Kvs))
			}
		}
		return nil
	})
}

func (p *platform) installRelease() error {
	return suite.InOrder(
		// An earlier scenario may have left this version's operator and CRDs.
		func() error {
			return p.tool("kubectl", "delete", "-f", filepath.Join(p.root, "crds"), "--ignore-not-found", "--timeout=2m")
		},
		func() error {
			return p.tool("helm", "uninstall", "kvorum", "-n", operatorNamespace, "--ignore-not-found", "--wait")
		},
		func() error {
			return p.tool("helm", "install", "kvorum", filepath.Join(p.released, "charts", "kvorum"), "-n", operatorNamespace, "--create-namespace", "--wait", "--set", "replicas=1")
		})
}

func (p *platform) examples(commit string) (manifests, error) {
	pages, err := p.manualOf(commit)
	if err != nil {
		return nil, err
	}
	return examplesOf(pages)
}

func (p *platform) commitOperation(name, spec string) {
	p.manifests.add(p.namespace, literal("{apiVersion: kvorum.io/v1alpha1, kind: KvorumOperation, metadata: {name: %s}, spec: {clusterRef: demo, %s}}", filepath.Base(name), spec))
}

// runReleasedExamples commits the operations one after the other, and leaves them in Git.
func (p *platform) runReleasedExamples() error {
	examples, err := p.examples(project.LastRelease)
	if err != nil {
		return err
	}
	p.manifests = maps.Clone(examples)
	// That release would report the waiting clusters as ready at first.
	maps.DeleteFunc(p.manifests, func(name string, _ object) bool {
		return strings.HasPrefix(name, "KvorumOperation/") || strings.Contains(name, "/"+waitingPrefix)
	})
	serving := p.has(isCurrent, demoCluster, laptopCluster, webWorkload)
	if err := p.until("the examples run", 6*time.Minute, all(p.inPhase("Verified", migrationBackup), serving)); err != nil {
		return err
	}
	p.manifests[transferTask], p.manifests[restartTask] = examples[transferTask], examples[restartTask]
	p.commitOperation(recoveryTask, "recoverQuorum: {acknowledgeDataLoss: true}")
	if err := p.until("the operations end", 5*time.Minute, all(p.inPhase("Succeeded", transferTask, restartTask), p.inPhase("Rejected", recoveryTask))); err != nil {
		return err
	}
	p.commitOperation(restoreTask, "restoreInPlace: {backupRef: before-the-migration, acknowledgeDataLoss: true}")
	return p.until("the restore ends", 8*time.Minute, all(p.inPhase("Succeeded", restoreTask), serving))
}

// upgradeOperator ends when the new operator has reconciled the backup, which gets its condition Ready then.
func (p *platform) upgradeOperator() error {
	if err := p.runFromManual(operatorManual, "helm upgrade", p.root); err != nil {
		return err
	}
	err := p.until("the new operator works", 4*time.Minute, func() error {
		if status, _ := p.seen[migrationBackup].Object.condition("Ready"); status != "True" {
			return errors.New("the backup has no condition Ready")
		}
		return nil
	})
	return errors.Join(err, p.operatorRuns(oldVersion))
}

// upgradeExamples also says how the running cluster recovers if everything is lost.
func (p *platform) upgradeExamples() error {
	examples, err := p.examples("")
	if err != nil {
		return err
	}
	for _, o := range examples {
		if recovery := o.at("spec", "bootstrap", "recovery"); recovery != nil {
			merge(examples[demoCluster], object{"spec": map[string]any{"bootstrap": map[string]any{"recovery": recovery}}})
		}
	}
	maps.Copy(p.manifests, examples)
	if err := p.until("the cluster is upgraded", 6*time.Minute, p.has(isCurrent, demoCluster)); err != nil {
		return err
	}
	pods, err := p.pods()
	for name, pod := range pods {
		if image := pod.objects("spec", "containers")[0].text("image"); !strings.HasSuffix(image, ":"+oldVersion) {
			return fmt.Errorf("the cluster is Current for kstatus, but %s has the image %s", name, image)
		}
	}
	if err != nil {
		return err
	}
	// The new operator has had the whole update to add the conditions.
	if err := p.agreesWithPhases(); err != nil {
		return err
	}
	p.truthful = true
	return suite.InOrder(
		func() error {
			return p.until("the schedule has taken its first backup", 4*time.Minute, all(p.hasScheduledBackup, p.has(isCurrent, nightlySchedule, webUser, laptopCluster)))
		},
		func() error { return p.readWith(p.released) })
}

func (p *platform) hasScheduledBackup() error {
	if p.seen[nightlySchedule].Object.text("status", "lastVerifiedBackup") == "" {
		return fmt.Errorf("its status is %v", p.seen[nightlySchedule].Object.at("status"))
	}
	return nil
}

// restartApplication is a step of the upgrade, because a pod of the last release becomes unready in an outage.
func (p *platform) restartApplication() error {
	merge(p.manifests[webWorkload], literal(`spec: {template: {metadata: {annotations: {restarted: "1"}}}}`))
	return p.until("the Deployment is rolled out", 3*time.Minute, p.has(isCurrent, webWorkload))
}

// ageOperations lets the default TTL pass, which a starting operator checks at once. It then deletes the operations, as a person does.
func (p *platform) ageOperations() error {
	finished := fmt.Sprintf(`{"status": {"finishedAt": %q}}`, time.Now().Add(-48*time.Hour).UTC().Format(time.RFC3339))
	operations := []string{transferTask, restartTask, restoreTask, recoveryTask}
	for _, name := range operations {
		if _, err := p.ctl("-n", p.namespace, "patch", "kvo", filepath.Base(name), "--subresource=status", "--type=merge", "-p", finished); err != nil {
			return err
		}
	}
	before := p.seen
	kept := func() error {
		for _, name := range operations {
			if p.seen[name].Object.text("metadata", "uid") != before[name].Object.text("metadata", "uid") {
				return fmt.Errorf("%s was deleted", name)
			}
		}
		return nil
	}
	return suite.InOrder(p.replaceOperator, func() error { return p.holds("old operations are kept", quietTime, kept) }, p.deleteOperations)
}

// deleteOperations waits until Flux has created them again, and each has its first result.
func (p *platform) deleteOperations() error {
	if _, err := p.ctl("-n", p.namespace, "delete", "kvo", "--all"); err != nil {
		return err
	}
	return p.until("the operations have their first results", time.Minute,
		all(p.has(isCurrent, transferTask, restartTask, restoreTask), p.has(hasFailed, recoveryTask)))
}

// expireOperation restarts one member with an operation that the operator deletes soon afterwards.
func (p *platform) expireOperation() error {
	pods, err := p.pods()
	if err != nil {
		return err
	}
	p.commitOperation(expiringTask, "ttlSecondsAfterFinished: 5, restart: {members: ["+slices.Min(slices.Collect(maps.Keys(pods)))+"]}")
	if err := p.until("the operation exists", time.Minute, p.has(isInProgress, expiringTask)); err != nil {
		return err
	}
	first := p.seen[expiringTask].Object.text("metadata", "uid")
	var restarted map[string]string
	err = p.until("it has expired", 3*time.Minute, func() (err error) {
		if p.seen[expiringTask].Object.text("metadata", "uid") == first {
			return errors.New("it still exists")
		}
		restarted, err = p.uids()
		return err
	})
	if err != nil {
		return err
	}
	return suite.InOrder(
		func() error {
			return p.until("it has succeeded again", time.Minute, p.has(isCurrent, expiringTask, demoCluster))
		},
		func() error { return p.unchanged(restarted) })
}

func (p *platform) rejectVersion() error {
	merge(p.manifests[demoCluster], literal("spec: {version: 9.0.0}"))
	if err := p.until("the version is rejected", time.Minute, p.has(hasFailed, demoCluster)); err != nil {
		return err
	}
	merge(p.manifests[demoCluster], literal("spec: {version: %s}", oldVersion))
	return p.until("the revert is accepted", time.Minute, p.has(isCurrent, demoCluster))
}

// replaceOperator returns when the next operator leads.
func (p *platform) replaceOperator() error {
	if err := p.tool("kubectl", "-n", operatorNamespace, "delete", "pods", "--all"); err != nil {
		return err
	}
	return p.until("the new operator leads", 3*time.Minute, func() error {
		pods, err := p.list("-n", operatorNamespace, "pods")
		holders, leaseErr := p.ctl("-n", operatorNamespace, "get", "leases", "-o", "jsonpath={.items[*].spec.holderIdentity}")
		if len(pods) != 1 || !strings.Contains(holders, pods[0].name()) {
			return errors.Join(fmt.Errorf("there are %d pods, and %q leads", len(pods), holders), err, leaseErr)
		}
		return nil
	})
}

// restartOperator lets Flux create the operations again while no operator runs.
func (p *platform) restartOperator() error {
	scale := func(replicas string) func() error {
		return func() error {
			return p.tool("kubectl", "-n", operatorNamespace, "scale", "deployment/kvorum-operator", "--replicas="+replicas)
		}
	}
	return suite.InOrder(
		scale("0"),
		func() error { return p.tool("kubectl", "-n", operatorNamespace, "delete", "pods", "--all") },
		func() error { return p.tool("kubectl", "-n", p.namespace, "delete", "kvo", "--all") },
		func() error {
			return p.until("the operations wait", time.Minute, p.has(isInProgress, restartTask, restoreTask, recoveryTask))
		},
		scale("1"),
		func() error {
			return p.until("the operations have their first results", 3*time.Minute,
				all(p.has(isCurrent, transferTask, restartTask, restoreTask, expiringTask), p.has(hasFailed, recoveryTask)))
		})
}

// outage lets Flux create the forgotten recovery and restore again while they could run.
func (p *platform) outage() error {
	lost := func() error {
		if status, _ := p.seen[demoCluster].Object.condition("QuorumAvailable"); status != "False" || p.seen[demoCluster].Status == isCurrent {
			return fmt.Errorf("QuorumAvailable is %s, and the cluster is %s for kstatus", status, p.seen[demoCluster].Status)
		}
		return nil
	}
	err := p.withoutAQuorum(func() error {
		return suite.InOrder(
			func() error { return p.until("the quorum is lost", 2*time.Minute, lost) },
			p.deleteOperations,
			func() error {
				return p.holds("the cluster waits, and its application stays ready", quietTime, all(lost, p.has(isCurrent, webWorkload)))
			})
	})
	if err != nil {
		return err
	}
	return p.until("the cluster is ready again", 4*time.Minute, p.has(isCurrent, demoCluster))
}
