---
apiVersion: "v1"
data:
  kvorum.yaml: |
    advertise-client-urls: 'https://kv-4.kv-peer.shop.svc:2379'
    data-dir: '/var/lib/kvorum/data'
    initial-advertise-peer-urls: 'https://kv-4.kv-peer.shop.svc:2380'
    initial-cluster: 'kv-0=https://kv-0.kv-peer.shop.svc:2380,kv-4=https://kv-4.kv-peer.shop.svc:2380'
    initial-cluster-state: 'existing'
    initial-cluster-token: 'token-1'
    listen-client-urls: 'https://0.0.0.0:2379'
    listen-metrics-urls: 'http://0.0.0.0:2381'
    listen-peer-urls: 'https://0.0.0.0:2380'
    name: 'kv-4'
    peer-skip-client-san-verification: true
    client-transport-security:
      cert-file: '/etc/kvorum/tls/client/tls.crt'
      key-file: '/etc/kvorum/tls/client/tls.key'
    peer-transport-security:
      cert-file: '/etc/kvorum/tls/peer/tls.crt'
      client-cert-auth: true
      key-file: '/etc/kvorum/tls/peer/tls.key'
      trusted-ca-file: '/etc/kvorum/tls/peer/ca.crt'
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
