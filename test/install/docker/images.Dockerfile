# Stand-ins for the official images redis:7 and node:24-slim.
FROM debian AS redis
RUN groupadd --gid 999 redis && useradd --uid 999 --gid redis redis && install -d -o redis -g redis /data
WORKDIR /data

FROM debian AS node
RUN mkdir -p /usr/local/bin /usr/local/lib && cp /host/node /usr/local/bin/node && cp -r /host/npm /usr/local/lib/npm \
  && cp /host/LICENSE /usr/local/ && ln -s ../lib/npm/bin/npm-cli.js /usr/local/bin/npm
