---
# Bundles before 0.6.0 contain the Namespace, so a tool that prunes would delete it during the upgrade.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: kvorum-keep-namespace
spec:
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [DELETE]
      resources: [namespaces]
      resourceNames: [kvorum-system]
  validations:
  - expression: has(oldObject.metadata.deletionTimestamp)
    reason: Forbidden
    message: >-
      Deleting kvorum-system would delete all clusters and PVCs in it. If a tool prunes it, add charts/namespace.yaml to its sources.
      To delete it, first run: kubectl delete validatingadmissionpolicybinding kvorum-keep-namespace
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: kvorum-keep-namespace
spec:
  policyName: kvorum-keep-namespace
  validationActions: [Deny]
