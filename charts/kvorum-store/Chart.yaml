apiVersion: v2
name: kvorum-store
description: A Kvorum cluster of a fixed size without the operator, which can replace Bitnami's etcd chart
type: application
version: 0.9.0
appVersion: 0.9.0
kubeVersion: ">=1.30.0-0"
keywords: [etcd, kvorum, raft]
