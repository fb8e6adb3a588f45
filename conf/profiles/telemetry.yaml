# Three telemetry servers with Redis: one master, and a virtual address that follows it.
# Use the same file on every host. See docs/start/install.md
monitor:
  peers: [10.0.0.5, 10.0.0.6, 10.0.0.7]
  secret_file: /etc/quorate/secret
groups:
  - name: telemetry
    engine: redis
    servers: [10.0.0.5, 10.0.0.6, 10.0.0.7]
    auth: { password_file: /etc/quorate/redis-password }
    virtual_addresses: [{ address: 10.0.0.100/32, interface: eth0 }]
