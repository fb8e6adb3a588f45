# Three active-active nodes: a web interface, a core behind it, RabbitMQ and MongoDB.
# Use the same file on every host. See docs/guides/active-active.md
monitor:
  peers: [10.0.0.5, 10.0.0.6, 10.0.0.7]
  secret_file: /etc/quorate/secret
groups:
  - name: ui
    engine: http
    servers: [10.0.0.5:80, 10.0.0.6:80, 10.0.0.7:80]
  - name: core
    engine: http
    servers: [10.0.0.5:8000, 10.0.0.6:8000, 10.0.0.7:8000]
    http: { path: /health }
    depends_on: ui
  - name: broker
    engine: rabbitmq
    servers: [10.0.0.5, 10.0.0.6, 10.0.0.7]
    auth: { user: quorate, password_file: /etc/quorate/rabbitmq-password }
  - name: documents
    engine: mongodb
    servers: [10.0.0.5, 10.0.0.6, 10.0.0.7]
    auth: { user: quorate, password_file: /etc/quorate/mongodb-password }
