package undo

import (
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"kvorum.io/e2e/harness/suite"
)

// A stage is the control plane that all accidents share. They are prepared at the same time, and happen one after the other.
type stage struct {
	*plane
	resumeCompactions func()
	// expected is the state before the first accident, with the changes that the tests have made on purpose.
	expected state
}

// An accident has been prepared, and has yet to happen.
type accident struct {
	namespaces []string
	// types has some of the types that `deleted` must list, with their counts.
	types map[string]int
	// before may be nil. It runs when the earlier accidents are over.
	before func()
	// happen returns when the controllers have finished the damage.
	happen func()
	// flags are added to `deleted`.
	flags string
	// recover gets the command that `deleted` has printed. If it is nil, the test follows the preview.
	recover func(command string)
	// after may be nil. It runs when the cluster is as before.
	after func()
}

type scenario struct {
	name    string
	prepare func(t *testing.T, s *stage) accident
}

func TestAccidentsAreUndoneWithThePrintedCommands(t *testing.T) {
	s := &stage{plane: startPlane(t, layout{members: 1, nodes: 1})}
	s.backUp(t)
	s.resumeCompactions = s.postponeCompactions(t)
	started := s.apiServerStart(t)
	s.createNamespace(t, "bystander", secret("password", "the-bystander"), service("db"), statefulSet(erased, ""))
	s.replayAll(t, []scenario{
		{"HelmUninstall", helmUninstall("plain")},
		{"ForegroundPrune", foregroundPrune("live")},
		{"RecreatedNamespace", recreatedNamespace},
		{"TerminatingVolume", terminatingVolume},
		{"DeletedVolume", deletedVolume},
		{"DeletedOwner", deletedOwner},
		{"ReinstalledCRD", reinstalledCRD},
		{"HelmUninstallWithEncryptedSecrets", encryptedHelmUninstall},
		{"ForegroundPruneFromBackups", pruneFromBackups},
	})
	recovered := time.Now()
	if s.expected == nil {
		s.expected = s.settledState(t)
	}
	running := s.podsOutside(t, nil)

	// These use the time, and remove what they create.
	s.postponeCompactions(t)
	t.Run("AReclaimedVolumeIsNotReplacedByAnEmptyOne", func(t *testing.T) { reclaimedVolume(t, s.plane) })
	t.Run("AVolumeWithoutItsClaimIsRetained", func(t *testing.T) { volumeWithoutClaim(t, s.plane) })
	t.Run("AnIncarnationCanBeChosen", func(t *testing.T) { chosenIncarnation(t, s.plane) })
	t.Run("AnObjectThatDoesNotStayIsNamed", func(t *testing.T) { lostObject(t, s.plane) })

	t.Run("NothingHasChangedLater", func(t *testing.T) {
		must(t, suite.Pause(t.Context(), time.Until(recovered.Add(*later))))
		must(t, s.checkState(s.expected))
		must(t, running.compare(s.podsOutside(t, nil)))
		if now := s.apiServerStart(t); now != started {
			t.Errorf("the API server has restarted: it had %s, and now has %s", started, now)
		}
	})
}

// replayAll runs a subtest for each scenario, so that -run can choose among them.
func (s *stage) replayAll(t *testing.T, scenarios []scenario) {
	var preparing sync.WaitGroup
	preparing.Add(len(scenarios))
	last := make(chan struct{})
	close(last)
	for _, each := range scenarios {
		turn, done := last, make(chan struct{})
		last = done
		prepared := sync.OnceFunc(preparing.Done)
		go func() {
			defer close(done)
			t.Run(each.name, func(t *testing.T) {
				a := each.prepare(t, s)
				prepared()
				preparing.Wait()
				<-turn
				s.replay(t, a)
			})
			prepared()
			<-turn
		}()
	}
	<-last
}

func (s *stage) replay(t *testing.T, a accident) {
	if s.expected == nil {
		s.expected = s.settledState(t)
	}
	defer func() {
		if t.Failed() {
			// The next accidents are judged by themselves.
			s.expected = nil
			s.discard(t, a.namespaces...)
		}
	}()
	if a.before != nil {
		a.before()
	}
	others := s.podsOutside(t, a.namespaces)
	began := beginAccident(t)
	must(t, s.checkState(s.expected))
	a.happen()
	if s.checkState(s.expected) == nil {
		t.Fatal("the accident has changed nothing")
	}

	found := s.findAccident(t, began, a.flags)
	if !slices.Equal(slices.Sorted(slices.Values(found.Namespaces)), slices.Sorted(slices.Values(a.namespaces))) {
		t.Errorf("the group has the namespaces %v, not %v", found.Namespaces, a.namespaces)
	}
	for _, name := range slices.Sorted(maps.Keys(a.types)) {
		if found.Types[name] != a.types[name] {
			t.Errorf("the group has %d %s, not %d", found.Types[name], name, a.types[name])
		}
	}
	if a.recover == nil {
		s.follow(t, s.paste(t, found.Undo, success))
	} else {
		a.recover(found.Undo)
	}
	must(t, suite.Poll("the cluster is as before the accident", limit, 2*time.Second, func() error { return s.checkState(s.expected) }))
	must(t, others.compare(s.podsOutside(t, a.namespaces)))
	if a.after != nil {
		a.after()
	}
}

// discard deletes namespaces with their volumes.
func (p *plane) discard(t *testing.T, namespaces ...string) {
	for _, namespace := range namespaces {
		p.run(t, `kubectl delete namespace --ignore-not-found `+namespace+`
kubectl get pv -o jsonpath='{.items[?(@.spec.claimRef.namespace=="`+namespace+`")].metadata.name}' | xargs -r kubectl delete pv --ignore-not-found`)
	}
}
