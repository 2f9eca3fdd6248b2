---
apiVersion: "v1"
kind: "Pod"
metadata:
  annotations:
    cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
    karpenter.sh/do-not-disrupt: "true"
    kvorum.io/template-hash: "0227e937a8f0a574"
  labels:
    kvorum.io/inspection: "kv"
    kvorum.io/member: "kv-4"
  name: "kv-4-inspect"
  namespace: "shop"
  ownerReferences:
  - apiVersion: "kvorum.io/v1alpha1"
    controller: true
    kind: "KvorumMember"
    name: "kv-4"
    uid: "99"
spec:
  automountServiceAccountToken: false
  containers:
  - args:
    - "inspect"
    - "/var/lib/kvorum/data"
    - "--json"
    env:
    - name: "KVORUM_PROGRESS_URL"
      value: "http://0.0.0.0:2381"
    image: "kvorum:1.2.3"
    imagePullPolicy: "IfNotPresent"
    name: "kvorum"
    resources:
      requests:
        cpu: "100m"
        memory: "384Mi"
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - "ALL"
      readOnlyRootFilesystem: true
    terminationMessagePolicy: "FallbackToLogsOnError"
    volumeMounts:
    - mountPath: "/var/lib/kvorum"
      name: "data"
    - mountPath: "/tmp"
      name: "tmp"
  enableServiceLinks: false
  restartPolicy: "Never"
  securityContext:
    fsGroup: 1001
    fsGroupChangePolicy: "OnRootMismatch"
    runAsGroup: 1001
    runAsNonRoot: true
    runAsUser: 1001
    seccompProfile:
      type: "RuntimeDefault"
  volumes:
  - name: "data"
    persistentVolumeClaim:
      claimName: "data-kv-4-11111111"
  - emptyDir:
      sizeLimit: "64Mi"
    name: "tmp"
