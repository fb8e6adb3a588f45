{{- include "quorate.checks" . }}
{{- $name := include "quorate.name" . }}
{{- $selector := include "quorate.selector" . | fromYaml }}
{{- /* A required rule also repels new pods that lack it, so it must select only those that have it. */}}
{{- $labels := merge (dict "quorate/anti-affinity" .Values.antiAffinity) $selector }}
{{- $scheme := .Values.tls.enabled | ternary "HTTPS" "HTTP" -}}
apiVersion: apps/v1
kind: StatefulSet
{{ include "quorate.metadata" (list . "") }}
  annotations:
    quorate/master-name: {{ .Values.masterName | quote }}
    quorate/origin: {{ include "quorate.origin" . | quote }}
    quorate/persistence: {{ toJson .Values.persistence | quote }}
    quorate/tls: {{ .Values.tls.enabled | quote }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-headless
  # No pod becomes ready without a majority. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ toJson $selector }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ .Values.persistence.size | quote }} } }
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
  template:
    metadata:
      labels: {{ merge dict $labels .Values.podLabels | toJson }}
      annotations:
        kubectl.kubernetes.io/default-container: monitor
        {{- /* The Secret keeps a password that is removed from the values, so its rollout must go on. */}}
        {{- $kept := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "template" "metadata" "annotations" "checksum/password" "" }}
        {{- with empty .Values.auth.password | ternary $kept (print (include "quorate.domain" .) .Values.auth.password | sha256sum) }}
        checksum/password: {{ quote . }}
        {{- end }}
        # Unlike a ConfigMap, these belong to one revision: a pod keeps them through a reboot, and a rollback restores them.
        quorate/prepare.sh: |
          {{- .Files.Get "files/prepare.sh" | trim | nindent 10 }}
        quorate/quorate.yaml: |
          {{- include "quorate.monitorFile" . | trim | nindent 10 }}
        quorate/server.conf: |
          {{- include "quorate.serverFile" . | trim | nindent 10 }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ $name | quote }}
      enableServiceLinks: false
      # Lets the monitor kill a hung server, and the guard suspend one.
      shareProcessNamespace: true
      securityContext: {{ toJson .Values.podSecurityContext }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      # Lets ts reach the other pods by their names.
      dnsConfig:
        searches: [{{ include "quorate.domain" . }}]
      {{- range $key, $value := pick .Values "nodeSelector" "tolerations" "topologySpreadConstraints" "priorityClassName" "imagePullSecrets" }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      affinity:
        {{- with .Values.nodeAffinity }}
        nodeAffinity: {{ toJson . }}
        {{- end }}
        podAntiAffinity:
          {{- $others := dict "matchLabels" $selector | toJson }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - { weight: 50, podAffinityTerm: { topologyKey: topology.kubernetes.io/zone, labelSelector: {{ $others }} } }
          {{- if eq .Values.antiAffinity "preferred" }}
            - { weight: 100, podAffinityTerm: { topologyKey: kubernetes.io/hostname, labelSelector: {{ $others }} } }
          {{- else }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: {{ toJson $labels }} } }
          {{- end }}
      initContainers:
        - name: prepare
          {{- include "quorate.serverContainer" . | nindent 10 }}
          command: [sh, /chart/prepare.sh, {{ .Values.flavor }}-server]
          env:
            - { name: RELEASE, value: {{ $name }}.{{ .Release.Namespace }} }
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: SECRET, valueFrom: { secretKeyRef: { name: {{ .Values.monitor.existingSecret | default $name | quote }}, key: secret } } }
            {{- if .Values.auth.enabled }}
            - { name: PASSWORD, valueFrom: { secretKeyRef: {{ include "quorate.password" . }} } }
            {{- end }}
          resources: {{ toJson .Values.server.resources }}
          volumeMounts:
            - { name: chart, mountPath: /chart }
            - { name: config, mountPath: /etc/quorate }
            - { name: data, mountPath: /data }
            - { name: run, mountPath: /run/quorate }
        # A sidecar starts before the server, and stops after it. This one stops the writes of a master whose monitor is
        # dead or hung, so it must not share the monitor's container.
        - name: guard
          restartPolicy: Always
          image: {{ .Values.monitor.image | quote }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          terminationMessagePolicy: FallbackToLogsOnError
          {{- include "quorate.restricted" . | nindent 10 }}
          command: [quorate-fence, /run/quorate/fence.sock]
          resources: {{ toJson .Values.guard.resources }}
          volumeMounts:
            - { name: run, mountPath: /run/quorate }
        - name: monitor
          restartPolicy: Always
          image: {{ .Values.monitor.image | quote }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          terminationMessagePolicy: FallbackToLogsOnError
          {{- if .Values.monitor.watchdog }}
          # Kubernetes gives capabilities only to root, so setpriv passes NET_ADMIN on to the server's user.
          securityContext:
            runAsNonRoot: false
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL], add: [NET_ADMIN, SETUID] }
          command: [setpriv, --reuid={{ int .Values.podSecurityContext.runAsUser }}, --inh-caps=+net_admin, --ambient-caps=+net_admin, sh, -ec]
          {{- else }}
          {{- include "quorate.restricted" . | nindent 10 }}
          command: [sh, -ec]
          {{- end }}
          args: ['exec 9>> /data/monitor.lock; flock 9; exec quorated --config /etc/quorate/quorate.yaml']
          env:
            - { name: QUORATE_FENCE_SOCKET, value: /run/quorate/fence.sock }
          # For commands that write a file, such as ts report.
          workingDir: /tmp
          ports:
            - { name: sentinel, containerPort: 26379 }
            - { name: http, containerPort: 8379 }
          # A master that lacks replicas stays ready, or the Services would be empty while they copy it.
          readinessProbe:
            httpGet: { path: /read-only, port: 8379, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 5
          livenessProbe:
            httpGet: { path: /liveness, port: 8379, scheme: {{ $scheme }} }
            initialDelaySeconds: 30
            timeoutSeconds: 5
            terminationGracePeriodSeconds: 5
          resources: {{ toJson .Values.monitor.resources }}
          volumeMounts:
            - { name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount }
            - { name: config, mountPath: /etc/quorate, readOnly: true }
            - { name: data, mountPath: /data }
            - { name: run, mountPath: /run/quorate }
            - { name: tmp, mountPath: /tmp }
            {{- if .Values.tls.enabled }}
            - { name: tls, mountPath: /tls }
            {{- end }}
            {{- range .Values.monitor.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      containers:
        - name: server
          {{- include "quorate.serverContainer" . | nindent 10 }}
          command: [sh, -ec]
          # The options override the file, which the server rewrites. It starts fenced, and withholds full syncs.
          args:
            - >-
              exec 9>> /data/server.lock; flock 9; rm -f /run/quorate/stopping;
              exec {{ .Values.flavor }}-server /data/server.conf
              --min-replicas-to-write 1000000 --min-replicas-max-lag 10
              --repl-diskless-sync yes --repl-diskless-sync-delay 2147483647
          env: {{ include "quorate.cliEnv" . }}
          ports:
            - { name: redis, containerPort: 6379 }
          # Restarts a hung replica. Any reply counts, including LOADING; the monitors deal with a hung master.
          livenessProbe:
            exec:
              command: [sh, -c, 'timeout 10 {{ include "quorate.cli" . }} ping; [ $? -lt 124 ]']
            periodSeconds: 20
            timeoutSeconds: 15
            failureThreshold: 6
          # The monitor removes the file once the group can do without this server.
          lifecycle:
            preStop:
              exec:
                command:
                  - timeout
                  - {{ div .Values.terminationGracePeriodSeconds 2 | quote }}
                  - sh
                  - -c
                  - touch /run/quorate/stopping; while [ -e /run/quorate/stopping ]; do sleep 0.2; done
          resources: {{ toJson .Values.server.resources }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: run, mountPath: /run/quorate }
            {{- if .Values.tls.enabled }}
            - { name: tls, mountPath: /tls }
            {{- end }}
            {{- range .Values.server.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - name: account
          projected:
            sources:
              - serviceAccountToken: { path: token }
              - configMap: { name: kube-root-ca.crt }
        - name: chart
          downwardAPI:
            items:
              {{- range list "prepare.sh" "quorate.yaml" "server.conf" }}
              - { path: {{ . }}, fieldRef: { fieldPath: "metadata.annotations['quorate/{{ . }}']" } }
              {{- end }}
        - { name: config, emptyDir: { medium: Memory } }
        - { name: run, emptyDir: {} }
        - { name: tmp, emptyDir: {} }
        {{- if .Values.tls.enabled }}
        - { name: tls, secret: { secretName: {{ include "quorate.tlsSecret" . | quote }}, defaultMode: 0440 } }
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
