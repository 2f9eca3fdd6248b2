package main

import (
	"context"
	"fmt"
	"path"
	"regexp"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/suite"
)

// undoFromBucket brings back a Kubernetes namespace whose objects are left only in a bucket and in the WAL.
func undoFromBucket(w *world) error {
	const root, saved, later = "/registry/namespaces/web", "/registry/configmaps/web/saved", "/registry/configmaps/web/later"
	m := &mistake{deployed: deployed{w, "undo-bucket", "shop"}}
	b, err := w.startBucket(m.namespace)
	if err != nil {
		return err
	}
	defer w.s3("stop", b.dir)
	cluster := regexp.MustCompile("destination: .*").ReplaceAllString(shopCluster(m.namespace, m.name, m.name, ""), b.destination())
	err = suite.InOrder(
		func() error { return m.apply(shopPlace(m.namespace, strings.Repeat("5a", 32), "")) },
		func() error { return b.grant(m.deployed) },
		func() error { return m.apply(cluster) },
		func() error { return m.ready(5 * time.Minute) },
		m.writeAndCompact(putObject(root, "Namespace", ""), putObject(saved, "ConfigMap", "")),
		func() error { return m.take("first", "type: Full") },
		m.awaitBackup,
		m.writeAndCompact(putObject(later, "ConfigMap", "")),
		func() (err error) { m.keys, err = m.content(); return err },
		m.writeAndCompact(putObject(root, "Namespace", `,"deletionTimestamp":"2026-01-02T12:00:00Z"`),
			clientv3.OpDelete(saved), clientv3.OpDelete(later), clientv3.OpDelete(root)),
		m.prints("undo shop --kubernetes namespace/web", "3 to create"),
		m.holds(nil), m.paste)
	if err != nil {
		return err
	}
	repeat, err := m.printedCommand()
	if err != nil {
		return err
	}
	return suite.InOrder(
		m.holds(m.keys),
		// Once it is compacted, this is the state after an interruption before the last object.
		m.writeAndCompact(clientv3.OpDelete(saved)),
		m.refuses(repeat, "omit it and --apply to preview again"),
		m.prints(regexp.MustCompile(`--base-rev=\d+|--apply`).ReplaceAllString(repeat, ""), "1 to create"),
		m.paste, m.holds(m.keys),
		func() error { return w.tool("kubectl", "delete", "namespace", m.namespace, "--wait=false") })
}

func putObject(key, kind, more string) clientv3.Op {
	return clientv3.OpPut(key, fmt.Sprintf(`{"apiVersion":"v1","kind":%q,"metadata":{"name":%q,"uid":%q%s}}`, kind, path.Base(key), key, more))
}

// writeAndCompact adds two revisions, because a compaction keeps the event of its own revision.
func (m *mistake) writeAndCompact(writes ...clientv3.Op) func() error {
	return func() error {
		return m.open(func(ctx context.Context, c *clientv3.Client, _ []string) error {
			for _, write := range append(writes, clientv3.OpPut("other", "")) {
				if _, err := c.Do(ctx, write); err != nil {
					return err
				}
			}
			last, err := c.Delete(ctx, "other")
			if err != nil {
				return err
			}
			return suite.ErrorOf(c.Compact(ctx, last.Header.Revision))
		})
	}
}
