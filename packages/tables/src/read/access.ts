/**
 * The query planner. It chooses between the primary key and the indexes by these rules:
 *
 * 1. A key that is unique and whose columns are all restricted to given values.
 * 2. Otherwise, the key with the longest restricted prefix of columns. The primary key follows the columns of an index.
 * 3. Among those, a key that has the order of the query. A tie goes to the primary key, then to the first index.
 *
 * Only conditions that every row must satisfy are used, so those inside `or` and `not` are ignored. All conditions are
 * checked again on the rows, so the ranges may be wider than necessary. The choice depends only on the shape of a
 * query, not on its values, and is cached.
 */

import { compareBytes, concatBytes, prefixEnd, utf8 } from '@tessera/base';
import type { StoreRange } from '@tessera/client-core';
import { sortedDistinct } from '@tessera/client-core';
import { ByteSink, type Value, writeKeyDatum } from '@tessera/datum';
import type { Column } from '../definition/column.ts';
import type { Term } from '../definition/condition.ts';
import type { Index } from '../definition/index-entry.ts';
import type { Layout, Values } from '../definition/layout.ts';
import { orderedInt, rangeOfPrefix } from '../definition/table-keys.ts';

/** `in` lists multiply the number of ranges. Beyond this limit, further columns are checked only on the rows. */
export const RANGES_MAX = 1000;
/** A merge reads up to `limit` rows from each range. With more ranges, a top-N sort in the stores is cheaper. */
const MERGED_MAX = 32;
const CACHED_SHAPES_MAX = 256;
const PATTERN_BYTES = utf8('%_\\');
/** Sorts after the datum of null and before all others. */
const AFTER_NULL = Uint8Array.of(1);
const NULL_ONLY = [null];

export interface Ordering {
  readonly column: Column;
  readonly isDescending: boolean;
}

/** The key that a query scans, and how. */
export interface Path {
  /** The index to scan, or undefined to read rows by primary key. */
  readonly index: Index | undefined;
  /** The columns by which the keys are ordered. */
  readonly columns: readonly Column[];
  /** The number of leading columns that are restricted to given values. */
  readonly equalities: number;
  /** Whether the next column is restricted to a range. */
  readonly hasRange: boolean;
  /** Whether each range is exactly one key. */
  readonly arePoints: boolean;
  /**
   * `scan`: the scan yields the order of the query. `merge`: it does so for each combination of values of the first
   * `mergeDepth` columns. `sort`: the rows must be sorted.
   */
  readonly order: 'scan' | 'merge' | 'sort';
  readonly mergeDepth: number;
  readonly reverse: boolean;
}

export interface Access {
  readonly path: Path;
  /** Ranges in key order that do not overlap. There is one list, except in a merge. */
  readonly groups: readonly (readonly StoreRange[])[];
  /** The terms that the rows of the ranges must still be tested for. */
  readonly terms: readonly Term[];
}

export interface AccessQuery {
  readonly terms: readonly Term[];
  readonly ordering: readonly Ordering[];
  readonly isLimited: boolean;
  /** The values of the ordering columns in the last row of the previous page. Earlier keys are not scanned. */
  readonly after?: Values | undefined;
}

/** The bounds that the conditions imply for one column. */
interface Bounds {
  equal: readonly (Value | null)[] | undefined;
  lower: Value | undefined;
  upper: Value | undefined;
  excludesLower: boolean;
  excludesUpper: boolean;
}

/** Indexed by the place of a column. */
type AllBounds = readonly (Bounds | undefined)[];

const PATHS = new WeakMap<Layout, Map<string, Path>>();
const SINK = new ByteSink();

/** `indexes` are the indexes that are complete in the snapshot that the query reads. */
export function chooseAccess(layout: Layout, indexes: readonly Index[], query: AccessQuery): Access {
  const bounds = boundsOf(query.terms);
  const path =
    indexes === layout.publicIndexes ? cachedPath(layout, bounds, query) : choosePath(layout, indexes, bounds, query);
  // An index entry can be outdated, so only the primary key proves that a row has a listed value.
  const isImplied = (term: Term): boolean =>
    term.kind === 'test' &&
    term.values === bounds[term.column.place]?.equal &&
    path.columns.slice(0, path.equalities).includes(term.column);
  const terms =
    path.index === undefined && path.equalities > 0 ? query.terms.filter((term) => !isImplied(term)) : query.terms;
  return { path, groups: groupsOf(layout, path, bounds, query), terms };
}

function cachedPath(layout: Layout, bounds: AllBounds, query: AccessQuery): Path {
  let shape = query.isLimited ? 'L' : '';
  for (let place = 0; place < bounds.length; place++) {
    const found = bounds[place];
    if (found === undefined) continue;
    shape += `,${place}${found.equal === NULL_ONLY ? 'n' : `=${found.equal?.length}`}${hasRange(found) ? 'r' : ''}`;
  }
  for (const { column, isDescending } of query.ordering) shape += `${isDescending ? '<' : '>'}${column.place}`;
  const paths = PATHS.get(layout) ?? new Map<string, Path>();
  let path = paths.get(shape);
  if (path === undefined) {
    if (paths.size >= CACHED_SHAPES_MAX) paths.clear();
    path = choosePath(layout, layout.publicIndexes, bounds, query);
    PATHS.set(layout, paths.set(shape, path));
  }
  return path;
}

function choosePath(layout: Layout, indexes: readonly Index[], bounds: AllBounds, query: AccessQuery): Path {
  const rank = ({ arePoints, equalities, hasRange, order, index }: Path): number => {
    // The points of the primary key are cheapest. Without a condition, the order alone justifies an index.
    if (arePoints) return index === undefined ? Number.POSITIVE_INFINITY : Number.MAX_VALUE;
    return 8 * equalities + (hasRange ? 4 : 0) + { scan: 2, merge: 1, sort: 0 }[order];
  };
  let best = pathOf(layout, undefined, bounds, query);
  for (const index of indexes) {
    const path = pathOf(layout, index, bounds, query);
    if (rank(path) > rank(best)) best = path;
  }
  return best;
}

function pathOf(layout: Layout, index: Index | undefined, bounds: AllBounds, query: AccessQuery): Path {
  const columns = index === undefined ? layout.primary : [...index.columns, ...layout.primary];
  // The key of a unique entry does not contain the primary key, unless one of its values is null.
  const restrictable = index?.isUnique === true ? index.columns : columns;
  let equalities = 0;
  let ranges = 1;
  let hasNull = false;
  for (const { place } of restrictable) {
    const equal = bounds[place]?.equal;
    if (equal === undefined) break;
    // One list of the primary key may have any length, because its rows need no further check.
    const isOnlyList = index === undefined && (ranges === 1 || equal.length === 1);
    if (!isOnlyList && equal.length * ranges > RANGES_MAX) break;
    ranges *= equal.length;
    hasNull ||= equal === NULL_ONLY;
    equalities++;
  }
  const next = restrictable[equalities];
  const scan = {
    index,
    columns,
    equalities,
    hasRange: next !== undefined && hasRange(bounds[next.place]),
    arePoints: next === undefined && !hasNull && index?.isUnique !== false,
  };
  // A column with only one possible value does not affect the order.
  const varies = ({ place }: Column): boolean => bounds[place]?.equal?.length !== 1;
  const ordering = query.ordering.filter(({ column }) => varies(column));
  const reverse = ordering[0]?.isDescending === true;
  const isOrderedAfter = (depth: number): boolean => {
    const keyOrder = columns.slice(depth).filter(varies);
    return ordering.every(({ column, isDescending }, i) => column === keyOrder[i] && isDescending === reverse);
  };
  if (isOrderedAfter(0)) return { ...scan, order: 'scan', mergeDepth: 0, reverse };
  if (query.isLimited && ranges <= MERGED_MAX && !scan.arePoints) {
    for (let mergeDepth = 1; mergeDepth <= equalities; mergeDepth++) {
      if (isOrderedAfter(mergeDepth)) return { ...scan, order: 'merge', mergeDepth, reverse };
    }
  }
  return { ...scan, order: 'sort', mergeDepth: 0, reverse: false };
}

function hasRange(bounds: Bounds | undefined): boolean {
  return bounds !== undefined && (bounds.lower !== undefined || bounds.upper !== undefined);
}

function groupsOf(layout: Layout, path: Path, bounds: AllBounds, query: AccessQuery): StoreRange[][] {
  const { index, columns, mergeDepth, equalities } = path;
  const append = (prefix: Uint8Array, value: Value | null, { type }: Column): Uint8Array => {
    if (index === undefined && layout.hasIntHandles) return concatBytes(prefix, orderedInt(value as bigint));
    SINK.clear();
    SINK.raw(prefix);
    writeKeyDatum(value, type, SINK);
    return SINK.take();
  };
  /** Extends `prefix` with every combination of the values of the columns in `[from, to)`. */
  const expand = (prefix: Uint8Array, from: number, to: number): Uint8Array[] => {
    let prefixes = [prefix];
    for (let i = from; i < to; i++) {
      const column = columns[i] as Column;
      const longer: Uint8Array[] = [];
      for (const before of prefixes) {
        for (const value of bounds[column.place]?.equal ?? []) longer.push(append(before, value, column));
      }
      prefixes = longer;
    }
    return prefixes.length > 1 ? sortedDistinct(prefixes) : prefixes;
  };
  const rangeOf = (prefix: Uint8Array): StoreRange => {
    if (!path.hasRange) return rangeOfPrefix(prefix);
    const column = columns[equalities] as Column;
    const { lower, upper, excludesLower, excludesUpper } = bounds[column.place] as Bounds;
    // In an index, any number of entries can have an excluded value or null. Row ranges keep whole keys as bounds.
    const isExact = index !== undefined;
    const first = lower === undefined ? undefined : append(prefix, lower, column);
    const last = upper === undefined ? undefined : append(prefix, upper, column);
    return {
      start:
        isExact && excludesLower
          ? prefixEnd(first as Uint8Array)
          : (first ?? (isExact ? concatBytes(prefix, AFTER_NULL) : prefix)),
      end: isExact && excludesUpper ? (last as Uint8Array) : prefixEnd(last ?? prefix),
    };
  };
  /** Returns the longest key prefix that the last row of the previous page is known to have in a group. */
  const seekPrefix = (prefix: Uint8Array, after: Values): Uint8Array => {
    let key = prefix;
    let hasNull = false;
    for (let i = mergeDepth; i < columns.length; i++) {
      if (index?.isUnique === true && i === index.columns.length && !hasNull) break;
      const column = columns[i] as Column;
      const equal = bounds[column.place]?.equal;
      const isKnown = query.ordering.some((one) => one.column === column);
      if (equal?.length !== 1 && !isKnown) break;
      const value = (equal?.length === 1 ? equal[0] : after[column.place]) ?? null;
      hasNull ||= value === null;
      key = append(key, value, column);
    }
    return key;
  };
  return expand(index?.prefix ?? layout.rowPrefix, 0, mergeDepth).map((prefix) => {
    let ranges = expand(prefix, mergeDepth, equalities).map(rangeOf);
    if (query.after !== undefined && path.order !== 'sort' && !path.arePoints) {
      ranges = fromPrefix(ranges, seekPrefix(prefix, query.after), path.reverse);
    }
    if (index === undefined) ranges = ranges.map((range) => fromFirstRow(layout, range));
    return ranges.filter(({ start, end }) => compareBytes(start, end) < 0);
  });
}

/** Removes the keys that a scan passes before it reaches `prefix`. */
function fromPrefix(ranges: readonly StoreRange[], prefix: Uint8Array, reverse: boolean): StoreRange[] {
  const last = prefixEnd(prefix);
  return ranges.map(({ start, end }) =>
    reverse
      ? { start, end: compareBytes(end, last) < 0 ? end : last }
      : { start: compareBytes(start, prefix) > 0 ? start : prefix, end },
  );
}

/**
 * Stores read a range from a key to the next key of the same length as that one key. A range without a lower bound
 * therefore starts at the smallest possible row key instead of at the row prefix.
 */
function fromFirstRow({ rowPrefix, hasIntHandles }: Layout, range: StoreRange): StoreRange {
  if (range.start.length > rowPrefix.length) return range;
  return { start: concatBytes(rowPrefix, new Uint8Array(hasIntHandles ? 8 : 1)), end: range.end };
}

function boundsOf(terms: readonly Term[]): AllBounds {
  const all: (Bounds | undefined)[] = [];
  for (const term of terms) {
    if (term.kind !== 'test' || term.operator === '<>') continue;
    const { column, operator, values } = term;
    const bounds = (all[column.place] ??= {
      equal: undefined,
      lower: undefined,
      upper: undefined,
      excludesLower: false,
      excludesUpper: false,
    });
    if (operator === '=' || operator === 'in') {
      if (bounds.equal === undefined || values.length < bounds.equal.length) bounds.equal = values;
    } else if (operator === 'is null') {
      bounds.equal = column.isNullable ? NULL_ONLY : [];
    } else if (operator === 'like') {
      const fixed = column.isBytewise ? literalPrefix(values[0] as Uint8Array) : undefined;
      if (fixed === undefined) continue;
      bounds.lower ??= fixed;
      bounds.upper ??= prefixEnd(fixed);
    } else if (operator === '>' || operator === '>=') {
      if (bounds.lower !== undefined && column.order(values[0] as Value, bounds.lower) <= 0) continue;
      bounds.lower = values[0];
      bounds.excludesLower = operator === '>';
    } else if (bounds.upper === undefined || column.order(values[0] as Value, bounds.upper) < 0) {
      bounds.upper = values[0];
      bounds.excludesUpper = operator === '<';
    }
  }
  return all;
}

/** Returns a LIKE pattern up to its first wildcard or escape, or undefined if it starts with one. */
function literalPrefix(pattern: Uint8Array): Uint8Array | undefined {
  const end = pattern.findIndex((byte) => PATTERN_BYTES.includes(byte));
  const fixed = end < 0 ? pattern : pattern.subarray(0, end);
  return fixed.length === 0 ? undefined : fixed;
}
