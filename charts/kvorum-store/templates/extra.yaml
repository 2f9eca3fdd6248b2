{{- range .Values.extraDeploy }}
---
{{ include "kvorum-store.render" (list $ .) }}
{{- end }}
