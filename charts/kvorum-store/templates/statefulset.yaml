{{- include "kvorum-store.checkValues" . -}}
{{- include "kvorum-store.checkCluster" . -}}
{{- $v := .Values -}}
{{- /* The Secrets are in this file because their random values must be the ones in the pods' checksum. */ -}}
{{- $secrets := include "kvorum-store.secrets" . -}}
{{- range $name, $data := fromYaml $secrets }}
apiVersion: v1
kind: Secret
metadata: {{- include "kvorum-store.metadata" (dict "root" $ "name" $name) | nindent 2 }}
type: Opaque
data: {{- toYaml $data | nindent 2 }}
---
{{- end }}
{{- $mounted := dict -}}
{{- with include "kvorum-store.passwordSource" . | fromYaml }}{{ $_ := set $mounted "secrets" .secret }}{{ end -}}
{{- with include "kvorum-store.signingKeySource" . | fromYaml }}{{ $_ := set $mounted "certs/token" .secret }}{{ end -}}
{{- range $side, $tls := pick $v.auth "client" "peer" -}}
  {{- if and $tls.secureTransport (not $tls.useAutoTLS) }}{{ $_ := set $mounted (print "certs/" $side) (tpl $tls.existingSecret $) }}{{ end -}}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "kvorum-store.metadata" (dict "root" . "name" (include "kvorum-store.fullname" .)) | nindent 2 }}
spec:
  replicas: {{ $v.replicaCount }}
  serviceName: {{ include "kvorum-store.suffixed" (list . "headless") }}
  # No member is ready before a majority runs.
  podManagementPolicy: Parallel
  updateStrategy: {{- include "kvorum-store.render" (list . $v.updateStrategy) | nindent 4 }}
  selector:
    matchLabels: {{- include "kvorum-store.memberSelector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "kvorum-store.merged" (list . (include "kvorum-store.memberSelector" .) $v.podLabels $v.commonLabels) | nindent 8 }}
      {{- /* The checksum is too short to confirm a guessed password. */}}
      {{- $checksum := dict "kvorum.io/secrets-checksum" (sha256sum $secrets | trunc 4) }}
      annotations: {{- include "kvorum-store.merged" (list . $checksum $v.podAnnotations (and $v.metrics.enabled $v.metrics.podAnnotations)) | nindent 8 }}
    spec:
      {{- include "kvorum-store.podDefaults" . | nindent 6 }}
      {{- range $field := list "affinity" "nodeSelector" "tolerations" "topologySpreadConstraints" "priorityClassName" "runtimeClassName" "schedulerName" "hostAliases" "shareProcessNamespace" "terminationGracePeriodSeconds" "initContainers" }}
      {{- with get $v $field }}
      {{ $field }}: {{- include "kvorum-store.render" (list $ .) | nindent 8 }}
      {{- end }}
      {{- end }}
      {{- if and $v.podAntiAffinityPreset (not $v.affinity) }}
      {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "kvorum-store.memberSelector" . | fromYaml)) }}
      affinity:
        podAntiAffinity:
          {{- if eq $v.podAntiAffinityPreset "hard" }}
          requiredDuringSchedulingIgnoredDuringExecution: {{- list $term | toYaml | nindent 12 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution: {{- list (dict "weight" 100 "podAffinityTerm" $term) | toYaml | nindent 12 }}
          {{- end }}
      {{- end }}
      containers:
        - name: etcd
          {{- include "kvorum-store.containerDefaults" . | nindent 10 }}
          env:
            - name: MY_POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: MY_POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            {{- $extra := include "kvorum-store.extraOptions" . | fromYaml }}
            {{- range $name, $value := include "kvorum-store.options" . | fromYaml }}
            {{- if not (hasKey $extra $name) }}
            - name: {{ $name }}
              value: {{ quote $value }}
            {{- end }}
            {{- end }}
            {{- with $v.extraEnvVars }}
            {{- include "kvorum-store.render" (list $ .) | nindent 12 }}
            {{- end }}
          envFrom:
            {{- with $v.extraEnvVarsCM }}
            - configMapRef: {name: {{ tpl . $ | quote }}}
            {{- end }}
            {{- with $v.extraEnvVarsSecret }}
            - secretRef: {name: {{ tpl . $ | quote }}}
            {{- end }}
            - configMapRef: {name: {{ include "kvorum-store.suffixed" (list . "founded") }}, optional: true}
            - configMapRef: {name: {{ include "kvorum-store.suffixed" (list . "bootstrap") }}}
          ports:
            - {name: client, containerPort: {{ $v.containerPorts.client }}}
            - {name: peer, containerPort: {{ $v.containerPorts.peer }}}
            - {name: metrics, containerPort: {{ include "kvorum-store.metricsPort" . }}}
          # A member opens its ports only after it has converted etcd's data.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: {{ div ($v.startupTimeoutSeconds | default 3600) 2 }}
          {{- if $v.livenessProbe.enabled }}
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            {{- omit $v.livenessProbe "enabled" | toYaml | nindent 12 }}
          {{- end }}
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            {{- omit $v.readinessProbe "enabled" "initialDelaySeconds" | toYaml | nindent 12 }}
          {{- if or ($v.resources).requests ($v.resources).limits }}
          resources: {{- include "kvorum-store.render" (list . $v.resources) | nindent 12 }}
          {{- else }}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
          {{- end }}
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - {name: data, mountPath: /bitnami/etcd}
            - {name: empty-dir, mountPath: /tmp}
            {{- range $path, $_ := $mounted }}
            - {name: etcd-{{ replace "/" "-" $path }}, mountPath: /opt/bitnami/etcd/{{ $path }}, readOnly: true}
            {{- end }}
            {{- with $v.extraVolumeMounts }}
            {{- include "kvorum-store.render" (list $ .) | nindent 12 }}
            {{- end }}
        {{- with $v.sidecars }}
        {{- include "kvorum-store.render" (list $ .) | nindent 8 }}
        {{- end }}
      volumes:
        - {name: empty-dir, emptyDir: {}}
        {{- if not $v.persistence.enabled }}
        - {name: data, emptyDir: {}}
        {{- end }}
        {{- range $path, $secret := $mounted }}
        - name: etcd-{{ replace "/" "-" $path }}
          secret: {secretName: {{ quote $secret }}}
        {{- end }}
        {{- with $v.extraVolumes }}
        {{- include "kvorum-store.render" (list $ .) | nindent 8 }}
        {{- end }}
  {{- if $v.persistence.enabled }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        {{- range $field, $value := pick $v.persistence "labels" "annotations" }}
        {{- if $value }}
        {{ $field }}: {{- include "kvorum-store.render" (list $ $value) | nindent 10 }}
        {{- end }}
        {{- end }}
      spec:
        accessModes: {{ toJson $v.persistence.accessModes }}
        resources:
          requests: {storage: {{ quote $v.persistence.size }}}
        {{- with coalesce ($v.global).storageClass $v.persistence.storageClass ($v.global).defaultStorageClass }}
        storageClassName: {{ eq . "-" | ternary "" . | quote }}
        {{- end }}
        {{- with $v.persistence.selector }}
        selector: {{- include "kvorum-store.render" (list $ .) | nindent 10 }}
        {{- end }}
  {{- end }}
