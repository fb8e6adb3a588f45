{{- define "quorate.name" -}}
{{ .Values.fullnameOverride | default (.Chart.IsRoot | ternary .Release.Name (print .Release.Name "-" (lower .Chart.Name))) }}
{{- end }}

{{/* Identifies this use of the chart, whatever its objects are named. */}}
{{- define "quorate.origin" -}}
{{ .Release.Name }}/{{ dir .Template.BasePath }}
{{- end }}

{{/* A pod's full DNS name is its own name and this. */}}
{{- define "quorate.domain" -}}
{{ include "quorate.name" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The names of all pods that the schema allows, as JSON. Scaling then changes neither rights nor certificates. */}}
{{- define "quorate.pods" -}}
[{{ range until 7 }}{{ if . }}, {{ end }}"{{ include "quorate.name" $ }}-{{ . }}"{{ end }}]
{{- end }}

{{- define "quorate.selector" -}}
app.kubernetes.io/name: quorate
app.kubernetes.io/instance: {{ include "quorate.name" . | quote }}
{{- end }}

{{/* Takes the root context and the suffix of the name. It ends with the labels, so that more can follow. */}}
{{- define "quorate.metadata" -}}
{{- $root := first . -}}
metadata:
  name: "{{ include "quorate.name" $root }}{{ last . }}"
  namespace: {{ $root.Release.Namespace | quote }}
  labels:
    {{- include "quorate.selector" $root | nindent 4 }}
    app.kubernetes.io/version: {{ $root.Chart.AppVersion | quote }}
    app.kubernetes.io/managed-by: {{ $root.Release.Service }}
{{- end }}

{{/* Takes the same, and gives the data of that Secret as JSON. It is empty unless this chart has created the Secret. */}}
{{- define "quorate.keptSecret" -}}
{{- $secret := print (include "quorate.name" (first .)) (last .) | lookup "v1" "Secret" (first .).Release.Namespace }}
{{- dig "metadata" "labels" "app.kubernetes.io/name" "" $secret | eq "quorate" | ternary $secret.data dict | default dict | toJson }}
{{- end }}

{{- define "quorate.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (print (include "quorate.name" .) "-tls") }}
{{- end }}

{{/* The secretKeyRef of the clients' password. */}}
{{- define "quorate.password" -}}
{{- $auth := .Values.auth }}
{{- $own := dict "name" (include "quorate.name" .) "key" "password" }}
{{- empty $auth.existingSecret | ternary $own (dict "name" $auth.existingSecret "key" $auth.existingSecretKey) | toJson }}
{{- end }}
