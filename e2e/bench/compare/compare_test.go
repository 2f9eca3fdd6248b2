package compare

import (
	"context"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	typed "k8s.io/client-go/kubernetes/typed/core/v1"

	"kvorum.io/e2e/bench/measure"
)

func TestTheSummariesOfEtcdsBenchmarkAddUp(t *testing.T) {
	result := parseSummaries("Summary:\n  Total:\t2.0 secs.\n  Requests/sec:\t40.0\n\n  0.001 [70]\t|\n  99% in 0.5 secs.\n" +
		"Summary:\n  Total:\t2.0 secs.\n  Requests/sec:\t10.0\n  99% in 0.25 secs.\nError distribution:\n  [3]\ttimeout\n  [4]\trefused\n")
	if result.Ops != 100 || result.Rate() != 50 || result.Millis[99] != 500 || !math.IsNaN(result.Millis[99.9]) || result.Failed != 7 {
		t.Errorf("the result is %+v", result)
	}
}

func TestThePausesOfBothBuildsAreReadFromTheirLogs(t *testing.T) {
	log := "[2.1s][info][gc] GC(3) Pause Young (Normal) (G1 Evacuation Pause) 261M->9M(300M) 11.5ms\n" +
		"[2.2s][info][gc] GC(4) Concurrent Mark Cycle 950.1ms\n" +
		"[163.3s] GC(2439) Pause Full GC (Collect on allocation) 862.26M->814.18M 139.25ms\n"
	if pauses := parsePauses(log); !slices.Equal(pauses, []float64{11.5, 139.25}) {
		t.Errorf("the pauses are %v", pauses)
	}
}

func TestOnlyASocketThatListensOnThePortBelongsToAMember(t *testing.T) {
	table := "0: 0100007F:094B 00000000:0000 0A 0:0 0:0 0 0 0 11 1\n1: 0100007F:094B 0100007F:9000 01 0:0 0:0 0 0 0 12 1\n2: 0100007F:094C 00000000:0000 0A 0:0 0:0 0 0 0 13 1\n"
	if sockets := listeningSockets(table, []string{"http://127.0.0.1:2379/"}); !slices.Equal(sockets, []string{"socket:[11]"}) {
		t.Errorf("the sockets are %v", sockets)
	}
}

func TestFailedOperationsAreNoResultExceptInEtcdsCompareAndSwapLoops(t *testing.T) {
	for _, c := range [][3]string{{"stm", "etcd", ""}, {"stm", "Kvorum", "fails"}, {"put1", "etcd", "fails"}} {
		target := &measure.Target{Session: &measure.Session{Ctx: t.Context()}, Server: measure.Server{Name: c[1]}, Pids: func() []int { return nil }}
		w := workload{name: c[0], load: func(*measure.Target, int) measure.Result { return measure.Result{Failed: 46} }}
		if err := target.Try(func() { w.run(target, 1) }); (err != nil) != (c[2] != "") {
			t.Errorf("%v has the error %v", c, err)
		}
	}
}

// slowAPI takes 7 ms for an update, and ends each watch after one event.
type slowAPI struct {
	typed.ConfigMapInterface
	updated chan *core.ConfigMap
}

func (slowAPI) Create(_ context.Context, object *core.ConfigMap, _ meta.CreateOptions) (*core.ConfigMap, error) {
	return object, nil
}

func (slowAPI) List(context.Context, meta.ListOptions) (*core.ConfigMapList, error) {
	return &core.ConfigMapList{}, nil
}

func (a slowAPI) Update(_ context.Context, object *core.ConfigMap, _ meta.UpdateOptions) (*core.ConfigMap, error) {
	time.Sleep(7 * time.Millisecond)
	a.updated <- object
	return object, nil
}

func (a slowAPI) Watch(context.Context, meta.ListOptions) (watch.Interface, error) {
	watcher := watch.NewFakeWithChanSize(1, false)
	watcher.Modify(<-a.updated)
	watcher.Stop()
	return watcher, nil
}

func TestAWatchThatTheAPIServerEndsGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		target := &measure.Target{Session: &measure.Session{Ctx: t.Context(), Trial: true}}
		err := target.Try(func() { configMaps(target, slowAPI{updated: make(chan *core.ConfigMap)}) })
		if rows := target.Results.Rows; err != nil || rows[1].Values[""][0] != 7 || rows[2].Values[""][0] != 7 {
			t.Errorf("the error is %v, and the results are\n%s", err, target.Results.Table())
		}
	})
}
