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
        kvorum.io/backup-job: "backup"
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - "backup"
        - "--endpoints=https://kv-4.kv-peer.shop.svc:2379"
        - "--cacert=/etc/kvorum/client/ca.crt"
        - "--cert=/etc/kvorum/client/tls.crt"
        - "--key=/etc/kvorum/client/tls.key"
        - "--user=root"
        - "--password-file=/etc/kvorum/credentials/password"
        - "--type=full"
        - "--scratch=/scratch"
        - "--throttle=10000000"
        - "--destination=s3://safe/kvorum/shop"
        - "--s3-endpoint=https://s3.shop:9000"
        - "--s3-region=eu-1"
        - "--s3-path-style"
        - "--s3-ca-file=/etc/kvorum/backup-ca/ca.crt"
        - "--encryption-key-file=/etc/kvorum/backup-key/key"
        - "--id=nightly-1-77"
        - "--result-file=/dev/termination-log"
        env:
        - name: "AWS_ACCESS_KEY_ID"
          valueFrom:
            secretKeyRef:
              key: "AWS_ACCESS_KEY_ID"
              name: "s3-key"
        - name: "AWS_SECRET_ACCESS_KEY"
          valueFrom:
            secretKeyRef:
              key: "AWS_SECRET_ACCESS_KEY"
              name: "s3-key"
        - name: "AWS_SESSION_TOKEN"
          valueFrom:
            secretKeyRef:
              key: "AWS_SESSION_TOKEN"
              name: "s3-key"
              optional: true
        - name: "KVORUM_PROGRESS_JSON"
          value: "true"
        - name: "KVORUM_BACKUP_WARN_ONLY"
          value: "true"
        image: "store/kvorum:1.2.3"
        imagePullPolicy: "Never"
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
        - mountPath: "/etc/kvorum/client"
          name: "client"
          readOnly: true
        - mountPath: "/etc/kvorum/credentials"
          name: "credentials"
          readOnly: true
        - mountPath: "/scratch"
          name: "scratch"
        - mountPath: "/tmp"
          name: "tmp"
        - mountPath: "/etc/kvorum/backup-ca"
          name: "backup-ca"
          readOnly: true
        - mountPath: "/etc/kvorum/backup-key"
          name: "backup-key"
          readOnly: true
      enableServiceLinks: false
      imagePullSecrets:
      - name: "pull"
      restartPolicy: "Never"
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: "OnRootMismatch"
        runAsGroup: 1001
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: "RuntimeDefault"
      tolerations:
      - effect: "NoSchedule"
        key: "dedicated"
        operator: "Equal"
        value: "kvorum"
      volumes:
      - name: "client"
        secret:
          defaultMode: 288
          secretName: "kv-operator-tls"
      - name: "credentials"
        secret:
          defaultMode: 288
          items:
          - key: "password"
            path: "password"
          secretName: "kv-root"
      - emptyDir:
          sizeLimit: "1280Mi"
        name: "scratch"
      - emptyDir:
          sizeLimit: "64Mi"
        name: "tmp"
      - name: "backup-ca"
        secret:
          defaultMode: 288
          items:
          - key: "ca.crt"
            path: "ca.crt"
          secretName: "s3-ca"
      - name: "backup-key"
        secret:
          defaultMode: 288
          items:
          - key: "key"
            path: "key"
          secretName: "backup-key"
  ttlSecondsAfterFinished: 86400
