{{- include "kvorum.defaults" . -}}
# helm test checks through the operator's Service that the operator is ready.
apiVersion: v1
kind: Pod
metadata:
  name: "{{ include "kvorum.name" . }}-test"
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 | replace "app.kubernetes.io/name: kvorum-operator" "app.kubernetes.io/name: kvorum-operator-test" }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    {{- include "kvorum.podSecurity" . | nindent 4 }}
  {{- with .Values.image.pullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ . | quote }}
    {{- end }}
  {{- end }}
  {{- with include "kvorum.nodes" . }}
  nodeSelector:
    {{- . | nindent 4 }}
  {{- end }}
  {{- with .Values.tolerations }}
  tolerations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  containers:
  - name: check
    image: {{ include "kvorum.image" . | quote }}
    imagePullPolicy: {{ .Values.image.pullPolicy }}
    args: [check, "http://{{ include "kvorum.name" . }}.{{ .Release.Namespace }}.svc:8080/q/health/ready"]
    resources:
      {{- toYaml .Values.resources | nindent 6 }}
    securityContext:
      {{- include "kvorum.containerSecurity" . | nindent 6 }}
    volumeMounts:
    - name: tmp
      mountPath: /tmp
  volumes:
  - name: tmp
    emptyDir:
      sizeLimit: 64Mi
