{{- include "kvorum.defaults" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "kvorum.name" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "kvorum.selector" . | nindent 4 }}
  ports:
  - name: http
    port: 8080
    targetPort: http
  {{- if .Values.injection.enabled }}
  - name: webhook
    port: 443
    targetPort: webhook
  {{- end }}
  {{- if .Values.console.enabled }}
  - name: console
    port: {{ .Values.console.port }}
    targetPort: console
  {{- end }}
{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "kvorum.name" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.labelsWith" (list . .Values.serviceMonitor.labels) | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "kvorum.selector" . | nindent 6 }}
  endpoints:
  - port: http
    path: /q/metrics
    # The labels namespace and cluster identify the Kvorum cluster, not the operator's pod.
    honorLabels: true
{{- end }}
