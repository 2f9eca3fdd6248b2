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
    egress:
    - ports:
      - port: 2380
        protocol: "TCP"
      - port: 2379
        protocol: "TCP"
      to:
      - podSelector:
          matchExpressions:
          - key: "kvorum.io/member"
            operator: "Exists"
          matchLabels:
            kvorum.io/cluster: "kv"
    - ports:
      - port: 53
        protocol: "UDP"
      - port: 53
        protocol: "TCP"
      - port: 5353
        protocol: "UDP"
      - port: 5353
        protocol: "TCP"
      - port: 9000
        protocol: "TCP"
      - port: 443
        protocol: "TCP"
    - ports:
      - port: 443
        protocol: "TCP"
    - ports:
      - port: 80
        protocol: "TCP"
      to:
      - ipBlock:
          cidr: "169.254.170.23/32"
      - ipBlock:
          cidr: "fd00:ec2::23/128"
    - ports:
      - port: 80
        protocol: "TCP"
      - port: 8080
        protocol: "TCP"
      to:
      - ipBlock:
          cidr: "169.254.169.254/32"
    - ports:
      - port: 987
        protocol: "TCP"
      - port: 988
        protocol: "TCP"
      to:
      - ipBlock:
          cidr: "169.254.169.252/32"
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
            - "web"
        podSelector:
          matchExpressions:
          - key: "kvorum.io/inject"
            operator: "Exists"
      - ipBlock:
          cidr: "203.0.113.0/24"
      ports:
      - port: 2379
        protocol: "TCP"
    - from:
      - namespaceSelector:
          matchLabels:
            team: "monitoring"
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: "kvorum-system"
        podSelector:
          matchLabels:
            app.kubernetes.io/name: "kvorum-operator"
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
    - "Egress"
- apiVersion: "networking.k8s.io/v1"
  kind: "NetworkPolicy"
  metadata:
    labels:
      app.kubernetes.io/instance: "kv"
      app.kubernetes.io/managed-by: "kvorum-operator"
      app.kubernetes.io/name: "kvorum"
      kvorum.io/cluster: "kv"
    name: "kv-jobs"
    namespace: "shop"
  spec:
    egress:
    - ports:
      - port: 2379
        protocol: "TCP"
      to:
      - podSelector:
          matchExpressions:
          - key: "kvorum.io/member"
            operator: "Exists"
          matchLabels:
            kvorum.io/cluster: "kv"
    - ports:
      - port: 53
        protocol: "UDP"
      - port: 53
        protocol: "TCP"
      - port: 5353
        protocol: "UDP"
      - port: 5353
        protocol: "TCP"
      - port: 9000
        protocol: "TCP"
      - port: 443
        protocol: "TCP"
    - ports:
      - port: 443
        protocol: "TCP"
    - ports:
      - port: 80
        protocol: "TCP"
      to:
      - ipBlock:
          cidr: "169.254.170.23/32"
      - ipBlock:
          cidr: "fd00:ec2::23/128"
    - ports:
      - port: 80
        protocol: "TCP"
      - port: 8080
        protocol: "TCP"
      to:
      - ipBlock:
          cidr: "169.254.169.254/32"
    - ports:
      - port: 987
        protocol: "TCP"
      - port: 988
        protocol: "TCP"
      to:
      - ipBlock:
          cidr: "169.254.169.252/32"
    podSelector:
      matchExpressions:
      - key: "kvorum.io/backup-job"
        operator: "Exists"
      matchLabels:
        app.kubernetes.io/instance: "kv"
    policyTypes:
    - "Egress"
