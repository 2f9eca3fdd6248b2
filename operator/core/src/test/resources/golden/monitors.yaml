---
- apiVersion: "monitoring.coreos.com/v1"
  kind: "ServiceMonitor"
  metadata:
    annotations:
      kvorum.io/labels-from-spec: "release"
    labels:
      app.kubernetes.io/instance: "kv"
      app.kubernetes.io/managed-by: "kvorum-operator"
      app.kubernetes.io/name: "kvorum"
      kvorum.io/cluster: "kv"
      release: "stack"
    name: "kv"
    namespace: "shop"
  spec:
    endpoints:
    - interval: "15s"
      path: "/metrics"
      port: "metrics"
    namespaceSelector:
      matchNames:
      - "shop"
    selector:
      matchLabels:
        kvorum.io/cluster: "kv"
        kvorum.io/service: "metrics"
- apiVersion: "monitoring.coreos.com/v1"
  kind: "PrometheusRule"
  metadata:
    annotations:
      kvorum.io/labels-from-spec: "release"
    labels:
      app.kubernetes.io/instance: "kv"
      app.kubernetes.io/managed-by: "kvorum-operator"
      app.kubernetes.io/name: "kvorum"
      kvorum.io/cluster: "kv"
      release: "stack"
    name: "kv"
    namespace: "shop"
  spec:
    groups:
    - name: "kvorum-kv"
      rules:
      - alert: "KvorumMembersDown"
        annotations:
          summary: "A member of kv does not respond."
        expr: "(count(etcd_server_is_learner{namespace=\"shop\",service=\"kv-metrics\"\
          } == 0) or vector(0)) < 3"
        for: "5m"
        labels:
          severity: "warning"
      - alert: "KvorumInsufficientMembers"
        annotations:
          summary: "kv has lost its quorum and cannot accept writes."
        expr: "(count(etcd_server_is_learner{namespace=\"shop\",service=\"kv-metrics\"\
          } == 0) or vector(0)) < 2"
        for: "1m"
        labels:
          severity: "critical"
      - alert: "KvorumNoLeader"
        annotations:
          summary: "A member of kv has no leader."
        expr: "etcd_server_has_leader{namespace=\"shop\",service=\"kv-metrics\"} ==\
          \ 0"
        for: "1m"
        labels:
          severity: "critical"
      - alert: "KvorumManyLeaderChanges"
        annotations:
          summary: "The leader of kv changes often."
        expr: "increase(etcd_server_leader_changes_seen_total{namespace=\"shop\",service=\"\
          kv-metrics\"}[15m]) >= 4"
        for: "5m"
        labels:
          severity: "warning"
      - alert: "KvorumDatabaseNearlyFull"
        annotations:
          summary: "The database of kv has nearly reached its quota."
        expr: "etcd_mvcc_db_total_size_in_bytes{namespace=\"shop\",service=\"kv-metrics\"\
          } / etcd_server_quota_backend_bytes{namespace=\"shop\",service=\"kv-metrics\"\
          } > 0.9"
        for: "10m"
        labels:
          severity: "critical"
      - alert: "KvorumHistoryNotCompacted"
        annotations:
          summary: "Nothing has compacted kv for a day, and it will reach its quota\
            \ within two weeks. Set or shorten spec.autoCompaction."
        expr: "predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes{namespace=\"\
          shop\",service=\"kv-metrics\"}[1d], 14 * 86400) > etcd_server_quota_backend_bytes{namespace=\"\
          shop\",service=\"kv-metrics\"} and changes(etcd_debugging_mvcc_compact_revision{namespace=\"\
          shop\",service=\"kv-metrics\"}[1d]) == 0"
        for: "12h"
        labels:
          severity: "warning"
      - alert: "KvorumSlowLog"
        annotations:
          summary: "An fsync of the Raft log (WAL) of kv takes more than half a second."
        expr: "histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{namespace=\"\
          shop\",service=\"kv-metrics\"}[5m])) > 0.5"
        for: "10m"
        labels:
          severity: "warning"
      - alert: "KvorumMemberOutOfSpace"
        annotations:
          summary: "A member of kv has stopped replicating, because its volume is\
            \ full."
        expr: "kvorum_space_exhausted{namespace=\"shop\",service=\"kv-metrics\"} ==\
          \ 1"
        for: "1m"
        labels:
          severity: "critical"
      - alert: "KvorumClockOffset"
        annotations:
          summary: "The clocks of two members of kv differ."
        expr: "abs(kvorum_peer_clock_offset_seconds{namespace=\"shop\",service=\"\
          kv-metrics\"}) > 1"
        for: "5m"
        labels:
          severity: "warning"
      - alert: "KvorumDutyFailing"
        annotations:
          summary: "A periodic duty of a member of kv keeps failing or hangs."
        expr: "kvorum_duty_overdue_seconds{namespace=\"shop\",service=\"kv-metrics\"\
          } > 900 or increase(kvorum_duty_failures_total{namespace=\"shop\",service=\"\
          kv-metrics\"}[10m]) > 10"
        for: "15m"
        labels:
          severity: "warning"
      - alert: "KvorumRepairsRepeat"
        annotations:
          summary: "A member of kv has had damaged data more than once in 7 days,\
            \ so its disk is probably failing."
        expr: "kvorum_repair_incidents{namespace=\"shop\",service=\"kv-metrics\"}\
          \ > 1"
        for: "0m"
        labels:
          severity: "warning"
      - alert: "KvorumRepairStuck"
        annotations:
          summary: "A member of kv cannot repair its damaged data. Run kvorum status\
            \ to see why."
        expr: "kvorum_unrepaired_files{namespace=\"shop\",service=\"kv-metrics\"}\
          \ > 0"
        for: "5m"
        labels:
          severity: "critical"
