{{- include "kvorum.defaults" . -}}
{{- $kinds := .Capabilities.APIVersions }}
{{- /* Without a connection to a cluster Helm knows no API resources at all. Every supported Kubernetes version has this one by default. */}}
{{- $served := or ($kinds.Has "admissionregistration.k8s.io/v1/ValidatingAdmissionPolicy") (not ($kinds.Has "v1/Namespace")) }}
{{- if and .Values.deletionProtection.admissionPolicy $served }}
{{- $name := printf "%s-%s-deletion-protection" (include "kvorum.name" .) .Release.Namespace }}
# Refuses to delete a KvorumCluster with spec.deletion.protect, its namespace, its members' PVCs and its CAs.
# The API server evaluates it once for each KvorumCluster in the namespace of the request.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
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
    expression: request.userInfo.username != {{ printf "system:serviceaccount:%s:%s" .Release.Namespace (include "kvorum.serviceAccount" .) | quote }}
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
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
spec:
  policyName: {{ $name | quote }}
  validationActions: [Deny]
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  {{- with .Values.watchNamespaces }}
  matchResources:
    namespaceSelector:
      matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values:
          {{- toYaml . | nindent 10 }}
  {{- end }}
{{- end }}
