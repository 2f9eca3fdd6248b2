{{/*
Names are those that Bitnami's chart gives, because PVCs, peer URLs and certificates contain them.
Values that Bitnami's chart lacks have a default here too, because --reuse-values replaces values.yaml.
*/}}
{{- define "kvorum-store.name" -}}
{{- .Values.nameOverride | default (eq .Chart.Name "kvorum-store" | ternary "etcd" .Chart.Name) -}}
{{- end }}

{{- define "kvorum-store.fullname" -}}
{{- $name := include "kvorum-store.name" . -}}
{{- $release := regexReplaceAll "-?[^a-z0-9-]+-?" (lower .Release.Name) "-" -}}
{{- $joined := contains $name $release | ternary $release (print $release "-" $name) -}}
{{- .Values.fullnameOverride | default $joined | trunc 63 | trimSuffix "-" -}}
{{- end }}

{{/*
APISIX finds the password's Secret with this template, which Bitnami's chart brings along.
Other subcharts may call it too, so it must give every chart the usual name.
*/}}
{{- define "common.names.fullname" -}}
{{- include "kvorum-store.fullname" . -}}
{{- end }}

{{/* (list $ SUFFIX) */}}
{{- define "kvorum-store.suffixed" -}}
{{- print (include "kvorum-store.fullname" (first .)) "-" (last .) | trunc 63 | trimSuffix "-" -}}
{{- end }}

{{- define "kvorum-store.namespace" -}}
{{- .Values.namespaceOverride | default .Release.Namespace -}}
{{- end }}

{{- define "kvorum-store.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (.Values.serviceAccount.create | ternary (include "kvorum-store.fullname" .) "default") -}}
{{- end }}

{{/* (list $ VALUE): the value as YAML. Values may contain templates, and may be YAML in a string. */}}
{{- define "kvorum-store.render" -}}
{{- $text := last . -}}
{{- if not (kindIs "string" $text) }}{{ $text = toYaml $text }}{{ end -}}
{{- if contains "{{" $text }}{{ tpl $text (first .) }}{{ else }}{{ $text }}{{ end -}}
{{- end }}

{{/* (list $ MAP...): the rendered maps as one. The first that has a key wins. */}}
{{- define "kvorum-store.merged" -}}
{{- $all := dict -}}
{{- range compact (rest .) }}{{ $all = merge $all (include "kvorum-store.render" (list (first $) .) | fromYaml) }}{{ end -}}
{{- toYaml $all -}}
{{- end }}

{{/* The pods of every version of Bitnami's chart have these labels too, so the Services never lose their endpoints. */}}
{{- define "kvorum-store.podSelector" -}}
app.kubernetes.io/name: {{ include "kvorum-store.name" . | trunc 63 | trimSuffix "-" | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/*
A StatefulSet's selector is immutable. With the number of members in it, the API server refuses a rolling update between
etcd and Kvorum, and a new replicaCount, also from tools that render the chart without access to the cluster.
*/}}
{{- define "kvorum-store.memberSelector" -}}
{{ include "kvorum-store.podSelector" . }}
app.kubernetes.io/component: etcd
kvorum.io/members: {{ .Values.replicaCount | quote }}
{{- end }}

{{/* (dict "root" $ "name" NAME), and optionally "namespace", "labels" and "annotations" */}}
{{- define "kvorum-store.metadata" -}}
{{- $root := .root -}}
{{- $own := dict "app.kubernetes.io/component" "etcd" "app.kubernetes.io/managed-by" $root.Release.Service
  "helm.sh/chart" (print "kvorum-store-" $root.Chart.Version | replace "+" "_" | trunc 63) -}}
name: {{ .name | quote }}
namespace: {{ .namespace | default (include "kvorum-store.namespace" $root) | quote }}
labels: {{- include "kvorum-store.merged" (list $root .labels $root.Values.commonLabels (include "kvorum-store.podSelector" $root) $own) | nindent 2 }}
{{- if or .annotations $root.Values.commonAnnotations }}
annotations: {{- include "kvorum-store.merged" (list $root .annotations $root.Values.commonAnnotations) | nindent 2 }}
{{- end }}
{{- end }}

{{/* (list $ API_VERSION KIND NAME): the object as JSON, or {}. An empty name lists all. The chart's tests replace this template. */}}
{{- define "kvorum-store.lookup" -}}
{{- lookup (index . 1) (index . 2) (include "kvorum-store.namespace" (first .)) (last .) | toJson -}}
{{- end }}

{{- define "kvorum-store.image" -}}
{{- $store := .Values.store | default dict -}}
{{- /* The release workflow puts its registry into this default. A mirror replaces that registry, but none that the user has chosen. */ -}}
{{- $default := "kvorum/kvorum" -}}
{{- $repository := $store.repository | default $default -}}
{{- $host := "^(localhost|[^/]*[.:][^/]*)/" -}}
{{- if and (.Values.global).imageRegistry (or (eq $repository $default) (not (regexMatch $host $repository))) -}}
{{- $repository = print .Values.global.imageRegistry "/" (regexReplaceAll $host $repository "") -}}
{{- end -}}
{{ $repository }}:{{ $store.tag | default .Chart.AppVersion }}{{ with $store.digest }}@{{ . }}{{ end }}
{{- end }}

{{- define "kvorum-store.metricsPort" -}}
{{- .Values.containerPorts.metrics | default 9090 -}}
{{- end }}

{{/* (list $ "client"|"peer" POD): the URL of one member. */}}
{{- define "kvorum-store.url" -}}
{{- $root := first . -}}
{{- $side := index . 1 -}}
{{ (get $root.Values.auth $side).secureTransport | ternary "https" "http" }}://{{ last . }}.
{{- include "kvorum-store.suffixed" (list $root "headless") }}.{{ include "kvorum-store.namespace" $root }}.svc.
{{- $root.Values.clusterDomain }}:{{ get $root.Values.containerPorts $side }}
{{- end }}

{{/* (list $ CONTEXT): a security context. OpenShift assigns the user and group IDs itself. */}}
{{- define "kvorum-store.securityContext" -}}
{{- $root := first . -}}
{{- $context := omit (last .) "enabled" -}}
{{- $adapt := ((($root.Values.global).compatibility).openshift).adaptSecurityContext | default "auto" -}}
{{- if or (eq $adapt "force") (and (eq $adapt "auto") ($root.Capabilities.APIVersions.Has "security.openshift.io/v1")) -}}
{{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" -}}
{{- end -}}
{{- if not $context.seLinuxOptions }}{{ $context = omit $context "seLinuxOptions" }}{{ end -}}
{{- toYaml $context -}}
{{- end }}

{{/* The fields that the specs of all pods have. */}}
{{- define "kvorum-store.podDefaults" -}}
{{- $v := .Values -}}
serviceAccountName: {{ include "kvorum-store.serviceAccount" . | quote }}
automountServiceAccountToken: {{ $v.automountServiceAccountToken | default false }}
# A Service with the name etcd would add ETCD_* variables.
enableServiceLinks: false
{{- with concat (($v.global).imagePullSecrets | default list) ($v.image.pullSecrets | default list) | uniq }}
imagePullSecrets:
  {{- range . }}
  - name: {{ if kindIs "string" . }}{{ tpl . $ | quote }}{{ else }}{{ tpl .name $ | quote }}{{ end }}
  {{- end }}
{{- end }}
{{- if $v.podSecurityContext.enabled }}
securityContext: {{- include "kvorum-store.securityContext" (list . $v.podSecurityContext) | nindent 2 }}
{{- end }}
{{- end }}

{{/* The fields that all containers of the store's image have. */}}
{{- define "kvorum-store.containerDefaults" -}}
{{- $v := .Values -}}
image: {{ include "kvorum-store.image" . | quote }}
imagePullPolicy: {{ $v.image.pullPolicy }}
{{- if $v.containerSecurityContext.enabled }}
securityContext: {{- include "kvorum-store.securityContext" (list . $v.containerSecurityContext) | nindent 2 }}
{{- end }}
{{- end }}
