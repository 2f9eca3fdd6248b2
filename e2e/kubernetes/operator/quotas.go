package main

import (
	"fmt"
	"strings"
	"time"

	"kvorum.io/e2e/harness/suite"
)

// quotas limits one prefix in the KvorumCluster and another in a KvorumUser, and takes both limits away again.
func quotas(w *world) error {
	d, err := w.usersCluster("quotas", "quotas: [{prefix: team/, maxKeys: 3}]")
	if err != nil {
		return err
	}
	u := appUser{d, "app"}
	return suite.InOrder(
		func() error {
			return await("the cluster's quota is applied", time.Minute, func() error {
				o, err := d.get()
				if _, reason := o.condition("QuotasApplied"); err == nil && reason != "Applied" {
					err = fmt.Errorf("the reason is %q", reason)
				}
				return err
			})
		},
		func() error { return u.create("quotas: [{prefix: app/, maxKeys: 3}]") },
		func() error { return u.reaches("Ready", "Provisioned") },
		func() error { return d.overQuota("team") },
		func() error { return d.overQuota("app") },
		func() error { return d.fill("other", 4) },
		func() error { return d.patch(`{"quotas": null}`) },
		func() error {
			return await("the cluster's quota is gone", time.Minute, func() error { return d.fill("team", 4) })
		},
		func() error { return d.overQuota("app") },
		func() error { _, err := w.ctl("-n", d.namespace, "delete", "kvu", u.user); return err },
		func() error {
			return await("the user's quota is gone", 2*time.Minute, func() error { return d.fill("app", 4) })
		},
		func() error { return w.tool("kubectl", "delete", "namespace", d.namespace, "--wait=false") })
}

func (d deployed) overQuota(prefix string) error {
	if err := d.fill(prefix, 4); err == nil || !strings.Contains(err.Error(), "quota exceeded") {
		return fmt.Errorf("writing a fourth key below %s/ ended with %v", prefix, err)
	}
	return nil
}
