# A placement driver and three stores: `docker compose -f etc/docker/compose.yaml up`.
# Clients connect to the host names that the stores advertise, so they must run in the same network. For example:
#   docker compose -f etc/docker/compose.yaml run --rm pd ctl --pd pd:2379 raw put hello world
name: tessera

x-store: &store
  image: tessera
  depends_on:
    pd:
      condition: service_healthy
  restart: unless-stopped
  # Must exceed server.graceful-shutdown-timeout (20 s), during which a store drains requests and flushes memtables.
  stop_grace_period: 40s

configs:
  pd.toml:
    content: gc.enable = true

services:
  pd:
    image: tessera
    configs: [pd.toml]
    command: pd --config /pd.toml --name pd --data-dir /data --client-urls http://0.0.0.0:2379 --advertise-client-urls http://pd:2379
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["pd:/data"]
    restart: unless-stopped
    healthcheck:
      test:
        [
          "CMD",
          "node",
          "-e",
          "fetch('http://127.0.0.1:2379/pd/api/v1/health').then((r) => process.exit(r.ok ? 0 : 1), () => process.exit(1))",
        ]
      interval: 5s
      start_period: 20s
  store-1:
    <<: *store
    command: store --addr 0.0.0.0:20160 --advertise-addr store-1:20160 --status-addr 0.0.0.0:20180 --advertise-status-addr store-1:20180 --pd pd:2379 --data-dir /data --labels host=store-1
    volumes: ["store-1:/data"]
  store-2:
    <<: *store
    command: store --addr 0.0.0.0:20160 --advertise-addr store-2:20160 --status-addr 0.0.0.0:20180 --advertise-status-addr store-2:20180 --pd pd:2379 --data-dir /data --labels host=store-2
    volumes: ["store-2:/data"]
  store-3:
    <<: *store
    command: store --addr 0.0.0.0:20160 --advertise-addr store-3:20160 --status-addr 0.0.0.0:20180 --advertise-status-addr store-3:20180 --pd pd:2379 --data-dir /data --labels host=store-3
    volumes: ["store-3:/data"]

volumes:
  pd:
  store-1:
  store-2:
  store-3:
