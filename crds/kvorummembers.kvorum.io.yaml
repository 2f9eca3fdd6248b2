---
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "kvorummembers.kvorum.io"
spec:
  conversion:
    strategy: "None"
  group: "kvorum.io"
  names:
    kind: "KvorumMember"
    categories:
    - "kvorum"
    listKind: "KvorumMemberList"
    plural: "kvorummembers"
    shortNames:
    - "kvm"
    singular: "kvorummember"
  scope: "Namespaced"
  versions:
  - additionalPrinterColumns:
    - jsonPath: ".spec.clusterName"
      name: "Cluster"
      type: "string"
    - jsonPath: ".status.role"
      name: "Role"
      type: "string"
    - jsonPath: ".status.phase"
      name: "Phase"
      type: "string"
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
      name: "Ready"
      type: "string"
    - jsonPath: ".status.version"
      name: "Version"
      type: "string"
    - jsonPath: ".status.lagEntries"
      name: "Lag"
      type: "integer"
    - jsonPath: ".status.nodeName"
      name: "Node"
      type: "string"
    - jsonPath: ".metadata.creationTimestamp"
      name: "Age"
      type: "date"
    name: "v1alpha1"
    schema:
      openAPIV3Schema:
        description: "A KvorumMember represents one member of a cluster. The operator manages it. Delete it to have the member replaced."
        properties:
          spec:
            description: "The desired state."
            properties:
              clusterName:
                description: "Name of the member's KvorumCluster."
                maxLength: 40
                type: "string"
              clusterToken:
                description: "A token that distinguishes the volumes of clusters that have the same name."
                maxLength: 128
                type: "string"
              initialPeers:
                description: "The initial cluster members, as NAME=URL. It is written once, when the member is added to the cluster."
                items:
                  maxLength: 512
                  type: "string"
                maxItems: 32
                type: "array"
              joinMode:
                description: "How the member first starts: Seed (alone and empty), Join (joins a cluster that has added it) or RestoreSeed (alone, from a backup)."
                enum:
                - "Join"
                - "RestoreSeed"
                - "Seed"
                type: "string"
              memberName:
                description: "The member's name, CLUSTER-ORDINAL. A replacement gets a new name, as the cluster's status.nextMemberOrdinal describes."
                maxLength: 63
                type: "string"
              ordinal:
                description: "The number of the member in its cluster."
                maximum: 2147483647
                minimum: 0
                type: "integer"
              peerURL:
                description: "The URL at which the other members reach this one."
                maxLength: 512
                type: "string"
              volumeClaimName:
                description: "Name of the member's PVC."
                maxLength: 253
                type: "string"
            required:
            - "clusterName"
            - "clusterToken"
            - "joinMode"
            - "memberName"
            - "ordinal"
            - "peerURL"
            - "volumeClaimName"
            type: "object"
            x-kubernetes-validations:
            - message: "a member's identity cannot be changed"
              rule: "self.clusterName == oldSelf.clusterName && self.memberName == oldSelf.memberName && self.ordinal == oldSelf.ordinal && self.clusterToken == oldSelf.clusterToken && self.joinMode == oldSelf.joinMode && self.peerURL == oldSelf.peerURL && self.volumeClaimName == oldSelf.volumeClaimName && (!has(oldSelf.initialPeers) || size(oldSelf.initialPeers) == 0 || (has(self.initialPeers) && self.initialPeers == oldSelf.initialPeers))"
          status:
            description: "The observed state. Only the operator writes it."
            properties:
              attempts:
                description: "How many times the pod has been re-created since the member was last healthy."
                type: "integer"
              caughtUp:
                description: "The number of consecutive checks in which the member had little lag. A learner is promoted after several."
                type: "integer"
              conditions:
                description: "The conditions of the member."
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
              failsAlone:
                description: "True if the member is unhealthy although another member is healthy with the same pod template. A rolling update is then not the cause."
                type: "boolean"
              lagEntries:
                description: "How many Raft log entries the member lags behind the leader."
                type: "integer"
              lastOutOfMemory:
                description: "When the member's container last ran out of memory."
                maxLength: 64
                type: "string"
              lastTransition:
                description: "When the phase last changed."
                maxLength: 64
                type: "string"
              memberID:
                description: "The member ID, in hexadecimal. Empty until the member has been added to the cluster."
                maxLength: 16
                type: "string"
              nodeName:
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
              podName:
                description: "Name of the member's pod."
                maxLength: 253
                type: "string"
              podUID:
                description: "UID of the member's pod."
                maxLength: 64
                type: "string"
              restartReasons:
                description: "Why the member needs a restart."
                items:
                  maxLength: 64
                  type: "string"
                maxItems: 16
                type: "array"
              role:
                description: "The member's role: Learner, Voter or Leader."
                enum:
                - "Leader"
                - "Learner"
                - "Voter"
                type: "string"
              templateHash:
                description: "Hash of the template that the member's pod was created from."
                maxLength: 128
                type: "string"
              unhealthySince:
                description: "When the member was first observed as unhealthy. Empty while it is healthy."
                maxLength: 64
                type: "string"
              version:
                description: "The version that the member runs."
                maxLength: 64
                type: "string"
              zone:
                description: "The zone of that node."
                maxLength: 63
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
