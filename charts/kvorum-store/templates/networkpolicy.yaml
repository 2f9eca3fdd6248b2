{{- /*
Versions of Bitnami's chart differ in their default. Where a namespace denies all traffic, a new policy would expose the
cluster and a missing one would cut it off, so auto keeps what is there.
*/ -}}
{{- $policy := .Values.networkPolicy -}}
{{- $name := include "kvorum-store.fullname" . -}}
{{- $limitEgress := eq (toString $policy.allowExternalEgress) "false" -}}
{{- $enabled := $policy.enabled -}}
{{- if eq (toString $enabled) "auto" -}}
  {{- $live := include "kvorum-store.lookup" (list . "networking.k8s.io/v1" "NetworkPolicy" $name) | fromJson -}}
  {{- $own := eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $live) .Release.Name -}}
  {{- $enabled = or $own (not $policy.allowExternal) $limitEgress $policy.extraIngress -}}
{{- end -}}
{{- if $enabled -}}
{{- $members := dict "matchLabels" (include "kvorum-store.podSelector" . | fromYaml) | toJson -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "kvorum-store.metadata" (dict "root" . "name" $name) | nindent 2 }}
spec:
  podSelector: {{ $members }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: {{ .Values.containerPorts.peer }}}, {port: {{ .Values.containerPorts.client }}}]
      from:
        - podSelector: {{ $members }}
    - ports: [{port: {{ .Values.containerPorts.client }}}]
      {{- if not $policy.allowExternal }}
      from:
        - podSelector: {matchLabels: {{ dict (print $name "-client") "true" | toJson }}}
        {{- with $policy.ingressNSMatchLabels }}
        - namespaceSelector: {matchLabels: {{ toJson . }}}
          {{- with $policy.ingressNSPodMatchLabels }}
          podSelector: {matchLabels: {{ toJson . }}}
          {{- end }}
        {{- end }}
      {{- end }}
    {{- if .Values.metrics.enabled }}
    - ports: [{port: {{ include "kvorum-store.metricsPort" . }}}]
    {{- end }}
    {{- with $policy.extraIngress }}
    {{- include "kvorum-store.render" (list $ .) | nindent 4 }}
    {{- end }}
  egress:
    {{- if $limitEgress }}
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    - to:
        - podSelector: {{ $members }}
    {{- with $policy.extraEgress }}
    {{- include "kvorum-store.render" (list $ .) | nindent 4 }}
    {{- end }}
    {{- else }}
    - {}
    {{- end }}
{{- if include "kvorum-store.awaitsFounding" . }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "kvorum-store.foundingHook" (list . 1000) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "kvorum-store.waitingLabels" . | nindent 6 }}
  policyTypes: [Egress]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
{{- end }}
{{- end }}
