/**
 * Metrics of transactional commands, locks, deadlock detection and GC, under TiKV's names. They are collected at scrape
 * time.
 */
import { exponentialBuckets, family, GrowingHistogram, HistogramFamily, type Sample } from '@tessera/profiling/metrics';
import { TXN_COMMANDS, type TxnStorage, type WorkDone } from '@tessera/storage';

/** Returns one sample per command, omitting commands with a count of zero. */
function byKind(counts: Float64Array): Sample[] {
  return TXN_COMMANDS.map((kind, i): Sample => [`type="${kind}"`, counts[i] as number]).filter(([, n]) => n !== 0);
}

const SECONDS = exponentialBuckets(1e-5, 2, 26);
const COUNTS = exponentialBuckets(1, 2, 21);
const KINDS = TXN_COMMANDS.map((kind) => `type="${kind}"`);
const ofKind = (name: string, help: string, bounds: readonly number[]): HistogramFamily =>
  new HistogramFamily(`tikv_${name}`, help, bounds, KINDS);

export class TxnMetrics {
  readonly #txn: TxnStorage;
  readonly #durations = new HistogramFamily(
    'tikv_scheduler_command_duration_seconds',
    'Bucketed histogram of command execution',
    SECONDS,
    KINDS,
  );
  readonly #latchWaits = new HistogramFamily(
    'tikv_scheduler_latch_wait_duration_seconds',
    'Bucketed histogram of latch wait',
    SECONDS,
    KINDS,
  );
  readonly #work = ofKind(
    'scheduler_processing_read_duration_seconds',
    'Processing time of a command before its write',
    SECONDS,
  );
  readonly #blockWaits = ofKind(
    'scheduler_block_read_duration_seconds',
    'Time that a command waited for block reads from disk',
    SECONDS,
  );
  readonly #keysRead = ofKind('scheduler_kv_command_key_read', 'Number of MVCC versions read by a command', COUNTS);
  readonly #keysWritten = ofKind('scheduler_kv_command_key_write', 'Number of keys written by a command', COUNTS);
  readonly #processed = new Float64Array(KINDS.length);
  readonly #total = new Float64Array(KINDS.length);
  readonly #throttled = new HistogramFamily(
    'tikv_scheduler_throttle_duration_seconds',
    'Time for which writes were throttled',
    SECONDS,
  );
  readonly #gcTasks = new GrowingHistogram(
    'tikv_gcworker_gc_task_duration_vec',
    'Duration of a GC task for a region or a range',
    SECONDS,
  );
  readonly #deleted = new GrowingHistogram(
    'tikv_storage_mvcc_gc_delete_versions',
    'Number of MVCC versions deleted by the GC of a region',
    COUNTS,
  );
  readonly #searches = new HistogramFamily(
    'tikv_lock_manager_detect_duration',
    'Duration of deadlock detection',
    SECONDS,
  );
  readonly #queues = new HistogramFamily(
    'tikv_lock_wait_queue_length',
    'Number of requests in the lock wait queue of a key',
    COUNTS,
  );
  readonly #lockWaits = new HistogramFamily(
    'tikv_lock_manager_waiter_lifetime_duration',
    "Duration of waiters' lifetime in seconds",
    SECONDS,
  );

  constructor(txn: TxnStorage) {
    this.#txn = txn;
    txn.waits.onEnd.install((waitedMs) => this.#lockWaits.observe(0, waitedMs / 1000));
    txn.waits.onQueued.install((length) => this.#queues.observe(0, length));
    txn.detector.searched.install((durationMs) => this.#searches.observe(0, durationMs / 1000));
    txn.stats.times.install({
      command: (kind, seconds) => this.#durations.observe(kind, seconds),
      latchWait: (kind, seconds) => this.#latchWaits.observe(kind, seconds),
      worked: (kind, seconds, done) => this.#worked(kind, seconds, done),
      blocked: (kind, seconds) => this.#blockWaits.observe(kind, seconds),
      throttled: (seconds) => this.#throttled.observe(0, seconds),
      gcTask: (task, seconds, deletedVersions) => {
        this.#gcTasks.observe(`task="${task}"`, seconds);
        if (task === 'gc') this.#deleted.observe('key_mode="txn"', deletedVersions);
      },
    });
  }

  // HOT: called for each command that writes.
  #worked(kind: number, seconds: number, { totalVersions, processedVersions, keysWritten }: WorkDone): void {
    this.#work.observe(kind, seconds);
    this.#keysRead.observe(kind, totalVersions);
    this.#keysWritten.observe(kind, keysWritten);
    this.#total[kind] = (this.#total[kind] as number) + totalVersions;
    this.#processed[kind] = (this.#processed[kind] as number) + processedVersions;
  }

  get earlyReads(): number {
    return this.#txn.stats.earlyReads;
  }

  #scanDetails(): string {
    const samples = TXN_COMMANDS.flatMap((req, i): Sample[] => [
      [`req="${req}",cf="write",tag="total_keys"`, this.#total[i] as number],
      [`req="${req}",cf="write",tag="processed_keys"`, this.#processed[i] as number],
    ]);
    return family(
      'tikv_scheduler_kv_scan_details',
      'counter',
      'Number of MVCC versions scanned and processed by commands',
      samples.filter(([, count]) => count !== 0),
    );
  }

  /** `rejected` has the numbers of commands that failed with a region error, with their `type` label. */
  text(rejected: readonly Sample[] = []): string {
    const histograms = [
      this.#durations,
      this.#latchWaits,
      this.#lockWaits,
      this.#work,
      this.#blockWaits,
      this.#keysRead,
      this.#keysWritten,
      this.#throttled,
      this.#gcTasks,
      this.#deleted,
      this.#searches,
      this.#queues,
    ];
    return (
      this.#scheduler(rejected) +
      histograms.map((one) => one.text()).join('') +
      this.#scanDetails() +
      this.#locks() +
      this.#gc()
    );
  }

  #scheduler(rejected: readonly Sample[]): string {
    const { stats, running } = this.#txn;
    const priorities = ['normal', 'low', 'high'].map(
      (name, i): Sample => [`priority="${name}"`, stats.byPriority[i] as number],
    );
    return [
      family('tikv_storage_command_total', 'counter', 'Total number of commands received.', byKind(stats.commands)),
      family('tikv_scheduler_stage_total', 'counter', 'Total number of commands on each stage.', [
        ...byKind(stats.commands).map(([type, count]): Sample => [`${type},stage="new"`, count]),
        ...rejected.map(([type, count]): Sample => [`${type},stage="snapshot_err"`, count]),
      ]),
      family('tikv_scheduler_too_busy_total', 'counter', 'Total count of too busy schedulers', byKind(stats.tooBusy)),
      family('tikv_scheduler_commands_pri_total', 'counter', 'Total count of different priority commands', priorities),
      family('tikv_scheduler_contex_total', 'gauge', 'Total number of pending commands.', [['', running.commands]]),
      family('tikv_scheduler_running_commands', 'gauge', 'Total number of running commands.', [['', running.commands]]),
      family('tikv_scheduler_writing_bytes', 'gauge', 'Total number of writing kv.', [['', running.writingBytes]]),
      family('tikv_unified_read_pool_running_tasks', 'gauge', 'The number of running tasks in the unified read pool', [
        ['name="unified-read-pool",priority="medium"', running.reads],
      ]),
      family('tikv_coprocessor_pending_request', 'gauge', 'Number of coprocessor requests and scans in progress', [
        ['', running.reads],
      ]),
      this.#maxTs(),
    ].join('');
  }

  #maxTs(): string {
    const { maxTs, limit } = this.#txn.concurrency;
    const name = 'tikv_concurrency_manager_max_ts';
    const bound = family(`${name}_limit`, 'gauge', 'Current value of max_ts_limit', [['', limit?.limit ?? 0n]]);
    return family(name, 'gauge', 'Current value of max_ts', [['', maxTs]]) + bound;
  }

  #locks(): string {
    const { waits, detector, memoryLocks, memoryLockBytes } = this.#txn;
    const kept: Sample[] = [
      ['result="success"', memoryLocks.success],
      ['result="full"', memoryLocks.full],
    ];
    const entries: Sample[] = [
      ['type="keys"', waits.queues],
      ['type="waiters"', waits.waiting],
    ];
    const tasks: Sample[] = Object.entries(waits.counts).map(([type, count]) => [`type="${type}"`, count]);
    return [
      family('tikv_in_memory_pessimistic_locking', 'counter', 'Count of different types of locking', kept),
      family('tikv_pessimistic_lock_memory_size', 'gauge', 'Total memory size of pessimistic locks in bytes.', [
        ['', memoryLockBytes],
      ]),
      family('tikv_lock_wait_queue_entries_gauge_vec', 'gauge', 'Statistics of the lock wait queue', entries),
      family('tikv_lock_manager_task_counter', 'counter', 'Total number of tasks lock_manager received', tasks),
      family(
        'tikv_lock_manager_error_counter',
        'counter',
        'Number of lock waits that ended in a deadlock or a timeout',
        [
          ['type="deadlock"', waits.counts.deadlock],
          ['type="timeout"', waits.counts.timeout],
        ],
      ),
      family('tikv_lock_manager_wait_table_status', 'gauge', 'Status of the wait table', [
        ['type="txns"', waits.waiting],
        ['type="locks"', detector.size],
      ]),
      family(
        'tikv_lock_manager_detector_leader_heartbeat',
        'gauge',
        'Whether this store is the deadlock detector leader',
        [['', detector.leads ? 1 : 0]],
      ),
    ].join('');
  }

  #gc(): string {
    const stats = this.#txn.gc?.stats;
    if (stats === undefined) return '';
    return [
      family('tikv_gcworker_autogc_safe_point', 'gauge', 'Safe point used for auto gc', [
        ['type="safe_point"', stats.safePoint],
      ]),
      family('tikv_gcworker_autogc_processed_regions', 'gauge', 'Processed regions by auto gc', [
        ['type="gc"', stats.regions],
      ]),
      family('tikv_gcworker_gc_tasks_vec', 'counter', 'Counter of gc tasks processed by gc_worker', [
        ['task="gc"', stats.regions + stats.filterRounds],
        ['task="unsafe_destroy_range"', stats.destroyedRanges],
      ]),
      family(
        'tikv_gc_worker_too_busy',
        'counter',
        'Number of UnsafeDestroyRange requests rejected because too many were queued',
        [['', this.#txn.stats.gcBusy]],
      ),
      family('tikv_gcworker_gc_task_fail_vec', 'counter', 'Counter of gc tasks that is failed', [
        ['task="gc"', stats.failedRegions],
      ]),
      family('tikv_gcworker_gc_keys', 'counter', 'Counter of keys in write cf affected during gc', [
        ['cf="write",tag="deleted"', stats.deletedVersions],
      ]),
    ].join('');
  }
}
