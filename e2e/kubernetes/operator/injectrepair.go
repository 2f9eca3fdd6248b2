package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/suite"
)

const (
	tills        = "tills"
	operatorPods = "app.kubernetes.io/name=kvorum-operator"
)

// tillYaml is an application without a readiness probe, so it looks healthy without its agent. It prefers the node NODE.
const tillYaml = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: till, namespace: tills}
spec:
  selector: {matchLabels: {app: till}}
  template:
    metadata:
      labels: {app: till, kvorum.io/inject: kv}
      annotations: {kvorum.io/prefixes: sales/}
    spec:
      ` + podSecurity + `
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - {weight: 100, preference: {matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [NODE]}]}}
      containers:
      - {name: app, image: "localhost/app:1", args: [write, sales], ` + appSecurity + `}
`

// tillApp is the application of tillYaml with its cluster.
type tillApp struct {
	deployed
	node    string          // of the leading operator
	writers map[string]bool // the pods that have been seen to write
}

// injectRepair shows that a pod that asks for a sidecar has one. It installs the chart with its defaults, and uninstalls it.
func injectRepair(w *world) error {
	t := &tillApp{deployed: deployed{w, tills, "kv"}, writers: map[string]bool{}}
	return suite.InOrder(
		func() error {
			return w.tool("helm", "upgrade", "--install", "kvorum", filepath.Join(w.root, "charts", "kvorum"), "-n", operatorNamespace,
				"--create-namespace", "--wait", "--timeout", "3m", "--reset-values")
		},
		t.findsTheLeadingOperator, t.startsWithItsCluster, t.survivesADrain, t.drainsAllNodes, t.getsItsAgentWithinTheBudget,
		t.getsAnAgentThatStarts, t.isRefusedWithoutAnAgent,
		func() error { return t.writes(2) },
		func() error { return w.tool("kubectl", "delete", "namespace", tills, "--timeout=3m") },
		func() error { return w.tool("helm", "uninstall", "kvorum", "-n", operatorNamespace, "--wait") })
}

func (t *tillApp) findsTheLeadingOperator() error {
	return await("two operators on two nodes, of which one leads", time.Minute, func() error {
		pods, err1 := t.list("-n", operatorNamespace, "pods", "-l", operatorPods)
		leases, err2 := t.list("-n", operatorNamespace, "leases")
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		var nodes []string
		for _, p := range pods {
			nodes = append(nodes, p.text("spec", "nodeName"))
			if len(leases) == 1 && strings.HasPrefix(leases[0].text("spec", "holderIdentity"), p.name()+"_") {
				t.node = p.text("spec", "nodeName")
			}
		}
		if len(nodes) != 2 || nodes[0] == nodes[1] || t.node == "" {
			return fmt.Errorf("they run on %v, and the leader on %q", nodes, t.node)
		}
		return nil
	})
}

// startsWithItsCluster fails if the application gets an error that it must not retry, because it then exits.
func (t *tillApp) startsWithItsCluster() error {
	cluster := strings.NewReplacer("name: demo, namespace: demo", "name: kv, namespace: "+tills, "name: demo", "name: "+tills).Replace(demoYaml)
	return suite.InOrder(
		func() error { return t.apply(cluster + "---" + strings.Replace(tillYaml, "NODE", t.node, 1)) },
		func() error { return t.ready(5 * time.Minute) },
		func() error { return t.writes(1) })
}

func (t *tillApp) tills() ([]object, error) { return t.list("-n", tills, "pods", "-l", "app=till") }

// writes waits until there are this many pods, each of which has an agent and writes. No pod may ever have lost a write.
func (t *tillApp) writes(want int) error {
	c, err := t.login()
	if err != nil {
		return err
	}
	defer c.Close()
	before, err := sales(c)
	if err != nil {
		return err
	}
	var pods []object
	var after map[string]int
	err = await(fmt.Sprint(want, " pods write through their agents"), 4*time.Minute, func() (err error) {
		if pods, err = t.tills(); err != nil {
			return err
		}
		if after, err = sales(c); err != nil {
			return err
		}
		for _, p := range pods {
			if status, _ := p.condition("Ready"); status != "True" || !hasAgent(p) || after[p.name()] <= before[p.name()] {
				return fmt.Errorf("%s: Ready is %q, agent %v, %d writes", p.name(), status, hasAgent(p), after[p.name()])
			}
		}
		if len(pods) != want {
			return fmt.Errorf("there are %d pods", len(pods))
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, p := range pods {
		t.writers[p.name()] = true
		if p.objects("status", "containerStatuses")[0].number("restartCount") > 0 {
			return fmt.Errorf("%s has exited with an error: %s", p.name(), t.logs(tills, p.name()))
		}
	}
	for pod := range t.writers {
		if after[pod] == 0 {
			return fmt.Errorf("all writes of %s are lost", pod)
		}
	}
	note("acknowledged writes by pod, none lost: %v", after)
	return nil
}

// sales returns the number of writes of each pod, and fails if a write is missing before a pod's last one.
func sales(c *clientv3.Client) (map[string]int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	response, err := c.Get(ctx, "sales/", clientv3.WithPrefix(), clientv3.WithKeysOnly())
	if err != nil {
		return nil, err
	}
	counts, keys := map[string]int{}, map[string]bool{}
	for _, kv := range response.Kvs {
		counts[strings.Split(string(kv.Key), "/")[1]]++
		keys[string(kv.Key)] = true
	}
	for pod, count := range counts {
		for n := range count {
			if key := fmt.Sprintf("sales/%s/%d", pod, n); !keys[key] {
				return nil, fmt.Errorf("the acknowledged key %s is lost", key)
			}
		}
	}
	return counts, nil
}

// admit asks the API server about a pod with these labels and annotations, without creating it.
func (t *tillApp) admit(metadata string) (object, error) {
	return t.api.call(http.MethodPost, coreGroup+"/namespaces/"+tills+"/pods?dryRun=All", waiter(tills, "probe", metadata, ""))
}

const asksForAnAgent = ", labels: {kvorum.io/inject: kv}"

// survivesADrain drains the node of the leading operator and the application. Every pod must get its agent meanwhile.
func (t *tillApp) survivesADrain() error {
	pods, err := t.tills()
	if err != nil || pods[0].text("spec", "nodeName") != t.node {
		return fmt.Errorf("the application does not run on %s: %v", t.node, err)
	}
	defer t.ctl("uncordon", t.node)
	drained := make(chan error, 1)
	go func() {
		drained <- t.tool("kubectl", "drain", t.node, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=3m")
	}()
	begin, asked := time.Now(), 0
	for ; len(drained) == 0; time.Sleep(500 * time.Millisecond) {
		if p, err := t.admit(asksForAnAgent); err != nil || !hasAgent(p) {
			return errors.Join(fmt.Errorf("a pod got no agent %v after the drain began", time.Since(begin)), err, <-drained)
		}
		asked++
	}
	if err := <-drained; err != nil {
		return err
	}
	note("drained %s in %v, and all %d pods of that time got an agent", t.node, time.Since(begin).Round(time.Second), asked)
	if err := t.writes(1); err != nil {
		return err
	}
	if events, err := t.list("-n", tills, "events", "--field-selector", "reason=EvictedForInjection"); err != nil || len(events) > 0 {
		return fmt.Errorf("%d pods needed a repair: %v", len(events), err)
	}
	return suite.InOrder(func() error { return t.tool("kubectl", "uncordon", t.node) }, func() error { return t.ready(4 * time.Minute) })
}

// drainsAllNodes evicts both operators although no node takes them, as the drain of a cluster of one node must.
func (t *tillApp) drainsAllNodes() error {
	defer t.ctl("uncordon", "-l", "kubernetes.io/hostname")
	begin := time.Now()
	if err := t.tool("kubectl", "drain", "-l", "kubernetes.io/hostname", "--pod-selector="+operatorPods, "--timeout=3m"); err != nil {
		return err
	}
	took := time.Since(begin)
	note("the last operator gave way to a drain after %v", took.Round(time.Second))
	if took < time.Minute {
		return errors.New("the PodDisruptionBudget did not keep the last operator for a minute")
	}
	return t.scaleOperator(0)
}

func (w *world) scaleOperator(replicas int) error {
	if err := w.tool("kubectl", "-n", operatorNamespace, "scale", "deployment/kvorum-operator", fmt.Sprint("--replicas=", replicas)); err != nil {
		return err
	}
	return await(fmt.Sprint(replicas, " operator pods"), 3*time.Minute, func() error {
		pods, err := w.list("-n", operatorNamespace, "pods", "-l", operatorPods)
		unready := func(p object) bool { status, _ := p.condition("Ready"); return status != "True" }
		if err == nil && (len(pods) != replicas || slices.ContainsFunc(pods, unready)) {
			err = fmt.Errorf("there are %d, or one is not ready", len(pods))
		}
		return err
	})
}

func (t *tillApp) budget(minAvailable int) error {
	return t.apply(fmt.Sprintf(`{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: till, namespace: tills},
  spec: {minAvailable: %d, selector: {matchLabels: {app: till}}}}`, minAvailable))
}

// workloadsServed waits until that condition has the status, and a message with the text.
func (d deployed) workloadsServed(status, text string) error {
	return await("WorkloadsServed is "+status, 2*time.Minute, func() error {
		o, err := d.get()
		for _, c := range o.objects("status", "conditions") {
			if c.text("type") != "WorkloadsServed" {
				continue
			}
			if c.text("status") != status || !strings.Contains(c.text("message"), text) {
				return fmt.Errorf("it is %s: %s", c.text("status"), c.text("message"))
			}
			note("WorkloadsServed is %s: %s", status, c.text("message"))
			return nil
		}
		return errors.Join(errors.New("there is no such condition"), err)
	})
}

// getsItsAgentWithinTheBudget adds a pod while no operator runs.
func (t *tillApp) getsItsAgentWithinTheBudget() error {
	var missed string
	return suite.InOrder(
		func() error { return t.budget(2) },
		func() error { return t.tool("kubectl", "-n", tills, "scale", "deployment/till", "--replicas=2") },
		func() error {
			return await("a pod runs without an agent", 2*time.Minute, func() error {
				pods, err := t.tills()
				for _, p := range pods {
					if status, _ := p.condition("Ready"); status == "True" && !hasAgent(p) {
						missed = p.name()
						return nil
					}
				}
				return errors.Join(errors.New("there is none"), err)
			})
		},
		func() error { return t.scaleOperator(1) },
		func() error { return t.workloadsServed("False", missed+" has no agent: its PodDisruptionBudget") },
		func() error { return t.budget(1) },
		func() error { return t.told(tills, missed, "EvictedForInjection") },
		func() error { return t.writes(2) },
		func() error { return t.workloadsServed("True", "") })
}

// getsAnAgentThatStarts leaves a pod as a reverted mistake does: with an image that is missing, and that new pods do not get.
// The cordon keeps the pod from starting until it has that image.
func (t *tillApp) getsAnAgentThatStarts() error {
	pods, err := t.tills()
	if err != nil {
		return err
	}
	// The newer pod must stay, because the operator waits for two minutes unless it sees that its last eviction has helped.
	slices.SortFunc(pods, func(a, b object) int {
		return strings.Compare(a.text("metadata", "creationTimestamp"), b.text("metadata", "creationTimestamp"))
	})
	defer t.ctl("uncordon", "-l", "kubernetes.io/hostname")
	var stuck string
	return suite.InOrder(
		func() error { return t.tool("kubectl", "cordon", "-l", "kubernetes.io/hostname") },
		func() error { return t.tool("kubectl", "-n", tills, "delete", "pod", pods[0].name()) },
		func() error {
			return await("a new pod waits for a node", time.Minute, func() error {
				pods, err := t.tills()
				i := slices.IndexFunc(pods, func(p object) bool { return p.text("spec", "nodeName") == "" })
				if i < 0 {
					return errors.Join(errors.New("there is none"), err)
				}
				stuck = pods[i].name()
				return nil
			})
		},
		func() error {
			return t.tool("kubectl", "-n", tills, "set", "image", "pod/"+stuck, "kvorum-agent=localhost/mistyped:1")
		},
		func() error { return t.tool("kubectl", "uncordon", "-l", "kubernetes.io/hostname") },
		func() error { return t.told(tills, stuck, "EvictedForInjection") },
		func() error { return t.writes(2) })
}

// isRefusedWithoutAnAgent also shows that the operator starts again under that policy.
func (t *tillApp) isRefusedWithoutAnAgent() error {
	getsAgent := func() error {
		return await("a pod gets its agent", time.Minute, func() error {
			p, err := t.admit(asksForAnAgent)
			if err == nil && !hasAgent(p) {
				err = errors.New("it has none")
			}
			return err
		})
	}
	return suite.InOrder(
		func() error { return t.helm("injection.failurePolicy=Fail") },
		func() error { return t.scaleOperator(1) },
		getsAgent,
		func() error {
			_, err := t.admit(asksForAnAgent + ", annotations: {kvorum.io/agent-port: none}")
			return refused("a pod with a wrong annotation", err, "the pod cannot get its kvorum-agent: kvorum.io/agent-port must be")
		},
		func() error { return t.scaleOperator(0) },
		func() error {
			_, asking := t.admit(asksForAnAgent)
			_, other := t.admit("")
			return errors.Join(refused("a pod without an operator", asking, `failed calling webhook "inject.kvorum.io"`), other)
		},
		func() error { return t.scaleOperator(1) },
		getsAgent)
}
