#!/bin/sh
# Runs the lines $3 in the folder docker/ of the checkout $2, with the engine of the directory $1. `docker compose` runs
# Debian's docker-compose, which does not know the line `name:` yet, and needs the option -T when there is no terminal.
set -e
export DOCKER_HOST="unix://$1/docker.sock"
file="$1/compose.yaml"
cd "$2/docker"
# podman reports an option that nobody has set, which a second `up` would take for a change of the network.
sed '/^name:/d; s/ipam: {/& options: { driver: host-local },/' compose.yaml > "$file"
docker() {
  shift
  if [ "$1" = exec ]; then shift; set -- exec -T "$@"; fi
  docker-compose --project-name quorate --project-directory . --file "$file" "$@"
}
eval "$3"
