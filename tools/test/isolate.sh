#!/usr/bin/env bash
# Runs a command in network, PID, mount and IPC namespaces of its own, with an empty /run and $TMPDIR. The command can
# use any port, and cannot reach another machine. When it ends, or its caller dies, the kernel removes every process,
# namespace and mount that it has made. Requires root.
set -euo pipefail

if (($$ != 1)); then
  exec setpriv --pdeathsig KILL unshare --net --pid --mount --ipc --fork --kill-child --mount-proc bash "$0" "$@"
fi

# Lets other users reach a directory, given by its real path, in this mount namespace only.
open_path() {
  local path=$1 parent=${1%/*}
  [[ -n $parent ]] || return 0
  open_path "$parent"
  [[ $(stat -c %A "$parent") == *[xt] ]] || cover "$parent"
  if [[ -L $path && -d $parent/$COVERED ]]; then
    rm "$path"
    mount -o X-mount.mkdir --rbind "$parent/$COVERED/${path##*/}" "$path"
  fi
}

# Covers a private directory, such as /root, with a public one. Its entries become links that only root can follow.
COVERED=.covered/directory
cover() {
  mount -o X-mount.mkdir -t tmpfs -o mode=755 cover /run/cover
  mkdir -m 700 "/run/cover/${COVERED%/*}"
  mount -o X-mount.mkdir --rbind "$1" "/run/cover/$COVERED"
  find "$1" -mindepth 1 -maxdepth 1 -printf "$COVERED/%f\0" | xargs -0 ln -s -t /run/cover
  mount --move /run/cover "$1"
}

PATH=$PATH:/usr/sbin:/sbin
# These are for reaching other machines. The certificates would make every start of Node several times slower.
unset NODE_EXTRA_CA_CERTS {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
ip link set lo up
mount -t tmpfs -o mode=755 run /run
mkdir -m 1777 /run/lock
# Some programs run as other users, from the checkout and with this Node.
for path in "$(pwd -P)" "$(dirname "$(realpath "$(command -v "$1")")")" "$(realpath "$TMPDIR")"; do open_path "$path"; done
# The lab keeps the files of its hosts there, under names that are unique only within one PID namespace.
mkdir -p /etc/netns
mount -t tmpfs -o mode=755 netns /etc/netns
# In memory, because one test's writes to a shared disk would delay the flushes of all others.
mount -t tmpfs -o mode=1777 tmp "$TMPDIR"

# This shell stays as process 1, which reaps orphans. It reports the processor time of everything that has ended.
trap 'times >"${TIMES_FILE:-/dev/null}"' EXIT
"$@"
