/** Log backup metrics of a store, under TiKV's names (`components/backup-stream/src/metrics.rs`). */
import { exponentialBuckets, family, GrowingHistogram } from '@tessera/profiling/metrics';

/** The current log backup state of a store. */
export interface LogBackupState {
  /** Undefined if there is no log backup task. */
  readonly task: { readonly name: string; readonly paused: boolean } | undefined;
  readonly failing: boolean;
  readonly regions: number;
  readonly waitingScans: number;
  readonly scans: number;
  /** The size of the changes that have not been flushed yet. */
  readonly bytes: number;
  /** The region with the oldest checkpoint. */
  readonly least: { readonly regionId: number; readonly checkpoint: bigint } | undefined;
}

const SECONDS = exponentialBuckets(0.001, 2, 20);
const BYTES = exponentialBuckets(1024, 2, 24);
const [RUNNING, PAUSED, FAILING] = [0, 1, 2];

export class LogBackupMetrics {
  readonly #flushSeconds = new GrowingHistogram(
    'tikv_log_backup_flush_duration_sec',
    'Time to flush changes to the log backup storage',
    SECONDS,
  );
  readonly #flushBytes = new GrowingHistogram(
    'tikv_log_backup_flush_file_size',
    'Bytes of changes in a log backup flush',
    BYTES,
  );
  readonly #scanSeconds = new GrowingHistogram(
    'tikv_log_backup_initial_scan_duration_sec',
    'Duration of the initial log backup scan of a region',
    SECONDS,
  );
  readonly #scanBytes = new GrowingHistogram(
    'tikv_log_backup_incremental_scan_bytes',
    'Bytes of changes found by an initial log backup scan',
    BYTES,
  );
  #errors = 0;

  flushed(durationMs: number, sizeBytes: number): void {
    this.#flushSeconds.observe('stage="save_files"', durationMs / 1000);
    this.#flushBytes.observe('', sizeBytes);
  }

  scanned(durationMs: number, sizeBytes: number): void {
    this.#scanSeconds.observe('', durationMs / 1000);
    this.#scanBytes.observe('', sizeBytes);
  }

  failed(): void {
    this.#errors++;
  }

  text({ task, failing, regions, waitingScans, scans, bytes, least }: LogBackupState): string {
    const status = task?.paused === true ? PAUSED : failing ? FAILING : RUNNING;
    const ofTask = (value: number | bigint): [string, number | bigint][] =>
      task === undefined ? [] : [[`task="${task.name.replace(/[\\"\n]/g, '_')}"`, value]];
    const { regionId = 0, checkpoint = 0n } = least ?? {};
    return [
      family('tikv_log_backup_enabled', 'gauge', 'Whether log-backup.enable is set', [['', 1]]),
      family(
        'tikv_log_backup_task_status',
        'gauge',
        'Status of the log backup task: 0 is running, 1 is paused, 2 is failing',
        ofTask(status),
      ),
      family(
        'tikv_log_backup_observed_region',
        'gauge',
        'Number of regions that the log backup observes on this store',
        [['', regions]],
      ),
      family(
        'tikv_log_backup_active_subscription_number',
        'gauge',
        'Number of active log backup region subscriptions',
        [['', regions]],
      ),
      family('tikv_log_backup_pending_initial_scan', 'gauge', 'Number of queued and running initial log backup scans', [
        ['stage="queuing"', waitingScans],
        ['stage="executing"', scans],
      ]),
      family('tikv_log_backup_heap_memory', 'gauge', 'Bytes of log backup changes that have not been flushed yet', [
        ['', bytes],
      ]),
      family(
        'tikv_log_backup_store_checkpoint_ts',
        'gauge',
        'Minimum log backup checkpoint of the regions on this store, by task',
        ofTask(checkpoint),
      ),
      family(
        'tikv_log_backup_store_last_checkpoint_ts',
        'gauge',
        'Minimum log backup checkpoint of the regions on this store',
        [['', checkpoint]],
      ),
      family(
        'tikv_log_backup_store_last_checkpoint_region_id',
        'gauge',
        'Id of the region with the minimum log backup checkpoint',
        [['', regionId]],
      ),
      family('tikv_log_backup_errors', 'counter', 'Number of failed log backup flushes', [['type="Io"', this.#errors]]),
      ...[this.#flushSeconds, this.#flushBytes, this.#scanSeconds, this.#scanBytes].map((one) => one.text()),
    ].join('');
  }
}
