package undo

import (
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"kvorum.io/e2e/harness/suite"
)

func (p *plane) undoOf(object string) string {
	return "kvorum undo --kubernetes " + object + " --endpoints " + p.endpoints()
}

// reclaimedVolume deletes a namespace whose data Kubernetes erases. Its database must not start as if it were new.
func reclaimedVolume(t *testing.T, p *plane) {
	const namespace = "reclaimed"
	defer p.discard(t, namespace)
	created := p.createNamespace(t, namespace, secret("password", "the-reclaimed"), statefulSet(erased, ""))
	p.awaitPods(t, namespace, "db:1")
	volume := p.volumeOf(t, namespace)
	began := beginAccident(t)
	p.delete(t, created[0], background)
	p.awaitGone(t, created[0], volume)

	preview := p.paste(t, p.findAccident(t, began, "").Undo, incomplete)
	preview.checkLines(t, "unsafe", "persistentvolumes/"+volume.GetName(), "persistentvolumeclaims/reclaimed/data-db-0", "statefulsets/reclaimed/db")
	p.apply(t, p.prepareApply(t, preview), incomplete)
	if back := p.current(t, created[1]); back == nil || content(back) != content(created[1]) {
		t.Errorf("the Secret has come back as %v", back)
	}
	if written := p.run(t, "kubectl -n "+namespace+" get statefulsets,pvc,pods -o name"); written != "" || p.current(t, volume) != nil {
		t.Errorf("the volume or one of these exists: %s", written)
	}
}

// volumeWithoutClaim restores only the volume, whose reclaim policy was Delete.
func volumeWithoutClaim(t *testing.T, p *plane) {
	const namespace = "unclaimed"
	defer p.discard(t, namespace)
	p.createNamespace(t, namespace, secret("password", "the-unclaimed"), statefulSet(erased, ""))
	p.awaitPods(t, namespace, "db:1")
	volume := p.volumeOf(t, namespace)
	p.forceVolumeAway(t, volume)

	p.follow(t, p.paste(t, p.undoOf("pv/"+volume.GetName()), success))
	p.run(t, "kubectl wait --timeout=-1s --for=jsonpath={.status.phase}=Released pv/"+volume.GetName())
	if policy := field(p.current(t, volume), "spec", "persistentVolumeReclaimPolicy"); policy != "Retain" {
		t.Errorf("the reclaim policy is %s", policy)
	}
	must(t, suite.ErrorOf(os.Stat(field(volume, "spec", "hostPath", "path")+"/id")))
}

func chosenIncarnation(t *testing.T, p *plane) {
	const namespace = "incarnations"
	defer p.discard(t, namespace)
	p.createNamespace(t, namespace)
	original := p.create(t, namespace, object("v1", "ConfigMap", "settings", "data: {made: first}"))
	p.delete(t, original, background)
	replacement := p.create(t, namespace, object("v1", "ConfigMap", "settings", "data: {made: second}"))
	p.delete(t, replacement, background)

	command := p.undoOf("configmap/" + namespace + "/settings")
	advised := p.paste(t, command, success).matches(string(original.GetUID()) + `.* preview with (--rev=\d+)`)
	if len(advised) != 1 {
		t.Fatalf("the preview must say once how to choose %s", original.GetUID())
	}
	p.follow(t, p.paste(t, command+" "+advised[0], success))
	if back := p.current(t, original); back == nil || content(back) != content(original) {
		t.Errorf("the ConfigMap has come back as %v", back)
	}
}

// lostObject prunes an object again as soon as it is back, as GitOps does if nobody has paused it.
func lostObject(t *testing.T, p *plane) {
	const namespace = "pruned-again"
	defer p.discard(t, namespace)
	settings := p.createNamespace(t, namespace, object("v1", "ConfigMap", "settings", ""))[1]
	p.delete(t, settings, background)
	apply := p.prepareApply(t, p.paste(t, p.undoOf("configmap/"+namespace+"/settings"), success))

	var pruning sync.WaitGroup
	var pruned error
	pruning.Go(func() {
		pruned = suite.Poll("the ConfigMap is pruned", limit, 200*time.Millisecond, func() error {
			return p.clientOf(settings).Delete(suite.Within(limit), settings.GetName(), meta.DeleteOptions{})
		})
	})
	out := p.paste(t, apply, incomplete)
	pruning.Wait()
	must(t, pruned)
	out.checkLines(t, "lost", "configmaps/"+namespace+"/settings")
	if strings.Contains(out.all, "Done") {
		t.Error(`the command has printed "Done"`)
	}
}
