#!/bin/bash
# Saves the images of the test cluster in ./images, without a registry. $1 is the checkout, and $2 the prefix of Valkey.
# The monitor's image is the real one. Those of Redis and Valkey stand in for the official images.
set -euo pipefail
mkdir images
export CONTAINERS_STORAGE_CONF=$PWD/storage.conf
printf '[storage]\ndriver = "overlay"\ngraphroot = "%s"\nrunroot = "/run/storage"\n' "$PWD/storage" > storage.conf
path='ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin'
save() {
  podman import --quiet --change "$path" "${@:2}" - "$1"
  podman save --quiet --output "images/${1//[^a-z]/-}.tar" "$1"
}

tar --create --dereference --directory=/usr/bin catatonit | save localhost/pause:test --change 'CMD ["/catatonit", "-P"]'
sh "$1/test/kit/small-debian.sh" redis-server | save docker.io/library/redis:7.2
sh "$1/test/kit/small-debian.sh" nftables > debian.tar
podman import --quiet --change "$path" debian.tar localhost/debian
(cd "$2" && tar --append --file="$OLDPWD/debian.tar" --transform='s,^,usr/local/,S' bin/valkey-{server,cli} lib/*.so*)
save docker.io/valkey/valkey:8.1 < debian.tar
cd "$1"
node --import tsx tools/package/main.ts --format image --base-image localhost/debian --output "$OLDPWD/images"
