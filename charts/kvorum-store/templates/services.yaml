{{- $service := .Values.service -}}
{{- $metrics := .Values.metrics.useSeparateEndpoint | default false -}}
apiVersion: v1
kind: Service
metadata: {{- include "kvorum-store.metadata" (dict "root" . "name" (include "kvorum-store.suffixed" (list . "headless")) "annotations" ($service.headless).annotations) | nindent 2 }}
spec:
  type: ClusterIP
  clusterIP: None
  # The members must find each other before they can become ready.
  publishNotReadyAddresses: true
  selector: {{- include "kvorum-store.podSelector" . | nindent 4 }}
  ports:
    {{- range $side := list "client" "peer" }}
    {{- $name := get $service (print $side "PortNameOverride") }}
    {{- /* Discovery by SRV records expects the suffix -ssl. */}}
    - name: {{ $name | default $side }}{{ if and $name (get $.Values.auth $side).secureTransport }}-ssl{{ end }}
      port: {{ get $.Values.containerPorts $side }}
      targetPort: {{ $side }}
    {{- end }}
    {{- if $metrics }}
    - name: {{ $service.metricsPortNameOverride | default "metrics" }}
      port: {{ include "kvorum-store.metricsPort" . }}
      targetPort: metrics
    {{- end }}
{{- if $service.enabled }}
{{- $fields := list "clusterIP" "externalIPs" "sessionAffinity" "sessionAffinityConfig" }}
{{- $external := ne $service.type "ClusterIP" }}
{{- if $external }}{{ $fields = append $fields "externalTrafficPolicy" }}{{ end }}
{{- if eq $service.type "LoadBalancer" }}{{ $fields = concat $fields (list "loadBalancerClass" "loadBalancerIP" "loadBalancerSourceRanges") }}{{ end }}
---
apiVersion: v1
kind: Service
metadata: {{- include "kvorum-store.metadata" (dict "root" . "name" (include "kvorum-store.fullname" .) "annotations" $service.annotations) | nindent 2 }}
spec:
  type: {{ $service.type }}
  {{- range $field := $fields }}
  {{- with get $service $field }}
  {{ $field }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  selector: {{- include "kvorum-store.podSelector" . | nindent 4 }}
  ports:
    {{- range $port := $metrics | ternary (list "client" "metrics") (list "client") }}
    - name: {{ get $service (print $port "PortNameOverride") | default $port }}
      port: {{ get $service.ports $port }}
      targetPort: {{ $port }}
      {{- with and $external (get $service.nodePorts $port) }}
      nodePort: {{ . }}
      {{- end }}
    {{- end }}
    {{- with $service.extraPorts }}
    {{- include "kvorum-store.render" (list $ .) | nindent 4 }}
    {{- end }}
{{- end }}
