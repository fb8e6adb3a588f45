#!/bin/sh
# Makes the images that docker/compose.yaml names, without a registry of images. $1 is a directory to work in, $2 the
# checkout, $3 the program node, $4 the folder of npm, $5 the license of Node.
set -e
cd "$2"
export BUILDAH_ISOLATION=chroot

# A small Debian, from the packages of this machine.
essential=$(dpkg-query --show --showformat '${Essential} ${Package}\n' | sed -n 's/^yes //p')
packages=$(apt-cache depends --recurse --installed --important $essential passwd libstdc++6 redis-server | sed -n 's/^\([a-z][^: ]*\).*/\1/p' | sort -u)
mkdir -p "$1/root/etc" "$1/root/usr/bin" "$1/root/usr/sbin" "$1/root/usr/lib" "$1/root/usr/lib64"
for folder in bin sbin lib lib64; do ln -s "usr/$folder" "$1/root/$folder"; done
for file in passwd group; do cp "/usr/share/base-passwd/$file.master" "$1/root/etc/$file"; done
install -d -m 1777 "$1/root/tmp"
{ dpkg --listfiles $packages 2> "$1/not-installed" || true; } | sed -nE 's#^/(bin|sbin|lib|lib64)/#/usr/\1/#; s#^/##p' | sort -u |
  while read -r path; do if [ -f "/$path" ]; then echo "$path"; fi; done > "$1/files"
tar --create --directory="$1/root" . --directory=/ --files-from="$1/files" | podman import --quiet - docker.io/library/debian
podman tag docker.io/library/debian docker.io/library/debian:12-slim

build() { podman build --quiet --pull=never "$@"; }
build --target redis --tag docker.io/library/redis:7 --file test/install/docker/images.Dockerfile test/install/docker
build --target node --tag docker.io/library/node:24-slim --volume "$3:/host/node:ro" --volume "$4:/host/npm:ro" \
  --volume "$5:/host/LICENSE:ro" --file test/install/docker/images.Dockerfile test/install/docker
# With the packages of the checkout npm fetches nothing.
build --tag docker.io/library/quorate --volume "$2/node_modules:/checkout/node_modules:ro" --file docker/Dockerfile .
