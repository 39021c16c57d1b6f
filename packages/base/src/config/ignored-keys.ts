/**
 * Classifies every configuration key of TiKV and its PD, since release 3.0, that Tessera accepts but does not apply.
 * The warnings, the console's problems and the configuration reference are all derived from this table.
 *
 * A key that promises security, privacy, durability or a bound on a resource should be implemented. Until it is, it has
 * the kind `promise`, and setting it is reported prominently. It is not rejected, because a file that TiKV
 * accepts must start.
 */

export interface IgnoredKeyGroup {
  readonly kind: 'promise' | 'always-safe' | 'absent' | 'tuning';
  /** What Tessera does instead, and what the operator can do. */
  readonly reason: string;
  /** Values that promise nothing more than Tessera does, in addition to zero, false and empty values. */
  readonly harmless?: readonly string[];
  /** Numbers from this one on promise nothing more than Tessera does. */
  readonly harmlessFrom?: number;
  /**
   * The store's keys. Each `[section]` is followed by its names. `*cf` stands for the column families of rocksdb and
   * raftdb, and `*.titan` for rocksdb.titan and raftdb.titan.
   */
  readonly store?: string;
  /** PD's keys, in the same form. A name also covers all keys that are nested under it. */
  readonly pd?: string;
}

export const IGNORED_KEYS: readonly IgnoredKeyGroup[] = [
  {
    kind: 'promise',
    reason: 'Tessera does not limit the CPU time or bandwidth of all requests together; use resource groups.',
    store: `
      [quota] background-cpu-time background-iops-limit background-read-bandwidth background-write-bandwidth
        foreground-cpu-time foreground-read-bandwidth foreground-write-bandwidth`,
  },
  {
    kind: 'promise',
    reason: 'Only the writes of flushes and compactions are rate-limited.',
    harmless: ['write-only'],
    store: `
      [rocksdb] rate-limiter-mode
      [storage.io-rate-limit] mode strict`,
  },
  {
    kind: 'promise',
    reason: 'This component has no memory limit of its own; set memory-usage-limit.',
    store: `
      [] region-cache-memory-limit
      [backup-stream] initial-scan-pending-memory-quota
      [cdc] old-value-cache-memory-quota
      [import] memory-use-ratio
      [log-backup] initial-scan-pending-memory-quota temp-file-memory-quota
      [raft-engine] cache-limit
      [resolved-ts] memory-quota
      [rocksdb.*cf] write-buffer-limit
      [storage] memory-quota`,
  },
  {
    kind: 'promise',
    reason: 'The raft log is bounded as a whole, not for each region; set raft-engine.purge-threshold.',
    store: '[raftstore] raft-log-gc-size-limit',
  },
  {
    kind: 'promise',
    reason:
      'The disk space of snapshots is bounded only by their number; set server.concurrent-send-snap-limit and concurrent-recv-snap-limit.',
    store: '[server] snap-max-total-size',
  },
  {
    kind: 'promise',
    reason: 'This transfer has no rate limit of its own.',
    store: `
      [cdc] incremental-fetch-speed-limit
      [import] upload-speed-limit`,
  },
  {
    kind: 'promise',
    reason: 'These files stay in storage.data-dir; only raft-engine.dir can place files on another disk.',
    store: `
      [*.titan] dirname
      [backup-stream] temp-path
      [import] import-dir
      [log-backup] temp-path
      [raftdb] wal-dir
      [raftstore] raftdb-path
      [rocksdb] wal-dir`,
  },
  {
    kind: 'promise',
    reason: 'Write-ahead logs are not archived; use a log backup.',
    store: `
      [raftdb] wal-size-limit wal-ttl-seconds
      [rocksdb] wal-size-limit wal-ttl-seconds`,
  },
  {
    kind: 'promise',
    reason: 'Files are not rewritten on a schedule, so deleted data can stay on disk until a compaction reaches it.',
    store: `
      [raftstore] periodic-full-compact-start-times
      [rocksdb.*cf] periodic-compaction-seconds ttl`,
  },
  {
    kind: 'promise',
    reason: 'The nesting depth of a message is always limited to 1,000.',
    harmlessFrom: 1000,
    store: '[server] end-point-recursion-limit',
  },
  {
    kind: 'promise',
    reason: 'Logs rotate by size only; set log.file.max-size.',
    store: '[] log-rotation-size log-rotation-timespan',
  },
  {
    kind: 'promise',
    reason: 'This release reads the log backup settings only from the section log-backup.',
    store: '[backup-stream] initial-scan-rate-limit max-flush-interval temp-file-size-limit-per-task',
  },
  {
    kind: 'promise',
    reason: 'PD has no memory limit; limit its container or service instead.',
    pd: '[pd-server] server-memory-limit',
  },
  {
    kind: 'promise',
    reason: 'This setting is not read from the file; use tessera ctl store limit.',
    pd: '[schedule] store-limit store-balance-rate',
  },
  {
    kind: 'promise',
    reason: 'This setting is not read from the file; use tessera ctl scheduler and placement rules.',
    pd: `
      [] label-property
      [schedule] schedulers`,
  },
  {
    kind: 'promise',
    reason: 'The master key can only be a file or a key in AWS KMS.',
    pd: '[security.encryption] master-key',
  },
  {
    kind: 'promise',
    reason: 'Two-data-center replication does not have this setting.',
    pd: '[replication-mode] dr-auto-sync',
  },
  {
    kind: 'always-safe',
    reason:
      'Tessera always syncs its raft log, checks quorums, verifies checksums and stops on a broken invariant, whatever the value.',
    store: `
      [] abort-on-panic panic-when-unexpected-key-or-data
      [raftdb] enable-snapshot-sequence-number-check wal-recovery-mode
      [raftstore] allow-remove-leader allow-unsafe-vote-after-start dev-assert disk-hang-timeout early-apply
        max-apply-unpersisted-log-limit prevote sync-log unsafe-disable-check-quorum
      [rocksdb] enable-snapshot-sequence-number-check paranoid-checks track-and-verify-wals-in-manifest
        wal-recovery-mode
      [rocksdb.*cf] checksum force-consistency-checks
      [server] cluster-id
      [storage] background-error-recovery-window enable-async-apply-prewrite`,
    pd: `
      [] enable-prevote
      [schedule] enable-joint-consensus disable-raft-learner`,
  },
  {
    kind: 'absent',
    reason: 'Tessera does not have this feature or diagnostic output. No data is exposed or endangered without it.',
    store: `
      [] cfg-path enable-io-snoop
      [backup] gcp-v2-enable
      [backup-stream] enable
      [backup.hadoop] home linux-user
      [coprocessor] consistency-check-method perf-level split-region-on-table
      [coprocessor-v2] coprocessor-plugin-directory
      [in-memory-engine] capacity cross-check-interval enable evict-threshold gc-run-interval load-evict-interval
        mvcc-amplification-threshold stop-load-threshold
      [log] enable-timestamp
      [log-backup] gcp-v2-enable
      [memory] enable-heap-profiling enable-thread-exclusive-arena profiling-sample-per-bytes
      [metric] address interval job
      [pd] enable-forwarding
      [pessimistic-txn] enabled
      [raftdb] enable-statistics info-log-dir info-log-keep-log-file-num info-log-level info-log-max-size
        info-log-roll-time stats-dump-period
      [raftstore] enable-partitioned-raft-kv-compatible-learner enable-v2-compatible-learner perf-level
        waterfall-metrics
      [resource-metering] receiver-address
      [rocksdb] enable-statistics info-log-dir info-log-keep-log-file-num info-log-level info-log-max-size
        info-log-roll-time stats-dump-period
      [server] end-point-perf-level end-point-slow-log-threshold simplify-metrics`,
    pd: `
      [] enable-grpc-gateway enable-local-tso cluster-version labels micro-service keyspaces
        metering namespace-classifier max-concurrent-tso-proxy-streamings tso-proxy-recv-from-client-timeout metric
      [log] disable-timestamp development disable-caller disable-error-verbose disable-stacktrace error-output-path
        sampling
      [log.file] log-rotate
      [dashboard] tidb-cacert-path tidb-cert-path tidb-key-path public-path-prefix internal-proxy enable-telemetry
        disable-telemetry enable-experimental disable-custom-prom-addr temp-dir
      [pd-server] enable-tso-dynamic-switching trace-region-flow runtime-services metric-storage dashboard-address
      [schedule] disable-namespace-relocation enable-witness switch-witness-interval witness-schedule-limit
        enable-debug-metrics enable-heartbeat-breakdown-metrics enable-diagnostic`,
  },
  {
    kind: 'tuning',
    reason:
      'The key tunes the performance of a component that Tessera implements differently, such as RocksDB or a thread pool.',
    store: `
      [*.titan] disable-gc enabled max-background-gc purge-obsolete-files-period
      [backup] auto-tune-refresh-interval auto-tune-remain-threads batch batch-size enable-auto-tune io-thread-size
        num-threads s3-multi-part-size
      [backup-stream] file-size-limit io-threads num-threads
      [cdc] hibernate-regions-compatible incremental-scan-threads incremental-scan-ts-filter-ratio old-value-cache-size
        tso-worker-threads
      [coprocessor] prefer-approximate-bucket region-size-threshold-for-approximate
      [gc] compaction-filter-skip-version-check num-threads
      [gc.auto-compaction] bottommost-level-force check-interval mvcc-read-aware-enabled mvcc-read-weight
        mvcc-scan-threshold redundant-rows-percent-threshold redundant-rows-threshold tombstones-num-threshold
        tombstones-percent-threshold
      [import] max-open-engines max-prepare-duration num-import-jobs num-import-sst-jobs region-split-size
        stream-channel-window
      [log-backup] initial-scan-concurrency num-threads s3-multi-part-size
      [pd] update-interval
      [pessimistic-txn] monitor-membership-interval
      [quota] enable-auto-tune max-delay-duration
      [raft-engine] bytes-per-sync enable enable-log-recycle format-version
        prefill-for-recycle recovery-read-block-size recovery-threads
      [raftdb] allow-concurrent-memtable-write bytes-per-sync compaction-readahead-size create-if-missing
        enable-pipelined-write enable-unordered-write enabled max-background-flushes max-background-jobs
        max-manifest-file-size max-open-files max-sub-compactions max-total-wal-size optimize-filters-for-hits
        use-direct-io-for-flush-and-compaction wal-bytes-per-sync writable-file-max-buffer-size
      [raftstore] abnormal-leader-missing-duration adaptive-batch-enabled adaptive-high-qps-threshold
        apply-before-pause-wait-us apply-low-priority-pool-size apply-max-batch-size apply-pool-size
        apply-reschedule-duration apply-yield-duration apply-yield-write-size check-leader-lease-interval
        check-long-uncommitted-interval check-peers-availability-interval check-request-snapshot-interval
        check-then-compact-force-bottommost-level check-then-compact-top-n clean-stale-peer-delay
        clean-stale-ranges-tick cmd-batch cmd-batch-concurrent-ready-max-count compaction-filter-enabled
        follower-read-max-log-gap future-poll-size gc-peer-check-interval hibernate-timeout inspect-cpu-util-thd
        inspect-interval inspect-kvdb-interval inspect-network-interval io-reschedule-concurrent-max-count
        io-reschedule-hotpot-duration local-read-batch-size lock-cf-compact-bytes-threshold lock-cf-compact-interval
        long-uncommitted-base-threshold max-entry-cache-warmup-duration max-leader-missing-duration
        max-manual-flush-rate messages-per-tick min-pending-apply-region-count notify-capacity
        pd-report-min-resolved-ts-interval peer-stale-state-check-interval periodic-full-compact-start-max-cpu
        raft-engine-purge-interval raft-entry-cache-life-time raft-log-compact-sync-interval raft-log-reserve-max-ticks
        raft-msg-flush-interval raft-read-index-retry-interval-ticks raft-reject-transfer-leader-duration
        raft-write-batch-size-hint raft-write-size-limit raft-write-wait-duration reactive-memory-lock-tick-interval
        reactive-memory-lock-timeout-tick region-compact-check-step region-worker-tick-interval
        renew-leader-lease-advance-duration report-min-resolved-ts-interval report-region-flow-interval
        request-voter-replicated-index-interval right-derive-when-split skip-manual-compaction-in-clean-up-worker
        slow-trend-network-io-factor slow-trend-unsensitive-cause slow-trend-unsensitive-result snap-apply-batch-size
        snap-apply-copy-symlink snap-gc-timeout snap-generator-pool-size snap-mgr-gc-tick-interval
        snap-wait-split-duration store-before-pause-wait-us store-io-notify-capacity store-io-pool-size
        store-low-priority-pool-size store-max-batch-size store-pool-size store-reschedule-duration unreachable-backoff
        use-delete-range
      [readpool.coprocessor] high-concurrency low-concurrency max-tasks-per-worker-high max-tasks-per-worker-low
        max-tasks-per-worker-normal normal-concurrency stack-size use-unified-pool
      [readpool.storage] high-concurrency low-concurrency max-tasks-per-worker-high max-tasks-per-worker-low
        max-tasks-per-worker-normal normal-concurrency stack-size use-unified-pool
      [readpool.unified] auto-adjust-pool-size cpu-threshold stack-size
      [resolved-ts] incremental-scan-concurrency memory-quota-active-check-interval
        memory-quota-exceeded-backoff-duration scan-lock-pool-size
      [resource-control] admission-max-delayed-count baseline-burst-pct bg-compaction-pressure-threshold
        bg-cpu-throttle-threshold bg-write-io-ceiling bg-write-io-floor enable-fair-scheduling
        enable-read-admission-control enable-write-admission-control fg-cpu-throttle-threshold
        historical-usage-window-mins priority-ctl-strategy
      [rocksdb] allow-concurrent-memtable-write auto-tuned bytes-per-sync compaction-readahead-size create-if-missing
        enable-multi-batch-write enable-pipelined-write enable-unordered-write max-background-flushes
        max-manifest-file-size max-sub-compactions max-total-wal-size rate-limiter-auto-tuned
        rate-limiter-refill-period use-direct-io-for-flush-and-compaction wal-bytes-per-sync
        writable-file-max-buffer-size write-buffer-flush-oldest-first write-buffer-stall-ratio
      [rocksdb.*cf] block-based-bloom-filter block-cache-size block-size bloom-filter-bits-per-key
        bottommost-level-compression bottommost-zstd-compression-dict-size bottommost-zstd-compression-sample-size
        cache-index-and-filter-blocks compaction-guard-max-output-file-size compaction-guard-min-output-file-size
        compaction-pri compaction-style compression-per-level disable-auto-compactions disable-block-cache
        disable-write-stall dynamic-level-bytes enable-compaction-guard enable-doubly-skiplist format-version
        hard-pending-compaction-bytes-limit level0-file-num-compaction-trigger level0-slowdown-writes-trigger
        level0-stop-writes-trigger max-bytes-for-level-base max-bytes-for-level-multiplier max-compaction-bytes
        max-compactions max-write-buffer-number min-write-buffer-number-to-merge num-levels optimize-filters-for-hits
        optimize-filters-for-memory pin-l0-filter-and-index-blocks prepopulate-block-cache prop-keys-index-distance
        prop-size-index-distance read-amp-bytes-per-bit ribbon-filter-above-level soft-pending-compaction-bytes-limit
        target-file-size-base use-bloom-filter whole-key-filtering write-buffer-size
      [rocksdb.*cf.titan] blob-cache-size blob-file-compression blob-run-mode discardable-ratio gc-merge-rewrite
        level-merge max-gc-batch-size max-sorted-runs merge-small-file-threshold min-blob-size min-gc-batch-size
        range-merge sample-ratio shared-blob-cache zstd-dict-size
      [security.encryption] enable-file-dictionary-log file-dictionary-rewrite-threshold
      [server] background-thread-count enable-request-batch end-point-batch-row-limit end-point-concurrency
        end-point-enable-batch-if-possible end-point-max-bg-concurrency end-point-max-tasks end-point-stack-size
        end-point-stream-batch-row-limit end-point-stream-channel-size grpc-concurrency grpc-gzip-compression-level
        grpc-keepalive-time grpc-keepalive-timeout grpc-raft-conn-num heavy-load-threshold heavy-load-wait-duration
        inspect-network-interval max-grpc-send-msg-len raft-client-backoff-step raft-client-grpc-send-msg-buffer
        raft-client-initial-reconnect-backoff raft-client-max-backoff raft-client-queue-size raft-msg-max-batch-size
        request-batch-enable-cross-command request-batch-wait-duration stats-concurrency status-thread-pool-size
      [split] grpc-thread-cpu-overload-threshold-ratio key-threshold size-threshold
        unified-read-pool-thread-cpu-overload-threshold-ratio
      [storage] gc-ratio-threshold scheduler-concurrency scheduler-notify-capacity scheduler-worker-pool-size
        ttl-check-poll-interval txn-status-cache-capacity
      [storage.block-cache] high-pri-pool-ratio low-pri-pool-ratio memory-allocator num-shard-bits shared
        strict-capacity-limit
      [storage.io-rate-limit] compaction-priority export-priority flush-priority foreground-read-priority
        foreground-write-priority gc-priority import-priority level-zero-compaction-priority load-balance-priority
        other-priority replication-priority`,
    pd: `
      [] lease tso-update-physical-interval controller
      [replication] enable-placement-rules-cache
      [pd-server] use-region-storage flow-round-by-digit server-memory-limit-gc-trigger enable-gogc-tuner
        gc-tuner-threshold
      [schedule] schedulers-payload store-limit-mode store-limit-version max-store-preparing-time
        split-scatter-schedule-limit scheduler-max-waiting-operator enable-heartbeat-concurrent-runner
        patrol-region-worker-count`,
  },
];
