{{- $monitor := .Values.metrics.podMonitor -}}
{{- if and .Values.metrics.enabled $monitor.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{- include "kvorum-store.metadata" (dict "root" . "name" (include "kvorum-store.fullname" .) "namespace" $monitor.namespace "labels" $monitor.additionalLabels) | nindent 2 }}
spec:
  namespaceSelector:
    matchNames: [{{ include "kvorum-store.namespace" . | quote }}]
  selector:
    matchLabels: {{- include "kvorum-store.memberSelector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      {{- range $field, $value := pick $monitor "interval" "scrapeTimeout" "relabelings" }}
      {{- if $value }}
      {{ $field }}: {{- include "kvorum-store.render" (list $ $value) | nindent 8 }}
      {{- end }}
      {{- end }}
{{- end }}
