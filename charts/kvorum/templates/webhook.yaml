{{- define "kvorum.injectedNamespaces" -}}
namespaceSelector:
  matchExpressions:
  - key: kubernetes.io/metadata.name
    operator: NotIn
    values: [{{ .Release.Namespace | quote }}]
  {{- with .Values.watchNamespaces }}
  - key: kubernetes.io/metadata.name
    operator: In
    values:
      {{- toYaml . | nindent 6 }}
  {{- end }}
{{- end -}}
{{- include "kvorum.defaults" . -}}
{{- if .Values.injection.enabled }}
# Injects an agent into pods with the label kvorum.io/inject. The operator writes its CA into caBundle.
# Until then, and whenever the operator does not respond, the failurePolicy applies.
# The selectors never match the operator's own pods, members or backup Jobs.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: "{{ include "kvorum.name" . }}-{{ .Release.Namespace }}"
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
  annotations:
    # Otherwise AKS changes the namespaceSelector, and the next upgrade conflicts with that.
    admissions.enforcer/disabled: "true"
webhooks:
- name: inject.kvorum.io
  admissionReviewVersions: [v1]
  clientConfig:
    service:
      name: {{ include "kvorum.name" . | quote }}
      namespace: {{ .Release.Namespace | quote }}
      path: /inject
      port: 443
  failurePolicy: {{ .Values.injection.failurePolicy }}
  matchPolicy: Equivalent
  reinvocationPolicy: IfNeeded
  sideEffects: NoneOnDryRun
  timeoutSeconds: 5
  rules:
  - apiGroups: [""]
    apiVersions: [v1]
    operations: [CREATE]
    resources: [pods]
    scope: Namespaced
  objectSelector:
    matchExpressions:
    - key: kvorum.io/inject
      operator: Exists
  {{- include "kvorum.injectedNamespaces" . | nindent 2 }}
# Checks a changed pod template before its controller stops a pod for it. It changes no object.
- name: workloads.kvorum.io
  admissionReviewVersions: [v1]
  clientConfig:
    service:
      name: {{ include "kvorum.name" . | quote }}
      namespace: {{ .Release.Namespace | quote }}
      path: /workloads
      port: 443
  failurePolicy: Ignore
  matchPolicy: Equivalent
  sideEffects: NoneOnDryRun
  timeoutSeconds: 5
  rules:
  - apiGroups: [apps]
    apiVersions: [v1]
    operations: [CREATE, UPDATE]
    resources: [deployments, statefulsets, daemonsets]
    scope: Namespaced
  - apiGroups: [batch]
    apiVersions: [v1]
    operations: [CREATE, UPDATE]
    resources: [cronjobs]
    scope: Namespaced
  matchConditions:
  - name: asks-for-an-agent
    expression: "'kvorum.io/inject' in object.spec.?jobTemplate.spec.orValue(object.spec).?template.metadata.labels.orValue({})"
  - name: spec-has-changed
    expression: oldObject == null || object.spec != oldObject.spec
  {{- include "kvorum.injectedNamespaces" . | nindent 2 }}
---
# Lets the operator write the caBundle of this webhook configuration only.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "{{ include "kvorum.name" . }}-{{ .Release.Namespace }}-webhook"
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
rules:
- apiGroups: [admissionregistration.k8s.io]
  resources: [mutatingwebhookconfigurations]
  resourceNames: ["{{ include "kvorum.name" . }}-{{ .Release.Namespace }}"]
  verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: "{{ include "kvorum.name" . }}-{{ .Release.Namespace }}-webhook"
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: "{{ include "kvorum.name" . }}-{{ .Release.Namespace }}-webhook"
subjects:
- kind: ServiceAccount
  name: {{ include "kvorum.serviceAccount" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
---
# The Secret with the webhook's certificate. The operator's pods show whether a drain waits for a replica that no node takes.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "{{ include "kvorum.name" . }}-webhook"
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
rules:
- apiGroups: [""]
  resources: [secrets]
  verbs: [create]
- apiGroups: [""]
  resources: [secrets]
  resourceNames: ["{{ include "kvorum.name" . }}-webhook"]
  verbs: [get, patch]
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "{{ include "kvorum.name" . }}-webhook"
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "{{ include "kvorum.name" . }}-webhook"
subjects:
- kind: ServiceAccount
  name: {{ include "kvorum.serviceAccount" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
{{- end }}
