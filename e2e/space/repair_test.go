package space

import (
	"os"
	"path/filepath"
	"testing"
)

func TestAMemberRepairsItselfOnAVolumeThatCannotHoldTwoDatabases(t *testing.T) {
	r, _, _, damaged := startLedByFirst(t, 128)
	r.mustWrite(megabytes, 66)
	r.awaitSameData(damaged)
	repairedAfterDeleting := func(pattern, databasesFetched string) {
		r.must(damaged.Stop(startLimit), "stop")
		files, err := filepath.Glob(filepath.Join(damaged.Dir, "member/store", pattern))
		if err != nil || len(files) == 0 {
			t.Fatalf("no file matches %s: %v", pattern, err)
		}
		for _, file := range files {
			r.must(os.Remove(file), "delete")
		}
		r.must(r.cluster.Start(damaged), "restart")
		r.awaitRecovery(damaged)
		r.mustContain(r.page(damaged, "/metrics"), `kvorum_repairs_total{part="database"} `+databasesFetched+"\n")
	}
	repairedAfterDeleting("*.side", "0")
	repairedAfterDeleting("*.side*", "1")
	r.mustHaveNoAlarm()
}
