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
    name: "v1alpha1"
    schema:
      openAPIV3Schema:
        description: "A Kvorum cluster: how many members it has, of which version,\
          \ with which volumes, and how it is doing. Two fields are enough: version\
          \ and storage.size."
        properties:
          spec:
            description: "What is asked for."
            properties:
              auth:
                description: "Users and roles. Without it: whoever reaches the cluster\
                  \ may read and write everything."
                properties:
                  enabled:
                    default: false
                    description: "Whether clients must log in. It needs TLS for clients,\
                      \ and can be switched on and off at any time. Default: false."
                    type: "boolean"
                  rootCredentialsSecretRef:
                    description: "Name of a Secret whose key password is root's password.\
                      \ Without it: the operator makes one, CLUSTER-root."
                    maxLength: 253
                    type: "string"
                type: "object"
              autoCompaction:
                description: "How the server itself throws old revisions of keys away.\
                  \ Without it: it does not."
                properties:
                  mode:
                    default: "Periodic"
                    description: "What retention counts: time (Periodic) or revisions\
                      \ (Revision). Default: Periodic."
                    enum:
                    - "Periodic"
                    - "Revision"
                    type: "string"
                  retention:
                    default: "1h"
                    description: "How much history stays readable: a duration such\
                      \ as 1h, or a number of revisions such as 10000. Default: 1h."
                    maxLength: 32
                    type: "string"
                type: "object"
              backup:
                description: "Where backups go, and deltas that are taken by themselves.\
                  \ Full backups on a schedule are a KvorumBackupSchedule."
                properties:
                  allowSharedRepository:
                    default: false
                    description: "Whether this cluster may write to, and prune, a\
                      \ repository that holds another cluster's backups. Without it\
                      \ such a backup fails with ForeignRepository, unless this cluster\
                      \ was restored from that repository. Default: false."
                    type: "boolean"
                  allowedDestinations:
                    default: "Any"
                    description: "Where KvorumBackups of this cluster may go: Any\
                      \ (to wherever they say) or Own (to destination alone, encrypted\
                      \ as it is here). Own keeps people who may create a KvorumBackup\
                      \ from taking the data elsewhere. Default: Any."
                    enum:
                    - "Any"
                    - "Own"
                    type: "string"
                  bytesPerSecond:
                    anyOf:
                    - type: "integer"
                    - type: "string"
                    description: "Bytes that a backup reads from its member in a second\
                      \ at most, for example 20Mi. Without it: as fast as it can."
                    x-kubernetes-int-or-string: true
                  delta:
                    description: "Deltas between full backups: what was written since\
                      \ the backup before."
                    properties:
                      enabled:
                        default: false
                        description: "Whether deltas are taken by themselves. It needs\
                          \ a destination. Default: false."
                        type: "boolean"
                      interval:
                        default: "5m"
                        description: "From the end of one backup to the next delta.\
                          \ What was written since the last one is what can be lost.\
                          \ Default: 5m."
                        maxLength: 32
                        pattern: "^([0-9]{1,6}(ms|s|m|h))+$"
                        type: "string"
                      maxBytes:
                        anyOf:
                        - type: "integer"
                        - type: "string"
                        description: "Bytes that the deltas behind one full backup\
                          \ may have together; then a new full one is taken. Without\
                          \ it: 1Gi."
                        x-kubernetes-int-or-string: true
                    type: "object"
                  destination:
                    description: "Where all backups go that name no place of their\
                      \ own."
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
                            description: "Name of a PersistentVolumeClaim of this\
                              \ namespace, which every node that runs backups must\
                              \ be able to mount."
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
                            description: "Name of a Secret with AWS_ACCESS_KEY_ID,\
                              \ AWS_SECRET_ACCESS_KEY and, if need be, AWS_SESSION_TOKEN."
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
                            description: "The bucket is part of the path and not of\
                              \ the host name. Most stores of one's own need it. Default:\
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
                    description: "Name of a Secret whose key named key has 32 bytes:\
                      \ raw, in base64 or as 64 hexadecimal digits. Keep a copy: without\
                      \ it no backup can be read. Without this field: not encrypted."
                    maxLength: 253
                    type: "string"
                  resources:
                    description: "Resources of the Jobs that take and delete backups.\
                      \ Without them: 100m and 256Mi, 768Mi at most, and the members'\
                      \ limit of processors. A verification has what a member has."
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
                          x-kubernetes-int-or-string: true
                        description: "See kubectl explain pod.spec.containers.resources.limits"
                        type: "object"
                      requests:
                        additionalProperties:
                          anyOf:
                          - type: "integer"
                          - type: "string"
                          x-kubernetes-int-or-string: true
                        description: "See kubectl explain pod.spec.containers.resources.requests"
                        type: "object"
                    type: "object"
                  serviceAccountName:
                    description: "Name of the ServiceAccount that the Jobs run as,\
                      \ for example one that the cloud lets into the bucket. Without\
                      \ it: default."
                    maxLength: 253
                    type: "string"
                type: "object"
              bootstrap:
                description: "What a new cluster begins with. Without it, the cluster\
                  \ adopts the PVCs of an earlier cluster of this name, or starts\
                  \ empty if there are none. It is read once and cannot be changed."
                properties:
                  empty:
                    description: "Start empty even if a deleted cluster of the same\
                      \ name has left PVCs. They are kept, but not used. Without this\
                      \ field the new cluster adopts them."
                    type: "boolean"
                  recovery:
                    description: "Begin with the data of a backup."
                    properties:
                      backupRef:
                        description: "Name of a KvorumBackup of this namespace. Either\
                          \ this or location."
                        maxLength: 253
                        type: "string"
                      encryptionKeySecretRef:
                        description: "Name of a Secret with the key that the backup\
                          \ was encrypted with. Without it: the one of spec.backup."
                        maxLength: 253
                        type: "string"
                      location:
                        description: "Address of a backup, as its status.artefact.uri\
                          \ says, or of a repository, whose newest backup is meant:\
                          \ s3://bucket/prefix, gs://bucket/prefix or pvc://claim/path."
                        maxLength: 1024
                        pattern: "^(s3|gs|pvc)://[^/]+(/.*)?$"
                        type: "string"
                      markCompacted:
                        default: true
                        description: "Watches from before the backup end with an error,\
                          \ so that clients read again and miss nothing. Default:\
                          \ true."
                        type: "boolean"
                      revisionBump:
                        default: 1000000000
                        description: "How far revisions jump, so that no client has\
                          \ seen a higher one than the new cluster gives. Default:\
                          \ 1000000000."
                        minimum: 0
                        type: "integer"
                      source:
                        description: "How the location is reached: endpoint and credentials.\
                          \ Without it: as spec.backup.destination says."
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
                                description: "Name of a Secret with an HMAC key as\
                                  \ AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY."
                                maxLength: 253
                                type: "string"
                              prefix:
                                description: "Path within the bucket, for example\
                                  \ shop/demo. Two clusters need two."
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
                                description: "Name of a PersistentVolumeClaim of this\
                                  \ namespace, which every node that runs backups\
                                  \ must be able to mount."
                                maxLength: 253
                                minLength: 1
                                type: "string"
                              path:
                                description: "Folder within the volume, for example\
                                  \ shop/demo. Two clusters need two."
                                maxLength: 512
                                pattern: "^[^\\x00-\\x1f\\x7f]*$"
                                type: "string"
                            required:
                            - "claimName"
                            type: "object"
                          s3:
                            description: "A bucket of Amazon S3 or of a store that\
                              \ speaks its API."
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
                                description: "Name of a Secret with AWS_ACCESS_KEY_ID,\
                                  \ AWS_SECRET_ACCESS_KEY and, if need be, AWS_SESSION_TOKEN."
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
                                description: "The bucket is part of the path and not\
                                  \ of the host name. Most stores of one's own need\
                                  \ it. Default: false."
                                type: "boolean"
                              prefix:
                                description: "Path within the bucket, for example\
                                  \ shop/demo. Two clusters need two."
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
                          rule: "(has(self.s3) ? 1 : 0) + (has(self.gcs) ? 1 : 0)\
                            \ + (has(self.pvc) ? 1 : 0) == 1"
                      target:
                        description: "How far the backup and its deltas are replayed.\
                          \ Without it: to the end."
                        properties:
                          revision:
                            description: "The last revision to be restored. Either\
                              \ this or time."
                            minimum: 1
                            type: "integer"
                          time:
                            description: "The moment up to which writes are restored,\
                              \ for example 2026-01-02T03:04:05Z."
                            maxLength: 64
                            pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\\\
                              .[0-9]{1,9})?(Z|[+-][0-9]{2}:[0-9]{2})$"
                            type: "string"
                        type: "object"
                        x-kubernetes-validations:
                        - message: "a target is a revision or a time"
                          rule: "!(has(self.revision) && has(self.time))"
                    type: "object"
                    x-kubernetes-validations:
                    - message: "a recovery is from a backupRef or from a location"
                      rule: "has(self.backupRef) != has(self.location)"
                    - message: "source goes with a location"
                      rule: "!has(self.source) || has(self.location)"
                  volumeClaim:
                    description: "Name of a claim that a deleted cluster of the same\
                      \ name has left. The new cluster goes on with what is in it.\
                      \ Best is the claim that is marked kvorum.io/stopped-last."
                    maxLength: 253
                    pattern: "^data-.+-[0-9]+-[0-9a-f]+$"
                    type: "string"
                type: "object"
                x-kubernetes-validations:
                - message: "a cluster begins with a recovery or with a volumeClaim"
                  rule: "!(has(self.recovery) && has(self.volumeClaim))"
                - message: "an empty cluster has no recovery and no volumeClaim"
                  rule: "!(has(self.empty) && self.empty) || !(has(self.recovery)\
                    \ || has(self.volumeClaim))"
              config:
                additionalProperties:
                  maxLength: 1024
                  type: "string"
                description: "Options of the server that have no field here, by their\
                  \ names on the command line without dashes, for example {log-level:\
                  \ debug, snapshot-count: \"5000\"}. Those that the operator sets\
                  \ itself are refused."
                maxProperties: 64
                type: "object"
              deletion:
                description: "What happens before a deleted or hibernated cluster\
                  \ stops."
                properties:
                  finalBackup:
                    default: false
                    description: "A backup is taken and verified before a deleted\
                      \ or hibernated cluster stops. It needs backup.destination.\
                      \ Default: false."
                    type: "boolean"
                  protect:
                    default: false
                    description: "Deletion protection. While it is true, requests\
                      \ to delete the cluster, its members' PVCs or its CAs are refused.\
                      \ If the cluster is deleted anyway, its members keep running\
                      \ until this is set to false. Default: false."
                    type: "boolean"
                type: "object"
              electionTimeout:
                description: "After how long without a leader the members elect another,\
                  \ for example 1s. Ten times the heartbeat is usual. Without it:\
                  \ the server's default."
                maxLength: 32
                pattern: "^([0-9]{1,6}(ms|s|m|h))+$"
                type: "string"
              healing:
                description: "What happens to a member that is not well."
                properties:
                  maxAttempts:
                    default: 3
                    description: "How many new pods it gets before that. Default:\
                      \ 3."
                    maximum: 100
                    minimum: 0
                    type: "integer"
                  recreateAfter:
                    default: "5m"
                    description: "After how long a member that is not well gets a\
                      \ new pod on its old volume. Default: 5m."
                    maxLength: 32
                    pattern: "^([0-9]{1,6}(ms|s|m|h))+$"
                    type: "string"
                  replaceAfter:
                    default: "15m"
                    description: "After how long it is replaced by a new member on\
                      \ a new volume, as long as the others have a majority without\
                      \ it. Default: 15m."
                    maxLength: 32
                    pattern: "^([0-9]{1,6}(ms|s|m|h))+$"
                    type: "string"
                type: "object"
              heartbeatInterval:
                description: "How often the leader tells the others that it is there,\
                  \ for example 100ms. About the round-trip time between members.\
                  \ Without it: the server's default."
                maxLength: 32
                pattern: "^([0-9]{1,6}(ms|s|m|h))+$"
                type: "string"
              hibernated:
                default: false
                description: "All pods are stopped and all volumes kept. Set it back\
                  \ to false to start the cluster again with its data. Default: false."
                type: "boolean"
              image:
                description: "Where the members' image comes from. Without it: the\
                  \ image and the pull secrets that the operator was installed with."
                properties:
                  digests:
                    additionalProperties:
                      maxLength: 71
                      pattern: "^sha256:[0-9a-f]{64}$"
                      type: "string"
                    description: "Digest of the image of each version, for policies\
                      \ that demand one, for example {0.1.0: \"sha256:...\"}. A version\
                      \ that is not listed is pulled by its tag."
                    maxProperties: 64
                    type: "object"
                  pullPolicy:
                    description: "When a node pulls the image."
                    enum:
                    - "Always"
                    - "IfNotPresent"
                    - "Never"
                    type: "string"
                  pullSecrets:
                    description: "Names of Secrets of this namespace that the image\
                      \ is pulled with. Without any: those that the operator was installed\
                      \ with."
                    items:
                      maxLength: 253
                      type: "string"
                    maxItems: 16
                    type: "array"
                  repository:
                    description: "Image without its tag, for example registry.example/mirror/kvorum;\
                      \ the tag is the version. Without it: the operator's default\
                      \ image."
                    maxLength: 512
                    type: "string"
                type: "object"
              injection:
                description: "Which pods may have an agent of this cluster, by the\
                  \ label kvorum.io/inject. Without it: those of the cluster's own\
                  \ namespace."
                properties:
                  enabled:
                    default: true
                    description: "Whether pods get agents. With false no more pods\
                      \ do, and the users of all workloads are removed from the store.\
                      \ Default: true."
                    type: "boolean"
                  namespaces:
                    description: "Other namespaces whose pods may have an agent, for\
                      \ example [{name: web, prefixes: [shop/web/]}]."
                    items:
                      properties:
                        name:
                          description: "Name of the namespace."
                          maxLength: 63
                          minLength: 1
                          pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                          type: "string"
                        prefixes:
                          description: "Prefixes of keys that pods there may ask for,\
                            \ and longer ones that begin so. Without any they only\
                            \ find services."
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
                - message: "a namespace is listed once"
                  rule: "!has(self.namespaces) || self.namespaces.all(one, self.namespaces.exists_one(other,\
                    \ other.name == one.name))"
              jobTemplate:
                description: "Labels and annotations of backup Jobs, their pods and\
                  \ inspection pods, for example to keep them out of a service mesh.\
                  \ They override those of podTemplate."
                properties:
                  annotations:
                    additionalProperties:
                      maxLength: 4096
                      type: "string"
                    description: "More annotations, for example {linkerd.io/inject:\
                      \ disabled}."
                    maxProperties: 64
                    type: "object"
                  labels:
                    additionalProperties:
                      maxLength: 63
                      pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                      type: "string"
                    description: "More labels, for example {sidecar.istio.io/inject:\
                      \ \"false\"}."
                    maxProperties: 64
                    type: "object"
                type: "object"
              jvmOptions:
                description: "Options of the members' Java runtime, for example [-XX:MaxRAMPercentage=40]."
                items:
                  maxLength: 256
                  type: "string"
                maxItems: 32
                type: "array"
              leader:
                description: "Where the leader should be."
                properties:
                  preferredZones:
                    description: "Zones where the leader should be, best first, for\
                      \ example [eu-1a, eu-1b]: the one with most clients. Without\
                      \ any: it stays where it was elected."
                    items:
                      maxLength: 63
                      type: "string"
                    maxItems: 16
                    type: "array"
                type: "object"
              maintenance:
                description: "Scheduled work on the database, and what happens when\
                  \ it is full."
                properties:
                  compaction:
                    description: "When old revisions of keys are thrown away. Without\
                      \ it: only as autoCompaction says."
                    properties:
                      keepRevisions:
                        default: 1000
                        description: "How many of the newest revisions stay readable.\
                          \ Default: 1000."
                        minimum: 0
                        type: "integer"
                      schedule:
                        description: "When: a cron expression of five fields, for\
                          \ example 0 4 * * *."
                        maxLength: 128
                        type: "string"
                      timeZone:
                        default: "UTC"
                        description: "Time zone of the schedule, for example Europe/Berlin.\
                          \ Default: UTC."
                        maxLength: 64
                        type: "string"
                    required:
                    - "schedule"
                    type: "object"
                  defragmentation:
                    description: "When the members' files give back the space that\
                      \ the database no longer uses, one member after the other. Without\
                      \ it: never by itself."
                    properties:
                      fragmentationAbove:
                        default: 30
                        description: "Percent of a member's file that must be unused;\
                          \ one with less is left alone. Default: 30."
                        maximum: 100
                        minimum: 0
                        type: "integer"
                      minReclaim:
                        anyOf:
                        - type: "integer"
                        - type: "string"
                        default: "64Mi"
                        description: "A member that would give back less than this\
                          \ is left alone. Default: 64Mi."
                        x-kubernetes-int-or-string: true
                      schedule:
                        description: "When: a cron expression of five fields, for\
                          \ example 30 4 * * 0. It begins within update.maintenanceWindows\
                          \ only."
                        maxLength: 128
                        type: "string"
                      timeZone:
                        default: "UTC"
                        description: "Time zone of the schedule, for example Europe/Berlin.\
                          \ Default: UTC."
                        maxLength: 64
                        type: "string"
                    required:
                    - "schedule"
                    type: "object"
                  onQuotaExceeded:
                    default: "Alert"
                    description: "What happens when the database reaches its quota:\
                      \ Alert (a condition says so) or CompactAndDefragment (the operator\
                      \ makes space and lets writes in again). Default: Alert."
                    enum:
                    - "Alert"
                    - "CompactAndDefragment"
                    type: "string"
                type: "object"
              monitoring:
                description: "Objects for the Prometheus operator; without its kinds\
                  \ in the Kubernetes cluster nothing is made."
                properties:
                  dashboard:
                    default: false
                    description: "Has no effect. For Grafana dashboards, set dashboards.enabled\
                      \ in the operator's Helm chart. Default: false."
                    type: "boolean"
                  labels:
                    additionalProperties:
                      maxLength: 63
                      pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                      type: "string"
                    description: "More labels of both. kube-prometheus-stack looks\
                      \ at objects with {release: ITS_RELEASE} alone."
                    maxProperties: 64
                    type: "object"
                  prometheusRule:
                    default: false
                    description: "Make a PrometheusRule with alerts: members missing,\
                      \ no majority, no leader, database nearly full, slow disk. Default:\
                      \ false."
                    type: "boolean"
                  serviceMonitor:
                    default: false
                    description: "Make a ServiceMonitor, so that Prometheus reads\
                      \ every member's metrics. Default: false."
                    type: "boolean"
                type: "object"
              networkPolicy:
                description: "A NetworkPolicy for the members' pods. Without it: none\
                  \ is created."
                properties:
                  clients:
                    description: "Who may connect to the client port, written like\
                      \ the from list of a NetworkPolicy. Without it: all pods of\
                      \ the cluster's namespace."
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
                              description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector.matchExpressions"
                              items:
                                description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector.matchExpressions"
                                properties:
                                  key:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector.matchExpressions.key"
                                    type: "string"
                                  operator:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector.matchExpressions.operator"
                                    type: "string"
                                  values:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector.matchExpressions.values"
                                    items:
                                      description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector.matchExpressions.values"
                                      type: "string"
                                    type: "array"
                                type: "object"
                              type: "array"
                            matchLabels:
                              additionalProperties:
                                type: "string"
                              description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector.matchLabels"
                              type: "object"
                          type: "object"
                        podSelector:
                          description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                          properties:
                            matchExpressions:
                              description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector.matchExpressions"
                              items:
                                description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector.matchExpressions"
                                properties:
                                  key:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector.matchExpressions.key"
                                    type: "string"
                                  operator:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector.matchExpressions.operator"
                                    type: "string"
                                  values:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector.matchExpressions.values"
                                    items:
                                      description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector.matchExpressions.values"
                                      type: "string"
                                    type: "array"
                                type: "object"
                              type: "array"
                            matchLabels:
                              additionalProperties:
                                type: "string"
                              description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector.matchLabels"
                              type: "object"
                          type: "object"
                      type: "object"
                    maxItems: 32
                    type: "array"
                  egress:
                    default: false
                    description: "Whether the policies also limit the outgoing connections\
                      \ of members and backup Jobs: to members, DNS and the ports\
                      \ of the cluster's buckets. Set it in a namespace that denies\
                      \ egress by default. Default: false."
                    type: "boolean"
                  enabled:
                    default: false
                    description: "Whether the operator creates the NetworkPolicies.\
                      \ Default: false."
                    type: "boolean"
                  metrics:
                    description: "Who may connect to the metrics port, written like\
                      \ the from list of a NetworkPolicy. Without it: all pods of\
                      \ all namespaces."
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
                              description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector.matchExpressions"
                              items:
                                description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector.matchExpressions"
                                properties:
                                  key:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector.matchExpressions.key"
                                    type: "string"
                                  operator:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector.matchExpressions.operator"
                                    type: "string"
                                  values:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector.matchExpressions.values"
                                    items:
                                      description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector.matchExpressions.values"
                                      type: "string"
                                    type: "array"
                                type: "object"
                              type: "array"
                            matchLabels:
                              additionalProperties:
                                type: "string"
                              description: "See kubectl explain networkpolicy.spec.ingress.from.namespaceSelector.matchLabels"
                              type: "object"
                          type: "object"
                        podSelector:
                          description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector"
                          properties:
                            matchExpressions:
                              description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector.matchExpressions"
                              items:
                                description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector.matchExpressions"
                                properties:
                                  key:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector.matchExpressions.key"
                                    type: "string"
                                  operator:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector.matchExpressions.operator"
                                    type: "string"
                                  values:
                                    description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector.matchExpressions.values"
                                    items:
                                      description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector.matchExpressions.values"
                                      type: "string"
                                    type: "array"
                                type: "object"
                              type: "array"
                            matchLabels:
                              additionalProperties:
                                type: "string"
                              description: "See kubectl explain networkpolicy.spec.ingress.from.podSelector.matchLabels"
                              type: "object"
                          type: "object"
                      type: "object"
                    maxItems: 32
                    type: "array"
                type: "object"
              paused:
                default: false
                description: "The operator only watches and reports: it changes, heals\
                  \ and restarts nothing. The members serve on. Default: false."
                type: "boolean"
              podTemplate:
                description: "What the members' pods have besides what the operator\
                  \ gives them."
                properties:
                  affinity:
                    description: "Which nodes the pods should or must run on."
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
                                          description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector.matchExpressions"
                                          items:
                                            description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector.matchExpressions"
                                            properties:
                                              key:
                                                description: "See kubectl explain\
                                                  \ pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector.matchExpressions.key"
                                                type: "string"
                                              operator:
                                                description: "See kubectl explain\
                                                  \ pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector.matchExpressions.operator"
                                                type: "string"
                                              values:
                                                description: "See kubectl explain\
                                                  \ pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector.matchExpressions.values"
                                                items:
                                                  description: "See kubectl explain\
                                                    \ pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector.matchExpressions.values"
                                                  type: "string"
                                                type: "array"
                                            type: "object"
                                          type: "array"
                                        matchLabels:
                                          additionalProperties:
                                            type: "string"
                                          description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector.matchLabels"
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
                                          description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector.matchExpressions"
                                          items:
                                            description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector.matchExpressions"
                                            properties:
                                              key:
                                                description: "See kubectl explain\
                                                  \ pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector.matchExpressions.key"
                                                type: "string"
                                              operator:
                                                description: "See kubectl explain\
                                                  \ pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector.matchExpressions.operator"
                                                type: "string"
                                              values:
                                                description: "See kubectl explain\
                                                  \ pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector.matchExpressions.values"
                                                items:
                                                  description: "See kubectl explain\
                                                    \ pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector.matchExpressions.values"
                                                  type: "string"
                                                type: "array"
                                            type: "object"
                                          type: "array"
                                        matchLabels:
                                          additionalProperties:
                                            type: "string"
                                          description: "See kubectl explain pod.spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector.matchLabels"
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
                                      description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector.matchExpressions"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector.matchExpressions"
                                        properties:
                                          key:
                                            description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector.matchExpressions.key"
                                            type: "string"
                                          operator:
                                            description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector.matchExpressions.operator"
                                            type: "string"
                                          values:
                                            description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector.matchExpressions.values"
                                            items:
                                              description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector.matchExpressions.values"
                                              type: "string"
                                            type: "array"
                                        type: "object"
                                      type: "array"
                                    matchLabels:
                                      additionalProperties:
                                        type: "string"
                                      description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector.matchLabels"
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
                                      description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector.matchExpressions"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector.matchExpressions"
                                        properties:
                                          key:
                                            description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector.matchExpressions.key"
                                            type: "string"
                                          operator:
                                            description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector.matchExpressions.operator"
                                            type: "string"
                                          values:
                                            description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector.matchExpressions.values"
                                            items:
                                              description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector.matchExpressions.values"
                                              type: "string"
                                            type: "array"
                                        type: "object"
                                      type: "array"
                                    matchLabels:
                                      additionalProperties:
                                        type: "string"
                                      description: "See kubectl explain pod.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector.matchLabels"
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
                                          description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector.matchExpressions"
                                          items:
                                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector.matchExpressions"
                                            properties:
                                              key:
                                                description: "See kubectl explain\
                                                  \ pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector.matchExpressions.key"
                                                type: "string"
                                              operator:
                                                description: "See kubectl explain\
                                                  \ pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector.matchExpressions.operator"
                                                type: "string"
                                              values:
                                                description: "See kubectl explain\
                                                  \ pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector.matchExpressions.values"
                                                items:
                                                  description: "See kubectl explain\
                                                    \ pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector.matchExpressions.values"
                                                  type: "string"
                                                type: "array"
                                            type: "object"
                                          type: "array"
                                        matchLabels:
                                          additionalProperties:
                                            type: "string"
                                          description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.labelSelector.matchLabels"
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
                                          description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector.matchExpressions"
                                          items:
                                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector.matchExpressions"
                                            properties:
                                              key:
                                                description: "See kubectl explain\
                                                  \ pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector.matchExpressions.key"
                                                type: "string"
                                              operator:
                                                description: "See kubectl explain\
                                                  \ pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector.matchExpressions.operator"
                                                type: "string"
                                              values:
                                                description: "See kubectl explain\
                                                  \ pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector.matchExpressions.values"
                                                items:
                                                  description: "See kubectl explain\
                                                    \ pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector.matchExpressions.values"
                                                  type: "string"
                                                type: "array"
                                            type: "object"
                                          type: "array"
                                        matchLabels:
                                          additionalProperties:
                                            type: "string"
                                          description: "See kubectl explain pod.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.podAffinityTerm.namespaceSelector.matchLabels"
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
                                      description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector.matchExpressions"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector.matchExpressions"
                                        properties:
                                          key:
                                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector.matchExpressions.key"
                                            type: "string"
                                          operator:
                                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector.matchExpressions.operator"
                                            type: "string"
                                          values:
                                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector.matchExpressions.values"
                                            items:
                                              description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector.matchExpressions.values"
                                              type: "string"
                                            type: "array"
                                        type: "object"
                                      type: "array"
                                    matchLabels:
                                      additionalProperties:
                                        type: "string"
                                      description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector.matchLabels"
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
                                      description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector.matchExpressions"
                                      items:
                                        description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector.matchExpressions"
                                        properties:
                                          key:
                                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector.matchExpressions.key"
                                            type: "string"
                                          operator:
                                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector.matchExpressions.operator"
                                            type: "string"
                                          values:
                                            description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector.matchExpressions.values"
                                            items:
                                              description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector.matchExpressions.values"
                                              type: "string"
                                            type: "array"
                                        type: "object"
                                      type: "array"
                                    matchLabels:
                                      additionalProperties:
                                        type: "string"
                                      description: "See kubectl explain pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.namespaceSelector.matchLabels"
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
                    description: "More annotations of the pods. They can be changed\
                      \ without a restart."
                    maxProperties: 64
                    type: "object"
                  extraEnv:
                    description: "More environment variables of the members and of\
                      \ backups, for example [{name: TZ, value: UTC}]."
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
                    description: "More labels of the pods. They can be changed without\
                      \ a restart."
                    maxProperties: 64
                    type: "object"
                  nodeSelector:
                    additionalProperties:
                      maxLength: 63
                      pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                      type: "string"
                    description: "Labels that a node must have, for example {disk:\
                      \ fast}."
                    maxProperties: 64
                    type: "object"
                  priorityClassName:
                    description: "PriorityClass of the pods. A high one keeps members\
                      \ from being evicted for others."
                    maxLength: 253
                    type: "string"
                  securityContext:
                    description: "Users and groups of the pods. Without it: user,\
                      \ group and volumes' group 1001, or what the platform gives\
                      \ them where it does, as OpenShift."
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
                    description: "Seconds that a member has to hand over its leadership\
                      \ and close its files. Without it: 60."
                    minimum: 1
                    type: "integer"
                  tolerations:
                    description: "Taints of nodes that the pods put up with. Backups'\
                      \ pods have them too."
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
                    description: "How members are spread. Without any: over zones\
                      \ if possible, and over nodes."
                    items:
                      properties:
                        labelSelector:
                          description: "See kubectl explain pod.spec.topologySpreadConstraints.labelSelector"
                          properties:
                            matchExpressions:
                              description: "See kubectl explain pod.spec.topologySpreadConstraints.labelSelector.matchExpressions"
                              items:
                                description: "See kubectl explain pod.spec.topologySpreadConstraints.labelSelector.matchExpressions"
                                properties:
                                  key:
                                    description: "See kubectl explain pod.spec.topologySpreadConstraints.labelSelector.matchExpressions.key"
                                    type: "string"
                                  operator:
                                    description: "See kubectl explain pod.spec.topologySpreadConstraints.labelSelector.matchExpressions.operator"
                                    type: "string"
                                  values:
                                    description: "See kubectl explain pod.spec.topologySpreadConstraints.labelSelector.matchExpressions.values"
                                    items:
                                      description: "See kubectl explain pod.spec.topologySpreadConstraints.labelSelector.matchExpressions.values"
                                      type: "string"
                                    type: "array"
                                type: "object"
                              type: "array"
                            matchLabels:
                              additionalProperties:
                                type: "string"
                              description: "See kubectl explain pod.spec.topologySpreadConstraints.labelSelector.matchLabels"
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
                          type: "integer"
                        minDomains:
                          description: "See kubectl explain pod.spec.topologySpreadConstraints.minDomains"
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
                description: "Largest size of the database in bytes, at least 64 MiB.\
                  \ When it is reached, nothing more can be written until space is\
                  \ made. Without it: 2147483648 (2 GiB)."
                minimum: 67108864
                type: "integer"
              replicas:
                default: 3
                description: "How many voting members the cluster has: 1, 3, 5 or\
                  \ 7. Three go on without one of them, five without two. It can be\
                  \ changed at any time. Default: 3."
                type: "integer"
                x-kubernetes-validations:
                - message: "replicas is 1, 3, 5 or 7"
                  rule: "self in [1, 3, 5, 7]"
              resources:
                description: "Processors and memory of each member, as of a container.\
                  \ Without it: requests of 100m and 384Mi and no limits. Java uses\
                  \ half of a memory limit as its heap."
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
                      x-kubernetes-int-or-string: true
                    description: "See kubectl explain pod.spec.containers.resources.limits"
                    type: "object"
                  requests:
                    additionalProperties:
                      anyOf:
                      - type: "integer"
                      - type: "string"
                      x-kubernetes-int-or-string: true
                    description: "See kubectl explain pod.spec.containers.resources.requests"
                    type: "object"
                type: "object"
              services:
                description: "The Services that clients connect to."
                properties:
                  client:
                    description: "The Service CLUSTER-client, which leads to all voters\
                      \ that serve."
                    properties:
                      annotations:
                        additionalProperties:
                          maxLength: 4096
                          type: "string"
                        description: "Annotations of the Service, for example those\
                          \ that a cloud's load balancer is configured by."
                        maxProperties: 64
                        type: "object"
                      labels:
                        additionalProperties:
                          maxLength: 63
                          pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                          type: "string"
                        description: "More labels of the Service."
                        maxProperties: 64
                        type: "object"
                      type:
                        default: "ClusterIP"
                        description: "Type of the Service: ClusterIP, NodePort or\
                          \ LoadBalancer. Default: ClusterIP."
                        enum:
                        - "ClusterIP"
                        - "LoadBalancer"
                        - "NodePort"
                        type: "string"
                    type: "object"
                  external:
                    description: "A second Service, CLUSTER-external, for clients\
                      \ outside of the Kubernetes cluster. Without it: none."
                    properties:
                      annotations:
                        additionalProperties:
                          maxLength: 4096
                          type: "string"
                        description: "Annotations of the Service, for example those\
                          \ that a cloud's load balancer is configured by."
                        maxProperties: 64
                        type: "object"
                      labels:
                        additionalProperties:
                          maxLength: 63
                          pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                          type: "string"
                        description: "More labels of the Service."
                        maxProperties: 64
                        type: "object"
                      type:
                        default: "ClusterIP"
                        description: "Type of the Service: ClusterIP, NodePort or\
                          \ LoadBalancer. Default: ClusterIP."
                        enum:
                        - "ClusterIP"
                        - "LoadBalancer"
                        - "NodePort"
                        type: "string"
                    type: "object"
                type: "object"
              storage:
                description: "The members' volumes."
                properties:
                  annotations:
                    additionalProperties:
                      maxLength: 4096
                      type: "string"
                    description: "More annotations of the members' PVCs. A change\
                      \ also reaches the PVCs that exist."
                    maxProperties: 64
                    type: "object"
                  labels:
                    additionalProperties:
                      maxLength: 63
                      pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                      type: "string"
                    description: "More labels of the members' PVCs. A change also\
                      \ reaches the PVCs that exist."
                    maxProperties: 64
                    type: "object"
                  retention:
                    description: "What happens to volumes whose member is gone."
                    properties:
                      whenDeleted:
                        default: "Retain"
                        description: "Whether the volumes stay when the cluster is\
                          \ deleted: Retain or Delete. Default: Retain."
                        enum:
                        - "Delete"
                        - "Retain"
                        type: "string"
                      whenRemoved:
                        default: "Delete"
                        description: "Whether a volume stays when its member is removed\
                          \ or replaced: Retain or Delete. The other members have\
                          \ its data. Default: Delete."
                        enum:
                        - "Delete"
                        - "Retain"
                        type: "string"
                    type: "object"
                  size:
                    anyOf:
                    - type: "integer"
                    - type: "string"
                    description: "Size of each member's volume, for example 8Gi, at\
                      \ least 64Mi. Plan twice the quota of the database. It can grow\
                      \ and never shrink."
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: "volumes only grow"
                      rule: "quantity(string(self)).compareTo(quantity(string(oldSelf)))\
                        \ >= 0"
                    - message: "a volume has at least 64Mi"
                      rule: "quantity(string(self)).compareTo(quantity('64Mi')) >=\
                        \ 0"
                  storageClassName:
                    description: "Storage class of the volumes. A change replaces\
                      \ the members one at a time. Without it, new volumes get the\
                      \ default class of the Kubernetes cluster."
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
                description: "Encryption. Without it: everything is encrypted, with\
                  \ certificates that the operator issues and renews."
                properties:
                  client:
                    default:
                      mode: "Managed"
                      clientAuth: "Optional"
                    description: "Between clients and members."
                    properties:
                      clientAuth:
                        default: "Optional"
                        description: "Whether clients must show a certificate: Required\
                          \ demands one, Optional and None do not. Members always\
                          \ show each other theirs. Default: Optional."
                        enum:
                        - "None"
                        - "Optional"
                        - "Required"
                        type: "string"
                      extraNames:
                        description: "For tls.client: more DNS names and IP addresses\
                          \ in the members' certificates, for example [etcd.example.com,\
                          \ 203.0.113.7]. The addresses of the cluster's load balancers\
                          \ are added automatically. A change restarts no member."
                        items:
                          maxLength: 253
                          minLength: 1
                          pattern: "^((\\*\\.)?[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\\\
                            .[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*|([0-9a-fA-F]{1,4}:){7}[0-9a-fA-F]{1,4}|([0-9a-fA-F]{1,4}(:[0-9a-fA-F]{1,4}){0,5})?::([0-9a-fA-F]{1,4}(:[0-9a-fA-F]{1,4}){0,5})?)$"
                          type: "string"
                        maxItems: 32
                        type: "array"
                      issuerRef:
                        description: "With mode CertManager: the issuer."
                        properties:
                          group:
                            default: "cert-manager.io"
                            description: "API group of the issuer; another one for\
                              \ issuers of others than cert-manager. Default: cert-manager.io."
                            maxLength: 253
                            type: "string"
                          kind:
                            default: "Issuer"
                            description: "Issuer (of this namespace) or ClusterIssuer.\
                              \ Default: Issuer."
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
                        description: "Where certificates come from: Managed (the operator\
                          \ issues and renews them), CertManager (an issuer of cert-manager\
                          \ does), Secret (you do) or Disabled (no encryption). Default:\
                          \ Managed."
                        enum:
                        - "CertManager"
                        - "Disabled"
                        - "Managed"
                        - "Secret"
                        type: "string"
                      secretRef:
                        description: "With mode Secret: name of a Secret with ca.crt,\
                          \ tls.crt and tls.key for all members. The certificate must\
                          \ cover *.CLUSTER-peer.NAMESPACE.svc and CLUSTER-client.NAMESPACE.svc."
                        maxLength: 253
                        type: "string"
                    required:
                    - "mode"
                    type: "object"
                    x-kubernetes-validations:
                    - message: "secretRef goes with mode Secret"
                      rule: "(self.mode == 'Secret') == has(self.secretRef)"
                    - message: "issuerRef goes with mode CertManager"
                      rule: "(self.mode == 'CertManager') == has(self.issuerRef)"
                    - message: "extraNames goes with mode Managed or CertManager"
                      rule: "!has(self.extraNames) || self.mode in ['Managed', 'CertManager']"
                  peer:
                    default:
                      mode: "Managed"
                      clientAuth: "Optional"
                    description: "Among members. It cannot be switched on or off later."
                    properties:
                      clientAuth:
                        default: "Optional"
                        description: "Whether clients must show a certificate: Required\
                          \ demands one, Optional and None do not. Members always\
                          \ show each other theirs. Default: Optional."
                        enum:
                        - "None"
                        - "Optional"
                        - "Required"
                        type: "string"
                      extraNames:
                        description: "For tls.client: more DNS names and IP addresses\
                          \ in the members' certificates, for example [etcd.example.com,\
                          \ 203.0.113.7]. The addresses of the cluster's load balancers\
                          \ are added automatically. A change restarts no member."
                        items:
                          maxLength: 253
                          minLength: 1
                          pattern: "^((\\*\\.)?[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\\\
                            .[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*|([0-9a-fA-F]{1,4}:){7}[0-9a-fA-F]{1,4}|([0-9a-fA-F]{1,4}(:[0-9a-fA-F]{1,4}){0,5})?::([0-9a-fA-F]{1,4}(:[0-9a-fA-F]{1,4}){0,5})?)$"
                          type: "string"
                        maxItems: 32
                        type: "array"
                      issuerRef:
                        description: "With mode CertManager: the issuer."
                        properties:
                          group:
                            default: "cert-manager.io"
                            description: "API group of the issuer; another one for\
                              \ issuers of others than cert-manager. Default: cert-manager.io."
                            maxLength: 253
                            type: "string"
                          kind:
                            default: "Issuer"
                            description: "Issuer (of this namespace) or ClusterIssuer.\
                              \ Default: Issuer."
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
                        description: "Where certificates come from: Managed (the operator\
                          \ issues and renews them), CertManager (an issuer of cert-manager\
                          \ does), Secret (you do) or Disabled (no encryption). Default:\
                          \ Managed."
                        enum:
                        - "CertManager"
                        - "Disabled"
                        - "Managed"
                        - "Secret"
                        type: "string"
                      secretRef:
                        description: "With mode Secret: name of a Secret with ca.crt,\
                          \ tls.crt and tls.key for all members. The certificate must\
                          \ cover *.CLUSTER-peer.NAMESPACE.svc and CLUSTER-client.NAMESPACE.svc."
                        maxLength: 253
                        type: "string"
                    required:
                    - "mode"
                    type: "object"
                    x-kubernetes-validations:
                    - message: "secretRef goes with mode Secret"
                      rule: "(self.mode == 'Secret') == has(self.secretRef)"
                    - message: "issuerRef goes with mode CertManager"
                      rule: "(self.mode == 'CertManager') == has(self.issuerRef)"
                    - message: "extraNames goes with mode Managed or CertManager"
                      rule: "!has(self.extraNames) || self.mode in ['Managed', 'CertManager']"
                type: "object"
                x-kubernetes-validations:
                - message: "extraNames is for tls.client only"
                  rule: "!has(self.peer) || !has(self.peer.extraNames)"
              update:
                description: "How changes reach running members."
                properties:
                  leader:
                    default: "TransferThenRestart"
                    description: "What happens when the leader alone is left to be\
                      \ restarted: TransferThenRestart hands its leadership over first,\
                      \ WaitForUser leaves it to you. Default: TransferThenRestart."
                    enum:
                    - "TransferThenRestart"
                    - "WaitForUser"
                    type: "string"
                  maintenanceWindows:
                    description: "Times in which members may be restarted for a change,\
                      \ for example [{schedule: \"0 4 * * *\", durationMinutes: 120}].\
                      \ Without any: at any time."
                    items:
                      properties:
                        durationMinutes:
                          description: "Minutes that it stays open. Without it: 60."
                          maximum: 10080
                          minimum: 1
                          type: "integer"
                        schedule:
                          description: "When it opens: a cron expression of five fields\
                            \ (minute, hour, day of month, month, day of week), for\
                            \ example 0 4 * * 0."
                          maxLength: 128
                          type: "string"
                        timeZone:
                          description: "Time zone of the schedule, for example Europe/Berlin.\
                            \ Without it: UTC."
                          maxLength: 64
                          type: "string"
                      required:
                      - "schedule"
                      type: "object"
                    maxItems: 16
                    type: "array"
                  maxLagEntries:
                    default: 1000
                    description: "How many entries of the log a member may be behind\
                      \ the leader and still count as caught up. Default: 1000."
                    minimum: 0
                    type: "integer"
                  minReadySeconds:
                    default: 10
                    description: "Seconds between two members, in which the first\
                      \ has to stay well. Default: 10."
                    maximum: 86400
                    minimum: 0
                    type: "integer"
                  progressDeadlineSeconds:
                    default: 1800
                    description: "Seconds that one member may take before its update\
                      \ counts as failed. Default: 1800."
                    maximum: 604800
                    minimum: 1
                    type: "integer"
                  strategy:
                    default: "Rolling"
                    description: "Who restarts members after a change: Rolling (the\
                      \ operator, one after the other, the leader last) or Manual\
                      \ (you, by deleting pods or with a KvorumOperation). Default:\
                      \ Rolling."
                    enum:
                    - "Manual"
                    - "Rolling"
                    type: "string"
                type: "object"
              version:
                description: "Version of Kvorum that the members run, which is the\
                  \ tag of their image, for example 0.1.0. Raise it by one minor version\
                  \ at a time; members are then restarted one after the other. Going\
                  \ back works within a minor version only."
                maxLength: 64
                pattern: "^[0-9]{1,4}\\.[0-9]{1,4}\\.[0-9]{1,4}(-[0-9A-Za-z.-]+)?$"
                type: "string"
            required:
            - "storage"
            - "version"
            type: "object"
            x-kubernetes-validations:
            - message: "bootstrap is read once and cannot be changed"
              rule: "has(self.bootstrap) == has(oldSelf.bootstrap) && (!has(self.bootstrap)\
                \ || self.bootstrap == oldSelf.bootstrap)"
            - message: "auth needs TLS for clients"
              rule: "!(has(self.auth) && self.auth.enabled) || (has(self.tls) && self.tls.client.mode\
                \ != 'Disabled')"
            - message: "TLS between peers cannot be switched on or off later"
              rule: "has(self.tls) == has(oldSelf.tls) && (!has(self.tls) || (self.tls.peer.mode\
                \ == 'Disabled') == (oldSelf.tls.peer.mode == 'Disabled'))"
            - message: "delta backups and a final backup need backup.destination"
              rule: "!((has(self.backup) && has(self.backup.delta) && self.backup.delta.enabled)\
                \ || (has(self.deletion) && self.deletion.finalBackup)) || (has(self.backup)\
                \ && has(self.backup.destination))"
          status:
            description: "What the operator found and did. It alone writes here."
            properties:
              backup:
                description: "What could be restored."
                properties:
                  deltaLagSeconds:
                    description: "Seconds since the last delta."
                    type: "integer"
                  firstRecoverableTime:
                    description: "The earliest moment that could be restored."
                    maxLength: 64
                    type: "string"
                  lastRevision:
                    description: "The newest revision that could be restored."
                    type: "integer"
                  lastSuccessfulTime:
                    description: "When the newest backup was completed."
                    maxLength: 64
                    type: "string"
                  lastVerifiedBackup:
                    description: "Name of the newest KvorumBackup that is verified."
                    maxLength: 253
                    type: "string"
                  lastVerifiedRevision:
                    description: "The newest revision in it."
                    type: "integer"
                  lastVerifiedTime:
                    description: "When a backup was last restored and found equal."
                    maxLength: 64
                    type: "string"
                type: "object"
              certificates:
                description: "Certificates and when they end."
                items:
                  properties:
                    name:
                      description: "Name of its Secret."
                      maxLength: 253
                      type: "string"
                    notAfter:
                      description: "When it ends."
                      maxLength: 64
                      type: "string"
                  type: "object"
                maxItems: 32
                type: "array"
              clusterID:
                description: "Identity of the data, hexadecimal. Only a quorum recovery\
                  \ or a restore in place changes it."
                maxLength: 16
                type: "string"
              conditions:
                description: "Facts about the cluster, each true, false or unknown.\
                  \ Ready says whether it serves as specified."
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
                maxItems: 32
                type: "array"
                x-kubernetes-list-map-keys:
                - "type"
                x-kubernetes-list-type: "map"
              currentAction:
                description: "The procedure that is under way. The operator reads\
                  \ it after a restart of its own to finish what it began."
                properties:
                  attempt:
                    description: "How often the present step was carried out."
                    type: "integer"
                  cause:
                    description: "Why it began, in one word for programs."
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
                    description: "After this it is given up."
                    maxLength: 64
                    type: "string"
                  done:
                    description: "Members that this procedure has finished with."
                    items:
                      maxLength: 253
                      type: "string"
                    maxItems: 32
                    type: "array"
                  keepVolume:
                    description: "Whether the volume of the member that is removed\
                      \ is kept, whatever the specification says."
                    type: "boolean"
                  member:
                    description: "Member that it is about; empty for the whole cluster."
                    maxLength: 253
                    type: "string"
                  memberID:
                    description: "Id of the member that is added or removed, hexadecimal."
                    maxLength: 16
                    type: "string"
                  operation:
                    description: "Name of the KvorumOperation that asked for it; empty\
                      \ for none."
                    maxLength: 253
                    type: "string"
                  outcome:
                    description: "What came of the last action: empty while nothing\
                      \ is known, running, done, or what went wrong."
                    maxLength: 1024
                    type: "string"
                  podUID:
                    description: "Pod that is to go."
                    maxLength: 64
                    type: "string"
                  reason:
                    description: "Why it began."
                    maxLength: 256
                    type: "string"
                  revision:
                    description: "Of a compaction: revisions before this one go. Of\
                      \ a restore in place: the newest revision that anybody may have\
                      \ seen before."
                    type: "integer"
                  startedAt:
                    description: "When the procedure began."
                    maxLength: 64
                    type: "string"
                  step:
                    description: "The step that comes next or is being confirmed."
                    maxLength: 64
                    type: "string"
                  stepSince:
                    description: "When the present step began."
                    maxLength: 64
                    type: "string"
                  successor:
                    description: "Member that alone may lead next; empty for any."
                    maxLength: 253
                    type: "string"
                  target:
                    description: "Member that shall lead, while leadership is moved."
                    maxLength: 253
                    type: "string"
                  term:
                    description: "Term in which that was asked; only a higher one\
                      \ confirms it. Of a restore in place: the newest revision that\
                      \ anybody may have seen before."
                    type: "integer"
                  tried:
                    description: "Members that were asked to take over leadership,\
                      \ whether they did or not."
                    items:
                      maxLength: 253
                      type: "string"
                    maxItems: 16
                    type: "array"
                  type:
                    description: "Which procedure."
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
              leader:
                description: "The member that leads."
                properties:
                  memberID:
                    description: "Its id, hexadecimal."
                    maxLength: 16
                    type: "string"
                  name:
                    description: "Name of the member."
                    maxLength: 253
                    type: "string"
                  since:
                    description: "When it was first seen to lead."
                    maxLength: 64
                    type: "string"
                  term:
                    description: "Term that it leads in. Each election raises it."
                    type: "integer"
                type: "object"
              members:
                description: "Each member at a glance; its KvorumMember says more."
                items:
                  properties:
                    databaseBytes:
                      description: "Size of its database in bytes, rounded."
                      type: "integer"
                    inUseBytes:
                      description: "Bytes of it that are in use, rounded."
                      type: "integer"
                    lagEntries:
                      description: "Entries of the log that it is behind the leader."
                      type: "integer"
                    memberID:
                      description: "Its id, hexadecimal, as etcdctl member list shows\
                        \ it."
                      maxLength: 16
                      type: "string"
                    name:
                      description: "Name of the member and of its pod."
                      maxLength: 253
                      type: "string"
                    node:
                      description: "Node that it runs on."
                      maxLength: 253
                      type: "string"
                    phase:
                      description: "Where it is in its life."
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
                      description: "Whether its pod is ready."
                      type: "boolean"
                    revisionHash:
                      description: "Hash of what its pod was made from; see targetHash."
                      maxLength: 128
                      type: "string"
                    role:
                      description: "What it does: Learner, Voter or Leader."
                      enum:
                      - "Leader"
                      - "Learner"
                      - "Voter"
                      type: "string"
                    version:
                      description: "Version that it runs."
                      maxLength: 64
                      type: "string"
                    zone:
                      description: "Zone of its node."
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
                description: "What the operator must not forget over a restart of\
                  \ its own."
                properties:
                  blocked:
                    description: "Guard that held the last plan back."
                    maxLength: 256
                    type: "string"
                  clusterToken:
                    description: "Token of the cluster after a quorum recovery; empty\
                      \ before the first."
                    maxLength: 128
                    type: "string"
                  failures:
                    description: "Procedures that failed since one succeeded."
                    type: "integer"
                  finalBackup:
                    description: "Name of the backup that is taken before the members\
                      \ stop for good or for a long time."
                    maxLength: 253
                    type: "string"
                  finalBackupVerified:
                    description: "That backup is verified, so that they may."
                    type: "boolean"
                  hashMismatch:
                    description: "What the last comparison found to differ; empty\
                      \ for nothing."
                    maxLength: 2048
                    type: "string"
                  hibernated:
                    description: "The members were stopped on your wish and did not\
                      \ lead again since."
                    type: "boolean"
                  lastCompaction:
                    description: "Moment of the schedule that was last served."
                    maxLength: 64
                    type: "string"
                  lastComparison:
                    description: "When the running operator first compared the members'\
                      \ data, or last did so after a difference."
                    maxLength: 64
                    type: "string"
                  lastDefragmentation:
                    description: "Moment of the schedule that was last served."
                    maxLength: 64
                    type: "string"
                  lastDisruption:
                    description: "When the last disruptive action ended well."
                    maxLength: 64
                    type: "string"
                  leaderMoveSince:
                    description: "Since when the leader is in a place where it should\
                      \ not be."
                    maxLength: 64
                    type: "string"
                  paused:
                    description: "An Event has said that the cluster is paused."
                    type: "boolean"
                  quorumLostSince:
                    description: "When a majority was first missed."
                    maxLength: 64
                    type: "string"
                  recovered:
                    description: "Name of the KvorumOperation whose recovery formed\
                      \ the present cluster."
                    maxLength: 253
                    type: "string"
                  retryAfter:
                    description: "After a failed procedure none but healing begins\
                      \ before this."
                    maxLength: 64
                    type: "string"
                  revisionFloor:
                    description: "Revision that the present data began with after\
                      \ it came from a backup; 0 for data that never did."
                    type: "integer"
                  rootSecret:
                    description: "Secret with root's password while users are in force,\
                      \ so that they can be switched off."
                    maxLength: 253
                    type: "string"
                type: "object"
              nextMemberOrdinal:
                description: "Number of the next new member. Numbers are never used\
                  \ again."
                type: "integer"
              observedGeneration:
                description: "Generation of the specification that the last pass worked\
                  \ from. While metadata.generation is higher, the rest of the status\
                  \ is about an older one."
                type: "integer"
              phase:
                description: "Where the cluster is in its life, in one word."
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
                description: "Whether a majority is there, in numbers."
                properties:
                  faultTolerance:
                    description: "Healthy voters that may fail now without writes\
                      \ being stopped."
                    type: "integer"
                  healthyVoters:
                    description: "Voters that are well."
                    type: "integer"
                  learners:
                    description: "Members that copy the data and do not vote yet."
                    type: "integer"
                  required:
                    description: "Voters that are needed to write."
                    type: "integer"
                  voters:
                    description: "Members that vote."
                    type: "integer"
                type: "object"
              replicas:
                description: "Voters that the cluster has."
                type: "integer"
              selector:
                description: "Selector of the members' pods, for autoscalers."
                maxLength: 512
                type: "string"
              storage:
                description: "How full the database is."
                properties:
                  databaseSize:
                    description: "Size of the largest member's database, for example\
                      \ 312Mi."
                    maxLength: 32
                    type: "string"
                  inUse:
                    description: "How much of it is in use."
                    maxLength: 32
                    type: "string"
                  pendingResize:
                    description: "Members whose volume is still growing."
                    items:
                      maxLength: 253
                      type: "string"
                    maxItems: 32
                    type: "array"
                  quotaUsedPercent:
                    description: "Percent of the quota that is in use."
                    type: "integer"
                type: "object"
              summary:
                description: "Voters that are well of those wanted, and learners,\
                  \ for example 3/3+1L."
                maxLength: 64
                type: "string"
              survivors:
                description: "What each member still has. Only while the majority\
                  \ is lost: it shows which one to recover from."
                items:
                  properties:
                    lastIndex:
                      description: "Index of the last entry of its log."
                      type: "integer"
                    name:
                      description: "Name of the member."
                      maxLength: 253
                      type: "string"
                    revision:
                      description: "The newest revision that it has."
                      type: "integer"
                    term:
                      description: "Term of that entry."
                      type: "integer"
                    volume:
                      description: "Whether its volume is Present, Missing, Lost or\
                        \ Unreadable."
                      maxLength: 64
                      type: "string"
                  type: "object"
                maxItems: 32
                type: "array"
              targetHash:
                description: "Hash of what the specification asks of a pod. Members\
                  \ with another revisionHash will be restarted."
                maxLength: 128
                type: "string"
              version:
                description: "The version that all members run, and the one that they\
                  \ are started with."
                properties:
                  cluster:
                    description: "Version that all voters run; during an update the\
                      \ one before."
                    maxLength: 64
                    type: "string"
                  target:
                    description: "Version that members are started with."
                    maxLength: 64
                    type: "string"
                type: "object"
            type: "object"
        type: "object"
        x-kubernetes-validations:
        - message: "the name has at most 40 characters, so that member names and DNS\
            \ labels fit"
          rule: "size(self.metadata.name) <= 40"
        - message: "the name begins with a letter and has lower-case letters, digits\
            \ and hyphens alone: Services and hosts are called after it"
          optionalOldSelf: true
          rule: "oldSelf.hasValue() || self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')"
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: ".status.selector"
        specReplicasPath: ".spec.replicas"
        statusReplicasPath: ".status.replicas"
      status: {}
