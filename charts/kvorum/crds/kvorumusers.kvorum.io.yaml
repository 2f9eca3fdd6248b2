---
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "kvorumusers.kvorum.io"
spec:
  conversion:
    strategy: "None"
  group: "kvorum.io"
  names:
    kind: "KvorumUser"
    categories:
    - "kvorum"
    listKind: "KvorumUserList"
    plural: "kvorumusers"
    shortNames:
    - "kvu"
    singular: "kvorumuser"
  scope: "Namespaced"
  versions:
  - additionalPrinterColumns:
    - jsonPath: ".spec.clusterRef"
      name: "Cluster"
      type: "string"
    - jsonPath: ".status.username"
      name: "Username"
      type: "string"
    - jsonPath: ".status.secretName"
      name: "Secret"
      type: "string"
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
      name: "Ready"
      type: "string"
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].reason"
      name: "Reason"
      type: "string"
    - jsonPath: ".status.issueTime"
      name: "Issued"
      type: "date"
    - jsonPath: ".status.nextRotationTime"
      name: "Next Rotation"
      priority: 1
      type: "string"
    - jsonPath: ".metadata.creationTimestamp"
      name: "Age"
      type: "date"
    name: "v1alpha1"
    schema:
      openAPIV3Schema:
        description: "A KvorumUser describes a user of a cluster and its permissions. The operator creates the user, and a Secret with which an application connects."
        properties:
          spec:
            description: "The desired state."
            properties:
              authentication:
                default: "Password"
                description: "Password, or Certificate for mTLS. Certificate requires a cluster whose tls.client has mode Managed and clientAuth Required. It cannot be changed. Default: Password."
                enum:
                - "Certificate"
                - "Password"
                type: "string"
              clusterNamespace:
                description: "Namespace of the cluster, if it differs from that of this resource. The cluster must list this resource's namespace and prefixes in spec.injection.namespaces. It cannot be changed."
                maxLength: 63
                minLength: 1
                pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                type: "string"
              clusterRef:
                description: "Name of the KvorumCluster. It cannot be changed."
                maxLength: 40
                minLength: 1
                pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                type: "string"
              permissions:
                description: "The keys that the user may read or write."
                items:
                  properties:
                    access:
                      description: "Read (which includes watches), Write or ReadWrite."
                      enum:
                      - "Read"
                      - "ReadWrite"
                      - "Write"
                      type: "string"
                    prefix:
                      description: "The key prefix, for example shop/web/. The empty string matches all keys."
                      maxLength: 256
                      pattern: "^[^\\x00-\\x1f\\x7f]*$"
                      type: "string"
                  required:
                  - "access"
                  - "prefix"
                  type: "object"
                maxItems: 64
                minItems: 1
                type: "array"
              quotas:
                description: "Limits on the keys below prefixes that the user may write. A quota counts the keys of all clients, and never replaces a quota that something else has set."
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
                maxItems: 16
                type: "array"
              rotation:
                description: "When the credentials are rotated, and how long the old ones keep working."
                properties:
                  gracePeriod:
                    default: "24h"
                    description: "How long the old credentials keep working after a rotation. They work longer while a running container has them in environment variables or a subPath mount. Default: 24h."
                    maxLength: 32
                    pattern: "^([0-9]{1,6}(ms|s|m|h|d))+$"
                    type: "string"
                  schedule:
                    description: "A cron expression with five fields, for example 0 3 1 * * for once a month. Default: credentials are rotated only when the annotation kvorum.io/rotate changes."
                    maxLength: 128
                    minLength: 1
                    type: "string"
                  timeZone:
                    default: "UTC"
                    description: "Time zone of the schedule, for example Europe/Berlin. Default: UTC."
                    maxLength: 64
                    type: "string"
                type: "object"
              secretName:
                description: "Name of the Secret that the operator creates. It cannot be changed. Default: kvorum-user-NAME."
                maxLength: 253
                minLength: 1
                pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                type: "string"
              secretTemplate:
                description: "Labels, annotations and additional keys of the Secret."
                properties:
                  annotations:
                    additionalProperties:
                      type: "string"
                    description: "Annotations of the Secret."
                    maxProperties: 32
                    type: "object"
                  extraKeys:
                    additionalProperties:
                      type: "string"
                    description: "Additional keys, each a copy of one of the Secret's own keys, for charts that expect a certain name. For example, {etcd-password: password}."
                    maxProperties: 16
                    type: "object"
                  labels:
                    additionalProperties:
                      type: "string"
                    description: "Labels of the Secret."
                    maxProperties: 32
                    type: "object"
                type: "object"
              username:
                description: "A fixed username, for applications that cannot read it from the Secret. A rotation then invalidates the old password immediately. It cannot be changed. Default: each rotation creates a new username, and the old one keeps working for the grace period."
                maxLength: 64
                minLength: 1
                pattern: "^[A-Za-z0-9][-A-Za-z0-9_.@]*$"
                type: "string"
            required:
            - "clusterRef"
            - "permissions"
            type: "object"
            x-kubernetes-validations:
            - message: "a user cannot move to another cluster; create another KvorumUser"
              rule: "self.clusterRef == oldSelf.clusterRef && has(self.clusterNamespace) == has(oldSelf.clusterNamespace) && (!has(self.clusterNamespace) || self.clusterNamespace == oldSelf.clusterNamespace)"
            - message: "authentication, username and secretName cannot be changed; create another KvorumUser"
              rule: "self.authentication == oldSelf.authentication && has(self.username) == has(oldSelf.username) && (!has(self.username) || self.username == oldSelf.username) && has(self.secretName) == has(oldSelf.secretName) && (!has(self.secretName) || self.secretName == oldSelf.secretName)"
            - message: "root cannot be a KvorumUser; choose another username"
              rule: "!has(self.username) || self.username != 'root'"
            - message: "username requires authentication Password, because a certificate has its own name"
              rule: "!has(self.username) || self.authentication == 'Password'"
            - message: "a fixed username has one password, so a scheduled rotation would lock clients out; remove username or rotation.schedule"
              rule: "!has(self.username) || !has(self.rotation) || !has(self.rotation.schedule)"
            - message: "each prefix may be listed only once"
              rule: "self.permissions.all(a, self.permissions.exists_one(b, b.prefix == a.prefix))"
            - message: "each prefix may have only one quota"
              rule: "!has(self.quotas) || self.quotas.all(a, self.quotas.exists_one(b, b.prefix == a.prefix))"
            - message: "a quota must be within a prefix that the user may write"
              rule: "!has(self.quotas) || self.quotas.all(q, self.permissions.exists(p, p.access != 'Read' && q.prefix.startsWith(p.prefix)))"
          status:
            default:
              conditions: []
              observedGeneration: -1
            description: "The observed state. Only the operator writes it."
            properties:
              conditions:
                description: "Ready shows whether the credentials work. Rotated shows whether old credentials are still valid, and why."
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
              issueTime:
                description: "When these credentials were issued."
                maxLength: 64
                type: "string"
              nextRotationTime:
                description: "When the schedule rotates the credentials next."
                maxLength: 64
                type: "string"
              observedGeneration:
                description: "The generation of the spec that this status describes."
                type: "integer"
              previousUsernames:
                description: "Users from before a rotation that still work, oldest first."
                items:
                  type: "string"
                maxItems: 8
                type: "array"
              rotationRequest:
                description: "The last value of the annotation kvorum.io/rotate that the operator acted on."
                maxLength: 253
                type: "string"
              secretName:
                description: "Name of the Secret with the credentials."
                maxLength: 253
                type: "string"
              username:
                description: "The user whose credentials are in the Secret."
                maxLength: 64
                type: "string"
            type: "object"
        required:
        - "spec"
        type: "object"
        x-kubernetes-validations:
        - message: "the name must have at most 50 characters, so that usernames fit into a certificate"
          rule: "size(self.metadata.name) <= 50"
        - message: "spec cannot be removed"
          rule: "has(self.spec) || !has(oldSelf.spec)"
    served: true
    storage: true
    subresources:
      status: {}
