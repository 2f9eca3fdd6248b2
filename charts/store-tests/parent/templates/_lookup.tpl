{{/* Replaces the subchart's template, so that it finds the objects in global.cluster.KIND.NAME. */}}
{{- define "kvorum-store.lookup" -}}
{{- $objects := list -}}
{{- $named := dict -}}
{{- range $name, $object := get ((first .).Values.global.cluster | default dict) (index . 2) | default dict -}}
  {{- if $object -}}
    {{- $object = merge (dict "metadata" (dict "name" $name)) $object -}}
    {{- $objects = append $objects $object -}}
    {{- if eq $name (last $) }}{{ $named = $object }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- empty (last .) | ternary (dict "items" $objects) $named | toJson -}}
{{- end }}
