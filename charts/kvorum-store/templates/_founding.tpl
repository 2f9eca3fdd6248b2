{{/*
The hooks that record that the cluster exists, so that members with empty volumes never create a second one.

1. A headless Service gets an address when a member is ready. Every member has its data directory by then, because a new
   cluster waits for all its founders.
2. A Job waits for that address, since Helm runs its hooks without waiting. It needs DNS, and no connection or credentials.
3. A ConfigMap then lets a member with an empty volume only join the existing cluster.
*/}}
{{- define "kvorum-store.foundingHooks" -}}
{{- $v := .Values -}}
{{- $name := include "kvorum-store.suffixed" (list . "founded") -}}
{{- $labels := include "kvorum-store.waitingLabels" . | fromYaml }}
---
apiVersion: v1
kind: Service
metadata: {{- include "kvorum-store.foundingHook" (list . 1000) | nindent 2 }}
spec:
  clusterIP: None
  selector: {{- include "kvorum-store.memberSelector" . | nindent 4 }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "kvorum-store.foundingHook" (list . 1001) | nindent 2 }}
spec:
  activeDeadlineSeconds: {{ $v.startupTimeoutSeconds | default 3600 | int }}
  # Helm leaves the Job behind if it times out.
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      # A service mesh's proxy would keep the Job from completing.
      labels: {{- include "kvorum-store.merged" (list . $labels (dict "sidecar.istio.io/inject" "false") $v.commonLabels) | nindent 8 }}
      annotations: {linkerd.io/inject: disabled}
    spec:
      restartPolicy: OnFailure
      {{- include "kvorum-store.podDefaults" . | nindent 6 }}
      {{- range $field := list "nodeSelector" "tolerations" "priorityClassName" "runtimeClassName" "schedulerName" }}
      {{- with get $v $field }}
      {{ $field }}: {{- include "kvorum-store.render" (list $ .) | nindent 8 }}
      {{- end }}
      {{- end }}
      {{- with (include "kvorum-store.render" (list . ($v.affinity | default dict)) | fromYaml).nodeAffinity }}
      affinity: {nodeAffinity: {{ toJson . }}}
      {{- end }}
      containers:
        - name: wait
          {{- include "kvorum-store.containerDefaults" . | nindent 10 }}
          args: [await-name, "{{ $name }}.{{ include "kvorum-store.namespace" . }}.svc.{{ $v.clusterDomain }}."]
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {cpu: 500m, memory: 256Mi}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "kvorum-store.metadata" (dict "root" . "name" $name "annotations" (dict "helm.sh/hook" "post-install,post-upgrade" "helm.sh/hook-weight" "1002")) | nindent 2 }}
data:
  ETCD_INITIAL_CLUSTER_STATE: existing
{{- end }}

{{/* Deletes the record of an uninstalled release whose PVCs are gone too. Helm leaves a hook's resources behind. */}}
{{- define "kvorum-store.forgetFounding" -}}
{{- $hook := dict "helm.sh/hook" "pre-install" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "kvorum-store.metadata" (dict "root" . "name" (include "kvorum-store.suffixed" (list . "founded")) "annotations" $hook) | nindent 2 }}
{{- end }}

{{/* (list $ WEIGHT): the metadata of a temporary hook. The weights are high, because the members may need a parent chart's hooks. */}}
{{- define "kvorum-store.foundingHook" -}}
{{- $hook := dict "helm.sh/hook" "post-install,post-upgrade" "helm.sh/hook-weight" (toString (last .)) "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" -}}
{{- include "kvorum-store.metadata" (dict "root" (first .) "name" (include "kvorum-store.suffixed" (list (first .) "founded")) "annotations" $hook) -}}
{{- end }}

{{/* The labels of the Job's pod. The members' Services and disruption budget must not select it. */}}
{{- define "kvorum-store.waitingLabels" -}}
app.kubernetes.io/name: {{ include "kvorum-store.suffixed" (list . "founded") | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/*
Gives "true" if the release needs the hooks. Helm and Argo CD list the cluster's kinds, and run hooks at their time.
Plain helm template lists none, and kubectl apply would create the record before the cluster.
*/}}
{{- define "kvorum-store.awaitsFounding" -}}
{{- $chosen := .Values.emptyVolume | default "auto" -}}
{{- if and (eq $chosen "auto") .Values.persistence.enabled (eq (include "kvorum-store.emptyVolume" .) "bootstrap") -}}
{{- if .Capabilities.APIVersions.Has "batch/v1/Job" }}true{{ end -}}
{{- end -}}
{{- end }}

{{/* The value of emptyVolume, with auto resolved from what is in the cluster. */}}
{{- define "kvorum-store.emptyVolume" -}}
{{- $mode := .Values.emptyVolume | default "auto" -}}
{{- if eq $mode "auto" -}}
  {{- $fullname := include "kvorum-store.fullname" . -}}
  {{- $live := include "kvorum-store.lookup" (list . "apps/v1" "StatefulSet" $fullname) | fromJson -}}
  {{- $options := include "kvorum-store.lookup" (list . "v1" "ConfigMap" (include "kvorum-store.suffixed" (list . "bootstrap"))) | fromJson -}}
  {{- $record := include "kvorum-store.lookup" (list . "v1" "ConfigMap" (include "kvorum-store.suffixed" (list . "founded"))) | fromJson -}}
  {{- $volume := include "kvorum-store.lookup" (list . "v1" "PersistentVolumeClaim" (printf "data-%s-0" $fullname)) | fromJson -}}
  {{- $before := dig "metadata" "annotations" "kvorum.io/empty-volume" "" $options -}}
  {{- $allReady := eq (dig "status" "readyReplicas" 0 $live | int) (int .Values.replicaCount) -}}
  {{- $moved := and .Release.IsUpgrade $volume (not $before) -}}
  {{- $founded := and $record (or .Release.IsUpgrade $volume) -}}
  {{- $mode = "bootstrap" -}}
  {{- if and .Values.persistence.enabled (or $allReady $moved $founded (has $before (list "refuse" "join"))) }}{{ $mode = "refuse" }}{{ end -}}
{{- end -}}
{{- $mode -}}
{{- end }}
