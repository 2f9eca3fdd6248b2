---
apiVersion: "v1"
kind: "PersistentVolumeClaim"
metadata:
  labels:
    app.kubernetes.io/managed-by: "kvorum-operator"
    app.kubernetes.io/name: "kvorum"
    kvorum.io/cluster: "kv"
    kvorum.io/former-member-id: "ab12"
  name: "data-kv-4-11111111-before-recovery"
  namespace: "shop"
spec:
  accessModes:
  - "ReadWriteOnce"
  dataSource:
    kind: "PersistentVolumeClaim"
    name: "data-kv-4-11111111"
  resources:
    requests:
      storage: "8Gi"
