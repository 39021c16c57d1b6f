# Prometheus for a cluster: start it with --config.file=prometheus.yml. Write the addresses of your placement drivers in both places. If the
# cluster has users, give Prometheus one (docs/operations/authentication.md), its token in the file tessera.token, and take the # from the lines with it.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  # Every store that the placement driver knows, found anew each half minute.
  - job_name: tikv
    # authorization: { type: Bearer, credentials_file: tessera.token }
    http_sd_configs:
      - url: http://127.0.0.1:2379/prometheus/targets
        refresh_interval: 30s
        # authorization: { type: Bearer, credentials_file: tessera.token }
  - job_name: pd
    # authorization: { type: Bearer, credentials_file: tessera.token }
    static_configs:
      - targets: ["127.0.0.1:2379"]
