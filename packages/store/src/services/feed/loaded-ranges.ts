/**
 * The ranges of recent SST ingestions. Every replica tracks them, so that a subscriber that was between two leaders at
 * the time receives a gap when it reconnects. `loaded-file.ts` persists them.
 */
import { compareBytes, EMPTY_BYTES, type KeyRange, laterEnd, successor } from '@tessera/base';
import { CodecError, decodeBytes } from '@tessera/codec';
import type { SSTMeta } from '@tessera/proto/import_sstpb';

/** A subscriber that reconnects later than this is behind the default GC safe point. */
const KEPT_MS = 600_000;
/** Beyond this number, the two oldest ranges are merged. */
const RANGES_MAX = 1000;
/** The allowance for clock skew between stores and PD. */
const CLOCKS_MS = 5000;

export interface Loaded extends KeyRange {
  readonly ms: number;
}

/** Importers need not specify the range of an SST file. It is then unbounded. */
export function rangeOfTable({ range }: SSTMeta): KeyRange {
  const { start = EMPTY_BYTES, end = EMPTY_BYTES } = range ?? {};
  const userKey = (key: Uint8Array): Uint8Array => {
    try {
      return decodeBytes(key);
    } catch (error) {
      if (!(error instanceof CodecError)) throw error;
      // Raw keys of API V1 are not encoded.
      return key;
    }
  };
  return { startKey: userKey(start), endKey: end.length === 0 ? end : successor(userKey(end)) };
}

export class LoadedRanges {
  #ranges: Loaded[] = [];

  get all(): readonly Loaded[] {
    return this.#ranges;
  }

  /** Adds the ranges from before the restart. Expired ones are removed by the next `add`. */
  restore(ranges: readonly Loaded[]): void {
    this.#ranges.unshift(...ranges);
  }

  add(nowMs: number, ranges: readonly KeyRange[]): void {
    this.#ranges = this.#ranges.filter(({ ms }) => nowMs - ms < KEPT_MS);
    for (const { startKey, endKey } of ranges) {
      this.#ranges.push({ startKey, endKey, ms: nowMs });
      if (this.#ranges.length <= RANGES_MAX) continue;
      const [a, b] = this.#ranges.splice(0, 2) as [Loaded, Loaded];
      const first = compareBytes(a.startKey, b.startKey) < 0 ? a.startKey : b.startKey;
      this.#ranges.unshift({ startKey: first, endKey: laterEnd(a.endKey, b.endKey), ms: b.ms });
    }
  }

  /** Returns the ranges that were ingested at `sinceMs` or later. */
  since(sinceMs: number): readonly KeyRange[] {
    return this.#ranges.filter(({ ms }) => ms + CLOCKS_MS >= sinceMs);
  }
}
