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
        description: "One member of a cluster. The operator writes it; deleting one\
          \ asks for its replacement."
        properties:
          spec:
            description: "What is asked for."
            properties:
              clusterName:
                description: "Name of its KvorumCluster."
                maxLength: 40
                type: "string"
              clusterToken:
                description: "Keeps the volumes of clusters of the same name apart."
                maxLength: 128
                type: "string"
              initialPeers:
                description: "Members that it starts with, as NAME=ADDRESS. Written\
                  \ once, when the cluster has accepted it."
                items:
                  maxLength: 512
                  type: "string"
                maxItems: 32
                type: "array"
              joinMode:
                description: "How it first comes into being: Seed (alone, empty),\
                  \ Join (of a cluster that has accepted it) or RestoreSeed (alone,\
                  \ from a backup)."
                enum:
                - "Join"
                - "RestoreSeed"
                - "Seed"
                type: "string"
              memberName:
                description: "CLUSTER-ORDINAL. The name is never used again after\
                  \ the member's end."
                maxLength: 63
                type: "string"
              ordinal:
                description: "Number of the member in its cluster."
                minimum: 0
                type: "integer"
              peerURL:
                description: "Address where the other members reach it."
                maxLength: 512
                type: "string"
              volumeClaimName:
                description: "Name of its PersistentVolumeClaim."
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
              rule: "self.clusterName == oldSelf.clusterName && self.memberName ==\
                \ oldSelf.memberName && self.ordinal == oldSelf.ordinal && self.clusterToken\
                \ == oldSelf.clusterToken && self.joinMode == oldSelf.joinMode &&\
                \ self.peerURL == oldSelf.peerURL && self.volumeClaimName == oldSelf.volumeClaimName\
                \ && (!has(oldSelf.initialPeers) || size(oldSelf.initialPeers) ==\
                \ 0 || (has(self.initialPeers) && self.initialPeers == oldSelf.initialPeers))"
          status:
            description: "What the operator found and did. It alone writes here."
            properties:
              attempts:
                description: "New pods that it got since it was last well."
                type: "integer"
              caughtUp:
                description: "Looks at it in a row in which it lagged little. Several\
                  \ make a learner a voter."
                type: "integer"
              conditions:
                description: "Facts about the member, each true, false or unknown."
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
              failsAlone:
                description: "True if it is unhealthy although another member is healthy\
                  \ with the same pod template. A rollout is then not the cause."
                type: "boolean"
              lagEntries:
                description: "Entries of the log that it is behind the leader."
                type: "integer"
              lastOutOfMemory:
                description: "When its container last ran out of memory."
                maxLength: 64
                type: "string"
              lastTransition:
                description: "When the phase last changed."
                maxLength: 64
                type: "string"
              memberID:
                description: "Its id in the cluster, hexadecimal; empty before the\
                  \ cluster has accepted it."
                maxLength: 16
                type: "string"
              nodeName:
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
              podName:
                description: "Name of its pod."
                maxLength: 253
                type: "string"
              podUID:
                description: "UID of its pod."
                maxLength: 64
                type: "string"
              restartReasons:
                description: "Why it should be restarted."
                items:
                  maxLength: 64
                  type: "string"
                maxItems: 16
                type: "array"
              role:
                description: "What it does: Learner, Voter or Leader."
                enum:
                - "Leader"
                - "Learner"
                - "Voter"
                type: "string"
              templateHash:
                description: "Hash of what its pod was made from."
                maxLength: 128
                type: "string"
              unhealthySince:
                description: "When it was first seen not to be well; empty while it\
                  \ is."
                maxLength: 64
                type: "string"
              version:
                description: "Version that it runs."
                maxLength: 64
                type: "string"
              zone:
                description: "Zone of that node."
                maxLength: 63
                type: "string"
            type: "object"
        type: "object"
    served: true
    storage: true
    subresources:
      status: {}
