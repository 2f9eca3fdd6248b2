package main

import (
	"reflect"
	"slices"
	"testing"
	"time"
)

func TestASeedGivesTheSameFaults(t *testing.T) {
	points := []string{"a", "b"}
	if a, b := planned(7, possible(3, nil), 40, 3, points), planned(7, possible(3, nil), 40, 3, points); !reflect.DeepEqual(a, b) {
		t.Errorf("%v and %v", a, b)
	}
	if a, b := planned(7, possible(3, nil), 40, 3, points), planned(8, possible(3, nil), 40, 3, points); reflect.DeepEqual(a, b) {
		t.Error("another seed gives the same")
	}
}

func TestEachKindComesBeforeOneComesAgain(t *testing.T) {
	for _, members := range []int{1, 3} {
		kinds := possible(members, nil)
		for seed := range int64(20) {
			count := map[kind]int{}
			combined := false
			for _, r := range planned(seed, kinds, 200, members, []string{"a"}) {
				combined = combined || len(r) > 1
				for _, f := range r {
					count[f.kind]++
					if members == 1 && slices.Contains(among, f.kind) {
						t.Errorf("%s with one member", f.kind)
					}
					if count[f.kind] == 2 && len(count) < len(kinds) {
						t.Errorf("seed %d, %d members: %s comes again when only %d of %d kinds have come", seed, members, f.kind, len(count), len(kinds))
					}
				}
			}
			if !combined {
				t.Errorf("seed %d: never two at a time", seed)
			}
		}
	}
}

func TestOnlyWantedKindsCome(t *testing.T) {
	if got := possible(3, []string{"pause", "partition", "rain"}); !slices.Equal(got, []kind{pause, split}) {
		t.Error(got)
	}
	if got := possible(1, []string{"partition"}); len(got) > 0 {
		t.Error(got)
	}
}

func TestADiskHangsAloneAndLongerThanASession(t *testing.T) {
	hangs := 0
	for _, r := range planned(1, possible(3, nil), 100, 3, []string{"a"}) {
		if slices.ContainsFunc(r, func(f fault) bool { return f.kind == hang }) {
			if len(r) > 1 || r[0].lasts <= sessionLease*time.Second || hangs == 0 && !r[0].leader {
				t.Error(r)
			}
			hangs++
		}
	}
	if hangs < 2 {
		t.Errorf("%d disks hang among 100 faults", hangs)
	}
}
