package space

import (
	"fmt"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// writeStableKeys leaves one dead put in an old segment.
func (r *rig) writeStableKeys() {
	_, err := r.write(load{prefix: "stable/", valueBytes: 1_000, perTxn: 100, clients: 1}, 2_000)
	r.must(err, "write the stable keys")
	r.killAndRestart()
	_, err = r.client.Put(r.ctx, "stable/000000000", "changed")
	r.must(err, "overwrite a stable key")
}

// churn creates and deletes keys, compacts, and returns dbSize divided by dbSizeInUse.
func (r *rig) churn(round int) float64 {
	events := load{prefix: fmt.Sprintf("event/%d/%060d", round, 0), valueBytes: 100, perTxn: 100, clients: 2}
	_, err := r.write(events, 5_000)
	r.must(err, "write")
	_, err = r.client.Delete(r.ctx, "event/", clientv3.WithPrefix())
	r.must(err, "delete")
	_, err = r.client.Put(r.ctx, "round", fmt.Sprint(round))
	r.must(err, "put")
	r.must(r.compact(), "compact")
	status, err := r.client.Status(r.ctx, r.cluster.Members[0].Client)
	r.must(err, "status")
	return float64(status.DbSize) / float64(status.DbSizeInUse)
}

func TestKeysThatComeAndGoBesideStableOnesLeaveAtMost30Percent(t *testing.T) {
	r := start(t, 1, 1024)
	r.writeStableKeys()
	for round := range 8 {
		if ratio := r.churn(round); ratio > 1.3 {
			t.Fatalf("after round %d, dbSize is %.2f times dbSizeInUse", round, ratio)
		}
	}
	r.killAndRestart()
	if stable, events := r.count("stable/"), r.count("event/"); stable != 2_000 || events != 0 {
		t.Fatalf("a restart finds %d stable keys and %d events", stable, events)
	}
}
