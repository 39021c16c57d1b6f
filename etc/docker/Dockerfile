# Builds a Tessera image. Run `npm pack`, and then
# `docker build -f etc/docker/Dockerfile --build-arg PACKAGE=tessera-kv-VERSION.tgz -t tessera .`
ARG BASE=node:26-slim
FROM ${BASE}
# The start scripts and probes of TiDB Operator call these tools, and use the syntax of bash under /bin/sh.
RUN apt-get update \
 && apt-get install --yes --no-install-recommends bind9-dnsutils ca-certificates curl wget \
 && rm -rf /var/lib/apt/lists/* \
 && ln -sf bash /bin/sh
# TiDB Operator 1.x mounts its start script over /usr/local/bin, so the servers must need nothing from that directory.
RUN [ -e /usr/bin/node ] || cp /usr/local/bin/node /usr/bin/node
ARG PACKAGE
COPY ${PACKAGE} /tmp/tessera.tgz
RUN npm install --global --omit=dev --no-audit --no-fund /tmp/tessera.tgz \
 && rm /tmp/tessera.tgz \
 && main="$(readlink -f "$(command -v tessera)")" \
 && for link in /tikv-server /pd-server /usr/bin/tessera; do ln -sf "$main" $link; done \
 && install -d -o node -g node /data
USER node
VOLUME /data
# PD serves clients on 2379. A store serves clients on 20160 and its status API on 20180.
EXPOSE 2379 20160 20180
# Limit malloc arenas: glibc creates one per thread, and free memory in one cannot be reused by another.
ENV MALLOC_ARENA_MAX=2
ENTRYPOINT ["tessera"]
CMD ["--help"]
