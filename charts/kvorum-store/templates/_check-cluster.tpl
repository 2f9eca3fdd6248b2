{{/*
Compares the release with what is in the cluster. Without access to the cluster these checks find nothing.
The request to stop etcd comes last, so that every other mistake is reported while etcd still runs.
*/}}
{{- define "kvorum-store.checkCluster" -}}
{{- $name := include "kvorum-store.fullname" . -}}
{{- $live := include "kvorum-store.lookup" (list . "apps/v1" "StatefulSet" $name) | fromJson -}}
{{- $members := dig "spec" "selector" "matchLabels" "kvorum.io/members" "" $live -}}
{{- if $members -}}
  {{- include "kvorum-store.checkIdentity" (list . $live $members) -}}
{{- else if $live -}}
  {{- include "kvorum-store.checkIdentity" (list . $live ($live.spec.replicas | default .Values.replicaCount)) -}}
  {{- include "kvorum-store.checkEtcd" (list . $live) -}}
  {{- include "kvorum-store.checkVolumes" . -}}
  {{- fail (printf `

StatefulSet %[1]s runs etcd, which cannot replicate with Kvorum. Nothing was changed, and all other checks have passed.
1. Save a snapshot with etcdctl, and check that each volume has room for a second copy of the database.
2. Stop all members. Their PVCs are kept, and clients get no response until step 3 is done:
     kubectl -n %[2]s delete statefulset %[1]s --cascade=foreground
3. Run this command again. Kvorum then converts the data on the PVCs (docs/bitnami.md).` $name (include "kvorum-store.namespace" .)) -}}
{{- else -}}
  {{- include "kvorum-store.checkVolumes" . -}}
{{- end -}}
{{- end }}

{{/* (list STATEFULSET): the first container's environment as a YAML map. */}}
{{- define "kvorum-store.liveOptions" -}}
{{- range (first (first .).spec.template.spec.containers).env }}
{{ .name | quote }}: {{ .value | default "" | quote }}
{{- end }}
{{- end }}

{{/* (list $ STATEFULSET MEMBERS): the member list is stored on the volumes, so the values must match it. */}}
{{- define "kvorum-store.checkIdentity" -}}
{{- $root := first . -}}
{{- $live := index . 1 -}}
{{- $name := $live.metadata.name -}}
{{- if ne (int (last .)) (int $root.Values.replicaCount) -}}
  {{- fail (printf "\n\nreplicaCount is %v, but the cluster %s has %v members, and this chart cannot change their number. Set replicaCount=%[3]v." $root.Values.replicaCount $name (last .)) -}}
{{- end -}}
{{- $was := include "kvorum-store.liveOptions" (list $live) | fromYaml -}}
{{- $wanted := include "kvorum-store.options" $root | fromYaml -}}
{{- range list "ETCD_INITIAL_ADVERTISE_PEER_URLS" "ETCD_DATA_DIR" -}}
  {{- if ne (get $was .) (get $wanted .) -}}
    {{- fail (printf "\n\n%s would change from %q to %q, so the members of %s would not find each other or their data. Keep clusterDomain, containerPorts.peer and auth.peer.secureTransport as they were." . (get $was .) (get $wanted .) $name) -}}
  {{- end -}}
{{- end -}}
{{- if and $live.spec.volumeClaimTemplates (not $root.Values.persistence.enabled) -}}
  {{- fail (printf "\n\nThe data of %s is on PVCs. Set persistence.enabled=true." $name) -}}
{{- end -}}
{{- end }}

{{/* (list $ STATEFULSET): refuses an etcd that cannot be stopped safely, or whose protection would change. */}}
{{- define "kvorum-store.checkEtcd" -}}
{{- $root := first . -}}
{{- $live := last . -}}
{{- $container := first $live.spec.template.spec.containers -}}
{{- $was := include "kvorum-store.liveOptions" (list $live) | fromYaml -}}
{{- $wanted := merge (include "kvorum-store.extraOptions" $root | fromYaml) (include "kvorum-store.options" $root | fromYaml) -}}
{{- $faults := list -}}
{{- if not $live.spec.volumeClaimTemplates -}}
  {{- $faults = append $faults "It has no PVCs, so stopping it deletes its data. Install a second release, and copy the keys with `kvorum mirror`." -}}
{{- end -}}
{{- if regexMatch ":v?3\\.[0-4]([.-]|$)" $container.image -}}
  {{- $faults = append $faults "It runs etcd 3.4 or older. Upgrade it to 3.5 with Bitnami's chart." -}}
{{- end -}}
{{- if contains "prestop.sh" (toJson $container.lifecycle) -}}
  {{- $faults = append $faults "Its members leave the cluster when they stop. Upgrade it with Bitnami's chart and removeMemberOnContainerTermination=false, and wait until all pods are ready." -}}
{{- end -}}
{{- if has "Delete" (values ($live.spec.persistentVolumeClaimRetentionPolicy | default dict)) -}}
  {{- $faults = append $faults "Stopping it may delete its PVCs. Upgrade it with Bitnami's chart, and Retain in both fields of persistentVolumeClaimRetentionPolicy." -}}
{{- end -}}
{{- if ne (dig "status" "currentRevision" "" $live) (dig "status" "updateRevision" "" $live) -}}
  {{- if ne (int $live.status.updatedReplicas) (int $live.spec.replicas) -}}
    {{- $faults = append $faults "Its last update has not reached all pods. Finish that update." -}}
  {{- end -}}
{{- end -}}
{{- $hadPassword := or (hasKey $was "ETCD_ROOT_PASSWORD") (hasKey $was "ETCD_ROOT_PASSWORD_FILE") -}}
{{- if and $hadPassword (not $wanted.KVORUM_AUTH_ROOT_PASSWORD_FILE) -}}
  {{- $faults = append $faults "It has a root password. Set auth.rbac.create=true." -}}
{{- else if and (not $hadPassword) $wanted.KVORUM_AUTH_ROOT_PASSWORD_FILE -}}
  {{- $faults = append $faults "It has no root password, so its clients would be locked out. Set auth.rbac.create=false until after the move." -}}
{{- end -}}
{{- range list "ETCD_LISTEN_CLIENT_URLS" "ETCD_CLIENT_CERT_AUTH" "ETCD_TRUSTED_CA_FILE" "ETCD_PEER_CLIENT_CERT_AUTH" "ETCD_PEER_TRUSTED_CA_FILE" "ETCD_WAL_DIR" -}}
  {{- if ne (get $was .) (get $wanted .) -}}
    {{- $faults = append $faults (printf "%s would change from %q to %q. Pass the values that etcd was installed with." . (get $was .) (get $wanted .)) -}}
  {{- end -}}
{{- end -}}
{{- $user := dig "securityContext" "runAsUser" "" $container -}}
{{- $context := $root.Values.containerSecurityContext -}}
{{- if and $user (ne (int $user) (and $context.enabled $context.runAsUser | default 1001 | int)) -}}
  {{- $faults = append $faults (printf "Its files belong to user %d. Set containerSecurityContext.runAsUser to that ID." (int $user)) -}}
{{- end -}}
{{- with include "kvorum-store.lookup" (list $root "v1" "PersistentVolumeClaim" (include "kvorum-store.suffixed" (list $root "snapshotter"))) | fromJson -}}
  {{- if ne (dig "metadata" "annotations" "helm.sh/resource-policy" "" .) "keep" -}}
    {{- $faults = append $faults (printf "Helm would delete its snapshots. Run: kubectl -n %s annotate pvc %s helm.sh/resource-policy=keep" (include "kvorum-store.namespace" $root) .metadata.name) -}}
  {{- end -}}
{{- end -}}
{{- if $faults -}}
  {{- fail (printf "\n\nDo not stop StatefulSet %s yet. It is not ready for the move to Kvorum (docs/bitnami.md):\n- %s" $live.metadata.name (join "\n- " $faults)) -}}
{{- end -}}
{{- end }}

{{/* Refuses to start members with new PVCs beside PVCs that have data, because they could create a second, empty cluster. */}}
{{- define "kvorum-store.checkVolumes" -}}
{{- $prefix := printf "data-%s-" (include "kvorum-store.fullname" .) -}}
{{- $own := list -}}
{{- $others := list -}}
{{- range (include "kvorum-store.lookup" (list . "v1" "PersistentVolumeClaim" "") | fromJson).items -}}
  {{- $labels := .metadata.labels | default dict -}}
  {{- if regexMatch (printf "^%s[0-9]+$" $prefix) .metadata.name -}}
    {{- $own = append $own .metadata.name -}}
  {{- else if and (regexMatch "^data-.*-0$" .metadata.name) (eq (get $labels "app.kubernetes.io/instance") $.Release.Name)
    (has "etcd" (list (get $labels "app.kubernetes.io/name") (get $labels "app.kubernetes.io/component"))) -}}
    {{- $others = append $others .metadata.name -}}
  {{- end -}}
{{- end -}}
{{- $wanted := list -}}
{{- range until (int .Values.replicaCount) }}{{ $wanted = append $wanted (print $prefix .) }}{{ end -}}
{{- if eq (.Values.emptyVolume | default "auto") "auto" -}}
  {{- if and $own (ne (toJson (sortAlpha $own)) (toJson (sortAlpha $wanted))) -}}
    {{- fail (printf "\n\nreplicaCount is %v, but the PVCs are %s. Set replicaCount to the number of members that the cluster has. If it is right, set emptyVolume=refuse." .Values.replicaCount (join ", " $own)) -}}
  {{- else if and $own (not .Values.persistence.enabled) -}}
    {{- fail (printf "\n\nThe cluster's data is on the PVCs %s. Set persistence.enabled=true." (join ", " $own)) -}}
  {{- else if and $others (not $own) -}}
    {{- fail (printf "\n\nThe release has the PVC %s, but the chart would start an empty cluster on %s0. Keep the former alias, nameOverride and fullnameOverride. If you want an empty cluster, set emptyVolume=bootstrap." (first $others) $prefix) -}}
  {{- end -}}
{{- end -}}
{{- end }}
