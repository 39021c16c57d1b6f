/**
 * Garbage collection inside the engine. Compactions drop MVCC versions below the GC safe point, and SST files with much
 * garbage are compacted. `advance` is called for each new safe point, and SST files are also checked periodically and
 * soon after a range deletion.
 */
import { describeError, type Logger } from '@tessera/base';
import { type GcSafePoints, hasAdvanced } from '@tessera/codec';
import type { LsmEngine, LsmOptions } from '@tessera/engine';
import { type Clock, PeriodicTask, type Timer } from '@tessera/env';
import { type MvccPolicySettings, mvccPolicy } from '@tessera/storage';
import { ITEMS, type StoreConfig } from '../../config/items.ts';
import { apiOf } from '../../config/storage-api.ts';

/** TiKV's thresholds apply to a region, which corresponds to about ten of our SST files. */
const TABLES_PER_REGION = 10;

const INTERVAL = 'raftstore.region-compact-check-interval';
/**
 * The check does not see versions in memtables, nor the older versions that they shadow in SST files. A new safe point
 * therefore triggers a flush, unless the memtables are small or the previous safe point has just triggered one.
 */
const FLUSHED_BYTES_MIN = 1024 * 1024; // DRAWN: 1024
const FLUSH_PAUSE_MS = 60_000; // DRAWN: 1000
/** The check after a range deletion flushes the memtables. Deletions within this time share one check. */
const RANGE_DELETION_DELAY_MS = 5000; // DRAWN: 200

export class EngineGc {
  readonly #clock: Clock;
  readonly #log: Logger;
  #config: StoreConfig;
  #safePoints: GcSafePoints = { safePoint: 0n };
  #engine: LsmEngine | undefined;
  readonly #checks: PeriodicTask;
  #deletionTimer: Timer | undefined;
  #checking = false;
  #again = false;
  /** Set while `gc.ratio-threshold` is negative, and afterwards until the memtables have been flushed. */
  #isPaused: boolean;
  #flushedMs = Number.NEGATIVE_INFINITY;

  constructor({ clock }: { readonly clock: Clock }, log: Logger, config: StoreConfig) {
    this.#clock = clock;
    this.#log = log;
    this.#config = config;
    this.#isPaused = config['gc.ratio-threshold'] < 0;
    const check = (): void => {
      if (this.#config['gc.ratio-threshold'] >= 0) this.#resume();
      if (this.#config[INTERVAL] > 0) this.#check();
    };
    // Raw keys expire without any write, and only this check finds them.
    const hasRawTtl = (): boolean => this.#config['storage.enable-ttl'];
    this.#checks = new PeriodicTask(clock, () => this.#config[INTERVAL] || ITEMS[INTERVAL].default, check, hasRawTtl);
  }

  get safePoint(): bigint {
    return this.#safePoints.safePoint;
  }

  /** The safe points that compactions apply at the moment. */
  get effectiveSafePoints(): GcSafePoints {
    return this.#config['gc.enable-compaction-filter'] && !this.#isPaused ? this.#safePoints : { safePoint: 0n };
  }

  /** The options to pass to `LsmEngine.open`. */
  get engineOptions(): Pick<LsmOptions, 'policy' | 'garbage' | 'onRangeDeletion'> {
    return {
      policy: { module: mvccPolicy, settings: () => this.#settings() },
      garbage: garbageOptions(this.#config),
      onRangeDeletion: () => this.#checkSoon(),
    };
  }

  /** `engine` must have been opened with {@link engineOptions}. */
  start(engine: LsmEngine): void {
    this.#engine = engine;
    this.#checks.start();
  }

  configure(config: StoreConfig): void {
    const intervalMs = this.#config[INTERVAL];
    this.#config = config;
    if (config['gc.ratio-threshold'] < 0) this.#isPaused = true;
    else this.#resume();
    if (this.#checks.isStarted && config[INTERVAL] !== intervalMs) this.#checks.start();
  }

  /**
   * BR pauses GC while it applies versions out of order. The compaction filter does not see memtables, so it could drop
   * a delete whose older put has not been flushed yet. GC therefore resumes only after a flush.
   */
  #resume(): void {
    if (!this.#isPaused) return;
    const config = this.#config;
    this.#engine?.flush({ inBackground: true }).then(
      () => {
        if (this.#config === config) this.#isPaused = false;
      },
      // The engine logs the failure, and the next periodic check tries again.
      () => {},
    );
  }

  /** Advances the safe point, below which no read will ever happen. A lower value is ignored. */
  advance(safePoints: GcSafePoints): void {
    if (!hasAdvanced(this.#safePoints, safePoints)) return;
    this.#safePoints = safePoints;
    const nowMs = this.#clock.monotonicMs();
    const engine = this.#engine;
    const isFlushDue = nowMs - this.#flushedMs >= FLUSH_PAUSE_MS && this.#config['gc.enable-compaction-filter'];
    if (!isFlushDue || engine === undefined || engine.signals().memtableBytes < FLUSHED_BYTES_MIN) {
      this.#check();
      return;
    }
    this.#flushedMs = nowMs;
    // The engine logs a failed flush. The SST files are worth checking either way.
    const check = (): void => this.#check();
    engine.flush({ inBackground: true }).then(check, check);
  }

  close(): void {
    this.#checks.stop();
    this.#deletionTimer?.cancel();
    this.#engine = undefined;
  }

  #settings(): MvccPolicySettings {
    return {
      ...this.effectiveSafePoints,
      api: apiOf(this.#config),
      nowSeconds: this.#isPaused ? 0 : Math.floor(this.#clock.wallMs() / 1000),
    };
  }

  #checkSoon(): void {
    if (this.#engine === undefined) return;
    this.#deletionTimer ??= this.#clock.setTimer(RANGE_DELETION_DELAY_MS, () => {
      this.#deletionTimer = undefined;
      this.#check();
    });
  }

  /** Runs at most one check at a time. */
  #check(): void {
    if (this.#checking || this.#engine === undefined) {
      this.#again = this.#checking;
      return;
    }
    this.#checking = true;
    this.#engine
      .collectGarbage()
      .catch((error) => {
        if (this.#engine !== undefined)
          this.#log.warn?.('failed to check SST files for garbage', { error: describeError(error) });
      })
      .finally(() => {
        this.#checking = false;
        if (!this.#again) return;
        this.#again = false;
        this.#check();
      });
  }
}

/** Returns the thresholds at which an SST file is compacted for its garbage. */
export function garbageOptions(config: StoreConfig): NonNullable<LsmOptions['garbage']> {
  return {
    tombstonesMin: config['raftstore.region-compact-min-tombstones'] / TABLES_PER_REGION,
    tombstonesPercent: config['raftstore.region-compact-tombstones-percent'],
    redundantMin: config['raftstore.region-compact-min-redundant-rows'] / TABLES_PER_REGION,
    redundantPercent: config['raftstore.region-compact-redundant-rows-percent'],
  };
}
