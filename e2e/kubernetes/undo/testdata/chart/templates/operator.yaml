apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: "databases.{{ .Release.Name }}.example.com"}
spec:
  group: "{{ .Release.Name }}.example.com"
  scope: Namespaced
  names: {plural: databases, kind: Database}
  versions:
    - {name: v1beta1, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}
    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: operator}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "{{ .Release.Name }}"}
rules: [{apiGroups: ["{{ .Release.Name }}.example.com"], resources: [databases], verbs: [get]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "{{ .Release.Name }}"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "{{ .Release.Name }}"}
subjects: [{kind: ServiceAccount, name: operator, namespace: "{{ .Release.Namespace }}"}]
---
apiVersion: v1
kind: Secret
metadata: {name: password}
stringData: {PASSWORD: "secret-of-version-{{ .Values.version }}"}
---
apiVersion: v1
kind: Service
metadata: {name: operator}
spec: {selector: {app: operator}, ports: [{port: 80}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: operator}
spec:
  selector: {matchLabels: {app: operator}}
  template:
    metadata: {labels: {app: operator}}
    spec:
      serviceAccountName: operator
      terminationGracePeriodSeconds: 1
      containers:
        - {name: main, image: "localhost/busybox:{{ .Values.version }}", command: [serve], envFrom: [{secretRef: {name: password}}]}
---
# The pod cannot answer a review, so the webhook selects a label that nothing has.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: "{{ .Release.Name }}"}
webhooks:
  - name: pods.example.com
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Fail
    objectSelector: {matchLabels: {reviewed: "yes"}}
    rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
    clientConfig: {service: {namespace: "{{ .Release.Namespace }}", name: operator, port: 80}}
---
# This exists only for a moment of the uninstall, so no undo may bring it back.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: "{{ .Release.Name }}-cleanup"
  annotations: {helm.sh/hook: pre-delete, helm.sh/hook-delete-policy: hook-succeeded}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: operator, namespace: "{{ .Release.Namespace }}"}]
