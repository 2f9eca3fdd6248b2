# Argo CD deploys the operator and its clusters: one Application for the chart, and one for a directory of KvorumClusters.
# gitops-argocd-health.patch adds health checks for Kvorum's resources to Argo CD.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: kvorum
  namespace: argocd
spec:
  project: default
  source:
    repoURL: https://git.example/kvorum.git
    targetRevision: 0.9.0
    path: charts/kvorum
    helm:
      valuesObject:
        image: {repository: registry.example/kvorum-operator}
        store: {repository: registry.example/kvorum}
        architecture: amd64
  destination:
    server: https://kubernetes.default.svc
    namespace: kvorum-system
  syncPolicy:
    automated: {selfHeal: true}
    syncOptions: [CreateNamespace=true, ServerSideApply=true]
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: kvorum-clusters
  namespace: argocd
spec:
  project: default
  source:
    repoURL: https://git.example/platform.git
    targetRevision: main
    path: kvorum
  destination:
    server: https://kubernetes.default.svc
    namespace: shop
  syncPolicy:
    automated: {selfHeal: true}
    syncOptions: [CreateNamespace=true, ServerSideApply=true]
    # The first sync fails until the other Application has installed the CRDs.
    retry:
      limit: 30
      backoff: {duration: 10s, factor: 2, maxDuration: 1m}
