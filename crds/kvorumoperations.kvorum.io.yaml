---
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "kvorumoperations.kvorum.io"
spec:
  conversion:
    strategy: "None"
  group: "kvorum.io"
  names:
    kind: "KvorumOperation"
    categories:
    - "kvorum"
    listKind: "KvorumOperationList"
    plural: "kvorumoperations"
    shortNames:
    - "kvo"
    singular: "kvorumoperation"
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
    - jsonPath: ".status.step"
      name: "Step"
      type: "string"
    - jsonPath: ".metadata.creationTimestamp"
      name: "Age"
      type: "date"
    name: "v1alpha1"
    schema:
      openAPIV3Schema:
        description: "A KvorumOperation requests a one-time task on a cluster. Set spec.clusterRef and exactly one task. It is immutable, but can be deleted."
        properties:
          spec:
            description: "The desired state."
            properties:
              clusterRef:
                description: "Name of the KvorumCluster in the same namespace."
                maxLength: 40
                type: "string"
              compact:
                description: "Removes old revisions of keys."
                properties:
                  revision:
                    description: "Revisions before this one are removed. Default: the newest revision."
                    minimum: 1
                    type: "integer"
                type: "object"
              deadlineSeconds:
                default: 3600
                description: "How many seconds the operation may wait for its start, and then run without progress of a member, before it fails. Default: 3600."
                maximum: 2147483647
                minimum: 1
                type: "integer"
              defragment:
                description: "Releases unused disk space, one member at a time."
                properties:
                  members:
                    description: "Names of the members. Default: all members."
                    items:
                      maxLength: 63
                      type: "string"
                    maxItems: 16
                    type: "array"
                type: "object"
              follow:
                description: "Turns a cluster that has data into a standby of spec.standby. It fails and changes nothing unless the source has the same data."
                properties:
                  acceptSource:
                    description: "Takes the keys and users of a source that cannot be proven to be the right one. Default: the annotation kvorum.io/accept-source, or false."
                    type: "boolean"
                  promotedRevision:
                    description: "For a promoted cluster, its status.standby.promotedRevision. With another value the operation is rejected, so that an old manifest cannot undo a promotion."
                    minimum: 0
                    type: "integer"
                type: "object"
              promote:
                description: "Promotes a standby, so that it accepts writes. It fails and changes nothing while the source still changes."
                properties:
                  force:
                    default: false
                    description: "Promotes without asking the source, after a disaster. Writes that the standby has not received are lost. Default: false."
                    type: "boolean"
                  skipLeaseCheck:
                    description: "Does not wait to see whether clients still renew leases at the source. Default: the annotation kvorum.io/skip-lease-check, or false."
                    type: "boolean"
                type: "object"
              recoverQuorum:
                description: "Recovers from a permanent loss of quorum, starting from one surviving member. Writes that this member does not have are lost."
                properties:
                  acknowledgeDataLoss:
                    description: "Must be true, to confirm that writes may be lost."
                    type: "boolean"
                  minRevision:
                    description: "The recovery is rejected if the survivor's revision is lower than this."
                    minimum: 1
                    type: "integer"
                  survivor:
                    description: "Name of the member to recover from. The cluster's status.survivors compares the candidates. Default: the member with the most data."
                    maxLength: 63
                    type: "string"
                required:
                - "acknowledgeDataLoss"
                type: "object"
                x-kubernetes-validations:
                - message: "set acknowledgeDataLoss: writes that the survivor does not have are lost"
                  rule: "self.acknowledgeDataLoss"
              replaceMember:
                description: "Replaces a member with a new one that has a new PVC."
                properties:
                  keepVolume:
                    default: false
                    description: "Whether the member's PVC is kept, with the label kvorum.io/former-member-id. The cluster never uses it again. Default: false."
                    type: "boolean"
                  member:
                    description: "Name of the member to replace."
                    maxLength: 63
                    type: "string"
                required:
                - "member"
                type: "object"
              restart:
                description: "Restarts members one at a time, with the leader last."
                properties:
                  members:
                    description: "Names of the members. Default: all members."
                    items:
                      maxLength: 63
                      type: "string"
                    maxItems: 16
                    type: "array"
                  reason:
                    description: "The reason for the restart, which appears in the Events."
                    maxLength: 256
                    type: "string"
                type: "object"
              restoreInPlace:
                description: "Replaces the cluster's data with a backup. Writes after the backup are lost."
                properties:
                  acknowledgeDataLoss:
                    description: "Must be true, to confirm that writes after the backup are lost."
                    type: "boolean"
                  backupRef:
                    description: "Name of the KvorumBackup."
                    maxLength: 253
                    type: "string"
                  revision:
                    description: "The last revision to restore. Default: the whole backup."
                    minimum: 1
                    type: "integer"
                required:
                - "acknowledgeDataLoss"
                - "backupRef"
                type: "object"
                x-kubernetes-validations:
                - message: "set acknowledgeDataLoss: writes after the backup are lost"
                  rule: "self.acknowledgeDataLoss"
              rotateCertificates:
                description: "Issues new certificates."
                properties:
                  kind:
                    description: "What to rotate: Leaf (the members' certificates) or CertificateAuthority (the CA, and then all certificates that it has issued)."
                    enum:
                    - "CertificateAuthority"
                    - "Leaf"
                    type: "string"
                required:
                - "kind"
                type: "object"
              transferLeader:
                description: "Transfers the leadership to another member."
                properties:
                  to:
                    description: "Name of the member that should become the leader. Default: the operator chooses."
                    maxLength: 63
                    type: "string"
                type: "object"
              ttlSecondsAfterFinished:
                default: 86400
                description: "How many seconds after it has finished the operation is deleted. With the default, one that was applied from a manifest is kept, except for a transferLeader, defragment or verifyBackup from kubectl. Default: 86400."
                maximum: 2147483647
                minimum: 0
                type: "integer"
              verifyBackup:
                description: "Restores a backup into a temporary directory and compares it with the data that was backed up."
                properties:
                  backupRef:
                    description: "Name of the KvorumBackup."
                    maxLength: 253
                    type: "string"
                required:
                - "backupRef"
                type: "object"
            required:
            - "clusterRef"
            type: "object"
            x-kubernetes-validations:
            - message: "an operation cannot be changed"
              rule: "self == oldSelf"
            - message: "an operation must have exactly one task, such as restart or compact"
              rule: "[has(self.transferLeader), has(self.restart), has(self.replaceMember), has(self.defragment), has(self.compact), has(self.rotateCertificates), has(self.recoverQuorum), has(self.restoreInPlace), has(self.verifyBackup), has(self.promote), has(self.follow)].filter(x, x).size() == 1"
          status:
            default:
              observedGeneration: -1
              phase: "Pending"
            description: "The observed state. Only the operator writes it."
            properties:
              conditions:
                description: "The conditions Ready, after a success, and Stalled, after a failure or rejection."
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
              finishedAt:
                description: "When the operation finished."
                maxLength: 64
                type: "string"
              message:
                description: "The result of the operation, or what it is waiting for."
                maxLength: 2048
                type: "string"
              observedGeneration:
                description: "The generation of the spec that was last reconciled."
                type: "integer"
              phase:
                description: "The phase of the operation. Succeeded, Failed and Rejected are final. Rejected means that nothing was changed."
                enum:
                - "Failed"
                - "Pending"
                - "Rejected"
                - "Running"
                - "Succeeded"
                type: "string"
              reached:
                description: "The result of a recovery or a restore, while the cluster scales up again."
                maxLength: 2048
                type: "string"
              startedAt:
                description: "When the operation started."
                maxLength: 64
                type: "string"
              step:
                description: "The current step."
                maxLength: 64
                type: "string"
              type:
                description: "The type of the operation, for example TransferLeader."
                maxLength: 64
                type: "string"
            type: "object"
        type: "object"
        x-kubernetes-validations:
        - message: "spec cannot be removed"
          rule: "has(self.spec) || !has(oldSelf.spec)"
    served: true
    storage: true
    subresources:
      status: {}
