package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"kvorum.io/e2e/harness/suite"
)

// withNodesCordoned keeps new pods pending during a step.
func (w *world) withNodesCordoned(step func() error) error {
	if _, err := w.ctl("cordon", "-l", "kubernetes.io/hostname"); err != nil {
		return err
	}
	err := step()
	return errors.Join(err, suite.ErrorOf(w.ctl("uncordon", "-l", "kubernetes.io/hostname")))
}

// withoutAQuorum stops two of three members during a step. The third still accepts connections.
func (d deployed) withoutAQuorum(step func() error) error {
	pods, err := d.pods()
	if err != nil || len(pods) != 3 {
		return errors.Join(fmt.Errorf("the cluster has %d pods instead of 3", len(pods)), err)
	}
	stopped := slices.Sorted(maps.Keys(pods))[:2]
	return d.withNodesCordoned(func() error {
		return suite.InOrder(func() error { return d.tool("kubectl", "-n", d.namespace, "delete", "pod", stopped[0], stopped[1]) }, step)
	})
}
