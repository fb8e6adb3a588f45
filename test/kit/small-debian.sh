#!/bin/sh
# Writes a tar archive of a small Debian to standard output: the essential packages of this machine, and the named ones.
set -e
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

essential=$(dpkg-query --show --showformat '${Essential} ${Package}\n' | sed -n 's/^yes //p')
packages=$(apt-cache depends --recurse --installed --important $essential passwd libstdc++6 "$@" | sed -n 's/^\([a-z][^: ]*\).*/\1/p' | sort -u)
mkdir -p "$work/root/etc" "$work/root/usr/bin" "$work/root/usr/sbin" "$work/root/usr/lib" "$work/root/usr/lib64"
for folder in bin sbin lib lib64; do ln -s "usr/$folder" "$work/root/$folder"; done
for file in passwd group; do cp "/usr/share/base-passwd/$file.master" "$work/root/etc/$file"; done
install -d -m 1777 "$work/root/tmp"
{ dpkg --listfiles $packages 2> "$work/not-installed" || true; } | sed -nE 's#^/(bin|sbin|lib|lib64)/#/usr/\1/#; s#^/##p' | sort -u |
  grep -Ev '^usr/share/(doc|info|locale|man)/' |
  while read -r path; do if [ -f "/$path" ]; then echo "$path"; fi; done > "$work/files"
tar --create --directory="$work/root" . --directory=/ --files-from="$work/files"
