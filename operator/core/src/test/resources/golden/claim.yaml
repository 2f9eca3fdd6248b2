---
apiVersion: "v1"
kind: "PersistentVolumeClaim"
metadata:
  annotations:
    kvorum.io/storage-class: ""
  labels:
    app.kubernetes.io/managed-by: "kvorum-operator"
    app.kubernetes.io/name: "kvorum"
    kvorum.io/cluster: "kv"
    kvorum.io/member: "kv-4"
  name: "data-kv-4-11111111"
  namespace: "shop"
spec:
  accessModes:
  - "ReadWriteOnce"
  resources:
    requests:
      storage: "8Gi"
