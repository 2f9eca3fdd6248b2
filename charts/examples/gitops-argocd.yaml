# Argo CD deploys the operator and its clusters: one Application for the chart, and one for a directory of KvorumClusters.
# The ConfigMap adds a health check for KvorumClusters to Argo CD.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: kvorum
  namespace: argocd
spec:
  project: default
  source:
    repoURL: https://git.example/kvorum.git
    targetRevision: 0.5.0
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
    syncOptions: [ServerSideApply=true]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
  namespace: argocd
  labels:
    app.kubernetes.io/part-of: argocd
data:
  resource.customizations.health.kvorum.io_KvorumCluster: |
    local health = {status = "Progressing", message = "the operator has not reconciled it yet"}
    local status = obj.status
    if status == nil or status.conditions == nil or status.observedGeneration ~= obj.metadata.generation then
      return health
    end
    for _, condition in ipairs(status.conditions) do
      if condition.type == "Ready" then
        health.message = condition.message or condition.reason
        if condition.status == "True" then
          health.status = "Healthy"
        end
      elseif condition.type == "SpecAccepted" and condition.status == "False" then
        return {status = "Degraded", message = condition.message or condition.reason}
      end
    end
    if status.phase == "QuorumLost" or status.phase == "Failed" then
      health.status = "Degraded"
    elseif status.phase == "Paused" or status.phase == "Hibernated" then
      health.status = "Suspended"
    end
    return health
