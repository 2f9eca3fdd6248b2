package main

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
)

const (
	reportedLines = 20  // of each log
	reportedWidth = 400 // characters of each line
)

// report prints enough to explain a failure from the output alone: objects, statuses, warnings, and the end of each pod's log.
func (k *kube) report() {
	var text strings.Builder
	section := func(title, body string, err error) {
		fmt.Fprintf(&text, "--- %s\n%s\n", title, strings.TrimSpace(body))
		if err != nil {
			fmt.Fprintln(&text, err)
		}
	}
	objects, err := k.ctl("get", "pods,jobs,pvc", "-A", "-o", "wide")
	section("pods, Jobs and PVCs", objects, err)
	for _, resource := range []string{"kvc", "kvo", "kvb", "kvbs"} {
		items, _ := k.list(resource, "-A") // The CRDs may not be installed yet.
		for _, o := range items {
			status, err := json.Marshal(withoutNoise(o.at("status")))
			section(fmt.Sprintf("status of %s %s/%s", o.text("kind"), o.text("metadata", "namespace"), o.name()), string(status), err)
		}
	}
	events, err := k.ctl("get", "events", "-A", "--field-selector", "type=Warning", "--sort-by=.lastTimestamp")
	section("last warnings", lastLines(events), err)
	pods, _ := k.list("pods", "-A") // The first section has shown the error.
	for _, p := range pods {
		namespace := p.text("metadata", "namespace")
		current, previous, restarted := strings.Cut(k.logs(namespace, p.name()), beforeRestart)
		section("log of "+namespace+"/"+p.name(), lastLines(current), nil)
		if restarted {
			section("log of "+namespace+"/"+p.name()+" before its last restart", lastLines(previous), nil)
		}
	}
	fmt.Print(text.String())
}

// fail reports a failed scenario, and keeps complete logs and objects in K8S_BIN/failed.
func (k *kube) fail(name string, err error) {
	fmt.Printf("=== %s: FAILED: %v\n", name, err)
	k.report()
	dir := filepath.Join(k.bin, "failed", name)
	k.dump(dir)
	fmt.Printf("--- complete logs and objects are in %s\n", dir)
}

// withoutNoise removes the fields that make a status long and seldom explain a failure.
func withoutNoise(status any) any {
	if fields, ok := status.(map[string]any); ok {
		delete(fields, "certificates")
		for _, condition := range object(fields).objects("conditions") {
			delete(condition, "lastTransitionTime")
			delete(condition, "observedGeneration")
		}
	}
	return status
}

func lastLines(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	lines = lines[max(0, len(lines)-reportedLines):]
	for i, line := range lines {
		lines[i] = line[:min(len(line), reportedWidth)]
	}
	return strings.Join(lines, "\n")
}
