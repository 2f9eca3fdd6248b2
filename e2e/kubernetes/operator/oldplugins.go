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

// releasedPlugin runs the plugin of the last release beside a backup and an operation that wait, run and end.
func (p *platform) releasedPlugin() error {
	const backup, verification = "KvorumBackup/demo/running", "KvorumOperation/demo/verification"
	err := p.withNodesCordoned(func() error {
		p.manifests.add(p.namespace, literal("{apiVersion: kvorum.io/v1alpha1, kind: KvorumBackup, metadata: {name: running}, spec: {clusterRef: demo, verify: true}}"))
		p.commitOperation(verification, "verifyBackup: {backupRef: before-the-migration}")
		return suite.InOrder(
			func() error {
				return p.until("both wait for their pods", 2*time.Minute, all(p.inPhase("Pending", backup), p.inPhase("Running", verification)))
			},
			func() error { return p.readWith(p.released) })
	})
	if err != nil {
		return err
	}
	ended := all(p.inPhase("Verified", backup, migrationBackup), p.inPhase("Succeeded", verification))
	err = p.until("both have ended", 5*time.Minute, func() error {
		if err := p.pluginPrints(p.released, "running", "status"); err != nil {
			return suite.Permanent{Err: err}
		}
		return ended()
	})
	if err != nil {
		return err
	}
	return p.readWith(p.released)
}

// readWith runs the reading commands of a release's plugin.
func (d deployed) readWith(release string) error {
	dir, err := os.MkdirTemp("", "kvorum-report")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	report := filepath.Join(dir, "report.zip")
	err = errors.Join(
		d.pluginPrints(release, "before-the-migration", "status"),
		d.pluginPrints(release, "[demo-", "logs", "--tail", "1"),
		d.pluginPrints(release, "", "report", "--output", report))
	if err != nil {
		return err
	}
	files, err := unzipped(report)
	if err != nil {
		return err
	}
	for kind, name := range map[string]string{"kvorumbackups": "running", "kvorumbackupschedules": "nightly", "kvorumoperations": "verification"} {
		if !strings.Contains(files["objects/"+kind+".yaml"], name) {
			return fmt.Errorf("the report of %s lacks %s/%s; its notes: %s", filepath.Base(release), kind, name, files["notes.txt"])
		}
	}
	return nil
}

func (d deployed) pluginPrints(release, want, command string, args ...string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	out, err := d.command(ctx, "", filepath.Join(release, "kvorum-operator/bin/kubectl-kvorum"), append([]string{"-n", d.namespace, command, d.name}, args...)...)
	if err != nil || !strings.Contains(out, want) {
		return errors.Join(fmt.Errorf("%s of the plugin in %s printed %q instead of %q", command, filepath.Base(release), out, want), err)
	}
	return nil
}
