{{- /*
The options that matter only to a member with an empty volume. They are not in the pod template, so changing them restarts
no member: a rolling update while one member is being replaced would lose the quorum.
*/ -}}
{{- $fullname := include "kvorum-store.fullname" . -}}
{{- $name := include "kvorum-store.suffixed" (list . "bootstrap") -}}
{{- $mode := include "kvorum-store.emptyVolume" . -}}
{{- $awaitsFounding := include "kvorum-store.awaitsFounding" . -}}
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
  {{- /* Without this key the state is "new", until the hooks have created their ConfigMap. */}}
  {{- if not $awaitsFounding }}
  ETCD_INITIAL_CLUSTER_STATE: {{ eq $mode "join" | ternary "existing" "new" }}
  {{- end }}
  ETCD_INITIAL_CLUSTER_WAIT_FOR_ALL: "true"
{{- if $awaitsFounding }}
{{- if include "kvorum-store.lookup" (list . "v1" "ConfigMap" (include "kvorum-store.suffixed" (list . "founded"))) | fromJson }}
{{- include "kvorum-store.forgetFounding" . }}
{{- end }}
{{- include "kvorum-store.foundingHooks" . }}
{{- end }}
