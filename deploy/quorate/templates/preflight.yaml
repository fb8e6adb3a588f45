{{- if .Values.preflight.enabled }}
{{- $mounts := empty .Values.monitor.notifications | ternary list .Values.monitor.extraVolumeMounts }}
# Only the programs know all their settings. If they reject one, or an image cannot be pulled, no pod is replaced.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "quorate.name" . }}-preflight
  namespace: {{ .Release.Namespace | quote }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  {{- include "quorate.hookPod" . | nindent 2 }}
  containers:
    - name: server
      {{- include "quorate.serverContainer" . | nindent 6 }}
      env:
        - { name: DIRECTIVES, value: {{ include "quorate.directives" . | trim | replace "$" "$$" | toJson }} }
      command:
        - sh
        - -c
        - |
          printenv DIRECTIVES > /data/server.conf
          timeout 1 {{ .Values.flavor }}-server /data/server.conf --dir /data --bind 127.0.0.1 > /data/log 2>&1
          case $? in 0 | 124) exit 0 ;; esac
          cat /data/log
          echo 'server.config: the server does not start with it; correct the directive above, or flavor and server.image'
          exit 1
      resources: {{ toJson .Values.monitor.resources }}
      volumeMounts: {{ dict "name" "data" "mountPath" "/data" | append .Values.server.extraVolumeMounts | toJson }}
    - name: monitor
      image: {{ .Values.monitor.image | quote }}
      imagePullPolicy: {{ .Values.imagePullPolicy }}
      {{- include "quorate.restricted" . | nindent 6 }}
      env:
        - { name: SETTINGS, value: {{ include "quorate.monitorFile" . | trim | replace "$" "$$" | toJson }} }
      # The generated secrets and certificates may not exist yet.
      command:
        - sh
        - -ec
        - |
          cd /etc/quorate
          umask 077
          for file in secret server-password; do cat /proc/sys/kernel/random/uuid > $file; done
          printenv SETTINGS | sed '/^ *tls:/d; s/@POD_NAME@/{{ include "quorate.name" . }}-0/; s/@POD_IP@/192.0.2.1/; s/@API_SERVER@/192.0.2.2:443/' > quorate.yaml
          ts check config --offline quorate.yaml && exit
          echo 'monitor: it does not start with these values; correct the key above, in monitor.settings or monitor.notifications'
          exit 1
      resources: {{ toJson .Values.monitor.resources }}
      volumeMounts: {{ dict "name" "data" "mountPath" "/etc/quorate" | append $mounts | toJson }}
  volumes:
    - { name: data, emptyDir: {} }
    {{- range $volume := .Values.extraVolumes }}
    {{- if contains (printf "\"name\":%q" .name) (concat $.Values.server.extraVolumeMounts $mounts | toJson) }}
    - {{ toJson $volume }}
    {{- end }}
    {{- end }}
{{- end }}
