{{- if .Values.preflight.enabled }}
# Only the server knows all its directives. If it rejects one, or an image cannot be pulled, no pod is replaced.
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
          timeout 1 {{ .Values.flavor }}-server /data/server.conf --dir /data --bind 127.0.0.1
          case $? in 0 | 124) exit 0 ;; esac
          echo 'server.config: the server does not start with it; correct the directive above, or flavor and server.image'
          exit 1
      resources: {{ toJson .Values.monitor.resources }}
      volumeMounts: {{ dict "name" "data" "mountPath" "/data" | append .Values.server.extraVolumeMounts | toJson }}
    - name: monitor
      image: {{ .Values.monitor.image | quote }}
      imagePullPolicy: {{ .Values.imagePullPolicy }}
      {{- include "quorate.restricted" . | nindent 6 }}
      command: [quorated, --version]
      resources: {{ toJson .Values.monitor.resources }}
  volumes:
    - { name: data, emptyDir: {} }
    {{- range $volume := .Values.extraVolumes }}
    {{- if contains (printf "\"name\":%q" .name) (toJson $.Values.server.extraVolumeMounts) }}
    - {{ toJson $volume }}
    {{- end }}
    {{- end }}
{{- end }}
