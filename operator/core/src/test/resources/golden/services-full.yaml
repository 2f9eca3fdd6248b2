---
- apiVersion: "v1"
  kind: "Service"
  metadata:
    annotations:
      a: "b"
      kvorum.io/annotations-from-spec: "a"
      kvorum.io/labels-from-spec: "c"
    labels:
      app.kubernetes.io/instance: "kv"
      app.kubernetes.io/managed-by: "kvorum-operator"
      app.kubernetes.io/name: "kvorum"
      c: "d"
      kvorum.io/cluster: "kv"
    name: "kv-client"
    namespace: "shop"
  spec:
    ports:
    - name: "etcd-client-ssl"
      port: 2379
      protocol: "TCP"
      targetPort: 2379
    selector:
      kvorum.io/cluster: "kv"
      kvorum.io/role: "voter"
      kvorum.io/serving: "true"
    type: "NodePort"
- apiVersion: "v1"
  kind: "Service"
  metadata:
    labels:
      app.kubernetes.io/instance: "kv"
      app.kubernetes.io/managed-by: "kvorum-operator"
      app.kubernetes.io/name: "kvorum"
      kvorum.io/cluster: "kv"
    name: "kv-peer"
    namespace: "shop"
  spec:
    clusterIP: "None"
    ports:
    - name: "etcd-server-ssl"
      port: 2380
      protocol: "TCP"
      targetPort: 2380
    - name: "etcd-client-ssl"
      port: 2379
      protocol: "TCP"
      targetPort: 2379
    publishNotReadyAddresses: true
    selector:
      kvorum.io/cluster: "kv"
- apiVersion: "v1"
  kind: "Service"
  metadata:
    labels:
      app.kubernetes.io/instance: "kv"
      app.kubernetes.io/managed-by: "kvorum-operator"
      app.kubernetes.io/name: "kvorum"
      kvorum.io/cluster: "kv"
      kvorum.io/service: "metrics"
    name: "kv-metrics"
    namespace: "shop"
  spec:
    clusterIP: "None"
    ports:
    - name: "metrics"
      port: 2381
      protocol: "TCP"
      targetPort: 2381
    publishNotReadyAddresses: true
    selector:
      kvorum.io/cluster: "kv"
- apiVersion: "v1"
  kind: "Service"
  metadata:
    labels:
      app.kubernetes.io/instance: "kv"
      app.kubernetes.io/managed-by: "kvorum-operator"
      app.kubernetes.io/name: "kvorum"
      kvorum.io/cluster: "kv"
    name: "kv-external"
    namespace: "shop"
  spec:
    ports:
    - name: "etcd-client-ssl"
      port: 2379
      protocol: "TCP"
      targetPort: 2379
    selector:
      kvorum.io/cluster: "kv"
      kvorum.io/role: "voter"
      kvorum.io/serving: "true"
    type: "LoadBalancer"
