package mixed

import (
	"os"
	"testing"
	"time"
)

// Compose and the chart kvorum-store start their members with the state "new", at every start.
func TestAnEmptiedMajorityFoundsNoSecondCluster(t *testing.T) {
	c := servingCluster(t)
	survivor, emptied := c.Members[0], c.Members[1:]
	etcdctl(t, survivor, "put", "key", "value")
	c.StopAll()
	// Members with data need only a majority.
	serve(t, c, *server, emptied...)

	for _, m := range emptied {
		wipe(t, m)
		must(t, os.Truncate(m.LogTo, 0))
	}
	start(t, c, *server, emptied...)
	for _, m := range emptied {
		awaitLogged(t, m, "now serving peer/client/metrics")
	}
	// Several election timeouts pass.
	if emptied[0].AwaitHealthy(8*time.Second) == nil {
		t.Fatal("the emptied members have founded a cluster")
	}
	for _, m := range emptied {
		awaitLogged(t, m, `"waiting-for":["`+survivor.Name+`"]`)
	}

	start(t, c, *server, survivor)
	for _, m := range emptied {
		awaitFailure(t, m, bootstrapped)
	}
	must(t, survivor.AwaitServing(limit))
	if got := etcdctl(t, survivor, "get", "key", "--consistency=s"); got != "key\nvalue\n" {
		t.Fatalf("the survivor has %q", got)
	}
}
