# Seven hosts: pairs of PostgreSQL, NFS and web servers, and HAProxy, whose standby shares a host.
# Use the same file on every host. See docs/guides/postgresql.md, docs/guides/shared-volume.md,
# docs/guides/load-balancers.md and docs/guides/any-service.md
monitor:
  peers: [10.0.0.5, 10.0.0.6, 10.0.0.7, 10.0.0.8, 10.0.0.9, 10.0.0.10, 10.0.0.11]
  secret_file: /etc/quorate/secret
groups:
  - name: database
    engine: postgres
    servers: [10.0.0.5, 10.0.0.6]
    auth: { password_file: /etc/quorate/postgres-password }
    # The certificate names both servers and the virtual address.
    tls: { ca_file: /etc/ssl/certs/database.pem }
    virtual_addresses: [{ address: 10.0.0.100/32, interface: eth0 }]
    labels: { master: primary, replica: standby }
    postgres:
      data_dir: /var/lib/postgresql/15/main
      bin_dir: /usr/lib/postgresql/15/bin
      config_file: /etc/postgresql/15/main/postgresql.conf
      start: [systemctl, start, postgresql@15-main]
      allow_restart: true
      pg_hba:
        - hostssl app app 10.0.0.9/32 scram-sha-256
        - hostssl app app 10.0.0.10/32 scram-sha-256
  - name: volume
    engine: command
    servers: [10.0.0.7, 10.0.0.8]
    virtual_addresses: [{ address: 10.0.0.101/32, interface: eth0 }]
    # A changed file counts with its whole size.
    max_lag: 100MB
    switchover_timeout: 30s
    action_timeout: 10s
    command:
      check: [/usr/lib/quorate/conf/shared-volume/volume, check]
      position: [/usr/lib/quorate/conf/shared-volume/volume, position]
      promote: [/usr/lib/quorate/conf/shared-volume/volume, promote]
      follow: [/usr/lib/quorate/conf/shared-volume/volume, follow]
      fence: [/usr/lib/quorate/conf/shared-volume/volume, fence]
      unfence: [/usr/lib/quorate/conf/shared-volume/volume, unfence]
      reinit: [/usr/lib/quorate/conf/shared-volume/volume, reinit]
      check_interval: 1s
      timeout: 6s
  - name: web
    engine: http
    servers: [10.0.0.9:8181, 10.0.0.10:8181]
    # The certificate names both servers, and the name at which users reach the balancer.
    tls: { ca_file: /etc/ssl/certs/web.pem }
  # For haproxy.cfg, add a frontend for this check to: ts print haproxy --group web --bind '*:8181'
  - name: balancer
    engine: service
    servers: [10.0.0.11:8181, 10.0.0.8:8181]
    check: { port: 8404, path: /healthz }
    virtual_addresses: [{ address: 10.0.0.102/32, interface: eth0 }]
