# Shared by all three monitors. See ../conf/quorate.yaml for all keys.
monitor:
  peers: [10.77.0.5, 10.77.0.6, 10.77.0.7]
  secret_file: secrets/secret
groups:
  - name: telemetry
    engine: redis
    servers: [10.77.0.5, 10.77.0.6, 10.77.0.7]
    auth: { password_file: secrets/redis-password }
