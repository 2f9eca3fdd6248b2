package undo

import (
	"bytes"
	"maps"
	"slices"
	"testing"

	"kvorum.io/e2e/harness/suite"
)

func TestADeletedNamespaceComesBack(t *testing.T) {
	p := startPlane(t, layout{members: 3, nodes: 1})
	t.Run("InOneRun", func(t *testing.T) { deleteAndBringBack(t, p, "shop", undoInOneRun) })
	t.Run("AfterAKill", func(t *testing.T) { deleteAndBringBack(t, p, "kiosk", undoWithAKill) })
}

func TestADeletedNamespaceComesBackWithEncryptedSecrets(t *testing.T) {
	deleteAndBringBack(t, startPlane(t, layout{members: 1, nodes: 1, encrypted: secrets}), "shop", undoInOneRun)
}

func TestADeletedNamespaceComesBackAfterAKillWithEverythingEncrypted(t *testing.T) {
	deleteAndBringBack(t, startPlane(t, layout{members: 1, nodes: 1, encrypted: everything}), "shop", undoWithAKill)
}

// An undo runs a preview and the command that it prints, and returns the keys that the preview has promised.
type undo func(t *testing.T, s *shop, preview string) (keys []string)

func deleteAndBringBack(t *testing.T, p *plane, namespace string, bringBack undo) {
	started := p.apiServerStart(t)
	var informers []func() error
	for _, resource := range append(restoredResources(), "pods", "replicasets.apps", "endpointslices.discovery.k8s.io", "persistentvolumes") {
		informers = append(informers, startInformer(t, p, resource).checkCurrent)
	}
	informed := func() error { return suite.InOrder(informers...) }
	other := newNeighbour(t, p, namespace+"-staging")

	// The application is in a delta. Its last change and its deletion are only in the members' WAL.
	p.backUp(t)
	s := deployShop(t, p, namespace)
	p.backUp(t)
	s.kubectl(t, "annotate serviceaccount default changed=after-the-backup")
	checkEncryption(t, s)
	before := s.objects(t)
	volume := "pv/" + s.kubectl(t, "get pvc data-db-0 -o jsonpath={.spec.volumeName}")
	preview := "kvorum undo --kubernetes namespace/" + namespace + " --from-backup $PWD/backups" + backupFlags

	s.kubectl(t, "delete namespace "+namespace)
	s.kubectl(t, "wait --timeout=-1s --for=jsonpath={.status.phase}=Released "+volume)
	await(t, "the informers have seen the deletion", informed)
	if left := s.objects(t); len(left) > 0 || s.checkPage() == nil {
		t.Fatalf("the application has survived its deletion, with %v", left)
	}
	stopWriting := other.write(t)
	p.awaitTwoCompactions(t)

	checkRevisions(t, s, bringBack(t, s, preview))
	await(t, "the application responds again", s.checkPage)
	s.kubectl(t, "wait --timeout=-1s --for=jsonpath={.status.phase}=Bound pvc/data-db-0 "+volume)
	s.kubectl(t, "wait --timeout=-1s --for=create ipaddress/"+s.addresses[0])
	stopWriting()
	other.checkUntouched(t)
	await(t, "the informers have every object", informed)
	after := s.objects(t)
	for name, was := range before {
		if after[name] != was {
			t.Errorf("%s was\n%sand is now\n%s", name, was, after[name])
		}
	}
	if len(after) != len(before) {
		t.Errorf("the namespace had %d objects, and now has %d", len(before), len(after))
	}
	if now := p.apiServerStart(t); now != started {
		t.Errorf("the API server has restarted: it had %s, and now has %s", started, now)
	}

	// The Secret has not just been overlooked by the garbage collector.
	s.kubectl(t, "delete account payments")
	s.kubectl(t, "wait --timeout=-1s --for=delete secret/payments")
}

func undoInOneRun(t *testing.T, s *shop, preview string) []string {
	defer s.postponeCompactions(t)()
	printed, keys := runPreview(t, s, preview+" --endpoints "+s.endpoints())
	s.apply(t, printed, success)
	return keys
}

// undoWithAKill kills the command halfway, and again when it has written the Deployment. The last attempt starts after the controllers have
// acted on that Deployment, and the API server has compacted the revision of the preview.
func undoWithAKill(t *testing.T, s *shop, preview string) []string {
	proxy := startProxy(t, s.cluster.Members[0])
	resumeCompactions := s.postponeCompactions(t)
	printed, keys := runPreview(t, s, preview+" --endpoints "+proxy.address)
	for _, last := range []string{"services/specs/db", "deployments/web"} {
		proxy.runUntil(t, s.command(limit, "exec "+printed), s.key(last))
		written := len(createRevisions(t, s, keys))
		t.Logf("the command was killed after %d of %d objects", written, len(keys))
		if written == len(keys) {
			t.Fatal("the kill has interrupted nothing")
		}
	}
	resumeCompactions()
	s.kubectl(t, "wait --timeout=-1s --for=create pod -l app=web")
	s.awaitTwoCompactions(t)
	s.apply(t, printed, success)
	return keys
}

// runPreview also takes the steps that the preview asks for, and returns the command that applies it.
func runPreview(t *testing.T, s *shop, command string) (apply string, keys []string) {
	if s.encrypted == everything {
		// Nobody has edited the namespace, so its first update began its deletion.
		command = s.paste(t, command, incomplete).choice(t, beforeUpdate, "namespaces/"+s.namespace)
	}
	preview := s.paste(t, command, success)
	keys = preview.keys("create")
	if written := createRevisions(t, s, keys); len(written) > 0 {
		t.Fatalf("the preview has written %v", written)
	}
	return s.prepareApply(t, preview), keys
}

// createRevisions omits the keys that do not exist.
func createRevisions(t *testing.T, s *shop, keys []string) map[string]int64 {
	revisions := map[string]int64{}
	for _, key := range keys {
		for _, pair := range s.get(t, key).Kvs {
			revisions[key] = pair.CreateRevision
		}
	}
	return revisions
}

// checkRevisions finds what does harm only if an informer or a controller wins a race with the undo.
func checkRevisions(t *testing.T, s *shop, keys []string) {
	revisions := createRevisions(t, s, keys)
	if distinct := slices.Compact(slices.Sorted(maps.Values(revisions))); len(distinct) != len(keys) {
		t.Errorf("each of the %d objects must exist and have its own revision: %v", len(keys), revisions)
	}
	order := map[string]string{
		"secrets/web-token": "serviceaccounts/web",
		"deployments/web":   "secrets/password",
		"statefulsets/db":   "persistentvolumeclaims/data-db-0",
	}
	// An owner must find its Secret, but the reference in an encrypted one cannot be added later.
	if owner, owned := "shop.example.com/accounts/payments", "secrets/payments"; s.encrypted == nothing {
		order[owner] = owned
	} else {
		order[owned] = owner
	}
	for dependent, needed := range order {
		if first := revisions[s.key(needed)]; first == 0 || first >= revisions[s.key(dependent)] {
			t.Errorf("%s has not come back after %s", dependent, needed)
		}
	}
}

func checkEncryption(t *testing.T, s *shop) {
	for object, wanted := range map[string]bool{"secrets/payments": s.encrypted != nothing, "deployments/web": s.encrypted == everything} {
		if value := s.get(t, s.key(object)).Kvs[0].Value; bytes.HasPrefix(value, []byte("k8s:enc:")) != wanted {
			t.Fatalf("with %q encrypted, %s is stored as %.20q", s.encrypted, object, value)
		}
	}
}
