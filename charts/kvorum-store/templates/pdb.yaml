{{- if .Values.pdb.create -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "kvorum-store.metadata" (dict "root" . "name" (include "kvorum-store.fullname" .)) | nindent 2 }}
spec:
  {{- if .Values.pdb.minAvailable }}
  minAvailable: {{ .Values.pdb.minAvailable }}
  {{- else }}
  maxUnavailable: {{ eq (toString .Values.pdb.maxUnavailable) "0" | ternary 0 (.Values.pdb.maxUnavailable | default 1) }}
  {{- end }}
  selector:
    matchLabels: {{- include "kvorum-store.memberSelector" . | nindent 6 }}
{{- end }}
