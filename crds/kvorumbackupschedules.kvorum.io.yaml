---
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "kvorumbackupschedules.kvorum.io"
spec:
  conversion:
    strategy: "None"
  group: "kvorum.io"
  names:
    kind: "KvorumBackupSchedule"
    categories:
    - "kvorum"
    listKind: "KvorumBackupScheduleList"
    plural: "kvorumbackupschedules"
    shortNames:
    - "kvbs"
    singular: "kvorumbackupschedule"
  scope: "Namespaced"
  versions:
  - additionalPrinterColumns:
    - jsonPath: ".spec.clusterRef"
      name: "Cluster"
      type: "string"
    - jsonPath: ".spec.schedule"
      name: "Schedule"
      type: "string"
    - jsonPath: ".spec.suspend"
      name: "Suspended"
      type: "boolean"
    - jsonPath: ".status.active"
      name: "Active"
      type: "string"
    - jsonPath: ".status.lastScheduleTime"
      name: "Last"
      type: "date"
    - jsonPath: ".status.lastSuccessfulBackup"
      name: "Last Successful"
      type: "string"
    - jsonPath: ".status.message"
      name: "Problem"
      type: "string"
    - jsonPath: ".status.lastVerifiedBackup"
      name: "Last Verified"
      priority: 1
      type: "string"
    - jsonPath: ".status.nextScheduleTime"
      name: "Next"
      priority: 1
      type: "string"
    - jsonPath: ".metadata.creationTimestamp"
      name: "Age"
      type: "date"
    name: "v1alpha1"
    schema:
      openAPIV3Schema:
        description: "A KvorumBackupSchedule takes backups of a cluster on a cron schedule, and sets how long they are kept and how often they are verified."
        properties:
          spec:
            description: "The desired state."
            properties:
              clusterRef:
                description: "Name of the KvorumCluster in the same namespace. It cannot be changed."
                maxLength: 40
                minLength: 1
                type: "string"
              immediate:
                description: "Takes the first backup as soon as the cluster is ready. The schedule is then ready only after a backup has succeeded. Default: false."
                type: "boolean"
              retention:
                description: "Which backups are kept."
                properties:
                  keepFor:
                    description: "How long to keep backups after they have completed, for example 30d."
                    maxLength: 32
                    pattern: "^([0-9]{1,6}(ms|s|m|h|d))+$"
                    type: "string"
                  keepLast:
                    description: "How many successful backups to keep, for example 14. A backup is kept if this or keepFor covers it. The newest backup and the newest verified one are always kept."
                    maximum: 1000
                    minimum: 1
                    type: "integer"
                type: "object"
                x-kubernetes-validations:
                - message: "retention requires keepLast or keepFor"
                  rule: "has(self.keepLast) || has(self.keepFor)"
              schedule:
                description: "A cron expression with five fields (minute, hour, day of month, month, day of week), for example 0 3 * * * for every night at 03:00."
                maxLength: 128
                minLength: 1
                type: "string"
              startingDeadlineSeconds:
                description: "A backup is skipped if it cannot start within this many seconds of its scheduled time. Default: it starts however late it is."
                maximum: 31536000
                minimum: 10
                type: "integer"
              suspend:
                default: false
                description: "Whether new backups are suspended. Retention still deletes old backups. Default: false."
                type: "boolean"
              template:
                description: "The settings of each backup."
                properties:
                  deletionPolicy:
                    default: "Delete"
                    description: "Whether the stored data is deleted (Delete) or kept (Retain) when a KvorumBackup is deleted, whether by you or by retention. Default: Delete."
                    enum:
                    - "Delete"
                    - "Retain"
                    type: "string"
                  destination:
                    description: "Where the backups are stored. Default: the cluster's spec.backup.destination."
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
                    description: "Name of a Secret with the encryption key. It requires destination. If destination is not set, the cluster's key is used."
                    maxLength: 253
                    type: "string"
                  type:
                    default: "Full"
                    description: "The type of the backups: Full, or Delta for incremental backups. Default: Full."
                    enum:
                    - "Delta"
                    - "Full"
                    type: "string"
                type: "object"
                x-kubernetes-validations:
                - message: "encryptionKeySecretRef requires a destination"
                  rule: "!has(self.encryptionKeySecretRef) || has(self.destination)"
              timeZone:
                default: "UTC"
                description: "Time zone of the schedule, for example Europe/Berlin. Default: UTC."
                maxLength: 64
                type: "string"
              verify:
                description: "How often a backup is verified by restoring it. Default: never."
                properties:
                  every:
                    description: "Verifies every Nth backup. With 1, all backups are verified."
                    maximum: 1000
                    minimum: 1
                    type: "integer"
                required:
                - "every"
                type: "object"
            required:
            - "clusterRef"
            - "retention"
            - "schedule"
            type: "object"
            x-kubernetes-validations:
            - message: "clusterRef cannot be changed"
              rule: "self.clusterRef == oldSelf.clusterRef"
          status:
            default:
              observedGeneration: -1
            description: "The observed state. Only the operator writes it."
            properties:
              active:
                description: "Name of the running KvorumBackup, if any."
                maxLength: 253
                type: "string"
              conditions:
                description: "The conditions Ready and Stalled."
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
                maxItems: 8
                type: "array"
                x-kubernetes-list-map-keys:
                - "type"
                x-kubernetes-list-type: "map"
              lastScheduleTime:
                description: "The last scheduled time for which a backup was started or recorded as missed."
                maxLength: 64
                type: "string"
              lastSuccessfulBackup:
                description: "Name of the newest completed KvorumBackup."
                maxLength: 253
                type: "string"
              lastVerifiedBackup:
                description: "Name of the newest verified KvorumBackup."
                maxLength: 253
                type: "string"
              message:
                description: "What is wrong with the schedule. Empty if nothing is."
                maxLength: 2048
                type: "string"
              missedRuns:
                description: "The number of scheduled times for which no backup was taken."
                type: "integer"
              nextScheduleTime:
                description: "The next scheduled time."
                maxLength: 64
                type: "string"
              observedGeneration:
                description: "The generation of the spec that was last reconciled."
                type: "integer"
              runs:
                description: "The number of backups started since the schedule was created."
                type: "integer"
            type: "object"
        type: "object"
        x-kubernetes-validations:
        - message: "the name must have at most 52 characters, so that the names of its backups fit"
          rule: "size(self.metadata.name) <= 52"
        - message: "spec cannot be removed"
          rule: "has(self.spec) || !has(oldSelf.spec)"
    served: true
    storage: true
    subresources:
      status: {}
