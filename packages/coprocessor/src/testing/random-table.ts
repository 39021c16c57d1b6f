/** Generates random tables with key ranges, and provides a reader that throws cache misses. */

import { ByteSink, writeKeyDatum, writeRow } from '@tessera/datum/index';
import type { KeyRange } from '@tessera/proto/coprocessor';
import * as fc from 'fast-check';
import type { RowReader } from '../executors/range-scanner.ts';
import { type MemoryRow, MemoryRows } from '../memory-rows.ts';
import { type Columns, type PlainRow, TYPES } from './plan-steps.ts';

export const TABLE_ID = 7;
const GROUP_IDS = 4;

/** The columns are an ID, a number that increases with the ID, another number, and a string. */
export const TABLE_COLUMNS: Columns = { kinds: ['int', 'int', 'int', 'text'], sorted: 1 };
export const SCAN_COLUMNS = [
  { columnId: 1, tp: 8, pkHandle: true },
  { columnId: 2, tp: 8 },
  { columnId: 3, tp: 8 },
  { columnId: 4, tp: 15, collation: 63 },
];

/** An index on the last two columns, followed by the ID. */
export const INDEX_COLUMNS: Columns = { kinds: ['int', 'text', 'int'], sorted: 0 };
export const INDEX_SCAN_COLUMNS = [2, 3, 0].map((i) => SCAN_COLUMNS[i] as (typeof SCAN_COLUMNS)[number]);

/** Builds `t`, the table ID, `_r` or `_i`, and the row or index ID. */
function prefixedKey(kind: '_r' | '_i', id: number): Uint8Array {
  const key = Buffer.alloc(19);
  key.write('t');
  key.writeBigUInt64BE(BigInt(TABLE_ID) | (1n << 63n), 1);
  key.write(kind, 9);
  key.writeBigUInt64BE(BigInt(id) | (1n << 63n), 11);
  return new Uint8Array(key);
}

const rowKey = (id: number): Uint8Array => prefixedKey('_r', id);
export const INDEX_RANGE: KeyRange = { start: prefixedKey('_i', 1), end: prefixedKey('_i', 2) };

function indexEntry([id, , number, text]: PlainRow): MemoryRow {
  const sink = new ByteSink();
  sink.raw(INDEX_RANGE.start);
  writeKeyDatum(number as bigint | null, TYPES.int, sink);
  writeKeyDatum(bytesOf(text as string | null), TYPES.text, sink);
  writeKeyDatum(id as bigint, TYPES.int, sink);
  return { key: sink.take(), value: new Uint8Array([0x30]) };
}

const bytesOf = (text: string | null): Uint8Array | null => (text === null ? null : new Uint8Array(Buffer.from(text)));

export interface RandomTable {
  /** The rows within `spans`. */
  readonly rows: readonly PlainRow[];
  /** The index entries, in no particular order. */
  readonly indexed: readonly PlainRow[];
  readonly stored: MemoryRows;
  /** Sorted ranges of IDs. Some contain a single ID. */
  readonly spans: readonly (readonly [number, number])[];
}

export const rangesOf = (spans: RandomTable['spans']): KeyRange[] =>
  spans.map(([start, end]) => ({ start: rowKey(start), end: rowKey(end) }));

const cells = fc.record({
  gap: fc.integer({ min: 1, max: 3 }),
  number: fc.option(fc.bigInt(-5n, 15n)),
  text: fc.option(fc.string({ unit: fc.constantFrom('a', 'c', 'f', 'm'), maxLength: 3 })),
});

/** Some tables are long enough to need many batches. */
export const tables: fc.Arbitrary<RandomTable> = fc
  .record({
    parts: fc.array(cells, { maxLength: 20 }),
    repeats: fc.oneof({ weight: 6, arbitrary: fc.constant(1) }, { weight: 3, arbitrary: fc.nat(20) }, fc.constant(120)),
    cuts: fc.uniqueArray(fc.nat(60), { minLength: 2, maxLength: 8 }),
  })
  .map(({ parts, repeats, cuts }) => {
    let id = 0;
    const all = Array.from({ length: repeats }, () => parts).flat();
    const rows = all.map(({ gap, number, text }): PlainRow => {
      id += gap;
      return [BigInt(id), BigInt(Math.floor(id / GROUP_IDS)), number, text];
    });
    const stored = rows.map(([id, group, number, text]) => ({
      key: rowKey(Number(id)),
      value: writeRow([
        { id: 2, type: TYPES.int, value: group as bigint },
        { id: 3, type: TYPES.int, value: number as bigint | null },
        { id: 4, type: TYPES.text, value: bytesOf(text as string | null) },
      ]),
    }));
    const sorted = [...cuts].sort((a, b) => a - b);
    const ends = sorted.length % 2 === 0 ? sorted : sorted.slice(1);
    const spans = ends.flatMap((start, i): [number, number][] => (i % 2 === 0 ? [[start, ends[i + 1] as number]] : []));
    // In a long table, the last range extends to the end.
    const last = spans.at(-1) as [number, number];
    if (id > 60) last[1] = id + 1;
    const isWanted = ([id]: PlainRow): boolean => spans.some(([start, end]) => Number(id) >= start && Number(id) < end);
    return {
      rows: rows.filter(isWanted),
      indexed: rows.map(([id, , number, text]) => [number, text, id] as PlainRow),
      stored: new MemoryRows([...stored, ...rows.map(indexEntry)]),
      spans,
    };
  });

class Miss extends Error {}

/** An endless sequence in which true means that a call throws a cache miss. */
export const MISSES = fc.iterator(
  fc.integer({ min: 0, max: 3 }).map((chance) => chance === 0),
  { minLength: Infinity },
);

/** Throws a cache miss whenever `misses` returns true. As in the engine, keys are invalid after the next call. */
export function missingReader(inner: RowReader, misses: () => boolean): RowReader {
  let keys = new Uint8Array(0);
  const read = <T>(call: () => T): T => {
    if (misses()) throw new Miss();
    return call();
  };
  return {
    get key() {
      return inner.key;
    },
    get value() {
      return inner.value;
    },
    get commitTs() {
      return inner.commitTs;
    },
    needCommitTs: () => inner.needCommitTs(),
    get: (key) => read(() => inner.get(key)),
    seek: (range, backward) => read(() => inner.seek(range, backward)),
    next: () => read(() => inner.next()),
    nextRows: (most, withKeys) => {
      keys.fill(0xee);
      const block = read(() => inner.nextRows?.(most, withKeys));
      if (block === undefined) return undefined;
      keys = withKeys ? block.keyBytes.slice() : new Uint8Array(0);
      return { ...block, keyBytes: keys };
    },
  };
}

/** Repeats a call until it does not throw a cache miss. */
export function persistently<T>(call: () => T): T {
  for (;;) {
    try {
      return call();
    } catch (error) {
      if (!(error instanceof Miss)) throw error;
    }
  }
}
