{{- include "kvorum.defaults" . -}}
# Cluster-scoped permissions. Nodes show where members run, and PVs whether the node of a local volume is gone.
# StorageClasses show whether a class exists and can clone volumes. The operator also manages its own CRDs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "{{ include "kvorum.name" . }}-{{ .Release.Namespace }}-cluster"
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
rules:
- apiGroups: [""]
  resources: [nodes]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [persistentvolumes]
  verbs: [get, list, watch]
- apiGroups: [storage.k8s.io]
  resources: [storageclasses, volumeattributesclasses, csidrivers]
  verbs: [get]
{{- if eq (include "kvorum.updatesCrds" .) "true" }}
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: [kvorumclusters.kvorum.io, kvorummembers.kvorum.io, kvorumoperations.kvorum.io, kvorumbackups.kvorum.io, kvorumbackupschedules.kvorum.io, kvorumusers.kvorum.io]
  verbs: [get, list, watch, create, patch]
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: "{{ include "kvorum.name" . }}-{{ .Release.Namespace }}-cluster"
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: "{{ include "kvorum.name" . }}-{{ .Release.Namespace }}-cluster"
subjects:
- kind: ServiceAccount
  name: {{ include "kvorum.serviceAccount" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
{{- if .Values.watchNamespaces }}
{{- range .Values.watchNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "kvorum.name" $ | quote }}
  namespace: {{ . | quote }}
  labels:
    {{- include "kvorum.labels" $ | nindent 4 }}
rules:
{{ include "kvorum.rules" $ }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "kvorum.name" $ | quote }}
  namespace: {{ . | quote }}
  labels:
    {{- include "kvorum.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "kvorum.name" $ | quote }}
subjects:
- kind: ServiceAccount
  name: {{ include "kvorum.serviceAccount" $ | quote }}
  namespace: {{ $.Release.Namespace | quote }}
{{- end }}
{{- else }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "{{ include "kvorum.name" . }}-{{ .Release.Namespace }}"
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
rules:
{{ include "kvorum.rules" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: "{{ include "kvorum.name" . }}-{{ .Release.Namespace }}"
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: "{{ include "kvorum.name" . }}-{{ .Release.Namespace }}"
subjects:
- kind: ServiceAccount
  name: {{ include "kvorum.serviceAccount" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
{{- end }}
---
# The Lease for leader election.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "{{ include "kvorum.name" . }}-lease"
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, create, update, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "{{ include "kvorum.name" . }}-lease"
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "{{ include "kvorum.name" . }}-lease"
subjects:
- kind: ServiceAccount
  name: {{ include "kvorum.serviceAccount" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
