package main

import (
	"fmt"
	"strings"
	"time"
)

// deletedObjects deletes the objects that a cluster owns, apart from its members, while clients write.
func deletedObjects(w *world) error {
	d := w.the()
	uids, err := d.uids()
	if err != nil {
		return err
	}
	err = d.underWrites("deleted-objects", 0, func(*ledger) error {
		// The operator watches these two kinds. It reads the others once a minute, in a reconcile that runs every 30 s.
		if err := d.deleteAndAwait(15*time.Second, "Service demo-client", "Service demo-peer", "Service demo-metrics", "PodDisruptionBudget demo"); err != nil {
			return err
		}
		if err := d.deleteAndAwait(2*time.Minute, "ConfigMap demo-ca", "ConfigMap demo-0-config", "Secret demo-0-client-tls", "Secret demo-1-peer-tls",
			"Secret demo-client-trust", "Secret demo-peer-ca", "Secret demo-operator-tls", "Secret demo-operator-login"); err != nil {
			return err
		}
		return d.ready(time.Minute)
	})
	if err != nil {
		return err
	}
	if _, err := d.client("after-deletions", "--endpoints", "https://demo-client.demo.svc:2379", "put", "after", "deletions"); err != nil {
		return err
	}
	return d.unchanged(uids)
}

// deleteAndAwait deletes objects, given as "Kind name", and waits until each exists again and an Event names it.
func (d deployed) deleteAndAwait(limit time.Duration, objects ...string) error {
	paths := make([]string, len(objects))
	for i, o := range objects {
		paths[i] = strings.ReplaceAll(o, " ", "/")
	}
	if _, err := d.ctl(append([]string{"-n", d.namespace, "delete", "--wait=false"}, paths...)...); err != nil {
		return err
	}
	begin := time.Now()
	err := await("the deleted objects are back", limit, func() error {
		events, err := d.ctl("-n", d.namespace, "get", "events", "--field-selector=reason=ObjectRecreated")
		if err != nil {
			return err
		}
		for _, o := range objects {
			if !strings.Contains(events, o+" was deleted") {
				return fmt.Errorf("no Event names the %s", o)
			}
		}
		_, err = d.ctl(append([]string{"-n", d.namespace, "get"}, paths...)...)
		return err
	})
	note("%s and %d more objects: %v", objects[0], len(objects)-1, time.Since(begin).Round(time.Second))
	return err
}
