/**
 * Garbage collection of old MVCC versions and orphaned locks in a cluster without TiDB. The PD leader decides when to
 * run, and an internal client does the work.
 *
 * - With `gc.enable`, the collector resolves all transactions older than `gc.life-time` and then advances the safe
 *   point to that time.
 * - Regardless of that setting, it resolves expired transactions when the cluster's resolved timestamp has stalled for
 *   two minutes, because log backups, change feeds and stale reads wait for that timestamp.
 */
import { describeError, isoTime, type Logger } from '@tessera/base';
import { physicalMsOf } from '@tessera/codec';
import type { Clock } from '@tessera/env';
import type { PdConfig } from '@tessera/pd/core';

/** The client methods that the collector needs. */
export interface Collecting {
  gc(options: { readonly keepMs: number }): Promise<{ readonly safePoint: bigint; readonly resolvedLocks: number }>;
  resolveLocks(options: { readonly allKeyspaces: boolean }): Promise<number>;
  close(): Promise<void>;
}

/** Long enough for another transaction to resolve the locks of a crashed client, or for a store to restart. */
const STALL_MS = 120_000;
/** Leaves time to enable garbage collection in a new cluster. */
const FIRST_WARNING_MS = 600_000;
const WARNING_INTERVAL_MS = 86_400_000;

export interface GarbageCollectorParts {
  readonly clock: Clock;
  readonly log: Logger;
  readonly config: () => Pick<PdConfig, 'gc.enable' | 'gc.life-time' | 'gc.run-interval'>;
  /** Returns 0n until the stores have reported. */
  readonly minResolvedTs: () => bigint;
  /** Whether a TiDB server is running, which resolves old locks itself. */
  readonly hasTidb: () => boolean;
  /** Whether the safe point applies to data of TiDB, which runs its own GC and may retain versions for longer. */
  readonly isLeftToTidb: () => boolean;
  /** Returns why nothing collects garbage in this cluster, if that is the case. */
  readonly problem: () => { readonly what: string; readonly todo: string } | undefined;
  readonly connect: () => Promise<Collecting>;
}

export class GarbageCollector {
  readonly #parts: GarbageCollectorParts;
  #collectedMs: number;
  /**
   * The time of the last scan for all locks. A collection does not count: it sees only those older than its safe point.
   */
  #scannedMs: number;
  #warningDueMs: number;
  #isRunning = false;
  #hasStopped = false;
  #client: Collecting | undefined;

  constructor(parts: GarbageCollectorParts) {
    this.#parts = parts;
    this.#collectedMs = parts.clock.monotonicMs();
    this.#scannedMs = this.#collectedMs;
    this.#warningDueMs = this.#collectedMs + FIRST_WARNING_MS;
  }

  /** Aborts a run that is in progress. */
  stop(): void {
    this.#hasStopped = true;
    void this.#client?.close();
  }

  /** Starts a run if one is due. Call it frequently. Never rejects. */
  async tick(): Promise<void> {
    const { clock, config, log } = this.#parts;
    const nowMs = clock.monotonicMs();
    const { 'gc.enable': isEnabled, 'gc.life-time': keepMs, 'gc.run-interval': intervalMs } = config();
    const problem = nowMs >= this.#warningDueMs ? this.#parts.problem() : undefined;
    if (problem !== undefined) {
      this.#warningDueMs = nowMs + WARNING_INTERVAL_MS;
      log.warn?.(`${problem.what} ${problem.todo}`);
    }
    const isStalled = this.#isStalled(nowMs);
    const collects = !isStalled && isEnabled && nowMs - this.#collectedMs >= intervalMs;
    if (this.#isRunning || !(collects || isStalled)) return;
    this.#isRunning = true;
    try {
      await this.#run(collects ? keepMs : undefined);
    } catch (error) {
      if (!this.#hasStopped) log.warn?.('garbage collection failed', { error: describeError(error) });
    } finally {
      if (collects) this.#collectedMs = clock.monotonicMs();
      else this.#scannedMs = clock.monotonicMs();
      this.#isRunning = false;
    }
  }

  /**
   * Returns whether the resolved timestamp has stalled and no recent run has scanned for the locks that may block it.
   */
  #isStalled(nowMs: number): boolean {
    const { clock, minResolvedTs, hasTidb } = this.#parts;
    if (nowMs - this.#scannedMs < STALL_MS) return false;
    const resolved = minResolvedTs();
    return resolved > 0n && clock.wallMs() - physicalMsOf(resolved) > STALL_MS && !hasTidb();
  }

  /** If `keepMs` is undefined, the run only resolves locks. */
  async #run(keepMs: number | undefined): Promise<void> {
    const { connect, log, isLeftToTidb } = this.#parts;
    if (keepMs !== undefined && isLeftToTidb()) {
      log.info?.('gc.enable has no effect because TiDB runs garbage collection in this cluster');
      return;
    }
    const client = await connect();
    this.#client = client;
    try {
      // The collector was stopped while it was connecting.
      if (this.#hasStopped) return;
      if (keepMs === undefined) {
        const resolvedLocks = await client.resolveLocks({ allKeyspaces: true });
        if (resolvedLocks > 0) log.info?.('resolved the locks of expired transactions', { resolvedLocks });
      } else {
        const { safePoint, resolvedLocks } = await client.gc({ keepMs });
        const before = isoTime(physicalMsOf(safePoint));
        log.info?.('advanced the GC safe point', { before, resolvedLocks });
      }
    } finally {
      await client.close();
    }
  }
}
