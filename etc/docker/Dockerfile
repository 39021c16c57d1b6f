# Builds a Tessera image. Run `npm pack`, and then
# `docker build -f etc/docker/Dockerfile --build-arg PACKAGE=tessera-kv-VERSION.tgz -t tessera .`
ARG BASE=node:24-slim
FROM ${BASE}
# The start scripts and probes of TiDB Operator call these tools, and use the syntax of bash under /bin/sh.
RUN apt-get update \
 && apt-get install --yes --no-install-recommends bind9-dnsutils ca-certificates curl wget \
 && rm -rf /var/lib/apt/lists/* \
 && ln -sf bash /bin/sh
ARG PACKAGE
COPY ${PACKAGE} /tmp/tessera.tgz
RUN npm install --global --omit=dev --no-audit --no-fund /tmp/tessera.tgz \
 && rm /tmp/tessera.tgz \
 && ln -s "$(command -v tessera)" /tikv-server \
 && ln -s "$(command -v tessera)" /pd-server \
 && install -d -o node -g node /data
USER node
VOLUME /data
# PD serves clients on 2379. A store serves clients on 20160 and its status API on 20180.
EXPOSE 2379 20160 20180
# Limit malloc arenas: glibc creates one per thread, and free memory in one cannot be reused by another.
ENV MALLOC_ARENA_MAX=2
ENTRYPOINT ["tessera"]
CMD ["--help"]
