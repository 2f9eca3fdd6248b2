apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
---
apiVersion: v1
kind: Secret
metadata: {name: web-token, annotations: {kubernetes.io/service-account.name: web}}
type: kubernetes.io/service-account-token
---
apiVersion: v1
kind: Secret
metadata: {name: password}
stringData: {PASSWORD: secret-of-the-shop}
---
apiVersion: shop.example.com/v1
kind: Account
metadata: {name: payments}
spec: {currency: EUR}
---
# The test makes the Account its owner.
apiVersion: v1
kind: Secret
metadata: {name: payments}
stringData: {API_KEY: secret-of-the-account}
---
# The pods use it up, and it comes back with that usage but without them.
apiVersion: v1
kind: ResourceQuota
metadata: {name: pods}
spec: {hard: {pods: 2}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: pages}
data:
  # A static busybox resolves names only with nslookup.
  orders: |
    #!/bin/sh
    db=$(nslookup -type=a db-0.db.$NAMESPACE.svc.cluster.local | awk '/^Address/ && !/:53$/ {print $2}')
    printf 'Content-Type: text/plain\r\n\r\n'
    echo "$PASSWORD $API_KEY $(wget -qO- "http://${db:?}/orders")"
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {clusterIP: None, selector: {app: db}, ports: [{port: 80}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      serviceAccountName: web
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: localhost/busybox:1
          command: [httpd, -f, -h, /www]
          env: [{name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}]
          # A pod that started before its optional Secret would never get it.
          envFrom: [{secretRef: {name: password, optional: true}}, {secretRef: {name: payments}}]
          volumeMounts: [{name: pages, mountPath: /www/cgi-bin}]
      volumes: [{name: pages, configMap: {name: pages, defaultMode: 0755}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: db
          image: localhost/busybox:1
          command: [httpd, -f, -h, /data]
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {storageClassName: retained, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
