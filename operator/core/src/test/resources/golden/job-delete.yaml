---
apiVersion: "batch/v1"
kind: "Job"
metadata:
  labels:
    app.kubernetes.io/instance: "kv"
    app.kubernetes.io/managed-by: "kvorum-operator"
    app.kubernetes.io/name: "kvorum-backup"
    kvorum.io/backup: "nightly-1"
    kvorum.io/backup-job: "delete"
  name: "nightly-1-delete-1"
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
        kvorum.io/backup-job: "delete"
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - "backup"
        - "delete"
        - "--destination=gs://safe/a/b"
        - "--id=nightly-1-77"
        - "--result-file=/dev/termination-log"
        env:
        - name: "AWS_ACCESS_KEY_ID"
          valueFrom:
            secretKeyRef:
              key: "AWS_ACCESS_KEY_ID"
              name: "gcs-key"
        - name: "AWS_SECRET_ACCESS_KEY"
          valueFrom:
            secretKeyRef:
              key: "AWS_SECRET_ACCESS_KEY"
              name: "gcs-key"
        - name: "AWS_SESSION_TOKEN"
          valueFrom:
            secretKeyRef:
              key: "AWS_SESSION_TOKEN"
              name: "gcs-key"
              optional: true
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
        - mountPath: "/tmp"
          name: "tmp"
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
      - emptyDir:
          sizeLimit: "64Mi"
        name: "tmp"
  ttlSecondsAfterFinished: 86400
