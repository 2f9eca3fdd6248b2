{{- if .Values.prometheusRule.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "kvorum.name" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.labelsWith" (list . .Values.prometheusRule.labels) | nindent 4 }}
spec:
  groups:
  - name: {{ include "kvorum.name" . | quote }}
    rules:
    - alert: KvorumClusterNeedsAttention
      expr: kvorum_operator_cluster_condition{condition="OperatorAttention"} == 1
      for: 1m
      labels:
        severity: warning
      annotations:
        summary: {{ `Cluster {{ $labels.namespace }}/{{ $labels.cluster }} needs manual intervention. See its OperatorAttention condition.` | quote }}
    - alert: KvorumClusterQuorumLost
      expr: kvorum_operator_cluster_condition{condition="QuorumAvailable"} == 0 and on (namespace, cluster) kvorum_operator_cluster_phase{phase="QuorumLost"} == 1
      for: 1m
      labels:
        severity: critical
      annotations:
        summary: {{ `Cluster {{ $labels.namespace }}/{{ $labels.cluster }} has lost its quorum and cannot accept writes. See its QuorumAvailable condition.` | quote }}
    - alert: KvorumClusterUnobservable
      expr: kvorum_operator_cluster_condition{condition="QuorumAvailable"} == -1
      for: 5m
      labels:
        severity: critical
      annotations:
        summary: {{ `The operator cannot tell whether cluster {{ $labels.namespace }}/{{ $labels.cluster }} has a quorum, and cannot repair it. See its QuorumAvailable condition.` | quote }}
    - alert: KvorumClusterDataInconsistent
      expr: kvorum_operator_cluster_condition{condition="DataConsistent"} == 0
      labels:
        severity: critical
      annotations:
        summary: {{ `The members of cluster {{ $labels.namespace }}/{{ $labels.cluster }} have different data. See its DataConsistent condition.` | quote }}
    - alert: KvorumClusterVolumeLoss
      expr: kvorum_operator_cluster_condition{condition="VolumesIntact"} == 0
      labels:
        severity: critical
      annotations:
        summary: {{ `A volume of cluster {{ $labels.namespace }}/{{ $labels.cluster }} is being deleted or is gone. Do not delete its pods. See its VolumesIntact condition.` | quote }}
    - alert: KvorumClusterDataDamaged
      expr: kvorum_operator_cluster_condition{condition="DataIntact"} == 0
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: {{ `A member of cluster {{ $labels.namespace }}/{{ $labels.cluster }} cannot repair its data, or needs repairs repeatedly. See the DataIntact condition.` | quote }}
    - alert: KvorumClusterDegraded
      expr: kvorum_operator_cluster_condition{condition="Degraded"} == 1
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: {{ `Cluster {{ $labels.namespace }}/{{ $labels.cluster }} is degraded. See its Degraded condition.` | quote }}
    - alert: KvorumStandbyOutOfSync
      expr: kvorum_operator_cluster_condition{condition="StandbyInSync"} == 0
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: {{ `Standby {{ $labels.namespace }}/{{ $labels.cluster }} has no current copy of its source. See its StandbyInSync condition.` | quote }}
    - alert: KvorumWorkloadsNotServed
      expr: kvorum_operator_cluster_condition{condition="WorkloadsServed"} == 0
      for: 10m
      labels:
        severity: warning
      annotations:
        summary: {{ `An application of cluster {{ $labels.namespace }}/{{ $labels.cluster }} has no working agent or no user. See the WorkloadsServed condition.` | quote }}
    - alert: KvorumAgentDutyFailing
      expr: (kvorum_duty_overdue_seconds > 900 or increase(kvorum_duty_failures_total[10m]) > 10) and ignoring (duty) kvorum_agent_upstream_connected
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: {{ `The periodic duty {{ $labels.duty }} of agent {{ $labels.instance }} keeps failing or hangs. See the agent's log.` | quote }}
    - alert: KvorumOperatorPassesFail
      expr: sum by (namespace, cluster) (increase(kvorum_operator_passes_total{result="error"}[15m])) > 10
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: {{ `The operator repeatedly fails to reconcile cluster {{ $labels.namespace }}/{{ $labels.cluster }}. See the operator's log.` | quote }}
    - alert: KvorumOperatorBlocked
      expr: sum by (namespace, cluster) (increase(kvorum_operator_blocked_total[1h])) > 600
      for: 1h
      labels:
        severity: warning
      annotations:
        summary: {{ `A safety check has blocked a change to cluster {{ $labels.namespace }}/{{ $labels.cluster }} for an hour. See its Progressing condition.` | quote }}
{{- end }}
