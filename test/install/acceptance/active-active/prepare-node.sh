#!/bin/sh
# Starts the four services of a node, empty and in no cluster. $1 is its address; /mnt is the shared volume.
set -e
for n in 1 2 3 4; do echo "10.0.0.$((n + 4)) ts0$n"; done >> /etc/hosts
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj "/O=exchange/CN=$1" \
  -CA /mnt/ca.crt -CAkey /mnt/ca.key -addext "subjectAltName=IP:$1,IP:127.0.0.1" -addext basicConstraints=CA:FALSE \
  -keyout node.key -out node.crt
cat node.key node.crt > /etc/ssl/node.pem

cat > /etc/nginx/sites-available/default <<END
server {
  listen 443 ssl;
  ssl_protocols TLSv1.3;
  ssl_certificate /etc/ssl/node.pem;
  ssl_certificate_key /etc/ssl/node.pem;
  location / { return 200 $1; }
  location /api/ { proxy_pass http://127.0.0.1:8000; }
}
END

printf 1 > /etc/core-version
cat > /etc/systemd/system/core.service <<END
[Service]
ExecStart=/usr/bin/python3 /mnt/core.py $1
[Install]
WantedBy=multi-user.target
END

install -m 400 /mnt/cluster-key /etc/mongod.key
cat > /etc/systemd/system/mongod.service <<END
[Service]
StateDirectory=mongod
ExecStart=/mnt/mongodb/bin/mongod --replSet rs0 --bind_ip_all --dbpath /var/lib/mongod --keyFile /etc/mongod.key \
  --tlsMode requireTLS --tlsCertificateKeyFile /etc/ssl/node.pem --tlsCAFile /mnt/ca.crt \
  --tlsAllowConnectionsWithoutCertificates --oplogSize 50 --wiredTigerCacheSizeGB 0.25 \
  --setParameter diagnosticDataCollectionEnabled=false \
  --setParameter shutdownTimeoutMillisForSignaledShutdown=1000 --logpath /var/log/mongod.log --logappend
[Install]
WantedBy=multi-user.target
END

install -o rabbitmq -m 400 /mnt/cluster-key /var/lib/rabbitmq/.erlang.cookie
echo '[rabbitmq_management].' > /etc/rabbitmq/enabled_plugins
cat > /etc/rabbitmq/rabbitmq.conf <<END
cluster_partition_handling = pause_minority
net_ticktime = 20
listeners.tcp = none
listeners.ssl.default = 5671
ssl_options.cacertfile = /mnt/ca.crt
ssl_options.certfile = /etc/ssl/node.pem
ssl_options.keyfile = /etc/ssl/node.pem
management.ssl.port = 15671
management.ssl.cacertfile = /mnt/ca.crt
management.ssl.certfile = /etc/ssl/node.pem
management.ssl.keyfile = /etc/ssl/node.pem
END

systemctl unmask nginx rabbitmq-server
systemctl enable --now core mongod
systemctl start nginx rabbitmq-server
