{{- /* Generated values are read back from the cluster, so that an upgrade keeps them. */}}
{{- $name := include "quorate.name" . }}
{{- $hasPassword := and .Values.auth.enabled (not .Values.auth.existingSecret) }}
{{- if or $hasPassword (not .Values.monitor.existingSecret) }}
{{- $kept := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
apiVersion: v1
kind: Secret
{{ include "quorate.metadata" (list . "") }}
data:
  {{- if $hasPassword }}
  password: {{ .Values.auth.password | b64enc | default $kept.password | default (randAlphaNum 32 | b64enc) | quote }}
  {{- end }}
  {{- if not .Values.monitor.existingSecret }}
  secret: {{ $kept.secret | default (randAlphaNum 48 | b64enc) | quote }}
  {{- end }}
{{- end }}
{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}
---
apiVersion: v1
kind: Secret
{{ include "quorate.metadata" (list . "-tls") }}
type: kubernetes.io/tls
data:
  {{- with (lookup "v1" "Secret" .Release.Namespace (print $name "-tls")).data }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  {{- $names := concat (include "quorate.pods" . | fromJsonArray) (list "localhost" (print "*." (include "quorate.domain" .))) }}
  {{- range list "-master" "-read" "-sentinel" }}
  {{- $host := print $name . "." $.Release.Namespace }}
  {{- $names = concat $names (list (print $name .) $host (print $host ".svc") (print $host ".svc." $.Values.clusterDomain)) }}
  {{- end }}
  {{- $authority := genCA (print $name "-ca") 3650 }}
  {{- $certificate := genSignedCert $name (list "127.0.0.1") $names 3650 $authority }}
  ca.crt: {{ b64enc $authority.Cert }}
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ b64enc $certificate.Key }}
  {{- end }}
{{- end }}
