apiVersion: v2
name: etcd
description: Runs etcd with the names, labels and volume layout of Bitnami's chart, for the scenario store-chart-move
version: 0.1.0
