package space

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kvorum.io/e2e/harness/local"
)

func (r *rig) storeFiles(m *local.Member, pattern string) []string {
	r.Helper()
	files, err := filepath.Glob(filepath.Join(m.Dir, "member/store", pattern))
	if err != nil || len(files) == 0 {
		r.Fatalf("no file matches %s: %v", pattern, err)
	}
	return files
}

func (r *rig) deleteFromStore(m *local.Member, pattern string) {
	r.Helper()
	for _, file := range r.storeFiles(m, pattern) {
		r.must(os.Remove(file), "delete")
	}
}

func (r *rig) awaitLogged(m *local.Member, text string, times int) {
	r.Helper()
	r.await(m.Name+" logs: "+text, func() bool {
		if !m.Running() {
			r.Fatalf("%s has exited: %s", m.Name, m.Tail())
		}
		log, err := os.ReadFile(m.LogTo)
		return err == nil && strings.Count(string(log), text) >= times
	})
}

func TestAMemberRepairsItselfOnAVolumeThatCannotHoldTwoDatabases(t *testing.T) {
	r, _, _, damaged := startLedByFirst(t, 128)
	r.mustWrite(megabytes, 66)
	r.awaitSameData(damaged)
	repairedAfterDeleting := func(pattern, databasesFetched string) {
		r.must(damaged.Stop(startLimit), "stop")
		r.deleteFromStore(damaged, pattern)
		r.must(r.cluster.Start(damaged), "restart")
		r.awaitRecovery(damaged)
		r.mustContain(r.page(damaged, "/metrics"), `kvorum_repairs_total{part="database"} `+databasesFetched+"\n")
	}
	repairedAfterDeleting("*.side", "0")
	repairedAfterDeleting("*.side*", "1")
	r.mustHaveNoAlarm()
}

func TestAMemberKeepsItsDamagedDatabaseIfAnotherWouldNotFitInItsPlace(t *testing.T) {
	r, _, _, damaged := startLedByFirst(t, 128)
	r.mustWrite(megabytes, 10)
	r.awaitSameData(damaged)
	r.must(damaged.Stop(startLimit), "stop")
	r.mustWrite(megabytes, 40)
	r.deleteFromStore(damaged, "MANIFEST*")
	segments := r.storeFiles(damaged, "*.seg")
	foreign := r.occupyOn(damaged, 4*mib)
	r.must(r.cluster.Start(damaged), "restart")
	r.awaitLogged(damaged, "the repair of damaged data is waiting", 1)
	if kept := r.storeFiles(damaged, "*.seg"); len(kept) != len(segments) {
		t.Fatalf("%d of %d segments are left", len(kept), len(segments))
	}
	r.must(os.Remove(foreign), "free the volume")
	r.awaitRecovery(damaged)
}

// loseActiveSegment writes a key, and calls lose with the active segment that holds it.
// It writes again if a checkpoint has sealed and renamed that file before lose reaches it.
func (r *rig) loseActiveSegment(m *local.Member, lose func(file string) error) {
	r.await("an active segment that holds a write is lost", func() bool {
		r.mustWrite(load{prefix: "unsealed/", valueBytes: 100, perTxn: 1, clients: 1}, 1)
		r.awaitSameData(m)
		return slices.ContainsFunc(r.storeFiles(m, "active-*"), func(file string) bool {
			content, err := os.ReadFile(file)
			return err == nil && strings.Contains(string(content), "unsealed/") && lose(file) == nil
		})
	})
}

func TestARunningMemberSurvivesTheLossOfTheFilesThatItIsWriting(t *testing.T) {
	r, _, _, damaged := startLedByFirst(t, 256)
	deleteActive := func(holder string) error {
		files := r.storeFiles(damaged, "active-*")
		if err := os.Remove(holder); err != nil {
			return err
		}
		for _, file := range files {
			if err := os.Remove(file); !os.IsNotExist(err) {
				r.must(err, "delete")
			}
		}
		return nil
	}
	loseDirectory := func(holder string) error { return os.Rename(filepath.Dir(holder), damaged.Dir+".lost") }
	for i, lose := range []func(string) error{deleteActive, deleteActive, loseDirectory} {
		r.loseActiveSegment(damaged, lose)
		r.mustWrite(load{prefix: "medium/", valueBytes: 100_000, perTxn: 5, clients: 1}, 100)
		r.awaitLogged(damaged, "ready to serve client requests", i+2)
		r.awaitRecovery(damaged)
	}
	r.mustHaveNoAlarm()
}
