# Load-balanced web servers, PostgreSQL, and a pair of shared volumes. The last two each have a virtual address.
# Use the same file on every host. See docs/guides/postgresql.md, docs/guides/commands.md
monitor:
  peers: [10.0.0.5, 10.0.0.6, 10.0.0.7]
  secret_file: /etc/quorate/secret
groups:
  - name: web
    engine: http
    servers: [10.0.0.5:8181, 10.0.0.6:8181]
  - name: database
    engine: postgres
    servers: [10.0.0.5, 10.0.0.6, 10.0.0.7]
    auth: { password_file: /etc/quorate/postgres-password }
    virtual_addresses: [{ address: 10.0.0.100/32, interface: eth0 }]
    labels: { master: primary, replica: standby }
    postgres:
      data_dir: /var/lib/postgresql/15/main
      bin_dir: /usr/lib/postgresql/15/bin
      config_file: /etc/postgresql/15/main/postgresql.conf
      start: [systemctl, start, postgresql@15-main]
  - name: volume
    engine: command
    servers: [10.0.0.5, 10.0.0.6]
    virtual_addresses: [{ address: 10.0.0.101/32, interface: eth0 }]
    command:
      check: [/usr/lib/quorate/conf/shared-volume, check, /srv/volumes]
      position: [/usr/lib/quorate/conf/shared-volume, position, /srv/volumes]
      promote: [/usr/lib/quorate/conf/shared-volume, promote, /srv/volumes]
      follow: [/usr/lib/quorate/conf/shared-volume, follow, /srv/volumes]
      fence: [/usr/lib/quorate/conf/shared-volume, fence, /srv/volumes]
      unfence: [/usr/lib/quorate/conf/shared-volume, unfence, /srv/volumes]
