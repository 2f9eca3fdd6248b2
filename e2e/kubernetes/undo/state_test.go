package undo

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/discovery"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

// A state describes the whole cluster: each object with its UID and content, what the pods run and serve, and the data of each volume.
// Its keys are KIND/NAMESPACE/NAME, where the kinds "pods", "answer" and "data" are observations.
type state map[string]string

// missingImage is on no node.
const missingImage = "localhost/busybox:missing"

// isRemade says whether controllers write the object all the time, or make it again with another UID.
func isRemade(o *unstructured.Unstructured) bool {
	if o.GetKind() == "APIService" {
		// The API server keeps one for each version of a CRD.
		return o.GetLabels()["kube-aggregator.kubernetes.io/automanaged"] == "true"
	}
	return slices.Contains([]string{"Lease", "Endpoints", "EndpointSlice", "IPAddress"}, o.GetKind()) || o.GetName() == "kube-root-ca.crt"
}

// listAll fails if any type cannot be listed.
func (p *plane) listAll() ([]unstructured.Unstructured, error) {
	served, err := p.types.ServerPreferredResources()
	if err != nil {
		return nil, err
	}
	resources, err := discovery.GroupVersionResources(discovery.FilteredBy(discovery.SupportsAllVerbs{Verbs: []string{"list"}}, served))
	if err != nil {
		return nil, err
	}
	var all []unstructured.Unstructured
	for resource := range resources {
		if resource.Resource == "events" || resource.Resource == "componentstatuses" {
			continue
		}
		list, err := p.api.Resource(resource).List(suite.Within(limit), meta.ListOptions{})
		if err != nil {
			return nil, fmt.Errorf("%s cannot be listed: %w", resource, err)
		}
		all = append(all, list.Items...)
	}
	return all, nil
}

// observe returns an error beside the state if a pod, a Service or a volume does not work.
func (p *plane) observe() (state, error) {
	objects, err := p.listAll()
	if err != nil {
		return nil, err
	}
	s := state{}
	var troubles []error
	note := func(o *unstructured.Unstructured, text string, err error) string {
		if err != nil {
			troubles = append(troubles, fmt.Errorf("%s: %w", nameOf(o), err))
		}
		return text
	}
	workloads := map[string][]string{}
	for i := range objects {
		o := &objects[i]
		place := "/" + o.GetNamespace() + "/"
		switch kind := o.GetKind(); {
		case isRemade(o):
			continue
		case kind == "Pod":
			text, err := describePod(o)
			key := "pods" + place + o.GetLabels()["app"]
			workloads[key] = append(workloads[key], note(o, text, err))
			continue
		case kind == "Service" && o.GetNamespace() != "default":
			page, err := local.Get("http://"+field(o, "spec", "clusterIP")+"/password", 2*time.Second)
			s["answer"+place+o.GetName()] = note(o, page, err)
		case kind == "PersistentVolume":
			data, err := os.ReadFile(field(o, "spec", "hostPath", "path") + "/id")
			s["data"+place+o.GetName()] = note(o, field(o, "status", "phase")+" "+string(data), err)
		case kind == "PersistentVolumeClaim" && field(o, "status", "phase") != "Bound":
			note(o, "", errors.New("it is not bound"))
		}
		s[nameOf(o)] = content(o)
	}
	for key, descriptions := range workloads {
		s[key] = strings.Join(slices.Sorted(slices.Values(descriptions)), "; ")
	}
	return s, errors.Join(troubles...)
}

// describePod returns a pod's image and password, and for a StatefulSet also its name and the data that it sees.
func describePod(pod *unstructured.Unstructured) (string, error) {
	containers, _, _ := unstructured.NestedSlice(pod.Object, "spec", "containers")
	text := containers[0].(map[string]any)["image"].(string)
	if text == missingImage {
		return text, nil
	}
	address := field(pod, "status", "podIP")
	if address == "" || field(pod, "status", "phase") != "Running" || pod.GetDeletionTimestamp() != nil {
		return text, errors.New("it does not run")
	}
	pages := []string{"/password"}
	if name, stateful := pod.GetLabels()["statefulset.kubernetes.io/pod-name"]; stateful {
		text, pages = name+" "+text, append(pages, "/data/id")
	}
	for _, path := range pages {
		page, err := local.Get("http://"+address+path, 2*time.Second)
		if err != nil {
			return text, err
		}
		text += " " + strings.TrimSpace(page)
	}
	return text, nil
}

// settledState waits until everything works and two observations in a row are equal.
func (p *plane) settledState(t *testing.T) state {
	t.Helper()
	var last state
	must(t, suite.Poll("the cluster has settled", limit, 2*time.Second, func() error {
		now, err := p.observe()
		err = errors.Join(err, last.compare(now))
		last = now
		return err
	}))
	return last
}

func (p *plane) checkState(wanted state) error {
	now, err := p.observe()
	if now == nil {
		return err
	}
	return errors.Join(err, wanted.compare(now))
}

func (s state) compare(now state) error {
	var differences []error
	for _, key := range slices.Sorted(maps.Keys(s)) {
		if is, exists := now[key]; !exists {
			differences = append(differences, fmt.Errorf("%s is missing", key))
		} else if is != s[key] {
			differences = append(differences, fmt.Errorf("%s was\n  %.1500s\nand is now\n  %.1500s", key, strings.TrimSpace(s[key]), strings.TrimSpace(is)))
		}
	}
	for _, key := range slices.Sorted(maps.Keys(now)) {
		if _, existed := s[key]; !existed {
			differences = append(differences, fmt.Errorf("%s is new", key))
		}
	}
	return errors.Join(differences...)
}

// podsOutside returns the UIDs of the pods of all other namespaces.
func (p *plane) podsOutside(t *testing.T, namespaces []string) state {
	list, err := p.resource("pods").List(suite.Within(limit), meta.ListOptions{})
	must(t, err)
	found := state{}
	for _, pod := range list.Items {
		if !slices.Contains(namespaces, pod.GetNamespace()) {
			found[nameOf(&pod)] = string(pod.GetUID())
		}
	}
	return found
}
