# A full backup every night, kept for a month, with an incremental backup every five minutes in between.
# One backup a week is verified by restoring it.
# Keep a copy of the encryption key outside this Kubernetes cluster. You cannot read any backup without it.
apiVersion: v1
kind: Secret
metadata:
  name: orders-bucket
stringData:
  AWS_ACCESS_KEY_ID: CHANGE-ME
  AWS_SECRET_ACCESS_KEY: CHANGE-ME
---
apiVersion: v1
kind: Secret
metadata:
  name: orders-backup-key
stringData:
  key: CHANGE-ME # openssl rand -base64 32
---
apiVersion: kvorum.io/v1alpha1
kind: KvorumCluster
metadata:
  name: orders
spec:
  version: 0.9.0
  storage:
    size: 8Gi
  autoCompaction:
    retention: 1h
  auth:
    enabled: true
  backup:
    destination:
      s3:
        bucket: backups
        prefix: shop/orders
        region: eu-central-1
        credentialsSecretRef: orders-bucket
    encryptionKeySecretRef: orders-backup-key
    delta:
      enabled: true
      interval: 5m
---
apiVersion: kvorum.io/v1alpha1
kind: KvorumBackupSchedule
metadata:
  name: orders-nightly
spec:
  clusterRef: orders
  schedule: "0 3 * * *"
  timeZone: Europe/Berlin
  immediate: true
  retention:
    keepFor: 30d
  verify:
    every: 7
