{{- define "kvorum.name" -}}
{{- if contains "kvorum" .Release.Name }}{{ .Release.Name | trunc 40 | trimSuffix "-" }}-operator{{ else }}{{ printf "%s-kvorum" .Release.Name | trunc 40 | trimSuffix "-" }}-operator{{ end -}}
{{- end }}

{{/*
`helm upgrade --reuse-values` renders with the values.yaml of the installed chart. This fills in what an older one lacks;
each template that reads one of these includes it first. Such an installation was bound to no architecture, and stays so.
*/}}
{{- define "kvorum.defaults" -}}
{{- include "kvorum.fill" (list .Values (dict "architecture" "" "assignedUsers" "auto" "crds" (dict) "injection" (dict) "console" (dict) "dashboards" (dict))) -}}
{{- include "kvorum.fill" (list .Values (dict "deletionProtection" (dict) "publicLease" true)) -}}
{{- include "kvorum.fill" (list .Values.deletionProtection (dict "admissionPolicy" true)) -}}
{{- include "kvorum.fill" (list .Values.injection (dict "port" 8443 "failurePolicy" "Ignore" "repair" true)) -}}
{{- include "kvorum.fill" (list .Values.console (dict "port" 8082 "actions" false)) -}}
{{- include "kvorum.fill" (list .Values.dashboards (dict "labels" (dict "grafana_dashboard" "1"))) -}}
{{- end }}

{{/*
"true" if the operator updates its CRDs. crds.update has no default in values.yaml, because a default would hide the
alias updateKinds. It wins over the alias, because --reuse-values brings the alias's default from an older chart.
*/}}
{{- define "kvorum.updatesCrds" -}}
{{- include "kvorum.defaults" . -}}
{{- if kindIs "bool" .Values.crds.update }}{{ .Values.crds.update }}
{{- else if kindIs "bool" .Values.updateKinds }}{{ .Values.updateKinds }}
{{- else }}true{{ end -}}
{{- end }}

{{/* Not merge, which takes false for absent. */}}
{{- define "kvorum.fill" -}}
{{- range $key, $value := last . }}{{ if not (hasKey (first $) $key) }}{{ $_ := set (first $) $key $value }}{{ end }}{{ end -}}
{{- end }}

{{- define "kvorum.serviceAccount" -}}
{{ .Values.serviceAccount.name | default (include "kvorum.name" .) }}
{{- end }}

{{- define "kvorum.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ with .Values.image.digest }}@{{ . }}{{ end }}
{{- end }}

{{/* A text as the value of a label: a version may have a plus sign, which a label may not. */}}
{{- define "kvorum.labelValue" -}}
{{ regexReplaceAll "[^A-Za-z0-9]+$" (. | replace "+" "_" | trunc 63) "" | quote }}
{{- end }}

{{- define "kvorum.selector" -}}
app.kubernetes.io/name: kvorum-operator
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "kvorum.labels" -}}
{{ include "kvorum.labelsWith" (list . dict) }}
{{- end }}

{{/* Takes the root and more labels. Each key comes once: the chart's own labels win over these, and these over commonLabels. */}}
{{- define "kvorum.labelsWith" -}}
{{- $own := include "kvorum.ownLabels" (first .) -}}
{{- $more := mergeOverwrite (dict) ((first .).Values.commonLabels | default dict) (last . | default dict) -}}
{{- range $key, $_ := fromYaml $own }}{{ $_ = unset $more $key }}{{ end -}}
{{- with $more }}{{ toYaml . }}
{{ end }}{{ $own }}
{{- end }}

{{- define "kvorum.ownLabels" -}}
{{ include "kvorum.selector" . }}
app.kubernetes.io/version: {{ include "kvorum.labelValue" .Chart.AppVersion }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ include "kvorum.labelValue" (printf "%s-%s" .Chart.Name .Chart.Version) }}
{{- end }}

{{- define "kvorum.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end }}

{{/* No user: the image has one (1001), and OpenShift gives each namespace its own. */}}
{{- define "kvorum.podSecurity" -}}
runAsNonRoot: true
seccompProfile:
  type: RuntimeDefault
{{- end }}

{{/* The images' architecture. With "auto", an upgrade keeps the installed one, because the images stay when the nodes change. */}}
{{- define "kvorum.architecture" -}}
{{- $chosen := .Values.architecture | default "" -}}
{{- if eq $chosen "auto" -}}
  {{- $live := include "kvorum.lookup" (list "apps/v1" "Deployment" .Release.Namespace (include "kvorum.name" .)) | fromJson -}}
  {{- range dig "spec" "template" "spec" "containers" list $live -}}
    {{- range .env }}{{ if eq .name "KVORUM_IMAGE_ARCHITECTURE" }}{{ $chosen = .value | default "" }}{{ end }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- if eq $chosen "auto" -}}
  {{- $found := dict -}}
  {{- range (include "kvorum.lookup" (list "v1" "Node" "" "") | fromJson).items -}}
    {{- $_ := set $found (dig "metadata" "labels" "kubernetes.io/arch" "" .) true -}}
  {{- end -}}
  {{- $chosen = and (hasKey $found "arm64") (not (hasKey $found "amd64")) | ternary "arm64" "amd64" -}}
{{- end -}}
{{- $chosen -}}
{{- end }}

{{/* Labels of the nodes that the image runs on, and of those that the user wants. */}}
{{- define "kvorum.nodes" -}}
{{- $nodes := deepCopy .Values.nodeSelector -}}
{{- with include "kvorum.architecture" . }}{{ $nodes = merge $nodes (dict "kubernetes.io/arch" .) }}{{ end -}}
{{- with $nodes }}{{ toYaml . }}{{ end -}}
{{- end }}

{{/* "true" where the platform gives pods their users and groups. "auto" leaves it to the operator, for manifests that are rendered without a cluster. */}}
{{- define "kvorum.assignedUsers" -}}
{{- if eq (toString .Values.assignedUsers) "auto" }}{{ .Capabilities.APIVersions.Has "security.openshift.io/v1" | ternary "true" "auto" }}{{ else }}{{ .Values.assignedUsers }}{{ end -}}
{{- end }}

{{/* The operator's RBAC rules in the namespaces that it manages. */}}
{{- define "kvorum.rules" -}}
- apiGroups: [kvorum.io]
  resources: [kvorumclusters]
  verbs: [get, list, watch, patch, update]
- apiGroups: [kvorum.io]
  resources: [kvorummembers]
  verbs: [get, list, watch, create, patch, update, delete]
- apiGroups: [kvorum.io]
  resources: [kvorumoperations]
  verbs: [get, list, watch, {{ if and .Values.console.enabled .Values.console.actions }}create, {{ end }}patch, delete]
- apiGroups: [kvorum.io]
  resources: [kvorumbackups]
  verbs: [get, list, watch, create, patch, update, delete]
- apiGroups: [kvorum.io]
  resources: [kvorumbackupschedules]
  verbs: [get, list, watch]
- apiGroups: [kvorum.io]
  resources: [kvorumclusters/status, kvorummembers/status, kvorumoperations/status, kvorumbackups/status, kvorumbackupschedules/status]
  verbs: [get, patch, update]
- apiGroups: [kvorum.io]
  resources: [kvorumclusters/finalizers, kvorummembers/finalizers, kvorumbackups/finalizers, kvorumbackupschedules/finalizers]
  verbs: [update]
- apiGroups: [kvorum.io]
  resources: [kvorumusers]
  verbs: [get, list, watch, patch]
- apiGroups: [kvorum.io]
  resources: [kvorumusers/status, kvorumusers/finalizers]
  verbs: [update]
- apiGroups: [batch]
  resources: [jobs]
  verbs: [get, list, watch, create, delete]
- apiGroups: [""]
  resources: [pods, persistentvolumeclaims]
  verbs: [get, list, watch, create, patch, delete]
{{- if and .Values.injection.enabled .Values.injection.repair }}
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
{{- end }}
- apiGroups: [""]
  resources: [pods/log, namespaces]
  verbs: [get]
- apiGroups: [""]
  resources: [limitranges]
  verbs: [list]
- apiGroups: [""]
  resources: [services]
  verbs: [get, list, watch, create, patch, delete]
{{- /* On OpenShift, changing the owners of an object requires the permission to delete it. */}}
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [apps]
  resources: [deployments, replicasets, statefulsets, daemonsets]
  verbs: [get]
- apiGroups: [apps]
  resources: [replicasets, controllerrevisions]
  verbs: [list]
- apiGroups: [batch]
  resources: [cronjobs]
  verbs: [get]
- apiGroups: [apps]
  resources: [controllerrevisions]
  verbs: [get, create, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create, list]
- apiGroups: [monitoring.coreos.com]
  resources: [servicemonitors, prometheusrules]
  verbs: [get, create, patch, delete]
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [get, create, patch, delete]
- apiGroups: [cert-manager.io]
  resources: [issuers]
  verbs: [get]
{{- end }}
