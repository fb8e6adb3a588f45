#!/bin/sh
# Writes the files of a new pod. It runs in the server's image, and is the same for every pod: a server starts fenced or
# as a replica, and only the monitors give it a role. $1 is the server's program.
set -eu
umask 007

# After a forced deletion the previous pod may still be running on this volume.
for lock in /data/server.lock /data/monitor.lock; do
  flock -n "$lock" true || { echo 'waiting until the previous pod has left the volume' && flock "$lock" true; }
done
rm -rf /run/quorate/stopping /run/quorate/scratch

digest() { printf %s "$1" | sha256sum | cut -c -64; }
fail() {
  echo "$1" >&2
  exit 1
}

# Two releases cannot log in to each other even if they are given the same Secret.
[ ${#SECRET} -ge 16 ] || fail 'monitor.existingSecret: its key "secret" needs at least 16 characters'
digest "links $RELEASE $SECRET" > /etc/quorate/secret
replication=$(digest "servers $RELEASE $SECRET")
echo "$replication" > /etc/quorate/server-password
login=nopass
if [ "${PASSWORD+set}" ]; then
  [ "$PASSWORD" ] || fail 'auth.existingSecret: the password is empty. For none, set auth.enabled=false'
  login="#$(digest "$PASSWORD")"
fi

case $KUBERNETES_SERVICE_HOST in
  *:*) api="[$KUBERNETES_SERVICE_HOST]" ;;
  *) api=$KUBERNETES_SERVICE_HOST ;;
esac
sed "s/@POD_NAME@/$POD_NAME/; s/@POD_IP@/$POD_IP/; s/@API_SERVER@/$api:$KUBERNETES_SERVICE_PORT/" \
  /chart/quorate.yaml > /etc/quorate/quorate.yaml

# A server that is given appendonly ignores its snapshot, and would start empty or with an outdated log. A snapshot is a
# valid append-only file.
hadLog() { if [ -e /data/server.conf ]; then grep -qx 'appendonly yes' /data/server.conf; else ls -d /data/appendonly* > /dev/null 2>&1; fi; }
if grep -qx 'appendonly yes' /chart/server.conf && [ -e /data/dump.rdb ] && ! hadLog; then
  [ ! -e /data/appendonlydir ] || mv /data/appendonlydir "/data/outdated-appendonlydir-$(date +%s)"
  mv /data/dump.rdb /data/appendonly.aof
fi

{
  cat /chart/server.conf
  echo "user default on $login ~* &* +@all"
  echo "user quorate on #$(digest "$replication") ~* &* +@all"
  echo "masterauth $replication"
  echo "replica-announce-ip $POD_IP"
  # A new server is a replica of nothing, so that no other can copy its emptiness. A replica stays one, but forgets its
  # master's address, which another pod may have by now.
  if [ ! -e /data/server.conf ] || grep '^replicaof ' /data/server.conf | tail -n 1 | grep -q '[0-9]$'; then
    echo 'replicaof 127.0.0.1 1'
  fi
} > /data/server.conf.new
sync /data/server.conf.new
mv /data/server.conf.new /data/server.conf

# The monitor's image has no server, so it verifies backups with a copy of this one.
program=$(command -v "$1") || fail "server.image has no $1: set flavor to match the image"
mkdir /run/quorate/scratch
cd /run/quorate/scratch
cp -L "$program" $(ldd "$program" | grep -o '/[^ ]*' | sort -u) .
ln -s ld-* loader
