# The yardstick: redis-sentinel as a sidecar, with the chart's persistence, replica rule and down_after. Each pod has a
# Service with a fixed address, so that neither DNS nor a stale pod address slows it down. A master that is about to
# stop asks for a failover, and waits for it.
apiVersion: v1
kind: ConfigMap
metadata: { name: rival }
data:
  prepare.sh: |
    [ ! -e /data/sentinel.conf ] || exit 0
    ordinal=$(hostname | cut -d- -f2)
    cat > /data/redis.conf <<END
    dir /data
    appendonly yes
    min-replicas-to-write 1
    repl-diskless-sync-delay 0
    requirepass benchmark
    masterauth benchmark
    replica-announce-ip 10.42.0.10$ordinal
    END
    [ $ordinal = 0 ] || echo replicaof 10.42.0.100 6379 >> /data/redis.conf
    cat > /data/sentinel.conf <<END
    sentinel announce-ip 10.42.0.10$ordinal
    sentinel monitor mymaster 10.42.0.100 6379 2
    sentinel auth-pass mymaster benchmark
    sentinel down-after-milliseconds mymaster 5000
    sentinel failover-timeout mymaster 10000
    END
  pre-stop.sh: |
    own=10.42.0.10$(hostname | cut -d- -f2)
    redis-cli role | grep -qx master || exit 0
    redis-cli client pause 30000 write
    unset REDISCLI_AUTH
    while redis-cli -p 26379 sentinel get-master-addr-by-name mymaster | grep -qx $own; do
      redis-cli -p 26379 sentinel failover mymaster
      sleep 0.2
    done
    sleep 2
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: rival }
spec:
  replicas: 3
  podManagementPolicy: Parallel
  selector: &pods
    matchLabels: &labels { app.kubernetes.io/instance: rival }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 8Gi } } }
  template:
    metadata: { labels: *labels }
    spec:
      shareProcessNamespace: true
      terminationGracePeriodSeconds: 60
      securityContext: { runAsNonRoot: true, runAsUser: 999, fsGroup: 999, seccompProfile: { type: RuntimeDefault } }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: kubernetes.io/hostname, labelSelector: *pods }]
      volumes: [{ name: scripts, configMap: { name: rival } }]
      initContainers:
        - &container
          name: prepare
          image: redis:7.2
          command: [sh, /scripts/prepare.sh]
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumeMounts: [{ name: data, mountPath: /data }, { name: scripts, mountPath: /scripts }]
        - <<: *container
          name: monitor
          restartPolicy: Always
          command: [redis-server, /data/sentinel.conf, --sentinel]
          resources: { requests: { cpu: 20m } }
      containers:
        - <<: *container
          name: server
          command: [redis-server, /data/redis.conf]
          env: [{ name: REDISCLI_AUTH, value: benchmark }]
          resources: { requests: { cpu: 100m } }
          lifecycle: { preStop: { exec: { command: [timeout, '10', sh, /scripts/pre-stop.sh] } } }
          readinessProbe:
            exec: { command: [sh, -c, 'redis-cli info replication | grep -E "link_status:up|state=online"'] }
            periodSeconds: 2
            failureThreshold: 5
