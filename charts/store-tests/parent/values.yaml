# As in the charts of APISIX and Milvus, these values name etcd's image and have keys that only the parent reads.
etcd:
  enabled: true
  name: etcd
  prefix: /shop
  image: {registry: docker.io, repository: bitnamilegacy/etcd, tag: latest}
  service: {port: 2379}
  replicaCount: 3
  auth:
    tls: {enabled: false}
    token: {enabled: false}
