package main

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// trialYaml is a cluster with a typo in its image name. It goes into the namespace of firstWeek, where two of the names that it needs are
// taken.
var trialYaml = `
apiVersion: v1
kind: Service
metadata: {name: trial-client, namespace: week}
spec: {selector: {app: older}, ports: [{port: 80}]}
---
apiVersion: v1
kind: Secret
metadata: {name: trial-operator-tls, namespace: week}
stringData: {note: somebody else's}
---
apiVersion: kvorum.io/v1alpha1
kind: KvorumCluster
metadata: {name: trial, namespace: week}
spec:
  replicas: 1
  version: ` + oldVersion + `
  image: {repository: localhost/kvorum-typo}
  storage: {size: 1Gi, storageClassName: local, retention: {whenDeleted: Delete}}
  resources: {requests: {cpu: 50m, memory: 256Mi}, limits: {cpu: "1", memory: 768Mi}}
`

// mishaps tests common mistakes on a cluster of one member. Name conflicts and a wrong image are reported and heal when corrected, and an
// evicted member recovers by itself.
func (w *world) mishaps() error {
	d := deployed{w, "week", "trial"}
	if err := w.apply(trialYaml); err != nil {
		return err
	}
	taken := []string{"service/trial-client", "secret/trial-operator-tls"}
	before, err := d.versions(taken)
	if err != nil {
		return err
	}
	if err := d.tells(time.Minute, "Service trial-client", "Secret trial-operator-tls", "ImagePull"); err != nil {
		return err
	}
	if err := d.patch(`{"image": {"repository": "` + storeImage + `"}}`); err != nil {
		return err
	}
	if _, err := w.readyPod(d.namespace, "trial-0"); err != nil {
		return err
	}
	after, err := d.versions(taken)
	if err != nil {
		return err
	}
	if after != before {
		return fmt.Errorf("somebody else's objects were changed: %s, before %s", after, before)
	}
	if _, err := w.ctl(append([]string{"-n", d.namespace, "delete"}, taken...)...); err != nil {
		return err
	}
	if err := d.ready(time.Minute); err != nil {
		return err
	}
	if err := d.evicted("trial-0"); err != nil {
		return err
	}
	_, err = w.ctl("-n", d.namespace, "delete", "kvc", d.name, "--timeout=50s")
	return err
}

// versions returns the resource versions of the objects, which change with every write.
func (d deployed) versions(objects []string) (string, error) {
	return d.ctl(append([]string{"-n", d.namespace, "get", "-o", "jsonpath={.items[*].metadata.uid} {.items[*].metadata.resourceVersion}"}, objects...)...)
}

// tells waits until the message of the Ready condition contains all the texts.
func (d deployed) tells(limit time.Duration, texts ...string) error {
	return await("the cluster's condition says what is wrong", limit, func() error {
		o, err := d.get()
		if err != nil {
			return err
		}
		for _, c := range o.objects("status", "conditions") {
			for _, text := range texts {
				if c.text("type") == "Ready" && !strings.Contains(c.text("message"), text) {
					return fmt.Errorf("%q is not in %q", text, c.text("message"))
				}
			}
		}
		if status, _ := o.condition("Ready"); status != "False" {
			return fmt.Errorf("Ready is %q", status)
		}
		return nil
	})
}

// evicted makes the kubelet evict a pod for exceeding the size limit of its emptyDir, and waits until the cluster is healthy with a new pod.
// Patching the pod's status would not do, because the kubelet writes its own status back.
func (d deployed) evicted(pod string) error {
	before, err := d.kube.get("-n", d.namespace, "pod", pod)
	if err != nil {
		return err
	}
	node := strings.TrimPrefix(before.text("spec", "nodeName"), "node")
	filler := "/var/lib/kubelet/pods/" + before.text("metadata", "uid") + "/volumes/kubernetes.io~empty-dir/tmp/filler"
	if _, err := d.onNode(node, "dd", "if=/dev/zero", "of="+filler, "bs=1M", "count=80"); err != nil {
		return err
	}
	if err := d.told(d.namespace, pod, "Evicted"); err != nil {
		return err
	}
	begin := time.Now()
	err = await("another pod is made", time.Minute, func() error {
		now, err := d.kube.get("-n", d.namespace, "pod", pod)
		if err == nil && now.text("metadata", "uid") == before.text("metadata", "uid") {
			err = errors.New("it is the evicted one")
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := d.ready(time.Minute); err != nil {
		return err
	}
	note("the only member evicted → Ready again: %v", time.Since(begin).Round(time.Second))
	return nil
}
