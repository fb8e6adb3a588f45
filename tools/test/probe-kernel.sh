#!/usr/bin/env bash
# Names the first kernel feature that the tests of real servers need and this machine lacks. Requires root.
# With the argument `hosts`, it also checks what stock hosts need.
set -u
PATH=$PATH:/usr/sbin:/sbin

probe() {
  local feature=$1 remedy=$2 error
  error=$(unshare --net --mount sh -ec "ip link set lo up; $3" 2>&1) && return
  echo "setup: this kernel has no $feature (${error%%$'\n'*}): $remedy" >&2
  exit 1
}

probe 'virtual Ethernet devices' 'run modprobe veth' 'ip link add name probe0 type veth peer name probe1'
probe 'bridges' 'run modprobe bridge' 'ip link add name probe0 type bridge'
probe 'nftables' 'run modprobe nf_tables' 'nft add table inet probe; nft add table bridge probe'
probe 'IPv6' 'boot without ipv6.disable=1' 'ip address add fd00::1/128 dev lo'
[[ ${1-} == hosts ]] || exit 0

dir=$(mktemp -d) || exit 1
trap 'rm -rf "$dir"' EXIT
probe "overlay file system for ${dir%/*}" 'run modprobe overlay, or set TMPDIR to a directory outside an overlay' \
  "cd '$dir'; mkdir base over work root; mount -t overlay -o lowerdir=base,upperdir=over,workdir=work overlay root"
