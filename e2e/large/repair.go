//go:build linux

package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/local"
)

// repair flips one bit of one value on a running follower, and reads that value there until it is right again.
func repair(r *run) error {
	leader, err := r.cluster.Leader(local.StartLimit)
	if err != nil {
		return err
	}
	damaged := r.cluster.Members[1]
	if damaged == leader {
		damaged = r.cluster.Members[2]
	}
	client, err := r.cluster.Client(damaged)
	if err != nil {
		return err
	}
	defer client.Close()
	// This read waits until the follower has applied the load.
	if err := r.checkValues(client, 1); err != nil {
		return err
	}
	object := r.objects / 3
	segment, offset, err := findValue(damaged, object)
	if err != nil {
		return err
	}
	before, err := bytesMoved(damaged)
	if err != nil {
		return err
	}
	if err := overwrite(segment, offset, value(object)[0]^1); err != nil {
		return err
	}
	if err := r.underProbe("repair of one record", func() error {
		return r.await(func() (bool, error) {
			response, err := client.Get(r.ctx, key(object), clientv3.WithSerializable())
			if err == nil && (len(response.Kvs) != 1 || string(response.Kvs[0].Value) != value(object)) {
				return false, fmt.Errorf("%s is missing or has another value", key(object))
			}
			alarms, failed := r.client.AlarmList(r.ctx)
			if failed == nil && len(alarms.Alarms) > 0 {
				failed = fmt.Errorf("the damage has raised the alarm %s", alarms.Alarms[0].Alarm)
			}
			if !damaged.Running() {
				failed = fmt.Errorf("the damaged member has exited: %s", damaged.Tail())
			}
			repairs, _ := metric(damaged, `kvorum_repairs_total{part="segment"}`)
			return err == nil && repairs > 0, errors.Join(failed, r.ctx.Err())
		})
	}); err != nil {
		return err
	}
	after, err := bytesMoved(damaged)
	if err != nil {
		return err
	}
	r.note("  fetched, by the member's metric, kB", (after.fetched-before.fetched)/1e3)
	r.note("  all loopback traffic of the machine, kB", (after.network-before.network)/1e3)
	r.note("  written to disk by the member, kB", (after.written-before.written)/1e3)
	if _, _, err := findValue(damaged, object); err != nil {
		return fmt.Errorf("after the repair: %w", err)
	}
	return r.checkValues(client, 1000)
}

// findValue returns the sealed segment that holds an object's value, and the value's offset.
func findValue(m *local.Member, object int) (string, int64, error) {
	segments, _ := filepath.Glob(filepath.Join(m.Dir, "member", "store", "*-*.seg"))
	for _, segment := range segments {
		side, _ := os.ReadFile(strings.TrimSuffix(segment, ".seg") + ".side")
		if !bytes.Contains(side, []byte(key(object))) {
			continue
		}
		content, _ := os.ReadFile(segment)
		if offset := bytes.Index(content, []byte(value(object))); offset >= 0 {
			return segment, int64(offset), nil
		}
	}
	return "", 0, fmt.Errorf("no sealed segment of %s holds the value of %s", m.Name, key(object))
}

func overwrite(path string, offset int64, content byte) error {
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = file.WriteAt([]byte{content}, offset)
	return errors.Join(err, file.Sync(), file.Close())
}

type byteCounts struct{ fetched, network, written float64 }

// bytesMoved asks the kernel too. Its counts include the puts and reads of this benchmark, so they are upper bounds.
func bytesMoved(m *local.Member) (counts byteCounts, err error) {
	counts.fetched, _ = metric(m, "kvorum_repair_fetched_bytes_total")
	devices, err := os.ReadFile("/proc/net/dev")
	if err == nil {
		counts.network, err = numberAfter(devices, " lo:")
	}
	process, failed := os.ReadFile(fmt.Sprintf("/proc/%d/io", m.Pid()))
	if failed == nil {
		counts.written, failed = numberAfter(process, "\nwrite_bytes:")
	}
	return counts, errors.Join(err, failed)
}

func metric(m *local.Member, name string) (float64, error) {
	response, err := http.Get(m.Client + "/metrics")
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err
	}
	return numberAfter(text, "\n"+name+" ")
}

func numberAfter(text []byte, label string) (float64, error) {
	_, rest, _ := bytes.Cut(text, []byte(label))
	for field := range bytes.FieldsSeq(rest) {
		return strconv.ParseFloat(string(field), 64)
	}
	return 0, fmt.Errorf("there is no number after %q", label)
}
