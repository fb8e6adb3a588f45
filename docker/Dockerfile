# The monitor image. To build it in a checkout: docker build --tag quorate --file docker/Dockerfile .
ARG NODE_IMAGE=node:22-slim

FROM $NODE_IMAGE AS build
WORKDIR /checkout
COPY . .
RUN npm pack --silent && mkdir /quorate && tar -xzf quorate-*.tgz -C /quorate --strip-components=1

FROM $NODE_IMAGE
# The official Redis image uses the same UID, which allows the monitor to kill a hung server.
RUN groupadd --gid 999 quorate \
  && useradd --uid 999 --gid quorate --home-dir /var/lib/quorate --shell /usr/sbin/nologin quorate \
  && install -d -o quorate -g quorate -m 750 /var/lib/quorate /etc/quorate/secrets
COPY --from=build /quorate /opt/quorate
ENV PATH=/opt/quorate/bin:$PATH
USER quorate
EXPOSE 26379 8379
CMD ["quorated", "--config", "/etc/quorate/quorate.yaml"]
