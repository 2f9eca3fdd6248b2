{{- include "kvorum.defaults" . -}}
{{- if .Values.console.enabled }}
{{- $name := printf "%s-%s-console" (include "kvorum.name" .) .Release.Namespace }}
# The operator authenticates the console's users and checks their permissions.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
rules:
- apiGroups: [authentication.k8s.io]
  resources: [tokenreviews]
  verbs: [create]
- apiGroups: [authorization.k8s.io]
  resources: [subjectaccessreviews]
  verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name | quote }}
subjects:
- kind: ServiceAccount
  name: {{ include "kvorum.serviceAccount" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
{{- if .Values.console.actions }}
---
# The Secret with the key that proves who has requested an operation in the console.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "{{ include "kvorum.name" . }}-console"
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
rules:
- apiGroups: [""]
  resources: [secrets]
  verbs: [create]
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [kvorum-operator-request-key]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "{{ include "kvorum.name" . }}-console"
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "{{ include "kvorum.name" . }}-console"
subjects:
- kind: ServiceAccount
  name: {{ include "kvorum.serviceAccount" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
{{- end }}
---
# Lets a console user see clusters, backups and Events. Bind it in one namespace or in all.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "{{ $name }}-viewer"
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
rules:
- apiGroups: [kvorum.io]
  resources: [kvorumclusters, kvorummembers, kvorumoperations, kvorumbackups, kvorumbackupschedules]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [events]
  verbs: [get, list, watch]
---
# Lets a console user also read a cluster's keys and values.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "{{ $name }}-keys"
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
rules:
- apiGroups: [kvorum.io]
  resources: [kvorumclusters/keys]
  verbs: [get]
---
# Lets a console user log in as one of a cluster's own users, and read what that user may read.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "{{ $name }}-login"
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
rules:
- apiGroups: [kvorum.io]
  resources: [kvorumclusters/login]
  verbs: [create]
---
# Lets a console user who can read keys also change them and disarm alarms, if console.actions is true.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "{{ $name }}-editor"
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
rules:
- apiGroups: [kvorum.io]
  resources: [kvorumclusters/keys]
  verbs: [update]
- apiGroups: [kvorum.io]
  resources: [kvorumclusters/alarms]
  verbs: [delete]
{{- end }}
