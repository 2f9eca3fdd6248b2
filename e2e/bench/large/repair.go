//go:build linux

package large

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

// repair flips one bit of one value on a running follower, and reads that value there until it is right again.
func repair(r *run) {
	const name = "Repair of one record"
	damaged, object := r.Follower(), r.objects/3
	client := r.Connect(damaged.Client)
	// This read waits until the follower has applied the load.
	r.checkValues(client, 1)
	segment, offset := findValue(damaged, object)
	before := bytesMoved(damaged)
	file := measure.Must(os.OpenFile(segment, os.O_WRONLY, 0))
	measure.Check(errors.Join(suite.ErrorOf(file.WriteAt([]byte{value(object)[0] ^ 1}, offset)), file.Sync(), file.Close()))
	r.underProbe(name, func() {
		measure.Await(r.ctx, func() bool {
			response, err := client.Get(r.ctx, key(object), clientv3.WithSerializable())
			if err == nil {
				measure.Check(checkValue(response, object))
			}
			alarms := measure.Must(r.client.AlarmList(r.ctx)).Alarms
			measure.Require(len(alarms) == 0, "the damage has raised the alarms %v", alarms)
			measure.Require(damaged.Running(), "the damaged member has exited: %s", damaged.Tail())
			return err == nil && metric(damaged, `kvorum_repairs_total{part="segment"}`) > 0
		})
	})
	after := bytesMoved(damaged)
	r.Note(name+": fetched from a peer, kB", (after.fetched-before.fetched)/1e3)
	r.Note(name+": all loopback traffic meanwhile, kB", (after.network-before.network)/1e3)
	r.Note(name+": written to disk by the member, kB", (after.written-before.written)/1e3)
	// The file must hold the right value again.
	findValue(damaged, object)
	r.checkValues(client, 1000)
}

// findValue returns the sealed segment that holds an object's value, and the value's offset.
func findValue(m *local.Member, object int) (segment string, offset int64) {
	for _, path := range measure.Must(filepath.Glob(filepath.Join(m.Dir, "member", "store", "*-*.seg"))) {
		if side, _ := os.ReadFile(strings.TrimSuffix(path, ".seg") + ".side"); bytes.Contains(side, []byte(key(object))) {
			content, _ := os.ReadFile(path)
			if at := bytes.Index(content, []byte(value(object))); at >= 0 {
				return path, int64(at)
			}
		}
	}
	measure.Check(fmt.Errorf("no sealed segment of %s holds the value of %s", m.Name, key(object)))
	return "", 0
}

type byteCounts struct{ fetched, network, written float64 }

// bytesMoved asks the kernel too. Its counts include the puts and reads of this benchmark, so they are upper bounds.
func bytesMoved(m *local.Member) byteCounts {
	return byteCounts{
		fetched: metric(m, "kvorum_repair_fetched_bytes_total"),
		network: measure.NumberAfter(string(measure.Must(os.ReadFile("/proc/net/dev"))), " lo:"),
		written: measure.NumberAfter(string(measure.Must(os.ReadFile(fmt.Sprintf("/proc/%d/io", m.Pid())))), "\nwrite_bytes:"),
	}
}

func metric(m *local.Member, name string) float64 {
	return measure.NumberAfter(measure.Must(local.Get(m.Client+"/metrics", time.Minute)), "\n"+name+" ")
}
