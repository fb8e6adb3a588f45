#!/bin/sh
# A container engine with storage, settings and network of its own, all below the directory $1. It answers as Docker does, at
# $1/docker.sock. Runs in namespaces of its own: when it ends nothing is left but the directory.
set -e
mkdir -p "$1/storage" "$1/settings"
cp -r /etc/containers/. "$1/settings"
cat > "$1/settings/containers.conf" <<END
[containers]
default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
[network]
network_backend = "netavark"
END
mkdir -p /var/lib/containers
mount --bind "$1/storage" /var/lib/containers
mount --bind "$1/settings" /etc/containers
mount -t tmpfs run /run
ip link set lo up
exec catatonit -- podman system service --time=0 "unix://$1/docker.sock"
