/** A sorted, immutable set of rows in memory, which acts like a snapshot of a store. */

import { compareBytes, partitionPoint } from '@tessera/base';
import type { KeyRange } from '@tessera/proto/coprocessor';
import type { RowBlock, RowReader } from './executors/range-scanner.ts';

export interface MemoryRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

const BLOCK_ROWS_MAX = 100;

/** Stores the keys and values alternately in one buffer. */
function blockOf(rows: readonly MemoryRow[]): RowBlock {
  const places = new Int32Array(4 * rows.length);
  let end = 0;
  for (const [i, { key, value }] of rows.entries()) {
    places[4 * i] = end;
    places[4 * i + 1] = end += key.length;
    places[4 * i + 2] = end;
    places[4 * i + 3] = end += value.length;
  }
  const bytes = new Uint8Array(Buffer.concat(rows.flatMap(({ key, value }) => [key, value])));
  return { keyBytes: bytes, valueSources: rows.map(() => bytes), places, count: rows.length };
}

export class MemoryRows {
  readonly #rows: readonly MemoryRow[];

  constructor(rows: readonly MemoryRow[]) {
    this.#rows = [...rows].sort((a, b) => compareBytes(a.key, b.key));
  }

  /** Returns the index of the first row at or after `key`. */
  lowerBound(key: Uint8Array): number {
    return partitionPoint(this.#rows.length, (i) => compareBytes((this.#rows[i] as MemoryRow).key, key) < 0);
  }

  reader(): RowReader {
    const rows = this.#rows;
    let at = 0;
    let stop = 0;
    let step = 1;
    let row: MemoryRow = { key: new Uint8Array(0), value: new Uint8Array(0) };
    return {
      get key() {
        return row.key;
      },
      get value() {
        return row.value;
      },
      commitTs: 1n,
      needCommitTs: () => undefined,
      get: (key) => {
        const found = rows[this.lowerBound(key)];
        if (found === undefined || compareBytes(found.key, key) !== 0) return false;
        row = found;
        return true;
      },
      seek: ({ start, end }: KeyRange, backward) => {
        const [low, high] = [this.lowerBound(start), this.lowerBound(end)];
        step = backward ? -1 : 1;
        [at, stop] = backward ? [high - 1, low - 1] : [low, high];
      },
      next: () => {
        if (at === stop) return false;
        row = rows[at] as MemoryRow;
        at += step;
        return true;
      },
      nextRows: (most) => {
        const found: MemoryRow[] = [];
        for (; at !== stop && found.length < Math.min(most, BLOCK_ROWS_MAX); at += step) {
          found.push(rows[at] as MemoryRow);
        }
        if (found.length === 0) return undefined;
        row = found.at(-1) as MemoryRow;
        return blockOf(found);
      },
    };
  }
}
