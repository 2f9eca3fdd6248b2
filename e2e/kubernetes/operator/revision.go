package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

const (
	servedRevision = "kvorum.io/served-revision"
	forceHint      = "force the change: kubectl kvorum "
	poolLabel      = "e2e.kvorum.io/pool"
)

// unprovenChange makes mistakes in the spec while a client writes. Each one must stay with one member.
func unprovenChange(w *world) error {
	d := deployed{w, "trial", "trial"}
	if _, err := w.ctl("label", "nodes", "--all", "--overwrite", poolLabel+"=old"); err != nil {
		return err
	}
	// The kubelet must not ask a registry for the mistyped image.
	cluster := shopCluster(d.namespace, d.name, d.name, "image: {pullPolicy: Never}\n  podTemplate: {nodeSelector: {"+poolLabel+": old}}")
	if err := w.apply(shopPlace(d.namespace, strings.Repeat("5a", 32), "") + "---" + strings.Replace(cluster, "replicas: 1", "replicas: 3", 1)); err != nil {
		return err
	}
	if err := d.ready(5 * time.Minute); err != nil {
		return err
	}
	a, err := d.access()
	if err != nil {
		return err
	}
	l := write("trial", a)
	defer l.stop()
	for _, step := range []struct {
		name string
		run  func() error
	}{
		{"a mistyped version", d.mistypeVersion},
		{"a reloadable option", d.reloadOption},
		{"impossible resources", d.askForTooMuch},
		{"a forced change", d.forceAnotherPool},
	} {
		begin := time.Now()
		if err := step.run(); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		if _, err := l.served(time.Minute); err != nil {
			return fmt.Errorf("after %s: %w", step.name, err)
		}
		note("%s: %v", step.name, time.Since(begin).Round(time.Second))
	}
	text, err := l.finish()
	note("%s", text)
	return err
}

var mistypedVersion = oldVersion[:strings.LastIndex(oldVersion, ".")] + ".99"

func hasTypo(pod object) bool {
	return strings.HasSuffix(pod.objects("spec", "containers")[0].text("image"), mistypedVersion)
}

// tryMistypedVersion returns the member that gets it.
func (d deployed) tryMistypedVersion() (string, error) {
	if err := d.patch(`{"version": "` + mistypedVersion + `"}`); err != nil {
		return "", err
	}
	return d.onlyMemberWith(hasTypo)
}

func (d deployed) mistypeVersion() error {
	trial, err := d.tryMistypedVersion()
	if err != nil {
		return err
	}
	if err := d.recreateAnother(trial, hasTypo); err != nil {
		return err
	}
	before, err := d.uids()
	if err != nil {
		return err
	}
	if err := d.apply(waiter(d.namespace, "app", ", labels: {kvorum.io/inject: "+d.name+"}", "")); err != nil {
		return err
	}
	if err := d.take("during-the-mistake", "verify: true"); err != nil {
		return err
	}
	if err := d.awaitPod("app", "with an agent", hasAgent); err != nil {
		return err
	}
	if _, err := d.backupPhase("during-the-mistake", 4*time.Minute, "Verified"); err != nil {
		return err
	}
	if _, err := d.ctl("-n", d.namespace, "delete", "pod", "app", "--wait=false"); err != nil {
		return err
	}
	if err := d.patch(`{"version": "` + oldVersion + `"}`); err != nil {
		return err
	}
	if err := d.proven(); err != nil {
		return err
	}
	after, err := d.uids()
	delete(before, trial)
	delete(after, trial)
	if err == nil && !maps.Equal(before, after) {
		err = fmt.Errorf("the revert restarted other members than %s: %v, before %v", trial, after, before)
	}
	return err
}

// reloadOption pauses the cluster, so that no member can prove the option. The CRD rejects the values that a member would refuse.
func (d deployed) reloadOption() error {
	before, err := d.uids()
	if err != nil {
		return err
	}
	filesWith := func(value string, want int) error {
		return await(fmt.Sprint(want, " configuration files have ", value), time.Minute, func() error {
			files, err := d.list("-n", d.namespace, "configmap", "-l", d.selector())
			files = slices.DeleteFunc(files, func(f object) bool {
				return !strings.Contains(f.text("data", "kvorum.yaml"), "corrupt-check-time: "+value)
			})
			if err == nil && len(files) != want {
				err = fmt.Errorf("%d have it", len(files))
			}
			return err
		})
	}
	if err := d.patch(`{"paused": true, "config": {"corrupt-check-time": "3h"}}`); err != nil {
		return err
	}
	// The status follows the files, so all of them have been written by then.
	if err := d.awaitMessage("RevisionProven", "gets the changed spec"); err != nil {
		return err
	}
	if err := filesWith("'3h'", 1); err != nil {
		return err
	}
	if err := d.patch(`{"paused": false}`); err != nil {
		return err
	}
	return errors.Join(filesWith("'3h'", 3), d.proven(), d.unchanged(before))
}

// askForTooMuch also removes the operator's record, as if an operator that never wrote it were upgraded during the mistake.
func (d deployed) askForTooMuch() error {
	isHuge := func(p object) bool {
		return p.objects("spec", "containers")[0].text("resources", "requests", "cpu") == "900"
	}
	if err := d.patch(`{"resources": {"requests": {"cpu": "900"}}}`); err != nil {
		return err
	}
	trial, err := d.onlyMemberWith(isHuge)
	if err != nil {
		return err
	}
	if err := d.forgetRevision(); err != nil {
		return err
	}
	if err := d.recreateAnother(trial, isHuge); err != nil {
		return err
	}
	if err := d.patch(`{"resources": {"requests": {"cpu": "50m"}}}`); err != nil {
		return err
	}
	return d.proven()
}

func (d deployed) forgetRevision() error {
	operators, err := d.list("-n", operatorNamespace, "deployments")
	if err != nil || len(operators) != 1 {
		return fmt.Errorf("%d Deployments of the operator: %v", len(operators), err)
	}
	scale := []string{"-n", operatorNamespace, "scale", "deployment", operators[0].name()}
	if _, err := d.ctl(append(scale, "--replicas=0")...); err != nil {
		return err
	}
	err = await("the operator has stopped", 2*time.Minute, func() error {
		pods, err := d.list("-n", operatorNamespace, "pods")
		if err == nil && slices.ContainsFunc(pods, func(p object) bool { return p.text("status", "phase") == "Running" }) {
			err = errors.New("a pod still runs")
		}
		return err
	})
	if err == nil {
		_, err = d.ctl("-n", d.namespace, "annotate", "kvc,kvm", "--all", servedRevision+"-")
	}
	_, restarted := d.ctl(append(scale, fmt.Sprint("--replicas=", operators[0].number("spec", "replicas")))...)
	if err := errors.Join(err, restarted); err != nil {
		return err
	}
	return await("the operator has found the revision that served", 3*time.Minute, func() error {
		o, err := d.get()
		if record := o.text("metadata", "annotations", servedRevision); err == nil && !strings.Contains(record, `"50m"`) {
			err = fmt.Errorf("the record is %q", record)
		}
		return err
	})
}

// forceAnotherPool takes the nodes away from the revision that served, and runs the command that the status gives.
func (d deployed) forceAnotherPool() error {
	if _, err := d.ctl("label", "nodes", "--all", "--overwrite", poolLabel+"=new"); err != nil {
		return err
	}
	if err := d.tool("kubectl", "-n", d.namespace, "delete", "pods", "-l", d.selector()); err != nil {
		return err
	}
	if err := d.patch(`{"podTemplate": {"nodeSelector": {"` + poolLabel + `": "new"}}}`); err != nil {
		return err
	}
	var command string
	err := await("the status says how to force the change", time.Minute, func() error {
		out, err := d.plugin("-n", d.namespace, "status", d.name)
		_, rest, found := strings.Cut(out, forceHint)
		if command, _, _ = strings.Cut(rest, "\n"); !found {
			return fmt.Errorf("kubectl kvorum status: %q, %v", out, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	pods, err := d.pods()
	if err != nil {
		return err
	}
	for name, p := range pods {
		if p.text("spec", "nodeSelector", poolLabel) != "old" {
			return fmt.Errorf("%s has the change before it was forced", name)
		}
	}
	if _, err := d.plugin(strings.Fields(command)...); err != nil {
		return err
	}
	return d.proven()
}

// onlyMemberWith waits until exactly one member's pod has the mistake and the status names it.
func (d deployed) onlyMemberWith(mistake func(object) bool) (name string, err error) {
	err = await("one member has the mistake", 2*time.Minute, func() error {
		pods, err := d.pods()
		if err != nil {
			return err
		}
		maps.DeleteFunc(pods, func(_ string, p object) bool { return !mistake(p) })
		names := slices.Sorted(maps.Keys(pods))
		if len(names) != 1 {
			return fmt.Errorf("these have it: %v", names)
		}
		name = names[0]
		o, err := d.get()
		if status, reason := o.condition("RevisionProven"); err == nil && reason != "OnTrial" {
			err = fmt.Errorf("RevisionProven is %q (%s)", status, reason)
		}
		return err
	})
	return name, err
}

// recreateAnother deletes the pod of a second member, which must come back without the mistake and restore the quorum.
func (d deployed) recreateAnother(trial string, mistake func(object) bool) error {
	pods, err := d.pods()
	if err != nil {
		return err
	}
	delete(pods, trial)
	second := slices.Sorted(maps.Keys(pods))[0]
	if err := d.tool("kubectl", "-n", d.namespace, "delete", "pod", second); err != nil {
		return err
	}
	if err := d.awaitPod(second, "without the mistake", func(p object) bool { return !mistake(p) }); err != nil {
		return err
	}
	_, err = d.onlyMemberWith(mistake)
	return err
}

func (d deployed) awaitPod(name, how string, check func(object) bool) error {
	return await("pod "+name+" is Ready "+how, 3*time.Minute, func() error {
		p, err := d.kube.get("-n", d.namespace, "pod", name)
		if status, _ := p.condition("Ready"); err == nil && (status != "True" || !check(p)) {
			err = fmt.Errorf("its status is %v", p.at("status"))
		}
		return err
	})
}

// proven waits until the cluster is Ready and no change is held back.
func (d deployed) proven() error {
	if err := d.ready(5 * time.Minute); err != nil {
		return err
	}
	return await("the revision is proven", time.Minute, func() error {
		o, err := d.get()
		if status, reason := o.condition("RevisionProven"); err == nil && status != "" {
			err = fmt.Errorf("RevisionProven is %s (%s)", status, reason)
		}
		return err
	})
}
