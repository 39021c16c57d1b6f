# Prometheus alert rules. For remedies, see docs/operations/monitoring.md and docs/operations/troubleshooting.md.
groups:
  - name: tessera
    rules:
      - alert: StoreAway
        expr: pd_cluster_status{type=~"store_(disconnected|unhealth|down)_count"} > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "A store has stopped sending heartbeats to PD." }
      - alert: MetricsMissing
        expr: up{job=~"tikv|pd"} == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} cannot be scraped." }
      - alert: ServerRestarting
        expr: changes(process_start_time_seconds{job=~"tikv|pd"}[15m]) > 2
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} has restarted {{ $value }} times in 15 minutes." }
      - alert: PdWithoutLeader
        expr: etcd_server_has_leader{job="pd"} == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} has no PD leader. Transactions cannot begin without one." }
      - alert: PdQuotaAlmostUsed
        expr: tessera_pd_etcd_live_bytes / etcd_server_quota_backend_bytes > 0.8
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "The etcd keys of {{ $labels.instance }} use over 80% of quota-backend-bytes." }
      - alert: ReplicasMissing
        expr: pd_regions_status{type=~"(down|miss)-peer-region-count"} > 0
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "{{ $value }} regions have a missing or down replica." }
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
          { summary: "{{ $labels.instance }} has less than 20% free disk space and receives no new replicas." }
      - alert: DiskFull
        expr: tessera_disk_usage > 0
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} is rejecting writes because its disk is full." }
      - alert: DiskStalled
        expr: tessera_disk_condition{condition="stalled"} > 0
        labels: { severity: critical }
        annotations: { summary: "The disk of {{ $labels.directory }} on {{ $labels.instance }} does not respond." }
      - alert: DiskSlow
        expr: tessera_disk_condition{condition="slow"} > 0
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "The disk of {{ $labels.directory }} on {{ $labels.instance }} syncs slowly." }
      - alert: CorruptFile
        expr: tessera_corrupt_files_total > 0 or tessera_scrub_failures_total > 0
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} has found a corrupt or unreadable file. Check its disk." }
      - alert: RepairStalled
        expr: tessera_quarantined_replicas > 0
        for: 15m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} has {{ $value }} replicas that are still not repaired." }
      - alert: DataLost
        expr: tessera_unrecoverable_replicas > 0
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} has corrupt keys of which no replica has an intact copy." }
      - alert: EventLoopLate
        expr: nodejs_eventloop_lag_p99_seconds > 0.2
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} is CPU-bound: p99 event loop lag exceeds 200 ms." }
      - alert: StoreSaturated
        expr: rate(tikv_thread_cpu_seconds_total{name="event-loop"}[1m]) > 0.85
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} uses all of its one core. Add stores." }
      - alert: ServerBusy
        expr: sum by (instance) (rate(tikv_storage_engine_async_request_total{status="err_server_is_busy"}[1m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} rejects requests because one of its queues is full." }
      - alert: MemoryAlmostUsed
        expr: tikv_server_memory_usage > tessera_memory_high_water_bytes
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} is above its memory high-water mark." }
      - alert: WritesHeldBack
        expr: rate(tikv_scheduler_throttle_action_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} is throttling writes because of a compaction backlog." }
      - alert: RaftLogLost
        expr: >-
          tessera_raft_log_losses_total > 0 unless tessera_raft_log_losses_total offset 1h > 0
        labels: { severity: warning }
        annotations:
          { summary: "{{ $labels.instance }} has found its raft log corrupt or its data directory outdated." }
      - alert: RaftLogRecoveryStuck
        expr: tessera_raft_log_recovering_peers > 0
        for: 5m
        labels: { severity: critical }
        annotations: { summary: "Replicas on {{ $labels.instance }} may have lost entries and still cannot vote." }
      - alert: PdJournalRecovering
        expr: pd_server_etcd_state{type="journalRecovering"} > 0
        labels: { severity: warning }
        annotations: { summary: "The journal of {{ $labels.instance }} is damaged, and the member cannot vote yet." }
      - alert: SlowDisk
        expr: tikv_raftstore_slow_score > 50
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "Disk syncs on {{ $labels.instance }} are slow." }
      - alert: SlowWrites
        expr: >-
          histogram_quantile(0.99, sum by (instance, le)
          (rate(tikv_storage_engine_async_request_duration_seconds_bucket{type="write"}[5m]))) > 1
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "The p99 write latency on {{ $labels.instance }} exceeds one second." }
      - alert: GarbageStays
        expr: time() - max(pd_gc_gc_safepoint{type="gc_safepoint"}) / 2^18 / 1000 > 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Garbage collection is off or blocked, so old MVCC versions accumulate. If no TiDB runs it, enable it: tessera ctl config set gc.enable true"
      - alert: BackupFailing
        expr: tessera_pd_backup_failing > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Backups are failing, overdue or wrong ({{ $labels.type }}). Run: tessera backup status"
      - alert: BackupUnverified
        expr: time() - tessera_pd_backup_timestamp_seconds{type="verified"} > 3 * 86400
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: "The scheduled backups have not been proved equal to the cluster recently. Run: tessera backup status"
      - alert: CopyFailing
        expr: tessera_pd_copy_failing > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The copy of {{ $labels.source }} does not advance, or differs from it. Run: tessera copy status"
      - alert: CopyUnverified
        expr: time() - tessera_pd_copy_verified_timestamp_seconds > 3 * 86400
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: "The copy of {{ $labels.source }} has not been proved equal to it recently. Run: tessera copy status"
      - alert: CriticalError
        expr: increase(tikv_critical_error_total{type="store"}[5m]) > 0
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} is shutting down after a critical error." }
      - alert: CertificateExpiring
        expr: tessera_certificate_renewal_timestamp_seconds < time()
        labels: { severity: warning }
        annotations: { summary: "The {{ $labels.type }} certificate of {{ $labels.instance }} is due for renewal." }
      - alert: CertificateExpired
        expr: last_over_time(tessera_certificate_expiry_timestamp_seconds[1h]) < time()
        labels: { severity: critical }
        annotations: { summary: "The {{ $labels.type }} certificate of {{ $labels.instance }} has expired." }
