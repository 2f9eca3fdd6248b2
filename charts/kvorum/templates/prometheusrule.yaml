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
        summary: {{ `{{ $labels.namespace }}/{{ $labels.cluster }} waits for somebody: see the condition OperatorAttention.` | quote }}
    - alert: KvorumClusterQuorumLost
      expr: kvorum_operator_cluster_condition{condition="QuorumAvailable"} == 0 and on (namespace, cluster) kvorum_operator_cluster_phase{phase="QuorumLost"} == 1
      for: 1m
      labels:
        severity: critical
      annotations:
        summary: {{ `{{ $labels.namespace }}/{{ $labels.cluster }} has no quorum: nothing can be written.` | quote }}
    - alert: KvorumClusterDataInconsistent
      expr: kvorum_operator_cluster_condition{condition="DataConsistent"} == 0
      labels:
        severity: critical
      annotations:
        summary: {{ `Members of {{ $labels.namespace }}/{{ $labels.cluster }} hold different data.` | quote }}
    - alert: KvorumClusterDegraded
      expr: kvorum_operator_cluster_condition{condition="Degraded"} == 1
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: {{ `{{ $labels.namespace }}/{{ $labels.cluster }} is degraded.` | quote }}
    - alert: KvorumOperatorPassesFail
      expr: sum by (namespace, cluster) (increase(kvorum_operator_passes_total{result="error"}[15m])) > 10
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: {{ `The operator fails again and again at {{ $labels.namespace }}/{{ $labels.cluster }}: see its log.` | quote }}
    - alert: KvorumOperatorBlocked
      expr: sum by (namespace, cluster) (increase(kvorum_operator_blocked_total[1h])) > 600
      for: 1h
      labels:
        severity: warning
      annotations:
        summary: {{ `A guard holds back a change of {{ $labels.namespace }}/{{ $labels.cluster }} for an hour: see the condition Progressing.` | quote }}
{{- end }}
