# Three members in three zones. The cluster keeps serving if any one zone fails.
# It needs nodes with the label topology.kubernetes.io/zone, and a StorageClass with volumeBindingMode: WaitForFirstConsumer.
apiVersion: kvorum.io/v1alpha1
kind: KvorumCluster
metadata:
  name: orders
spec:
  version: 0.9.0
  replicas: 3
  storage:
    size: 20Gi
  quotaBytes: 8589934592
  auth:
    enabled: true
  autoCompaction:
    mode: Periodic
    retention: 8h
  resources:
    requests: {cpu: "1", memory: 4Gi}
    limits: {memory: 4Gi}
  spread:
    require: Zone # The third member stays Pending until a third zone has a node.
  leader:
    preferredZones: [eu-1a]
  update:
    maintenanceWindows:
    - schedule: "0 3 * * *"
      durationMinutes: 180
      timeZone: Europe/Berlin
  maintenance:
    onQuotaExceeded: CompactAndDefragment
    defragmentation:
      schedule: "30 3 * * 0"
      timeZone: Europe/Berlin
  monitoring:
    serviceMonitor: true
    prometheusRule: true
    labels: {release: kube-prometheus-stack}
