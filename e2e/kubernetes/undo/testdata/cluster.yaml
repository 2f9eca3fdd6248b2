apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: retained}
provisioner: kubernetes.io/host-path
reclaimPolicy: Retain
---
# The group sorts after "secrets", so the order of the keys would put the owner last.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: accounts.shop.example.com}
spec:
  group: shop.example.com
  scope: Namespaced
  names: {plural: accounts, kind: Account}
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
---
# An owner reference can name the version that is not the preferred one.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: databases.shop.example.com}
spec:
  group: shop.example.com
  scope: Namespaced
  names: {plural: databases, kind: Database}
  versions:
    - {name: v1beta1, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}
    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
