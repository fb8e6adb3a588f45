#!/bin/sh
# Makes the images that docker/compose.yaml names, without a registry of images. $1 is the checkout, $2 the program
# node, $3 the folder of npm, $4 the license of Node.
set -e
cd "$1"
export BUILDAH_ISOLATION=chroot

sh test/kit/small-debian.sh nftables redis-server | podman import --quiet - docker.io/library/debian
podman tag docker.io/library/debian docker.io/library/debian:12-slim

build() { podman build --quiet --pull=never "$@"; }
build --target redis --tag docker.io/library/redis:7 --file test/install/docker/images.Dockerfile test/install/docker
build --target node --tag docker.io/library/node:24-slim --volume "$2:/host/node:ro" --volume "$3:/host/npm:ro" \
  --volume "$4:/host/LICENSE:ro" --file test/install/docker/images.Dockerfile test/install/docker
# With the packages of the checkout npm fetches nothing.
build --tag docker.io/library/quorate --volume "$1/node_modules:/checkout/node_modules:ro" --file docker/Dockerfile .
