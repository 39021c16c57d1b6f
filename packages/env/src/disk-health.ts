/**
 * Judges a server's disks by the operations that the server issues anyway. The owner reports the syncs of its log, on
 * which commits wait, and `MonitoredDisk` reports the operations on other files.
 *
 *   healthy --most syncs are slow for 2 s--> slow --syncs are fast for 10 s--> healthy
 *   any state --an operation does not return--> stalled --it returns--> slow
 *
 * Durations are measured in running time, which excludes the periods in which the process was paused or had no CPU.
 * The class has no timer. Its owner calls `check` periodically.
 */
import { dirname } from 'node:path';
import type { Logger } from '@tessera/base';
import type { Clock } from './ports.ts';

export type DiskCondition = 'healthy' | 'slow' | 'stalled';

/** The limit for an operation that requests wait for. A shorter stall costs less than moving the leaders does. */
export const STALL_MS = 1500;
/** The limit for other operations. A busy but healthy disk can take seconds to sync a large SST file. */
export const BACKGROUND_STALL_MS = 5000;
/** Syncs above this latency are slow. They must fall to half of it before the disk counts as healthy again. */
const SLOW_SYNC_MS = 200;
const SLOW_FOR_MS = 2000;
/** A disk that stalls more often than this receives no leaders between its stalls. */
const RECOVERY_MS = 10_000;
const SAMPLES = 5;
/** Another disk must be this many times faster to take over, so that leaders stay in place when all disks are slow. */
const ADVANTAGE = 4;

export interface PendingOperation {
  readonly operation: string;
  readonly path: string;
  readonly limitMs: number;
  readonly sinceMs: number;
}

export interface DiskHealthOptions {
  readonly clock: Clock;
  readonly log: Logger;
  /** The directory of the log whose syncs the owner reports. */
  readonly logDirectory: string;
  /** The longest regular interval between two calls of `check`. */
  readonly checkMs: number;
}

export class DiskHealth {
  readonly #options: DiskHealthOptions;
  readonly #pending = new Set<PendingOperation>();
  readonly #listeners: (() => void)[] = [];
  readonly #polls: (() => void)[] = [];
  #condition: DiskCondition = 'healthy';
  #directory: string;
  #runningMs = 0;
  #observedMs: number;
  #syncs = 0;
  /** When the oldest pending sync started, or when the disk last completed a sync or a step of one. */
  #syncSinceMs = 0;
  /** The start of the sync that is being sampled. Syncs that finish together yield one sample. */
  #sampledSinceMs: number | undefined;
  /** The latest sync latencies, oldest first. */
  readonly #samples: number[] = Array.from({ length: SAMPLES }, () => 0);
  /** The values that the last check found. */
  #syncWaitMs = 0;
  #medianMs = 0;
  #stallMs = 0;
  #lastFastMs = 0;
  #lastSlowSyncMs = 0;
  #lastTroubleMs = 0;

  constructor(options: DiskHealthOptions) {
    this.#options = options;
    this.#directory = options.logDirectory;
    this.#observedMs = options.clock.monotonicMs();
  }

  get condition(): DiskCondition {
    return this.#condition;
  }

  /** The directory that is slow or stalled, or that was most recently. */
  get directory(): string {
    return this.#directory;
  }

  /** Describes the condition for an operator. Undefined if the disk is healthy. */
  get problem(): string | undefined {
    return this.#condition === 'healthy' ? undefined : `the disk of ${this.#directory} is ${this.#condition}`;
  }

  /** Whether the log cannot be synced, so that the server can neither vote nor acknowledge entries. */
  get isLogStalled(): boolean {
    return this.#syncWaitMs >= STALL_MS;
  }

  /** Whether the syncs of the log are fast, whatever the state of other files. */
  get isLogFast(): boolean {
    return Math.max(this.#syncWaitMs, this.#medianMs) <= SLOW_SYNC_MS;
  }

  /** Whether an idle owner should sync its log, because the condition cannot improve without new samples. */
  get needsSample(): boolean {
    return this.#syncs === 0 && this.#medianMs > (this.#condition === 'healthy' ? SLOW_SYNC_MS : SLOW_SYNC_MS / 2);
  }

  /** The delay to announce to other servers. It rises with the first slow operation, before the condition changes. */
  get delayMs(): number {
    const oldest = this.#pending.values().next().value;
    // An operation that may take long on a healthy disk counts for proportionally less.
    const pendingMs = oldest === undefined ? 0 : ((this.#runningMs - oldest.sinceMs) * STALL_MS) / oldest.limitMs;
    return Math.round(Math.max(this.#syncWaitMs, this.#medianMs, this.#samples.at(-1) ?? 0, pendingMs));
  }

  /**
   * Whether leaders should move from this server to one that announces `delayMs`. A server that announces nothing is
   * preferred only to a disk that takes about a second.
   */
  isWorseThan(delayMs = SLOW_SYNC_MS): boolean {
    const ownMs = Math.max(this.#stallMs, this.#medianMs);
    return this.#condition !== 'healthy' && ownMs > SLOW_SYNC_MS && ownMs >= ADVANTAGE * delayMs;
  }

  /** Calls `listener` after each change of the condition. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Calls `poll` at the start of each check, so that it can report the operations of other threads. */
  beforeCheck(poll: () => void): void {
    this.#polls.push(poll);
  }

  #nowMs(): number {
    const { clock, checkMs } = this.#options;
    const nowMs = clock.monotonicMs();
    const elapsedMs = nowMs - this.#observedMs;
    this.#observedMs = nowMs;
    // A late check still counts a little, so that a server without enough CPU time finds a stall eventually.
    this.#runningMs += elapsedMs > 1.5 * checkMs ? checkMs / 4 : elapsedMs;
    return this.#runningMs;
  }

  // HOT
  /** Records the start of a sync of the log. Pass the result to `endSync`. */
  beginSync(): boolean {
    const nowMs = this.#nowMs();
    if (this.#syncs++ === 0) this.#syncSinceMs = nowMs;
    const isSampled = this.#sampledSinceMs === undefined;
    this.#sampledSinceMs ??= nowMs;
    return isSampled;
  }

  endSync(isSampled: boolean): void {
    this.#syncs--;
    this.#syncSinceMs = this.#nowMs();
    if (!isSampled) return;
    const latencyMs = this.#syncSinceMs - (this.#sampledSinceMs ?? 0);
    if (latencyMs > SLOW_SYNC_MS) this.#lastSlowSyncMs = this.#syncSinceMs;
    this.#samples.shift();
    this.#samples.push(latencyMs);
    this.#sampledSinceMs = undefined;
  }

  /**
   * Records that a durable write to `path` has returned. A sync that must first preallocate a segment of the log consists
   * of dozens of such writes, and each waits for a busy event loop. The disk is not stalled while they return.
   */
  wroteDurably(path: string): void {
    if (path.startsWith(this.#options.logDirectory)) this.#syncSinceMs = this.#nowMs();
  }

  /** Discounts the time that the pending syncs have waited so far, because they wait for free space or for the CPU. */
  excuseSyncs(): void {
    this.#syncSinceMs = this.#nowMs();
    if (this.#sampledSinceMs !== undefined) this.#sampledSinceMs = this.#syncSinceMs;
  }

  /** Records the start of an operation on the file at `path`. Pass the result to `end`. */
  begin(operation: string, path: string, limitMs: number): PendingOperation {
    const pending = { operation, path, limitMs, sinceMs: this.#nowMs() };
    this.#pending.add(pending);
    return pending;
  }

  end(pending: PendingOperation): void {
    this.#pending.delete(pending);
  }

  /** Records a read that has blocked the event loop, so that no check could see it. */
  blocked(path: string, waitedMs: number): void {
    this.#options.log.error?.('the disk was stalled: a read blocked the event loop', { path, waitedMs });
    this.#lastTroubleMs = this.#nowMs();
    if (this.#condition === 'healthy') this.#enter('slow', dirname(path));
  }

  /** Updates the condition. */
  check(): void {
    for (const poll of this.#polls) poll();
    const { log, logDirectory } = this.#options;
    const nowMs = this.#nowMs();
    this.#syncWaitMs = this.#syncs > 0 ? nowMs - this.#syncSinceMs : 0;
    this.#medianMs = this.#samples.toSorted((a, b) => a - b)[SAMPLES >> 1] ?? 0;
    // The oldest operation is the cause. Later ones may only be waiting for a thread.
    const overdue = [...this.#pending].find(({ sinceMs, limitMs }) => nowMs - sinceMs >= limitMs);
    this.#stallMs = Math.max(nowMs - (overdue?.sinceMs ?? nowMs), this.isLogStalled ? this.#syncWaitMs : 0);
    if (this.#medianMs <= SLOW_SYNC_MS) this.#lastFastMs = nowMs;
    if (this.#stallMs > 0 || this.#medianMs > SLOW_SYNC_MS / 2) this.#lastTroubleMs = nowMs;

    const directory = this.#directory;
    if (this.#stallMs > 0) {
      if (this.#condition === 'stalled') return;
      const { operation = 'sync', path = logDirectory } = overdue ?? {};
      const waitedMs = Math.round(this.#stallMs);
      log.error?.('the disk is stalled: an operation has not returned', { operation, path, waitedMs });
      this.#enter('stalled', overdue === undefined ? logDirectory : dirname(path));
    } else if (this.#condition === 'stalled') {
      log.info?.('the stalled disk responds again', { directory });
      this.#enter('slow', directory);
    } else if (this.#condition === 'healthy' && this.#lastSlowSyncMs - this.#lastFastMs >= SLOW_FOR_MS) {
      log.warn?.('the disk is slow', { directory: logDirectory, syncMs: Math.round(this.#medianMs) });
      this.#enter('slow', logDirectory);
    } else if (this.#condition === 'slow' && nowMs - this.#lastTroubleMs >= RECOVERY_MS) {
      log.info?.('the disk is healthy again', { directory });
      this.#enter('healthy', directory);
    }
  }

  #enter(condition: DiskCondition, directory: string): void {
    this.#condition = condition;
    this.#directory = directory;
    for (const listener of this.#listeners) listener();
  }
}
