package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/yaml"
)

// The examples of the manual get these namespaces.
const (
	demoNamespace   = "demo"
	laptopNamespace = "laptop"
	// waitingPrefix begins the namespace of an example that needs a bucket, another etcd, cert-manager
	// or zones. No node takes its pods, so it must be accepted and never become ready.
	waitingPrefix = "waiting-"
)

// smallCluster saves CPU time, and fits the nodes' volumes.
const smallCluster = `spec: {storage: {size: 1Gi, storageClassName: local}, config: {bcrypt-cost: "4"}, update: {minReadySeconds: 2},
  resources: {requests: {cpu: 50m, memory: 256Mi}, limits: {memory: 768Mi}}}`

var (
	examplePage = regexp.MustCompile(`^(README\.md|docs/operator/[^/]+\.md|charts/examples/[^/]+\.yaml)$`)
	yamlBlock   = regexp.MustCompile("(?ms)^ *```yaml\n(.*?)^ *```$")
	// foreignGroup matches the APIs of programs that do not run here.
	foreignGroup = regexp.MustCompile(`(cert-manager|argoproj|fluxcd)\.io/`)
)

// manifests are the objects of a Git repository, by the names that Flux gives them.
type manifests map[string]object

// add puts an object into a namespace. It merges objects of one name, because several pages describe them.
func (m manifests) add(namespace string, o object) {
	merge(o, object{"metadata": map[string]any{"namespace": namespace}})
	name := path.Join(o.text("kind"), namespace, o.name())
	if m[name] == nil {
		m[name] = object{}
	}
	merge(m[name], o)
	if namespace != operatorNamespace {
		m["Namespace/"+namespace] = namespaceOf(namespace)
	}
}

func namespaceOf(name string) object {
	metadata := map[string]any{"name": name}
	if strings.HasPrefix(name, waitingPrefix) {
		metadata["annotations"] = map[string]any{"scheduler.alpha.kubernetes.io/node-selector": "pool=none"}
	}
	return object{"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}
}

func (m manifests) json() string {
	var text strings.Builder
	for _, o := range m {
		_ = json.NewEncoder(&text).Encode(o) // It came from JSON.
	}
	return text.String()
}

// merge copies fields, and replaces lists as a whole.
func merge(into, from map[string]any) {
	for key, value := range from {
		fields, nested := value.(map[string]any)
		if !nested {
			into[key] = value
			continue
		}
		if _, present := into[key].(map[string]any); !present {
			into[key] = map[string]any{}
		}
		merge(into[key].(map[string]any), fields)
	}
}

func documents(text string) (found []object, err error) {
	decoder := yaml.NewYAMLToJSONDecoder(strings.NewReader(text))
	for {
		var o object
		if err := decoder.Decode(&o); errors.Is(err, io.EOF) {
			return found, nil
		} else if err != nil {
			return nil, err
		}
		if len(o) > 0 {
			found = append(found, o)
		}
	}
}

// literal parses a document that the scenario itself has written.
func literal(format string, args ...any) object {
	found, err := documents(fmt.Sprintf(format, args...))
	if err != nil || len(found) != 1 {
		panic(fmt.Sprintf("%q is not one YAML document: %v", format, err))
	}
	return found[0]
}

// manualOf returns the pages with examples of a commit, or of the working tree if that is empty.
func (w *world) manualOf(commit string) (map[string]string, error) {
	git := func(args ...string) (string, error) {
		return w.command(context.Background(), "", "/usr/bin/env", append([]string{"git", "-C", w.root}, args...)...)
	}
	list, read := []string{"ls-tree", "-r", "--name-only", commit}, func(name string) (string, error) { return git("show", commit+":"+name) }
	if commit == "" {
		list, read = []string{"ls-files"}, func(name string) (string, error) {
			text, err := os.ReadFile(filepath.Join(w.root, name))
			return string(text), err
		}
	}
	names, err := git(list...)
	pages := map[string]string{}
	for _, name := range strings.Fields(names) {
		if err == nil && examplePage.MatchString(name) {
			pages[name], err = read(name)
		}
	}
	return pages, err
}

// examplesOf turns every example of the pages into manifests. A part of a cluster's spec goes to the
// README's cluster if that can run with it, and otherwise to a cluster of its own.
func examplesOf(pages map[string]string) (manifests, error) {
	m := manifests{}
	var parts []object
	for _, page := range slices.Sorted(maps.Keys(pages)) {
		namespace, text := demoNamespace, ""
		if name, isFile := strings.CutSuffix(path.Base(page), ".yaml"); isFile {
			if namespace, text = waitingPrefix+name, pages[page]; name == laptopNamespace {
				namespace = name
			}
		}
		for _, block := range yamlBlock.FindAllStringSubmatch(pages[page], -1) {
			text += "---\n" + block[1]
		}
		found, err := documents(text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", page, err)
		}
		for _, o := range found {
			if o.text("kind") == "" {
				parts = append(parts, o)
			} else if !foreignGroup.MatchString(o.text("apiVersion")) {
				m.add(cmp.Or(o.text("metadata", "namespace"), namespace), o)
			}
		}
	}
	if m[demoCluster] == nil || m[webWorkload] == nil {
		return nil, errors.New("the manual lacks the cluster demo or the Deployment web; change it and examples.go together")
	}
	for i, part := range parts {
		if err := m.place(i, part); err != nil {
			return nil, err
		}
	}
	m.fitTheNodes()
	return m, nil
}

const (
	demoCluster = "KvorumCluster/demo/demo"
	webWorkload = "Deployment/demo/web"
)

func (m manifests) place(number int, part object) error {
	switch {
	case part.at("metadata", "labels", "kvorum.io/inject") != nil:
		merge(m[webWorkload], object{"spec": map[string]any{"template": map[string]any(part)}})
	case part.at("spec") == nil:
		return fmt.Errorf("the example %v is neither an object, a pod template nor a part of a cluster; add it to examples.go", part)
	case part.at("spec", "backup") != nil || part.at("spec", "bootstrap") != nil || part.at("spec", "standby") != nil:
		own := literal("{apiVersion: kvorum.io/v1alpha1, kind: KvorumCluster, metadata: {name: demo}, spec: {version: %s, storage: {size: 1Gi}}}", m[demoCluster].text("spec", "version"))
		merge(own, part)
		m.add(fmt.Sprint(waitingPrefix, number), own)
	default:
		merge(m[demoCluster], part)
	}
	return nil
}

// fitTheNodes changes only sizes, the storage class and the application's image.
func (m manifests) fitTheNodes() {
	for _, o := range m {
		switch o.text("kind") {
		case "KvorumCluster":
			merge(o, literal("spec: {storage: {storageClassName: local}}"))
		case "PersistentVolumeClaim":
			merge(o, literal("spec: {storageClassName: local, resources: {requests: {storage: 1Gi}}}"))
		case "Deployment":
			merge(o.objects("spec", "template", "spec", "containers")[0], literal(`{image: "localhost/app:1", args: [serve, "8080"]}`))
		}
	}
	merge(m[demoCluster], literal(smallCluster))
}
