//go:build e2e

// Package etcd36 pins the module graph of etcd 3.6: server, tools and black-box suite.
package etcd36

import (
	_ "go.etcd.io/etcd/client/v2"
	_ "go.etcd.io/etcd/etcdctl/v3/ctlv3"
	_ "go.etcd.io/etcd/etcdutl/v3/snapshot"
	_ "go.etcd.io/etcd/tests/v3/framework"
)
