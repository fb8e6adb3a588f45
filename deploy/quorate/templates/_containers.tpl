{{- define "quorate.restricted" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* What all containers with the server's image share. */}}
{{- define "quorate.serverContainer" -}}
image: {{ .Values.server.image | default (eq .Values.flavor "redis" | ternary "redis:7.2" "valkey/valkey:8.1") | quote }}
imagePullPolicy: {{ .Values.imagePullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
{{ include "quorate.restricted" . }}
{{- end }}

{{- define "quorate.cli" -}}
{{ .Values.flavor }}-cli{{ if .Values.tls.enabled }} --tls --cacert /tls/ca.crt{{ end }}
{{- end }}

{{/* Both flavors of the command-line client read this variable. */}}
{{- define "quorate.cliEnv" -}}
[{{ if .Values.auth.enabled }}{ name: REDISCLI_AUTH, valueFrom: { secretKeyRef: {{ include "quorate.password" . }} } }{{ end }}]
{{- end }}

{{/* What the specifications of the hooks' pods share. */}}
{{- define "quorate.hookPod" -}}
restartPolicy: Never
automountServiceAccountToken: false
securityContext: {{ toJson .Values.podSecurityContext }}
affinity: { nodeAffinity: {{ toJson .Values.nodeAffinity }} }
{{ pick .Values "nodeSelector" "tolerations" "imagePullSecrets" | toYaml }}
{{- end }}
