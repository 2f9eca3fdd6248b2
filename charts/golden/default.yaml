---
# Source: kvorum/templates/pdb.yaml
# Keeps the webhook available during a drain. If no node takes the evicted replica, as on a cluster
# of one node, the other reports after a minute that it is not ready, and the drain can finish.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "kvorum-operator"
  namespace: "kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: kvorum-operator
      app.kubernetes.io/instance: "kvorum"
---
# Source: kvorum/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "kvorum-operator"
  namespace: "kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
---
# Source: kvorum/templates/aggregated-roles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "kvorum-operator-kvorum-system-edit"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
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
# Source: kvorum/templates/aggregated-roles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "kvorum-operator-kvorum-system-view"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
- apiGroups: [kvorum.io]
  resources: [kvorumclusters, kvorummembers, kvorumoperations, kvorumbackups, kvorumbackupschedules, kvorumusers]
  verbs: [get, list, watch]
---
# Source: kvorum/templates/rbac.yaml
# Cluster-scoped permissions. Nodes show where members run, and PVs whether the node of a local volume is gone.
# StorageClasses show whether a class exists and can clone volumes. The operator also manages its own CRDs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "kvorum-operator-kvorum-system-cluster"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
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
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: [kvorumclusters.kvorum.io, kvorummembers.kvorum.io, kvorumoperations.kvorum.io, kvorumbackups.kvorum.io, kvorumbackupschedules.kvorum.io, kvorumusers.kvorum.io]
  verbs: [get, list, watch, create, patch]
---
# Source: kvorum/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "kvorum-operator-kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
rules:
- apiGroups: [kvorum.io]
  resources: [kvorumclusters]
  verbs: [get, list, watch, patch, update]
- apiGroups: [kvorum.io]
  resources: [kvorummembers]
  verbs: [get, list, watch, create, patch, update, delete]
- apiGroups: [kvorum.io]
  resources: [kvorumoperations]
  verbs: [get, list, watch, patch, delete]
- apiGroups: [kvorum.io]
  resources: [kvorumbackups]
  verbs: [get, list, watch, create, patch, update, delete]
- apiGroups: [kvorum.io]
  resources: [kvorumbackupschedules]
  verbs: [get, list, watch]
- apiGroups: [kvorum.io]
  resources: [kvorumclusters/status, kvorummembers/status, kvorumoperations/status, kvorumbackups/status, kvorumbackupschedules/status]
  verbs: [get, patch, update]
- apiGroups: [kvorum.io]
  resources: [kvorumclusters/finalizers, kvorummembers/finalizers, kvorumbackups/finalizers, kvorumbackupschedules/finalizers]
  verbs: [update]
- apiGroups: [kvorum.io]
  resources: [kvorumusers]
  verbs: [get, list, watch, patch]
- apiGroups: [kvorum.io]
  resources: [kvorumusers/status, kvorumusers/finalizers]
  verbs: [update]
- apiGroups: [batch]
  resources: [jobs]
  verbs: [get, list, watch, create, delete]
- apiGroups: [""]
  resources: [pods, persistentvolumeclaims]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
- apiGroups: [""]
  resources: [pods/log, namespaces]
  verbs: [get]
- apiGroups: [""]
  resources: [limitranges]
  verbs: [list]
- apiGroups: [""]
  resources: [services]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [apps]
  resources: [deployments, replicasets, statefulsets, daemonsets]
  verbs: [get]
- apiGroups: [apps]
  resources: [replicasets, controllerrevisions]
  verbs: [list]
- apiGroups: [batch]
  resources: [cronjobs]
  verbs: [get]
- apiGroups: [apps]
  resources: [controllerrevisions]
  verbs: [get, create, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create, list]
- apiGroups: [monitoring.coreos.com]
  resources: [servicemonitors, prometheusrules]
  verbs: [get, create, patch, delete]
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [get, create, patch, delete]
- apiGroups: [cert-manager.io]
  resources: [issuers]
  verbs: [get]
---
# Source: kvorum/templates/webhook.yaml
# Lets the operator write the caBundle of this webhook configuration only.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "kvorum-operator-kvorum-system-webhook"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
rules:
- apiGroups: [admissionregistration.k8s.io]
  resources: [mutatingwebhookconfigurations]
  resourceNames: ["kvorum-operator-kvorum-system"]
  verbs: [get, patch]
---
# Source: kvorum/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: "kvorum-operator-kvorum-system-cluster"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: "kvorum-operator-kvorum-system-cluster"
subjects:
- kind: ServiceAccount
  name: "kvorum-operator"
  namespace: "kvorum-system"
---
# Source: kvorum/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: "kvorum-operator-kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: "kvorum-operator-kvorum-system"
subjects:
- kind: ServiceAccount
  name: "kvorum-operator"
  namespace: "kvorum-system"
---
# Source: kvorum/templates/webhook.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: "kvorum-operator-kvorum-system-webhook"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: "kvorum-operator-kvorum-system-webhook"
subjects:
- kind: ServiceAccount
  name: "kvorum-operator"
  namespace: "kvorum-system"
---
# Source: kvorum/templates/public-lease.yaml
# kubectl kvorum status reads the Lease to tell whether an operator runs. It holds only a pod's name and times.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "kvorum-operator-lease-reader"
  namespace: "kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [kvorum-operator]
  verbs: [get]
---
# Source: kvorum/templates/rbac.yaml
# The Lease for leader election.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "kvorum-operator-lease"
  namespace: "kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, create, update, patch]
---
# Source: kvorum/templates/webhook.yaml
# The Secret with the webhook's certificate. The operator's pods show whether a drain waits for a replica that no node takes.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "kvorum-operator-webhook"
  namespace: "kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
rules:
- apiGroups: [""]
  resources: [secrets]
  verbs: [create]
- apiGroups: [""]
  resources: [secrets]
  resourceNames: ["kvorum-operator-webhook"]
  verbs: [get, patch]
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
---
# Source: kvorum/templates/public-lease.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "kvorum-operator-lease-reader"
  namespace: "kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "kvorum-operator-lease-reader"
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: Group
  name: system:authenticated
---
# Source: kvorum/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "kvorum-operator-lease"
  namespace: "kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "kvorum-operator-lease"
subjects:
- kind: ServiceAccount
  name: "kvorum-operator"
  namespace: "kvorum-system"
---
# Source: kvorum/templates/webhook.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "kvorum-operator-webhook"
  namespace: "kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "kvorum-operator-webhook"
subjects:
- kind: ServiceAccount
  name: "kvorum-operator"
  namespace: "kvorum-system"
---
# Source: kvorum/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: "kvorum-operator"
  namespace: "kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
spec:
  selector:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
  ports:
  - name: http
    port: 8080
    targetPort: http
  - name: webhook
    port: 443
    targetPort: webhook
---
# Source: kvorum/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: "kvorum-operator"
  namespace: "kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: kvorum-operator
      app.kubernetes.io/instance: "kvorum"
  template:
    metadata:
      labels:
        app.kubernetes.io/name: kvorum-operator
        app.kubernetes.io/instance: "kvorum"
        app.kubernetes.io/version: "0.9.0"
        app.kubernetes.io/managed-by: Helm
        helm.sh/chart: "kvorum-0.9.0"
    spec:
      serviceAccountName: "kvorum-operator"
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: operator
        image: "kvorum/kvorum-operator:0.9.0"
        imagePullPolicy: IfNotPresent
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: KVORUM_NAMESPACES
          value: ""
        - name: KVORUM_IMAGE_REPOSITORY
          value: "kvorum/kvorum"
        - name: KVORUM_IMAGE_ARCHITECTURE
          value: "amd64"
        - name: KVORUM_ASSIGNED_USERS
          value: "auto"
        - name: KVORUM_UPDATE_KINDS
          value: "true"
        - name: KVORUM_PUBLIC_LEASE
          value: "true"
        - name: KVORUM_CLUSTER_DOMAIN
          value: "cluster.local"
        - name: KVORUM_WEBHOOK_SERVICE
          value: "kvorum-operator"
        - name: KVORUM_WEBHOOK_PORT
          value: "8443"
        - name: KVORUM_WEBHOOK_FAILURE_POLICY
          value: "Ignore"
        - name: KVORUM_REPAIR_AGENTS
          value: "true"
        # The few temporary files need no emptyDir, for which kubectl drain would demand a flag.
        - name: _JAVA_OPTIONS
          value: "-Djava.io.tmpdir=/dev/shm"
        ports:
        - name: http
          containerPort: 8080
        - name: webhook
          containerPort: 8443
        startupProbe:
          httpGet:
            path: /q/health/ready
            port: http
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 600
        livenessProbe:
          httpGet:
            path: /q/health/live
            port: http
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        readinessProbe:
          httpGet:
            path: /q/health/ready
            port: http
          periodSeconds: 5
          timeoutSeconds: 5
        # The webhook keeps responding until the API servers know that this pod has left the Service.
        lifecycle:
          preStop:
            sleep:
              seconds: 5
        resources:
          limits:
            memory: 512Mi
          requests:
            cpu: 200m
            memory: 384Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
      nodeSelector:
        kubernetes.io/arch: amd64
      tolerations:
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/instance: kvorum
              app.kubernetes.io/name: kvorum-operator
          matchLabelKeys:
          - pod-template-hash
          maxSkew: 1
          nodeTaintsPolicy: Honor
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
---
# Source: kvorum/templates/webhook.yaml
# Injects an agent into pods with the label kvorum.io/inject. The operator writes its CA into caBundle.
# Until then, and whenever the operator does not respond, the failurePolicy applies.
# The selectors never match the operator's own pods, members or backup Jobs.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: "kvorum-operator-kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
  annotations:
    # Otherwise AKS changes the namespaceSelector, and the next upgrade conflicts with that.
    admissions.enforcer/disabled: "true"
webhooks:
- name: inject.kvorum.io
  admissionReviewVersions: [v1]
  clientConfig:
    service:
      name: "kvorum-operator"
      namespace: "kvorum-system"
      path: /inject
      port: 443
  failurePolicy: Ignore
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
  namespaceSelector:
    matchExpressions:
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values: ["kvorum-system"]
# Checks a changed pod template before its controller stops a pod for it. It changes no object.
- name: workloads.kvorum.io
  admissionReviewVersions: [v1]
  clientConfig:
    service:
      name: "kvorum-operator"
      namespace: "kvorum-system"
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
  namespaceSelector:
    matchExpressions:
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values: ["kvorum-system"]
---
# Source: kvorum/templates/deletion-protection.yaml
# Refuses to delete a KvorumCluster with spec.deletion.protect, its namespace, its members' PVCs and its CAs.
# The API server evaluates it once for each KvorumCluster in the namespace of the request.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: "kvorum-operator-kvorum-system-deletion-protection"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
spec:
  # With Fail, no namespace could be deleted while the CRD is not installed.
  failurePolicy: Ignore
  paramKind:
    apiVersion: kvorum.io/v1alpha1
    kind: KvorumCluster
  matchConstraints:
    resourceRules:
    - apiGroups: [kvorum.io]
      apiVersions: ["*"]
      operations: [DELETE]
      resources: [kvorumclusters]
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [DELETE]
      resources: [namespaces, persistentvolumeclaims, secrets]
  matchConditions:
  - name: protected
    expression: has(params.spec.deletion) && has(params.spec.deletion.protect) && params.spec.deletion.protect
  - name: not-the-operator
    expression: request.userInfo.username != "system:serviceaccount:kvorum-system:kvorum-operator"
  - name: not-terminating
    expression: "!has(oldObject.metadata.deletionTimestamp)"
  variables:
  - name: cluster
    expression: params.metadata.name
  - name: labels
    expression: "has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}"
  - name: labelled
    expression: "'kvorum.io/cluster' in variables.labels && variables.labels['kvorum.io/cluster'] == variables.cluster"
  - name: advice
    expression: >-
      ' To switch the protection off, run: kubectl patch kvorumcluster ' + variables.cluster + ' -n ' + params.metadata.namespace +
      ' --type=merge -p \'{"metadata":{"uid":"' + params.metadata.uid + '"},"spec":{"deletion":{"protect":false}}}\''
  validations:
  # The parameter comes from a cache, so the object itself has the last word.
  - expression: >-
      request.resource.resource != 'kvorumclusters' || oldObject.metadata.name != variables.cluster ||
      !has(dyn(oldObject).spec.deletion) || !dyn(oldObject).spec.deletion.protect
    reason: Forbidden
    messageExpression: >-
      'KvorumCluster ' + variables.cluster + ' has deletion protection.' + variables.advice
  - expression: request.resource.resource != 'namespaces'
    reason: Forbidden
    messageExpression: >-
      'This namespace holds the KvorumCluster ' + variables.cluster + ', which has deletion protection.' + variables.advice
  - expression: >-
      request.resource.resource != 'persistentvolumeclaims' || !variables.labelled ||
      !('kvorum.io/member' in variables.labels) || 'kvorum.io/former-member-id' in variables.labels
    reason: Forbidden
    messageExpression: >-
      'This PVC holds data of the KvorumCluster ' + variables.cluster + ', which has deletion protection.' +
      ' To give the member a new volume, run: kubectl kvorum replace ' + variables.cluster + ' ' +
      variables.labels['kvorum.io/member'] + ' -n ' + params.metadata.namespace + ' --fingerprint=' + params.metadata.uid + '.' + variables.advice
  # The garbage collector may delete the CAs of a former cluster of the same name.
  - expression: >-
      request.resource.resource != 'secrets' || !variables.labelled ||
      !(oldObject.metadata.name in [variables.cluster + '-client-ca', variables.cluster + '-peer-ca']) ||
      (has(oldObject.metadata.ownerReferences) &&
      oldObject.metadata.ownerReferences.exists(owner, owner.kind == 'KvorumCluster' && owner.uid != params.metadata.uid))
    reason: Forbidden
    messageExpression: >-
      'This Secret holds a CA of the KvorumCluster ' + variables.cluster + ', which has deletion protection.' + variables.advice
---
# Source: kvorum/templates/deletion-protection.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: "kvorum-operator-kvorum-system-deletion-protection"
  labels:
    app.kubernetes.io/name: kvorum-operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
spec:
  policyName: "kvorum-operator-kvorum-system-deletion-protection"
  validationActions: [Deny]
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
# Source: kvorum/templates/tests/ready.yaml
# helm test checks through the operator's Service that the operator is ready.
apiVersion: v1
kind: Pod
metadata:
  name: "kvorum-operator-test"
  namespace: "kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum-operator-test
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.9.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "kvorum-0.9.0"
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    runAsNonRoot: true
    seccompProfile:
      type: RuntimeDefault
  nodeSelector:
    kubernetes.io/arch: amd64
  containers:
  - name: check
    image: "kvorum/kvorum-operator:0.9.0"
    imagePullPolicy: IfNotPresent
    args: [check, "http://kvorum-operator.kvorum-system.svc:8080/q/health/ready"]
    resources:
      limits:
        memory: 512Mi
      requests:
        cpu: 200m
        memory: 384Mi
    securityContext:
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities:
        drop: [ALL]
    volumeMounts:
    - name: tmp
      mountPath: /tmp
  volumes:
  - name: tmp
    emptyDir:
      sizeLimit: 64Mi
