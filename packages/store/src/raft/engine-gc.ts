/**
 * Garbage collection inside the engine: compactions drop MVCC versions below the GC safe point, and tables full of garbage are rewritten. The code that learns a new
 * safe point calls `advance`; besides, tables are looked at once in a while.
 */
import { describeError, type Logger } from '@tessera/base';
import type { LsmEngine, LsmOptions } from '@tessera/engine';
import type { Clock, Timer } from '@tessera/env';
import { type MvccPolicySettings, mvccPolicy } from '@tessera/storage';
import type { StoreConfig } from '../config/items.ts';
import { apiOf } from '../config/storage-api.ts';

/** TiKV's limits are for regions, about ten tables of ours. */
const TABLES_PER_REGION = 10;

const INTERVAL = 'raftstore.region-compact-check-interval';
/** Versions in memory are not looked at, nor those that they hide in tables. So a new safe point flushes them, unless they are few or the last one has just done that. */
const FLUSHED_BYTES_MIN = 1024 * 1024;
const FLUSH_PAUSE_MS = 60_000;

export class EngineGc {
  readonly #clock: Clock;
  readonly #log: Logger;
  #config: StoreConfig;
  #safePoint = 0n;
  #engine: LsmEngine | undefined;
  #timer: Timer | undefined;
  #looking = false;
  #again = false;
  /** Set while `gc.ratio-threshold` is negative, and afterwards until the memtables have been flushed. */
  #isPaused: boolean;
  #flushedMs = Number.NEGATIVE_INFINITY;

  constructor({ clock }: { readonly clock: Clock }, log: Logger, config: StoreConfig) {
    this.#clock = clock;
    this.#log = log;
    this.#config = config;
    this.#isPaused = config['gc.ratio-threshold'] < 0;
  }

  get safePoint(): bigint {
    return this.#safePoint;
  }

  /** For `LsmEngine.open`. */
  get engineOptions(): Pick<LsmOptions, 'policy' | 'garbage'> {
    const config = this.#config;
    return {
      policy: { module: mvccPolicy, settings: () => this.#settings() },
      garbage: {
        tombstonesMin: config['raftstore.region-compact-min-tombstones'] / TABLES_PER_REGION,
        tombstonesPercent: config['raftstore.region-compact-tombstones-percent'],
        redundantMin: config['raftstore.region-compact-min-redundant-rows'] / TABLES_PER_REGION,
        redundantPercent: config['raftstore.region-compact-redundant-rows-percent'],
      },
    };
  }

  /** The engine opened with {@link engineOptions}. */
  start(engine: LsmEngine): void {
    this.#engine = engine;
    this.#arm();
  }

  configure(config: StoreConfig): void {
    const intervalMs = this.#config[INTERVAL];
    this.#config = config;
    if (config['gc.ratio-threshold'] < 0) this.#isPaused = true;
    else this.#resume();
    if (this.#timer === undefined || config[INTERVAL] === intervalMs) return;
    this.#timer.cancel();
    this.#arm();
  }

  /**
   * BR pauses GC while it applies versions out of order. The compaction filter does not see memtables, so it could drop a
   * delete whose older put has not been flushed yet. GC therefore resumes only after a flush.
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

  /** Reads below `safePoint` are over for good. Never goes back. */
  advance(safePoint: bigint): void {
    if (safePoint <= this.#safePoint) return;
    this.#safePoint = safePoint;
    const nowMs = this.#clock.monotonicMs();
    const engine = this.#engine;
    const isFlushDue = nowMs - this.#flushedMs >= FLUSH_PAUSE_MS && this.#config['gc.enable-compaction-filter'];
    if (!isFlushDue || engine === undefined || engine.signals().memtableBytes < FLUSHED_BYTES_MIN) {
      this.#look();
      return;
    }
    this.#flushedMs = nowMs;
    // The engine tells of a flush that fails. Tables are worth a look all the same.
    const look = (): void => this.#look();
    engine.flush({ inBackground: true }).then(look, look);
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#engine = undefined;
  }

  #settings(): MvccPolicySettings {
    return {
      safePoint: this.#config['gc.enable-compaction-filter'] && !this.#isPaused ? this.#safePoint : 0n,
      api: apiOf(this.#config),
      nowSeconds: this.#isPaused ? 0 : Math.floor(this.#clock.wallMs() / 1000),
    };
  }

  #arm(): void {
    this.#timer = this.#clock.setTimer(this.#config[INTERVAL], () => {
      if (this.#config['gc.ratio-threshold'] >= 0) this.#resume();
      this.#look();
      if (this.#engine !== undefined) this.#arm();
    });
  }

  /** One look at a time. */
  #look(): void {
    if (this.#looking || this.#engine === undefined) {
      this.#again = this.#looking;
      return;
    }
    this.#looking = true;
    this.#engine
      .collectGarbage()
      .catch((error) => {
        if (this.#engine !== undefined) this.#log.warn?.('cannot look for garbage', { error: describeError(error) });
      })
      .finally(() => {
        this.#looking = false;
        if (!this.#again) return;
        this.#again = false;
        this.#look();
      });
  }
}
