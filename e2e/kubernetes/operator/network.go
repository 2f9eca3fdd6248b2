package main

import (
	"crypto/tls"
	"fmt"
	"maps"
	"net"
	"strings"
	"time"
)

// behindALoadBalancer gives a running cluster a load balancer, another name, NetworkPolicies and labels for its PVCs, and takes them away again. The member
// serves the names without a restart. The nodes enforce no NetworkPolicies, so this shows only that the API server accepts them.
func behindALoadBalancer(w *world) error {
	d := deployed{w, "network", "shop"}
	if err := w.apply(shopPlace(d.namespace, strings.Repeat("ab", 32), "") + "---" + shopCluster(d.namespace, d.name, "shop", "")); err != nil {
		return err
	}
	if err := d.ready(3 * time.Minute); err != nil {
		return err
	}
	before, err := d.uids()
	if err != nil {
		return err
	}
	err = d.patch(`{"services": {"external": {"type": "LoadBalancer"}}, "tls": {"client": {"extraNames": ["etcd.example.com"]}},
		"networkPolicy": {"enabled": true, "egress": true}, "storage": {"labels": {"team": "shop"}}}`)
	if err != nil {
		return err
	}
	err = await("the Service gets its address, as from a cloud", time.Minute, func() error {
		_, err := w.ctl("-n", d.namespace, "patch", "service", d.name+"-external", "--subresource=status", "--type=merge", "-p",
			`{"status": {"loadBalancer": {"ingress": [{"ip": "203.0.113.7"}, {"hostname": "lb.example.net"}]}}}`)
		return err
	})
	if err != nil {
		return err
	}
	for _, name := range []string{"etcd.example.com", "203.0.113.7", "lb.example.net"} {
		if err := await("the member's certificate covers "+name, 3*time.Minute, func() error { return d.servesAs(name) }); err != nil {
			return err
		}
	}
	if err := d.hasPoliciesAndLabelledClaims(2, 1); err != nil {
		return err
	}

	if err := d.patch(`{"tls": {"client": {"extraNames": null}}, "networkPolicy": null, "storage": {"labels": null}}`); err != nil {
		return err
	}
	err = await("the certificate loses the name", 3*time.Minute, func() error {
		if err := d.servesAs("etcd.example.com"); err == nil || !strings.Contains(err.Error(), "not etcd.example.com") {
			return fmt.Errorf("the handshake ends with %v", err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := d.hasPoliciesAndLabelledClaims(0, 0); err != nil {
		return err
	}
	if err := d.underWrites("options", 0, func(*ledger) error { return d.changeServiceOptions() }); err != nil {
		return err
	}
	after, err := d.uids()
	if err != nil {
		return err
	}
	if !maps.Equal(before, after) {
		return fmt.Errorf("the member was restarted: its pod was %v and is %v", before, after)
	}
	return w.tool("kubectl", "delete", "namespace", d.namespace, "--timeout=4m")
}

// changeServiceOptions sets, changes and removes the options of the client Service, which must keep its address.
func (d deployed) changeServiceOptions() error {
	fields := "--output=jsonpath={.spec.clusterIP} {.spec.type} {.spec.loadBalancerClass} {.spec.loadBalancerSourceRanges[*]} {.spec.externalTrafficPolicy}"
	service, err := d.kube.get("-n", d.namespace, "service", d.name+"-client")
	if err != nil {
		return err
	}
	for _, step := range []struct{ options, want string }{
		{`{"type": "LoadBalancer", "loadBalancerClass": "example.com/lb", "loadBalancerSourceRanges": ["203.0.113.0/24"], "externalTrafficPolicy": "Local",
			"ipFamilyPolicy": "PreferDualStack", "ipFamilies": ["IPv4"]}`, "LoadBalancer example.com/lb 203.0.113.0/24 Local"},
		{`{"loadBalancerSourceRanges": ["198.51.100.0/24"], "externalTrafficPolicy": null}`, "LoadBalancer example.com/lb 198.51.100.0/24 Cluster"},
		{`null`, "ClusterIP"},
	} {
		if err := d.patch(`{"services": {"client": ` + step.options + `}}`); err != nil {
			return err
		}
		want := service.text("spec", "clusterIP") + " " + step.want
		err := await("the client Service is "+want, time.Minute, func() error {
			have, err := d.ctl("-n", d.namespace, "get", "service", d.name+"-client", fields)
			if err == nil && strings.TrimSpace(string(have)) != want {
				err = fmt.Errorf("it is %s", have)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// servesAs connects to the first member's pod and verifies its certificate for this name.
func (d deployed) servesAs(name string) error {
	pod, err := d.kube.get("-n", d.namespace, "pod", d.name+"-0")
	if err != nil {
		return err
	}
	_, trust, err := d.trust()
	if err != nil {
		return err
	}
	trust.ServerName = name
	connection, err := tls.DialWithDialer(&net.Dialer{Timeout: 10 * time.Second}, "tcp", net.JoinHostPort(pod.text("status", "podIP"), "2379"), trust)
	if err != nil {
		return err
	}
	return connection.Close()
}

func (d deployed) hasPoliciesAndLabelledClaims(policies, claims int) error {
	return await(fmt.Sprintf("there are %d NetworkPolicies and %d labelled PVCs", policies, claims), time.Minute, func() error {
		foundPolicies, err := d.list("-n", d.namespace, "networkpolicies")
		if err != nil {
			return err
		}
		foundClaims, err := d.list("-n", d.namespace, "pvc", "-l", "team=shop")
		if err == nil && (len(foundPolicies) != policies || len(foundClaims) != claims) {
			err = fmt.Errorf("there are %d and %d", len(foundPolicies), len(foundClaims))
		}
		return err
	})
}
