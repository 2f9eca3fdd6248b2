package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/suite"
)

const (
	registry = "registry"
	slowKey  = "services/slow/slow"
)

// slowYaml is an application whose probes use most fields. Its header and path would change if Kubernetes expanded them.
const slowYaml = `
apiVersion: v1
kind: Pod
metadata:
  name: slow
  namespace: registry
  labels: {kvorum.io/inject: kv}
  annotations: {kvorum.io/register: slow, kvorum.io/register-port: http}
spec:
  ` + podSecurity + `
  terminationGracePeriodSeconds: 10
  containers:
  - name: app
    image: localhost/app:1
    args: [probed, "8080", "8443"]
    ports: [{name: http, containerPort: 8080}, {name: probes, containerPort: 8443}]
    startupProbe: {httpGet: {scheme: HTTPS, port: probes, path: /started}, periodSeconds: 1, timeoutSeconds: 4, failureThreshold: 300}
    readinessProbe:
      httpGet:
        scheme: HTTPS
        port: probes
        path: "//ignored/re ady/$(POD_IP)?a=$$"
        httpHeaders: [{name: x-token, value: '$(POD_NAME), "$$" ${a} é'}, {name: X-Token, value: "@two"}, {name: Accept, value: ""}]
      periodSeconds: 1
      timeoutSeconds: 4
      successThreshold: 2
      failureThreshold: 2
    ` + appSecurity + `
`

// probeRecord is what the application has seen of one prober (e2e/kubernetes/app).
type probeRecord struct {
	Startups  int
	Readiness int
	URL       string
	Header    http.Header
}

// slowApp is the pod of slowYaml.
type slowApp struct {
	deployed
	store   *clientv3.Client
	address string
}

func (w *world) registry() deployed { return deployed{w, registry, "kv"} }

// slowApp connects to the cluster and waits for the pod's address. The caller closes the store.
func (w *world) slowApp() (s slowApp, err error) {
	s.deployed = w.registry()
	err = await("the slow pod has an address", 2*time.Minute, func() error {
		p, err := w.get("-n", registry, "pod", "slow")
		if s.address = p.text("status", "podIP"); err == nil && s.address == "" {
			err = errors.New("it has none")
		}
		return err
	})
	if err == nil {
		s.store, err = s.login()
	}
	return s, err
}

// injectProbes shows that the agent sends the kubelet's requests, and that the registration follows the pod's Ready condition.
func injectProbes(w *world) error {
	if _, err := w.usersCluster(registry, ""); err != nil {
		return err
	}
	if err := w.apply(slowYaml); err != nil {
		return err
	}
	s, err := w.slowApp()
	if err != nil {
		return err
	}
	defer s.store.Close()
	return suite.InOrder(
		s.waitsForItsStart,
		func() error { return s.becomes(true, "started&delay=1500ms") },
		s.getsEqualRequests,
		s.survivesOneFailure,
		func() error { return s.becomes(false, "delay=5s") },
		func() error { return s.becomes(true, "delay=0s") })
}

func (s slowApp) control(query string) (map[string]probeRecord, error) {
	response, err := (&http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}).Get("http://" + s.address + ":8080/?" + query)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var records map[string]probeRecord
	err = json.NewDecoder(response.Body).Decode(&records)
	return records, err
}

// entry returns nil if the pod is not registered.
func (s slowApp) entry() (*mvccpb.KeyValue, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	response, err := s.store.Get(ctx, slowKey)
	if err != nil || len(response.Kvs) == 0 {
		return nil, err
	}
	return response.Kvs[0], nil
}

// is fails unless both the kubelet and the agent have come to this verdict.
func (s slowApp) is(want bool) error {
	p, podErr := s.kube.get("-n", registry, "pod", "slow")
	entry, entryErr := s.entry()
	if err := errors.Join(podErr, entryErr); err != nil {
		return err
	}
	if ready, _ := p.condition("Ready"); (ready == "True") != want || (entry != nil) != want {
		return fmt.Errorf("Ready is %q, and the entry is %v", ready, entry)
	}
	return nil
}

func (s slowApp) waitsForItsStart() error {
	var records map[string]probeRecord
	err := await("both probers have repeated the startup probe", 2*time.Minute, func() (err error) {
		if records, err = s.control(""); err == nil && min(records["agent"].Startups, records["kubelet"].Startups) < 3 {
			err = fmt.Errorf("the application saw %v", records)
		}
		return err
	})
	if err == nil && records["agent"].Readiness > 0 {
		err = errors.New("the agent ran the readiness probe before the startup probe had passed")
	}
	return errors.Join(err, s.is(false))
}

func (s slowApp) becomes(want bool, query string) error {
	begin := time.Now()
	if _, err := s.control(query); err != nil {
		return err
	}
	err := await(fmt.Sprint("Ready and registered are ", want), time.Minute, func() error { return s.is(want) })
	note("%s → Ready and registered are %v: %v", query, want, time.Since(begin).Round(time.Second))
	return err
}

func (s slowApp) getsEqualRequests() error {
	records, err := s.control("")
	if err != nil {
		return err
	}
	agent, kubelet := records["agent"], records["kubelet"]
	for _, record := range []probeRecord{agent, kubelet} {
		product, _, _ := strings.Cut(record.Header.Get("User-Agent"), "/")
		record.Header.Set("User-Agent", product)
	}
	if agent.URL != kubelet.URL || !reflect.DeepEqual(agent.Header, kubelet.Header) {
		return fmt.Errorf("the agent sent %s %q, and the kubelet %s %q", agent.URL, agent.Header, kubelet.URL, kubelet.Header)
	}
	return nil
}

func (s slowApp) survivesOneFailure() error {
	before, err := s.entry()
	if err != nil {
		return err
	}
	then, err := s.control("fail-once")
	if err != nil {
		return err
	}
	err = await("the agent has probed four more times", time.Minute, func() error {
		now, err := s.control("")
		if err == nil && now["agent"].Readiness < then["agent"].Readiness+4 {
			err = fmt.Errorf("the application saw %v", now)
		}
		return err
	})
	if err != nil {
		return err
	}
	after, err := s.entry()
	if err == nil && (before == nil || after == nil || after.CreateRevision != before.CreateRevision) {
		err = fmt.Errorf("one failed probe changed the entry from %v to %v", before, after)
	}
	return errors.Join(err, s.is(true))
}
