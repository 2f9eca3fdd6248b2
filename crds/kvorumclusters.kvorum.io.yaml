---
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "kvorumclusters.kvorum.io"
spec:
  conversion:
    strategy: "None"
  group: "kvorum.io"
  names:
    kind: "KvorumCluster"
    categories:
    - "kvorum"
    listKind: "KvorumClusterList"
    plural: "kvorumclusters"
    shortNames:
    - "kvc"
    singular: "kvorumcluster"
  scope: "Namespaced"
  versions:
  - additionalPrinterColumns:
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
      name: "Ready"
      type: "string"
    - jsonPath: ".status.summary"
      name: "Members"
      type: "string"
    - jsonPath: ".status.leader.name"
      name: "Leader"
      type: "string"
    - jsonPath: ".status.version.cluster"
      name: "Version"
      type: "string"
    - jsonPath: ".status.phase"
      name: "Phase"
      type: "string"
    - jsonPath: ".status.backup.lastSuccessfulTime"
      name: "Last Backup"
      type: "date"
    - jsonPath: ".metadata.creationTimestamp"
      name: "Age"
      type: "date"
    - jsonPath: ".status.quorum.faultTolerance"
      name: "Tolerates"
      priority: 1
      type: "integer"
    - jsonPath: ".status.storage.databaseSize"
      name: "DB Size"
      priority: 1
      type: "string"
    - jsonPath: ".status.currentAction.type"
      name: "Doing"
      priority: 1
      type: "string"
    - jsonPath: ".status.standby.state"
      name: "Standby"
      priority: 1
      type: "string"
    name: "v1alpha1"
    schema:
      openAPIV3Schema:
        description: "A KvorumCluster describes a Kvorum cluster: its members, version, storage and other settings. Only version and storage.size are required."
        properties:
          spec:
            description: "The desired state."
            properties:
              auth:
                description: "Authentication and RBAC. Default: anyone who can connect may read and write all keys."
                properties:
                  enabled:
                    default: false
                    description: "Whether clients must authenticate. It requires TLS for clients, and can be enabled and disabled at any time. Default: false."
                    type: "boolean"
                  rootCredentialsSecretRef:
                    description: "Name of a Secret that has the root password under the key password. Default: the operator creates the Secret CLUSTER-root."
                    maxLength: 253
                    type: "string"
                type: "object"
              autoCompaction:
                description: "Automatic compaction of old revisions by the members. Default: disabled."
                properties:
                  mode:
                    default: "Periodic"
                    description: "Whether retention is a duration (Periodic) or a number of revisions (Revision). Default: Periodic."
                    enum:
                    - "Periodic"
                    - "Revision"
                    type: "string"
                  retention:
                    default: "1h"
                    description: "How much history to keep: a duration such as 1h or 7d in mode Periodic, where a number without a unit means hours, or a number of revisions in mode Revision. Default: 1h."
                    maxLength: 32
                    type: "string"
                type: "object"
              backup:
                description: "The backup destination and continuous incremental backups. For scheduled full backups, create a KvorumBackupSchedule."
                properties:
                  allowSharedRepository:
                    default: false
                    description: "Whether this cluster may write to and prune a repository that has another cluster's backups. If false, such a backup fails with ForeignRepository, unless this cluster was restored from that repository. Default: false."
                    type: "boolean"
                  allowedDestinations:
                    default: "Any"
                    description: "Which destinations the cluster's KvorumBackups may use. Any allows every destination. Own allows only the destination and encryption key set here, so that someone who may create a KvorumBackup cannot copy the data elsewhere. Default: Any."
                    enum:
                    - "Any"
                    - "Own"
                    type: "string"
                  bytesPerSecond:
                    anyOf:
                    - type: "integer"
                    - type: "string"
                    description: "Maximum rate at which a backup reads from its member, in bytes per second, for example 20Mi. Default: unlimited."
                    minLength: 1
                    x-kubernetes-int-or-string: true
                  compress:
                    description: "Compresses backups with zstd. The repository then stays compressed. Default: false."
                    type: "boolean"
                  delta:
                    description: "Continuous incremental backups (deltas). A delta contains the writes since the previous backup."
                    properties:
                      enabled:
                        default: false
                        description: "Whether the operator takes deltas automatically. It requires a destination. Default: false."
                        type: "boolean"
                      interval:
                        default: "5m"
                        description: "Time from the end of one backup to the start of the next delta. It determines how much data you can lose (the RPO). Default: 5m."
                        maxLength: 32
                        pattern: "^([0-9]{1,6}(ms|s|m|h|d))+$"
                        type: "string"
                      maxBytes:
                        anyOf:
                        - type: "integer"
                        - type: "string"
                        description: "Maximum total size of the deltas after one full backup. When it is reached, the operator takes a new full backup. Default: 1Gi."
                        minLength: 1
                        x-kubernetes-int-or-string: true
                    type: "object"
                  destination:
                    description: "Where backups are stored, unless a backup has its own destination."
                    properties:
                      azure:
                        description: "A container in Azure Blob Storage."
                        properties:
                          account:
                            description: "Name of the storage account."
                            maxLength: 24
                            pattern: "^[a-z0-9]{3,24}$"
                            type: "string"
                          caSecretRef:
                            description: "Name of a Secret with the CA certificate of the endpoint, under the key ca.crt. Default: the system's trusted CAs."
                            maxLength: 253
                            type: "string"
                          container:
                            description: "Name of the container, which must exist."
                            maxLength: 63
                            minLength: 3
                            pattern: "^[a-z0-9]+(-[a-z0-9]+)*$"
                            type: "string"
                          credentialsSecretRef:
                            description: "Name of a Secret with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN. Default: the workload identity of backup.serviceAccountName."
                            maxLength: 253
                            type: "string"
                          endpoint:
                            description: "URL of the account's Blob service. Default: https://ACCOUNT.blob.core.windows.net."
                            maxLength: 512
                            pattern: "^(https?://[!-~]+)?$"
                            type: "string"
                          prefix:
                            description: "Path within the container, for example shop/demo. Each cluster needs its own."
                            maxLength: 512
                            pattern: "^/*([A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*)?/*$"
                            type: "string"
                        required:
                        - "account"
                        - "container"
                        type: "object"
                      gcs:
                        description: "A bucket in Google Cloud Storage."
                        properties:
                          bucket:
                            description: "Name of the bucket, which must exist."
                            maxLength: 253
                            minLength: 1
                            pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{1,220}[A-Za-z0-9]$"
                            type: "string"
                          credentialsSecretRef:
                            description: "Name of a Secret with an HMAC key, stored as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Default: the workload identity of backup.serviceAccountName."
                            maxLength: 253
                            type: "string"
                          endpoint:
                            description: "URL of a private or regional endpoint. Default: https://storage.googleapis.com."
                            maxLength: 512
                            pattern: "^(https?://[!-~]+)?$"
                            type: "string"
                          prefix:
                            description: "Path within the bucket, for example shop/demo. Each cluster needs its own."
                            maxLength: 512
                            pattern: "^/*([A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*)?/*$"
                            type: "string"
                        required:
                        - "bucket"
                        type: "object"
                      pvc:
                        description: "A directory on a PVC."
                        properties:
                          claimName:
                            description: "Name of a PVC in this namespace. Every node that runs backup Jobs must be able to mount it."
                            maxLength: 253
                            minLength: 1
                            type: "string"
                          path:
                            description: "Directory within the volume, for example shop/demo. Each cluster needs its own."
                            maxLength: 512
                            pattern: "^[^\\x00-\\x1f\\x7f]*$"
                            type: "string"
                        required:
                        - "claimName"
                        type: "object"
                      s3:
                        description: "A bucket in Amazon S3 or in S3-compatible storage."
                        properties:
                          bucket:
                            description: "Name of the bucket, which must exist."
                            maxLength: 253
                            minLength: 1
                            pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{1,220}[A-Za-z0-9]$"
                            type: "string"
                          caSecretRef:
                            description: "Name of a Secret with the CA certificate of the endpoint, under the key ca.crt. Default: the system's trusted CAs."
                            maxLength: 253
                            type: "string"
                          credentialsSecretRef:
                            description: "Name of a Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, optionally, AWS_SESSION_TOKEN. Default: the IAM role of backup.serviceAccountName."
                            maxLength: 253
                            type: "string"
                          endpoint:
                            description: "URL of the S3 endpoint, for example https://s3.example:9000. Default: Amazon S3."
                            maxLength: 512
                            pattern: "^(https?://[!-~]+)?$"
                            type: "string"
                          kmsKeyID:
                            description: "ID or ARN of the KMS key for server-side encryption."
                            maxLength: 2048
                            pattern: "^[^\\x00-\\x1f\\x7f]*$"
                            type: "string"
                          pathStyle:
                            default: false
                            description: "Whether the bucket name is part of the URL's path instead of its host name. Most self-hosted storage needs this. Default: false."
                            type: "boolean"
                          prefix:
                            description: "Path within the bucket, for example shop/demo. Each cluster needs its own."
                            maxLength: 512
                            pattern: "^/*([A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*)?/*$"
                            type: "string"
                          region:
                            description: "Region of the bucket, for example eu-central-1."
                            maxLength: 64
                            type: "string"
                          serverSideEncryption:
                            description: "The encryption that uploads ask for: AES256, aws:kms or aws:kms:dsse. Default: aws:kms if kmsKeyID is set, or else the bucket's default."
                            maxLength: 16
                            pattern: "^(AES256|aws:kms|aws:kms:dsse)?$"
                            type: "string"
                        required:
                        - "bucket"
                        type: "object"
                        x-kubernetes-validations:
                        - message: "serverSideEncryption AES256 uses no kmsKeyID"
                          rule: "!has(self.kmsKeyID) || !has(self.serverSideEncryption) || self.serverSideEncryption != 'AES256'"
                    type: "object"
                    x-kubernetes-validations:
                    - message: "a destination must have exactly one of s3, gcs, azure and pvc"
                      rule: "(has(self.s3) ? 1 : 0) + (has(self.gcs) ? 1 : 0) + (has(self.azure) ? 1 : 0) + (has(self.pvc) ? 1 : 0) == 1"
                  encryptionKeySecretRef:
                    description: "Name of a Secret that has a 32-byte encryption key under the key named key: raw, in base64 or as 64 hexadecimal digits. Keep a copy, because no backup can be read without the key. Default: backups are not encrypted."
                    maxLength: 253
                    type: "string"
                  resources:
                    description: "CPU and memory of the Jobs that take and delete backups. A verification Job gets the resources of a member. Default: requests of 100m and 256Mi, a memory limit of 768Mi, and the members' CPU limit."
                    properties:
                      claims:
                        description: "See kubectl explain pod.spec.containers.resources.claims"
                        items:
                          description: "See kubectl explain pod.spec.containers.resources.claims"
                          properties:
                            name:
                              description: "See kubectl explain pod.spec.containers.resources.claims.name"
                              type: "string"
                            request:
                              description: "See kubectl explain pod.spec.containers.resources.claims.request"
                              type: "string"
                          type: "object"
                        type: "array"
                      limits:
                        additionalProperties:
                          anyOf:
                          - type: "integer"
                          - type: "string"
                          minLength: 1
                          x-kubernetes-int-or-string: true
                        description: "See kubectl explain pod.spec.containers.resources.limits"
                        type: "object"
                      requests:
                        additionalProperties:
                          anyOf:
                          - type: "integer"
                          - type: "string"
                          minLength: 1
                          x-kubernetes-int-or-string: true
                        description: "See kubectl explain pod.spec.containers.resources.requests"
                        type: "object"
                    type: "object"
                  scratchStorageClassName:
                    description: "The StorageClass of a temporary PVC into which a verification restores the backup. Default: it uses the node's ephemeral storage."
                    maxLength: 253
                    pattern: "^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$"
                    type: "string"
                  serviceAccountName:
                    description: "Name of the ServiceAccount of the backup Jobs, for example one with a cloud identity for the bucket. Default: the ServiceAccount named default."
                    maxLength: 253
                    type: "string"
                type: "object"
              bootstrap:
                description: "The data that a new cluster starts with. Once the cluster has started, it can be added, changed and removed without effect. Default: the cluster adopts the PVCs of an earlier cluster of this name, or starts empty if there are none."
                properties:
                  empty:
                    description: "Starts the cluster empty even if a deleted cluster of the same name has left PVCs. They are kept, but not used. If false, the new cluster adopts them."
                    type: "boolean"
                  etcdSnapshot:
                    description: "Creates the cluster from a snapshot of etcd, with its keys, leases, users and roles."
                    properties:
                      location:
                        description: "URL of the file: s3://bucket/path/file, gs://bucket/path/file, azblob://container/path/file or pvc://claim/path/file. It may contain letters, digits, dots, hyphens and underscores."
                        maxLength: 1024
                        pattern: "^(s3|gs|azblob|pvc)://[A-Za-z0-9._-]+(/[A-Za-z0-9_-][A-Za-z0-9._-]*)+$"
                        type: "string"
                      revisionBump:
                        default: 1000000000
                        description: "How much the revision is raised. The earlier revisions are then marked as compacted, so that clients read again and miss nothing. With 0, revisions and history stay as they are, which is safe only if etcd accepted no write after the snapshot. Default: 1000000000."
                        minimum: 0
                        type: "integer"
                      skipHashCheck:
                        default: false
                        description: "Accepts a file without an integrity hash, such as member/snap/db of a cleanly stopped etcd. Default: false."
                        type: "boolean"
                      source:
                        description: "The endpoint and credentials for a bucket. Default: those of spec.backup.destination."
                        properties:
                          azure:
                            description: "A container in Azure Blob Storage."
                            properties:
                              account:
                                description: "Name of the storage account."
                                maxLength: 24
                                pattern: "^[a-z0-9]{3,24}$"
                                type: "string"
                              caSecretRef:
                                description: "Name of a Secret with the CA certificate of the endpoint, under the key ca.crt. Default: the system's trusted CAs."
                                maxLength: 253
                                type: "string"
                              container:
                                description: "Name of the container, which must exist."
                                maxLength: 63
                                minLength: 3
                                pattern: "^[a-z0-9]+(-[a-z0-9]+)*$"
                                type: "string"
                              credentialsSecretRef:
                                description: "Name of a Secret with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN. Default: the workload identity of backup.serviceAccountName."
                                maxLength: 253
                                type: "string"
                              endpoint:
                                description: "URL of the account's Blob service. Default: https://ACCOUNT.blob.core.windows.net."
                                maxLength: 512
                                pattern: "^(https?://[!-~]+)?$"
                                type: "string"
                              prefix:
                                description: "Path within the container, for example shop/demo. Each cluster needs its own."
                                maxLength: 512
                                pattern: "^/*([A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*)?/*$"
                                type: "string"
                            required:
                            - "account"
                            - "container"
                            type: "object"
                          gcs:
                            description: "A bucket in Google Cloud Storage."
                            properties:
                              bucket:
                                description: "Name of the bucket, which must exist."
                                maxLength: 253
                                minLength: 1
                                pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{1,220}[A-Za-z0-9]$"
                                type: "string"
                              credentialsSecretRef:
                                description: "Name of a Secret with an HMAC key, stored as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Default: the workload identity of backup.serviceAccountName."
                                maxLength: 253
                                type: "string"
                              endpoint:
                                description: "URL of a private or regional endpoint. Default: https://storage.googleapis.com."
                                maxLength: 512
                                pattern: "^(https?://[!-~]+)?$"
                                type: "string"
                              prefix:
                                description: "Path within the bucket, for example shop/demo. Each cluster needs its own."
                                maxLength: 512
                                pattern: "^/*([A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*)?/*$"
                                type: "string"
                            required:
                            - "bucket"
                            type: "object"
                          pvc:
                            description: "A directory on a PVC."
                            properties:
                              claimName:
                                description: "Name of a PVC in this namespace. Every node that runs backup Jobs must be able to mount it."
                                maxLength: 253
                                minLength: 1
                                type: "string"
                              path:
                                description: "Directory within the volume, for example shop/demo. Each cluster needs its own."
                                maxLength: 512
                                pattern: "^[^\\x00-\\x1f\\x7f]*$"
                                type: "string"
                            required:
                            - "claimName"
                            type: "object"
                          s3:
                            description: "A bucket in Amazon S3 or in S3-compatible storage."
                            properties:
                              bucket:
                                description: "Name of the bucket, which must exist."
                                maxLength: 253
                                minLength: 1
                                pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{1,220}[A-Za-z0-9]$"
                                type: "string"
                              caSecretRef:
                                description: "Name of a Secret with the CA certificate of the endpoint, under the key ca.crt. Default: the system's trusted CAs."
                                maxLength: 253
                                type: "string"
                              credentialsSecretRef:
                                description: "Name of a Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, optionally, AWS_SESSION_TOKEN. Default: the IAM role of backup.serviceAccountName."
                                maxLength: 253
                                type: "string"
                              endpoint:
                                description: "URL of the S3 endpoint, for example https://s3.example:9000. Default: Amazon S3."
                                maxLength: 512
                                pattern: "^(https?://[!-~]+)?$"
                                type: "string"
                              kmsKeyID:
                                description: "ID or ARN of the KMS key for server-side encryption."
                                maxLength: 2048
                                pattern: "^[^\\x00-\\x1f\\x7f]*$"
                                type: "string"
                              pathStyle:
                                default: false
                                description: "Whether the bucket name is part of the URL's path instead of its host name. Most self-hosted storage needs this. Default: false."
                                type: "boolean"
                              prefix:
                                description: "Path within the bucket, for example shop/demo. Each cluster needs its own."
                                maxLength: 512
                                pattern: "^/*([A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*)?/*$"
                                type: "string"
                              region:
                                description: "Region of the bucket, for example eu-central-1."
                                maxLength: 64
                                type: "string"
                              serverSideEncryption:
                                description: "The encryption that uploads ask for: AES256, aws:kms or aws:kms:dsse. Default: aws:kms if kmsKeyID is set, or else the bucket's default."
                                maxLength: 16
                                pattern: "^(AES256|aws:kms|aws:kms:dsse)?$"
                                type: "string"
                            required:
                            - "bucket"
                            type: "object"
                            x-kubernetes-validations:
                            - message: "serverSideEncryption AES256 uses no kmsKeyID"
                              rule: "!has(self.kmsKeyID) || !has(self.serverSideEncryption) || self.serverSideEncryption != 'AES256'"
                        type: "object"
                        x-kubernetes-validations:
                        - message: "a destination must have exactly one of s3, gcs, azure and pvc"
                          rule: "(has(self.s3) ? 1 : 0) + (has(self.gcs) ? 1 : 0) + (has(self.azure) ? 1 : 0) + (has(self.pvc) ? 1 : 0) == 1"
                    required:
                    - "location"
                    type: "object"
                  recovery:
                    description: "Restores the cluster from a backup."
                    properties:
                      asOf:
                        description: "Reads the versions that the bucket had at this time, for example 2026-01-02T03:04:05Z. Set it if backups in a bucket with versioning were deleted or overwritten."
                        maxLength: 64
                        pattern: "^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3])(:[0-5][0-9]){2}(\\.[0-9]{1,9})?(Z|[+-][0-9]{2}:[0-9]{2})$"
                        type: "string"
                      backupRef:
                        description: "Name of a KvorumBackup in this namespace. Set either this or location."
                        maxLength: 253
                        type: "string"
                      encryptionKeySecretRef:
                        description: "Name of the Secret with the key that the backup was encrypted with. Default: spec.backup.encryptionKeySecretRef."
                        maxLength: 253
                        type: "string"
                      location:
                        description: "URL of a backup (its status.artefact.uri), or URL of a repository to select its newest backup: s3://bucket/prefix, gs://bucket/prefix, azblob://container/prefix or pvc://claim/path."
                        maxLength: 1024
                        pattern: "^(s3|gs|azblob|pvc)://[^/]+(/.*)?$"
                        type: "string"
                      markCompacted:
                        default: true
                        description: "Whether the restored revisions are marked as compacted. Watches from before the restore then fail, so that clients read again and miss nothing. Default: true."
                        type: "boolean"
                      revisionBump:
                        default: 1000000000
                        description: "How much the revision is raised, so that no client has seen a higher revision than the restored cluster's. Default: 1000000000."
                        minimum: 0
                        type: "integer"
                      source:
                        description: "The endpoint and credentials for location. Default: those of spec.backup.destination."
                        properties:
                          azure:
                            description: "A container in Azure Blob Storage."
                            properties:
                              account:
                                description: "Name of the storage account."
                                maxLength: 24
                                pattern: "^[a-z0-9]{3,24}$"
                                type: "string"
                              caSecretRef:
                                description: "Name of a Secret with the CA certificate of the endpoint, under the key ca.crt. Default: the system's trusted CAs."
                                maxLength: 253
                                type: "string"
                              container:
                                description: "Name of the container, which must exist."
                                maxLength: 63
                                minLength: 3
                                pattern: "^[a-z0-9]+(-[a-z0-9]+)*$"
                                type: "string"
                              credentialsSecretRef:
                                description: "Name of a Secret with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN. Default: the workload identity of backup.serviceAccountName."
                                maxLength: 253
                                type: "string"
                              endpoint:
                                description: "URL of the account's Blob service. Default: https://ACCOUNT.blob.core.windows.net."
                                maxLength: 512
                                pattern: "^(https?://[!-~]+)?$"
                                type: "string"
                              prefix:
                                description: "Path within the container, for example shop/demo. Each cluster needs its own."
                                maxLength: 512
                                pattern: "^/*([A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*)?/*$"
                                type: "string"
                            required:
                            - "account"
                            - "container"
                            type: "object"
                          gcs:
                            description: "A bucket in Google Cloud Storage."
                            properties:
                              bucket:
                                description: "Name of the bucket, which must exist."
                                maxLength: 253
                                minLength: 1
                                pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{1,220}[A-Za-z0-9]$"
                                type: "string"
                              credentialsSecretRef:
                                description: "Name of a Secret with an HMAC key, stored as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Default: the workload identity of backup.serviceAccountName."
                                maxLength: 253
                                type: "string"
                              endpoint:
                                description: "URL of a private or regional endpoint. Default: https://storage.googleapis.com."
                                maxLength: 512
                                pattern: "^(https?://[!-~]+)?$"
                                type: "string"
                              prefix:
                                description: "Path within the bucket, for example shop/demo. Each cluster needs its own."
                                maxLength: 512
                                pattern: "^/*([A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*)?/*$"
                                type: "string"
                            required:
                            - "bucket"
                            type: "object"
                          pvc:
                            description: "A directory on a PVC."
                            properties:
                              claimName:
                                description: "Name of a PVC in this namespace. Every node that runs backup Jobs must be able to mount it."
                                maxLength: 253
                                minLength: 1
                                type: "string"
                              path:
                                description: "Directory within the volume, for example shop/demo. Each cluster needs its own."
                                maxLength: 512
                                pattern: "^[^\\x00-\\x1f\\x7f]*$"
                                type: "string"
                            required:
                            - "claimName"
                            type: "object"
                          s3:
                            description: "A bucket in Amazon S3 or in S3-compatible storage."
                            properties:
                              bucket:
                                description: "Name of the bucket, which must exist."
                                maxLength: 253
                                minLength: 1
                                pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{1,220}[A-Za-z0-9]$"
                                type: "string"
                              caSecretRef:
                                description: "Name of a Secret with the CA certificate of the endpoint, under the key ca.crt. Default: the system's trusted CAs."
                                maxLength: 253
                                type: "string"
                              credentialsSecretRef:
                                description: "Name of a Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, optionally, AWS_SESSION_TOKEN. Default: the IAM role of backup.serviceAccountName."
                                maxLength: 253
                                type: "string"
                              endpoint:
                                description: "URL of the S3 endpoint, for example https://s3.example:9000. Default: Amazon S3."
                                maxLength: 512
                                pattern: "^(https?://[!-~]+)?$"
                                type: "string"
                              kmsKeyID:
                                description: "ID or ARN of the KMS key for server-side encryption."
                                maxLength: 2048
                                pattern: "^[^\\x00-\\x1f\\x7f]*$"
                                type: "string"
                              pathStyle:
                                default: false
                                description: "Whether the bucket name is part of the URL's path instead of its host name. Most self-hosted storage needs this. Default: false."
                                type: "boolean"
                              prefix:
                                description: "Path within the bucket, for example shop/demo. Each cluster needs its own."
                                maxLength: 512
                                pattern: "^/*([A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*)?/*$"
                                type: "string"
                              region:
                                description: "Region of the bucket, for example eu-central-1."
                                maxLength: 64
                                type: "string"
                              serverSideEncryption:
                                description: "The encryption that uploads ask for: AES256, aws:kms or aws:kms:dsse. Default: aws:kms if kmsKeyID is set, or else the bucket's default."
                                maxLength: 16
                                pattern: "^(AES256|aws:kms|aws:kms:dsse)?$"
                                type: "string"
                            required:
                            - "bucket"
                            type: "object"
                            x-kubernetes-validations:
                            - message: "serverSideEncryption AES256 uses no kmsKeyID"
                              rule: "!has(self.kmsKeyID) || !has(self.serverSideEncryption) || self.serverSideEncryption != 'AES256'"
                        type: "object"
                        x-kubernetes-validations:
                        - message: "a destination must have exactly one of s3, gcs, azure and pvc"
                          rule: "(has(self.s3) ? 1 : 0) + (has(self.gcs) ? 1 : 0) + (has(self.azure) ? 1 : 0) + (has(self.pvc) ? 1 : 0) == 1"
                      target:
                        description: "The target of a point-in-time recovery (PITR). Default: the backup and its deltas are restored completely."
                        properties:
                          revision:
                            description: "The last revision to restore. Set either this or time."
                            minimum: 1
                            type: "integer"
                          time:
                            description: "The time up to which writes are restored, for example 2026-01-02T03:04:05Z."
                            maxLength: 64
                            pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\\.[0-9]{1,9})?(Z|[+-][0-9]{2}:[0-9]{2})$"
                            type: "string"
                        type: "object"
                        x-kubernetes-validations:
                        - message: "set either revision or time, not both"
                          rule: "!(has(self.revision) && has(self.time))"
                    type: "object"
                    x-kubernetes-validations:
                    - message: "a recovery must have exactly one of backupRef and location"
                      rule: "has(self.backupRef) != has(self.location)"
                    - message: "source requires location"
                      rule: "!has(self.source) || has(self.location)"
                  volumeClaim:
                    description: "Name of a PVC that a deleted cluster of the same name has left. The new cluster continues with its data. Prefer the PVC with the annotation kvorum.io/stopped-last."
                    maxLength: 253
                    pattern: "^data-.+-[0-9]+-[0-9a-f]+$"
                    type: "string"
                type: "object"
                x-kubernetes-validations:
                - message: "set either recovery or volumeClaim, not both"
                  rule: "!(has(self.recovery) && has(self.volumeClaim))"
                - message: "empty cannot be combined with recovery or volumeClaim"
                  rule: "!(has(self.empty) && self.empty) || !(has(self.recovery) || has(self.volumeClaim))"
                - message: "etcdSnapshot cannot be combined with recovery, volumeClaim or empty"
                  rule: "!has(self.etcdSnapshot) || !(has(self.recovery) || has(self.volumeClaim) || (has(self.empty) && self.empty))"
              config:
                additionalProperties:
                  maxLength: 1024
                  type: "string"
                description: "Server options that have no field of their own, by their command-line names without the leading dashes, for example {log-level: debug, snapshot-count: \"5000\"}. Options that the operator sets itself are rejected."
                maxProperties: 64
                type: "object"
              deletion:
                description: "Deletion protection, and the final backup of a deleted or hibernated cluster."
                properties:
                  finalBackup:
                    default: false
                    description: "Whether a backup is taken and verified before a deleted or hibernated cluster stops. It requires backup.destination. Default: false."
                    type: "boolean"
                  protect:
                    default: false
                    description: "Deletion protection. While it is true, requests to delete the cluster, its members' PVCs or its CAs are rejected. If the cluster is deleted anyway, its members keep running until this is set to false. Default: false."
                    type: "boolean"
                type: "object"
              electionTimeout:
                description: "How long members wait for the leader before they elect a new one, for example 1s. It is usually ten times heartbeatInterval. Default: the server's default."
                maxLength: 32
                pattern: "^([0-9]{1,6}(ms|s|m|h))+$"
                type: "string"
              extendedStatus:
                description: "This field is ignored. The operator always writes all status fields and conditions."
                type: "boolean"
              healing:
                description: "The automatic repair of unhealthy members."
                properties:
                  maxAttempts:
                    default: 3
                    description: "How many times the pod is re-created before the member is replaced. Default: 3."
                    maximum: 100
                    minimum: 0
                    type: "integer"
                  recreateAfter:
                    default: "5m"
                    description: "How long a member may be unhealthy without progress before its pod is re-created on the same PVC. Default: 5m."
                    maxLength: 32
                    pattern: "^([0-9]{1,6}(ms|s|m|h|d))+$"
                    type: "string"
                  replaceAfter:
                    default: "15m"
                    description: "How long a member may be unhealthy without progress before it is replaced by a new member with a new PVC. The other members must have a quorum. Default: 15m."
                    maxLength: 32
                    pattern: "^([0-9]{1,6}(ms|s|m|h|d))+$"
                    type: "string"
                type: "object"
              heartbeatInterval:
                description: "How often the leader sends heartbeats, for example 100ms. It should be close to the round-trip time between members. Default: the server's default."
                maxLength: 32
                pattern: "^([0-9]{1,6}(ms|s|m|h))+$"
                type: "string"
              hibernated:
                default: false
                description: "Stops all pods and keeps all PVCs. Set it back to false to start the cluster again with its data. Default: false."
                type: "boolean"
              image:
                description: "The members' image. Default: the image and the pull Secrets that the operator was installed with."
                properties:
                  digests:
                    additionalProperties:
                      maxLength: 71
                      pattern: "^sha256:[0-9a-f]{64}$"
                      type: "string"
                    description: "The image digest of each version, for policies that require one, for example {0.9.0: \"sha256:...\"}. A version that is not listed is pulled by its tag."
                    maxProperties: 64
                    type: "object"
                  pullPolicy:
                    description: "The image pull policy."
                    enum:
                    - "Always"
                    - "IfNotPresent"
                    - "Never"
                    type: "string"
                  pullSecrets:
                    description: "Names of image pull Secrets in this namespace. Default: those that the operator was installed with."
                    items:
                      maxLength: 253
                      type: "string"
                    maxItems: 16
                    type: "array"
                  repository:
                    description: "The image without its tag, for example registry.example/mirror/kvorum. The tag is spec.version. Default: the operator's default image."
                    maxLength: 512
                    type: "string"
                type: "object"
              injection:
                description: "Which pods may get an agent for this cluster as a sidecar, through the label kvorum.io/inject. Default: the pods in the cluster's own namespace."
                properties:
                  enabled:
                    default: true
                    description: "Whether agents are injected into pods. If false, new pods get no agent, and the users of all workloads are removed from the cluster. Default: true."
                    type: "boolean"
                  namespaces:
                    description: "Other namespaces whose pods may get an agent, for example [{name: web, prefixes: [shop/web/]}]."
                    items:
                      properties:
                        name:
                          description: "Name of the namespace."
                          maxLength: 63
                          minLength: 1
                          pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                          type: "string"
                        prefixes:
                          description: "The key prefixes that pods in the namespace may request, including longer ones that start with them. If it is empty, the pods can only discover services."
                          items:
                            maxLength: 512
                            minLength: 1
                            pattern: "^[!-+\\--~]+$"
                            type: "string"
                          maxItems: 64
                          type: "array"
                      required:
                      - "name"
                      type: "object"
                    maxItems: 64
                    type: "array"
                type: "object"
                x-kubernetes-validations:
                - message: "each namespace may be listed only once"
                  rule: "!has(self.namespaces) || self.namespaces.all(one, self.namespaces.exists_one(other, other.name == one.name))"
              jobTemplate:
                description: "Labels and annotations of backup Jobs, their pods and inspection pods, for example to keep them out of a service mesh. They override those of podTemplate."
                properties:
                  annotations:
                    additionalProperties:
                      maxLength: 4096
                      type: "string"
                    description: "Additional annotations, for example {linkerd.io/inject: disabled}."
                    maxProperties: 64
                    type: "object"
                  labels:
                    additionalProperties:
                      maxLength: 63
                      pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                      type: "string"
                    description: "Additional labels, for example {sidecar.istio.io/inject: \"false\"}."
                    maxProperties: 64
                    type: "object"
                type: "object"
              jvmOptions:
                description: "JVM options for the members, for example [-XX:MaxRAMPercentage=40]."
                items:
                  maxLength: 256
                  type: "string"
                maxItems: 32
                type: "array"
              leader:
                description: "The placement of the leader."
                properties:
                  preferredZones:
                    description: "The zones in which the leader should run, in order of preference, for example [eu-1a, eu-1b]. List the zone with the most clients first. Default: the leader stays where it was elected."
                    items:
                      maxLength: 63
                      type: "string"
                    maxItems: 16
                    type: "array"
                type: "object"
              maintenance:
                description: "Scheduled compaction and defragmentation, and what happens when the database is full."
                properties:
                  compaction:
                    description: "Scheduled compaction, which removes old revisions of keys. Default: only autoCompaction applies."
                    properties:
                      keepRevisions:
                        default: 1000
                        description: "How many of the newest revisions to keep. Default: 1000."
                        minimum: 0
                        type: "integer"
                      schedule:
                        description: "A cron expression with five fields, for example 0 4 * * *."
                        maxLength: 128
                        type: "string"
                      timeZone:
                        default: "UTC"
                        description: "Time zone of the schedule, for example Europe/Berlin. Default: UTC."
                        maxLength: 64
                        type: "string"
                    required:
                    - "schedule"
                    type: "object"
                  defragmentation:
                    description: "Scheduled defragmentation, which releases unused disk space on one member at a time. Default: never."
                    properties:
                      fragmentationAbove:
                        default: 30
                        description: "A member is defragmented only if at least this percentage of its database is unused. Default: 30."
                        maximum: 100
                        minimum: 0
                        type: "integer"
                      minReclaim:
                        anyOf:
                        - type: "integer"
                        - type: "string"
                        default: "64Mi"
                        description: "A member is defragmented only if that releases at least this much space. Default: 64Mi."
                        minLength: 1
                        x-kubernetes-int-or-string: true
                      schedule:
                        description: "A cron expression with five fields, for example 30 4 * * 0. The defragmentation starts only within update.maintenanceWindows."
                        maxLength: 128
                        type: "string"
                      timeZone:
                        default: "UTC"
                        description: "Time zone of the schedule, for example Europe/Berlin. Default: UTC."
                        maxLength: 64
                        type: "string"
                    required:
                    - "schedule"
                    type: "object"
                  onQuotaExceeded:
                    default: "Alert"
                    description: "What happens when the database reaches its quota: Alert (a condition reports it) or CompactAndDefragment (the operator frees space and allows writes again). Default: Alert."
                    enum:
                    - "Alert"
                    - "CompactAndDefragment"
                    type: "string"
                type: "object"
              monitoring:
                description: "Resources for the Prometheus Operator. They are created only if its CRDs are installed."
                properties:
                  dashboard:
                    default: false
                    description: "Has no effect. For Grafana dashboards, set dashboards.enabled in the operator's Helm chart. Default: false."
                    type: "boolean"
                  labels:
                    additionalProperties:
                      maxLength: 63
                      pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                      type: "string"
                    description: "Additional labels for both resources. kube-prometheus-stack selects only resources with {release: ITS_RELEASE_NAME}."
                    maxProperties: 64
                    type: "object"
                  prometheusRule:
                    default: false
                    description: "Whether to create a PrometheusRule with alerts for missing members, a lost quorum, no leader, a nearly full database and a slow disk. Default: false."
                    type: "boolean"
                  serviceMonitor:
                    default: false
                    description: "Whether to create a ServiceMonitor, so that Prometheus scrapes every member's metrics. Default: false."
                    type: "boolean"
                type: "object"
              networkPolicy:
                description: "A NetworkPolicy for the members' pods. Default: none is created."
                properties:
                  clients:
                    description: "Who may connect to the client port, in the format of a NetworkPolicy's from list. Default: all pods in the cluster's namespace."
                    items:
                      properties:
                        ipBlock:
                          description: "See kubectl explain networkpolicy.spec.ingress.from.ipBlock"
                          properties:
                            cidr:
                              description: "See kubectl explain networkpolicy.spec.ingress.from.ipBlock.cidr"
                              type: "string"
                            except:
                              description: "See kubectl explain networkpolicy.spec.ingress.from.ipBlock.except"
                              items:
                                description: "See kubectl explain networkpolicy.spec.ingress.from.ipBlock.except"
                                type: "string"
                              type: "array"
                          type: "object"
                        namespaceSelector:
                          description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector"
                          properties:
                            matchExpressions:
                              description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector"
                              items:
                                description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector"
                                properties:
                                  key:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector"
                                    type: "string"
                                  operator:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector"
                                    type: "string"
                                  values:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector"
                                    items:
                                      description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector"
                                      type: "string"
                                    type: "array"
                                type: "object"
                              type: "array"
                            matchLabels:
                              additionalProperties:
                                type: "string"
                              description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector"
                              type: "object"
                          type: "object"
                        podSelector:
                          description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                          properties:
                            matchExpressions:
                              description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                              items:
                                description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                                properties:
                                  key:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                                    type: "string"
                                  operator:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                                    type: "string"
                                  values:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                                    items:
                                      description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                                      type: "string"
                                    type: "array"
                                type: "object"
                              type: "array"
                            matchLabels:
                              additionalProperties:
                                type: "string"
                              description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                              type: "object"
                          type: "object"
                      type: "object"
                    maxItems: 32
                    type: "array"
                  egress:
                    default: false
                    description: "Whether the policies also limit the egress of members and backup Jobs to the members, DNS and the ports of the cluster's buckets. Set it in a namespace that denies egress by default. Default: false."
                    type: "boolean"
                  enabled:
                    default: false
                    description: "Whether the operator creates the NetworkPolicies. Default: false."
                    type: "boolean"
                  metrics:
                    description: "Who may connect to the metrics port, in the format of a NetworkPolicy's from list. Default: all pods in all namespaces."
                    items:
                      properties:
                        ipBlock:
                          description: "See kubectl explain networkpolicy.spec.ingress.from.ipBlock"
                          properties:
                            cidr:
                              description: "See kubectl explain networkpolicy.spec.ingress.from.ipBlock.cidr"
                              type: "string"
                            except:
                              description: "See kubectl explain networkpolicy.spec.ingress.from.ipBlock.except"
                              items:
                                description: "See kubectl explain networkpolicy.spec.ingress.from.ipBlock.except"
                                type: "string"
                              type: "array"
                          type: "object"
                        namespaceSelector:
                          description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector"
                          properties:
                            matchExpressions:
                              description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector"
                              items:
                                description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector"
                                properties:
                                  key:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector"
                                    type: "string"
                                  operator:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector"
                                    type: "string"
                                  values:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector"
                                    items:
                                      description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector"
                                      type: "string"
                                    type: "array"
                                type: "object"
                              type: "array"
                            matchLabels:
                              additionalProperties:
                                type: "string"
                              description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector"
                              type: "object"
                          type: "object"
                        podSelector:
                          description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                          properties:
                            matchExpressions:
                              description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                              items:
                                description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                                properties:
                                  key:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                                    type: "string"
                                  operator:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                                    type: "string"
                                  values:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                                    items:
                                      description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                                      type: "string"
                                    type: "array"
                                type: "object"
                              type: "array"
                            matchLabels:
                              additionalProperties:
                                type: "string"
                              description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                              type: "object"
                          type: "object"
                      type: "object"
                    maxItems: 32
                    type: "array"
                type: "object"
              paused:
                default: false
                description: "Pauses reconciliation. The operator still reports the status, but it changes, repairs and restarts nothing. The members keep serving. Default: false."
                type: "boolean"
              podTemplate:
                description: "Additional settings for the members' pods."
                properties:
                  affinity:
                    description: "The affinity and anti-affinity of the pods."
                    properties:
                      nodeAffinity:
                        description: "See kubectl explain pod.spec.affinity.nodeAffinity"
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            description: "See kubectl explain pod.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution"
                            items:
                              description: "See kubectl explain pod.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution"
                              properties:
                                preference:
                                  description: "See kubectl explain pod.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.preference"
                                  properties:
                                    matchExpressions:
                                      description: "See kubectl explain pod.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.preference.matchExpressions"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.preference.matchExpressions"
                                        properties:
                                          key:
                                            description: "See kubectl explain pod.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.preference.matchExpressions.key"
                                            type: "string"
                                          operator:
                                            description: "See kubectl explain pod.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.preference.matchExpressions.operator"
                                            type: "string"
                                          values:
                                            description: "See kubectl explain pod.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.preference.matchExpressions.values"
                                            items:
                                              description: "See kubectl explain pod.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.preference.matchExpressions.values"
                                              type: "string"
                                            type: "array"
                                        type: "object"
                                      type: "array"
                                    matchFields:
                                      description: "See kubectl explain pod.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.preference.matchFields"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.preference.matchFields"
                                        properties:
                                          key:
                                            description: "See kubectl explain pod.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.preference.matchFields.key"
                                            type: "string"
                                          operator:
                                            description: "See kubectl explain pod.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.preference.matchFields.operator"
                                            type: "string"
                                          values:
                                            description: "See kubectl explain pod.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.preference.matchFields.values"
                                            items:
                                              description: "See kubectl explain pod.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.preference.matchFields.values"
                                              type: "string"
                                            type: "array"
                                        type: "object"
                                      type: "array"
                                  type: "object"
                                weight:
                                  description: "See kubectl explain pod.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.weight"
                                  maximum: 2147483647
                                  minimum: -2147483648
                                  type: "integer"
                              type: "object"
                            type: "array"
                          requiredDuringSchedulingIgnoredDuringExecution:
                            description: "See kubectl explain pod.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution"
                            properties:
                              nodeSelectorTerms:
                                description: "See kubectl explain pod.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms"
                                items:
                                  description: "See kubectl explain pod.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms"
                                  properties:
                                    matchExpressions:
                                      description: "See kubectl explain pod.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms.matchExpressions"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms.matchExpressions"
                                        properties:
                                          key:
                                            description: "See kubectl explain pod.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms.matchExpressions.key"
                                            type: "string"
                                          operator:
                                            description: "See kubectl explain pod.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms.matchExpressions.operator"
                                            type: "string"
                                          values:
                                            description: "See kubectl explain pod.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms.matchExpressions.values"
                                            items:
                                              description: "See kubectl explain pod.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms.matchExpressions.values"
                                              type: "string"
                                            type: "array"
                                        type: "object"
                                      type: "array"
                                    matchFields:
                                      description: "See kubectl explain pod.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms.matchFields"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms.matchFields"
                                        properties:
                                          key:
                                            description: "See kubectl explain pod.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms.matchFields.key"
                                            type: "string"
                                          operator:
                                            description: "See kubectl explain pod.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms.matchFields.operator"
                                            type: "string"
                                          values:
                                            description: "See kubectl explain pod.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms.matchFields.values"
                                            items:
                                              description: "See kubectl explain pod.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms.matchFields.values"
                                              type: "string"
                                            type: "array"
                                        type: "object"
                                      type: "array"
                                  type: "object"
                                type: "array"
                            type: "object"
                        type: "object"
                      podAffinity:
                        description: "See kubectl explain pod.spec.affinity.podAffinity"
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution"
                            items:
                              description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution"
                              properties:
                                podAffinityTerm:
                                  description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm"
                                  properties:
                                    labelSelector:
                                      description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector"
                                      properties:
                                        matchExpressions:
                                          description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector"
                                          items:
                                            description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector"
                                            properties:
                                              key:
                                                description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector"
                                                type: "string"
                                              operator:
                                                description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector"
                                                type: "string"
                                              values:
                                                description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector"
                                                items:
                                                  description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector"
                                                  type: "string"
                                                type: "array"
                                            type: "object"
                                          type: "array"
                                        matchLabels:
                                          additionalProperties:
                                            type: "string"
                                          description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector"
                                          type: "object"
                                      type: "object"
                                    matchLabelKeys:
                                      description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.matchLabelKeys"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.matchLabelKeys"
                                        type: "string"
                                      type: "array"
                                    mismatchLabelKeys:
                                      description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.mismatchLabelKeys"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.mismatchLabelKeys"
                                        type: "string"
                                      type: "array"
                                    namespaceSelector:
                                      description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector"
                                      properties:
                                        matchExpressions:
                                          description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector"
                                          items:
                                            description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector"
                                            properties:
                                              key:
                                                description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector"
                                                type: "string"
                                              operator:
                                                description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector"
                                                type: "string"
                                              values:
                                                description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector"
                                                items:
                                                  description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector"
                                                  type: "string"
                                                type: "array"
                                            type: "object"
                                          type: "array"
                                        matchLabels:
                                          additionalProperties:
                                            type: "string"
                                          description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector"
                                          type: "object"
                                      type: "object"
                                    namespaces:
                                      description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaces"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaces"
                                        type: "string"
                                      type: "array"
                                    topologyKey:
                                      description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.topologyKey"
                                      type: "string"
                                  type: "object"
                                weight:
                                  description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.weight"
                                  maximum: 2147483647
                                  minimum: -2147483648
                                  type: "integer"
                              type: "object"
                            type: "array"
                          requiredDuringSchedulingIgnoredDuringExecution:
                            description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution"
                            items:
                              description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution"
                              properties:
                                labelSelector:
                                  description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector"
                                  properties:
                                    matchExpressions:
                                      description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector"
                                        properties:
                                          key:
                                            description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector"
                                            type: "string"
                                          operator:
                                            description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector"
                                            type: "string"
                                          values:
                                            description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector"
                                            items:
                                              description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector"
                                              type: "string"
                                            type: "array"
                                        type: "object"
                                      type: "array"
                                    matchLabels:
                                      additionalProperties:
                                        type: "string"
                                      description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector"
                                      type: "object"
                                  type: "object"
                                matchLabelKeys:
                                  description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.matchLabelKeys"
                                  items:
                                    description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.matchLabelKeys"
                                    type: "string"
                                  type: "array"
                                mismatchLabelKeys:
                                  description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.mismatchLabelKeys"
                                  items:
                                    description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.mismatchLabelKeys"
                                    type: "string"
                                  type: "array"
                                namespaceSelector:
                                  description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector"
                                  properties:
                                    matchExpressions:
                                      description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector"
                                        properties:
                                          key:
                                            description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector"
                                            type: "string"
                                          operator:
                                            description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector"
                                            type: "string"
                                          values:
                                            description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector"
                                            items:
                                              description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector"
                                              type: "string"
                                            type: "array"
                                        type: "object"
                                      type: "array"
                                    matchLabels:
                                      additionalProperties:
                                        type: "string"
                                      description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector"
                                      type: "object"
                                  type: "object"
                                namespaces:
                                  description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaces"
                                  items:
                                    description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaces"
                                    type: "string"
                                  type: "array"
                                topologyKey:
                                  description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.topologyKey"
                                  type: "string"
                              type: "object"
                            type: "array"
                        type: "object"
                      podAntiAffinity:
                        description: "See kubectl explain pod.spec.affinity.podAntiAffinity"
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution"
                            items:
                              description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution"
                              properties:
                                podAffinityTerm:
                                  description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm"
                                  properties:
                                    labelSelector:
                                      description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector"
                                      properties:
                                        matchExpressions:
                                          description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector"
                                          items:
                                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector"
                                            properties:
                                              key:
                                                description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector"
                                                type: "string"
                                              operator:
                                                description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector"
                                                type: "string"
                                              values:
                                                description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector"
                                                items:
                                                  description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector"
                                                  type: "string"
                                                type: "array"
                                            type: "object"
                                          type: "array"
                                        matchLabels:
                                          additionalProperties:
                                            type: "string"
                                          description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector"
                                          type: "object"
                                      type: "object"
                                    matchLabelKeys:
                                      description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.matchLabelKeys"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.matchLabelKeys"
                                        type: "string"
                                      type: "array"
                                    mismatchLabelKeys:
                                      description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.mismatchLabelKeys"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.mismatchLabelKeys"
                                        type: "string"
                                      type: "array"
                                    namespaceSelector:
                                      description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector"
                                      properties:
                                        matchExpressions:
                                          description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector"
                                          items:
                                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector"
                                            properties:
                                              key:
                                                description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector"
                                                type: "string"
                                              operator:
                                                description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector"
                                                type: "string"
                                              values:
                                                description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector"
                                                items:
                                                  description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector"
                                                  type: "string"
                                                type: "array"
                                            type: "object"
                                          type: "array"
                                        matchLabels:
                                          additionalProperties:
                                            type: "string"
                                          description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector"
                                          type: "object"
                                      type: "object"
                                    namespaces:
                                      description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaces"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaces"
                                        type: "string"
                                      type: "array"
                                    topologyKey:
                                      description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.topologyKey"
                                      type: "string"
                                  type: "object"
                                weight:
                                  description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.weight"
                                  maximum: 2147483647
                                  minimum: -2147483648
                                  type: "integer"
                              type: "object"
                            type: "array"
                          requiredDuringSchedulingIgnoredDuringExecution:
                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution"
                            items:
                              description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution"
                              properties:
                                labelSelector:
                                  description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector"
                                  properties:
                                    matchExpressions:
                                      description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector"
                                        properties:
                                          key:
                                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector"
                                            type: "string"
                                          operator:
                                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector"
                                            type: "string"
                                          values:
                                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector"
                                            items:
                                              description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector"
                                              type: "string"
                                            type: "array"
                                        type: "object"
                                      type: "array"
                                    matchLabels:
                                      additionalProperties:
                                        type: "string"
                                      description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector"
                                      type: "object"
                                  type: "object"
                                matchLabelKeys:
                                  description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.matchLabelKeys"
                                  items:
                                    description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.matchLabelKeys"
                                    type: "string"
                                  type: "array"
                                mismatchLabelKeys:
                                  description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.mismatchLabelKeys"
                                  items:
                                    description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.mismatchLabelKeys"
                                    type: "string"
                                  type: "array"
                                namespaceSelector:
                                  description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector"
                                  properties:
                                    matchExpressions:
                                      description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector"
                                        properties:
                                          key:
                                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector"
                                            type: "string"
                                          operator:
                                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector"
                                            type: "string"
                                          values:
                                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector"
                                            items:
                                              description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector"
                                              type: "string"
                                            type: "array"
                                        type: "object"
                                      type: "array"
                                    matchLabels:
                                      additionalProperties:
                                        type: "string"
                                      description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector"
                                      type: "object"
                                  type: "object"
                                namespaces:
                                  description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaces"
                                  items:
                                    description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaces"
                                    type: "string"
                                  type: "array"
                                topologyKey:
                                  description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.topologyKey"
                                  type: "string"
                              type: "object"
                            type: "array"
                        type: "object"
                    type: "object"
                  annotations:
                    additionalProperties:
                      maxLength: 4096
                      type: "string"
                    description: "Additional annotations for the pods. A change needs no restart."
                    maxProperties: 64
                    type: "object"
                  extraEnv:
                    description: "Additional environment variables for the members and backup Jobs, for example [{name: TZ, value: UTC}]."
                    items:
                      properties:
                        name:
                          description: "See kubectl explain pod.spec.containers.env.name"
                          type: "string"
                        value:
                          description: "See kubectl explain pod.spec.containers.env.value"
                          type: "string"
                        valueFrom:
                          description: "See kubectl explain pod.spec.containers.env.valueFrom"
                          properties:
                            configMapKeyRef:
                              description: "See kubectl explain pod.spec.containers.env.valueFrom.configMapKeyRef"
                              properties:
                                key:
                                  description: "See kubectl explain pod.spec.containers.env.valueFrom.configMapKeyRef.key"
                                  type: "string"
                                name:
                                  description: "See kubectl explain pod.spec.containers.env.valueFrom.configMapKeyRef.name"
                                  type: "string"
                                optional:
                                  description: "See kubectl explain pod.spec.containers.env.valueFrom.configMapKeyRef.optional"
                                  type: "boolean"
                              type: "object"
                            fieldRef:
                              description: "See kubectl explain pod.spec.containers.env.valueFrom.fieldRef"
                              properties:
                                apiVersion:
                                  description: "See kubectl explain pod.spec.containers.env.valueFrom.fieldRef.apiVersion"
                                  type: "string"
                                fieldPath:
                                  description: "See kubectl explain pod.spec.containers.env.valueFrom.fieldRef.fieldPath"
                                  type: "string"
                              type: "object"
                            fileKeyRef:
                              description: "See kubectl explain pod.spec.containers.env.valueFrom.fileKeyRef"
                              properties:
                                key:
                                  description: "See kubectl explain pod.spec.containers.env.valueFrom.fileKeyRef.key"
                                  type: "string"
                                optional:
                                  description: "See kubectl explain pod.spec.containers.env.valueFrom.fileKeyRef.optional"
                                  type: "boolean"
                                path:
                                  description: "See kubectl explain pod.spec.containers.env.valueFrom.fileKeyRef.path"
                                  type: "string"
                                volumeName:
                                  description: "See kubectl explain pod.spec.containers.env.valueFrom.fileKeyRef.volumeName"
                                  type: "string"
                              type: "object"
                            resourceFieldRef:
                              description: "See kubectl explain pod.spec.containers.env.valueFrom.resourceFieldRef"
                              properties:
                                containerName:
                                  description: "See kubectl explain pod.spec.containers.env.valueFrom.resourceFieldRef.containerName"
                                  type: "string"
                                divisor:
                                  anyOf:
                                  - type: "integer"
                                  - type: "string"
                                  description: "See kubectl explain pod.spec.containers.env.valueFrom.resourceFieldRef.divisor"
                                  minLength: 1
                                  x-kubernetes-int-or-string: true
                                resource:
                                  description: "See kubectl explain pod.spec.containers.env.valueFrom.resourceFieldRef.resource"
                                  type: "string"
                              type: "object"
                            secretKeyRef:
                              description: "See kubectl explain pod.spec.containers.env.valueFrom.secretKeyRef"
                              properties:
                                key:
                                  description: "See kubectl explain pod.spec.containers.env.valueFrom.secretKeyRef.key"
                                  type: "string"
                                name:
                                  description: "See kubectl explain pod.spec.containers.env.valueFrom.secretKeyRef.name"
                                  type: "string"
                                optional:
                                  description: "See kubectl explain pod.spec.containers.env.valueFrom.secretKeyRef.optional"
                                  type: "boolean"
                              type: "object"
                          type: "object"
                      type: "object"
                    maxItems: 64
                    type: "array"
                  labels:
                    additionalProperties:
                      maxLength: 63
                      pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                      type: "string"
                    description: "Additional labels for the pods. A change needs no restart."
                    maxProperties: 64
                    type: "object"
                  nodeSelector:
                    additionalProperties:
                      maxLength: 63
                      pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                      type: "string"
                    description: "Labels that a node must have, for example {disk: fast}."
                    maxProperties: 64
                    type: "object"
                  priorityClassName:
                    description: "The PriorityClass of the pods. A high priority protects members from preemption."
                    maxLength: 253
                    type: "string"
                  runtimeClassName:
                    description: "The RuntimeClass of the pods. Default: the node's default runtime."
                    maxLength: 253
                    type: "string"
                  schedulerName:
                    description: "The scheduler of the pods. Default: the scheduler of Kubernetes."
                    maxLength: 253
                    type: "string"
                  securityContext:
                    description: "The security context of the pods. Default: user, group and fsGroup 1001, or the IDs that the platform assigns, as on OpenShift."
                    properties:
                      appArmorProfile:
                        description: "See kubectl explain pod.spec.securityContext.appArmorProfile"
                        properties:
                          localhostProfile:
                            description: "See kubectl explain pod.spec.securityContext.appArmorProfile.localhostProfile"
                            type: "string"
                          type:
                            description: "See kubectl explain pod.spec.securityContext.appArmorProfile.type"
                            type: "string"
                        type: "object"
                      fsGroup:
                        description: "See kubectl explain pod.spec.securityContext.fsGroup"
                        type: "integer"
                      fsGroupChangePolicy:
                        description: "See kubectl explain pod.spec.securityContext.fsGroupChangePolicy"
                        type: "string"
                      runAsGroup:
                        description: "See kubectl explain pod.spec.securityContext.runAsGroup"
                        type: "integer"
                      runAsNonRoot:
                        description: "See kubectl explain pod.spec.securityContext.runAsNonRoot"
                        type: "boolean"
                      runAsUser:
                        description: "See kubectl explain pod.spec.securityContext.runAsUser"
                        type: "integer"
                      seLinuxChangePolicy:
                        description: "See kubectl explain pod.spec.securityContext.seLinuxChangePolicy"
                        type: "string"
                      seLinuxOptions:
                        description: "See kubectl explain pod.spec.securityContext.seLinuxOptions"
                        properties:
                          level:
                            description: "See kubectl explain pod.spec.securityContext.seLinuxOptions.level"
                            type: "string"
                          role:
                            description: "See kubectl explain pod.spec.securityContext.seLinuxOptions.role"
                            type: "string"
                          type:
                            description: "See kubectl explain pod.spec.securityContext.seLinuxOptions.type"
                            type: "string"
                          user:
                            description: "See kubectl explain pod.spec.securityContext.seLinuxOptions.user"
                            type: "string"
                        type: "object"
                      seccompProfile:
                        description: "See kubectl explain pod.spec.securityContext.seccompProfile"
                        properties:
                          localhostProfile:
                            description: "See kubectl explain pod.spec.securityContext.seccompProfile.localhostProfile"
                            type: "string"
                          type:
                            description: "See kubectl explain pod.spec.securityContext.seccompProfile.type"
                            type: "string"
                        type: "object"
                      supplementalGroups:
                        description: "See kubectl explain pod.spec.securityContext.supplementalGroups"
                        items:
                          description: "See kubectl explain pod.spec.securityContext.supplementalGroups"
                          type: "integer"
                        type: "array"
                      supplementalGroupsPolicy:
                        description: "See kubectl explain pod.spec.securityContext.supplementalGroupsPolicy"
                        type: "string"
                      sysctls:
                        description: "See kubectl explain pod.spec.securityContext.sysctls"
                        items:
                          description: "See kubectl explain pod.spec.securityContext.sysctls"
                          properties:
                            name:
                              description: "See kubectl explain pod.spec.securityContext.sysctls.name"
                              type: "string"
                            value:
                              description: "See kubectl explain pod.spec.securityContext.sysctls.value"
                              type: "string"
                          type: "object"
                        type: "array"
                      windowsOptions:
                        description: "See kubectl explain pod.spec.securityContext.windowsOptions"
                        properties:
                          gmsaCredentialSpec:
                            description: "See kubectl explain pod.spec.securityContext.windowsOptions.gmsaCredentialSpec"
                            type: "string"
                          gmsaCredentialSpecName:
                            description: "See kubectl explain pod.spec.securityContext.windowsOptions.gmsaCredentialSpecName"
                            type: "string"
                          hostProcess:
                            description: "See kubectl explain pod.spec.securityContext.windowsOptions.hostProcess"
                            type: "boolean"
                          runAsUserName:
                            description: "See kubectl explain pod.spec.securityContext.windowsOptions.runAsUserName"
                            type: "string"
                        type: "object"
                    type: "object"
                  terminationGracePeriodSeconds:
                    description: "How many seconds a member has to transfer its leadership and close its files. Default: 60."
                    minimum: 1
                    type: "integer"
                  tolerations:
                    description: "The tolerations of the pods. They also apply to the pods of backup Jobs."
                    items:
                      properties:
                        effect:
                          description: "See kubectl explain pod.spec.tolerations.effect"
                          type: "string"
                        key:
                          description: "See kubectl explain pod.spec.tolerations.key"
                          type: "string"
                        operator:
                          description: "See kubectl explain pod.spec.tolerations.operator"
                          type: "string"
                        tolerationSeconds:
                          description: "See kubectl explain pod.spec.tolerations.tolerationSeconds"
                          type: "integer"
                        value:
                          description: "See kubectl explain pod.spec.tolerations.value"
                          type: "string"
                      type: "object"
                    maxItems: 64
                    type: "array"
                  topologySpreadConstraints:
                    description: "How the members are spread. Default: over nodes and, if possible, over zones."
                    items:
                      properties:
                        labelSelector:
                          description: "See kubectl explain pod.spec.topologySpreadConstraints.labelSelector"
                          properties:
                            matchExpressions:
                              description: "See kubectl explain pod.spec.topologySpreadConstraints.labelSelector"
                              items:
                                description: "See kubectl explain pod.spec.topologySpreadConstraints.labelSelector"
                                properties:
                                  key:
                                    description: "See kubectl explain pod.spec.topologySpreadConstraints.labelSelector"
                                    type: "string"
                                  operator:
                                    description: "See kubectl explain pod.spec.topologySpreadConstraints.labelSelector"
                                    type: "string"
                                  values:
                                    description: "See kubectl explain pod.spec.topologySpreadConstraints.labelSelector"
                                    items:
                                      description: "See kubectl explain pod.spec.topologySpreadConstraints.labelSelector"
                                      type: "string"
                                    type: "array"
                                type: "object"
                              type: "array"
                            matchLabels:
                              additionalProperties:
                                type: "string"
                              description: "See kubectl explain pod.spec.topologySpreadConstraints.labelSelector"
                              type: "object"
                          type: "object"
                        matchLabelKeys:
                          description: "See kubectl explain pod.spec.topologySpreadConstraints.matchLabelKeys"
                          items:
                            description: "See kubectl explain pod.spec.topologySpreadConstraints.matchLabelKeys"
                            type: "string"
                          type: "array"
                        maxSkew:
                          description: "See kubectl explain pod.spec.topologySpreadConstraints.maxSkew"
                          maximum: 2147483647
                          minimum: -2147483648
                          type: "integer"
                        minDomains:
                          description: "See kubectl explain pod.spec.topologySpreadConstraints.minDomains"
                          maximum: 2147483647
                          minimum: -2147483648
                          type: "integer"
                        nodeAffinityPolicy:
                          description: "See kubectl explain pod.spec.topologySpreadConstraints.nodeAffinityPolicy"
                          type: "string"
                        nodeTaintsPolicy:
                          description: "See kubectl explain pod.spec.topologySpreadConstraints.nodeTaintsPolicy"
                          type: "string"
                        topologyKey:
                          description: "See kubectl explain pod.spec.topologySpreadConstraints.topologyKey"
                          type: "string"
                        whenUnsatisfiable:
                          description: "See kubectl explain pod.spec.topologySpreadConstraints.whenUnsatisfiable"
                          type: "string"
                      type: "object"
                    maxItems: 16
                    type: "array"
                type: "object"
              quotaBytes:
                description: "The maximum size of the database, in bytes or as a quantity such as 8Gi, and at least 64Mi. When it is reached, writes are rejected until space is freed. Default: 2147483648 (2 GiB)."
                minLength: 1
                minimum: 67108864
                pattern: "^[0-9]{1,15}$|^[0-9]{1,6}([.][0-9]{1,3})?([KMGT]i|[kMGT])$"
                x-kubernetes-int-or-string: true
                x-kubernetes-validations:
                - message: "quotaBytes must be at least 64Mi"
                  rule: "quantity(string(self)).asApproximateFloat() >= 67108864.0"
              quotas:
                description: "Limits on the keys below prefixes. A write over a quota is rejected, and writes to other prefixes continue. The operator removes only the quotas that it has set."
                items:
                  properties:
                    maxBytes:
                      anyOf:
                      - type: "integer"
                      - type: "string"
                      description: "The maximum size of the current keys and values below the prefix, for example 100Mi. Default: unlimited."
                      minLength: 1
                      x-kubernetes-int-or-string: true
                    maxKeys:
                      description: "The maximum number of keys below the prefix. Default: unlimited."
                      minimum: 1
                      type: "integer"
                    prefix:
                      description: "The key prefix, for example shop/web/. The empty string matches all keys."
                      maxLength: 256
                      pattern: "^[^\\x00-\\x1f\\x7f]*$"
                      type: "string"
                  required:
                  - "prefix"
                  type: "object"
                  x-kubernetes-validations:
                  - message: "a quota must have maxBytes, maxKeys or both"
                    rule: "has(self.maxBytes) || has(self.maxKeys)"
                maxItems: 64
                type: "array"
              replicas:
                default: 3
                description: "The number of voting members: 1, 3, 5 or 7. Three members tolerate one failure, and five tolerate two. It can be changed at any time. Default: 3."
                maximum: 2147483647
                minimum: -2147483648
                type: "integer"
                x-kubernetes-validations:
                - message: "replicas must be 1, 3, 5 or 7"
                  rule: "self in [1, 3, 5, 7]"
              resources:
                description: "CPU and memory of each member's container. The JVM uses half of a memory limit for its heap. Default: requests of 100m and 384Mi, and no limits."
                properties:
                  claims:
                    description: "See kubectl explain pod.spec.containers.resources.claims"
                    items:
                      description: "See kubectl explain pod.spec.containers.resources.claims"
                      properties:
                        name:
                          description: "See kubectl explain pod.spec.containers.resources.claims.name"
                          type: "string"
                        request:
                          description: "See kubectl explain pod.spec.containers.resources.claims.request"
                          type: "string"
                      type: "object"
                    type: "array"
                  limits:
                    additionalProperties:
                      anyOf:
                      - type: "integer"
                      - type: "string"
                      minLength: 1
                      x-kubernetes-int-or-string: true
                    description: "See kubectl explain pod.spec.containers.resources.limits"
                    type: "object"
                  requests:
                    additionalProperties:
                      anyOf:
                      - type: "integer"
                      - type: "string"
                      minLength: 1
                      x-kubernetes-int-or-string: true
                    description: "See kubectl explain pod.spec.containers.resources.requests"
                    type: "object"
                type: "object"
              services:
                description: "The Services that clients connect to."
                properties:
                  client:
                    description: "The Service CLUSTER-client, which selects all voters that are serving."
                    properties:
                      annotations:
                        additionalProperties:
                          maxLength: 4096
                          type: "string"
                        description: "Annotations of the Service, for example to configure a cloud load balancer."
                        maxProperties: 64
                        type: "object"
                      externalTrafficPolicy:
                        description: "With Local, a node sends external traffic only to its own members, which see the client's address. Default: Cluster."
                        enum:
                        - "Cluster"
                        - "Local"
                        type: "string"
                      internalTrafficPolicy:
                        description: "With Local, a pod reaches only the members on its own node. Default: Cluster."
                        enum:
                        - "Cluster"
                        - "Local"
                        type: "string"
                      ipFamilies:
                        description: "The IP families of the Service, for example [IPv6, IPv4]. The first one cannot be changed. Default: Kubernetes chooses."
                        items:
                          enum:
                          - "IPv4"
                          - "IPv6"
                          type: "string"
                        maxItems: 2
                        minItems: 1
                        type: "array"
                      ipFamilyPolicy:
                        description: "Whether the Service has one IP family or both. Default: SingleStack for a new Service. An existing Service keeps its policy."
                        enum:
                        - "PreferDualStack"
                        - "RequireDualStack"
                        - "SingleStack"
                        type: "string"
                      labels:
                        additionalProperties:
                          maxLength: 63
                          pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                          type: "string"
                        description: "Additional labels for the Service."
                        maxProperties: 64
                        type: "object"
                      loadBalancerClass:
                        description: "The load balancer implementation, for example service.k8s.aws/nlb. It cannot be changed while the type is LoadBalancer."
                        maxLength: 317
                        minLength: 1
                        type: "string"
                      loadBalancerSourceRanges:
                        description: "The client addresses that the load balancer admits, for example [203.0.113.0/24]. Default: all addresses."
                        items:
                          maxLength: 49
                          type: "string"
                        maxItems: 64
                        type: "array"
                      type:
                        default: "ClusterIP"
                        description: "Type of the Service: ClusterIP, NodePort or LoadBalancer. Default: ClusterIP."
                        enum:
                        - "ClusterIP"
                        - "LoadBalancer"
                        - "NodePort"
                        type: "string"
                    type: "object"
                    x-kubernetes-validations:
                    - message: "loadBalancerClass and loadBalancerSourceRanges require the type LoadBalancer"
                      rule: "self.type == 'LoadBalancer' || !(has(self.loadBalancerClass) || has(self.loadBalancerSourceRanges))"
                    - message: "externalTrafficPolicy requires the type NodePort or LoadBalancer"
                      rule: "self.type != 'ClusterIP' || !has(self.externalTrafficPolicy)"
                    - message: "each source range must be in CIDR notation, such as 203.0.113.0/24"
                      rule: "!has(self.loadBalancerSourceRanges) || self.loadBalancerSourceRanges.all(range, range.matches('^(((25[0-5]|(2[0-4]|1[0-9]|[1-9]?)[0-9])[.]){3}(25[0-5]|(2[0-4]|1[0-9]|[1-9]?)[0-9])/([12]?[0-9]|3[0-2])|[0-9a-fA-F]*:[0-9a-fA-F:]+/([0-9]{1,2}|1[01][0-9]|12[0-8]))$'))"
                    - message: "two ipFamilies must differ, and require the ipFamilyPolicy PreferDualStack or RequireDualStack"
                      rule: "!has(self.ipFamilies) || size(self.ipFamilies) < 2 || (self.ipFamilies[0] != self.ipFamilies[1] && has(self.ipFamilyPolicy) && self.ipFamilyPolicy != 'SingleStack')"
                    - message: "Kubernetes cannot change the class of a load balancer; change the type to ClusterIP first, which deletes the load balancer"
                      rule: "self.type != 'LoadBalancer' || oldSelf.type != 'LoadBalancer' || (has(self.loadBalancerClass) == has(oldSelf.loadBalancerClass) && (!has(self.loadBalancerClass) || self.loadBalancerClass == oldSelf.loadBalancerClass))"
                    - message: "Kubernetes cannot change the first IP family of a Service; add the other family as the second one"
                      rule: "!has(self.ipFamilies) || !has(oldSelf.ipFamilies) || self.ipFamilies[0] == oldSelf.ipFamilies[0]"
                  external:
                    description: "A second Service, CLUSTER-external, for clients outside the Kubernetes cluster. Default: none is created."
                    properties:
                      annotations:
                        additionalProperties:
                          maxLength: 4096
                          type: "string"
                        description: "Annotations of the Service, for example to configure a cloud load balancer."
                        maxProperties: 64
                        type: "object"
                      externalTrafficPolicy:
                        description: "With Local, a node sends external traffic only to its own members, which see the client's address. Default: Cluster."
                        enum:
                        - "Cluster"
                        - "Local"
                        type: "string"
                      internalTrafficPolicy:
                        description: "With Local, a pod reaches only the members on its own node. Default: Cluster."
                        enum:
                        - "Cluster"
                        - "Local"
                        type: "string"
                      ipFamilies:
                        description: "The IP families of the Service, for example [IPv6, IPv4]. The first one cannot be changed. Default: Kubernetes chooses."
                        items:
                          enum:
                          - "IPv4"
                          - "IPv6"
                          type: "string"
                        maxItems: 2
                        minItems: 1
                        type: "array"
                      ipFamilyPolicy:
                        description: "Whether the Service has one IP family or both. Default: SingleStack for a new Service. An existing Service keeps its policy."
                        enum:
                        - "PreferDualStack"
                        - "RequireDualStack"
                        - "SingleStack"
                        type: "string"
                      labels:
                        additionalProperties:
                          maxLength: 63
                          pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                          type: "string"
                        description: "Additional labels for the Service."
                        maxProperties: 64
                        type: "object"
                      loadBalancerClass:
                        description: "The load balancer implementation, for example service.k8s.aws/nlb. It cannot be changed while the type is LoadBalancer."
                        maxLength: 317
                        minLength: 1
                        type: "string"
                      loadBalancerSourceRanges:
                        description: "The client addresses that the load balancer admits, for example [203.0.113.0/24]. Default: all addresses."
                        items:
                          maxLength: 49
                          type: "string"
                        maxItems: 64
                        type: "array"
                      type:
                        default: "ClusterIP"
                        description: "Type of the Service: ClusterIP, NodePort or LoadBalancer. Default: ClusterIP."
                        enum:
                        - "ClusterIP"
                        - "LoadBalancer"
                        - "NodePort"
                        type: "string"
                    type: "object"
                    x-kubernetes-validations:
                    - message: "loadBalancerClass and loadBalancerSourceRanges require the type LoadBalancer"
                      rule: "self.type == 'LoadBalancer' || !(has(self.loadBalancerClass) || has(self.loadBalancerSourceRanges))"
                    - message: "externalTrafficPolicy requires the type NodePort or LoadBalancer"
                      rule: "self.type != 'ClusterIP' || !has(self.externalTrafficPolicy)"
                    - message: "each source range must be in CIDR notation, such as 203.0.113.0/24"
                      rule: "!has(self.loadBalancerSourceRanges) || self.loadBalancerSourceRanges.all(range, range.matches('^(((25[0-5]|(2[0-4]|1[0-9]|[1-9]?)[0-9])[.]){3}(25[0-5]|(2[0-4]|1[0-9]|[1-9]?)[0-9])/([12]?[0-9]|3[0-2])|[0-9a-fA-F]*:[0-9a-fA-F:]+/([0-9]{1,2}|1[01][0-9]|12[0-8]))$'))"
                    - message: "two ipFamilies must differ, and require the ipFamilyPolicy PreferDualStack or RequireDualStack"
                      rule: "!has(self.ipFamilies) || size(self.ipFamilies) < 2 || (self.ipFamilies[0] != self.ipFamilies[1] && has(self.ipFamilyPolicy) && self.ipFamilyPolicy != 'SingleStack')"
                    - message: "Kubernetes cannot change the class of a load balancer; change the type to ClusterIP first, which deletes the load balancer"
                      rule: "self.type != 'LoadBalancer' || oldSelf.type != 'LoadBalancer' || (has(self.loadBalancerClass) == has(oldSelf.loadBalancerClass) && (!has(self.loadBalancerClass) || self.loadBalancerClass == oldSelf.loadBalancerClass))"
                    - message: "Kubernetes cannot change the first IP family of a Service; add the other family as the second one"
                      rule: "!has(self.ipFamilies) || !has(oldSelf.ipFamilies) || self.ipFamilies[0] == oldSelf.ipFamilies[0]"
                type: "object"
              spread:
                description: "How the members are spread over nodes and zones."
                properties:
                  rebalanceAfter:
                    description: "How long a better node must be usable before a member moves there, for example 1h, or never. Default: the annotation kvorum.io/rebalance-after, or 5m."
                    pattern: "^(never|[0-9]{1,6}[smhd])$"
                    type: "string"
                  require:
                    description: "Makes the spread over nodes (Node) or zones (Zone) mandatory. A pod that would break it stays Pending. Default: the spread is only preferred."
                    enum:
                    - "Node"
                    - "Zone"
                    type: "string"
                type: "object"
              standby:
                description: "Makes a new cluster a read-only copy of another etcd or Kvorum cluster, until a KvorumOperation promotes it. A cluster that has its own data, or that was promoted, follows only after a follow operation."
                properties:
                  caSecretRef:
                    description: "Name of a Secret with the CA certificate of the source, under the key ca.crt. Default: the system's trusted CAs."
                    maxLength: 253
                    type: "string"
                  certificateSecretRef:
                    description: "Name of a Secret with a client certificate for the source, under the keys tls.crt and tls.key."
                    maxLength: 253
                    type: "string"
                  endpoints:
                    description: "Client URLs of the source, for example [https://etcd.example:2379]. A change restarts no member."
                    items:
                      maxLength: 300
                      type: "string"
                    maxItems: 16
                    minItems: 1
                    type: "array"
                  maxLagSeconds:
                    default: 30
                    description: "With a greater lag than this, the condition StandbyInSync is false. Default: 30."
                    maximum: 2147483647
                    minimum: 1
                    type: "integer"
                  passwordSecretRef:
                    description: "Name of a Secret with that user's password, under the key password. The operator also logs in to the standby with it, because a standby has the source's users."
                    maxLength: 253
                    type: "string"
                  username:
                    default: "root"
                    description: "A user of the source that has the root role. It is used only with passwordSecretRef. Default: root."
                    maxLength: 253
                    minLength: 1
                    pattern: "^[^\\x00-\\x1f\\x7f]*$"
                    type: "string"
                required:
                - "endpoints"
                type: "object"
                x-kubernetes-validations:
                - message: "each endpoint must be http://HOST:PORT or https://HOST:PORT"
                  rule: "self.endpoints.all(url, url.matches('^https?://[^/@, ]+:[0-9]{1,5}$'))"
              storage:
                description: "The members' PVCs."
                properties:
                  annotations:
                    additionalProperties:
                      maxLength: 4096
                      type: "string"
                    description: "Additional annotations for the members' PVCs. A change also applies to existing PVCs."
                    maxProperties: 64
                    type: "object"
                  labels:
                    additionalProperties:
                      maxLength: 63
                      pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                      type: "string"
                    description: "Additional labels for the members' PVCs. A change also applies to existing PVCs."
                    maxProperties: 64
                    type: "object"
                  retention:
                    description: "What happens to a PVC when its member is gone."
                    properties:
                      whenDeleted:
                        default: "Retain"
                        description: "Whether the PVCs are kept (Retain) or deleted (Delete) when the cluster is deleted. Default: Retain."
                        enum:
                        - "Delete"
                        - "Retain"
                        type: "string"
                      whenRemoved:
                        default: "Delete"
                        description: "Whether a PVC is kept (Retain) or deleted (Delete) when its member is removed or replaced. The other members have the same data. Default: Delete."
                        enum:
                        - "Delete"
                        - "Retain"
                        type: "string"
                    type: "object"
                  size:
                    anyOf:
                    - type: "integer"
                    - type: "string"
                    description: "Size of each member's PVC, for example 8Gi, and at least 64Mi. Plan for twice the database quota. A lower size applies only to new PVCs, because volumes cannot shrink."
                    minLength: 1
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: "storage.size must be at least 64Mi"
                      rule: "quantity(string(self)).compareTo(quantity('64Mi')) >= 0"
                  storageClassName:
                    description: "The StorageClass of the PVCs. A change replaces the members one at a time. Default: new PVCs get the default StorageClass."
                    maxLength: 253
                    type: "string"
                  volumeAttributesClassName:
                    description: "The VolumeAttributesClass of the PVCs, which sets their IOPS or throughput. A change also applies to existing PVCs."
                    maxLength: 253
                    type: "string"
                required:
                - "size"
                type: "object"
              tls:
                default:
                  client:
                    mode: "Managed"
                    clientAuth: "Optional"
                  peer:
                    mode: "Managed"
                    clientAuth: "Optional"
                description: "TLS and mTLS. Default: all connections use TLS, with certificates that the operator issues and renews."
                properties:
                  caOverlap:
                    description: "How long clients get to load their files at each step of a change of CA, for example 24h. Default: the annotation kvorum.io/ca-overlap, or 2m."
                    pattern: "^[0-9]{1,6}[smhd]$"
                    type: "string"
                  client:
                    default:
                      mode: "Managed"
                      clientAuth: "Optional"
                    description: "TLS between clients and members. It cannot be enabled or disabled after the cluster is created."
                    properties:
                      clientAuth:
                        default: "Optional"
                        description: "Whether clients must present a certificate (mTLS). Required enforces one, and Optional and None do not. Members always present certificates to each other. Default: Optional."
                        enum:
                        - "None"
                        - "Optional"
                        - "Required"
                        type: "string"
                      extraNames:
                        description: "For tls.client, additional DNS names and IP addresses (SANs) for the members' certificates, for example [etcd.example.com, 203.0.113.7]. The addresses of the cluster's load balancers are added automatically. A change restarts no member."
                        items:
                          maxLength: 253
                          minLength: 1
                          pattern: "^((\\*\\.)?[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*|([0-9a-fA-F]{1,4}:){7}[0-9a-fA-F]{1,4}|([0-9a-fA-F]{1,4}(:[0-9a-fA-F]{1,4}){0,5})?::([0-9a-fA-F]{1,4}(:[0-9a-fA-F]{1,4}){0,5})?)$"
                          type: "string"
                        maxItems: 32
                        type: "array"
                      issuerRef:
                        description: "For mode CertManager, the issuer to use."
                        properties:
                          group:
                            default: "cert-manager.io"
                            description: "The API group of the issuer. Change it for an external issuer. Default: cert-manager.io."
                            maxLength: 253
                            type: "string"
                          kind:
                            default: "Issuer"
                            description: "Issuer (in this namespace) or ClusterIssuer. Default: Issuer."
                            maxLength: 63
                            type: "string"
                          name:
                            description: "Name of the issuer."
                            maxLength: 253
                            type: "string"
                        required:
                        - "name"
                        type: "object"
                      mode:
                        default: "Managed"
                        description: "Who issues the certificates: Managed (the operator, which also renews them), CertManager (a cert-manager issuer), Secret (you) or Disabled (no encryption). Default: Managed."
                        enum:
                        - "CertManager"
                        - "Disabled"
                        - "Managed"
                        - "Secret"
                        type: "string"
                      secretRef:
                        description: "For mode Secret, the name of a Secret with ca.crt, tls.crt and tls.key for all members. The certificate's SANs must cover *.CLUSTER-peer.NAMESPACE.svc and CLUSTER-client.NAMESPACE.svc."
                        maxLength: 253
                        type: "string"
                    required:
                    - "mode"
                    type: "object"
                    x-kubernetes-validations:
                    - message: "secretRef is required with mode Secret, and is not allowed with other modes"
                      rule: "(self.mode == 'Secret') == has(self.secretRef)"
                    - message: "issuerRef is required with mode CertManager, and is not allowed with other modes"
                      rule: "(self.mode == 'CertManager') == has(self.issuerRef)"
                    - message: "extraNames requires mode Managed or CertManager"
                      rule: "!has(self.extraNames) || self.mode in ['Managed', 'CertManager']"
                  peer:
                    default:
                      mode: "Managed"
                      clientAuth: "Optional"
                    description: "TLS between members. It cannot be enabled or disabled after the cluster is created."
                    properties:
                      clientAuth:
                        default: "Optional"
                        description: "Whether clients must present a certificate (mTLS). Required enforces one, and Optional and None do not. Members always present certificates to each other. Default: Optional."
                        enum:
                        - "None"
                        - "Optional"
                        - "Required"
                        type: "string"
                      extraNames:
                        description: "For tls.client, additional DNS names and IP addresses (SANs) for the members' certificates, for example [etcd.example.com, 203.0.113.7]. The addresses of the cluster's load balancers are added automatically. A change restarts no member."
                        items:
                          maxLength: 253
                          minLength: 1
                          pattern: "^((\\*\\.)?[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*|([0-9a-fA-F]{1,4}:){7}[0-9a-fA-F]{1,4}|([0-9a-fA-F]{1,4}(:[0-9a-fA-F]{1,4}){0,5})?::([0-9a-fA-F]{1,4}(:[0-9a-fA-F]{1,4}){0,5})?)$"
                          type: "string"
                        maxItems: 32
                        type: "array"
                      issuerRef:
                        description: "For mode CertManager, the issuer to use."
                        properties:
                          group:
                            default: "cert-manager.io"
                            description: "The API group of the issuer. Change it for an external issuer. Default: cert-manager.io."
                            maxLength: 253
                            type: "string"
                          kind:
                            default: "Issuer"
                            description: "Issuer (in this namespace) or ClusterIssuer. Default: Issuer."
                            maxLength: 63
                            type: "string"
                          name:
                            description: "Name of the issuer."
                            maxLength: 253
                            type: "string"
                        required:
                        - "name"
                        type: "object"
                      mode:
                        default: "Managed"
                        description: "Who issues the certificates: Managed (the operator, which also renews them), CertManager (a cert-manager issuer), Secret (you) or Disabled (no encryption). Default: Managed."
                        enum:
                        - "CertManager"
                        - "Disabled"
                        - "Managed"
                        - "Secret"
                        type: "string"
                      secretRef:
                        description: "For mode Secret, the name of a Secret with ca.crt, tls.crt and tls.key for all members. The certificate's SANs must cover *.CLUSTER-peer.NAMESPACE.svc and CLUSTER-client.NAMESPACE.svc."
                        maxLength: 253
                        type: "string"
                    required:
                    - "mode"
                    type: "object"
                    x-kubernetes-validations:
                    - message: "secretRef is required with mode Secret, and is not allowed with other modes"
                      rule: "(self.mode == 'Secret') == has(self.secretRef)"
                    - message: "issuerRef is required with mode CertManager, and is not allowed with other modes"
                      rule: "(self.mode == 'CertManager') == has(self.issuerRef)"
                    - message: "extraNames requires mode Managed or CertManager"
                      rule: "!has(self.extraNames) || self.mode in ['Managed', 'CertManager']"
                type: "object"
                x-kubernetes-validations:
                - message: "extraNames is for tls.client only"
                  rule: "!has(self.peer) || !has(self.peer.extraNames)"
              update:
                description: "How rolling updates are performed."
                properties:
                  leader:
                    default: "TransferThenRestart"
                    description: "What happens when only the leader is left to restart. TransferThenRestart transfers its leadership and restarts it. WaitForUser leaves that to you. Default: TransferThenRestart."
                    enum:
                    - "TransferThenRestart"
                    - "WaitForUser"
                    type: "string"
                  maintenanceWindows:
                    description: "The time windows in which members may be restarted for a change, for example [{schedule: \"0 4 * * *\", durationMinutes: 120}]. Default: any time."
                    items:
                      properties:
                        durationMinutes:
                          description: "How many minutes the window stays open. Default: 60."
                          maximum: 10080
                          minimum: 1
                          type: "integer"
                        schedule:
                          description: "When the window opens, as a cron expression with five fields (minute, hour, day of month, month, day of week), for example 0 4 * * 0."
                          maxLength: 128
                          type: "string"
                        timeZone:
                          description: "Time zone of the schedule, for example Europe/Berlin. Default: UTC."
                          maxLength: 64
                          type: "string"
                      required:
                      - "schedule"
                      type: "object"
                    maxItems: 16
                    type: "array"
                  maxLagEntries:
                    default: 1000
                    description: "How many Raft log entries a member may lag behind the leader and still count as caught up. Default: 1000."
                    minimum: 0
                    type: "integer"
                  minReadySeconds:
                    default: 10
                    description: "How many seconds a restarted member must stay healthy before the next one is restarted. Default: 10."
                    maximum: 86400
                    minimum: 0
                    type: "integer"
                  progressDeadlineSeconds:
                    default: 1800
                    description: "How many seconds the update of one member may take without progress before it counts as failed. Default: 1800."
                    maximum: 604800
                    minimum: 1
                    type: "integer"
                  strategy:
                    default: "Rolling"
                    description: "Who restarts the members after a change: Rolling (the operator, one at a time and the leader last) or Manual (you, by deleting pods or with a KvorumOperation). Default: Rolling."
                    enum:
                    - "Manual"
                    - "Rolling"
                    type: "string"
                type: "object"
              version:
                description: "The Kvorum version that the members run, which is also the tag of their image, for example 0.9.0. It must be 0.8.0 or later. A change causes a rolling update. Raise it by one minor version at a time. A hibernated cluster of a version before 0.8.0 can skip versions. The condition RollbackPossible says to which version the cluster can return."
                maxLength: 64
                pattern: "^[0-9]{1,4}\\.[0-9]{1,4}\\.[0-9]{1,4}(-[0-9A-Za-z.-]+)?$"
                type: "string"
            required:
            - "storage"
            - "version"
            type: "object"
            x-kubernetes-validations:
            - message: "auth requires TLS for clients"
              rule: "!(has(self.auth) && self.auth.enabled) || (has(self.tls) && self.tls.client.mode != 'Disabled')"
            - message: "TLS between peers cannot be enabled or disabled after the cluster is created"
              rule: "has(self.tls) == has(oldSelf.tls) && (!has(self.tls) || (self.tls.peer.mode == 'Disabled') == (oldSelf.tls.peer.mode == 'Disabled'))"
            - message: "TLS for clients cannot be enabled or disabled after the cluster is created, because every client would be locked out; move the data to a standby instead"
              rule: "!has(self.tls) || !has(oldSelf.tls) || (self.tls.client.mode == 'Disabled') == (oldSelf.tls.client.mode == 'Disabled')"
            - message: "delta backups and a final backup require backup.destination"
              rule: "!((has(self.backup) && has(self.backup.delta) && self.backup.delta.enabled) || (has(self.deletion) && self.deletion.finalBackup)) || (has(self.backup) && has(self.backup.destination))"
            - message: "each prefix may have only one quota"
              rule: "!has(self.quotas) || self.quotas.all(a, self.quotas.exists_one(b, b.prefix == a.prefix))"
            - message: "electionTimeout (default 1s) must be between five times heartbeatInterval (default 100ms) and 50s, and neither may be zero"
              rule: "(duration(has(self.heartbeatInterval) ? self.heartbeatInterval : '100ms') == duration(has(oldSelf.heartbeatInterval) ? oldSelf.heartbeatInterval : '100ms') && duration(has(self.electionTimeout) ? self.electionTimeout : '1s') == duration(has(oldSelf.electionTimeout) ? oldSelf.electionTimeout : '1s')) || [duration(has(self.heartbeatInterval) ? self.heartbeatInterval : '100ms')].all(h, [duration(has(self.electionTimeout) ? self.electionTimeout : '1s')].all(e, h > duration('0s') && h + h + h + h + h <= e && e <= duration('50s')))"
            - message: "members with the old and the new timing would miss each other's heartbeats; raise electionTimeout first or lower heartbeatInterval first, and wait for that rolling update"
              rule: "![duration(has(self.heartbeatInterval) ? self.heartbeatInterval : '100ms')].all(h, [duration(has(self.electionTimeout) ? self.electionTimeout : '1s')].all(e, h > duration('0s') && h + h + h + h + h <= e && e <= duration('50s'))) || ![duration(has(oldSelf.heartbeatInterval) ? oldSelf.heartbeatInterval : '100ms')].all(h, [duration(has(oldSelf.electionTimeout) ? oldSelf.electionTimeout : '1s')].all(e, h > duration('0s') && h + h + h + h + h <= e && e <= duration('50s'))) || (duration(has(self.heartbeatInterval) ? self.heartbeatInterval : '100ms') + duration(has(self.heartbeatInterval) ? self.heartbeatInterval : '100ms') <= duration(has(oldSelf.electionTimeout) ? oldSelf.electionTimeout : '1s') && duration(has(oldSelf.heartbeatInterval) ? oldSelf.heartbeatInterval : '100ms') + duration(has(oldSelf.heartbeatInterval) ? oldSelf.heartbeatInterval : '100ms') <= duration(has(self.electionTimeout) ? self.electionTimeout : '1s'))"
            - message: "config has an option that the operator sets itself; use its own field, or remove it"
              rule: "!has(self.config) || self.config.all(k, !k.matches('^(name|(data|wal)-dir|config-file|initial-cluster.*|.*-urls|discovery(-srv)?|force-new-cluster(-id)?|quota-backend-bytes|auto-(compaction-.*|tls)|heartbeat-interval|election-timeout|standby-(of|cacert|cert|key|user|password-file)|(cert|key|trusted-ca|client-cert|peer|experimental-peer)-.*)$') || (false) || (has(oldSelf.config) && k in oldSelf.config && oldSelf.config[k] == self.config[k]))"
            - message: "config.log-level must be debug, info, warn, error, panic or fatal"
              rule: "!has(self.config) || self.config.all(k, !k.matches('^(log-level)$') || (self.config[k].matches('^(|(?i)debug|info|warn|warning|error|dpanic|panic|fatal)$')) || (has(oldSelf.config) && k in oldSelf.config && oldSelf.config[k] == self.config[k]))"
            - message: "config.max-learners and config.max-txn-ops must be positive numbers"
              rule: "!has(self.config) || self.config.all(k, !k.matches('^(max-learners|max-txn-ops)$') || (self.config[k].matches('^(|[1-9][0-9]{0,17})$')) || (has(oldSelf.config) && k in oldSelf.config && oldSelf.config[k] == self.config[k]))"
            - message: "config.max-lease-keys must be a number from 1 to 2147483647"
              rule: "!has(self.config) || self.config.all(k, !k.matches('^(max-lease-keys)$') || (self.config[k].matches('^(|[1-9][0-9]{0,8}|(1[0-9]|20)[0-9]{8}|2147483647)$')) || (has(oldSelf.config) && k in oldSelf.config && oldSelf.config[k] == self.config[k]))"
            - message: "config.fair-share-percent must be a number from 1 to 100"
              rule: "!has(self.config) || self.config.all(k, !k.matches('^(fair-share-percent)$') || (self.config[k].matches('^(|[1-9][0-9]?|100)$')) || (has(oldSelf.config) && k in oldSelf.config && oldSelf.config[k] == self.config[k]))"
            - message: "config.user-rate-limits must be a list such as alice=100,*=1000, with rates up to 1000000"
              rule: "!has(self.config) || self.config.all(k, !k.matches('^(user-rate-limits)$') || (self.config[k].matches('^(|([^,]+= *([1-9][0-9]{0,5}|1000000) *,)*[^,]+= *([1-9][0-9]{0,5}|1000000) *)$')) || (has(oldSelf.config) && k in oldSelf.config && oldSelf.config[k] == self.config[k]))"
            - message: "config.fair-shares and config.slow-leader-handover must be true or false"
              rule: "!has(self.config) || self.config.all(k, !k.matches('^(fair-shares|slow-leader-handover)$') || (self.config[k].matches('^(|[01tTfF]|[tT]rue|TRUE|[fF]alse|FALSE)$')) || (has(oldSelf.config) && k in oldSelf.config && oldSelf.config[k] == self.config[k]))"
            - message: "config.warning-apply-duration, config.warning-unary-request-duration and config.standby-compare-interval must be durations such as 100ms"
              rule: "!has(self.config) || self.config.all(k, !k.matches('^((experimental-)?warning-(apply|unary-request)-duration|standby-compare-interval)$') || (self.config[k].matches('^(|[0-9]{1,18}|([0-9]{1,6}([.][0-9]+)?(ns|us|ms|s|m|h))+)$')) || (has(oldSelf.config) && k in oldSelf.config && oldSelf.config[k] == self.config[k]))"
            - message: "config.auth-legacy-access must be true or false"
              rule: "!has(self.config) || self.config.all(k, !k.matches('^(auth-legacy-access)$') || (self.config[k].matches('^(|true|false)$')) || (has(oldSelf.config) && k in oldSelf.config && oldSelf.config[k] == self.config[k]))"
            - message: "config.corrupt-check-time must be a duration such as 10m"
              rule: "!has(self.config) || self.config.all(k, !k.matches('^(corrupt-check-time)$') || (self.config[k].matches('^(|[0-9]{1,18}|([0-9]{1,6}([.][0-9]+)?(ns|us|ms|s|m|h))+)$')) || (has(oldSelf.config) && k in oldSelf.config && oldSelf.config[k] == self.config[k]))"
            - message: "config.compact-hash-check-time must be a positive duration such as 1m"
              rule: "!has(self.config) || self.config.all(k, !k.matches('^(compact-hash-check-time)$') || (self.config[k].matches('^(|[0-9]{1,18}|([0-9]{1,6}([.][0-9]+)?(ns|us|ms|s|m|h))+)$') && self.config[k].matches('^(|.*[1-9].*)$')) || (has(oldSelf.config) && k in oldSelf.config && oldSelf.config[k] == self.config[k]))"
            - message: "autoCompaction.retention must be a number in mode Revision, and a duration such as 24h in mode Periodic"
              rule: "!has(self.autoCompaction) || (has(oldSelf.autoCompaction) && self.autoCompaction == oldSelf.autoCompaction) || (self.autoCompaction.mode == 'Revision' ? self.autoCompaction.retention.matches('^([0-9]{0,18})$') : self.autoCompaction.retention.matches('^([0-9]{0,6}|[0-9]{1,4}d([0-9]{1,4}[hms]){0,3}|([0-9]{1,6}([.][0-9]+)?(ns|us|ms|s|m|h))+)$'))"
            - message: "podTemplate.labels has an invalid key; use a name such as team or example.com/team"
              rule: "!(has(self.podTemplate) && has(self.podTemplate.labels)) || self.podTemplate.labels.all(k, k.matches('^(([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)$') || ((has(oldSelf.podTemplate) && has(oldSelf.podTemplate.labels)) && k in oldSelf.podTemplate.labels))"
            - message: "podTemplate.annotations has an invalid key; use a name such as team or example.com/team"
              rule: "!(has(self.podTemplate) && has(self.podTemplate.annotations)) || self.podTemplate.annotations.all(k, k.matches('^((?i)([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)$') || ((has(oldSelf.podTemplate) && has(oldSelf.podTemplate.annotations)) && k in oldSelf.podTemplate.annotations))"
            - message: "jobTemplate.labels has an invalid key; use a name such as team or example.com/team"
              rule: "!(has(self.jobTemplate) && has(self.jobTemplate.labels)) || self.jobTemplate.labels.all(k, k.matches('^(([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)$') || ((has(oldSelf.jobTemplate) && has(oldSelf.jobTemplate.labels)) && k in oldSelf.jobTemplate.labels))"
            - message: "jobTemplate.annotations has an invalid key; use a name such as team or example.com/team"
              rule: "!(has(self.jobTemplate) && has(self.jobTemplate.annotations)) || self.jobTemplate.annotations.all(k, k.matches('^((?i)([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)$') || ((has(oldSelf.jobTemplate) && has(oldSelf.jobTemplate.annotations)) && k in oldSelf.jobTemplate.annotations))"
            - message: "storage.labels has an invalid key; use a name such as team or example.com/team"
              rule: "!(has(self.storage) && has(self.storage.labels)) || self.storage.labels.all(k, k.matches('^(([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)$') || ((has(oldSelf.storage) && has(oldSelf.storage.labels)) && k in oldSelf.storage.labels))"
            - message: "storage.annotations has an invalid key; use a name such as team or example.com/team"
              rule: "!(has(self.storage) && has(self.storage.annotations)) || self.storage.annotations.all(k, k.matches('^((?i)([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)$') || ((has(oldSelf.storage) && has(oldSelf.storage.annotations)) && k in oldSelf.storage.annotations))"
            - message: "backup.bytesPerSecond must be a quantity such as 64Mi"
              rule: "!(has(self.backup) && has(self.backup.bytesPerSecond)) || ((has(oldSelf.backup) && has(oldSelf.backup.bytesPerSecond)) && self.backup.bytesPerSecond == oldSelf.backup.bytesPerSecond) || isQuantity(string(self.backup.bytesPerSecond))"
            - message: "backup.delta.maxBytes must be a quantity such as 64Mi"
              rule: "!((has(self.backup) && has(self.backup.delta)) && has(self.backup.delta.maxBytes)) || (((has(oldSelf.backup) && has(oldSelf.backup.delta)) && has(oldSelf.backup.delta.maxBytes)) && self.backup.delta.maxBytes == oldSelf.backup.delta.maxBytes) || isQuantity(string(self.backup.delta.maxBytes))"
            - message: "maintenance.defragmentation.minReclaim must be a quantity such as 64Mi"
              rule: "!((has(self.maintenance) && has(self.maintenance.defragmentation)) && has(self.maintenance.defragmentation.minReclaim)) || (((has(oldSelf.maintenance) && has(oldSelf.maintenance.defragmentation)) && has(oldSelf.maintenance.defragmentation.minReclaim)) && self.maintenance.defragmentation.minReclaim == oldSelf.maintenance.defragmentation.minReclaim) || isQuantity(string(self.maintenance.defragmentation.minReclaim))"
            - message: "the internalTrafficPolicy Local would cut off the clients on nodes without a member; set it on services.external"
              rule: "!((has(self.services) && has(self.services.client)) && has(self.services.client.internalTrafficPolicy)) || (((has(oldSelf.services) && has(oldSelf.services.client)) && has(oldSelf.services.client.internalTrafficPolicy)) && self.services.client.internalTrafficPolicy == oldSelf.services.client.internalTrafficPolicy) || self.services.client.internalTrafficPolicy != 'Local'"
          status:
            default:
              conditions: []
              observedGeneration: -1
              phase: "Pending"
            description: "The observed state. Only the operator writes it."
            properties:
              backup:
                description: "What can be restored from backups."
                properties:
                  deltaLagSeconds:
                    description: "Seconds since the last delta."
                    type: "integer"
                  firstRecoverableTime:
                    description: "The earliest point in time that can be restored."
                    maxLength: 64
                    type: "string"
                  lastRevision:
                    description: "The newest revision that can be restored."
                    type: "integer"
                  lastSuccessfulTime:
                    description: "When the newest backup completed."
                    maxLength: 64
                    type: "string"
                  lastVerifiedBackup:
                    description: "Name of the newest verified KvorumBackup."
                    maxLength: 253
                    type: "string"
                  lastVerifiedRevision:
                    description: "The newest revision in that backup."
                    type: "integer"
                  lastVerifiedTime:
                    description: "When a backup was last verified successfully."
                    maxLength: 64
                    type: "string"
                type: "object"
              certificates:
                description: "The certificates and their expiry times."
                items:
                  properties:
                    name:
                      description: "Name of the certificate's Secret."
                      maxLength: 253
                      type: "string"
                    notAfter:
                      description: "When the certificate expires."
                      maxLength: 64
                      type: "string"
                  type: "object"
                maxItems: 32
                type: "array"
              clusterID:
                description: "The cluster ID, in hexadecimal. Only a quorum recovery or an in-place restore changes it."
                maxLength: 16
                type: "string"
              conditions:
                description: "The conditions of the cluster. Ready shows whether it serves as specified."
                items:
                  properties:
                    lastTransitionTime:
                      description: "When the status last changed."
                      maxLength: 64
                      type: "string"
                    message:
                      description: "A human-readable explanation of the status, and what to do about it."
                      maxLength: 2048
                      type: "string"
                    observedGeneration:
                      description: "The generation of the resource that the condition describes."
                      type: "integer"
                    reason:
                      description: "A machine-readable reason for the status."
                      maxLength: 128
                      type: "string"
                    status:
                      description: "True, False or Unknown."
                      enum:
                      - "False"
                      - "True"
                      - "Unknown"
                      type: "string"
                    type:
                      description: "The type of the condition, for example Ready."
                      maxLength: 64
                      type: "string"
                  required:
                  - "reason"
                  - "status"
                  - "type"
                  type: "object"
                maxItems: 32
                type: "array"
                x-kubernetes-list-map-keys:
                - "type"
                x-kubernetes-list-type: "map"
              currentAction:
                description: "The procedure that is in progress. After a restart, the operator reads it to finish what it started."
                properties:
                  attempt:
                    description: "How many times the current step has been attempted."
                    type: "integer"
                  cause:
                    description: "A machine-readable reason why the procedure started."
                    enum:
                    - "Abandoned"
                    - "Corrupt"
                    - "DeletedByUser"
                    - "FileSystemResizePending"
                    - "Operation"
                    - "RemovedFromMemberList"
                    - "ScaleDown"
                    - "Specification"
                    - "TemplateChanged"
                    - "Unhealthy"
                    - "VolumeLost"
                    type: "string"
                  deadline:
                    description: "When the procedure is abandoned if it has not finished. Progress of its member postpones this."
                    maxLength: 64
                    type: "string"
                  done:
                    description: "The members that this procedure has finished."
                    items:
                      maxLength: 253
                      type: "string"
                    maxItems: 32
                    type: "array"
                  keepVolume:
                    description: "Whether the PVC of the removed member is kept, regardless of the spec."
                    type: "boolean"
                  member:
                    description: "The member that the procedure affects. Empty if it affects the whole cluster."
                    maxLength: 253
                    type: "string"
                  memberID:
                    description: "ID of the member that is added or removed, in hexadecimal."
                    maxLength: 16
                    type: "string"
                  operation:
                    description: "Name of the KvorumOperation that requested the procedure, if any."
                    maxLength: 253
                    type: "string"
                  outcome:
                    description: "The result of the last action: empty while it is unknown, running, done, or an error message."
                    maxLength: 1024
                    type: "string"
                  podUID:
                    description: "UID of the pod that is to be deleted."
                    maxLength: 64
                    type: "string"
                  reason:
                    description: "A human-readable reason why the procedure started."
                    maxLength: 256
                    type: "string"
                  revision:
                    description: "For a compaction, the revision before which history is removed. For an in-place restore, the highest revision that a client may have seen before."
                    type: "integer"
                  startedAt:
                    description: "When the procedure started."
                    maxLength: 64
                    type: "string"
                  step:
                    description: "The step that comes next or is being confirmed."
                    maxLength: 64
                    type: "string"
                  stepSince:
                    description: "When the current step started."
                    maxLength: 64
                    type: "string"
                  successor:
                    description: "The only member that may become the next leader. Empty allows any member."
                    maxLength: 253
                    type: "string"
                  target:
                    description: "During a leadership transfer, the member that should become the leader. While the first member is restored, a hash of spec.bootstrap."
                    maxLength: 253
                    type: "string"
                  term:
                    description: "The Raft term in which the transfer was requested. Only a higher term confirms it. For an in-place restore, the highest revision that a client may have seen before."
                    type: "integer"
                  tried:
                    description: "The members that were asked to take over the leadership, with or without success."
                    items:
                      maxLength: 253
                      type: "string"
                    maxItems: 16
                    type: "array"
                  type:
                    description: "The type of the procedure."
                    enum:
                    - "AddMember"
                    - "Bootstrap"
                    - "Compact"
                    - "Defragment"
                    - "DisableAuth"
                    - "EnableAuth"
                    - "RecoverQuorum"
                    - "RelieveQuota"
                    - "RemoveMember"
                    - "RestartMember"
                    - "RestoreInPlace"
                    - "RotateCertificates"
                    - "TransferLeader"
                    type: "string"
                type: "object"
              featureLevel:
                description: "The feature level that the members last reported."
                properties:
                  minVersion:
                    description: "The earliest version that is known to support it."
                    maxLength: 64
                    type: "string"
                  number:
                    description: "The level."
                    type: "integer"
                required:
                - "minVersion"
                - "number"
                type: "object"
              leader:
                description: "The current leader."
                properties:
                  memberID:
                    description: "The member ID, in hexadecimal."
                    maxLength: 16
                    type: "string"
                  name:
                    description: "Name of the member."
                    maxLength: 253
                    type: "string"
                  since:
                    description: "When the member was first observed as the leader."
                    maxLength: 64
                    type: "string"
                  term:
                    description: "The Raft term of the leader. Each election raises it."
                    type: "integer"
                type: "object"
              members:
                description: "A summary of each member. Its KvorumMember has the details."
                items:
                  properties:
                    databaseBytes:
                      description: "Size of the member's database in bytes, rounded."
                      type: "integer"
                    inUseBytes:
                      description: "The bytes of the database that are in use, rounded."
                      type: "integer"
                    lagEntries:
                      description: "How many Raft log entries the member lags behind the leader."
                      type: "integer"
                    memberID:
                      description: "The member ID in hexadecimal, as etcdctl member list shows it."
                      maxLength: 16
                      type: "string"
                    name:
                      description: "Name of the member and of its pod."
                      maxLength: 253
                      type: "string"
                    node:
                      description: "The node that the member runs on."
                      maxLength: 253
                      type: "string"
                    phase:
                      description: "The lifecycle phase of the member."
                      enum:
                      - "CatchingUp"
                      - "Draining"
                      - "Failed"
                      - "Pending"
                      - "Recreating"
                      - "Registered"
                      - "Removing"
                      - "Replacing"
                      - "Starting"
                      - "Voting"
                      type: "string"
                    ready:
                      description: "Whether the member's pod is ready."
                      type: "boolean"
                    revisionHash:
                      description: "Hash of the template that the member's pod was created from. Compare it with targetHash."
                      maxLength: 128
                      type: "string"
                    role:
                      description: "The member's role: Learner, Voter or Leader."
                      enum:
                      - "Leader"
                      - "Learner"
                      - "Voter"
                      type: "string"
                    version:
                      description: "The version that the member runs."
                      maxLength: 64
                      type: "string"
                    zone:
                      description: "The zone of the member's node."
                      maxLength: 63
                      type: "string"
                  required:
                  - "name"
                  type: "object"
                maxItems: 32
                type: "array"
                x-kubernetes-list-map-keys:
                - "name"
                x-kubernetes-list-type: "map"
              memory:
                description: "Internal state that the operator keeps across its own restarts."
                properties:
                  blocked:
                    description: "The code of the guard that blocked the last change, for example G6."
                    maxLength: 256
                    type: "string"
                  clusterToken:
                    description: "The cluster token after a quorum recovery. Empty before the first recovery."
                    maxLength: 128
                    type: "string"
                  failures:
                    description: "The number of procedures that have failed since the last successful one."
                    type: "integer"
                  finalBackup:
                    description: "Name of the backup that is taken before the cluster is deleted or hibernated."
                    maxLength: 253
                    type: "string"
                  finalBackupVerified:
                    description: "Whether the final backup is verified, so that the members may stop."
                    type: "boolean"
                  hashMismatch:
                    description: "The mismatch that the last comparison found, if any."
                    maxLength: 2048
                    type: "string"
                  hibernated:
                    description: "Whether the members were hibernated and have not elected a leader since."
                    type: "boolean"
                  lastCompaction:
                    description: "The last scheduled compaction time that was handled."
                    maxLength: 64
                    type: "string"
                  lastComparison:
                    description: "When the running operator first compared the members' data, or when it last did so after a mismatch."
                    maxLength: 64
                    type: "string"
                  lastDefragmentation:
                    description: "The last scheduled defragmentation time that was handled."
                    maxLength: 64
                    type: "string"
                  lastDisruption:
                    description: "When the last disruptive action finished successfully."
                    maxLength: 64
                    type: "string"
                  leaderMoveSince:
                    description: "Since when the leader has been on a node or in a zone that it should leave."
                    maxLength: 64
                    type: "string"
                  paused:
                    description: "Whether an Event has reported that the cluster is paused."
                    type: "boolean"
                  quorumLostSince:
                    description: "When the loss of quorum was first observed."
                    maxLength: 64
                    type: "string"
                  recovered:
                    description: "Name of the KvorumOperation whose recovery formed the current cluster."
                    maxLength: 253
                    type: "string"
                  retryAfter:
                    description: "After a failed procedure, only repairs start before this time."
                    maxLength: 64
                    type: "string"
                  revisionFloor:
                    description: "The revision at which the current data started after a restore. It is 0 if the data was never restored."
                    type: "integer"
                  rootSecret:
                    description: "The Secret with the root password while authentication is enabled. The operator needs it to disable authentication."
                    maxLength: 253
                    type: "string"
                type: "object"
              nextMemberOrdinal:
                description: "The number of the next new member. Numbers are not reused, except that a cluster that has adopted existing PVCs can reuse the number of a removed member whose PVC is gone."
                type: "integer"
              observedGeneration:
                description: "The generation of the spec that was last reconciled. While metadata.generation is higher, the status describes an older spec."
                type: "integer"
              operator:
                description: "The operator process that wrote this status."
                properties:
                  identity:
                    description: "The holder of the leader election Lease."
                    maxLength: 512
                    type: "string"
                  leaseNamespace:
                    description: "The namespace of the Lease, or empty without one."
                    maxLength: 63
                    type: "string"
                required:
                - "identity"
                - "leaseNamespace"
                type: "object"
              phase:
                description: "The lifecycle phase of the cluster."
                enum:
                - "Bootstrapping"
                - "Degraded"
                - "Deleting"
                - "Failed"
                - "Hibernated"
                - "Paused"
                - "Pending"
                - "QuorumLost"
                - "Restoring"
                - "Running"
                - "Scaling"
                - "Updating"
                type: "string"
              quorum:
                description: "The member counts that determine the quorum."
                properties:
                  faultTolerance:
                    description: "How many more voters can fail without a loss of quorum."
                    type: "integer"
                  healthyVoters:
                    description: "The number of healthy voters."
                    type: "integer"
                  learners:
                    description: "The number of members that replicate the data but do not vote yet."
                    type: "integer"
                  required:
                    description: "The number of voters needed for a quorum."
                    type: "integer"
                  voters:
                    description: "The number of voting members."
                    type: "integer"
                type: "object"
              replicas:
                description: "The current number of voters."
                type: "integer"
              selector:
                description: "The label selector of the members' pods, for autoscalers."
                maxLength: 512
                type: "string"
              standby:
                description: "The state and the lag of a standby. It is absent if the cluster has no spec.standby and has never been a standby."
                properties:
                  authEnabled:
                    description: "Whether authentication is enabled. On a standby, the source decides this."
                    type: "boolean"
                  lagRevisions:
                    description: "How many revisions the standby lags behind sourceRevision."
                    type: "integer"
                  lagSeconds:
                    description: "How long ago the standby last had everything that the source had. It grows while the source cannot be reached."
                    type: "integer"
                  problem:
                    description: "Why the standby does not follow at the moment."
                    maxLength: 2048
                    type: "string"
                  promotedRevision:
                    description: "The revision at which the cluster was promoted, or 0."
                    type: "integer"
                  revision:
                    description: "The revision of the standby."
                    type: "integer"
                  source:
                    description: "The endpoints of the source that the leader uses."
                    items:
                      maxLength: 300
                      type: "string"
                    maxItems: 16
                    type: "array"
                  sourceRevision:
                    description: "The newest revision that the standby has seen at the source."
                    type: "integer"
                  state:
                    description: "Seeding (it loads a snapshot of the source), Following, Diverged (the source has other data), Promoted, or None (it has its own data and does not follow)."
                    enum:
                    - "Diverged"
                    - "Following"
                    - "None"
                    - "Promoted"
                    - "Seeding"
                    type: "string"
                  updateTime:
                    description: "When these values last changed. The numbers are updated at most every 10 seconds."
                    maxLength: 64
                    type: "string"
                  verifiedRevision:
                    description: "The newest revision at which the data of both clusters was compared and equal."
                    type: "integer"
                type: "object"
              storage:
                description: "How full the database is."
                properties:
                  databaseSize:
                    description: "Size of the largest member's database, for example 312Mi."
                    maxLength: 32
                    type: "string"
                  inUse:
                    description: "How much of that database is in use."
                    maxLength: 32
                    type: "string"
                  pendingResize:
                    description: "The members whose PVCs are still being expanded."
                    items:
                      maxLength: 253
                      type: "string"
                    maxItems: 32
                    type: "array"
                  quotaUsedPercent:
                    description: "The percentage of the quota that is in use."
                    type: "integer"
                type: "object"
              summary:
                description: "Healthy voters, desired voters and learners, for example 3/3+1-joining."
                maxLength: 64
                type: "string"
              survivors:
                description: "The data that each surviving member has. It is set only while the quorum is lost, and shows which member to recover from."
                items:
                  properties:
                    lastIndex:
                      description: "Index of the last entry in the member's Raft log."
                      type: "integer"
                    name:
                      description: "Name of the member."
                      maxLength: 253
                      type: "string"
                    revision:
                      description: "The newest revision that the member has."
                      type: "integer"
                    term:
                      description: "The Raft term of that entry."
                      type: "integer"
                    volume:
                      description: "The state of the member's volume: Present, Missing, Lost or Unreadable."
                      maxLength: 64
                      type: "string"
                  type: "object"
                maxItems: 32
                type: "array"
              targetHash:
                description: "Hash of the desired pod template. Members with a different revisionHash will be restarted."
                maxLength: 128
                type: "string"
              version:
                description: "The current and the target version of the members."
                properties:
                  cluster:
                    description: "The version that all voters run. During a rolling update, it is the old version."
                    maxLength: 64
                    type: "string"
                  target:
                    description: "The version that members are started with."
                    maxLength: 64
                    type: "string"
                type: "object"
            type: "object"
        type: "object"
        x-kubernetes-validations:
        - message: "the name must have at most 40 characters, so that member names and DNS labels fit"
          rule: "size(self.metadata.name) <= 40"
        - message: "the name must start with a letter and have only lowercase letters, digits and hyphens, because Services and hosts are named after it"
          optionalOldSelf: true
          rule: "oldSelf.hasValue() || self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')"
        - message: "removing spec.standby does not promote a standby; run kubectl kvorum promote first"
          rule: "!has(oldSelf.spec) || !has(oldSelf.spec.standby) || (has(self.spec) && has(self.spec.standby)) || !has(oldSelf.status) || !has(oldSelf.status.standby) || !has(oldSelf.status.standby.state) || oldSelf.status.standby.state in ['None', 'Promoted']"
        - message: "bootstrap cannot be changed until the cluster has started; wait, or create the cluster again"
          rule: "!has(self.spec) || !has(oldSelf.spec) || (has(oldSelf.status) && (has(oldSelf.status.clusterID) || (has(oldSelf.status.observedGeneration) && oldSelf.status.observedGeneration > 0 && !has(oldSelf.status.members) && !has(oldSelf.status.currentAction)) || (has(oldSelf.status.currentAction) && has(oldSelf.status.currentAction.target) && has(oldSelf.status.currentAction.step) && oldSelf.status.currentAction.step == 'Create'))) || (has(self.spec.bootstrap) ? has(oldSelf.spec.bootstrap) && self.spec.bootstrap == oldSelf.spec.bootstrap : !has(oldSelf.spec.bootstrap))"
        - message: "spec cannot be removed"
          rule: "has(self.spec) || !has(oldSelf.spec)"
        - message: "quotaBytes must stay a tenth above the size of the database, or writes would fail; delete keys, compact and defragment first"
          rule: "!(has(oldSelf.status) && has(oldSelf.status.members)) || [((has(self.spec) && has(self.spec.quotaBytes)) ? quantity(string(self.spec.quotaBytes)).asApproximateFloat() : 2147483648.0)].all(q, q >= ((has(oldSelf.spec) && has(oldSelf.spec.quotaBytes)) ? quantity(string(oldSelf.spec.quotaBytes)).asApproximateFloat() : 2147483648.0) || oldSelf.status.members.all(m, !has(m.databaseBytes) || double(m.databaseBytes + m.databaseBytes / 10) < q))"
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: ".status.selector"
        specReplicasPath: ".spec.replicas"
        statusReplicasPath: ".status.replicas"
      status: {}
