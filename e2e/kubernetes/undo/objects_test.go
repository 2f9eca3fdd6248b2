package undo

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/dynamic"

	"kvorum.io/e2e/harness/suite"
)

const (
	background = meta.DeletePropagationBackground
	foreground = meta.DeletePropagationForeground
	orphan     = meta.DeletePropagationOrphan
)

// object returns a manifest. The fields are members of a YAML flow mapping.
func object(apiVersion, kind, name, fields string, owners ...string) string {
	return fmt.Sprintf("{apiVersion: %s, kind: %s, metadata: {name: %s, ownerReferences: [%s]}, %s}", apiVersion, kind, name, strings.Join(owners, ", "), fields)
}

// reference names the owner in the version in which it was created.
func reference(owner *unstructured.Unstructured) string {
	return fmt.Sprintf("{apiVersion: %s, kind: %s, name: %s, uid: %q, blockOwnerDeletion: true}", owner.GetAPIVersion(), owner.GetKind(), owner.GetName(), owner.GetUID())
}

func secret(name, password string, owners ...string) string {
	return object("v1", "Secret", name, "stringData: {PASSWORD: secret-of-"+password+"}", owners...)
}

func service(name string) string {
	return object("v1", "Service", name, "spec: {selector: {app: "+name+"}, ports: [{port: 80}]}")
}

// pods returns the selector and the template of pods that run testdata/serve with the Secret "password".
func pods(name, mounts string) string {
	return fmt.Sprintf(`selector: {matchLabels: {app: %[1]s}}, template: {metadata: {labels: {app: %[1]s}}, spec: {terminationGracePeriodSeconds: 1, containers: [
{name: main, image: "localhost/busybox:1", imagePullPolicy: Never, command: [serve], envFrom: [{secretRef: {name: password}}], volumeMounts: [%s]}]}}`, name, mounts)
}

func deployment(name string) string {
	return object("apps/v1", "Deployment", name, "spec: {"+pods(name, "")+"}")
}

// The reclaim policy of the first StorageClass is Retain, and that of the second is Delete.
const (
	retained = "retained"
	erased   = "standard"
)

// statefulSet returns the StatefulSet "db", whose first claim is "data-db-0".
func statefulSet(class, spec string, owners ...string) string {
	claim := "{metadata: {name: data}, spec: {storageClassName: " + class + ", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}"
	return object("apps/v1", "StatefulSet", "db", "spec: {"+pods("db", "{name: data, mountPath: /srv/data}")+", volumeClaimTemplates: ["+claim+"], "+spec+"}", owners...)
}

const ownsItsClaims = "persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}"

func (p *plane) clientOf(o *unstructured.Unstructured) dynamic.ResourceInterface {
	resource, _ := apimeta.UnsafeGuessKindToResource(o.GroupVersionKind())
	return p.api.Resource(resource).Namespace(o.GetNamespace())
}

// create takes an empty namespace for a cluster-scoped object.
func (p *plane) create(t *testing.T, namespace, manifest string) *unstructured.Unstructured {
	t.Helper()
	o := &unstructured.Unstructured{}
	must(t, yaml.Unmarshal([]byte(manifest), &o.Object))
	o.SetNamespace(namespace)
	created, err := p.clientOf(o).Create(suite.Within(limit), o, meta.CreateOptions{})
	must(t, err)
	return created
}

// createNamespace returns the namespace and then the objects.
func (p *plane) createNamespace(t *testing.T, name string, manifests ...string) []*unstructured.Unstructured {
	t.Helper()
	created := []*unstructured.Unstructured{p.create(t, "", object("v1", "Namespace", name, ""))}
	for _, manifest := range manifests {
		created = append(created, p.create(t, name, manifest))
	}
	return created
}

// current returns nil if the name is free.
func (p *plane) current(t *testing.T, o *unstructured.Unstructured) *unstructured.Unstructured {
	t.Helper()
	found, err := p.clientOf(o).Get(suite.Within(limit), o.GetName(), meta.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	must(t, err)
	return found
}

// delete accepts that the garbage collector was faster.
func (p *plane) delete(t *testing.T, o *unstructured.Unstructured, policy meta.DeletionPropagation) {
	t.Helper()
	if err := p.clientOf(o).Delete(suite.Within(limit), o.GetName(), meta.DeleteOptions{PropagationPolicy: &policy}); !apierrors.IsNotFound(err) {
		must(t, err)
	}
}

func (p *plane) awaitGone(t *testing.T, objects ...*unstructured.Unstructured) {
	t.Helper()
	await(t, nameOf(objects[0])+" is gone", func() error {
		for _, o := range objects {
			if p.current(t, o) != nil {
				return errors.New(nameOf(o) + " exists")
			}
		}
		return nil
	})
}

// nameOf returns KIND/NAMESPACE/NAME.
func nameOf(o *unstructured.Unstructured) string {
	return o.GetKind() + "/" + o.GetNamespace() + "/" + o.GetName()
}

func field(o *unstructured.Unstructured, path ...string) string {
	value, _, _ := unstructured.NestedString(o.Object, path...)
	return value
}

// content returns an object as JSON, without the fields that change when controllers report on it.
func content(o *unstructured.Unstructured) string {
	o = o.DeepCopy()
	o.SetResourceVersion("")
	o.SetManagedFields(nil)
	// Controllers remove and add their finalizers, whose order means nothing.
	o.SetFinalizers(slices.Sorted(slices.Values(o.GetFinalizers())))
	unstructured.RemoveNestedField(o.Object, "status")
	text, err := o.MarshalJSON()
	if err != nil {
		panic(err) // It was decoded from JSON.
	}
	return string(text)
}
