package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"kvorum.io/e2e/harness/suite"
)

// follow runs the commands below a heading of the page, on these nodes at the same time.
func (p *plane) follow(heading string, some ...node) func() error {
	return func() error {
		script, err := p.page.block(heading)
		if err != nil {
			return err
		}
		failures := make([]error, len(some))
		var all sync.WaitGroup
		for i, n := range some {
			all.Go(func() { failures[i] = p.on(n, script) })
		}
		all.Wait()
		return errors.Join(failures...)
	}
}

// prepare makes Kvorum's manifests, which have to be those that kubeadm writes with the patch.
func (p *plane) prepare() error {
	return suite.InOrder(p.follow("1. Prepare", nodes...), func() error {
		return p.command("diff", p.file(1, "patched.yaml"), p.file(1, "etc/kubernetes/kvorum.yaml"))
	})
}

// move replaces the store. Each new member must have the keys and the history that the old ones had.
func (p *plane) move(start, image string) func() error {
	return func() error {
		restart, err := p.stopAPI()
		if err != nil {
			return err
		}
		before, err := p.content(1, 0)
		if err != nil {
			return err
		}
		err = suite.InOrder(p.follow("3. Take a snapshot", 1), p.follow("4. Stop the members", nodes...), p.follow(start, nodes...), p.membersReady)
		if err != nil {
			return err
		}
		for _, n := range nodes {
			after, err := p.content(n, before.revision)
			if err != nil {
				return err
			}
			if after != before {
				return fmt.Errorf("%s has %+v, and the old store had %+v", n.name(), after, before)
			}
		}
		note("%d keys at revision %d, equal on all members", before.keys, before.revision)
		return suite.InOrder(restart, func() error { return await("the members run "+image, 2*time.Minute, p.running(image)) })
	}
}

type content struct {
	revision int64
	keys     int
	pairs    string // digest of keys, values, revisions and leases
	history  uint32 // HashKV
}

func (p *plane) content(n node, revision int64) (found content, err error) {
	err = p.ask(n, func(ctx context.Context, c *clientv3.Client) error {
		all, err := c.Get(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(revision))
		if err != nil {
			return err
		}
		if revision == 0 {
			revision = all.Header.Revision
		}
		digest := sha256.New()
		for _, kv := range all.Kvs {
			fmt.Fprintf(digest, "%q %x %d %d %d %d\n", kv.Key, kv.Value, kv.CreateRevision, kv.ModRevision, kv.Version, kv.Lease)
		}
		hash, err := c.HashKV(ctx, n.client(), revision)
		if err == nil {
			found = content{revision, len(all.Kvs), fmt.Sprintf("%x", digest.Sum(nil)), hash.Hash}
		}
		return err
	})
	return found, err
}

// running checks that the kubelets find the members ready, by kubeadm's probes.
func (p *plane) running(image string) func() error {
	return func() error {
		ctx, cancel := context.WithTimeout(context.Background(), callLimit)
		defer cancel()
		for _, n := range nodes {
			pod, err := p.api.CoreV1().Pods("kube-system").Get(ctx, "etcd-"+n.name(), meta.GetOptions{})
			if err != nil {
				return err
			}
			if states := pod.Status.ContainerStatuses; len(states) != 1 || !states[0].Ready || strings.TrimPrefix(states[0].Image, "docker.io/") != image {
				return fmt.Errorf("%s: %v", pod.Name, states)
			}
		}
		return nil
	}
}
