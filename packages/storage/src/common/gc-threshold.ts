/**
 * The GC threshold of a store: the timestamp up to which its data may have been garbage-collected, by this store or by
 * one from which it has received data. Whatever needs earlier history is rejected, as in CockroachDB.
 *
 * The threshold rises before any version disappears, and an engine snapshot keeps its versions. A request is therefore
 * sound if it passes the check after its snapshot was taken.
 */

import { compareBytes, equalBytes, type KeyRange, prefixRange, rangeContains, rangesOverlap } from '@tessera/base';
import {
  type GcSafePoints,
  highestSafePoint,
  keyspaceIdAt,
  keyspacePrefix,
  laterSafePoints,
  laterTs,
  safePointOf,
} from '@tessera/codec';
import { belowSafePoint } from '@tessera/codec/error-texts';
import type { kvrpcpb } from './messages.ts';

export class GcThreshold {
  #safePoints: GcSafePoints = { safePoint: 0n };
  #highest = 0n;

  get safePoints(): GcSafePoints {
    return this.#safePoints;
  }

  /** Lower values are ignored. */
  raise(safePoints: GcSafePoints): void {
    this.#safePoints = laterSafePoints(this.#safePoints, safePoints);
    this.#highest = highestSafePoint(this.#safePoints);
  }

  /** HOT: whether any key may have lost history from after `ts`. */
  hasPassed(ts: bigint): boolean {
    return ts < this.#highest;
  }

  /** Returns the highest threshold of the plain or encoded keys in a range. An empty end is unbounded. */
  ofRange(startKey: Uint8Array, endKey: Uint8Array): bigint {
    const { safePoint, keyspaces } = this.#safePoints;
    const range = { startKey, endKey: withoutPadding(endKey) };
    let highest = safePoint;
    for (const [id, ts] of keyspaces ?? []) {
      for (const mode of ['raw', 'txn'] as const) {
        const keyspace = prefixRange(keyspacePrefix(mode, id));
        if (isWithin(range, keyspace)) return ts;
        if (rangesOverlap(range, keyspace)) highest = laterTs(highest, ts);
      }
    }
    return highest;
  }

  /** Returns why a key or a range cannot be read at `ts`, or scanned for the changes after `ts`. */
  rejectionOf(ts: bigint, keys: Uint8Array | KeyRange): string | undefined {
    if (!this.hasPassed(ts)) return undefined;
    const threshold = keys instanceof Uint8Array ? this.#ofKey(keys) : this.ofRange(keys.startKey, keys.endKey);
    return ts < threshold ? belowSafePoint('read', ts, threshold) : undefined;
  }

  /**
   * HOT: returns why a transaction cannot lock these keys. GC may have removed a deletion that it conflicts with, or
   * its own rollback record. `retryable` tells TiKV's clients that a new transaction can succeed.
   */
  rejectionOfLocks(startTs: bigint, keys: readonly Uint8Array[]): kvrpcpb.KeyErrorInit | undefined {
    if (!this.hasPassed(startTs)) return undefined;
    for (const key of keys) {
      const threshold = this.#ofKey(key);
      if (startTs >= threshold) continue;
      const text = belowSafePoint('transaction starts', startTs, threshold);
      return { retryable: text, abort: text };
    }
    return undefined;
  }

  #ofKey(key: Uint8Array): bigint {
    return safePointOf(this.#safePoints, keyspaceIdAt(key, 0));
  }
}

/** What the memcomparable encoding appends to the four bytes of a keyspace's prefix. */
const PREFIX_PADDING = Uint8Array.of(0, 0, 0, 0, 0xfb);

/** An encoded boundary of a keyspace sorts after its plain prefix, although no key of that keyspace is before it. */
function withoutPadding(endKey: Uint8Array): Uint8Array {
  return equalBytes(endKey.subarray(4), PREFIX_PADDING) ? endKey.subarray(0, 4) : endKey;
}

function isWithin({ startKey, endKey }: KeyRange, outer: KeyRange): boolean {
  return rangeContains(outer, startKey) && endKey.length > 0 && compareBytes(endKey, outer.endKey) <= 0;
}
