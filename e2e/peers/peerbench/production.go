package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"math/rand"
	"path/filepath"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// The workloads of this file have the key and value sizes of Kubernetes' objects.
const (
	connectionsMax = 10
	listPrefix     = "/registry/list/"
	listKeys       = 500
	objectBytes    = 2 << 10
)

// clientTLS reads the files of a cluster that e2e/cluster started with TLS=dir.
func clientTLS(dir string) (*tls.Config, error) {
	return transport.TLSInfo{
		CertFile:      filepath.Join(dir, "server.crt"),
		KeyFile:       filepath.Join(dir, "server.key.insecure"),
		TrustedCAFile: filepath.Join(dir, "ca.crt"),
	}.ClientConfig()
}

// objectKey returns a key of 64 bytes.
func objectKey(prefix string, i int) string {
	return fmt.Sprintf("%s%0*d", prefix, 64-len(prefix), i)
}

func randomValue(size int) string {
	value := make([]byte, size)
	rand.New(rand.NewSource(1)).Read(value)
	return string(value)
}

// requests sends total requests from clients goroutines, whose connections are spread over all members.
// A single client uses each member for an equal share, so the result does not depend on which member leads.
func requests(total, clients int, send func(c *clientv3.Client, i int) error) func(*env) ([]Line, error) {
	return func(e *env) ([]Line, error) {
		members := len(e.endpoints)
		count := max(min(clients, connectionsMax)/members, 1) * members
		connections, done, err := dialAll(e, count)
		if err != nil {
			return nil, err
		}
		defer done()
		for _, c := range connections {
			if _, err := c.Get(context.Background(), listPrefix); err != nil {
				return nil, err
			}
		}
		n := e.n(total)
		return []Line{parallel(n, clients, func(worker, i int) error {
			if clients == 1 {
				return send(connections[i*count/n], i)
			}
			return send(connections[worker%count], i)
		})}, nil
	}
}

func puts(total, clients, size, keys int) func(*env) ([]Line, error) {
	value, prefix := randomValue(size), fmt.Sprintf("/registry/%d/", size)
	return requests(total, clients, func(c *clientv3.Client, i int) error {
		_, err := c.Put(context.Background(), objectKey(prefix, i*7919%keys), value)
		return err
	})
}

func prepList(e *env) error {
	c, err := e.dial(e.endpoints)
	if err != nil {
		return err
	}
	defer c.Close()
	stored, err := c.Get(context.Background(), listPrefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		return err
	}
	value := randomValue(objectBytes)
	for i := int(stored.Count); i < listKeys && err == nil; i++ {
		_, err = c.Put(context.Background(), objectKey(listPrefix, i), value)
	}
	return err
}

func expectKeys(c *clientv3.Client, want int, key string, options ...clientv3.OpOption) error {
	response, err := c.Get(context.Background(), key, options...)
	if err == nil && len(response.Kvs) != want {
		return fmt.Errorf("got %d keys for %s, not %d", len(response.Kvs), key, want)
	}
	return err
}

func getObject(c *clientv3.Client, i int) error {
	return expectKeys(c, 1, objectKey(listPrefix, i%listKeys))
}

func listObjects(c *clientv3.Client, _ int) error {
	return expectKeys(c, listKeys, listPrefix, clientv3.WithPrefix())
}

// newConnections makes a full TLS handshake for each read, as a short-lived client does.
func newConnections(e *env) ([]Line, error) {
	return []Line{parallel(e.n(600), 8, func(_, i int) error {
		c, err := e.dial([]string{e.endpoints[i%len(e.endpoints)]})
		if err != nil {
			return err
		}
		defer c.Close()
		return getObject(c, i)
	})}, nil
}
