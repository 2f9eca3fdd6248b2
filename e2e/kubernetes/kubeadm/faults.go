package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/suite"
)

// undisturbed does something to the store, after which the application must have all its objects and the same containers.
func (p *plane) undisturbed(act func() error) func() error {
	return func() error {
		before, err := p.app.containers()
		if err != nil {
			return err
		}
		p.app.felt()
		if err := suite.InOrder(act, p.app.served, p.app.complete); err != nil {
			return err
		}
		felt := p.app.felt()
		after, err := p.app.containers()
		if err != nil {
			return err
		}
		if !maps.Equal(before, after) {
			return fmt.Errorf("the containers were %v and are %v", before, after)
		}
		note("%d writes, %d failed, none for %v at most; %d containers untouched", felt.written, felt.failed, felt.gap.Round(time.Millisecond), len(after))
		return nil
	}
}

// without stops a node's member, and lets the kubelet restart it only after the API server has served without it.
func (p *plane) without(n node, signal string) error {
	return suite.InOrder(
		func() error {
			return p.on(n, `pid=$(pgrep -f -- --data-dir=/var/lib/etcd)
				kill -`+signal+` $pid
				mv /`+manifest+` /etc/kubernetes/away.yaml
				while pgrep -f -- --data-dir=/var/lib/etcd; do sleep 0.1; done`)
		},
		p.app.served,
		func() error { return p.on(n, "mv /etc/kubernetes/away.yaml /"+manifest) },
		p.membersReady)
}

func (p *plane) killLeader() error {
	for _, n := range nodes {
		leads := false
		err := p.ask(n, func(ctx context.Context, c *clientv3.Client) error {
			status, err := c.Status(ctx, n.client())
			leads = err == nil && status.Leader == status.Header.MemberId
			return err
		})
		if err != nil {
			return err
		}
		if leads {
			return p.without(n, "KILL")
		}
	}
	return errors.New("no member leads")
}

func (p *plane) roll() error {
	for _, n := range nodes {
		if err := p.without(n, "TERM"); err != nil {
			return err
		}
	}
	return nil
}
