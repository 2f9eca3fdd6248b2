{{- with .Values.serviceAccount -}}
{{- if .create -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "kvorum-store.metadata" (dict "root" $ "name" (include "kvorum-store.serviceAccount" $) "labels" .labels "annotations" .annotations) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
{{- end }}
