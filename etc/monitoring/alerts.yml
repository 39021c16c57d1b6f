# Alert rules for Prometheus. Each says what is wrong; docs/operations/monitoring.md and docs/operations/troubleshooting.md what to do.
groups:
  - name: tessera
    rules:
      - alert: StoreAway
        expr: pd_cluster_status{type=~"store_(disconnected|down)_count"} > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "A store does not report to the placement driver." }
      - alert: MetricsMissing
        expr: up{job=~"tikv|pd"} == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} does not answer." }
      - alert: ReplicasMissing
        expr: pd_regions_status{type=~"(down|miss)-peer-region-count"} > 0
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "{{ $value }} regions lack a replica." }
      - alert: SingleCopy
        expr: tessera_pd_regions_at_risk{type="single-copy"} > 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "{{ $value }} regions have a single copy: a disk failure loses data." }
      - alert: QuorumOnOneHost
        expr: tessera_pd_regions_at_risk{type="quorum-on-one-host"} > 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "{{ $value }} regions have a majority of their voters on one host." }
      - alert: DiskAlmostFull
        expr: tikv_store_size_bytes{type="available"} / ignoring(type) tikv_store_size_bytes{type="capacity"} < 0.2
        for: 5m
        labels: { severity: warning }
        annotations:
          { summary: "{{ $labels.instance }} has less than a fifth of its disk left, and gets no more replicas." }
      - alert: DiskFull
        expr: tessera_disk_usage > 0
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} refuses writes for want of disk." }
      - alert: EventLoopLate
        expr: nodejs_eventloop_lag_p99_seconds > 0.2
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} has more work than one core does." }
      - alert: MemoryAlmostUsed
        expr: tikv_server_memory_usage > tessera_memory_high_water_bytes
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} is above its high-water mark of memory." }
      - alert: WritesHeldBack
        expr: rate(tikv_scheduler_throttle_action_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "Compactions of {{ $labels.instance }} do not keep up." }
      - alert: SlowDisk
        expr: tikv_raftstore_slow_score > 50
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "The disk of {{ $labels.instance }} syncs slowly." }
      - alert: SlowWrites
        expr: >-
          histogram_quantile(0.99, sum by (instance, le)
          (rate(tikv_storage_engine_async_request_duration_seconds_bucket{type="write"}[5m]))) > 1
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "Writes on {{ $labels.instance }} take longer than a second." }
      - alert: GarbageStays
        expr: time() - max(pd_gc_gc_safepoint{type="gc_safepoint"}) / 1000 > 86400 and max(pd_gc_gc_safepoint) > 0
        for: 1h
        labels: { severity: warning }
        annotations: { summary: "The GC safe point is a day old: old versions stay." }
      - alert: CriticalError
        expr: increase(tikv_critical_error_total[5m]) > 0
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} stops because of a fault." }
