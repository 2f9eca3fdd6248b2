package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"

	"kvorum.io/e2e/harness/suite"
)

// These are field numbers of DescribeResponse in admin.proto.
const (
	supportedLevelField = 6
	activeLevelField    = 7
)

// featureLevels are the highest level that a member understands, and the level of its cluster.
type featureLevels struct{ supported, active uint64 }

// featureLevels asks any member. Go has no generated code for the Admin service, so the response arrives as unknown fields.
func (d deployed) featureLevels() (levels featureLevels, err error) {
	var response emptypb.Empty
	err = d.open(func(ctx context.Context, c *clientv3.Client, _ []string) error {
		return c.ActiveConnection().Invoke(ctx, "/kvorum.v1.Admin/Describe", new(emptypb.Empty), &response)
	})
	if err != nil {
		return levels, err
	}
	for fields := response.ProtoReflect().GetUnknown(); len(fields) > 0; {
		number, _, length := protowire.ConsumeField(fields)
		if length < 0 {
			return levels, protowire.ParseError(length)
		}
		switch value := fields[protowire.SizeTag(number):]; number {
		case supportedLevelField:
			levels.supported, _ = protowire.ConsumeVarint(value)
		case activeLevelField:
			levels.active, _ = protowire.ConsumeVarint(value)
		}
		fields = fields[length:]
	}
	return levels, nil
}

// hasLevels waits until a member reports these levels.
func (d deployed) hasLevels(want featureLevels) error {
	return await("the feature levels", 30*time.Second, func() error {
		now, err := d.featureLevels()
		if err == nil && now != want {
			err = fmt.Errorf("they are %+v instead of %+v", now, want)
		}
		return err
	})
}

// conditionSays waits until a condition has a status, and a message with all these texts.
func (d deployed) conditionSays(kind, status string, texts ...string) error {
	return await(fmt.Sprintf("%s is %s and says %q", kind, status, texts), time.Minute, func() error {
		o, err := d.get()
		if err != nil {
			return err
		}
		for _, c := range o.objects("status", "conditions") {
			if c.text("type") != kind {
				continue
			}
			for _, text := range texts {
				if c.text("status") != status || !strings.Contains(c.text("message"), text) {
					return fmt.Errorf("it is %v", c)
				}
			}
			return nil
		}
		return errNotFound
	})
}

// canReturnTo waits until the status names the version and the level, and compares the level with the store's.
func (d deployed) canReturnTo(version string, level uint64) error {
	if err := d.conditionSays("RollbackPossible", "True", "can return to version "+version, fmt.Sprintf("feature level %d,", level)); err != nil {
		return err
	}
	levels, err := d.featureLevels()
	if err == nil && levels.active != level {
		err = fmt.Errorf("the store has feature level %d, but the status says %d", levels.active, level)
	}
	return err
}

// featureLevel takes back an upgrade to a version with a higher level. After the user has asked for that level, the operator refuses the same rollback.
func featureLevel(w *world) error {
	d, err := w.usersCluster("levels", "")
	if err != nil {
		return err
	}
	old, err := d.featureLevels()
	if err != nil {
		return err
	}
	next := old.supported + 1
	change := func(spec string, want featureLevels) func() error {
		return timed("the spec has "+spec, func() error {
			return suite.InOrder(
				func() error { return d.patch(spec) },
				func() error { return d.ready(3 * time.Minute) },
				func() error { return d.hasLevels(want) })
		})
	}
	back := `{"version": "` + oldVersion + `"}`
	var before map[string]string
	return suite.InOrder(
		change(`{"version": "`+newVersion+`"}`, featureLevels{supported: next, active: 2}),
		func() error { return d.canReturnTo(oldVersion, 2) },
		change(back, featureLevels{supported: old.supported, active: 2}),
		change(fmt.Sprintf(`{"version": "%s", "config": {"feature-level": "%d"}}`, newVersion, next), featureLevels{supported: next, active: next}),
		func() error { return d.conditionSays("RollbackPossible", "False", "needs version "+newVersion) },
		func() (err error) { before, err = d.uids(); return err },
		func() error { return d.patch(back) },
		func() error { return d.conditionSays("Stalled", "True", fmt.Sprintf("feature level %d,", next)) },
		func() error { return d.conditionSays("SpecAccepted", "False", fmt.Sprintf("feature level %d,", next)) },
		func() error { return d.conditionSays("Ready", "False", "the members serve, but the spec is rejected") },
		func() error { return d.hasLevels(featureLevels{supported: next, active: next}) },
		func() error { return d.unchanged(before) },
		func() error { return w.tool("kubectl", "delete", "namespace", d.namespace, "--wait=false") })
}
