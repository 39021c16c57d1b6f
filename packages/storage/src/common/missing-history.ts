/**
 * The key ranges that have no history before a timestamp, because a restore or a copy brought only their newest
 * versions. An earlier read would omit keys, and a flashback would delete them, so both are rejected.
 */

import { type KeyRange, rangeContains, rangesOverlap } from '@tessera/base';
import { laterTs } from '@tessera/codec';
import { beforeHistory } from '@tessera/codec/error-texts';

export interface HistoryStart extends KeyRange {
  /** The earliest timestamp at which these user keys can be read. */
  readonly historyTs: bigint;
}

export class MissingHistory {
  #starts: readonly HistoryStart[] = [];
  #latestTs = 0n;

  set(starts: readonly HistoryStart[]): void {
    this.#starts = starts;
    this.#latestTs = starts.reduce((ts, { historyTs }) => laterTs(ts, historyTs), 0n);
  }

  /** HOT: whether any key lacks its history at `ts`. */
  concerns(ts: bigint): boolean {
    return ts < this.#latestTs;
  }

  /** Returns why a key or a range cannot be read at `ts`, or undefined if it can. */
  rejectionOf(ts: bigint, keys: Uint8Array | KeyRange): string | undefined {
    let startTs = 0n;
    for (const start of this.#starts) {
      const applies = keys instanceof Uint8Array ? rangeContains(start, keys) : rangesOverlap(start, keys);
      if (applies && start.historyTs > startTs) startTs = start.historyTs;
    }
    if (ts >= startTs) return undefined;
    return beforeHistory(ts, startTs);
  }
}
