# Prometheus configuration for a cluster. Start Prometheus with --config.file=prometheus.yml, and enter the addresses
# of your PD members in both jobs. If authentication is enabled, create a user for Prometheus
# (docs/operations/authentication.md), save its token in tessera.token, and uncomment the authorization lines.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  # Stores are discovered through PD every 30 seconds.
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
