package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/suite"
)

// failover follows the credentials of applications from a primary to its standby in another namespace.
type failover struct {
	primary, site deployed
	held          map[string]credentials // by KvorumUser, as the primary issued them
}

// These jq filters copy a KvorumUser and its Secret. The first one is the manual's.
const (
	goodCopy         = `.items[] | del(.status) | .metadata |= {name, labels, annotations} | if .spec then .spec.clusterRef = "site" else . end`
	copyWithOwner    = `.items[] | del(.status) | .metadata |= {name, labels, ownerReferences} | if .spec then .spec.clusterRef = "site" else . end`
	copyWithoutLabel = goodCopy + ` | del(.metadata.labels)`
	copyForPrimary   = `.items[] | del(.status) | .metadata |= {name, labels, annotations}`
)

var failoverUsers = []struct{ name, spec, filter string }{
	{"web", "quotas: [{prefix: web/, maxKeys: 1}]", goodCopy},
	{"mtls", "authentication: Certificate", goodCopy},
	{"owned", "", copyWithOwner},
	{"fixed", "username: fixed", copyWithOwner},
	{"unlabelled", "", copyWithoutLabel},
	{"misdirected", "", copyForPrimary},
	{"forgotten", "authentication: Certificate", ""},
}

// copyTo applies objects of this cluster's namespace in that of another one, after a jq filter.
func (d deployed) copyTo(site deployed, filter string, objects ...string) error {
	original, err := d.ctl(append([]string{"-n", d.namespace, "get", "-o", "json"}, objects...)...)
	if err != nil {
		return err
	}
	jq := exec.Command("jq", fmt.Sprintf("%s | .metadata.namespace = %q", filter, site.namespace))
	jq.Stdin = strings.NewReader(original)
	copied, err := jq.Output()
	if err != nil {
		return fmt.Errorf("jq %s: %w", filter, err)
	}
	return d.apply(string(copied))
}

// statusShows waits until a condition has this reason, and the plugin's status shows it with all these texts.
func (d deployed) statusShows(condition, reason string, texts ...string) error {
	return await("the status of "+d.name+" shows "+reason, 3*time.Minute, func() error {
		o, err := d.get()
		if _, found := o.condition(condition); err != nil || found != reason {
			return fmt.Errorf("the reason is %q, %v", found, err)
		}
		out, err := d.plugin("-n", d.namespace, "status", d.name)
		for _, text := range append(texts, condition+": False, "+reason) {
			if err == nil && !strings.Contains(out, text) {
				err = fmt.Errorf("%q is missing in:\n%s", text, out)
			}
		}
		return err
	})
}

func (f *failover) provision() (err error) {
	for _, u := range failoverUsers {
		if f.held[u.name], err = (appUser{f.primary, u.name}).provisioned(u.spec); err != nil {
			return err
		}
	}
	return nil
}

func (f *failover) copyCA() error {
	return f.primary.copyTo(f.site, `.metadata |= {name: "site-client-ca", labels: (.labels + {"kvorum.io/cluster": "site"})}`, "secret/"+f.primary.name+"-client-ca")
}

func (f *failover) copyUser(name, filter string) error {
	return f.primary.copyTo(f.site, filter, "secret/kvorum-user-"+name, "kvorumuser/"+name)
}

func (f *failover) copyUsers() (err error) {
	for _, u := range failoverUsers {
		if u.filter != "" {
			err = errors.Join(err, f.copyUser(u.name, u.filter))
		}
	}
	return err
}

// warned checks that the standby names each bad copy before the promotion.
func (f *failover) warned() error {
	err := f.site.statusShows("CredentialsKept", "CredentialsMissing", "Secret kvorum-user-owned", "Secret kvorum-user-fixed",
		"kvorum-user-unlabelled with the label", "misdirected names another cluster", "no KvorumUser "+f.site.namespace+"/forgotten")
	if err != nil {
		return err
	}
	events, err := f.site.ctl("-n", f.site.namespace, "get", "events", "--field-selector", "type=Warning,reason=CredentialsDiffer", "-o", "name")
	if err == nil && strings.TrimSpace(events) == "" {
		err = errors.New("no Event warns about the missing credentials")
	}
	return err
}

// kept checks that all credentials of the primary work after the operator has reconciled the promoted cluster's users.
func (f *failover) kept() error {
	err := errors.Join(
		appUser{f.site, "web"}.reaches("Ready", "Provisioned"), appUser{f.site, "mtls"}.reaches("Ready", "Provisioned"),
		appUser{f.site, "owned"}.reaches("Ready", "Provisioned"), appUser{f.site, "fixed"}.reaches("Ready", "UserInherited"),
		f.site.statusShows("CredentialsKept", "InheritedUsers"))
	for name, held := range f.held {
		err = errors.Join(err, appUser{f.site, name}.works(held))
	}
	if err != nil {
		return err
	}
	if err := f.held["web"].via(f.site).put("web/second"); err == nil || !strings.Contains(err.Error(), "quota exceeded") {
		return fmt.Errorf("a write beyond the user's quota ended with %v", err)
	}
	root, err := f.primary.access()
	if err != nil {
		return err
	}
	return f.site.open(func(ctx context.Context, c *clientv3.Client, _ []string) error {
		_, err := c.Authenticate(ctx, root.user, root.password)
		return err
	})
}

// adoptAndRemove repairs one copy, and confirms the removal of the other inherited users.
func (f *failover) adoptAndRemove() error {
	fixed := appUser{f.site, "fixed"}
	return suite.InOrder(
		func() error { return f.copyUser(fixed.user, goodCopy) },
		func() error { return fixed.reaches("Ready", "Provisioned") },
		func() error {
			_, err := f.site.ctl("-n", f.site.namespace, "annotate", "kvc", f.site.name, "kvorum.io/remove-inherited-users=*")
			return err
		},
		func() (err error) {
			for _, name := range []string{"owned", "unlabelled", "misdirected", "forgotten"} {
				err = errors.Join(err, appUser{f.site, name}.refusedSoon(f.held[name]))
			}
			return errors.Join(err, fixed.works(f.held["fixed"]))
		})
}
