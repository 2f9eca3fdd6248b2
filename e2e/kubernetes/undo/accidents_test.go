package undo

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"kvorum.io/e2e/harness/suite"
)

// awaitPods waits until the pods of a namespace have exactly these tags, as in "db:1 web:2", and run unless their image is missing.
func (p *plane) awaitPods(t *testing.T, namespace, wanted string) {
	t.Helper()
	await(t, fmt.Sprintf("the pods of %s are %q", namespace, wanted), func() error {
		list, err := p.resource("pods").Namespace(namespace).List(suite.Within(limit), meta.ListOptions{})
		if err != nil {
			return err
		}
		var found []string
		for _, pod := range list.Items {
			text, err := describePod(&pod)
			if err != nil {
				return fmt.Errorf("%s: %w", pod.GetName(), err)
			}
			_, tag, _ := strings.Cut(text, "busybox:")
			found = append(found, pod.GetLabels()["app"]+":"+strings.Fields(tag)[0])
		}
		if has := strings.Join(slices.Sorted(slices.Values(found)), " "); has != wanted {
			return fmt.Errorf("they are %q", has)
		}
		return nil
	})
}

func (p *plane) awaitNoClaims(t *testing.T, namespace string) {
	t.Helper()
	await(t, "the claims of "+namespace+" are gone", func() error {
		list, err := p.resource("persistentvolumeclaims").Namespace(namespace).List(suite.Within(limit), meta.ListOptions{})
		if err == nil && len(list.Items) > 0 {
			return errors.New(list.Items[0].GetName() + " exists")
		}
		return err
	})
}

func (p *plane) volumeOf(t *testing.T, namespace string) *unstructured.Unstructured {
	claim, err := p.resource("persistentvolumeclaims").Namespace(namespace).Get(suite.Within(limit), "data-db-0", meta.GetOptions{})
	must(t, err)
	volume, err := p.resource("persistentvolumes").Get(suite.Within(limit), field(claim, "spec", "volumeName"), meta.GetOptions{})
	must(t, err)
	return volume
}

// revokeLeakedSecret is a deletion on purpose, which no undo of a later accident may reverse.
func (p *plane) revokeLeakedSecret(t *testing.T, namespace string) {
	p.delete(t, p.create(t, namespace, secret("leaked", "everybody")), background)
}

// createDatabase creates a custom resource with what an operator would make for it. They name their owner in its older version.
func (p *plane) createDatabase(t *testing.T, namespace, group string) *unstructured.Unstructured {
	p.createNamespace(t, namespace)
	p.awaitCollector(t, namespace, group+"/v1", "Database")
	database := p.create(t, namespace, object(group+"/v1beta1", "Database", "orders", ""))
	p.create(t, namespace, secret("password", "the-database", reference(database)))
	p.create(t, namespace, statefulSet(retained, ownsItsClaims, reference(database)))
	p.awaitPods(t, namespace, "db:1")
	return database
}

// helmUninstall removes an operator after an upgrade that has changed its image and password. Its CRD takes a database in another namespace with it.
func helmUninstall(release string) func(*testing.T, *stage) accident {
	return func(t *testing.T, s *stage) accident {
		system, tenant := release+"-system", release+"-tenant"
		helm := "helm -n " + system + " "
		install := helm + "upgrade --install --create-namespace " + release + ` "$SUITE/testdata/chart" --set version=`
		s.run(t, install+"1")
		s.awaitPods(t, system, "operator:1")
		s.revokeLeakedSecret(t, system)
		s.run(t, install+"2")
		s.createDatabase(t, tenant, release+".example.com")
		s.awaitPods(t, system, "operator:2")
		return accident{
			namespaces: []string{system, tenant},
			types:      map[string]int{"customresourcedefinitions": 1, "clusterroles": 1, "persistentvolumeclaims": 1},
			happen: func() {
				s.run(t, helm+"uninstall "+release)
				s.awaitPods(t, system, "")
				s.awaitNoClaims(t, tenant)
			},
			after: func() {
				if listed := s.run(t, helm+"list --deployed --short"); strings.TrimSpace(listed) != release {
					t.Errorf("the releases that Helm calls deployed are %q", listed)
				}
				checkWebhookCameLast(t, s.plane, release, system)
			},
		}
	}
}

func checkWebhookCameLast(t *testing.T, p *plane, name, namespace string) {
	written := p.get(t, "/registry/validatingwebhookconfigurations/"+name).Kvs[0].CreateRevision
	then := meta.ListOptions{ResourceVersion: fmt.Sprint(written), ResourceVersionMatch: meta.ResourceVersionMatchExact}
	list, err := p.resource("endpointslices.discovery.k8s.io").Namespace(namespace).List(suite.Within(limit), then)
	must(t, err)
	text, err := list.MarshalJSON()
	must(t, err)
	if !bytes.Contains(text, []byte(`"ready":true`)) {
		t.Errorf("the webhook came back before its Service had a ready endpoint: %s", text)
	}
}

// encryptedHelmUninstall first turns on encryption at rest, and rewrites the Secrets as the manual of Kubernetes says.
func encryptedHelmUninstall(t *testing.T, s *stage) accident {
	a := helmUninstall("encrypted")(t, s)
	a.before = func() {
		s.encrypt(t, secrets)
		isEncrypted := func(key string) bool {
			return bytes.HasPrefix(s.get(t, "/registry/secrets/"+key).Kvs[0].Value, []byte("k8s:enc:"))
		}
		await(t, "the Secrets are encrypted", func() error {
			list, err := s.resource("secrets").List(suite.Within(limit), meta.ListOptions{})
			must(t, err)
			for _, each := range list.Items {
				must(t, suite.ErrorOf(s.clientOf(&each).Update(suite.Within(limit), &each, meta.UpdateOptions{})))
				if !isEncrypted(each.GetNamespace() + "/" + each.GetName()) {
					return errors.New(nameOf(&each) + " is not")
				}
			}
			return nil
		})
	}
	// The rewrite was an update. The webhook needs the operator's Secret, and the other Secret needs its owner.
	a.recover = func(command string) {
		preview := s.paste(t, command, incomplete)
		preview.checkLines(t, "unsafe", "secrets/encrypted-system/password", "secrets/encrypted-tenant/password")
		s.follow(t, s.paste(t, preview.choice(t, afterUpdate, "secrets/encrypted-system/password"), success))
		preview = s.paste(t, command, incomplete)
		s.apply(t, s.prepareApply(t, preview), incomplete)
		s.follow(t, s.paste(t, preview.choice(t, afterUpdate, "secrets/encrypted-tenant/password"), success))
	}
	return a
}

// foregroundPrune deletes the objects of two namespaces as Argo CD does, and then the namespaces. No workload runs what its template says.
func foregroundPrune(name string) func(*testing.T, *stage) accident {
	return func(t *testing.T, s *stage) accident {
		front, back := name+"-front", name+"-back"
		frontObjects := s.createNamespace(t, front, secret("password", "the-front"), service("paused"), deployment("paused"), deployment("stuck"))
		backObjects := s.createNamespace(t, back, secret("password", "last-year"))
		s.revokeLeakedSecret(t, back)
		s.run(t, "kubectl -n "+back+" patch secret password -p 'stringData: {PASSWORD: secret-of-this-year}'")
		const spec = "replicas: 3, podManagementPolicy: Parallel, updateStrategy: {rollingUpdate: {partition: 2}}, " + ownsItsClaims
		backObjects = append(backObjects, s.create(t, back, statefulSet(retained, spec)))
		s.awaitPods(t, front, "paused:1 stuck:1")
		s.awaitPods(t, back, "db:1 db:1 db:1")
		s.run(t, fmt.Sprintf(`kubectl -n %[1]s rollout pause deployment/paused
kubectl -n %[1]s set image deployment/paused main=localhost/busybox:2
kubectl -n %[1]s set image deployment/stuck main=%[3]s
kubectl -n %[2]s set image statefulset/db main=localhost/busybox:2`, front, back, missingImage))
		s.awaitPods(t, front, "paused:1 stuck:1 stuck:missing")
		s.awaitPods(t, back, "db:1 db:1 db:2")
		return accident{
			namespaces: []string{front, back},
			types:      map[string]int{"namespaces": 2, "deployments": 2, "statefulsets": 1, "persistentvolumeclaims": 3, "secrets": 2},
			happen: func() {
				for _, wave := range [][]*unstructured.Unstructured{slices.Concat(frontObjects[1:], backObjects[1:]), {frontObjects[0], backObjects[0]}} {
					for _, each := range wave {
						s.delete(t, each, foreground)
					}
					s.awaitGone(t, wave...)
				}
			},
		}
	}
}

// pruneFromBackups finds the objects in a delta, and their deletion only in the member's WAL.
func pruneFromBackups(t *testing.T, s *stage) accident {
	a := foregroundPrune("compacted")(t, s)
	a.flags = " --from-backup $PWD/backups" + backupFlags
	a.before = func() { s.backUp(t) }
	prune := a.happen
	a.happen = func() {
		prune()
		s.resumeCompactions()
		s.awaitTwoCompactions(t)
		s.resumeCompactions = s.postponeCompactions(t)
	}
	a.recover = func(command string) {
		if s.encrypted == nothing {
			s.follow(t, s.paste(t, command, success))
			return
		}
		// An earlier accident has encrypted the Secrets, and a deletion in the foreground begins with an update.
		preview := s.paste(t, command, incomplete)
		s.apply(t, s.prepareApply(t, preview), incomplete)
		for _, namespace := range a.namespaces {
			s.follow(t, s.paste(t, preview.choice(t, beforeUpdate, "secrets/"+namespace+"/password"), success))
		}
	}
	return a
}

// recreatedNamespace lets GitOps apply a deleted namespace again, with a generated password and an empty volume.
func recreatedNamespace(t *testing.T, s *stage) accident {
	const namespace = "gitops"
	synchronize := func(password string) *unstructured.Unstructured {
		created := s.createNamespace(t, namespace, secret("password", password), service("web"), deployment("web"), statefulSet(retained, ""))
		s.awaitPods(t, namespace, "db:1 web:1")
		return created[0]
	}
	original := synchronize("the-original")
	return accident{
		namespaces: []string{namespace},
		types:      map[string]int{"namespaces": 1, "secrets": 1, "persistentvolumeclaims": 1},
		happen: func() {
			s.delete(t, original, background)
			s.awaitGone(t, original)
			synchronize("the-replacement")
		},
		recover: func(command string) {
			// The new namespace stays, and what the replacement has written must stay on its volume.
			volume, meanwhile := s.volumeOf(t, namespace), s.settledState(t)
			data := "data//" + volume.GetName()
			s.expected[nameOf(original)] = meanwhile[nameOf(original)]
			s.expected[nameOf(volume)] = meanwhile[nameOf(volume)]
			s.expected[data] = strings.Replace(meanwhile[data], "Bound", "Released", 1)

			preview := s.paste(t, command, incomplete)
			preview.checkLines(t, "replaced", "secrets/gitops/password", "persistentvolumeclaims/gitops/data-db-0")
			preview = s.paste(t, preview.undoCommand(t, "--replace"), success)
			preview.checkLines(t, "replace", "secrets/gitops/password", "persistentvolumeclaims/gitops/data-db-0")
			must(t, s.checkState(meanwhile))
			s.follow(t, preview)
		},
	}
}

// terminatingVolume deletes a claim and its volume while a pod uses them. The data would be erased when that pod ends.
func terminatingVolume(t *testing.T, s *stage) accident {
	const namespace = "terminating"
	s.createNamespace(t, namespace, secret("password", "the-terminating"), statefulSet(erased, ""))
	s.awaitPods(t, namespace, "db:1")
	volume := s.volumeOf(t, namespace).GetName()
	return accident{
		namespaces: []string{namespace},
		types:      map[string]int{"persistentvolumes": 1, "persistentvolumeclaims": 1},
		happen:     func() { s.run(t, "kubectl -n "+namespace+" delete --wait=false pvc/data-db-0 pv/"+volume) },
		recover: func(command string) {
			if listed := s.paste(t, s.deleted(""), success).matches(`^ +(kvorum .*)`); len(listed) == 0 || listed[len(listed)-1] != command {
				t.Errorf("the last command of the text is not %q", command)
			}
			preview := s.paste(t, command, success)
			preview.checkLines(t, "cancel", "persistentvolumes/"+volume, "persistentvolumeclaims/terminating/data-db-0")
			s.follow(t, preview)
		},
		after: func() {
			s.run(t, "kubectl -n "+namespace+" delete pod db-0")
			await(t, "the next pod has the data", func() error { return s.checkState(s.expected) })
		},
	}
}

// forceVolumeAway deletes a bound volume past its finalizers, so that its data survives, and then the namespace of its claim.
func (p *plane) forceVolumeAway(t *testing.T, volume *unstructured.Unstructured) {
	p.run(t, fmt.Sprintf(`kubectl delete pv %[1]s --wait=false
kubectl patch pv %[1]s -p 'metadata: {finalizers: null}'
kubectl delete namespace %[2]s`, volume.GetName(), field(volume, "spec", "claimRef", "namespace")))
}

// deletedVolume has the reclaim policy Delete, so Kubernetes erases its data if it sees the volume without the claim.
func deletedVolume(t *testing.T, s *stage) accident {
	const namespace = "forced"
	s.createNamespace(t, namespace, secret("password", "the-forced"), statefulSet(erased, ""))
	s.awaitPods(t, namespace, "db:1")
	return accident{
		namespaces: []string{namespace},
		types:      map[string]int{"persistentvolumes": 1, "persistentvolumeclaims": 1, "namespaces": 1},
		happen:     func() { s.forceVolumeAway(t, s.volumeOf(t, namespace)) },
		recover: func(command string) {
			preview := s.paste(t, command, success)
			if len(preview.kubectlCommands()) > 0 {
				t.Error("the preview asks for a restart, although nothing can mislead the collector")
			}
			s.follow(t, preview)
		},
	}
}

// deletedOwner deletes one custom resource. The collector takes the rest, and remembers the absent owners.
func deletedOwner(t *testing.T, s *stage) accident {
	const namespace = "owned"
	database := s.createDatabase(t, namespace, "shop.example.com")
	first := s.create(t, namespace, object("v1", "ConfigMap", "first", "", reference(database)))
	second := s.create(t, namespace, object("v1", "ConfigMap", "second", "", reference(database)))
	shared := s.create(t, namespace, object("v1", "ConfigMap", "shared", "", reference(first), reference(second)))
	return accident{
		namespaces: []string{namespace},
		types:      map[string]int{"configmaps": 3, "secrets": 1, "statefulsets": 1, "persistentvolumeclaims": 1},
		happen: func() {
			s.delete(t, database, background)
			s.awaitGone(t, shared)
			s.awaitNoClaims(t, namespace)
		},
		after: func() {
			s.delete(t, first, background)
			delete(s.expected, nameOf(first))
			shared.SetOwnerReferences(shared.GetOwnerReferences()[1:])
			s.expected[nameOf(shared)] = content(shared)
			await(t, "the ConfigMap has stayed with its other owner", func() error { return s.checkState(s.expected) })
		},
	}
}

// reinstalledCRD installs a deleted CRD again without the version in which its objects were stored. One such object would fail all lists of the type.
func reinstalledCRD(t *testing.T, s *stage) accident {
	const namespace = "widgets"
	install := func(version string) *unstructured.Unstructured {
		crd := s.create(t, "", object("apiextensions.k8s.io/v1", "CustomResourceDefinition", "widgets.example.com", `spec: {group: example.com, scope: Namespaced,
names: {kind: Widget, plural: widgets}, versions: [{name: `+version+`, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}`))
		await(t, "the CRD serves "+version, func() error {
			return suite.ErrorOf(suite.Output(s.command(limit, "kubectl get --raw /apis/example.com/"+version+"/widgets")))
		})
		return crd
	}
	original := install("v1alpha1")
	widget := s.createNamespace(t, namespace, object("example.com/v1alpha1", "Widget", "old", ""))[1]
	return accident{
		namespaces: []string{namespace},
		types:      map[string]int{"customresourcedefinitions": 1},
		happen: func() {
			s.delete(t, original, background)
			s.awaitGone(t, original)
			install("v1")
		},
		recover: func(command string) {
			meanwhile := s.settledState(t)
			s.paste(t, command, incomplete).checkLines(t, "unsafe", "example.com/widgets/widgets/old")
			must(t, s.checkState(meanwhile))

			// The reason advises this. The new CRD stays, and prefers its own version.
			s.run(t, `kubectl patch crd widgets.example.com --type json -p '[{"op": "add", "path": "/spec/versions/-", "value":
{"name": "v1alpha1", "served": true, "storage": false, "schema": {"openAPIV3Schema": {"type": "object"}}}}]'`)
			s.expected[nameOf(original)] = content(s.current(t, original))
			widget.SetAPIVersion("example.com/v1")
			s.expected[nameOf(widget)] = content(widget)
			s.follow(t, s.paste(t, command, success))
		},
	}
}
