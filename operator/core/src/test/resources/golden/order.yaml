---
apiVersion: "cert-manager.io/v1"
kind: "Certificate"
metadata:
  labels:
    app.kubernetes.io/instance: "kv"
    app.kubernetes.io/managed-by: "kvorum-operator"
    app.kubernetes.io/name: "kvorum"
    kvorum.io/cluster: "kv"
    kvorum.io/member: "kv-4"
  name: "kv-4-client-tls"
  namespace: "shop"
spec:
  commonName: "kv-4"
  dnsNames:
  - "*.kv-peer"
  - "*.kv-peer.shop"
  - "*.kv-peer.shop.svc"
  - "*.kv-peer.shop.svc.cluster.local"
  - "kv-4"
  - "kv-4.kv-peer"
  - "kv-4.kv-peer.shop"
  - "kv-4.kv-peer.shop.svc"
  - "kv-4.kv-peer.shop.svc.cluster.local"
  - "kv-client"
  - "kv-client.shop"
  - "kv-client.shop.svc"
  - "kv-client.shop.svc.cluster.local"
  - "kv-external"
  - "kv-external.shop"
  - "kv-external.shop.svc"
  - "kv-external.shop.svc.cluster.local"
  - "kv-peer"
  - "kv-peer.shop"
  - "kv-peer.shop.svc"
  - "kv-peer.shop.svc.cluster.local"
  - "localhost"
  ipAddresses:
  - "127.0.0.1"
  - "::1"
  issuerRef:
    group: "cert-manager.io"
    kind: "ClusterIssuer"
    name: "ca"
  privateKey:
    algorithm: "ECDSA"
    encoding: "PKCS8"
    rotationPolicy: "Always"
    size: 256
  secretName: "kv-4-client-tls-issued"
  secretTemplate:
    labels:
      app.kubernetes.io/instance: "kv"
      app.kubernetes.io/managed-by: "kvorum-operator"
      app.kubernetes.io/name: "kvorum"
      kvorum.io/cluster: "kv"
      kvorum.io/member: "kv-4"
  usages:
  - "digital signature"
  - "server auth"
  - "client auth"
