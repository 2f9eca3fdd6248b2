package main

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"kvorum.io/e2e/harness/suite"
)

const debugCopy = "debug-copy"

// rolledYaml takes the namespace, the name, the replicas, the probe period, the number of the update, and whether the pods use the host's network.
const rolledYaml = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: %[2]s, namespace: %[1]s}
spec:
  replicas: %[3]d
  selector: {matchLabels: {app: %[2]s}}
  template:
    metadata:
      labels: {app: %[2]s, update: "%[5]d", kvorum.io/inject: kv}
      annotations: {kvorum.io/register: %[2]s, kvorum.io/agent-port: "` + edgePort + `"}
    spec:
      hostNetwork: %[6]t
      dnsPolicy: ClusterFirstWithHostNet
      ` + podSecurity + `
      containers:
      - name: app
        image: localhost/app:1
        args: [serve, "8080"]
        env: [{name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
        ports: [{containerPort: 8080}]
        readinessProbe: {grpc: {port: 8080}, periodSeconds: %[4]d, timeoutSeconds: 5}
        ` + appSecurity + `
`

// surveyYaml takes the namespace and the services.
const surveyYaml = `
apiVersion: v1
kind: Pod
metadata:
  name: survey
  namespace: %s
  labels: {app: survey, kvorum.io/inject: kv}
  annotations: {kvorum.io/dns-port: "5353"}
spec:
  ` + podSecurity + `
  containers:
  - name: app
    image: localhost/app:1
    args: [survey, "127.0.0.1:5353", "8080", %s]
    ` + appSecurity + `
`

// rolledService is a Deployment that is registered under its name.
type rolledService struct{ replicas, periodSeconds, updates int }

func (s rolledService) name() string {
	return fmt.Sprintf("web-%d-every-%d", s.replicas, s.periodSeconds)
}

// usesHostNetwork holds for every second update of one service, because two such pods do not fit on one node.
func (s rolledService) usesHostNetwork(update int) bool {
	return s.replicas == 1 && s.periodSeconds == 60 && update%2 == 0
}

// rollouts updates its services side by side, while one pod calls all of them.
type rollouts struct {
	*world
	namespace string
	services  []rolledService
}

func fourRollouts(w *world) error {
	return rollouts{w, "rollouts-4", []rolledService{{1, 10, 1}, {1, 60, 1}, {3, 10, 1}, {3, 60, 1}}}.check()
}

func twentyRollouts(w *world) error {
	return rollouts{w, "rollouts-20", []rolledService{{1, 10, 7}, {1, 60, 7}, {3, 10, 3}, {3, 60, 3}}}.check()
}

func (r rollouts) check() error {
	if _, err := r.usersCluster(r.namespace, ""); err != nil {
		return err
	}
	if _, err := r.ctl("label", "namespace", r.namespace, "--overwrite", "pod-security.kubernetes.io/enforce=privileged"); err != nil {
		return err
	}
	if err := suite.InOrder(r.deploy, r.copyAPod, r.updateAll, r.noCallFailed); err != nil {
		return err
	}
	_, err := r.ctl("delete", "namespace", r.namespace, "--wait=false")
	return err
}

// deploy starts one service at a time, because each pod starts a JVM.
func (r rollouts) deploy() error {
	var names []string
	for _, s := range r.services {
		names = append(names, s.name())
	}
	if err := r.apply(fmt.Sprintf(surveyYaml, r.namespace, strings.Join(names, ", "))); err != nil {
		return err
	}
	if _, err := r.readyPod(r.namespace, "survey"); err != nil {
		return err
	}
	for _, s := range r.services {
		if err := r.update(s, 0); err != nil {
			return err
		}
	}
	return nil
}

// copyAPod leaves a debug copy running during all updates.
func (r rollouts) copyAPod() error {
	pods, err := r.updated(r.services[0], 0)
	if err != nil {
		return err
	}
	if _, err := r.ctl("-n", r.namespace, "debug", pods[0].name(), "--copy-to="+debugCopy, "--container=app", "--image=localhost/app:1", "--profile=restricted"); err != nil {
		return err
	}
	p, err := r.readyPod(r.namespace, debugCopy)
	if err == nil && !hasAgent(p) {
		err = errors.New("the debug copy has no agent, so it shows nothing")
	}
	return err
}

func (r rollouts) updateAll() error {
	failures := make([]error, len(r.services))
	var running sync.WaitGroup
	for i, s := range r.services {
		running.Go(func() {
			for n := 1; n <= s.updates && failures[i] == nil; n++ {
				failures[i] = r.update(s, n)
			}
		})
	}
	running.Wait()
	return errors.Join(failures...)
}

// update returns when the old pods are gone, and each new one has answered in both ways.
func (r rollouts) update(s rolledService, n int) error {
	begin := time.Now()
	if err := r.apply(fmt.Sprintf(rolledYaml, r.namespace, s.name(), s.replicas, s.periodSeconds, n, s.usesHostNetwork(n))); err != nil {
		return err
	}
	what := fmt.Sprint("update ", n, " of ", s.name())
	err := await(what, time.Duration(2+2*s.replicas)*time.Minute, func() error {
		pods, err := r.updated(s, n)
		if err != nil {
			return err
		}
		answers, _, err := r.calls()
		for _, p := range pods {
			if dns, resolver := answers["dns "+p.name()], answers["resolver "+p.name()]; dns == 0 || resolver == 0 {
				err = errors.Join(err, fmt.Errorf("%s has answered %d calls through DNS and %d through the resolver", p.name(), dns, resolver))
			}
		}
		return err
	})
	note("%s: %v", what, time.Since(begin).Round(time.Second))
	return err
}

// updated fails unless the service has only the ready pods of this update.
func (r rollouts) updated(s rolledService, n int) ([]object, error) {
	pods, err := r.list("-n", r.namespace, "pods", "-l", "app="+s.name())
	if err != nil || len(pods) != s.replicas {
		return nil, errors.Join(fmt.Errorf("it has %d pods", len(pods)), err)
	}
	for _, p := range pods {
		update := p.text("metadata", "labels", "update")
		if ready, _ := p.condition("Ready"); ready != "True" || update != fmt.Sprint(n) || !hasAgent(p) {
			return nil, fmt.Errorf("%s: update %s, Ready %q, agent %v", p.name(), update, ready, hasAgent(p))
		}
	}
	return pods, nil
}

func (r rollouts) calls() (answers map[string]int, failed []callFailure, err error) {
	seconds, err := r.caller(r.namespace, "survey")
	answers = map[string]int{}
	for _, second := range seconds {
		for key, n := range second.OK {
			answers[key] += n
		}
		failed = append(failed, second.Failed...)
	}
	return answers, failed, err
}

func (r rollouts) noCallFailed() error {
	// By then, a call to the last old pod has timed out.
	settled := time.Now().Add(6 * time.Second)
	err := await("the caller has reported all calls", time.Minute, func() error {
		seconds, err := r.caller(r.namespace, "survey")
		if err == nil && (len(seconds) == 0 || seconds[len(seconds)-1].At.Before(settled)) {
			err = errors.New("its last line is older")
		}
		return err
	})
	answers, failed, callsErr := r.calls()
	hooks, hooksErr := r.list("-n", r.namespace, "events", "--field-selector", "reason=FailedPreStopHook")
	if err := errors.Join(err, callsErr, hooksErr); err != nil {
		return err
	}
	total := 0
	for _, n := range answers {
		total += n
	}
	note("%d calls answered, %d failed", total, len(failed))
	switch {
	case len(failed) > 0:
		return fmt.Errorf("%d calls failed, beginning with %v", len(failed), failed[:min(10, len(failed))])
	case answers["dns "+debugCopy]+answers["resolver "+debugCopy] > 0:
		return errors.New("the debug copy has answered calls")
	case len(hooks) > 0:
		return fmt.Errorf("a preStop hook has failed: %v", hooks[0])
	}
	return nil
}
