# The monitor image. To build it in a checkout: docker build --tag quorate --file docker/Dockerfile .
# `npm run package` uses this file too, but supplies the result of the first stage itself.
ARG NODE_IMAGE=node:24-slim
ARG BASE_IMAGE=debian:12-slim

FROM $NODE_IMAGE AS build
WORKDIR /checkout
COPY . .
RUN npm run package -- --format tree --output /packages && mv /packages/quorate_* /tree

FROM $BASE_IMAGE
# For the watchdog, where the container is given NET_ADMIN.
RUN test -x /usr/sbin/nft \
  || { apt-get update && apt-get install --yes --no-install-recommends nftables && rm -r /var/lib/apt/lists/*; }
COPY --from=build /tree/ /
# The official Redis image uses the same UID, which allows the monitor to kill a hung server.
RUN groupadd --gid 999 quorate \
  && useradd --uid 999 --gid quorate --home-dir /var/lib/quorate --shell /usr/sbin/nologin quorate \
  && install -d -o quorate -g quorate -m 750 /var/lib/quorate /etc/quorate \
  && ln -s ../lib/quorate/bin/ts ../lib/quorate/bin/quorate-container ../lib/quorate/bin/quorate-fence /usr/bin/
USER quorate
# A guard that the monitor started would die with its container, so another container must run quorate-fence.
ENV QUORATE_FENCE_SOCKET=/etc/quorate/fence.sock
EXPOSE 26379 8379
CMD ["quorate-container"]
