# The tessera program in an image: `npm pack`, then `docker build -f etc/docker/Dockerfile --build-arg PACKAGE=tessera-kv-VERSION.tgz -t tessera .`
FROM node:24-slim
ARG PACKAGE
COPY ${PACKAGE} /tmp/tessera.tgz
RUN npm install --global --omit=dev --no-audit --no-fund /tmp/tessera.tgz \
 && rm /tmp/tessera.tgz \
 && install -d -o node -g node /data
USER node
VOLUME /data
# A placement driver serves clients on 2379, a store on 20160 and its status pages on 20180.
EXPOSE 2379 20160 20180
# glibc keeps a heap for each thread, and what is free in one serves no other.
ENV MALLOC_ARENA_MAX=2
ENTRYPOINT ["tessera"]
CMD ["--help"]
