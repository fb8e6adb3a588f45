#!/bin/sh
# Boots a host. $1 is its directory, $2 the read-only system below it. Runs in the network of the
# host and in a mount namespace of its own, so that nothing stays mounted when it ends.
set -e
cd "$1"
# All hosts share /mnt, as they would a network file system.
mkdir -p over work root cgroup volume ../mnt
# Without redirect_dir, a directory of the base cannot be renamed, as it can on a disk.
mount -t overlay overlay -o "lowerdir=$2,upperdir=over,workdir=work,redirect_dir=on" root
# Each host needs its own control group. Otherwise systemd takes the processes of another host for those of its units.
own=$(sed -n 's/^0:://p' /proc/self/cgroup)
own_v1=$(sed -n 's/^[0-9]*:name=systemd://p' /proc/self/cgroup)
for parent in "/sys/fs/cgroup$own" "/sys/fs/cgroup/unified$own" "/sys/fs/cgroup/systemd$own_v1"; do
  [ -e "$parent/cgroup.procs" ] || continue
  for old in "$parent"/qlab-host-*; do
    [ -e "/proc/${old##*-}" ] || find "$old" -type d -delete 2>/dev/null || true
  done
  mkdir -p "$parent/qlab-host-$$"
  echo $$ > "$parent/qlab-host-$$/cgroup.procs"
done
# The interfaces in /sys are those of the network in which it was mounted.
mount --rbind /sys/fs/cgroup cgroup
mount -t sysfs sysfs /sys
mount --move cgroup /sys/fs/cgroup
# An NFS server opens files by their handles, which an overlay does not provide. So /srv/volume is a plain directory.
# MongoDB locks its keys in memory.
exec systemd-nspawn --quiet --boot --register=no --keep-unit --resolv-conf=off --capability=CAP_NET_ADMIN,CAP_NET_RAW \
  --system-call-filter=@memlock --directory=root --bind="$PWD/../mnt:/mnt" --bind="$PWD/volume:/srv/volume" \
  --system-call-filter=open_by_handle_at --system-call-filter=pidfd_getfd
