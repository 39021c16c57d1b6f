/**
 * Chooses the access path of a query, by these rules:
 *
 * 1. A range of the primary key, if the conditions restrict its first column.
 * 2. Otherwise, the index with the longest restricted prefix of columns. A tie goes to the index defined first.
 * 3. Otherwise, a full table scan.
 *
 * Only conditions that every row must satisfy are used, so those inside `or` and `not` are ignored. All conditions are
 * checked again on the rows, so the ranges may be wider than necessary.
 */
import { concatBytes, prefixEnd, utf8 } from '@tessera/base';
import { ByteSink, type Value, writeKeyDatum } from '@tessera/datum';
import type { StoreRange } from '../fan-out.ts';
import type { Column } from './column.ts';
import type { Term } from './condition.ts';
import type { Index } from './index-entry.ts';
import type { Layout } from './layout.ts';
import { orderedInt, rangeOfPrefix } from './table-keys.ts';

/** `in` lists multiply the number of ranges. Beyond this limit, further columns are checked only on the rows. */
const RANGES_MAX = 1000;
const PATTERN_BYTES = utf8('%_\\');

export interface Access {
  /** The index to scan, or undefined to read rows by primary key. */
  readonly index: Index | undefined;
  /** Sorted ranges that do not overlap. */
  readonly ranges: readonly StoreRange[];
}

/** The bounds that the conditions imply for one column. */
interface Bounds {
  readonly equal?: readonly Value[] | undefined;
  readonly lower?: Value | undefined;
  readonly upper?: Value | undefined;
}

/** `indexes` are the indexes that are complete in the snapshot that the query reads. */
export function chooseAccess(layout: Layout, indexes: readonly Index[], terms: readonly Term[]): Access {
  const encode = (value: Value, { type }: Column): Uint8Array => {
    const sink = new ByteSink();
    writeKeyDatum(value, type, sink);
    return sink.take();
  };
  const encodeHandle = layout.hasIntHandles ? (value: Value): Uint8Array => orderedInt(value as bigint) : encode;
  const byRows = rangesOf(layout.rowPrefix, layout.primary, terms, encodeHandle);
  const ranges = byRows.ranges.map((range) => fromFirstRow(layout, range));
  let best: Access & { readonly used: number } = { index: undefined, ranges, used: byRows.used };
  if (byRows.used === 0) {
    for (const index of indexes) {
      const found = rangesOf(index.prefix, index.columns, terms, encode);
      if (found.used > best.used) best = { index, ...found };
    }
  }
  return best;
}

/** `used` is the number of restricted columns. A column with a range condition counts as half. */
function rangesOf(
  prefix: Uint8Array,
  columns: readonly Column[],
  terms: readonly Term[],
  encode: (value: Value, column: Column) => Uint8Array,
): { readonly ranges: StoreRange[]; readonly used: number } {
  let prefixes: Uint8Array[] = [prefix];
  let used = 0;
  for (const column of columns) {
    const { equal, lower, upper } = boundsOf(column, terms);
    if (equal !== undefined && equal.length * prefixes.length <= RANGES_MAX) {
      const parts = equal.map((value) => encode(value, column));
      prefixes = prefixes.flatMap((before) => parts.map((part) => concatBytes(before, part)));
      used++;
      continue;
    }
    if (lower === undefined && upper === undefined) break;
    const ranges = prefixes.map((before) => ({
      start: lower === undefined ? before : concatBytes(before, encode(lower, column)),
      end: prefixEnd(upper === undefined ? before : concatBytes(before, encode(upper, column))),
    }));
    return { ranges: inOrder(ranges), used: used + 0.5 };
  }
  return { ranges: inOrder(prefixes.map(rangeOfPrefix)), used };
}

/**
 * Stores read a range from a key to the next key of the same length as that one key. A range without a lower bound
 * therefore starts at the smallest possible row key instead of at the row prefix.
 */
function fromFirstRow({ rowPrefix, hasIntHandles }: Layout, range: StoreRange): StoreRange {
  if (range.start.length > rowPrefix.length) return range;
  return { start: concatBytes(rowPrefix, new Uint8Array(hasIntHandles ? 8 : 1)), end: range.end };
}

function boundsOf(column: Column, terms: readonly Term[]): Bounds {
  const all = terms.map((term) => boundsOfTerm(column, term));
  return {
    equal: all.find(({ equal }) => equal !== undefined)?.equal,
    lower: all.find(({ lower }) => lower !== undefined)?.lower,
    upper: all.find(({ upper }) => upper !== undefined)?.upper,
  };
}

function boundsOfTerm(column: Column, term: Term): Bounds {
  if (term.kind === 'and') return boundsOf(column, term.terms);
  if (term.kind !== 'test' || term.column !== column) return {};
  const { operator, values } = term;
  switch (operator) {
    case '=':
    case 'in':
      return { equal: values };
    case '>':
    case '>=':
      return { lower: values[0] };
    case '<':
    case '<=':
      return { upper: values[0] };
    case 'like':
      return column.isBytewise ? boundsOfPattern(values[0] as Uint8Array) : {};
    default:
      return {};
  }
}

/** Returns the bounds of the literal prefix of a LIKE pattern, up to its first wildcard or escape. */
function boundsOfPattern(pattern: Uint8Array): Bounds {
  const end = pattern.findIndex((byte) => PATTERN_BYTES.includes(byte));
  const fixed = end < 0 ? pattern : pattern.subarray(0, end);
  return fixed.length === 0 ? {} : { lower: fixed, upper: prefixEnd(fixed) };
}

/** Sorts ranges, and removes empty ones and the duplicates that equal values produce. */
function inOrder(ranges: readonly StoreRange[]): StoreRange[] {
  const sorted = ranges
    .filter(({ start, end }) => Buffer.compare(start, end) < 0)
    .sort((a, b) => Buffer.compare(a.start, b.start));
  return sorted.filter(({ start }, i) => i === 0 || Buffer.compare(start, (sorted[i - 1] as StoreRange).start) > 0);
}
