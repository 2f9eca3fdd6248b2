package undo

import (
	"maps"
	"testing"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"kvorum.io/e2e/harness/suite"
)

// A neighbour writes ConfigMaps in another namespace, which an undo must not touch.
type neighbour struct {
	client dynamic.ResourceInterface
	// written has the last acknowledged version of each ConfigMap.
	written []unstructured.Unstructured
}

func newNeighbour(t *testing.T, p *plane, namespace string) *neighbour {
	p.run(t, "kubectl create namespace "+namespace)
	n := &neighbour{client: p.resource("configmaps").Namespace(namespace)}
	must(t, suite.InOrder(n.create, n.create, n.create))
	return n
}

func (n *neighbour) create() error {
	object := map[string]any{"apiVersion": "v1", "kind": "ConfigMap", "metadata": map[string]any{"generateName": "written-"}}
	made, err := n.client.Create(suite.Within(limit), &unstructured.Unstructured{Object: object}, meta.CreateOptions{})
	if err == nil {
		n.written = append(n.written, *made)
	}
	return err
}

// write deletes one ConfigMap, changes another one, and keeps creating more.
func (n *neighbour) write(t *testing.T) (stop func()) {
	must(t, n.client.Delete(suite.Within(limit), n.written[0].GetName(), meta.DeleteOptions{}))
	changed, err := n.client.Patch(suite.Within(limit), n.written[1].GetName(), types.MergePatchType, []byte(`{"data":{"changed":"yes"}}`), meta.PatchOptions{})
	must(t, err)
	n.written = append(n.written[2:], *changed)
	return repeat(t, n.create)
}

func (n *neighbour) checkUntouched(t *testing.T) {
	list, err := n.client.List(suite.Within(limit), meta.ListOptions{FieldSelector: "metadata.name!=kube-root-ca.crt"})
	must(t, err)
	if has, wrote := versions(list.Items), versions(n.written); !maps.Equal(has, wrote) {
		t.Errorf("the other namespace has %v, but its client wrote %v", has, wrote)
	}
}
