---
apiVersion: "v1"
data:
  KVORUM_AUTH_ROOT_PASSWORD_FILE: "/etc/kvorum/root/password"
  kvorum.yaml: |
    advertise-client-urls: 'https://kv-4.kv-peer.shop.svc:2379'
    auto-compaction-mode: 'revision'
    auto-compaction-retention: 1000
    data-dir: '/var/lib/kvorum/data'
    election-timeout: 2000
    heartbeat-interval: 200
    initial-advertise-peer-urls: 'https://kv-4.kv-peer.shop.svc:2380'
    initial-cluster: 'kv-0=https://kv-0.kv-peer.shop.svc:2380,kv-4=https://kv-4.kv-peer.shop.svc:2380'
    initial-cluster-state: 'existing'
    initial-cluster-token: 'token-1'
    listen-client-urls: 'https://0.0.0.0:2379'
    listen-metrics-urls: 'http://0.0.0.0:2381'
    listen-peer-urls: 'https://0.0.0.0:2380'
    log-level: 'debug'
    name: 'kv-4'
    peer-skip-client-san-verification: true
    quota-backend-bytes: 4294967296
    snapshot-count: 5000
    client-transport-security:
      cert-file: '/etc/kvorum/tls/client/tls.crt'
      client-cert-auth: true
      key-file: '/etc/kvorum/tls/client/tls.key'
      trusted-ca-file: '/etc/kvorum/tls/client/ca.crt'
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
