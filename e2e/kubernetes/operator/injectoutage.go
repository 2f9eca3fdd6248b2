package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/suite"
)

const (
	survivorAnnotations = withDNS + `, kvorum.io/dns-fallback: "true", kvorum.io/dns-keep-expired: 10m,
  kvorum.io/prefixes: config/, kvorum.io/stale-reads: "true", kvorum.io/agent-port: "12379"}`
	ownDNSConfig = `dnsConfig: {searches: [kvorum.local], options: [{name: ndots, value: "2"}, {name: edns0}]}`
	savedValue   = "saved-before-the-outage"
)

// injectOutage restarts agents while no member runs. They serve what they had saved, and a new pod still starts.
func injectOutage(w *world) error {
	s, err := w.slowApp()
	if err != nil {
		return err
	}
	defer s.store.Close()
	defer w.ctl("delete", "namespace", registry, "--wait=false")
	service, serviceAddress, err := w.kubernetesService()
	if err != nil {
		return err
	}
	return suite.InOrder(
		func() error {
			return w.apply(resolverPod("survivor", survivorAnnotations, ownDNSConfig) + "---" + resolverPod("configured", "", ownDNSConfig))
		},
		func() error { _, err := w.readyPod(registry, "survivor"); return err },
		func() error { _, err := w.readyPod(registry, "configured"); return err },
		func() error { return w.keepsResolverSettings("survivor", "configured") },
		func() error { return w.resolvesSoon("survivor", "slow.services", s.address, "glibc", "go") },
		func() error { return w.services("survivor", "serving", "list", "slow") },
		s.keepsAnExpiredInstance,
		func() error { _, err := w.app(registry, "survivor", "put", "config/a", savedValue); return err },
		func() error { return w.awaitSaved("survivor", "saved-copy", savedValue) },
		func() error { return w.awaitSaved("client", "saved-dns", s.address) },
		s.stopMembers,
		func() error { return w.restartAgent("client") },
		func() error { return w.resolves("client", slowName, s.address) },
		func() error { return w.resolves("client", service, serviceAddress) },
		func() error { _, err := w.readyPod(registry, "client"); return err },
		func() error { return w.restartAgent("survivor") },
		w.readsTheSavedCopy,
		func() error { _, err := w.readyPod(registry, "survivor"); return err },
		func() error { return w.fallsBack(service, serviceAddress) },
		func() error { return w.apply(resolverPod("late", withDNS+"}", firstLookup(service))) },
		func() error { _, err := w.readyPod(registry, "late"); return err },
		func() error { return w.firstLookupFound("late", serviceAddress) },
		func() error { return s.patch(`{"hibernated": false}`) },
		func() error { return s.ready(3 * time.Minute) },
		func() error { return w.resolvesSoon("late", slowName, s.address) },
		func() error { return w.resolvesWhileTerminating("late", s.address) })
}

// keepsAnExpiredInstance lets the only instance of a service expire. Only the pod with the annotation keeps it.
func (s slowApp) keepsAnExpiredInstance() error {
	const name, address = "lost.services.kvorum.local", "192.0.2.7"
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	lease, err := s.store.Grant(ctx, 5)
	if err != nil {
		return err
	}
	renewing, stopRenewing := context.WithCancel(ctx)
	defer stopRenewing()
	if _, err := s.store.KeepAlive(renewing, lease.ID); err != nil {
		return err
	}
	if _, err := s.store.Put(ctx, "services/lost/one", `{"Addr":"`+address+`:80"}`, clientv3.WithLease(lease.ID)); err != nil {
		return err
	}
	if err := s.resolvesSoon("client", name, address); err != nil {
		return err
	}
	stopRenewing()
	return suite.InOrder(
		func() error { return s.resolvesSoon("client", name, "unknown") },
		func() error {
			return await("the agent keeps the instance", time.Minute, func() error {
				return s.prints("survivor", "\nkvorum_agent_dns_kept_instances 1", "wget", "-qO-", "http://127.0.0.1:2381/metrics")
			})
		},
		func() error { return s.resolves("survivor", name, address, "glibc", "go") })
}

// awaitSaved waits until a file in the agent's emptyDir contains the text.
func (w *world) awaitSaved(pod, file, text string) error {
	p, err := w.get("-n", registry, "pod", pod)
	if err != nil {
		return err
	}
	path := filepath.Join(w.run, p.text("spec", "nodeName"), "kubelet/pods", p.text("metadata", "uid"), "volumes/kubernetes.io~empty-dir/kvorum-agent-data/copy", file)
	return await("the agent of "+pod+" has saved "+text, time.Minute, func() error {
		content, err := os.ReadFile(path)
		if err == nil && !strings.Contains(string(content), text) {
			err = errors.New("the file does not have it")
		}
		return err
	})
}

func (d deployed) stopMembers() error {
	if err := d.patch(`{"hibernated": true}`); err != nil {
		return err
	}
	return await("no member runs", 2*time.Minute, func() error {
		pods, err := d.pods()
		if err == nil && len(pods) > 0 {
			err = fmt.Errorf("%d pods exist", len(pods))
		}
		return err
	})
}

// agentStatus returns the status of the agent's container.
func (w *world) agentStatus(pod string) (status object, node string, err error) {
	p, err := w.get("-n", registry, "pod", pod)
	for _, container := range p.objects("status", "initContainerStatuses") {
		if container.text("name") == "kvorum-agent" {
			return container, strings.TrimPrefix(p.text("spec", "nodeName"), "node"), nil
		}
	}
	return nil, "", errors.Join(fmt.Errorf("the pod %s has no agent", pod), err)
}

// killAgent ends the agent with SIGKILL, as the OOM killer does, and returns how often it had restarted.
func (w *world) killAgent(pod string) (restarts int, err error) {
	status, node, err := w.agentStatus(pod)
	if err != nil {
		return 0, err
	}
	_, err = w.onNode(node, "ctr", "-n", "k8s.io", "task", "kill", "--signal", "SIGKILL", strings.TrimPrefix(status.text("containerID"), "containerd://"))
	return status.number("restartCount"), err
}

func (w *world) restartAgent(pod string) error {
	restarts, err := w.killAgent(pod)
	if err != nil {
		return err
	}
	begin := time.Now()
	err = await("the agent of "+pod+" has restarted", 2*time.Minute, func() error {
		status, _, err := w.agentStatus(pod)
		if err == nil && (status.number("restartCount") == restarts || status.at("started") != true) {
			err = fmt.Errorf("its status is %v", status)
		}
		return err
	})
	note("the agent of %s killed → started again: %v", pod, time.Since(begin).Round(time.Second))
	return err
}

func (w *world) readsTheSavedCopy() error {
	return await("a serializable read", 30*time.Second, func() error {
		out, err := w.app(registry, "survivor", "stale", "config/a")
		if err == nil && out != savedValue+"\n" {
			err = fmt.Errorf("the value is %q", out)
		}
		return err
	})
}

// fallsBack kills the agent for the second time, so that the kubelet waits before it restarts it.
func (w *world) fallsBack(service, address string) error {
	if _, err := w.killAgent("survivor"); err != nil {
		return err
	}
	// One command shows that the lookup happens between two refused connections to the agent.
	script := "! busybox nc 127.0.0.1 53 </dev/null && resolve-glibc " + service + " && resolve-go " + service + " && ! busybox nc 127.0.0.1 53 </dev/null"
	return await("names resolve without the agent", 10*time.Second, func() error {
		return w.prints("survivor", address+"\n"+address, "sh", "-c", script)
	})
}

// resolvesWhileTerminating looks up a service after one container has exited, while another one is still running.
func (w *world) resolvesWhileTerminating(pod, address string) error {
	if _, err := w.ctl("-n", registry, "delete", "pod", pod, "--wait=false", "--grace-period=60"); err != nil {
		return err
	}
	p, err := w.get("-n", registry, "pod", pod)
	if err != nil {
		return err
	}
	err = await("the container app has exited", 30*time.Second, func() error {
		tasks, err := w.onNode(strings.TrimPrefix(p.text("spec", "nodeName"), "node"), "ctr", "-n", "k8s.io", "task", "ls", "--quiet")
		for _, container := range p.objects("status", "containerStatuses") {
			if container.text("name") == "app" && strings.Contains(tasks, strings.TrimPrefix(container.text("containerID"), "containerd://")) {
				return errors.New("it is running")
			}
		}
		return err
	})
	return errors.Join(err, w.resolves(pod, slowName, address))
}
