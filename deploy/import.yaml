# Fills the first volume of a future release with a snapshot of another Redis: docs/guides/kubernetes.md
# Here that release is named cache, and the source is the Bitnami release old, with Sentinel.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data-cache-0 }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 8Gi } }
---
apiVersion: batch/v1
kind: Job
metadata: { name: cache-import }
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      securityContext: { runAsNonRoot: true, runAsUser: 999, fsGroup: 999, seccompProfile: { type: RuntimeDefault } }
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: data-cache-0 } }
      containers:
        - name: import
          image: redis:7.2
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          env:
            - { name: SOURCE, value: old-redis }
            - { name: REDISCLI_AUTH, valueFrom: { secretKeyRef: { name: old-redis, key: redis-password } } }
          command:
            - sh
            - -ec
            - |
              [ ! -e /data/server.conf ] || { echo 'this volume belongs to a release already' && exit 1; }
              # The Service may lead to a replica that is behind.
              master=$(redis-cli -h "$SOURCE" -p 26379 sentinel get-master-addr-by-name mymaster | head -n 1)
              redis-cli -h "$master" --rdb /data/import.rdb
              mv /data/import.rdb /data/dump.rdb
          volumeMounts:
            - { name: data, mountPath: /data }
