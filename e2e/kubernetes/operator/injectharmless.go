package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"kvorum.io/e2e/harness/suite"
)

const harmlessNamespace = "harmless"

// servedYaml takes the kind, the name and the annotations of an application with one pod behind a Service.
const servedYaml = `
apiVersion: v1
kind: Service
metadata: {name: %[2]s, namespace: harmless}
spec: {selector: {app: %[2]s}, ports: [{port: 8080}]}
---
apiVersion: apps/v1
kind: %[1]s
metadata: {name: %[2]s, namespace: harmless}
spec:
  selector: {matchLabels: {app: %[2]s}}
  template:
    metadata:
      labels: {app: %[2]s, kvorum.io/inject: kv}
      annotations: {%[3]s}
    spec:
      ` + podSecurity + `
      containers:
      - name: app
        image: localhost/app:1
        args: [serve, "8080"]
        ports: [{containerPort: 8080}]
        ` + appSecurity + `
`

// mistakes has a value for each annotation with which a pod can get no agent.
var mistakes = map[string]string{
	"inject-namespace": "nowhere", "prefixes": "a\tb", "mirror": "other/", "stale-reads": "perhaps", "continuous-readiness": "perhaps",
	"agent-port": "80", "agent-metrics-port": "2379", "agent-resources": "memory=lots",
	"dns": "perhaps", "dns-fallback": "true", "dns-port": "2379", "dns-keep-expired": "2d",
	"register": "Web", "register-port": "grpc", "register-metadata": "heavy", "register-readiness": "exec", "drain-seconds": "soon",
}

// servedApps are the Deployment web and the StatefulSet db, with their cluster.
type servedApps struct{ deployed }

// injectHarmless calls two applications through their Services while their rollouts and their cluster are in trouble.
func injectHarmless(w *world) error {
	s := servedApps{deployed{w, harmlessNamespace, "kv"}}
	cluster := strings.Replace(shopCluster(s.namespace, s.name, s.name, "quotaBytes: 64Mi"), "replicas: 1", "replicas: 3", 1)
	return suite.InOrder(
		func() error { return w.apply(shopPlace(s.namespace, strings.Repeat("5a", 32), "") + "---" + cluster) },
		func() error { return s.ready(5 * time.Minute) },
		s.start, timed("each mistake is refused", s.keepPodsDespiteMistakes), timed("the quorum is back", s.loseTheQuorum), s.fillTheStore, s.replaceAPod,
		rollouts{world: w, namespace: harmlessNamespace}.noCallFailed,
		func() error { return w.tool("kubectl", "delete", "namespace", harmlessNamespace, "--wait=false") })
}

// change applies an application with one more annotation, or with another value for one.
func (s servedApps) change(kind, name, annotation, value string) error {
	annotations := map[string]string{"kvorum.io/prefixes": name + "/", "kvorum.io/register": name, annotation: value}
	var pairs []string
	for key, text := range annotations {
		pairs = append(pairs, fmt.Sprintf("%s: %q", key, text))
	}
	return s.apply(fmt.Sprintf(servedYaml, kind, name, strings.Join(pairs, ", ")))
}

func (s servedApps) start() error {
	if err := errors.Join(s.change("Deployment", "web", "update", "0"), s.change("StatefulSet", "db", "update", "0")); err != nil {
		return err
	}
	arguments := "dial"
	for _, name := range []string{"web", "db"} {
		service, err := s.kube.get("-n", s.namespace, "service", name)
		if err != nil {
			return err
		}
		arguments += fmt.Sprintf(`, "%s:8080"`, service.text("spec", "clusterIP"))
	}
	caller := strings.Replace(waiter(s.namespace, "survey", ", labels: {app: survey}", ""), "[wait]", "["+arguments+"]", 1)
	return suite.InOrder(func() error { return s.apply(caller) }, func() error { return s.respond("0") })
}

// respond waits until each application has one pod, which has an agent and has responded. That of web must be of this update.
func (s servedApps) respond(update string) error {
	return await("the pods respond through their Services", 4*time.Minute, func() error {
		pods, listErr := s.list("-n", s.namespace, "pods", "-l", "app in (web, db)")
		responses, _, err := rollouts{world: s.world, namespace: s.namespace}.calls()
		if err := errors.Join(listErr, err); err != nil || len(pods) != 2 {
			return errors.Join(fmt.Errorf("there are %d pods", len(pods)), err)
		}
		for _, p := range pods {
			of := p.text("metadata", "annotations", "update")
			if !hasAgent(p) || responses["service "+p.name()] == 0 || (p.name() != "db-0" && of != update) {
				return fmt.Errorf("%s: update %q, agent %v, %d responses", p.name(), of, hasAgent(p), responses["service "+p.name()])
			}
		}
		return nil
	})
}

func (s servedApps) keepPodsDespiteMistakes() error {
	for _, name := range slices.Sorted(maps.Keys(mistakes)) {
		annotation, value := "kvorum.io/"+name, mistakes[name]
		err := errors.Join(
			refused("a StatefulSet with a wrong "+annotation, s.change("StatefulSet", "db", annotation, value), "the change would stop working pods"),
			s.change("Deployment", "web", annotation, value))
		if err != nil {
			return err
		}
		if err := await("a ReplicaSet reports its wrong "+annotation, time.Minute, func() error { return s.reportsRefusal(annotation, value) }); err != nil {
			return err
		}
	}
	return suite.InOrder(func() error { return s.change("Deployment", "web", "update", "0") }, func() error { return s.respond("0") })
}

func (s servedApps) reportsRefusal(annotation, value string) error {
	sets, err := s.list("-n", s.namespace, "replicasets")
	for _, set := range sets {
		for _, c := range set.objects("status", "conditions") {
			if set.text("spec", "template", "metadata", "annotations", annotation) == value && strings.Contains(c.text("message"), "cannot get its kvorum-agent") {
				return nil
			}
		}
	}
	return errors.Join(errors.New("none does"), err)
}

func (s servedApps) loseTheQuorum() error {
	err := s.withoutAQuorum(func() error {
		// This is the length of the outage, and no wait for a condition.
		time.Sleep(time.Minute)
		return s.tool("kubectl", "-n", s.namespace, "wait", "kvc/"+s.name, "--for=condition=QuorumAvailable=False", "--timeout=10s")
	})
	if err != nil {
		return err
	}
	return s.ready(3 * time.Minute)
}

// fillTheStore writes distinct keys, so that no compaction frees any space.
func (s servedApps) fillTheStore() error {
	c, err := s.login()
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	value := make([]byte, 1<<20)
	for n := range 200 {
		if _, err := rand.Read(value); err != nil {
			return err
		}
		if _, err := c.Put(ctx, fmt.Sprint("ballast/", n), string(value)); errors.Is(err, rpctypes.ErrNoSpace) {
			return nil
		} else if err != nil && !errors.Is(err, rpctypes.ErrTimeout) { // It does not matter whether such a write has happened.
			return err
		}
	}
	return errors.New("the store is not full after writes of three times its quota")
}

func (s servedApps) replaceAPod() error {
	begin := time.Now()
	err := suite.InOrder(func() error { return s.change("Deployment", "web", "update", "1") }, func() error { return s.respond("1") })
	note("a rolling update beside a full store: %v", time.Since(begin).Round(time.Second))
	return err
}
