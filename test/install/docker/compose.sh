#!/bin/sh
# Runs the lines $3 in the folder docker/ of the checkout $2, with the engine of the directory $1. `docker compose` runs
# Debian's docker-compose, which does not know the line `name:` yet.
set -e
export DOCKER_HOST="unix://$1/docker.sock"
file="$1/compose.yaml"
cd "$2/docker"
# podman reports an option that nobody has set, which a second `up` would take for a change of the network.
sed '/^name:/d; s/ipam: {/& options: { driver: host-local },/' compose.yaml > "$file"
docker() {
  shift
  # docker-compose would pass `exec` to Docker's own client, which Debian packages only together with the daemon.
  if [ "$1" = exec ]; then
    container=quorate_$2_1
    shift 2
    podman --remote --url "$DOCKER_HOST" exec "$container" "$@"
  else
    docker-compose --project-name quorate --project-directory . --file "$file" "$@"
  fi
}
eval "$3"
