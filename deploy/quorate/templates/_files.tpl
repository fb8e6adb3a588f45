{{/* The files that prepare.sh completes. They do not depend on the number of replicas, so scaling restarts no pod. */}}

{{- define "quorate.monitorFile" }}
{{- $name := include "quorate.name" . }}
{{- $founders := slice (include "quorate.pods" . | fromJsonArray) 0 3 | toJson }}
{{- $monitor := .Values.monitor }}
monitor:
  address: '@POD_NAME@'
  peers: {{ $founders }}
  data_dir: /data/quorate
  secret_file: /etc/quorate/secret
  read_only_users: [default]
  {{- $host := print $name "-sentinel." .Release.Namespace }}
  http_names: [{{ $host }}, {{ $host }}.svc, {{ $host }}.svc.{{ .Values.clusterDomain }}]
  log_level: {{ $monitor.logLevel }}
  {{- if .Values.tls.enabled }}
  tls: { cert_file: /tls/tls.crt, key_file: /tls/tls.key, ca_file: /tls/ca.crt }
  {{- end }}
  kubernetes:
    namespace: {{ .Release.Namespace | quote }}
    stateful_set: {{ $name | quote }}
    domain: {{ include "quorate.domain" . }}
    master_service: {{ $name }}-master
    pod_address: '@POD_IP@'
    api_server: '@API_SERVER@'
    announce: {{ $monitor.announce | default (.Values.tls.enabled | ternary "names" "addresses") }}
    stop_file: /run/quorate/stopping
{{- with $monitor.notifications }}
notifications: {{ toJson . }}
{{- end }}
groups:
  - name: {{ .Values.masterName | quote }}
    servers: {{ $founders }}
    auth: { user: quorate, password_file: /etc/quorate/server-password }
    {{- if .Values.tls.enabled }}
    tls: { ca_file: /tls/ca.crt }
    {{- end }}
    scratch_server: [/run/quorate/scratch/loader, --library-path, /run/quorate/scratch, /run/quorate/scratch/{{ .Values.flavor }}-server]
    {{- range $key, $value := $monitor.settings }}
    {{ $key }}: {{ toJson $value }}
    {{- end }}
{{- end }}

{{- define "quorate.directives" }}
{{- range $key, $value := .Values.server.config }}
{{- range kindIs "slice" $value | ternary $value (list $value) }}
{{ $key }} {{ if kindIs "bool" . }}{{ ternary "yes" "no" . }}{{ else if and (kindIs "string" .) . }}{{ . }}{{ else }}{{ toJson . }}{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "quorate.serverFile" }}
{{- include "quorate.directives" . }}
dir /data
protected-mode no
masteruser quorate
{{- if .Values.tls.enabled }}
port 0
tls-port 6379
tls-replication yes
tls-auth-clients no
tls-cert-file /tls/tls.crt
tls-key-file /tls/tls.key
tls-ca-cert-file /tls/ca.crt
{{- end }}
# The server starts fenced, and lets no replica copy it until the monitors have accepted its data.
min-replicas-to-write 1000000
min-replicas-max-lag 10
repl-diskless-sync yes
repl-diskless-sync-delay 2147483647
repl-backlog-ttl 0
{{- end }}
