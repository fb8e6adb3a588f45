# A monitoring system whose roles each have a leader and a standby. Start each program with ts run.
# Use the same file on every host. See docs/guides/applications.md
monitor:
  peers: [10.0.0.5, 10.0.0.6, 10.0.0.7]
  secret_file: /etc/quorate/secret
groups:
  - name: primary
    engine: app
    servers: [10.0.0.5:9100, 10.0.0.6:9100]
    labels: { master: leader, replica: standby }
  - name: alerts
    engine: app
    servers: [10.0.0.6:9200, 10.0.0.7:9200]
    labels: { master: leader, replica: standby }
  # A scheduled job: ts run --group reports --cron '30 2 * * *' -- PROGRAM
  - name: reports
    engine: app
    servers: [10.0.0.5:9300, 10.0.0.6:9300]
    labels: { master: leader, replica: standby }
