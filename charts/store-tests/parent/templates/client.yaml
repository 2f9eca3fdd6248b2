apiVersion: v1
kind: ConfigMap
metadata:
  name: client
data:
  secret: {{ template "common.names.fullname" .Subcharts.etcd }}
  domain: {{ .Values.etcd.clusterDomain }}
