{{/* Refuses values of Bitnami's chart that would cause harm if they were ignored. It reports all of them at once. */}}
{{- define "kvorum-store.checkValues" -}}
{{- $v := .Values -}}
{{- $faults := list -}}

{{- $options := "Set the options as ETCD_* variables in extraEnvVars" -}}
{{- $scripts := "The image has no shell and none of Bitnami's scripts" -}}
{{- $old := "It belongs to version 5 or older of Bitnami's chart, so upgrade that chart first" -}}
{{- $unsupported := dict
  "configuration" $options "existingConfigmap" $options
  "command" $scripts "args" $scripts "lifecycleHooks" $scripts "diagnosticMode.enabled" $scripts
  "customLivenessProbe" $scripts "customReadinessProbe" $scripts "customStartupProbe" $scripts
  "statefulset" $old "securityContext" $old "configFileConfigMap" $old "envVarsConfigMap" $old
  "startFromSnapshot.enabled" "Volumes that already have data do not need it"
  "disasterRecovery.enabled" "Schedule `kvorum backup` instead"
  "volumePermissions.enabled" "Volumes that etcd has used do not need it. For new ones, use podSecurityContext.fsGroup or initContainers"
  "extraVolumeClaimTemplates" "Each member has one PVC"
  "persistence.existingClaim" "Each member has a PVC with the name data-POD"
  "podAffinityPreset" "Use affinity" "nodeAffinityPreset.type" "Use affinity"
  "metrics.prometheusRule.enabled" "Put the PrometheusRule into extraDeploy"
  "updateStrategy.rollingUpdate.maxUnavailable" "A rolling update must restart one member at a time"
  "replicas" "Use replicaCount" -}}
{{- range $path, $advice := $unsupported -}}
  {{- $value := $v -}}
  {{- range splitList "." $path }}{{ if $value }}{{ $value = index $value . }}{{ end }}{{ end -}}
  {{- if $value }}{{ $faults = append $faults (printf "%s is not supported. %s." $path $advice) }}{{ end -}}
{{- end -}}

{{- if contains "kvorum" ($v.image.repository | default "") -}}
  {{- $faults = append $faults "image.repository is ignored. Set Kvorum's image with store.repository and store.tag." -}}
{{- end -}}
{{- if and (regexMatch "medium|large" ($v.resourcesPreset | default "")) (not (or ($v.resources).requests ($v.resources).limits)) -}}
  {{- $faults = append $faults "resourcesPreset is not supported. Set resources." -}}
{{- end -}}
{{- with $v.persistentVolumeClaimRetentionPolicy -}}
  {{- if and .enabled (has "Delete" (list .whenDeleted .whenScaled)) -}}
    {{- $faults = append $faults "persistentVolumeClaimRetentionPolicy is not supported. The chart never deletes a PVC." -}}
  {{- end -}}
{{- end -}}
{{- if and (not $v.persistence.enabled) (gt (int $v.replicaCount) 1) -}}
  {{- $faults = append $faults "persistence.enabled=false needs replicaCount=1, because a member cannot return without its data." -}}
{{- end -}}

{{- $password := include "kvorum-store.passwordSource" . | fromYaml -}}
{{- if and (not $password) (eq (toString $v.auth.rbac.allowNoneAuthentication) "false") -}}
  {{- $faults = append $faults "auth.rbac.allowNoneAuthentication=false needs auth.rbac.create=true." -}}
{{- end -}}
{{- if and $password $v.auth.rbac.existingSecret -}}
  {{- /* A missing Secret is no mistake, because the parent chart may create it. */ -}}
  {{- with include "kvorum-store.lookup" (list . "v1" "Secret" $password.secret) | fromJson -}}
    {{- $text := dig "data" $password.key "" . | b64dec -}}
    {{- if or (not $text) (gt (len $text) 72) (hasSuffix "\n" $text) -}}
      {{- $faults = append $faults (printf "The key %s of Secret %s must hold a password of 1 to 72 bytes without a final newline." $password.key $password.secret) -}}
    {{- end -}}
    {{- $annotations := .metadata.annotations | default dict -}}
    {{- if and (eq $password.secret (include "kvorum-store.fullname" $)) (eq (get $annotations "meta.helm.sh/release-name") $.Release.Name)
      (eq (dig "metadata" "labels" "app.kubernetes.io/name" "" .) (include "kvorum-store.name" $))
      (ne (get $annotations "helm.sh/resource-policy") "keep") -}}
      {{- $faults = append $faults (printf "Helm would delete the Secret %s, which is the chart's own. Unset auth.rbac.existingSecret, and the chart keeps the password." $password.secret) -}}
    {{- end -}}
  {{- end -}}
{{- else if and $password (gt (len ($v.auth.rbac.rootPassword | default "")) 72) -}}
  {{- $faults = append $faults "auth.rbac.rootPassword is longer than 72 bytes." -}}
{{- end -}}
{{- if and (include "kvorum-store.signingKeySource" .) (not $v.auth.token.privateKey.existingSecret) (not (regexMatch "^(RS|PS|HS)" $v.auth.token.signMethod)) -}}
  {{- $faults = append $faults "This auth.token.signMethod needs auth.token.privateKey.existingSecret, because the chart generates only RSA keys." -}}
{{- end -}}
{{- range $side := list "client" "peer" -}}
  {{- $tls := get $v.auth $side -}}
  {{- $files := and $tls.secureTransport (not $tls.useAutoTLS) -}}
  {{- if and $files (not $tls.existingSecret) -}}
    {{- $faults = append $faults (printf "auth.%s.secureTransport needs existingSecret or useAutoTLS." $side) -}}
  {{- else if and $tls.enableAuthentication (not $files) -}}
    {{- $faults = append $faults (printf "auth.%s.enableAuthentication has no effect without secureTransport, or with useAutoTLS." $side) -}}
  {{- end -}}
{{- end -}}

{{- $variables := include "kvorum-store.extraOptions" . | fromYaml | keys -}}
{{- range $kind, $name := dict "ConfigMap" $v.extraEnvVarsCM "Secret" $v.extraEnvVarsSecret -}}
  {{- if $name -}}
    {{- $found := include "kvorum-store.lookup" (list $ "v1" $kind (include "kvorum-store.render" (list $ $name))) | fromJson -}}
    {{- $variables = concat $variables (keys ($found.data | default dict)) -}}
  {{- end -}}
{{- end -}}
{{- range sortAlpha $variables -}}
  {{- if hasPrefix "ETCD_ROOT_PASSWORD" . -}}
    {{- $faults = append $faults (printf "The variable %s would not enable authentication. Use auth.rbac." .) -}}
  {{- else if regexMatch "^ETCD_(CFG_|CONF(IG)?_FILE$)" . -}}
    {{- $faults = append $faults (printf "The variable %s is for a configuration file. Use ETCD_ and the option's name." .) -}}
  {{- else if regexMatch "^ETCD_(NAME|DATA_DIR|INITIAL_CLUSTER(_STATE)?|INITIAL_ADVERTISE_PEER_URLS|LISTEN_METRICS_URLS|FORCE_NEW_CLUSTER)$" . -}}
    {{- $faults = append $faults (printf "The variable %s conflicts with the chart's own settings." .) -}}
  {{- end -}}
{{- end -}}

{{- if $faults -}}
  {{- fail (printf "\n\nChange these values of the chart %s (docs/bitnami.md):\n- %s" .Chart.Name (join "\n- " $faults)) -}}
{{- end -}}
{{- end }}
