{{- include "kvorum.defaults" . -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "kvorum.name" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      {{- include "kvorum.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "kvorum.labelsWith" (list . .Values.podLabels) | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "kvorum.serviceAccount" . | quote }}
      enableServiceLinks: false
      securityContext:
        {{- include "kvorum.podSecurity" . | nindent 8 }}
        {{- if and .Values.injection.enabled (lt (int .Values.injection.port) 1024) }}
        # The operator has no capabilities, and some container runtimes reserve the ports below 1024.
        sysctls:
        - name: net.ipv4.ip_unprivileged_port_start
          value: {{ .Values.injection.port | quote }}
        {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      containers:
      - name: operator
        image: {{ include "kvorum.image" . | quote }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: KVORUM_NAMESPACES
          value: {{ join "," .Values.watchNamespaces | quote }}
        - name: KVORUM_IMAGE_REPOSITORY
          value: {{ .Values.store.repository | quote }}
        {{- with .Values.store.digests }}
        - name: KVORUM_IMAGE_DIGESTS
          value: "{{ range $version, $digest := . }}{{ $version }}@{{ $digest }},{{ end }}"
        {{- end }}
        {{- with .Values.store.pullSecrets }}
        - name: KVORUM_IMAGE_PULL_SECRETS
          value: {{ join "," . | quote }}
        {{- end }}
        {{- with (.Values.agent).repository }}
        - name: KVORUM_AGENT_REPOSITORY
          value: {{ . | quote }}
        {{- end }}
        {{- with (.Values.agent).digests }}
        - name: KVORUM_AGENT_DIGESTS
          value: "{{ range $version, $digest := . }}{{ $version }}@{{ $digest }},{{ end }}"
        {{- end }}
        - name: KVORUM_IMAGE_ARCHITECTURE
          value: {{ include "kvorum.architecture" . | quote }}
        {{- if ne (include "kvorum.assignedUsers" .) "false" }}
        - name: KVORUM_ASSIGNED_USERS
          value: {{ include "kvorum.assignedUsers" . | quote }}
        {{- end }}
        - name: KVORUM_UPDATE_KINDS
          value: {{ include "kvorum.updatesCrds" . | quote }}
        - name: KVORUM_PUBLIC_LEASE
          value: {{ .Values.publicLease | quote }}
        - name: KVORUM_CLUSTER_DOMAIN
          value: {{ .Values.clusterDomain | quote }}
        {{- if eq ((.Values.restores).allowedSources | default "Any") "Own" }}
        - name: KVORUM_RESTORE_SOURCES
          value: Own
        {{- end }}
        {{- if .Values.injection.enabled }}
        - name: KVORUM_WEBHOOK_SERVICE
          value: {{ include "kvorum.name" . | quote }}
        - name: KVORUM_WEBHOOK_PORT
          value: {{ .Values.injection.port | quote }}
        - name: KVORUM_WEBHOOK_FAILURE_POLICY
          value: {{ .Values.injection.failurePolicy | quote }}
        - name: KVORUM_REPAIR_AGENTS
          value: {{ .Values.injection.repair | quote }}
        {{- with (.Values.injection.dns).nameservers }}
        - name: KVORUM_DNS_NAMESERVERS
          value: {{ join "," . | quote }}
        {{- end }}
        {{- with (.Values.injection.dns).searches }}
        - name: KVORUM_DNS_SEARCHES
          value: {{ join "," . | quote }}
        {{- end }}
        {{- end }}
        {{- if .Values.console.enabled }}
        - name: KVORUM_CONSOLE_PORT
          value: {{ .Values.console.port | quote }}
        - name: KVORUM_CONSOLE_ACTIONS
          value: {{ .Values.console.actions | quote }}
        {{- if .Values.console.tlsSecret }}
        - name: KVORUM_CONSOLE_CERTIFICATE
          value: /etc/kvorum/console
        {{- end }}
        {{- end }}
        # The few temporary files need no emptyDir, for which kubectl drain would demand a flag.
        - name: _JAVA_OPTIONS
          value: {{ printf "-Djava.io.tmpdir=/dev/shm %s" (.Values.jvmOptions | default "") | trim | quote }}
        {{- with .Values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        ports:
        - name: http
          containerPort: 8080
        {{- if .Values.injection.enabled }}
        - name: webhook
          containerPort: {{ .Values.injection.port }}
        {{- end }}
        {{- if .Values.console.enabled }}
        - name: console
          containerPort: {{ .Values.console.port }}
        {{- end }}
        startupProbe:
          httpGet:
            path: /q/health/ready
            port: http
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 600
        livenessProbe:
          httpGet:
            path: /q/health/live
            port: http
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        readinessProbe:
          httpGet:
            path: /q/health/ready
            port: http
          periodSeconds: 5
          timeoutSeconds: 5
        {{- if .Values.injection.enabled }}
        # The webhook keeps responding until the API servers know that this pod has left the Service.
        lifecycle:
          preStop:
            sleep:
              seconds: 5
        {{- end }}
        resources:
          {{- toYaml .Values.resources | nindent 10 }}
        securityContext:
          {{- include "kvorum.containerSecurity" . | nindent 10 }}
      {{- if and .Values.console.enabled .Values.console.tlsSecret }}
        volumeMounts:
        - name: console
          mountPath: /etc/kvorum/console
          readOnly: true
      volumes:
      - name: console
        secret:
          secretName: {{ .Values.console.tlsSecret | quote }}
      {{- end }}
      {{- with include "kvorum.nodes" . }}
      nodeSelector:
        {{- . | nindent 8 }}
      {{- end }}
      tolerations:
        {{- with .Values.tolerations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- /* By default Kubernetes leaves a pod on a dead node for five minutes, in which no cluster would be healed. */}}
        {{- range $taint := list "node.kubernetes.io/not-ready" "node.kubernetes.io/unreachable" }}
        {{- $given := false }}
        {{- range $.Values.tolerations }}{{ $given = or $given (eq (.key | default "") $taint) }}{{ end }}
        {{- if not $given }}
        - {key: {{ $taint }}, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
        {{- end }}
        {{- end }}
      {{- $spread := .Values.topologySpreadConstraints | default list }}
      {{- $byHost := false }}
      {{- range $spread }}{{ $byHost = or $byHost (eq .topologyKey "kubernetes.io/hostname") }}{{ end }}
      {{- if and (gt (int .Values.replicas) 1) (not $byHost) }}
      {{- /* Cordoned and tainted nodes do not count, so a single node takes all replicas. Nor do the pods that an update replaces. */}}
      {{- $spread = append $spread (dict "topologyKey" "kubernetes.io/hostname" "maxSkew" 1 "whenUnsatisfiable" "DoNotSchedule" "nodeTaintsPolicy" "Honor" "matchLabelKeys" (list "pod-template-hash")) }}
      {{- end }}
      {{- with $spread }}
      topologySpreadConstraints:
        {{- $operators := dict "labelSelector" (dict "matchLabels" (include "kvorum.selector" $ | fromYaml)) }}
        {{- range . }}
        {{- toYaml (list (hasKey . "labelSelector" | ternary . (merge (deepCopy .) $operators))) | nindent 8 }}
        {{- end }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
