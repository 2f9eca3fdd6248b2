# Flux deploys the operator and its clusters: a HelmRelease for the chart, and a Kustomization for a directory of KvorumClusters.
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata:
  name: kvorum
  namespace: flux-system
spec:
  url: https://git.example/kvorum.git
  interval: 10m
  ref:
    tag: 0.9.0
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: kvorum
  namespace: flux-system
spec:
  interval: 10m
  releaseName: kvorum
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
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: kvorum-clusters
  namespace: flux-system
spec:
  interval: 10m
  # It fails until the HelmRelease has installed the CRDs. Its dependsOn can name only other Kustomizations.
  retryInterval: 30s
  # This is the repository that flux bootstrap has set up. The path must be outside the one that it syncs.
  sourceRef: {kind: GitRepository, name: flux-system}
  path: ./kvorum
  # Create this namespace, or put it into the directory.
  targetNamespace: shop
  # Removing a file does not delete a cluster.
  prune: false
