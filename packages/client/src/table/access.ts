/**
 * Chooses what a query reads, by rules:
 *
 *   1. The rows in a range of the primary key, when the conditions say something of its first column.
 *   2. Else the index of whose columns they say most; of two such the one defined first.
 *   3. Else the whole table.
 *
 * Only conditions that all rows must meet count (those in `or` and `not` do not). They are all checked on the rows again, so ranges may
 * hold more than is wanted.
 */
import { concatBytes, prefixEnd, utf8 } from '@tessera/base';
import { ByteSink, type Value, writeKeyDatum } from '@tessera/coprocessor/format';
import type { StoreRange } from '../fan-out.ts';
import type { Column } from './column.ts';
import type { Term } from './condition.ts';
import type { Index } from './index-entry.ts';
import type { Layout } from './layout.ts';
import { orderedInt, rangeOfPrefix } from './table-keys.ts';

/** Lists multiply: beyond so many ranges the next columns are left to the check of the rows. */
const RANGES_MAX = 1000;
const PATTERN_BYTES = utf8('%_\\');

export interface Access {
  /** Undefined: rows by the primary key. */
  readonly index: Index | undefined;
  /** In key order, apart from each other. */
  readonly ranges: readonly StoreRange[];
}

/** What the conditions say of one column. */
interface Bounds {
  readonly equal?: readonly Value[] | undefined;
  readonly lower?: Value | undefined;
  readonly upper?: Value | undefined;
}

/** `indexes`: those that are complete in the snapshot that the query reads. */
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

/** `used`: of how many columns something is known; a range counts for half. */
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

/** Of the characters in front of the first one that means something else. */
function boundsOfPattern(pattern: Uint8Array): Bounds {
  const end = pattern.findIndex((byte) => PATTERN_BYTES.includes(byte));
  const fixed = end < 0 ? pattern : pattern.subarray(0, end);
  return fixed.length === 0 ? {} : { lower: fixed, upper: prefixEnd(fixed) };
}

/** Without empty ranges and those that come twice: equal values give equal ranges. */
function inOrder(ranges: readonly StoreRange[]): StoreRange[] {
  const sorted = ranges
    .filter(({ start, end }) => Buffer.compare(start, end) < 0)
    .sort((a, b) => Buffer.compare(a.start, b.start));
  return sorted.filter(({ start }, i) => i === 0 || Buffer.compare(start, (sorted[i - 1] as StoreRange).start) > 0);
}
