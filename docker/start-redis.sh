#!/bin/sh
# Starts Redis with a configuration file that is stored with its data, because Redis writes its role into that file. The
# arguments are configuration lines, used only on first start.
set -e
if [ ! -e /data/redis.conf ]; then
  umask 077
  password=$(cat /etc/quorate/secrets/redis-password)
  printf '%s\n' "requirepass $password" "masterauth $password" "$@" 'include /etc/quorate/redis-managed.conf' > /data/redis.conf.new
  mv /data/redis.conf.new /data/redis.conf
fi
exec redis-server /data/redis.conf
