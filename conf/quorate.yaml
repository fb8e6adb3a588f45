# Sample Quorate configuration. Commented-out keys show their default or an example.
# All hosts can share the same file. Reference:
# docs/reference/configuration.md
# Once the cluster has formed, apply changes of the groups with: ts config apply FILE

monitor:
  # Display name of this monitor.
  #name: ts01                          # default: the host name

  # The host name or IP address by which peers and clients know this host: docs/guides/host-names.md
  #address: 10.0.0.5                   # default: this host's entry in peers
  #listen: 10.0.0.5                    # default: address; all addresses if that is a name
  resp_port: 26379                     # peers and Sentinel clients
  http_port: 8379
  #http_names: [quorate.example.org]   # additional names accepted in the Host header
  #patroni_ports:                      # health checks for a load balancer that was configured for Patroni
    #- port: 8008
      #group: telemetry
      #listen: 10.0.0.5                # default: as for the other ports
      #tags: [site=east]

  # Directory for persistent state; created on the first write.
  data_dir: /var/lib/quorate

  # All monitors: address or address:resp_port (default: this monitor's own resp_port). This one may be omitted.
  peers: [10.0.0.5, 10.0.0.6, 10.0.0.7]

  # File containing the shared secret, at least 16 characters. To create one:
  # (umask 027; head -c 32 /dev/urandom | base64 > /etc/quorate/secret; chgrp quorate /etc/quorate/secret)
  secret_file: /etc/quorate/secret
  # Written by ts setup --from, and removed once all Sentinels are replaced.
  #takeover_from: /etc/redis/sentinel.conf
  # Without secret_file, anyone who can reach resp_port can replace all data on the servers. A monitor with remote
  # peers then refuses to start, unless this is anybody-may-command.
  without_secret: refuse

  # Written by ts setup and ts join: the file in which root keeps the peers, the servers and the next key.
  #members_file: /etc/quorate/members.yaml

  # Written by ts join, so that the other hosts add this one to their files.
  #admission: "10.0.0.6:26379,10.0.0.6:6379 SIGNATURE"

  # TLS for clients of both ports: docs/guides/tls.md
  #tls:
    #cert_file: /etc/quorate/monitor.pem
    #key_file: /etc/quorate/monitor.key
    #ca_file: /etc/quorate/ca.pem        # for ts; default: the system trust store
    #ca_key_file: /etc/quorate/ca.key    # for ts invite, and to renew cert_file; only root may read it
    #plaintext: refuse                  # accept: also serve clients without TLS
    #resp_cert_file: /etc/redis/monitor.pem   # for Sentinel clients; default: cert_file
    #resp_key_file: /etc/redis/monitor.key

  # Password for privileged RESP commands (such as SENTINEL FAILOVER and SET); master discovery requires none.
  # Set one of the two keys. If the password is in this file, the file must not be world-readable.
  #password: "change me"
  #password_file: /etc/quorate/password
  # Users that Sentinel clients log in as. Any password is accepted, and grants nothing.
  #read_only_users: [app]

  # Resets this host if the monitor of a master is dead or hangs for a whole lease: docs/concepts/watchdog.md
  #watchdog_device: /dev/watchdog

  # Retention and quota for diverged writes, which are saved under data_dir before a former master rejoins.
  lost_and_found:
    retention: 30d
    max_bytes: 10GB

  # Host-wide settings for address_mode: keepalived. Must be the same on every host.
  # ts print keepalived generates the files.
  keepalived:
    config_file: /etc/keepalived/keepalived.conf
    pid_file: /run/keepalived.pid
    # Program to run on each state change. Arguments: took-address, gave-up-address, may-not-hold-address or
    # keepalived-stopped, and the group.
    #notify_command: /etc/quorate/address-changed
    notify_user: root
    # Mail notifications from keepalived.
    #mail:
      #to: [ops@example.org]
      #from: ha@example.org
      #server: 10.0.0.25
      #port: 25
      #timeout: 30s

  # Written by the Helm chart: docs/guides/kubernetes.md
  #kubernetes:
    #namespace: default
    #stateful_set: cache
    #domain: cache-headless.default.svc.cluster.local
    #master_service: cache-master
    #pod_address: 10.244.1.5
    #api_server: 10.96.0.1:443
    #announce: addresses
    #stop_file: /run/quorate/stopping

  log_level: info                      # debug, info, warn, error

# Event receivers: docs/guides/notifications.md. Only a program must be listed here; for others, use ts add receiver.
#notifications:
  #- name: ops
    #type: mail
    #url: smtp://10.0.0.25             # smtps:// for implicit TLS
    #password_file: /etc/quorate/mail.password
    #from: quorate@example.org
    #to: [ops@example.org]
    #events: [master-changed, server-down]   # default: all but the individual steps
  #- name: chat
    #type: webhook
    #url: https://hooks.example.org/quorate
    #secret_file: /etc/quorate/webhook.secret
  #- name: broker
    #type: amqp
    #url: amqp://quorate@10.0.0.30
    #password_file: /etc/quorate/amqp.password
    #exchange: quorate
  #- name: on-event
    #type: program
    #command: [/etc/quorate/on-event]
    #groups: [telemetry]               # default: all
    #sentinel_script: notification-script   # with the arguments of Redis Sentinel
  #- name: archive
    #type: syslog
    #url: udp://10.0.0.26

groups:
    # Sentinel clients use the name as the master name.
  - name: telemetry
    engine: redis

    # true: only watch a group whose master is elected externally, for example by redis-sentinel. Then only servers,
    # down_after, reboot_after, depends_on, auto_restart, backup, labels, auth and tls can be set.
    watch_only: false

    # In order of preference for the master role. address or address:port (default: 6379).
    servers: [10.0.0.5:6379, 10.0.0.6:6379, 10.0.0.7:6379]

    # Number of monitors that must agree that the master is down. A failover also needs the votes of a majority.
    #quorum: 2                         # default: a majority of the voters

    # How long a server may be unresponsive before it is considered down. A process exit is detected immediately.
    down_after: 5s

    # How long the monitors promise not to replace the master. Without these promises it refuses writes.
    #lease: 5s                         # default: down_after, at least 500ms

    # Stops the writes of a master whose monitor is dead or hangs for a whole lease. A failover follows.
    watchdog: true

    # The last resort against a hung master that the packet filter cannot stop: docs/concepts/fencing.md
    allow_kill: true

    # If no monitor confirms that a failed master is fenced, its host is powered off before the failover.
    #power_fence:
      #command: [/etc/quorate/power, 'off', '{host}']
      #check: [/etc/quorate/power, status, '{host}']
      #timeout: 30s

    # The master refuses writes with fewer healthy replicas than this. 0 disables the check.
    #min_healthy_replicas: 1           # default: half of the servers, rounded down; 0 with two

    # A replica counts as healthy if it has responded to the master within this time; whole seconds.
    replica_timeout: 10s

    # Commands that rename-command has renamed on all servers.
    #renamed_commands: [CONFIG=b840fc02]
    # The server that verifies backups, if they need modules.
    #scratch_server: [redis-server, --loadmodule, /usr/lib/redis/modules/rejson.so]

    # How long a server may spend loading data before it is considered down.
    #reboot_after: 50s                 # default: 10 times down_after

    # Maximum replication lag of a successor: a duration, or a size such as 1MB. KB is 1000 bytes, KiB 1024.
    max_lag: 10s

    # How long a switchover may pause writes before it is cancelled.
    switchover_timeout: 2s

    # Number of replicas that are repointed to a new master concurrently.
    #parallel_syncs: 3                 # default: the number of servers

    # Addresses that follow the master. Use /32 or /128: other prefixes also add a route.
    #virtual_addresses: [{ address: 10.0.0.100/32, interface: eth0 }]

    # How they are moved: by the monitor (quorate), by your commands (hooks), or by keepalived. Each hook gets the address
    # and the interface as its last two arguments.
    address_mode: quorate
    # If another machine holds one of them: leave it there and report it (refuse), or claim it anyway (override).
    address_conflict: refuse
    #address_hooks:
      #claim: [/etc/quorate/claim-address]
      #release: [/etc/quorate/release-address]
      #verify: [/etc/quorate/verify-address]
      #assign: true
    #keepalived:
      #virtual_router_id: 51           # unique on the network
      #track_file: /run/quorate/telemetry.hold   # default: /run/quorate/GROUP.hold
      #advert_interval: 1s
      #password: telem8ry              # at most 8 bytes, sent in clear text

    # A former master remains a replica until you switch back to it.
    failback: manual

    # How long the master must remain down before a failover starts.
    confirm_delay: 0s

    # manual: after a failover the first server in the order remains failed, and does not replicate, until ts rejoin.
    rejoin: automatic

    # For a cluster of two hosts: the master continues without the other host, and is replaced only by command,
    # or if it restarts with less data than the replica.
    fixed_master: false

    # Servers that are never promoted, such as a reporting or remote replica.
    #never_promote: [10.0.0.7]
    # Replicas that get no readers, and addresses that follow one of the others.
    #never_read: [10.0.0.7]
    #reader_addresses: [{ address: 10.0.0.109/32, interface: eth0 }]
    # See docs/guides/backups.md
    #backup:
      # The schedule, in UTC.
      #interval: 1d
      #at: '02:30'
      #verify: true
      #verify_interval: 7d
      # A backup is removed when it exceeds either limit.
      #keep: 14
      #max_age: 30d
      #host: 10.0.0.7
      #timeout: 24h
      #directory: /mnt/backups
      #upload_command: [rclone, copy, '{directory}', 'remote:backups/{group}/{id}']
      # For engines without a method of their own.
      #command: [/usr/local/bin/dump, '{host}', '{port}', '{directory}']
      #verify_command: [/usr/local/bin/try-restore, '{directory}']

    # Custom labels for ts show server.
    #labels: { master: primary, replica: standby, ok: ACTIVE, inactive: INACTIVE, failed: FAILED, takeover: TAKEOVER }

    # Server credentials; set password or password_file.
    #auth:
      #user: quorate                   # default: the Redis default user
      #password: "change me"
      #password_file: /etc/quorate/telemetry.password

    # TLS to the servers; omit it if they do not use TLS.
    #tls:
      #ca_file: /etc/quorate/ca.pem    # default: the system trust store
      #cert_file: /etc/quorate/monitor.pem
      #key_file: /etc/quorate/monitor.key
      #verify: true
      #managed: false                  # ts setup --tls sets it: root renews the server's certificate

  # A PostgreSQL group: docs/guides/postgresql.md. Requires auth and postgres; the keys above also apply.
  #- name: orders
    #engine: postgres
    #servers: [10.0.0.5:5432, 10.0.0.6:5432, 10.0.0.7:5432]

    # The role used by monitors and standbys. Quorate creates it; set password or password_file.
    #auth:
      #user: quorate
      #password: "change me"
      #password_file: /etc/quorate/orders.password

    # Any engine: timeout for one action on a server, such as promote or follow.
    #action_timeout: 5s                  # default: 5s for postgres, app and command, otherwise 1s

    #postgres:
      # If the data directory is empty, the server is cloned from the master.
      #data_dir: /var/lib/postgresql/15/main
      #bin_dir: /usr/lib/postgresql/15/bin
      #config_file: /etc/postgresql/15/main/postgresql.conf   # default: postgresql.conf in data_dir

      # Command that starts the server. It runs as the user that started quorate-postgres.
      #start: [systemctl, start, postgresql@15-main]          # default: pg_ctl, as the owner of data_dir

      # Command that shuts it down cleanly. It runs as the same user.
      #stop: [systemctl, stop, postgresql@15-main]            # default: the signal for a fast shutdown

      # Allow restarting a running server to apply replication settings. An active master is never restarted.
      #allow_restart: false

      # How many standbys must have a commit on disk before it is acknowledged. 0: asynchronous replication.
      #acknowledgements: 0
      # While too few standbys are connected, commits wait (wait) or proceed without them (continue).
      #when_alone: wait
      #never_synchronous: [10.0.0.7]
      # For all servers.
      #parameters: { max_connections: 200 }
      #pg_hba: [host app app 10.0.0.0/24 scram-sha-256]
      # Custom parameters whose values differ between the hosts on purpose.
      #per_host_parameters: [app.zone]
      # See docs/guides/backups.md#postgresql
      #pgbackrest:
        #stanza: main
        #program: /usr/bin/pgbackrest
        #config_file: /etc/pgbackrest.conf
        #repository_shell: [ssh, pgbackrest@10.0.0.9]
        #backup_standby: false
        #full_interval: 7d
        #clone: false

      # Networks from which the role may log in, in addition to the members' addresses.
      #allow_from: [10.0.1.0/24]

      # PgBouncers that are paused during a switchover. address or address:port (default: 6432).
      #pgbouncer: [10.0.0.20:6432]

  # Leader election for applications: docs/guides/applications.md.
  #- name: reports
    #engine: app
    #servers: [10.0.0.5:8080, 10.0.0.6:8080]

  # A virtual address for any service, such as HAProxy: docs/guides/any-service.md. Add virtual_addresses as above.
  #- name: proxy
    #engine: service
    #servers: [10.0.0.5:443, 10.0.0.6:443]
    #check:                            # default: a TCP connection to the server
      #path: /healthz
      #port: 8404
      #command: [/etc/quorate/check-proxy]
      #interval: 1s
      #timeout: 2s

  # A service controlled by your own scripts: docs/guides/commands.md.
  #- name: volume
    #engine: command
    #servers: [10.0.0.5:2049, 10.0.0.6:2049]
    #command:
      #check: [/etc/quorate/volume, check]
      #position: [/etc/quorate/volume, position]
      #promote: [/etc/quorate/volume, promote]
      #follow: [/etc/quorate/volume, follow]
      #fence: [/etc/quorate/volume, fence]
      #unfence: [/etc/quorate/volume, unfence]
      #reinit: [/usr/local/bin/copy-volume]
      #check_interval: 500ms
      #timeout: 3s

  # Active-active web servers: docs/guides/active-active.md. depends_on names the group through which they are reached.
  #- name: web
    #engine: http
    #servers: [10.0.0.5:80, 10.0.0.6:80, 10.0.0.7:80]
    #http: { path: /, min_healthy: 1 }
    #depends_on: documents
    # Restarts this host's member of any watched group if it stays stuck, or after a long outage of the group it needs.
    #auto_restart:
      #command: [systemctl, restart, nginx]
      #after: 5m
      #needs: broker
      #timeout: 5m

  # A RabbitMQ cluster: docs/guides/rabbitmq.md.
  #- name: broker
    #engine: rabbitmq
    #servers: [10.0.0.5:5672, 10.0.0.6:5672, 10.0.0.7:5672]
    #auth: { user: quorate, password: "change me" }
    #rabbitmq:
      #management_port: 15672
      #path_prefix: /rabbitmq          # default: none
      #distribution_port: 25672
      #cluster_name: exchange          # default: any name
      #vhost: /
      #queues: .*
      #check_interval: 10s
      #tool_prefix: [env]              # default: run the tools from /usr/lib/rabbitmq/bin

  # A Galera cluster: docs/guides/galera.md. The entry with the group port is an arbitrator.
  #- name: accounts
    #engine: galera
    #servers: [10.0.0.5:3306, 10.0.0.6:3306, 10.0.0.7:4567]
    #auth: { user: quorate, password: "change me" }
    #galera:
      #cluster_name: accounts          # default: any name
      #group_port: 4567
      #check_interval: 10s
      #max_latency: 20ms               # default: no limit
      #position_file: /run/quorate-galera/position

  # A MongoDB replica set: docs/guides/mongodb.md.
  #- name: documents
    #engine: mongodb
    #servers: [10.0.0.5:27017, 10.0.0.6:27017, 10.0.0.7:27017]
    #mongodb:
      #replica_set: rs0                # default: any name
      #auth_source: admin
      #max_delay: 30s
      #stuck_after: 5m
      #key_file: /etc/quorate/mongodb-key
