# The namespace for bundle.yaml. Deleting it deletes all clusters and PVCs in it.
apiVersion: v1
kind: Namespace
metadata:
  name: kvorum-system
  labels:
    pod-security.kubernetes.io/enforce: restricted
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
