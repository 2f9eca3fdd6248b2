package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"kvorum.io/e2e/harness/suite"
)

// deletedVolumeInATrial deletes a PVC while one member cannot start with a mistyped version. The data must move although nobody reverts that version.
// Of three members, a healthy one loses its PVC. A single member loses its own, so its pod must get a working image without being deleted.
func deletedVolumeInATrial(w *world) error {
	for _, replicas := range []int{1, 3} {
		d := deployed{w, fmt.Sprint("two-mistakes-", replicas), "kv"}
		if err := timed(fmt.Sprint("the data of ", replicas, " has moved"), func() error { return d.movesDuringATrial(replicas) })(); err != nil {
			return err
		}
	}
	return nil
}

func (d deployed) movesDuringATrial(replicas int) error {
	// The kubelet must not ask a registry for the mistyped image.
	if _, err := d.startWithData(strings.Replace(d.manifest(replicas, "Delete"), "image: {", "image: {pullPolicy: Never, ", 1)); err != nil {
		return err
	}
	trial, err := d.tryMistypedVersion()
	if err != nil {
		return err
	}
	names, err := d.memberNames()
	if err != nil {
		return err
	}
	doomed := names[(slices.Index(names, trial)+1)%len(names)]
	return suite.InOrder(
		func() error { return d.awaitMessage("Ready", "ErrImageNeverPull") },
		func() error {
			return d.tool("kubectl", "-n", d.namespace, "delete", "pvc", "-l", d.selector()+",kvorum.io/member="+doomed, "--wait=false")
		},
		func() error {
			return d.tool("kubectl", "-n", d.namespace, "wait", "--for=delete", "kvm/"+doomed, "--timeout=4m")
		},
		func() error { return d.patch(`{"version": "` + oldVersion + `"}`) },
		d.proven,
		func() error { return d.voters(replicas) },
		func() error {
			return await("the first key is kept", time.Minute, func() error {
				value, err := d.read("kept")
				if err == nil && value != "value" {
					err = fmt.Errorf("it has the value %q", value)
				}
				return err
			})
		},
		func() error { return d.tool("kubectl", "delete", "namespace", d.namespace, "--wait=false") })
}
