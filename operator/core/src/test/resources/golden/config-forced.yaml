---
apiVersion: "v1"
data:
  kvorum.yaml: |
    advertise-client-urls: 'http://kv-4.kv-peer.shop.svc:2379'
    data-dir: '/var/lib/kvorum/data'
    force-new-cluster: true
    force-new-cluster-token: 'token-2'
    initial-advertise-peer-urls: 'http://kv-4.kv-peer.shop.svc:2380'
    initial-cluster: 'kv-4=https://kv-4.kv-peer.shop.svc:2380'
    initial-cluster-state: 'new'
    initial-cluster-token: 'token-2'
    listen-client-urls: 'http://0.0.0.0:2379'
    listen-metrics-urls: 'http://0.0.0.0:2381'
    listen-peer-urls: 'http://0.0.0.0:2380'
    name: 'kv-4'
kind: "ConfigMap"
metadata:
  labels:
    app.kubernetes.io/instance: "kv"
    app.kubernetes.io/managed-by: "kvorum-operator"
    app.kubernetes.io/name: "kvorum"
    kvorum.io/cluster: "kv"
    kvorum.io/member: "kv-4"
  name: "kv-4-config"
  namespace: "shop"
