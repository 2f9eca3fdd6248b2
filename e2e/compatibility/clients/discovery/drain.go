package main

import (
	"fmt"
	"os/exec"
	"strings"
	"time"

	"go.etcd.io/etcd/client/v3/naming/endpoints"
)

// drained drains, reweights and restores a backend with `kvorum services`. Every client must drop it and find it again,
// and etcd's endpoints manager must not take any other key for an instance.
func (w *world) drained(program string, b *backend, others []*backend, drainFlags ...string) error {
	_, name, _ := strings.Cut(service, "/")
	change := func(verb string, more ...string) error {
		arguments := append([]string{"services", verb, name, b.name, "--endpoints=" + strings.Join(w.cluster.Endpoints(), ",")}, more...)
		if out, err := exec.Command(program, arguments...).CombinedOutput(); err != nil {
			return fmt.Errorf("services %s: %w: %s", verb, err, out)
		}
		return nil
	}
	manager, err := endpoints.NewManager(w.store, service)
	if err != nil {
		return err
	}
	if err := change("weight", "7"); err != nil {
		return err
	}
	if err := change("drain", drainFlags...); err != nil {
		return err
	}
	if listed, err := manager.List(w.store.Ctx()); err != nil || len(listed) != len(others) {
		return fmt.Errorf("%s is drained, but the manager lists %v, %v", b.name, listed, err)
	}
	if err := w.balanced(10*time.Second, others, []*backend{b}); err != nil {
		return fmt.Errorf("%s is drained: %w", b.name, err)
	}
	if err := change("restore"); err != nil {
		return err
	}
	listed, err := manager.List(w.store.Ctx())
	if metadata, _ := listed[b.key()].Metadata.(map[string]any); err != nil || len(listed) != len(others)+1 || metadata["weight"] != "7" {
		return fmt.Errorf("%s is restored with weight 7, but the manager lists %v, %v", b.name, listed, err)
	}
	if err := w.balanced(15*time.Second, append([]*backend{b}, others...), nil); err != nil {
		return fmt.Errorf("%s is restored: %w", b.name, err)
	}
	if err := change("weight", "reset"); err != nil {
		return err
	}
	if err := w.none(b.name + " was drained and restored"); err != nil {
		return err
	}
	w.say("%s was drained and restored, no call has failed", b.name)
	return nil
}
