---
apiVersion: "batch/v1"
kind: "Job"
metadata:
  labels:
    app.kubernetes.io/instance: "kv"
    app.kubernetes.io/managed-by: "kvorum-operator"
    app.kubernetes.io/name: "kvorum-backup"
    kvorum.io/backup: "nightly-1"
    kvorum.io/backup-job: "backup"
  name: "nightly-1-backup-1"
  namespace: "shop"
  ownerReferences:
  - apiVersion: "kvorum.io/v1alpha1"
    controller: true
    kind: "KvorumBackup"
    name: "nightly-1"
    uid: "77"
spec:
  activeDeadlineSeconds: 7200
  backoffLimit: 0
  template:
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
        karpenter.sh/do-not-disrupt: "true"
      labels:
        app.kubernetes.io/instance: "kv"
        app.kubernetes.io/managed-by: "kvorum-operator"
        app.kubernetes.io/name: "kvorum-backup"
        kvorum.io/backup: "nightly-1"
        kvorum.io/backup-claim: "backups"
        kvorum.io/backup-job: "backup"
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - "backup"
        - "--endpoints=http://kv-4.kv-peer.shop.svc:2379"
        - "--type=delta"
        - "--scratch=/scratch"
        - "--destination=/backup/shop/kv"
        - "--id=nightly-1-77"
        - "--result-file=/dev/termination-log"
        env:
        - name: "KVORUM_PROGRESS_JSON"
          value: "true"
        - name: "KVORUM_BACKUP_WARN_ONLY"
          value: "true"
        image: "kvorum:1.2.3"
        imagePullPolicy: "IfNotPresent"
        name: "kvorum"
        resources:
          limits:
            memory: "768Mi"
          requests:
            cpu: "100m"
            memory: "256Mi"
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - "ALL"
          readOnlyRootFilesystem: true
        terminationMessagePath: "/dev/termination-log"
        terminationMessagePolicy: "FallbackToLogsOnError"
        volumeMounts:
        - mountPath: "/scratch"
          name: "scratch"
        - mountPath: "/tmp"
          name: "tmp"
        - mountPath: "/backup"
          name: "backup"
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
      - emptyDir:
          sizeLimit: "1280Mi"
        name: "scratch"
      - emptyDir:
          sizeLimit: "64Mi"
        name: "tmp"
      - name: "backup"
        persistentVolumeClaim:
          claimName: "backups"
  ttlSecondsAfterFinished: 86400
