# Flux deploys the operator from a Git repository, and then a cluster that depends on it.
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata:
  name: kvorum
  namespace: flux-system
spec:
  url: https://git.example/kvorum.git
  interval: 10m
  ref:
    tag: 0.5.0
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: kvorum
  namespace: flux-system
spec:
  interval: 10m
  targetNamespace: kvorum-system
  install:
    createNamespace: true
  upgrade:
    crds: CreateReplace
  chart:
    spec:
      chart: charts/kvorum
      sourceRef: {kind: GitRepository, name: kvorum}
      reconcileStrategy: Revision
  values:
    image: {repository: registry.example/kvorum-operator}
    store: {repository: registry.example/kvorum}
    architecture: amd64
---
apiVersion: kvorum.io/v1alpha1
kind: KvorumCluster
metadata:
  name: orders
spec:
  version: 0.5.0
  storage:
    size: 8Gi
  auth:
    enabled: true
