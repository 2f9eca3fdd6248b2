{{/* Helm's lookup, as JSON. It finds nothing without a cluster, so charts/check.sh replaces this file. */}}
{{- define "kvorum.lookup" -}}
{{- lookup (index . 0) (index . 1) (index . 2) (index . 3) | toJson -}}
{{- end }}
