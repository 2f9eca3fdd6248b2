---
- apiVersion: "networking.k8s.io/v1"
  kind: "NetworkPolicy"
  metadata:
    labels:
      app.kubernetes.io/instance: "kv"
      app.kubernetes.io/managed-by: "kvorum-operator"
      app.kubernetes.io/name: "kvorum"
      kvorum.io/cluster: "kv"
    name: "kv-members"
    namespace: "shop"
  spec:
    ingress:
    - from:
      - podSelector:
          matchExpressions:
          - key: "kvorum.io/member"
            operator: "Exists"
          matchLabels:
            kvorum.io/cluster: "kv"
      ports:
      - port: 2380
        protocol: "TCP"
      - port: 2379
        protocol: "TCP"
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: "kvorum-system"
        podSelector:
          matchLabels:
            app.kubernetes.io/name: "kvorum-operator"
      - podSelector:
          matchExpressions:
          - key: "kvorum.io/backup-job"
            operator: "Exists"
          matchLabels:
            app.kubernetes.io/instance: "kv"
      - namespaceSelector:
          matchExpressions:
          - key: "kubernetes.io/metadata.name"
            operator: "In"
            values:
            - "shop"
        podSelector:
          matchExpressions:
          - key: "kvorum.io/inject"
            operator: "Exists"
      - podSelector: {}
      ports:
      - port: 2379
        protocol: "TCP"
    - from:
      - namespaceSelector: {}
      ports:
      - port: 2381
        protocol: "TCP"
    podSelector:
      matchExpressions:
      - key: "kvorum.io/member"
        operator: "Exists"
      matchLabels:
        kvorum.io/cluster: "kv"
    policyTypes:
    - "Ingress"
