# A Redis cache on three hosts, which prefers accepting writes to keeping them.
# Use the same file on every host. See docs/concepts/failover.md#caches
monitor:
  peers: [10.0.0.5, 10.0.0.6, 10.0.0.7]
  secret_file: /etc/quorate/secret
groups:
  - name: cache
    engine: redis
    servers: [10.0.0.5, 10.0.0.6, 10.0.0.7]
    auth: { password_file: /etc/quorate/redis-password }
    # The master accepts writes while its replicas are down or resynchronizing.
    min_healthy_replicas: 0
    # A replica that lags takes over without confirmation.
    max_lag: 1000GB
