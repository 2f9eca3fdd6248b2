---
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "kvorumbackups.kvorum.io"
spec:
  conversion:
    strategy: "None"
  group: "kvorum.io"
  names:
    kind: "KvorumBackup"
    categories:
    - "kvorum"
    listKind: "KvorumBackupList"
    plural: "kvorumbackups"
    shortNames:
    - "kvb"
    singular: "kvorumbackup"
  scope: "Namespaced"
  versions:
  - additionalPrinterColumns:
    - jsonPath: ".spec.clusterRef"
      name: "Cluster"
      type: "string"
    - jsonPath: ".status.type"
      name: "Type"
      type: "string"
    - jsonPath: ".status.phase"
      name: "Phase"
      type: "string"
    - jsonPath: ".status.artefact.toRevision"
      name: "Revision"
      type: "integer"
    - jsonPath: ".status.size"
      name: "Size"
      type: "string"
    - jsonPath: ".status.conditions[?(@.type==\"Verified\")].status"
      name: "Verified"
      type: "string"
    - jsonPath: ".metadata.creationTimestamp"
      name: "Age"
      type: "date"
    name: "v1alpha1"
    schema:
      openAPIV3Schema:
        description: "A KvorumBackup requests one backup of a cluster and records the result. It is immutable, and it outlives its cluster."
        properties:
          spec:
            description: "The desired state."
            properties:
              clusterRef:
                description: "Name of the KvorumCluster in the same namespace."
                maxLength: 40
                minLength: 1
                type: "string"
              deletionPolicy:
                default: "Retain"
                description: "Whether the stored data is kept (Retain) or deleted (Delete) when this resource is deleted. Default: Retain."
                enum:
                - "Delete"
                - "Retain"
                type: "string"
              destination:
                description: "Where the backup is stored. Default: the cluster's spec.backup.destination."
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
                description: "Name of a Secret with the encryption key, in the same format as for the cluster's spec.backup. It requires destination. If destination is not set, the cluster's key is used."
                maxLength: 253
                type: "string"
              type:
                default: "Full"
                description: "Full backs up all data. Delta is an incremental backup of the writes since the previous backup. A delta that has no backup to build on becomes a full backup. Default: Full."
                enum:
                - "Delta"
                - "Full"
                type: "string"
              verify:
                default: false
                description: "Whether the backup is restored into a temporary directory and compared with the live data. Only this proves that it can be restored. Default: false."
                type: "boolean"
            required:
            - "clusterRef"
            type: "object"
            x-kubernetes-validations:
            - message: "a backup cannot be changed"
              rule: "self == oldSelf"
            - message: "encryptionKeySecretRef requires a destination"
              rule: "!has(self.encryptionKeySecretRef) || has(self.destination)"
          status:
            default:
              observedGeneration: -1
              phase: "Pending"
            description: "The observed state. Only the operator writes it."
            properties:
              artefact:
                description: "Details of the stored backup."
                properties:
                  clusterID:
                    description: "ID of the cluster that was backed up, in hexadecimal."
                    maxLength: 16
                    type: "string"
                  contentHash:
                    description: "Hash of the live member's data at contentHashRevision."
                    type: "integer"
                  contentHashCompactRevision:
                    description: "The compacted revision at the time of the hash."
                    type: "integer"
                  contentHashRevision:
                    description: "The revision at which the hash was computed."
                    type: "integer"
                  fromRevision:
                    description: "The first revision in the backup."
                    type: "integer"
                  id:
                    description: "ID of the backup in the repository."
                    maxLength: 128
                    type: "string"
                  newBytes:
                    description: "The bytes that this backup uploaded. The rest was already in the repository."
                    type: "integer"
                  previous:
                    description: "ID of the backup that this delta builds on. Empty for a full backup."
                    maxLength: 128
                    type: "string"
                  previousSha256:
                    description: "SHA-256 of the previous backup's manifest."
                    maxLength: 64
                    type: "string"
                  sha256:
                    description: "SHA-256 of the backup's manifest."
                    maxLength: 64
                    type: "string"
                  sizeBytes:
                    description: "The bytes that a restore reads from this backup, excluding the backups that it builds on."
                    type: "integer"
                  toRevision:
                    description: "The last revision in the backup."
                    type: "integer"
                  uri:
                    description: "URL of the backup, for use in spec.bootstrap.recovery.location of a new cluster."
                    maxLength: 1024
                    type: "string"
                  version:
                    description: "The Kvorum version that took the backup."
                    maxLength: 64
                    type: "string"
                type: "object"
              attempts:
                description: "The number of Jobs started for the current step."
                type: "integer"
              clusterUID:
                description: "UID of the KvorumCluster that was backed up."
                maxLength: 64
                type: "string"
              completedAt:
                description: "When the backup completed or failed."
                maxLength: 64
                type: "string"
              conditions:
                description: "The conditions Ready, Stalled, Completed, Verified, RepositoryChecked, OwnsData, DeletesData and ServiceAccount."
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
                maxItems: 16
                type: "array"
                x-kubernetes-list-map-keys:
                - "type"
                x-kubernetes-list-type: "map"
              destination:
                description: "Where the backup was stored. It does not follow later changes to the cluster's destination."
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
                description: "Name of the Secret with the encryption key. Empty if the backup is not encrypted."
                maxLength: 253
                type: "string"
              heartbeatAt:
                description: "When the backup last showed progress."
                maxLength: 64
                type: "string"
              job:
                description: "Name of the running Job, if any."
                maxLength: 63
                type: "string"
              message:
                description: "Why the backup failed, what it is waiting for, or its progress."
                maxLength: 2048
                type: "string"
              observedGeneration:
                description: "The generation of the spec that was last reconciled."
                type: "integer"
              phase:
                description: "The phase of the backup. Completed means that it is stored. Verified means that it was restored and matched the live data."
                enum:
                - "Completed"
                - "Failed"
                - "Pending"
                - "Running"
                - "Verified"
                - "Verifying"
                type: "string"
              progress:
                description: "How much the running Job has processed."
                maxLength: 256
                type: "string"
              reason:
                description: "A machine-readable reason why the backup failed."
                maxLength: 64
                type: "string"
              retryAfter:
                description: "The earliest time of the next attempt."
                maxLength: 64
                type: "string"
              serviceAccountName:
                description: "The ServiceAccount of the last Job, unless it was the default."
                maxLength: 253
                type: "string"
              size:
                description: "The size of the backup, for example 312Mi."
                maxLength: 32
                type: "string"
              source:
                description: "The member that the backup reads from."
                maxLength: 253
                type: "string"
              startedAt:
                description: "When the backup started."
                maxLength: 64
                type: "string"
              type:
                description: "The type of backup that is taken. It is Full if a requested delta had no backup to build on."
                enum:
                - "Delta"
                - "Full"
                type: "string"
              verification:
                description: "The result of the last verification."
                properties:
                  at:
                    description: "When the verification finished."
                    maxLength: 64
                    type: "string"
                  hashMatched:
                    description: "Whether the restored content matches the live member's."
                    type: "boolean"
                  message:
                    description: "Why the content does not match, or could not be compared."
                    maxLength: 2048
                    type: "string"
                  request:
                    description: "The value of the annotation kvorum.io/verify that requested the verification. Empty if spec.verify did."
                    maxLength: 253
                    type: "string"
                  restoredRevision:
                    description: "The newest revision after the restore."
                    type: "integer"
                  seconds:
                    description: "How many seconds the restore took."
                    type: "number"
                type: "object"
            type: "object"
        type: "object"
        x-kubernetes-validations:
        - message: "the name must have at most 63 characters, so that it fits into a label"
          rule: "size(self.metadata.name) <= 63"
        - message: "spec cannot be removed"
          rule: "has(self.spec) || !has(oldSelf.spec)"
    served: true
    storage: true
    subresources:
      status: {}
