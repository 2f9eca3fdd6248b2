---
apiVersion: "policy/v1"
kind: "PodDisruptionBudget"
metadata:
  labels:
    app.kubernetes.io/instance: "kv"
    app.kubernetes.io/managed-by: "kvorum-operator"
    app.kubernetes.io/name: "kvorum"
    kvorum.io/cluster: "kv"
  name: "kv"
  namespace: "shop"
spec:
  minAvailable: 3
  selector:
    matchLabels:
      kvorum.io/cluster: "kv"
      kvorum.io/role: "voter"
  unhealthyPodEvictionPolicy: "AlwaysAllow"
