{{/* The rules that values.schema.json cannot state, or not with a hint. */}}
{{- define "quorate.checks" }}
{{- $name := include "quorate.name" . }}
{{- if not .Values.monitor.image }}
  {{- fail "monitor.image: is required; build docker/Dockerfile, push the image, and give its name and tag" }}
{{- end }}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" $name) }}
  {{- fail (printf "fullnameOverride: %s cannot name the Services; use at most 52 lowercase letters, digits and hyphens, beginning with a letter" $name) }}
{{- end }}
{{- if and .Values.auth.password .Values.auth.existingSecret }}
  {{- fail "auth.password: is set together with auth.existingSecret; remove one of them" }}
{{- end }}
{{- if and .Values.monitor.watchdog (not (and .Values.podSecurityContext.runAsUser .Values.podSecurityContext.runAsGroup)) }}
  {{- fail "monitor.watchdog: needs to know the server's user; set podSecurityContext.runAsUser and runAsGroup" }}
{{- end }}
{{- if gt (int .Values.monitor.settings.min_healthy_replicas) (sub .Values.replicas 2) }}
  {{- fail "monitor.settings.min_healthy_replicas: every restart would stop writes; use at most replicas minus 2" }}
{{- end }}
{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) (eq .Values.monitor.announce "addresses") }}
  {{- fail "monitor.announce: the generated certificate lists no pod addresses; use names" }}
{{- end }}
{{- range $index, $receiver := .Values.monitor.notifications }}
  {{- range get (dict "program" "command" "mail" "url from to") .type | default "url" | splitList " " }}
    {{- if not (get $receiver .) }}
      {{- fail (printf "monitor.notifications[%d].%s: is required for the type %s; see docs/guides/notifications.md" $index . $receiver.type) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- range $key := keys .Values.podLabels }}
  {{- if hasKey (include "quorate.selector" $ | fromYaml) $key }}
    {{- fail (printf "podLabels.%s: selects the pods of this release; use another label" $key) }}
  {{- end }}
{{- end }}

{{- $settings := .Values.monitor.settings }}
{{- include "quorate.checkDurations" (list "monitor.settings" $settings (dict
  "down_after" "100ms to 10m"
  "lease" "500ms to 10m"
  "reboot_after" (print ($settings.down_after | default "5s") " to 24h")
  "replica_timeout" "1s to 10m"
  "switchover_timeout" "100ms to 60s"
  "action_timeout" "100ms to 60s"
  "confirm_delay" "0ms to 24h")) }}
{{- include "quorate.checkDurations" (list "monitor.settings.backup" ($settings.backup | default dict) (dict
  "interval" "5m to 365d"
  "verify_interval" "5m to 3650d"
  "max_age" "5m to 3650d"
  "timeout" "1s to 7d")) }}
{{- if hasSuffix "ms" (toString $settings.replica_timeout) }}
  {{- fail "monitor.settings.replica_timeout: Redis counts whole seconds; use the unit s" }}
{{- end }}

{{- $hints := dict
  "requirepass" "use auth.password"
  "aclfile" "list the users in server.config.user"
  "tls-(port|replication|cert-file|key-file|ca-cert-file|auth-clients)" "use tls.enabled"
  "min-(replicas|slaves)-.*" "use monitor.settings.min_healthy_replicas and replica_timeout"
  "rename-command" "restrict a user in server.config.user instead"
  "(replica|slave)(of|-announce-.*|-read-only)|(master|primary)(auth|user)|repl-(diskless-sync(-delay)?|backlog-ttl)" "remove it"
  "port|bind|dir|dbfilename|append(file|dir)name|daemonize|protected-mode|cluster-enabled" "remove it" }}
{{- range $key, $value := .Values.server.config }}
  {{- if regexMatch "^[0-9.]+[KMGT]iB?$|^[0-9]*\\.[0-9]+(?i:[kmg]b?)$" (toString $value) }}
    {{- fail (printf "server.config.%s: Redis cannot read the size %s; write a whole number with kb, mb or gb" $key $value) }}
  {{- end }}
  {{- if and (eq $key "user") (regexMatch "\"(default|quorate)[ \"]" (toJson $value)) }}
    {{- fail "server.config.user: the chart defines the users default and quorate; choose another name" }}
  {{- end }}
  {{- range $pattern, $hint := $hints }}
    {{- if regexMatch (printf "^(%s)$" $pattern) $key }}
      {{- fail (printf "server.config.%s: is managed by the chart; %s" $key $hint) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /* A parent chart may create the Secret. Without a cluster, as in helm template, nothing is found at all. */}}
{{- if and .Values.preflight.enabled .Chart.IsRoot (lookup "v1" "ServiceAccount" .Release.Namespace "default") }}
  {{- range $part, $keys := dict "auth" (list .Values.auth.existingSecretKey) "monitor" (list "secret") "tls" (list "tls.crt" "tls.key" "ca.crt") }}
    {{- $values := get $.Values $part }}
    {{- range $keys }}
      {{- if and $values.existingSecret (dig "enabled" true $values) (lookup "v1" "Secret" $.Release.Namespace $values.existingSecret | dig "data" . "" | not) }}
        {{- fail (printf "%s.existingSecret: the namespace %s has no Secret %s with the key %s; create it first, or correct the name" $part $.Release.Namespace $values.existingSecret .) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}

{{- if .Release.IsUpgrade }}
  {{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
    {{- if and (eq (dig "annotations" "quorate/origin" "" .metadata) (include "quorate.origin" $)) (ne .metadata.name $name) }}
      {{- fail (printf "fullnameOverride: pods with other names would start without the data; keep %s, or install a new release" .metadata.name) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- $masterName := dig "annotations" "quorate/master-name" $.Values.masterName .metadata }}
  {{- if ne $masterName $.Values.masterName }}
    {{- fail (printf "masterName: cannot be changed; keep %s, or install a new release" $masterName) }}
  {{- end }}
  {{- $persistence := toJson $.Values.persistence }}
  {{- if ne $persistence (dig "annotations" "quorate/persistence" $persistence .metadata) }}
    {{- fail (printf "persistence: is fixed in a StatefulSet; resize each volume claim, and upgrade again after: kubectl delete statefulset %s --namespace %s --cascade=orphan" $name $.Release.Namespace) }}
  {{- end }}
  {{- $tls := toString $.Values.tls.enabled }}
  {{- if and .status.replicas (ne $tls (dig "annotations" "quorate/tls" $tls .metadata)) }}
    {{- fail "tls.enabled: old and new pods could not reach each other; uninstall the release, which keeps its volumes, and install it again" }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Takes the path of a mapping, the mapping, and the range of each duration in it. */}}
{{- define "quorate.checkDurations" }}
{{- $values := index . 1 }}
{{- range $key, $range := last . }}
  {{- if hasKey $values $key }}
    {{- $value := get $values $key | toString }}
    {{- $ms := include "quorate.ms" $value | int64 }}
    {{- $min := splitList " " $range | first | include "quorate.ms" | int64 }}
    {{- $max := splitList " " $range | last | include "quorate.ms" | int64 }}
    {{- if or (not (regexMatch "^[0-9]{1,9}(ms|s|m|h|d)$" $value)) (lt $ms $min) (gt $ms $max) }}
      {{- fail (printf "%s.%s: %s is not valid; write a whole number with a unit, from %s" (first $) $key $value $range) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "quorate.ms" -}}
{{ regexFind "[a-z]+$" . | get (dict "ms" 1 "s" 1000 "m" 60000 "h" 3600000 "d" 86400000) | mul (regexFind "^[0-9]+" . | atoi) }}
{{- end }}
