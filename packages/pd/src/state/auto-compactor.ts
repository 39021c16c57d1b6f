/**
 * Compacts old revisions automatically, so that the history of frequently changed keys (such as the timestamp window)
 * does not grow without bound. It retains either a period of time or a number of revisions, as far as the quota allows.
 */
import { fromLatin1, latin1, prefixEnd } from '@tessera/base';
import { PD_KEYS, physicalMsOf } from '@tessera/codec';
import type { Clock } from '@tessera/env';
import { restartsOfNames } from '@tessera/history';
import type { LeaderLog } from './leader-log.ts';

export type Retention = { readonly kind: 'periodic' | 'revision'; readonly amount: number };

/** The compaction interval in revision mode. */
const REVISION_INTERVAL_MS = 300_000;
/** A compaction removes about one of this many parts of the history. */
const STEPS = 10;
/**
 * History consists of many small versions, and every snapshot encodes all of them without yielding. If they filled the
 * default quota, that would take longer than an election timeout. A quarter is five minutes of 200 changefeeds.
 */
const HISTORY_SHARE = 1 / 4;
/** A small quota is not divided, because this much history is cheap. */
const HISTORY_BYTES_MIN = 16 << 20;
/** A start compacts only this many revisions or more, so that most openings of an embedded database write nothing for it. */
const START_REVISIONS_MIN = 128; // DRAWN: 4

export class AutoCompactor {
  readonly #log: LeaderLog;
  readonly #clock: Clock;
  readonly #retention: Retention;
  /** Samples of the current revision over time, oldest first. */
  readonly #samples: { readonly atMs: number; readonly revision: number }[] = [];
  #isMakingRoom = false;

  constructor(log: LeaderLog, clock: Clock, retention: Retention) {
    this.#log = log;
    this.#clock = clock;
    this.#retention = retention;
  }

  /** The interval at which to call {@link tick}. Undefined if all history is retained. */
  get intervalMs(): number | undefined {
    if (this.#retention.amount <= 0) return undefined;
    return this.#retention.kind === 'revision' ? REVISION_INTERVAL_MS : this.#retention.amount / STEPS;
  }

  /**
   * Takes over the history of earlier leaders, whose starts are recorded with their times. Otherwise nothing would be
   * compacted if every leader ran for less than the retention period, as in a command with an embedded database.
   */
  start(): void {
    if (this.intervalMs === undefined) return;
    const starts = this.#log.state.kv.range({
      from: PD_KEYS.restarts,
      to: latin1(prefixEnd(fromLatin1(PD_KEYS.restarts))),
    });
    for (const { key, modRevision } of typeof starts === 'string' ? [] : starts.kvs) {
      for (const { gapEndTs } of restartsOfNames([key])) {
        const ageMs = Math.max(0, this.#clock.wallMs() - physicalMsOf(gapEndTs));
        this.#samples.push({ atMs: this.#clock.monotonicMs() - ageMs, revision: modRevision });
      }
    }
    this.tick(START_REVISIONS_MIN);
  }

  tick(revisionsMin = 1): void {
    const revision = this.#due();
    if (revision - this.#log.state.kv.compactRevision < revisionsMin) return;
    // The proposal fails only if PD is stopping or a client has compacted further. Neither case needs handling.
    this.#log.propose({ kind: 'compact', revision }, () => undefined);
  }

  /**
   * Compacts the oldest history if the store exceeds `quotaBytes`, or if history exceeds its share of that. Proposals after
   * this call are applied after it.
   */
  makeRoom(quotaBytes: number): void {
    const { kv } = this.#log.state;
    const bytesMax = Math.min(quotaBytes, kv.liveBytes + Math.max(HISTORY_BYTES_MIN, quotaBytes * HISTORY_SHARE));
    if (kv.sizeBytes <= bytesMax || this.#isMakingRoom) return;
    const historyBytes = kv.sizeBytes - kv.liveBytes;
    const revision = kv.revisionThatFrees(kv.sizeBytes - bytesMax + historyBytes / STEPS);
    this.#isMakingRoom = true;
    this.#log.propose({ kind: 'compact', revision }, () => {
      this.#isMakingRoom = false;
    });
  }

  #due(): number {
    const { revision } = this.#log.state.kv;
    if (this.#retention.kind === 'revision') return revision - this.#retention.amount;
    const nowMs = this.#clock.monotonicMs();
    this.#samples.push({ atMs: nowMs, revision });
    let due = 0;
    while ((this.#samples[0]?.atMs ?? nowMs) <= nowMs - this.#retention.amount)
      due = this.#samples.shift()?.revision ?? 0;
    return due;
  }
}
