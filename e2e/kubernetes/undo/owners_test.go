package undo

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
)

// A graph has objects in two namespaces and outside of them. Each comes after its owners.
type graph struct {
	*plane
	random     *rand.Rand
	namespaces []*unstructured.Unstructured
	objects    []*unstructured.Unstructured
}

// A census has the objects of a graph that exist.
type census map[types.UID]*unstructured.Unstructured

func TestTheCollectorKeepsARestoredGraphOfOwners(t *testing.T) {
	if *seed == 0 {
		*seed = rand.Uint64()
	}
	t.Logf("repeat this with -seed %d", *seed)
	p := startPlane(t, layout{members: 1})
	p.postponeCompactions(t)
	p.awaitCollector(t, "default", "shop.example.com/v1", "Database")
	for round := range *rounds {
		t.Run(fmt.Sprint("Round", round), func(t *testing.T) {
			g := &graph{plane: p, random: rand.New(rand.NewPCG(*seed, uint64(round)))}
			g.draw(t, fmt.Sprint("round", round), round%3 == 2)
			before := g.awaitCollected(t)

			began := beginAccident(t)
			g.deleteSome(t)
			survivors := g.awaitCollected(t)
			p.follow(t, p.paste(t, p.findAccident(t, began, "").Undo, success))
			// After a restart, the collector must have seen the objects before they are judged.
			p.awaitCollector(t, "default", "shop.example.com/v1", "Database")
			g.checkRestored(t, before, survivors)
			g.dismantle(t)
		})
	}
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// draw creates the objects. In a forest, each has at most one owner, whose type has one version.
func (g *graph) draw(t *testing.T, name string, forest bool) {
	g.namespaces = slices.Concat(g.createNamespace(t, name+"-a"), g.createNamespace(t, name+"-b"))
	kinds := [][2]string{{"v1", "ConfigMap"}, {"v1", "Secret"}, {"shop.example.com/v1", "Account"}, {"rbac.authorization.k8s.io/v1", "ClusterRole"}}
	ownersMax := 1
	if !forest {
		kinds = append(kinds, [2]string{"shop.example.com/v1", "Database"}, [2]string{"shop.example.com/v1beta1", "Database"})
		ownersMax = 3
	}
	for _, number := range g.random.Perm(24) { // The order of the names says nothing about the owners.
		kind, namespace := pick(g.random, kinds...), pick(g.random, g.namespaces...).GetName()
		if kind[1] == "ClusterRole" {
			namespace = ""
		}
		var candidates, owners, names []string
		for _, earlier := range g.objects {
			if earlier.GetNamespace() == "" || earlier.GetNamespace() == namespace {
				candidates, names = append(candidates, reference(earlier)), append(names, earlier.GetAPIVersion()+" "+earlier.GetName())
			}
		}
		var chosen []string
		if g.random.IntN(8) > 0 {
			for _, i := range g.random.Perm(len(candidates))[:min(len(candidates), 1+g.random.IntN(ownersMax))] {
				owners, chosen = append(owners, candidates[i]), append(chosen, names[i])
			}
		}
		created := g.create(t, namespace, object(kind[0], kind[1], fmt.Sprint(name, "-", number), "", owners...))
		g.objects = append(g.objects, created)
		t.Logf("%s is owned by %q", nameOf(created), chosen)
	}
}

func (g *graph) deleteSome(t *testing.T) {
	// The first objects have the most dependents.
	for _, i := range g.random.Perm(8)[:2+g.random.IntN(4)] {
		policy := pick(g.random, background, background, foreground, foreground, orphan)
		t.Logf("%s is deleted with the policy %s", nameOf(g.objects[i]), policy)
		g.delete(t, g.objects[i], policy)
	}
	if g.random.IntN(2) == 0 {
		namespace := pick(g.random, g.namespaces...)
		t.Logf("%s is deleted", nameOf(namespace))
		g.delete(t, namespace, background)
		g.awaitGone(t, namespace)
	}
}

func (g *graph) count(t *testing.T) census {
	found := census{}
	for _, each := range g.objects {
		if now := g.current(t, each); now != nil {
			found[now.GetUID()] = now
		}
	}
	return found
}

// awaitCollected returns when the collector has nothing left to do.
func (g *graph) awaitCollected(t *testing.T) (found census) {
	t.Helper()
	await(t, "the collector has finished", func() error {
		found = g.count(t)
		for _, each := range found {
			if each.GetDeletionTimestamp() != nil {
				return errors.New(nameOf(each) + " is being deleted")
			}
			for _, owner := range each.GetOwnerReferences() {
				if found[owner.UID] == nil {
					return fmt.Errorf("%s has the absent owner %s", nameOf(each), owner.Name)
				}
			}
		}
		return nil
	})
	return found
}

// checkRestored accepts that a survivor still lacks the references which the collector has removed from it.
func (g *graph) checkRestored(t *testing.T, before, survivors census) {
	now := g.count(t)
	for uid, was := range before {
		switch is := now[uid]; {
		case is == nil:
			t.Errorf("%s is missing", nameOf(was))
		case survivors[uid] != nil && is.GetResourceVersion() == survivors[uid].GetResourceVersion():
		case content(is) != content(was):
			t.Errorf("%s was\n%sand is now\n%s", nameOf(was), content(was), content(is))
		}
	}
}

// dismantle deletes one owner after the other. Each time, the collector must take exactly the objects that have no owner left.
func (g *graph) dismantle(t *testing.T) {
	left := g.awaitCollected(t)
	for _, i := range g.random.Perm(len(g.objects)) {
		victim := g.objects[i]
		if left[victim.GetUID()] == nil {
			continue
		}
		delete(left, victim.GetUID())
		for _, each := range g.objects {
			if now := left[each.GetUID()]; now != nil && len(now.GetOwnerReferences()) > 0 &&
				!slices.ContainsFunc(now.GetOwnerReferences(), func(owner meta.OwnerReference) bool { return left[owner.UID] != nil }) {
				delete(left, each.GetUID())
			}
		}
		g.delete(t, victim, pick(g.random, background, foreground))
		found := g.awaitCollected(t)
		for uid, each := range left {
			if found[uid] == nil {
				t.Fatalf("after the deletion of %s, the collector has deleted %s, which has another owner", nameOf(victim), nameOf(each))
			}
		}
		if len(found) != len(left) {
			t.Fatalf("after the deletion of %s, %d objects are left instead of %d", nameOf(victim), len(found), len(left))
		}
	}
}
