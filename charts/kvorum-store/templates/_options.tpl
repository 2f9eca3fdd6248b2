{{/* The Secret and the key with root's password, as YAML. It is empty without authentication. */}}
{{- define "kvorum-store.passwordSource" -}}
{{- $rbac := .Values.auth.rbac -}}
{{- if or $rbac.create $rbac.enabled -}}
secret: {{ include "kvorum-store.render" (list . ($rbac.existingSecret | default (include "kvorum-store.fullname" .))) | quote }}
key: {{ and $rbac.existingSecret $rbac.existingSecretPasswordKey | default "etcd-root-password" | quote }}
{{- end -}}
{{- end }}

{{/* The Secret and the key with which JWTs are signed, as YAML. It is empty with simple tokens. */}}
{{- define "kvorum-store.signingKeySource" -}}
{{- $token := .Values.auth.token -}}
{{- if and $token.enabled (eq $token.type "jwt") -}}
secret: {{ include "kvorum-store.render" (list . ($token.privateKey.existingSecret | default (include "kvorum-store.suffixed" (list . "jwt-token")))) | quote }}
key: {{ and $token.privateKey.existingSecret $token.privateKey.filename | default "jwt-token.pem" | quote }}
{{- end -}}
{{- end }}

{{/* The Secrets that the chart creates, as a YAML map from name to data. What exists is kept, and the rest is random. */}}
{{- define "kvorum-store.secrets" -}}
{{- $secrets := dict -}}
{{- $password := include "kvorum-store.passwordSource" . | fromYaml -}}
{{- if and $password (not .Values.auth.rbac.existingSecret) -}}
  {{- $kept := include "kvorum-store.lookup" (list . "v1" "Secret" $password.secret) | fromJson | dig "data" $password.key "" -}}
  {{- $given := .Values.auth.rbac.rootPassword | default "" | b64enc -}}
  {{- $_ := set $secrets $password.secret (dict $password.key (or $given $kept (randAlphaNum 24 | b64enc))) -}}
{{- end -}}
{{- $signing := include "kvorum-store.signingKeySource" . | fromYaml -}}
{{- if and $signing (not .Values.auth.token.privateKey.existingSecret) -}}
  {{- $key := include "kvorum-store.lookup" (list . "v1" "Secret" $signing.secret) | fromJson | dig "data" $signing.key "" -}}
  {{- if not $key }}{{ $key = genPrivateKey "rsa" | b64enc }}{{ end -}}
  {{- $_ := set $secrets $signing.secret (dict $signing.key $key) -}}
{{- end -}}
{{- toYaml $secrets -}}
{{- end }}

{{/* The members' environment variables, as a YAML map. Paths are Bitnami's, because extraEnvVars may contain them. */}}
{{- define "kvorum-store.options" -}}
{{- $v := .Values -}}
{{- $client := $v.auth.client.secureTransport | ternary "https" "http" -}}
ETCD_NAME: $(MY_POD_NAME)
ETCD_DATA_DIR: /bitnami/etcd/data
ETCD_LISTEN_CLIENT_URLS: {{ $client }}://0.0.0.0:{{ $v.containerPorts.client }}
ETCD_LISTEN_PEER_URLS: {{ $v.auth.peer.secureTransport | ternary "https" "http" }}://0.0.0.0:{{ $v.containerPorts.peer }}
ETCD_LISTEN_METRICS_URLS: http://0.0.0.0:{{ include "kvorum-store.metricsPort" . }}
ETCD_INITIAL_ADVERTISE_PEER_URLS: {{ include "kvorum-store.url" (list . "peer" "$(MY_POD_NAME)") }}
ETCD_ADVERTISE_CLIENT_URLS: {{ include "kvorum-store.url" (list . "client" "$(MY_POD_NAME)") }}
{{- if $v.service.enabled -}}
,{{ $client }}://{{ include "kvorum-store.fullname" . }}.{{ include "kvorum-store.namespace" . }}.svc.{{ $v.clusterDomain }}:{{ $v.service.ports.client }}
{{- end }}
ETCD_INITIAL_CLUSTER_TOKEN: {{ $v.initialClusterToken | default "etcd-cluster-k8s" | quote }}
ETCD_LOG_LEVEL: {{ $v.logLevel | quote }}
{{- with $v.autoCompactionMode }}
ETCD_AUTO_COMPACTION_MODE: {{ quote . }}
{{- end }}
{{- with $v.autoCompactionRetention }}
ETCD_AUTO_COMPACTION_RETENTION: {{ kindIs "string" . | ternary . (toJson .) | quote }}
{{- end }}
{{- with include "kvorum-store.passwordSource" . | fromYaml }}
KVORUM_AUTH_ROOT_PASSWORD_FILE: /opt/bitnami/etcd/secrets/{{ .key }}
{{- end }}
{{- with include "kvorum-store.signingKeySource" . | fromYaml }}
ETCD_AUTH_TOKEN: jwt,priv-key=/opt/bitnami/etcd/certs/token/{{ .key }},sign-method={{ $v.auth.token.signMethod }},ttl={{ $v.auth.token.ttl }}
{{- end }}
{{- range $side, $prefix := dict "client" "ETCD_" "peer" "ETCD_PEER_" }}
{{- $tls := get $v.auth $side }}
{{- $directory := print "/opt/bitnami/etcd/certs/" $side }}
{{- if and $tls.secureTransport $tls.useAutoTLS }}
{{ $prefix }}AUTO_TLS: "true"
{{- else if $tls.secureTransport }}
{{ $prefix }}CERT_FILE: {{ $directory }}/{{ $tls.certFilename }}
{{ $prefix }}KEY_FILE: {{ $directory }}/{{ $tls.certKeyFilename }}
{{- if or $tls.enableAuthentication $tls.caFilename }}
{{ $prefix }}TRUSTED_CA_FILE: {{ $directory }}/{{ $tls.caFilename | default "ca.crt" }}
{{- end }}
{{- if $tls.enableAuthentication }}
{{ $prefix }}CLIENT_CERT_AUTH: "true"
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* extraEnvVars as a YAML map from name to value. */}}
{{- define "kvorum-store.extraOptions" -}}
{{- range include "kvorum-store.render" (list . (.Values.extraEnvVars | default list)) | fromYamlArray }}
{{ .name | quote }}: {{ .value | default "" | quote }}
{{- end }}
{{- end }}
