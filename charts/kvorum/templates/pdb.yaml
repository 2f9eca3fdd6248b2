{{- if and .Values.injection.enabled (gt (int .Values.replicas) 1) }}
# Keeps the webhook available during a drain. If no node takes the evicted replica, as on a cluster
# of one node, the other reports after a minute that it is not ready, and the drain can finish.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "kvorum.name" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "kvorum.selector" . | nindent 6 }}
{{- end }}
