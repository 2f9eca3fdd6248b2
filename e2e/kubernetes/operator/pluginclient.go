package main

import (
	"fmt"
	"regexp"
	"strings"

	"kvorum.io/e2e/harness/suite"
)

// servesThePlugin runs clients through the port forwards of kubectl kvorum, which finds the credentials by itself.
func (d deployed) servesThePlugin() error {
	prints := func(want, command string, args ...string) func() error {
		return func() error {
			out, err := d.plugin(append([]string{"-n", d.namespace, command, d.name}, args...)...)
			if err != nil || !strings.Contains(out, want) {
				return fmt.Errorf("kubectl kvorum %s %.80q printed %.400q instead of %.80q: %v", command, args, out, want, err)
			}
			return nil
		}
	}
	// The value needs many frames of the port forward.
	value := strings.Repeat("0123456789", 12_000)
	return suite.InOrder(
		prints("OK", "put", "plugin/a", value),
		prints(value, "get", "plugin/", "--prefix"),
		prints("1", "etcdctl", "del", "plugin/a"),
		func() error {
			out, err := d.plugin("-n", d.namespace, "history", d.name, "plugin/a")
			put := regexp.MustCompile(`(\d+) +\d{4}-\S+ +PUT`).FindStringSubmatch(out)
			if put == nil {
				return fmt.Errorf("kubectl kvorum history shows no put with a time in %q: %v", out, err)
			}
			return prints("kubectl kvorum -n "+d.namespace+" undo "+d.name, "undo", "plugin/a", "--rev", put[1], "--apply")()
		},
		prints(value, "etcdctl", "get", "plugin/a"))
}
