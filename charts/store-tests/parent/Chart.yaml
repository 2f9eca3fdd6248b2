apiVersion: v2
name: parent
description: A parent of kvorum-store whose values describe the objects in the cluster
version: 1.0.0
dependencies: [{name: kvorum-store, version: "*", alias: etcd}]
