# Three active-active nodes: a web interface, a core behind it, RabbitMQ and MongoDB.
# Use the same file on every host. See docs/guides/active-active.md
monitor:
  peers: [10.0.0.5, 10.0.0.6, 10.0.0.7]
  secret_file: /etc/quorate/secret
groups:
  - name: ui
    engine: http
    servers: [10.0.0.5:443, 10.0.0.6:443, 10.0.0.7:443]
    tls: { ca_file: /etc/quorate/services-ca }
  # The core has no public port: the web interface forwards this path to it.
  - name: core
    engine: http
    servers: [10.0.0.5:443, 10.0.0.6:443, 10.0.0.7:443]
    tls: { ca_file: /etc/quorate/services-ca }
    http: { path: /api/health }
    depends_on: ui
    auto_restart: { command: [systemctl, restart, core], after: 5m, needs: broker }
  - name: broker
    engine: rabbitmq
    servers: [10.0.0.5:5671, 10.0.0.6:5671, 10.0.0.7:5671]
    tls: { ca_file: /etc/quorate/services-ca }
    auth: { user: quorate, password_file: /etc/quorate/rabbitmq-password }
    rabbitmq: { management_port: 15671 }
    auto_restart: { command: [systemctl, restart, rabbitmq-server], after: 5m }
  - name: documents
    engine: mongodb
    servers: [10.0.0.5, 10.0.0.6, 10.0.0.7]
    tls: { ca_file: /etc/quorate/services-ca }
    auth: { user: quorate, password_file: /etc/quorate/mongodb-password }
    auto_restart: { command: [systemctl, restart, mongod], after: 5m }
