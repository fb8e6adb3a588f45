# Three hosts on one machine, each with Redis and a monitor. See README.md.
name: quorate

x-image: &image
  image: quorate
  build: { context: .., dockerfile: docker/Dockerfile }

# Holds the network and PID namespaces that Redis and its monitor share, so that either can restart on its own.
x-host: &host
  <<: *image
  command: sleep infinity
  init: true
  restart: always
  depends_on: { shared: { condition: service_completed_successfully } }
x-redis: &redis
  image: redis:7
  user: redis
  restart: always
  volumes_from: [shared]
x-monitor: &monitor
  <<: *image
  restart: always
  volumes_from: [shared]

services:
  # Files shared by all hosts: the configuration, and passwords generated on first start.
  shared:
    <<: *image
    network_mode: none
    working_dir: /etc/quorate/secrets
    command: sh -c 'umask 077; for file in secret redis-password; do [ -e $$file ] || head -c 32 /dev/urandom | base64 > $$file; done'
    volumes:
      - secrets:/etc/quorate/secrets
      - ./quorate.yaml:/etc/quorate/quorate.yaml:ro
      - ./start-redis.sh:/etc/quorate/start-redis.sh:ro
      - ../conf/redis-managed.conf:/etc/quorate/redis-managed.conf:ro

  host-5: { <<: *host, hostname: host-5, networks: { hosts: { ipv4_address: 10.77.0.5 } } }
  redis-5:
    <<: *redis
    network_mode: service:host-5
    pid: service:host-5
    command: sh /etc/quorate/start-redis.sh
    volumes: [redis-5:/data]
  monitor-5:
    <<: *monitor
    network_mode: service:host-5
    pid: service:host-5
    volumes: [monitor-5:/var/lib/quorate]

  host-6: { <<: *host, hostname: host-6, networks: { hosts: { ipv4_address: 10.77.0.6 } } }
  redis-6:
    <<: *redis
    network_mode: service:host-6
    pid: service:host-6
    command: sh /etc/quorate/start-redis.sh 'replicaof 10.77.0.5 6379'
    volumes: [redis-6:/data]
  monitor-6:
    <<: *monitor
    network_mode: service:host-6
    pid: service:host-6
    volumes: [monitor-6:/var/lib/quorate]

  host-7: { <<: *host, hostname: host-7, networks: { hosts: { ipv4_address: 10.77.0.7 } } }
  redis-7:
    <<: *redis
    network_mode: service:host-7
    pid: service:host-7
    command: sh /etc/quorate/start-redis.sh 'replicaof 10.77.0.5 6379'
    volumes: [redis-7:/data]
  monitor-7:
    <<: *monitor
    network_mode: service:host-7
    pid: service:host-7
    volumes: [monitor-7:/var/lib/quorate]

networks:
  hosts: { ipam: { config: [{ subnet: 10.77.0.0/24 }] } }
volumes: { secrets: , redis-5: , redis-6: , redis-7: , monitor-5: , monitor-6: , monitor-7: }
