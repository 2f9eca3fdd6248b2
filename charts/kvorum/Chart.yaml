apiVersion: v2
name: kvorum
description: The Kubernetes operator for Kvorum, a strongly consistent key-value store that implements the etcd v3 API
type: application
version: 0.9.0
appVersion: 0.9.0
kubeVersion: ">=1.30.0-0"
keywords: [etcd, kvorum, operator, raft]
