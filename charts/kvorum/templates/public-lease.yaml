{{- include "kvorum.defaults" . -}}
{{- if .Values.publicLease }}
# kubectl kvorum status reads the Lease to tell whether an operator runs. It holds only a pod's name and times.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "{{ include "kvorum.name" . }}-lease-reader"
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [kvorum-operator]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "{{ include "kvorum.name" . }}-lease-reader"
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "{{ include "kvorum.name" . }}-lease-reader"
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: Group
  name: system:authenticated
{{- end }}
