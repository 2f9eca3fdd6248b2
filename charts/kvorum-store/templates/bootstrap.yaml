{{- /*
The options that matter only to a member with an empty volume. They are not in the pod template, so changing them restarts
no member: a rolling update while one member is being replaced would lose the quorum.
*/ -}}
{{- $fullname := include "kvorum-store.fullname" . -}}
{{- $name := include "kvorum-store.suffixed" (list . "bootstrap") -}}
{{- $mode := .Values.emptyVolume | default "auto" -}}
{{- if eq $mode "auto" -}}
  {{- $live := include "kvorum-store.lookup" (list . "apps/v1" "StatefulSet" $fullname) | fromJson -}}
  {{- $before := include "kvorum-store.lookup" (list . "v1" "ConfigMap" $name) | fromJson | dig "metadata" "annotations" "kvorum.io/empty-volume" "" -}}
  {{- $volume := include "kvorum-store.lookup" (list . "v1" "PersistentVolumeClaim" (printf "data-%s-0" $fullname)) | fromJson -}}
  {{- $allReady := eq (dig "status" "readyReplicas" 0 $live | int) (int .Values.replicaCount) -}}
  {{- $moved := and .Release.IsUpgrade $volume (not $before) -}}
  {{- $mode = "bootstrap" -}}
  {{- if and .Values.persistence.enabled (or $allReady $moved (has $before (list "refuse" "join"))) }}{{ $mode = "refuse" }}{{ end -}}
{{- end -}}
{{- /* A member without data does not start unless its name is in the list. */ -}}
{{- $prefix := eq $mode "refuse" | ternary "empty-volume-refused" $fullname -}}
{{- $members := list -}}
{{- range until (int .Values.replicaCount) -}}
  {{- $members = append $members (printf "%s-%d=%s" $prefix . (include "kvorum-store.url" (list $ "peer" (printf "%s-%d" $fullname .)))) -}}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "kvorum-store.metadata" (dict "root" . "name" $name "annotations" (dict "kvorum.io/empty-volume" $mode)) | nindent 2 }}
data:
  ETCD_INITIAL_CLUSTER: {{ join "," $members | quote }}
  ETCD_INITIAL_CLUSTER_STATE: {{ eq $mode "join" | ternary "existing" "new" }}
  ETCD_INITIAL_CLUSTER_WAIT_FOR_ALL: "true"
