package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"kvorum.io/e2e/harness/project"
	"kvorum.io/e2e/harness/suite"
)

// These pages have the commands that the scenario runs.
const (
	operatorManual = "docs/operator/README.md"
	clustersManual = "docs/operator/clusters.md"
)

// releasedYaml is the cluster of the last release, with a backup destination and sidecars.
var releasedYaml = shopPlace("demo", strings.Repeat("5a", 32), "") + "---" +
	strings.Replace(demoYaml, "version: "+oldVersion, "version: "+project.LastVersion, 1) +
	`  backup: {destination: {pvc: {claimName: backups}}, encryptionKeySecretRef: backup-key}
`

// rollback upgrades the operator and a cluster of the last release as the manual says, and takes both back. Clients write during each step.
func rollback(w *world) error {
	d := w.the()
	released, err := w.loadRelease()
	if err != nil {
		return err
	}
	crds, chart := filepath.Join(w.root, "crds"), filepath.Join(released, "charts", "kvorum")
	return suite.InOrder(
		// An earlier scenario may have left this version's operator and CRDs.
		func() error { return w.tool("kubectl", "delete", "-f", crds, "--ignore-not-found", "--timeout=2m") },
		func() error {
			return w.tool("helm", "uninstall", "kvorum", "-n", operatorNamespace, "--ignore-not-found", "--wait")
		},
		timed("the release is installed and in use", func() error {
			return suite.InOrder(
				func() error {
					return w.tool("helm", "install", "kvorum", chart, "-n", operatorNamespace, "--create-namespace", "--wait")
				},
				func() error { return w.apply(releasedYaml) },
				func() error { return d.ready(5 * time.Minute) },
				func() error { return d.use("released", "type: Full") })
		}),
		timed("the operator is upgraded", func() error {
			return d.changeOperator(oldVersion, 1<<30, func() error {
				return suite.InOrder(
					func() error { return w.runFromManual(operatorManual, "helm upgrade", w.root) },
					func() error { return w.operatorRuns(oldVersion) },
					func() error { return w.same("-f", crds) })
			})
		}),
		timed("the cluster is upgraded", func() error {
			return d.rollTo(oldVersion, func() error { return d.patch(`{"version": "` + oldVersion + `"}`) })
		}),
		timed("the new version is in use", func() error {
			return suite.InOrder(
				func() error { return d.patch(`{"tls": {"caOverlap": "1h"}}`) },
				func() error {
					return w.tool("kubectl", "-n", d.namespace, "wait", "kvc/"+d.name, "--for=jsonpath={.status.featureLevel.number}=2", "--timeout=1m")
				},
				func() error { return d.use("upgraded", "type: Delta") },
				// The operator's work on users, backups and sidecars has entered no level, but the first quota does.
				func() error { return d.canReturnTo(project.LastVersion, 2) },
				func() error { return d.patch(`{"quotas": [{"prefix": "team/", "maxKeys": 3}]}`) },
				func() error { return d.canReturnTo(project.LastVersion, 4) })
		}),
		timed("the cluster is rolled back", func() error {
			return d.rollTo(project.LastVersion, func() error {
				return w.runFromManual(clustersManual, "kubectl patch kvc demo --type merge -p '{\"spec\": {\"version\"", w.root)
			})
		}),
		// The optional fields stay set, and the new operator has to work with the CRDs of the release.
		timed("the CRDs are rolled back", func() error {
			return d.changeOperator(oldVersion, 5<<28, func() error {
				return w.runFromManual(operatorManual, "kubectl apply --server-side --force-conflicts", released)
			})
		}),
		timed("the operator is rolled back", func() error {
			return d.changeOperator(project.LastVersion, 3<<29, func() error {
				return w.runFromManual(operatorManual, "helm rollback", w.root)
			})
		}),
		timed("the release reads what the new version has left", func() error {
			return suite.InOrder(
				func() error { return d.use("returned", "type: Delta, verify: true") },
				func() error { return d.overQuota("team") },
				func() error { return w.same("-f", filepath.Join(released, "crds")) },
				w.operatorHasReadEverything)
		}))
}

// timed prints how long a step took, or names it in its error.
func timed(what string, step func() error) func() error {
	return func() error {
		begin := time.Now()
		if err := step(); err != nil {
			return fmt.Errorf("before %s: %w", what, err)
		}
		note("%s: %v", what, time.Since(begin).Round(time.Second))
		return nil
	}
}

// loadRelease gives the nodes the images of the last release, and returns the directory with its charts and CRDs.
func (w *world) loadRelease() (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Minute)
	defer cancel()
	out, err := w.command(ctx, "", filepath.Join(w.scripts, "release.sh"), project.LastRelease)
	if err != nil {
		return "", err
	}
	dir := strings.TrimSpace(out)
	return dir, w.script("image.sh", "load", filepath.Join(dir, "kvorum-store.tar"), filepath.Join(dir, "kvorum-operator.tar"))
}

// runFromManual runs the page's first command with this beginning in a directory. The current namespace is demo.
func (w *world) runFromManual(page, beginning, dir string) error {
	text, err := os.ReadFile(filepath.Join(w.root, page))
	if err != nil {
		return err
	}
	_, rest, found := strings.Cut(string(text), "\n$ "+beginning)
	if !found {
		return fmt.Errorf("%s has no command that begins with %q; change the page and this scenario together", page, beginning)
	}
	rest, _, _ = strings.Cut(rest, "\n")
	ctx, cancel := context.WithTimeout(context.Background(), 6*time.Minute)
	defer cancel()
	_, err = w.command(ctx, "", "/bin/sh", "-c", `kubectl() { command kubectl -n demo "$@"; }; cd "$0" && `+beginning+rest, dir)
	return err
}

// use adds a user, a pod with a sidecar and a backup of this name. The users and pods of earlier calls must still work.
func (d deployed) use(name, backup string) error {
	if err := d.take(name, backup); err != nil {
		return err
	}
	if err := d.injected(name); err != nil {
		return err
	}
	if err := (appUser{d, name}).create(""); err != nil {
		return err
	}
	phase := "Completed"
	if strings.Contains(backup, "verify") {
		phase = "Verified"
	}
	if _, err := d.backupPhase(name, 4*time.Minute, phase); err != nil {
		return err
	}
	users, err := d.list("-n", d.namespace, "kvu")
	if err != nil {
		return err
	}
	for _, o := range users {
		u := appUser{d, o.name()}
		if err := u.reaches("Ready", "Provisioned"); err != nil {
			return err
		}
		login, err := u.credentials()
		if err != nil {
			return err
		}
		if err := u.works(login); err != nil {
			return err
		}
		err = await("the pod "+o.name()+" writes through its sidecar", 2*time.Minute, func() error {
			_, err := d.app(d.namespace, o.name(), "put", "-at", "127.0.0.1:2379", "pods/"+o.name(), name)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// injected creates a pod with a sidecar. On a busy machine, the first call of a new operator's webhook times out, and the pod gets none.
func (d deployed) injected(name string) error {
	pod := waiter(d.namespace, name, ", labels: {kvorum.io/inject: demo}, annotations: {kvorum.io/prefixes: pods/}", "")
	return await("the pod "+name+" gets a sidecar", 2*time.Minute, func() error {
		if err := d.apply(pod); err != nil {
			return err
		}
		p, err := d.kube.get("-n", d.namespace, "pod", name)
		if err != nil || hasAgent(p) {
			return err
		}
		_, err = d.ctl("-n", d.namespace, "delete", "pod", name)
		return errors.Join(errors.New("it has none"), err)
	})
}

// changeOperator fails if the change restarts a member, moves the leadership, or loses a write.
func (d deployed) changeOperator(version string, quotaBytes int, change func() error) error {
	before, err := d.uids()
	if err != nil {
		return err
	}
	return d.underWrites(fmt.Sprint("operator-", version, "-", quotaBytes), 0, func(*ledger) error {
		return suite.InOrder(
			change,
			func() error { return d.operatorRuns(version) },
			// The members reload this option. Ready for its generation shows that this operator has reconciled, and finds no member outdated.
			func() error { return d.patch(fmt.Sprintf(`{"quotaBytes": %d}`, quotaBytes)) },
			func() error { return d.ready(3 * time.Minute) },
			func() error { return d.unchanged(before) })
	})
}

// operatorRuns waits until all pods of the operator are ready and have this version.
func (w *world) operatorRuns(version string) error {
	if err := w.tool("kubectl", "-n", operatorNamespace, "rollout", "status", "deployment/kvorum-operator", "--timeout=4m"); err != nil {
		return err
	}
	return await("only the operator "+version+" runs", time.Minute, func() error {
		pods, err := w.list("-n", operatorNamespace, "pods")
		for _, p := range pods {
			if image := p.objects("spec", "containers")[0].text("image"); !strings.HasSuffix(image, ":"+version) {
				return fmt.Errorf("the pod %s has the image %s", p.name(), image)
			}
		}
		return err
	})
}

// operatorHasReadEverything fails if the operator has crashed, or has logged that it could not parse an object.
func (w *world) operatorHasReadEverything() error {
	pods, err := w.list("-n", operatorNamespace, "pods")
	if err != nil {
		return err
	}
	for _, p := range pods {
		log, err := w.ctl("-n", operatorNamespace, "logs", p.name())
		if err != nil {
			return err
		}
		for line := range strings.Lines(log) {
			// On a busy machine, the warning about a blocked thread has Jackson in its stack frames.
			inFrame := strings.HasPrefix(strings.TrimSpace(line), "at ")
			if !inFrame && strings.Contains(line, "com.fasterxml.jackson") || strings.Contains(line, "Unrecognized field") || strings.Contains(line, "Cannot deserialize") {
				return fmt.Errorf("the operator %s has logged: %s", p.name(), line)
			}
		}
		for _, c := range p.objects("status", "containerStatuses") {
			if c.number("restartCount") > 0 {
				return fmt.Errorf("the operator %s has crashed: %v", p.name(), c.at("lastState"))
			}
		}
	}
	return nil
}
