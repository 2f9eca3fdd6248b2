# What a stopped etcd leaves in the cluster.
global:
  cluster:
    Secret:
      shop-etcd:
        metadata:
          labels: {app.kubernetes.io/name: etcd}
          annotations: {meta.helm.sh/release-name: shop}
        data: {etcd-root-password: a2VwdA==}
      shop-etcd-jwt-token:
        data: {jwt-token.pem: a2VwdCBrZXk=}
    PersistentVolumeClaim:
      data-shop-etcd-0: &volume
        metadata:
          labels: {app.kubernetes.io/name: etcd, app.kubernetes.io/instance: shop}
      data-shop-etcd-1: *volume
      data-shop-etcd-2: *volume
