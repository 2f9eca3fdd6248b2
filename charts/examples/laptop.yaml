# One small member for kind, k3s or minikube. Client TLS is disabled, so any client can connect without setup:
#   kubectl port-forward service/demo-client 2379 &
#   etcdctl put hello world
apiVersion: kvorum.io/v1alpha1
kind: KvorumCluster
metadata:
  name: demo
spec:
  version: 0.9.0
  replicas: 1
  storage:
    size: 1Gi
    retention:
      whenDeleted: Delete
  quotaBytes: 536870912 # half of the volume
  autoCompaction:
    retention: 1h
  tls:
    client:
      mode: Disabled
    peer:
      mode: Managed
  resources:
    requests: {cpu: 50m, memory: 256Mi}
    limits: {memory: 512Mi}
