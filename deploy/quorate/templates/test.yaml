{{- $name := include "quorate.name" . -}}
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test
  namespace: {{ .Release.Namespace | quote }}
  labels:
    quorate/test: {{ .Release.Name | quote }}
  annotations:
    helm.sh/hook: test
spec:
  {{- include "quorate.hookPod" . | nindent 2 }}
  containers:
    - name: test
      {{- include "quorate.serverContainer" . | nindent 6 }}
      env: {{ include "quorate.cliEnv" . }}
      resources: {{ toJson .Values.monitor.resources }}
      command:
        - sh
        - -ec
        - |
          cli() { timeout 5 {{ include "quorate.cli" . }} -h "$@"; }
          expect() {
            wanted=$1
            shift
            # Cluster DNS usually caches a missing or former address of a pod for 30 s.
            deadline=$(($(date +%s) + 45))
            while [ "$(date +%s)" -lt "$deadline" ]; do
              reply=$(cli "$@" 2>&1) || true
              echo "$*: $reply"
              [ "$reply" != "$wanted" ] || return 0
              sleep 1
            done
            return 1
          }
          value=$(date +%s)
          expect OK {{ $name }}-master set quorate:helm-test "$value" ex 300
          expect "$value" {{ $name }}-read get quorate:helm-test
          master=$(cli {{ $name }}-sentinel -p 26379 sentinel get-master-addr-by-name {{ .Values.masterName }} | head -n 1)
          expect 1 "$master" del quorate:helm-test
  {{- if .Values.tls.enabled }}
      volumeMounts:
        - { name: tls, mountPath: /tls }
  volumes:
    - { name: tls, secret: { secretName: {{ include "quorate.tlsSecret" . | quote }}, items: [{ key: ca.crt, path: ca.crt }] } }
  {{- end }}
