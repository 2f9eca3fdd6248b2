package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"
)

// connectDuringBootstrap is a client without a login that reaches the first member as soon as its pod has an address. A quota keeps the second member away.
func connectDuringBootstrap(w *world) error {
	d := deployed{w, "early", "early"}
	quota := `
apiVersion: v1
kind: Namespace
metadata: {name: early}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: one, namespace: early}
spec: {hard: {persistentvolumeclaims: "1"}}
---`
	if err := w.apply(quota + d.manifest(3, "Delete")); err != nil {
		return err
	}
	err := await("the first member has an address", 3*time.Minute, func() error {
		pod, err := w.get("-n", d.namespace, "pod", "early-0")
		if err == nil && pod.text("status", "podIP") == "" {
			err = errors.New("it has none")
		}
		return err
	})
	if err != nil {
		return err
	}
	_, trust, err := d.trust()
	if err != nil {
		return err
	}
	anonymous := access{tls: new(atomic.Pointer[tls.Config])}
	anonymous.tls.Store(trust)
	attempts := 0
	// There is no pause between the attempts, because the gap that matters may be short.
	for end := time.Now().Add(3 * time.Minute); err == nil || !strings.Contains(err.Error(), "user name is empty"); attempts++ {
		if time.Now().After(end) {
			return fmt.Errorf("the first member never responded: %w", err)
		}
		err = addUser(anonymous, "https://early-0.early-peer.early.svc.cluster.local:2379")
		if err == nil || strings.Contains(err.Error(), "already exists") {
			return errors.New("a client without a login has created a user")
		}
	}
	note("the first response, to attempt %d, was a refusal", attempts)
	err = await("root can log in through the Service", 2*time.Minute, func() error {
		_, err := d.client("root", "--endpoints", "https://early-client.early.svc:2379", "put", "key", "value")
		return err
	})
	if err != nil {
		return err
	}
	return w.tool("kubectl", "delete", "namespace", d.namespace, "--wait=false")
}

func addUser(a access, endpoint string) error {
	c, err := a.client(endpoint)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_, err = c.UserAdd(ctx, "early", "password")
	return err
}
