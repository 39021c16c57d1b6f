/**
 * Throttles foreground writes when the engine cannot keep up (TiKV's `storage.flow-control.*`). This is a pure state
 * machine: it takes engine signals, write sizes and the time, and returns delays and rejections.
 *
 * - If the number of memtables or L0 files exceeds its threshold, writes are rate-limited. The limit starts at the
 *   recent write throughput, or at the flush throughput if that is lower, and falls smoothly to a tenth of it at twice
 *   the threshold. At twice the memtable threshold, writes stop to bound memory use. A flush frees all of its
 *   memtables at once, so the limit also spreads the remaining memtables over the time that the flush may still take.
 * - When the backlog has gone, a steady limit remains for as long as writers reach it (`steady-rate.ts`).
 * - Between the soft and hard limits for pending compaction bytes, a growing fraction of writes is rejected. At the
 *   hard limit, all are.
 *
 * Raft apply and reads, which come after this gate, therefore never encounter a write stall in the engine.
 */
import type { EngineSignals } from '@tessera/engine';
import { FlushSpeed } from './flush-speed.ts';
import { SteadyRate } from './steady-rate.ts';

export interface FlowControlConfig {
  readonly enable: boolean;
  /** The number of immutable memtables waiting to be flushed above which writes are throttled. */
  readonly memtablesThreshold: number;
  readonly l0FilesThreshold: number;
  readonly softPendingCompactionBytesLimit: number;
  readonly hardPendingCompactionBytesLimit: number;
}

/** The result of {@link FlowController.admit} for a rejected write. */
export const REFUSED = -1;

/** The minimum rate limit. A store that accepts no writes at all could not recover by deleting data. */
const RATE_MIN = 16 * 1024;
/**
 * The minimum fraction of the base rate, so that writes progress every second. Compaction still catches up at this
 * rate.
 */
const RATE_SHARE_MIN = 0.1;
/** A lower bound for the initial rate limit, which is otherwise the recent write throughput. */
const BASE_RATE_MIN = 1024 * 1024; // DRAWN: 16_384
/** The remaining time that is assumed for a flush that has just started. */
const FLUSH_MS_MIN = 2000;
/** The part of the last memtable that is spread over the remaining time, so that it outlasts a very long flush. */
const LAST_MEMTABLE_SHARE = 1 / 8;
/** Below the thresholds, writers may use the quota that they have left unused during this time. */
const BURST_MS = 100;
/** Throughput is sampled in intervals of this length. The estimate is the 90th percentile of the last 5 s. */
const SAMPLE_MS = 100;
const SAMPLES = 50;
/** A write that would wait longer than this is rejected, because most clients time out by then. */
export const WAIT_MS_MAX = 10_000;
/** The weight of a new sample of pending compaction bytes in the moving average, as in TiKV. */
const PENDING_WEIGHT = 0.6;

export class FlowController {
  #config: FlowControlConfig;
  /** 0 up to the threshold and 1 at twice the threshold, for memtables or L0 files, whichever is worse. */
  #severity = 0;
  /** There is no memory for more memtables. */
  #isFull = false;
  readonly #speed = new FlushSpeed();
  readonly #steady = new SteadyRate();
  /** Set in import mode, where writes are throttled only by memtables and not by compaction. */
  #ignoresCompactions = false;
  #reason = '';
  /** The rate limit in bytes per second, or Infinity. */
  #rate = Number.POSITIVE_INFINITY;
  /** The write throughput when throttling began. */
  #baseRate = 0;
  /** The time at which the bytes admitted so far will have been paid for at the rate limit. */
  #paidUntilMs = 0;
  #pendingBytes = 0;
  #discardRatio = 0;
  /** The accumulated fraction of a write that is still to be rejected. */
  #discardDebt = 0;
  readonly #samples = new Float64Array(SAMPLES);
  #sampleAt = 0;
  #sampleBytes = 0;
  #sampleStartMs = 0;
  /** Cumulative counters. */
  delayed = 0;
  refused = 0;

  constructor(config: FlowControlConfig) {
    this.#config = config;
  }

  configure(config: FlowControlConfig): void {
    this.#config = config;
  }

  /** True if writes are neither delayed nor rejected. */
  get idle(): boolean {
    return this.#rate === Number.POSITIVE_INFINITY && this.#discardRatio === 0;
  }

  /** The rate limit in bytes per second, or Infinity. */
  get rate(): number {
    return this.#rate;
  }

  get discardRatio(): number {
    return this.#discardRatio;
  }

  /** The recent write throughput in bytes per second. */
  get flow(): number {
    const sorted = this.#samples.slice().sort();
    return ((sorted[Math.floor(SAMPLES * 0.9)] as number) * 1000) / SAMPLE_MS;
  }

  /** A readable reason for the throttling, or an empty string. */
  get reason(): string {
    return this.#reason;
  }

  /**
   * Updates the state from the engine's signals. Call it several times per second while there are writes. Returns the
   * factor by which to scale the remaining delay of writes that were admitted at a lower rate: 1 if the rate has not
   * risen, 0 if the limit was lifted.
   */
  observe(signals: EngineSignals, nowMs: number): number {
    const before = this.#rate;
    this.#adapt(signals, nowMs);
    if (this.#rate <= before) return 1;
    const left = before / this.#rate;
    this.#paidUntilMs = shortened(this.#paidUntilMs, nowMs, left);
    return left;
  }

  #adapt(signals: EngineSignals, nowMs: number): void {
    this.#closeSamples(nowMs);
    this.#speed.observe(signals, nowMs);
    if (!this.#config.enable) {
      this.#lift();
      this.#discardRatio = 0;
      return;
    }
    const { memtablesThreshold, l0FilesThreshold } = this.#config;
    const files = this.#ignoresCompactions ? 0 : Math.max(...signals.level0Files);
    const byMemtables = excess(signals.immutableMemtables, memtablesThreshold);
    const byFiles = excess(files, l0FilesThreshold);
    this.#observePending(this.#ignoresCompactions ? [0] : signals.pendingCompactionBytes);
    const severity = Math.max(byMemtables, byFiles);
    const { bytesPerSec: flushRate, sustainedBytesPerSec: sustainedRate } = this.#speed;
    if (severity > 0) this.#steady.extend(nowMs);
    const memtables = signals.immutableMemtables / memtablesThreshold;
    const steadyRate = this.#steady.update(memtables, files / l0FilesThreshold, sustainedRate, nowMs);
    if (severity === 0) {
      this.#lift();
      this.#rate = Math.max(RATE_MIN, steadyRate);
      if (Number.isFinite(steadyRate)) this.#reason = 'writes arrive faster than flushes and compactions proceed';
      return;
    }
    this.#reason =
      byMemtables >= byFiles
        ? `${signals.immutableMemtables} memtables are waiting to be flushed`
        : `${files} L0 files are waiting for compaction`;
    if (this.#rate === Number.POSITIVE_INFINITY) {
      this.#baseRate = Math.max(this.flow, BASE_RATE_MIN);
      this.#paidUntilMs = nowMs;
    }
    this.#severity = severity;
    this.#isFull = byMemtables >= 1;
    const baseRate = Math.min(this.#baseRate, flushRate);
    if (byFiles > 0 && Number.isFinite(sustainedRate))
      this.#steady.lowerTo(shareAt(byFiles) * Math.min(1, this.#baseRate / sustainedRate));
    this.#rate = Math.max(
      RATE_MIN,
      Math.min(shareAt(severity) * baseRate, steadyRate, this.#rateWithinMemory(signals)),
    );
  }

  /** Assumes that the flush in progress takes as long again as it has taken so far, so it needs no measured speed. */
  #rateWithinMemory({ immutableMemtables, memtableBytes }: EngineSignals): number {
    const { memtablesThreshold } = this.#config;
    if (immutableMemtables <= memtablesThreshold || memtableBytes === 0) return Number.POSITIVE_INFINITY;
    // The active memtable may be almost full, so it does not count as free.
    const free = Math.max(LAST_MEMTABLE_SHARE, 2 * memtablesThreshold - immutableMemtables - 1);
    const leftBytes = (free * memtableBytes) / (immutableMemtables + 1);
    return (leftBytes * 1000) / Math.max(FLUSH_MS_MIN, this.#speed.runningMs);
  }

  /** True while there is no memory for more memtables. */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** Whether {@link admit} would reject a write now, for a reason that the next flush or compaction may remove. */
  isBlocked(nowMs: number): boolean {
    return this.#rate !== Number.POSITIVE_INFINITY && (this.#isFull || this.#paidUntilMs - nowMs > WAIT_MS_MAX);
  }

  /** Returns the delay in milliseconds for a write of `bytes`, or {@link REFUSED}. */
  admit(bytes: number, nowMs: number): number {
    if (this.#discards()) return this.#refuse(`${this.#pendingBytes} bytes are pending compaction`);
    if (this.#rate === Number.POSITIVE_INFINITY) {
      this.#count(bytes, nowMs);
      return 0;
    }
    const waitMs = Math.max(0, this.#paidUntilMs - nowMs);
    if (this.isBlocked(nowMs)) return this.#refuse(this.#reason);
    this.#paidUntilMs =
      Math.max(this.#paidUntilMs, this.#severity > 0 ? nowMs : nowMs - BURST_MS) + (bytes * 1000) / this.#rate;
    this.#count(bytes, nowMs);
    if (waitMs === 0) return 0;
    this.delayed++;
    this.#steady.extend(nowMs + waitMs);
    return waitMs;
  }

  #count(bytes: number, nowMs: number): void {
    this.#closeSamples(nowMs);
    this.#sampleBytes += bytes;
  }

  #refuse(reason: string): number {
    this.#reason = reason;
    this.refused++;
    return REFUSED;
  }

  #lift(): void {
    this.#severity = 0;
    this.#isFull = false;
    this.#rate = Number.POSITIVE_INFINITY;
    if (this.#discardRatio === 0) this.#reason = '';
  }

  #closeSamples(nowMs: number): void {
    // An idle period yields empty samples, up to the size of the window.
    const over = Math.floor((nowMs - this.#sampleStartMs) / SAMPLE_MS);
    if (over <= 0) return;
    for (let i = 0; i < Math.min(over, SAMPLES); i++) {
      this.#samples[this.#sampleAt] = i === 0 ? this.#sampleBytes : 0;
      this.#sampleAt = (this.#sampleAt + 1) % SAMPLES;
    }
    this.#sampleBytes = 0;
    this.#sampleStartMs += over * SAMPLE_MS;
  }

  #observePending(pendingBytes: readonly number[]): void {
    const { softPendingCompactionBytesLimit: soft, hardPendingCompactionBytesLimit: hard } = this.#config;
    const worst = Math.max(...pendingBytes);
    this.#pendingBytes = worst;
    if (worst >= hard) {
      this.#discardRatio = 1;
      return;
    }
    // Interpolate on a logarithmic scale.
    const target = worst <= soft ? 0 : Math.log2(worst / soft) / Math.log2(hard / soft);
    const next = this.#discardRatio + (target - this.#discardRatio) * PENDING_WEIGHT;
    // Snap to zero, which the moving average would never reach.
    this.#discardRatio = target === 0 && next < 0.01 ? 0 : next;
    if (this.#discardRatio === 0) this.#discardDebt = 0;
  }

  /** Rejects the current fraction of writes evenly and deterministically. */
  #discards(): boolean {
    if (this.#discardRatio === 0) return false;
    this.#discardDebt += this.#discardRatio;
    if (this.#discardDebt < 1) return false;
    this.#discardDebt -= 1;
    return true;
  }

  setImportMode(isImporting: boolean): void {
    this.#ignoresCompactions = isImporting;
  }
}

/** Returns the end of a wait whose remaining time is scaled by `left`. */
export function shortened(untilMs: number, nowMs: number, left: number): number {
  return Math.min(untilMs, nowMs + (untilMs - nowMs) * left);
}

function shareAt(severity: number): number {
  return RATE_SHARE_MIN + (1 - RATE_SHARE_MIN) * (1 - severity) ** 2;
}

/** Returns 0 up to the threshold, rising to 1 at twice the threshold. */
function excess(value: number, threshold: number): number {
  return Math.min(1, Math.max(0, (value - threshold) / Math.max(1, threshold)));
}
