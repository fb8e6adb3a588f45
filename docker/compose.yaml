# Three hosts on one machine, each with Redis and a monitor. See README.md.
name: quorate

x-image: &image
  image: quorate
  build: { context: .., dockerfile: docker/Dockerfile }

# Holds the namespaces and the directory that Redis and its monitor share, so that either can restart on its own.
# It also runs the guard, which must outlive the monitor. The loop keeps the namespaces if the guard exits.
x-host: &host
  <<: *image
  command: sh -c 'while :; do quorate-fence $$QUORATE_FENCE_SOCKET; sleep 0.2; done'
  init: true
  restart: always
# Redis saves its password and its role in redis.conf. Until it has a password, it refuses remote clients.
x-redis: &redis
  image: redis:7
  user: redis
  restart: always
  command:
    - sh
    - -c
    - |
      umask 077
      file=/etc/quorate/redis.conf
      [ -s $$file ] || printf 'dir /data\nprotected-mode yes\n' > $$file
      exec redis-server $$file
x-monitor: &monitor
  <<: *image
  restart: always
  command: quorate-container join 10.77.0.5 --token-file /token/token --server-config /etc/quorate/redis.conf

services:
  # Generates the token with which the first three hosts find each other.
  token:
    <<: *image
    user: root
    network_mode: none
    command: sh -c '[ -s /token/token ] || tr -dc a-z0-9 < /dev/urandom | head -c 32 > /token/token'
    volumes: [token:/token]

  host-5:
    <<: *host
    hostname: host-5
    networks: { hosts: { ipv4_address: 10.77.0.5 } }
    volumes: [config-5:/etc/quorate]
  redis-5:
    <<: *redis
    network_mode: service:host-5
    pid: service:host-5
    volumes_from: [host-5]
    volumes: [redis-5:/data]
  monitor-5:
    <<: *monitor
    command: quorate-container setup --group telemetry --token-file /token/token --server-config /etc/quorate/redis.conf
    depends_on: { token: { condition: service_completed_successfully }, redis-5: { condition: service_started } }
    network_mode: service:host-5
    pid: service:host-5
    volumes_from: [host-5]
    volumes: [monitor-5:/var/lib/quorate, token:/token:ro]

  host-6:
    <<: *host
    hostname: host-6
    networks: { hosts: { ipv4_address: 10.77.0.6 } }
    volumes: [config-6:/etc/quorate]
  redis-6:
    <<: *redis
    network_mode: service:host-6
    pid: service:host-6
    volumes_from: [host-6]
    volumes: [redis-6:/data]
  monitor-6:
    <<: *monitor
    depends_on: [monitor-5, redis-6]
    network_mode: service:host-6
    pid: service:host-6
    volumes_from: [host-6]
    volumes: [monitor-6:/var/lib/quorate, token:/token:ro]

  host-7:
    <<: *host
    hostname: host-7
    networks: { hosts: { ipv4_address: 10.77.0.7 } }
    volumes: [config-7:/etc/quorate]
  redis-7:
    <<: *redis
    network_mode: service:host-7
    pid: service:host-7
    volumes_from: [host-7]
    volumes: [redis-7:/data]
  monitor-7:
    <<: *monitor
    depends_on: [monitor-5, redis-7]
    network_mode: service:host-7
    pid: service:host-7
    volumes_from: [host-7]
    volumes: [monitor-7:/var/lib/quorate, token:/token:ro]

  # A further host, which starts only on request, with a token from ts invite.
  host-8:
    <<: *host
    profiles: [more]
    hostname: host-8
    networks: { hosts: { ipv4_address: 10.77.0.8 } }
    volumes: [config-8:/etc/quorate]
  redis-8:
    <<: *redis
    profiles: [more]
    network_mode: service:host-8
    pid: service:host-8
    volumes_from: [host-8]
    volumes: [redis-8:/data]
  monitor-8:
    <<: *monitor
    profiles: [more]
    command: quorate-container join 10.77.0.5 --server-config /etc/quorate/redis.conf
    environment: [QUORATE_TOKEN]
    depends_on: [redis-8]
    network_mode: service:host-8
    pid: service:host-8
    volumes_from: [host-8]
    volumes: [monitor-8:/var/lib/quorate]

networks:
  hosts: { ipam: { config: [{ subnet: 10.77.0.0/24 }] } }
volumes: {
  token: ,
  config-5: , redis-5: , monitor-5: ,
  config-6: , redis-6: , monitor-6: ,
  config-7: , redis-7: , monitor-7: ,
  config-8: , redis-8: , monitor-8: ,
  }
