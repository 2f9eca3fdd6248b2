package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/suite"
)

// chain is a scheduled backup with its continuous deltas.
type chain struct {
	deployed
	full     string
	delta    string // It has lost its KvorumBackup.
	revision int64  // The delta ends here.
}

// createShop creates a cluster like shop in its own namespace.
func (d deployed) createShop(more string) error {
	if err := d.apply(shopPlace(d.namespace, strings.Repeat("5a", 32), "") + "---" + shopCluster(d.namespace, d.name, d.name, more)); err != nil {
		return err
	}
	return d.ready(5 * time.Minute)
}

func backupChains(w *world) error {
	c := &chain{deployed: deployed{w, "chains", "shop"}}
	return suite.InOrder(
		func() error { return c.createShop("") },
		func() (err error) { c.full, err = c.nextRun(""); return err },
		c.recordADelta,
		c.restoreTheDelta,
		c.checkpoint,
		c.closeAndPrune,
		func() error { return w.tool("kubectl", "delete", "namespace", c.namespace, "--wait=false") })
}

// nextRun resumes the schedule for one backup, and returns its name.
func (c *chain) nextRun(after string) (name string, err error) {
	const spec = "clusterRef: shop, schedule: '* * * * *', immediate: true, retention: {keepLast: 2}, suspend: "
	err = suite.InOrder(
		func() error { return c.fill("after-"+after, 3) },
		func() error { return c.schedule("minutes", spec+"false") },
		func() error {
			return await("the schedule starts a backup", 3*time.Minute, func() error {
				runs, err := c.runs("minutes")
				if err != nil || len(runs) == 0 || runs[len(runs)-1].name() <= after {
					return fmt.Errorf("it has %d runs: %v", len(runs), err)
				}
				name = runs[len(runs)-1].name()
				return nil
			})
		},
		func() error { return c.schedule("minutes", spec+"true") },
		func() error {
			b, err := c.backupPhase(name, 4*time.Minute, "Completed")
			if status, reason := b.condition("Contiguous"); status == "False" {
				return fmt.Errorf("there is a hole before %s: %s", name, reason)
			}
			return err
		})
	return name, err
}

func (c *chain) recordADelta() error {
	if err := c.patch(`{"backup": {"delta": {"enabled": true, "interval": "10s"}}}`); err != nil {
		return err
	}
	err := suite.Poll("a delta gives up its KvorumBackup", 8*time.Minute, 5*time.Second, func() error {
		if err := c.fill(strconv.FormatInt(time.Now().Unix(), 10), 1); err != nil {
			return err
		}
		full, err := c.kube.get("-n", c.namespace, "kvb", c.full)
		if err != nil {
			return err
		}
		var moment, suffix string
		index := full.text("metadata", "annotations", "kvorum.io/delta-index")
		if _, err := fmt.Sscanf(index, "%12s-%8s:%d", &moment, &suffix, &c.revision); err != nil {
			return fmt.Errorf("the index is %q: %w", index, err)
		}
		c.delta = c.name + "-delta-" + moment
		if _, err := c.kube.get("-n", c.namespace, "kvb", c.delta); err == nil {
			return fmt.Errorf("%s still exists", c.delta)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return c.patch(`{"backup": {"delta": {"interval": "1h"}}}`)
}

func (c *chain) restoreTheDelta() error {
	var want []string
	err := c.open(func(ctx context.Context, client *clientv3.Client, _ []string) error {
		then, err := client.Get(ctx, "\x00", clientv3.WithFromKey(), clientv3.WithRev(c.revision))
		if err == nil {
			for _, kv := range then.Kvs {
				want = append(want, string(kv.Key)+"="+string(kv.Value))
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	restored := deployed{c.world, c.namespace, "copy"}
	if err := restored.createShop("bootstrap: {recovery: {backupRef: " + c.delta + "}}"); err != nil {
		return err
	}
	got, err := restored.content()
	if err != nil || !slices.Equal(got, want) {
		return fmt.Errorf("%s gave %d keys instead of %d: %v", c.delta, len(got), len(want), err)
	}
	note("%s has no object, and restores the %d keys of revision %d", c.delta, len(got), c.revision)
	return c.tool("kubectl", "-n", c.namespace, "delete", "kvc", restored.name, "--wait=false")
}

// checkpoint restarts the member, so that the next chain starts after the end of this one.
func (c *chain) checkpoint() error {
	return suite.InOrder(
		func() error { return c.fill("in no delta", 3) },
		func() error { return c.tool("kubectl", "-n", c.namespace, "delete", "pod", c.name+"-0") },
		func() error {
			return c.tool("kubectl", "-n", c.namespace, "wait", "pod", c.name+"-0", "--for=create", "--timeout=2m")
		},
		func() error {
			return c.tool("kubectl", "-n", c.namespace, "wait", "pod", c.name+"-0", "--for=condition=Ready", "--timeout=3m")
		},
		func() error { return c.ready(3 * time.Minute) })
}

func (c *chain) closeAndPrune() error {
	second, err := c.nextRun(c.full)
	if err != nil {
		return err
	}
	before, err := c.manifests()
	closes := func(name string) bool { return strings.Contains(name, "Z-run-0000") }
	if err != nil || !slices.ContainsFunc(before, closes) {
		return fmt.Errorf("no delta among %v closes the chain: %v", before, err)
	}
	if _, err := c.nextRun(second); err != nil {
		return err
	}
	pruned := func(name string) bool { return slices.Contains(before, name) && !strings.HasPrefix(name, second) }
	return await("only the two newer full backups are left", 5*time.Minute, func() error {
		left, err := c.manifests()
		if err != nil || len(left) != 2 || slices.ContainsFunc(left, pruned) {
			return fmt.Errorf("the repository has %v: %v", left, err)
		}
		if objects, err := c.list("-n", c.namespace, "kvb"); err != nil || len(objects) != 2 {
			return fmt.Errorf("there are %d KvorumBackups: %v", len(objects), err)
		}
		note("a closed chain of %d backups was pruned", len(before)-1)
		return nil
	})
}

func (c *chain) manifests() (names []string, err error) {
	dir, err := c.volume(backupClaim)
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(filepath.Join(dir, c.name, "backups"))
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names, err
}
