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
        description: "One backup of a cluster, and what came of it. It outlives its\
          \ cluster and cannot be changed."
        properties:
          spec:
            description: "What is asked for."
            properties:
              clusterRef:
                description: "Name of the KvorumCluster, in the same namespace."
                maxLength: 40
                minLength: 1
                type: "string"
              deletionPolicy:
                default: "Retain"
                description: "What happens to the stored data when this object is\
                  \ deleted: Retain or Delete. Default: Retain."
                enum:
                - "Delete"
                - "Retain"
                type: "string"
              destination:
                description: "Where it goes. Without it: where the cluster's spec.backup.destination\
                  \ says."
                properties:
                  gcs:
                    description: "A bucket of Google Cloud Storage."
                    properties:
                      bucket:
                        description: "Name of the bucket, which must exist."
                        maxLength: 253
                        minLength: 1
                        pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{1,220}[A-Za-z0-9]$"
                        type: "string"
                      credentialsSecretRef:
                        description: "Name of a Secret with an HMAC key as AWS_ACCESS_KEY_ID\
                          \ and AWS_SECRET_ACCESS_KEY."
                        maxLength: 253
                        type: "string"
                      prefix:
                        description: "Path within the bucket, for example shop/demo.\
                          \ Two clusters need two."
                        maxLength: 512
                        pattern: "^/*([A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*)?/*$"
                        type: "string"
                    required:
                    - "bucket"
                    type: "object"
                  pvc:
                    description: "A folder of a volume."
                    properties:
                      claimName:
                        description: "Name of a PersistentVolumeClaim of this namespace,\
                          \ which every node that runs backups must be able to mount."
                        maxLength: 253
                        minLength: 1
                        type: "string"
                      path:
                        description: "Folder within the volume, for example shop/demo.\
                          \ Two clusters need two."
                        maxLength: 512
                        pattern: "^[^\\x00-\\x1f\\x7f]*$"
                        type: "string"
                    required:
                    - "claimName"
                    type: "object"
                  s3:
                    description: "A bucket of Amazon S3 or of a store that speaks\
                      \ its API."
                    properties:
                      bucket:
                        description: "Name of the bucket, which must exist."
                        maxLength: 253
                        minLength: 1
                        pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{1,220}[A-Za-z0-9]$"
                        type: "string"
                      caSecretRef:
                        description: "Name of a Secret whose ca.crt the endpoint's\
                          \ certificate is checked with. Without it: the authorities\
                          \ that every system trusts."
                        maxLength: 253
                        type: "string"
                      credentialsSecretRef:
                        description: "Name of a Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY\
                          \ and, if need be, AWS_SESSION_TOKEN."
                        maxLength: 253
                        type: "string"
                      endpoint:
                        description: "Address of the store, for example https://s3.example:9000.\
                          \ Without it: Amazon's."
                        maxLength: 512
                        pattern: "^(https?://[!-~]+)?$"
                        type: "string"
                      pathStyle:
                        default: false
                        description: "The bucket is part of the path and not of the\
                          \ host name. Most stores of one's own need it. Default:\
                          \ false."
                        type: "boolean"
                      prefix:
                        description: "Path within the bucket, for example shop/demo.\
                          \ Two clusters need two."
                        maxLength: 512
                        pattern: "^/*([A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*)?/*$"
                        type: "string"
                      region:
                        description: "Region of the bucket, for example eu-central-1."
                        maxLength: 64
                        type: "string"
                    required:
                    - "bucket"
                    type: "object"
                type: "object"
                x-kubernetes-validations:
                - message: "a destination is exactly one of s3, gcs and pvc"
                  rule: "(has(self.s3) ? 1 : 0) + (has(self.gcs) ? 1 : 0) + (has(self.pvc)\
                    \ ? 1 : 0) == 1"
              encryptionKeySecretRef:
                description: "Name of a Secret with the key to encrypt it with, see\
                  \ the cluster's spec.backup. Only with a destination of its own;\
                  \ otherwise the cluster's counts."
                maxLength: 253
                type: "string"
              type:
                default: "Full"
                description: "Full for everything, Delta for what was written since\
                  \ the backup before. A delta that has none to build on becomes a\
                  \ full one. Default: Full."
                enum:
                - "Delta"
                - "Full"
                type: "string"
              verify:
                default: false
                description: "Restore it in a place of its own afterwards and compare.\
                  \ Only that proves that it can be restored. Default: false."
                type: "boolean"
            required:
            - "clusterRef"
            type: "object"
            x-kubernetes-validations:
            - message: "a backup cannot be changed"
              rule: "self == oldSelf"
            - message: "encryptionKeySecretRef goes with a destination"
              rule: "!has(self.encryptionKeySecretRef) || has(self.destination)"
          status:
            description: "What the operator found and did. It alone writes here."
            properties:
              artefact:
                description: "What was stored."
                properties:
                  clusterID:
                    description: "Id of the cluster that it was taken of, hexadecimal."
                    maxLength: 16
                    type: "string"
                  contentHash:
                    description: "Hash of the live member's data at contentHashRevision."
                    type: "integer"
                  contentHashCompactRevision:
                    description: "Compacted revision that goes with the hash."
                    type: "integer"
                  contentHashRevision:
                    description: "Revision of the hash."
                    type: "integer"
                  fromRevision:
                    description: "The first revision in it."
                    type: "integer"
                  id:
                    description: "Its name in the repository."
                    maxLength: 128
                    type: "string"
                  newBytes:
                    description: "Bytes that this run sent; the rest was there already."
                    type: "integer"
                  previous:
                    description: "Id of the backup that a delta builds on; empty for\
                      \ a full one."
                    maxLength: 128
                    type: "string"
                  previousSha256:
                    description: "SHA-256 of that one's manifest."
                    maxLength: 64
                    type: "string"
                  sha256:
                    description: "SHA-256 of its manifest."
                    maxLength: 64
                    type: "string"
                  sizeBytes:
                    description: "Bytes that a restore reads of it, without those\
                      \ that it builds on."
                    type: "integer"
                  toRevision:
                    description: "The last revision in it."
                    type: "integer"
                  uri:
                    description: "Its address, for spec.bootstrap.recovery.location\
                      \ of a new cluster."
                    maxLength: 1024
                    type: "string"
                  version:
                    description: "Version of Kvorum that took it."
                    maxLength: 64
                    type: "string"
                type: "object"
              attempts:
                description: "Jobs of the present step that were begun."
                type: "integer"
              clusterUID:
                description: "UID of the KvorumCluster object that it was taken of."
                maxLength: 64
                type: "string"
              completedAt:
                description: "When it was stored or given up."
                maxLength: 64
                type: "string"
              conditions:
                description: "Completed, Verified, RepositoryChecked, OwnsData and\
                  \ DeletesData, each true, false or unknown."
                items:
                  properties:
                    lastTransitionTime:
                      description: "When the status last changed."
                      maxLength: 64
                      type: "string"
                    message:
                      description: "Why, and what can be done, for people."
                      maxLength: 2048
                      type: "string"
                    observedGeneration:
                      description: "Generation of the object that it speaks of."
                      type: "integer"
                    reason:
                      description: "Why, in one word for programs."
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
                      description: "What it is about, for example Ready."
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
              destination:
                description: "Where it was put, whatever the cluster says by now."
                properties:
                  gcs:
                    description: "A bucket of Google Cloud Storage."
                    properties:
                      bucket:
                        description: "Name of the bucket, which must exist."
                        maxLength: 253
                        minLength: 1
                        pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{1,220}[A-Za-z0-9]$"
                        type: "string"
                      credentialsSecretRef:
                        description: "Name of a Secret with an HMAC key as AWS_ACCESS_KEY_ID\
                          \ and AWS_SECRET_ACCESS_KEY."
                        maxLength: 253
                        type: "string"
                      prefix:
                        description: "Path within the bucket, for example shop/demo.\
                          \ Two clusters need two."
                        maxLength: 512
                        pattern: "^/*([A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*)?/*$"
                        type: "string"
                    required:
                    - "bucket"
                    type: "object"
                  pvc:
                    description: "A folder of a volume."
                    properties:
                      claimName:
                        description: "Name of a PersistentVolumeClaim of this namespace,\
                          \ which every node that runs backups must be able to mount."
                        maxLength: 253
                        minLength: 1
                        type: "string"
                      path:
                        description: "Folder within the volume, for example shop/demo.\
                          \ Two clusters need two."
                        maxLength: 512
                        pattern: "^[^\\x00-\\x1f\\x7f]*$"
                        type: "string"
                    required:
                    - "claimName"
                    type: "object"
                  s3:
                    description: "A bucket of Amazon S3 or of a store that speaks\
                      \ its API."
                    properties:
                      bucket:
                        description: "Name of the bucket, which must exist."
                        maxLength: 253
                        minLength: 1
                        pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{1,220}[A-Za-z0-9]$"
                        type: "string"
                      caSecretRef:
                        description: "Name of a Secret whose ca.crt the endpoint's\
                          \ certificate is checked with. Without it: the authorities\
                          \ that every system trusts."
                        maxLength: 253
                        type: "string"
                      credentialsSecretRef:
                        description: "Name of a Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY\
                          \ and, if need be, AWS_SESSION_TOKEN."
                        maxLength: 253
                        type: "string"
                      endpoint:
                        description: "Address of the store, for example https://s3.example:9000.\
                          \ Without it: Amazon's."
                        maxLength: 512
                        pattern: "^(https?://[!-~]+)?$"
                        type: "string"
                      pathStyle:
                        default: false
                        description: "The bucket is part of the path and not of the\
                          \ host name. Most stores of one's own need it. Default:\
                          \ false."
                        type: "boolean"
                      prefix:
                        description: "Path within the bucket, for example shop/demo.\
                          \ Two clusters need two."
                        maxLength: 512
                        pattern: "^/*([A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*)?/*$"
                        type: "string"
                      region:
                        description: "Region of the bucket, for example eu-central-1."
                        maxLength: 64
                        type: "string"
                    required:
                    - "bucket"
                    type: "object"
                type: "object"
                x-kubernetes-validations:
                - message: "a destination is exactly one of s3, gcs and pvc"
                  rule: "(has(self.s3) ? 1 : 0) + (has(self.gcs) ? 1 : 0) + (has(self.pvc)\
                    \ ? 1 : 0) == 1"
              encryptionKeySecretRef:
                description: "Name of the Secret with the key that it was encrypted\
                  \ with; empty for none."
                maxLength: 253
                type: "string"
              heartbeatAt:
                description: "When its Job was last seen at work."
                maxLength: 64
                type: "string"
              job:
                description: "Name of the Job that is under way; empty for none."
                maxLength: 63
                type: "string"
              message:
                description: "Why it failed, what it waits for, or how far it is."
                maxLength: 2048
                type: "string"
              observedGeneration:
                description: "Generation of the specification that the last pass worked\
                  \ from."
                type: "integer"
              phase:
                description: "How far it has come. Completed means stored, Verified\
                  \ means restored and found equal."
                enum:
                - "Completed"
                - "Failed"
                - "Pending"
                - "Running"
                - "Verified"
                - "Verifying"
                type: "string"
              reason:
                description: "Why it failed, in one word for programs."
                maxLength: 64
                type: "string"
              retryAfter:
                description: "The next attempt is not made before this."
                maxLength: 64
                type: "string"
              size:
                description: "Its size, for example 312Mi."
                maxLength: 32
                type: "string"
              source:
                description: "Member that it is read from."
                maxLength: 253
                type: "string"
              startedAt:
                description: "When it began."
                maxLength: 64
                type: "string"
              type:
                description: "What is taken; Full where a delta had none to build\
                  \ on."
                enum:
                - "Delta"
                - "Full"
                type: "string"
              verification:
                description: "What the last comparison found."
                properties:
                  at:
                    description: "When it ended."
                    maxLength: 64
                    type: "string"
                  hashMatched:
                    description: "The content is equal."
                    type: "boolean"
                  message:
                    description: "Why it is not equal, or could not be compared."
                    maxLength: 2048
                    type: "string"
                  request:
                    description: "The annotation kvorum.io/verify that asked for it;\
                      \ empty for spec.verify."
                    maxLength: 253
                    type: "string"
                  restoredRevision:
                    description: "The newest revision after the restore."
                    type: "integer"
                  seconds:
                    description: "Seconds that the restore took."
                    type: "number"
                type: "object"
            type: "object"
        type: "object"
        x-kubernetes-validations:
        - message: "the name has at most 63 characters, so that it fits a label"
          rule: "size(self.metadata.name) <= 63"
    served: true
    storage: true
    subresources:
      status: {}
