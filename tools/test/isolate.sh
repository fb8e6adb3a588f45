#!/usr/bin/env bash
# Runs a command in network, PID, mount and IPC namespaces of its own, with an empty /run and $TMPDIR. The command can
# use any port, and cannot reach another machine. When it ends, or its caller dies, the kernel removes every process,
# namespace and mount that it has made. Requires root.
set -euo pipefail

if (($$ != 1)); then
  exec setpriv --pdeathsig KILL unshare --net --pid --mount --ipc --fork --kill-child --mount-proc bash "$0" "$@"
fi

# Lets other users pass through a directory and those above it, in this mount namespace only. One that is closed to them,
# such as /root, is covered with an open one that has the same entries.
open_path() {
  local directory=$1 entry cover=/run/cover
  [[ $directory == / ]] && return
  if [[ $(stat -c %A "$directory") != *[xt] ]]; then
    mkdir -p $cover
    mount -t tmpfs -o mode=755 cover $cover
    while IFS= read -r -d '' entry; do
      if [[ -d $entry && ! -L $entry ]]; then mkdir "$cover/${entry##*/}"; else cp -P --attributes-only "$entry" $cover; fi
      [[ -L $entry ]] || mount --rbind "$entry" "$cover/${entry##*/}"
    done < <(find "$directory" -mindepth 1 -maxdepth 1 \( -type d -o -type f -o -type l \) -print0)
    mount --move $cover "$directory"
  fi
  open_path "$(dirname "$directory")"
}

PATH=$PATH:/usr/sbin:/sbin
# These are for reaching other machines. The certificates would make every start of Node several times slower.
unset NODE_EXTRA_CA_CERTS {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
ip link set lo up
mount -t tmpfs -o mode=755 run /run
mkdir -m 1777 /run/lock
# Some programs run as other users, from the checkout and with this Node.
open_path "$(pwd -P)"
open_path "$(dirname "$(realpath "$(command -v "$1")")")"
# The lab keeps the files of its hosts there, under names that are unique only within one PID namespace.
mkdir -p /etc/netns
mount -t tmpfs -o mode=755 netns /etc/netns
# In memory, because one test's writes to a shared disk would delay the flushes of all others.
mount -t tmpfs -o mode=1777 tmp "$TMPDIR"

# This shell stays as process 1, which reaps orphans. It reports the processor time of everything that has ended.
trap 'times >"${TIMES_FILE:-/dev/null}"' EXIT
"$@"
