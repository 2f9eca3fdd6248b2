# mTLS with certificates that cert-manager issues from a CA in this namespace.
# Request each client's certificate from the same issuer. Its common name is the user name.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: self-signed
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: orders-authority
spec:
  isCA: true
  commonName: orders
  duration: 87600h
  secretName: orders-authority
  # The CA keeps its key when it is renewed, so clients with an older ca.crt keep working.
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {name: self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: orders
spec:
  ca:
    secretName: orders-authority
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
  tls:
    client:
      mode: CertManager
      issuerRef: {name: orders}
      clientAuth: Required
    peer:
      mode: CertManager
      issuerRef: {name: orders}
