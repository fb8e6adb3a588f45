# The guide explains these values: docs/guides/kubernetes.md

# redis or valkey
flavor: redis
# The number of pods, from 3 to 7. Each has a server and a monitor. Three tolerate the loss of one, and five of two.
replicas: 3
# The name that Sentinel clients ask for. It cannot be changed later.
masterName: mymaster
# The prefix of all object names. It cannot be changed later.
# Default: the name of the release, in a subchart followed by that of the chart.
fullnameOverride: ''
clusterDomain: cluster.local

auth:
  # Whether clients need a password.
  enabled: true
  # Default: generated once, and kept in the release's Secret.
  password: ''
  # A Secret of your own with the password, and its key.
  existingSecret: ''
  existingSecretKey: password

tls:
  # TLS on all ports. It cannot be changed while pods run.
  enabled: false
  # A Secret with tls.crt, tls.key and ca.crt. Default: generated once, and valid for ten years.
  existingSecret: ''

server:
  # Default: the official image, redis:7.2 or valkey/valkey:8.1
  image: ''
  # Directives of redis.conf. A list repeats its directive.
  config:
    appendonly: 'yes'
  # Set a memory limit well above config.maxmemory: snapshots and replication need room too.
  resources:
    requests: { cpu: 100m, memory: 128Mi }
  # For extraVolumes, such as one with modules.
  extraVolumeMounts: []

monitor:
  # Required: where you have pushed the image of docker/Dockerfile.
  image: ''
  # The settings of the group, as in docs/reference/configuration.md
  settings:
    down_after: 5s
  # Event receivers, as in docs/guides/notifications.md
  notifications: []
  # What Sentinel clients are given: addresses or names. Default: names with TLS, otherwise addresses.
  announce: ''
  # Makes the packet filter the watchdog, in place of the guard. The namespace must allow privileged pods.
  watchdog: false
  # A Secret of your own whose key `secret` has at least 16 random characters. Default: generated once.
  existingSecret: ''
  logLevel: info
  # Set no CPU limit: a throttled monitor loses its lease. Verifying a backup needs as much memory as the data.
  resources:
    requests: { cpu: 20m, memory: 96Mi }
  # For extraVolumes, such as a directory for backups or the password of a receiver.
  extraVolumeMounts: []

# The container that stops the writes of a master whose monitor is dead or hung. It has the monitor's image.
guard:
  # Set no CPU limit: a throttled guard may be late.
  resources:
    requests: { cpu: 10m, memory: 32Mi }

# Every pod needs a volume, because a monitor must not forget its votes.
persistence:
  size: 8Gi
  # Default: that of the cluster.
  storageClass: ''

# required: one pod for each node. preferred: pods may share a node, and then fail together.
antiAffinity: required
nodeAffinity: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ''
podAnnotations: {}
podLabels: {}
imagePullPolicy: IfNotPresent
imagePullSecrets: []
extraVolumes: []
# All containers share one user, so that the monitor can kill a hung server.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
# Half of this is for moving the master, and the rest for the server to save its data.
terminationGracePeriodSeconds: 60

podDisruptionBudget:
  enabled: true

preflight:
  # Looks for your Secrets, and tries the settings and both images in a pod, before anything is changed.
  # Turn it off if a service mesh keeps that pod from ending, or if it needs a volume or Secret of the same release.
  enabled: true

rbac:
  # Without the Role, failover and the Sentinel port work, but the master's Service and scaling do not.
  create: true

networkPolicy:
  enabled: false
  # Who may connect to the servers and the Sentinel port: a list of NetworkPolicy peers.
  clients: [{ podSelector: {} }]
  # Who may connect to the HTTP port, such as Prometheus.
  observers: []

# Both require the Prometheus Operator. Add the labels by which your Prometheus selects them.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}
prometheusRule:
  enabled: false
  labels: {}
