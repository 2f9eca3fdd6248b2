{{- if .Values.aggregatedRoles }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "{{ include "kvorum.name" . }}-{{ .Release.Namespace }}-edit"
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
- apiGroups: [kvorum.io]
  resources: [kvorumclusters, kvorumoperations, kvorumbackups, kvorumbackupschedules, kvorumusers]
  verbs: [create, update, patch, delete, deletecollection]
- apiGroups: [kvorum.io]
  resources: [kvorumclusters/scale]
  verbs: [get, update, patch]
- apiGroups: [kvorum.io]
  resources: [kvorummembers]
  verbs: [delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "{{ include "kvorum.name" . }}-{{ .Release.Namespace }}-view"
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
- apiGroups: [kvorum.io]
  resources: [kvorumclusters, kvorummembers, kvorumoperations, kvorumbackups, kvorumbackupschedules, kvorumusers]
  verbs: [get, list, watch]
{{- end }}
