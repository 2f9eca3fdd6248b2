apiVersion: operators.coreos.com/v1alpha1
kind: ClusterServiceVersion
metadata:
  name: kvorum-operator.v@VERSION@
  annotations:
    capabilities: Full Lifecycle
    categories: Database
    containerImage: "@IMAGE@"
    description: A strongly consistent key-value store that speaks etcd's API
    alm-examples: |-
      [{"apiVersion": "kvorum.io/v1alpha1", "kind": "KvorumCluster", "metadata": {"name": "demo"},
        "spec": {"version": "@VERSION@", "replicas": 3, "storage": {"size": "8Gi"}}},
       {"apiVersion": "kvorum.io/v1alpha1", "kind": "KvorumOperation", "metadata": {"name": "restart-demo"},
        "spec": {"clusterRef": "demo", "restart": {}}}]
spec:
  displayName: Kvorum
  version: @VERSION@
  minKubeVersion: 1.30.0
  maturity: alpha
  description: |
    Kvorum is a strongly consistent key-value store that speaks etcd's v3 API. The operator forms clusters, scales them, rolls new versions,
    replaces members that fail, renews certificates and takes backups.
  keywords: [etcd, kvorum, operator, raft]
  provider:
    name: Kvorum
  installModes:
  - {type: OwnNamespace, supported: false}
  - {type: SingleNamespace, supported: false}
  - {type: MultiNamespace, supported: false}
  - {type: AllNamespaces, supported: true}
  relatedImages:
  - name: operator
    image: "@IMAGE@"
  - name: store
    image: "@STORE@"
  customresourcedefinitions:
    owned:
    - {name: kvorumclusters.kvorum.io, version: v1alpha1, kind: KvorumCluster, displayName: Cluster, description: A cluster and what it should be like}
    - {name: kvorummembers.kvorum.io, version: v1alpha1, kind: KvorumMember, displayName: Member, description: A member of a cluster; the operator makes them}
    - {name: kvorumoperations.kvorum.io, version: v1alpha1, kind: KvorumOperation, displayName: Operation, description: Work that is done once on a cluster}
    - {name: kvorumbackups.kvorum.io, version: v1alpha1, kind: KvorumBackup, displayName: Backup, description: A backup of a cluster}
    - {name: kvorumbackupschedules.kvorum.io, version: v1alpha1, kind: KvorumBackupSchedule, displayName: Backup schedule, description: When backups are taken and how long they stay}
    - {name: kvorumusers.kvorum.io, version: v1alpha1, kind: KvorumUser, displayName: User, description: "A user, its permissions and a Secret with its credentials"}
  install:
    strategy: deployment
    spec:
      clusterPermissions:
      - serviceAccountName: kvorum-operator
        rules:
@CLUSTER_RULES@
      permissions:
      - serviceAccountName: kvorum-operator
        rules:
@RULES@
      deployments:
      - name: kvorum-operator
        spec:
@DEPLOYMENT@
