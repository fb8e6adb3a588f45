{{- $name := include "quorate.name" . }}
{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "quorate.metadata" (list . "") }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "quorate.selector" . | nindent 6 }}
      app.kubernetes.io/component: headless
  endpoints:
    - port: http
      interval: {{ .Values.serviceMonitor.interval }}
      {{- if .Values.tls.enabled }}
      scheme: https
      tlsConfig:
        serverName: {{ $name }}-0
        ca: { secret: { name: {{ include "quorate.tlsSecret" . | quote }}, key: ca.crt } }
      {{- end }}
{{- end }}
{{- if .Values.prometheusRule.enabled }}
{{- /* Releases usually share their masterName, so each rule is limited to the series of this one. */}}
{{- $own := printf "namespace=%q,job=\"%s-headless\"" .Release.Namespace $name }}
{{- $rules := .Files.Get "files/quorate.rules.yml" | fromYaml }}
{{- range (first $rules.groups).rules }}
  {{- $limited := regexReplaceAll "quorate_\\w+" .expr (printf "${0}{%s}" $own) | replace "}{" "," }}
  {{- $_ := set . "expr" (replace "job=\"quorate\"" $own $limited) }}
  {{- $_ := merge .labels (dict "namespace" $.Release.Namespace "release" $.Release.Name) }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "quorate.metadata" (list . "") }}
    {{- with .Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- toYaml $rules | nindent 2 }}
{{- end }}
