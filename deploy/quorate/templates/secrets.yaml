{{- /* Generated values are read back, and kept even if they are no longer used: older pods and a rollback need them. */}}
{{- $name := include "quorate.name" . }}
{{- $data := include "quorate.keptSecret" (list . "") | fromJson }}
{{- if and .Values.auth.enabled (not .Values.auth.existingSecret) }}
  {{- $_ := .Values.auth.password | b64enc | default $data.password | default (randAlphaNum 32 | b64enc) | set $data "password" }}
{{- end }}
{{- if not .Values.monitor.existingSecret }}
  {{- $_ := $data.secret | default (randAlphaNum 48 | b64enc) | set $data "secret" }}
{{- end }}
{{- if $data }}
apiVersion: v1
kind: Secret
{{ include "quorate.metadata" (list . "") }}
data: {{ toJson $data }}
{{- end }}
{{- $kept := include "quorate.keptSecret" (list . "-tls") | fromJson }}
{{- if and .Values.tls.enabled (or $kept (not .Values.tls.existingSecret)) }}
---
apiVersion: v1
kind: Secret
{{ include "quorate.metadata" (list . "-tls") }}
type: kubernetes.io/tls
data:
  {{- with $kept }}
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
