package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"kvorum.io/e2e/harness/suite"
)

const (
	slowName = "slow.services.kvorum.local"
	withDNS  = `labels: {kvorum.io/inject: kv}, annotations: {kvorum.io/dns: "true"`
)

// libraries are the resolvers of the programs in the image localhost/resolvers.
var libraries = []string{"glibc", "musl", "go"}

func needsResolvers(s scenario) bool { return s.name == "inject-dns" }

// resolverPod has a container "tools" that ignores SIGTERM. The arguments add to its metadata and its spec.
func resolverPod(name, metadata, spec string) string {
	return fmt.Sprintf(`
apiVersion: v1
kind: Pod
metadata: {name: %s, namespace: registry, %s}
spec:
  %s
  terminationGracePeriodSeconds: 15
  %s
  containers:
  - {name: tools, image: "localhost/resolvers:1", args: [sleep, "3600"], %s}
  - {name: app, image: "localhost/app:1", args: [wait], %[5]s}
`, name, metadata, spec, podSecurity, appSecurity)
}

// firstLookup is an init container that resolves a name once, as soon as the agent has started.
func firstLookup(name string) string {
	return `initContainers: [{name: first, image: "localhost/resolvers:1", command: [/bin/resolve-glibc, ` + name + `], ` + appSecurity + `}]`
}

func (w *world) inTools(pod string, command ...string) (string, error) {
	out, err := w.ctl(append([]string{"-n", registry, "exec", pod, "-c", "tools", "--"}, command...)...)
	return strings.TrimSpace(out), err
}

// resolves fails unless the libraries, by default all, find this address. A name that does not exist has the address "unknown".
func (w *world) resolves(pod, name, want string, only ...string) error {
	if len(only) == 0 {
		only = libraries
	}
	for _, library := range only {
		if got, err := w.inTools(pod, "resolve-"+library, name); err != nil || got != want {
			return errors.Join(fmt.Errorf("in the pod %s, %s resolves %s to %q instead of %q", pod, library, name, got, want), err)
		}
	}
	return nil
}

func (w *world) resolvesSoon(pod, name, want string, only ...string) error {
	return await(name+" resolves", time.Minute, func() error { return w.resolves(pod, name, want, only...) })
}

// kubernetesService returns the short name and the address of a Service in the namespace.
func (w *world) kubernetesService() (name, address string, err error) {
	s, err := w.get("-n", registry, "service", "kv-client")
	return "kv-client", s.text("spec", "clusterIP"), err
}

// firstLookupFound fails unless the init container of firstLookup has printed this address.
func (w *world) firstLookupFound(pod, want string) error {
	out, err := w.ctl("-n", registry, "logs", pod, "-c", "first")
	if err == nil && strings.TrimSpace(out) != want {
		err = fmt.Errorf("the init container of %s found %q instead of %s", pod, out, want)
	}
	return err
}

// injectDNS gives one annotation to a restricted pod, whose unmodified programs then resolve services, and all other names as before.
func injectDNS(w *world) error {
	s, err := w.slowApp()
	if err != nil {
		return err
	}
	defer s.store.Close()
	service, serviceAddress, err := w.kubernetesService()
	if err != nil {
		return err
	}
	return suite.InOrder(
		func() error {
			return w.apply(resolverPod("client", withDNS+"}", firstLookup(slowName)) + "---" + resolverPod("plain", "", ""))
		},
		func() error { _, err := w.readyPod(registry, "client"); return err },
		func() error { _, err := w.readyPod(registry, "plain"); return err },
		func() error { return w.firstLookupFound("client", s.address) },
		func() error { return w.keepsResolverSettings("client", "plain") },
		func() error { return w.resolves("client", slowName, s.address) },
		func() error { return w.resolves("client", service, serviceAddress) },
		func() error { return w.resolves("client", "missing.services.kvorum.local", "unknown") },
		func() error { return w.resolves("client", "missing.registry.svc.cluster.local.", "unknown") },
		func() error { return w.prints("client", "agent", "wget", "-qO-", "http://"+slowName+":8080/") },
		func() error {
			return w.prints("client", " 8443 ", "nslookup", "-type=srv", "_probes._tcp."+slowName+".")
		},
		w.warnsOfPort53)
}

// prints runs a program of busybox.
func (w *world) prints(pod, text string, command ...string) error {
	out, err := w.inTools(pod, append([]string{"busybox"}, command...)...)
	if err == nil && !strings.Contains(out, text) {
		err = fmt.Errorf("%v printed %q, without %q", command, out, text)
	}
	return err
}

// keepsResolverSettings compares the search domains and options with those that the kubelet gave to a pod without an agent.
func (w *world) keepsResolverSettings(injected, plain string) error {
	var settings [][]string
	for _, pod := range []string{injected, plain} {
		out, err := w.inTools(pod, "busybox", "grep", "-v", "^nameserver", "/etc/resolv.conf")
		if err != nil {
			return err
		}
		var lines []string
		for line := range strings.Lines(out) {
			fields := strings.Fields(line)
			if strings.HasPrefix(line, "options") {
				slices.Sort(fields[1:]) // The kubelet takes them from a map.
			}
			lines = append(lines, strings.Join(fields, " "))
		}
		settings = append(settings, lines)
	}
	if !slices.Equal(settings[0], settings[1]) {
		return fmt.Errorf("%s has %q, but %s has %q", injected, settings[0], plain, settings[1])
	}
	return nil
}

// warnsOfPort53 creates a pod that cannot have the agent as its resolver. It is never scheduled, which saves CPU time.
func (w *world) warnsOfPort53() error {
	spec := `schedulingGates: [{name: kvorum.io/never}]
  initContainers: [{name: cache, image: none, ports: [{containerPort: 53, protocol: UDP}], ` + appSecurity + `}]`
	if err := w.apply(resolverPod("own-dns", withDNS+"}", spec)); err != nil {
		return err
	}
	p, err := w.get("-n", registry, "pod", "own-dns")
	if err == nil && (!hasAgent(p) || p.text("spec", "dnsPolicy") != "ClusterFirst") {
		err = fmt.Errorf("a pod that uses port 53 has no agent, or has lost its dnsPolicy: %v", p.at("spec"))
	}
	return errors.Join(err, w.told(registry, "own-dns", "InjectionIncomplete"))
}

// injectDrain runs `kvorum services` in the agents' containers, as the manual describes.
func injectDrain(w *world) error {
	s, err := w.slowApp()
	if err != nil {
		return err
	}
	defer s.store.Close()
	return suite.InOrder(
		func() error {
			return refused("a drain by another workload", w.services("client", "", "drain", "slow", "slow"), "permission")
		},
		func() error { return w.services("slow", "", "drain", "slow", "slow") },
		func() error { return w.resolvesSoon("client", slowName, "unknown") },
		func() error { return w.services("client", "drained", "list", "slow") },
		func() error { return w.services("slow", "", "weight", "slow", "slow", "7") },
		func() error { return w.restartAgent("slow") },
		func() error { _, err := w.readyPod(registry, "slow"); return err },
		func() error { return w.resolves("client", slowName, "unknown") },
		func() error { return w.services("slow", "", "restore", "slow", "slow") },
		func() error { return w.resolvesSoon("client", slowName, s.address) },
		func() error { return w.prints("client", " 7 8080 ", "nslookup", "-type=srv", slowName+".") })
}

// services fails unless the command succeeds and prints the text.
func (w *world) services(pod, text string, args ...string) error {
	out, err := w.ctl(append([]string{"-n", registry, "exec", pod, "-c", "kvorum-agent", "--", "kvorum", "services"}, args...)...)
	if err == nil && !strings.Contains(out, text) {
		err = fmt.Errorf("kvorum services %v printed %q, without %q", args, out, text)
	}
	return err
}
