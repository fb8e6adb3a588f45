# A master, a slave, and an arbitrator (10.0.0.7) that only votes. The slave takes over after a minute, and the master
# returns only after ts rejoin. Use the same file on every host. See docs/guides/arbitrator.md
monitor:
  peers: [10.0.0.5, 10.0.0.6, 10.0.0.7]
  secret_file: /etc/quorate/secret
groups:
  - name: appliance
    engine: app
    servers: [10.0.0.5:443, 10.0.0.6:443]
    confirm_delay: 60s
    lease: 60s # a partitioned master keeps working while no takeover is possible
    rejoin: manual
    labels: { master: master, replica: slave, ok: ACTIVE, inactive: INACTIVE, failed: FAILED, takeover: TAKEOVER }
  - name: database
    engine: galera
    servers: [10.0.0.5:3306, 10.0.0.6:3306, 10.0.0.7:4567] # the arbitrator runs garbd
    auth: { user: quorate, password_file: /etc/quorate/galera-password }
    galera: { max_latency: 20ms }
