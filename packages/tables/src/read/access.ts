/** One way to read the rows of a query: ranges of the primary key or of an index, and the order that they yield. */

import { fromLatin1, latin1 } from '@tessera/base';
import type { BatchSizer, StoreRange } from '@tessera/client-core';
import type { Column } from '../definition/column.ts';
import type { Term } from '../definition/condition.ts';
import type { Index } from '../definition/index-entry.ts';
import type { Layout, Values } from '../definition/layout.ts';
import { boundAfter, type Interval, type Intervals, isValue, NOT_NULL, NULL_DATUM, union } from './intervals.ts';
import { type Box, testsOnly } from './restrictions.ts';

/** A list that multiplies the ranges of a key beyond this number may cost more in seeks than it saves in keys. */
export const RANGES_CHEAP = 1000; // DRAWN: 2
export const RANGES_MAX = 200_000;
/** Up to this number of ranges, one request for each costs less than a plan. */
export const UNPLANNED_RANGES_MAX = 4; // DRAWN: 1
const DECODED_ROWS_MAX = 64;
/** The datums of integers are the flag 3 and the eight bytes of a handle. */
const [INT_FLAG, AFTER_INTS] = ['\x03', '\x04'];

export interface Ordering {
  readonly column: Column;
  readonly isDescending: boolean;
}

export interface RowQuery {
  readonly terms: readonly Term[];
  readonly ordering: readonly Ordering[];
  readonly limit: number;
  /** The columns that the caller needs, or undefined for all. Others may be missing from the rows. */
  readonly columns?: readonly Column[] | undefined;
  /** Restricts the result to the rows that follow this one. `ordering` must then be a total order. */
  readonly after?: Values | undefined;
  /** Bounds the lookups of rows by bytes, at the cost of more round trips. */
  readonly sizer?: BatchSizer;
  /** Whether the caller may stop at any row, so that the choice of a plan must not take long. */
  readonly isStreamed?: boolean;
}

/** What the accesses of one query share. */
export interface Wanted {
  readonly layout: Layout;
  readonly query: RowQuery;
  readonly boxes: readonly Box[];
  readonly decidedBy: ReadonlyMap<Term, Column>;
  /** The query's terms, and those of its cursor and of the table's TTL. */
  readonly terms: readonly Term[];
  readonly cursorTerm: Term | undefined;
  /** The columns with one possible value, which do not affect the order. */
  readonly constants: readonly Column[];
  /** Whether the transaction has written to the table, so that an index entry can be outdated. */
  readonly hasWrites: boolean;
}

/** The ranges whose keys begin with the same values, which take `prefixBytes`. They are sorted and disjoint. */
export interface Group {
  readonly prefixBytes: number;
  readonly ranges: readonly StoreRange[];
}

/** The sets of the leading columns of a key in one box. All but the last have single values. */
interface Prefix {
  readonly sets: readonly Intervals[];
  readonly equalities: number;
  readonly ranges: number;
}

export class Access {
  readonly wanted: Wanted;
  /** Undefined for the primary key. */
  readonly index: Index | undefined;
  /** The columns by which the keys are ordered. */
  readonly columns: readonly Column[];
  /** The leading columns that all boxes restrict, and that any box restricts. */
  readonly restricted: readonly Column[];
  readonly touched: readonly Column[];
  /** An upper bound of the number of ranges. */
  readonly rangeCount: number;
  /** Whether each range is exactly one key. */
  readonly arePoints: boolean;
  /** Whether a higher limit of ranges would restrict more columns. */
  readonly isCut: boolean;
  /**
   * `scan`: the keys have the order of the query. `merge`: they have it within each group. `ties`: they have that of the
   * {@link tied} columns, so only rows that are equal in those must be sorted. `sort`: all rows must be sorted.
   */
  readonly order: 'scan' | 'merge' | 'ties' | 'sort' = 'sort';
  readonly tied: readonly Column[] = [];
  readonly reverse: boolean = false;
  /** The terms that the rows of the ranges must still be tested for. */
  readonly terms: readonly Term[];
  /** Whether the stores can serve the query by a scan of the key, without a lookup for each row. */
  readonly isScanned: boolean;
  /** Whether the client takes a few rows from the keys of the index, which costs less than a plan. */
  readonly isDecoded: boolean;
  readonly #prefixes: readonly Prefix[];
  readonly #mergeDepth: number = 0;
  #groups: readonly Group[] | undefined;

  // HOT
  constructor(wanted: Wanted, index: Index | undefined, rangesMax = RANGES_CHEAP, mayMerge = true) {
    const { layout, query, boxes, decidedBy, constants, hasWrites } = wanted;
    const columns = index === undefined ? layout.primary : [...index.columns, ...layout.primary];
    // The key of a unique entry does not contain the primary key, unless one of its values is null.
    const restrictable = index?.isUnique === true ? index.columns : columns;
    const prefixes = boxes.map((box) => prefixOf(box, restrictable, rangesMax / boxes.length));
    let [least, most, equalities, rangeCount] = [restrictable.length, 0, restrictable.length, 0];
    let isCut = false;
    for (const [i, prefix] of prefixes.entries()) {
      const depth = prefix.sets.length;
      least = Math.min(least, depth);
      most = Math.max(most, depth);
      equalities = Math.min(equalities, prefix.equalities);
      rangeCount += prefix.ranges;
      isCut ||= depth === prefix.equalities && boxes[i]?.sets.has(restrictable[depth] as Column) === true;
    }
    this.wanted = wanted;
    this.index = index;
    this.columns = columns;
    this.#prefixes = least === 0 ? [WHOLE_KEY] : prefixes;
    this.restricted = columns.slice(0, least);
    this.touched = least === 0 ? [] : columns.slice(0, most);
    this.rangeCount = least === 0 ? 1 : rangeCount;
    this.isCut = isCut;
    this.arePoints =
      equalities === restrictable.length &&
      index?.isUnique !== false &&
      !prefixes.some(({ sets }) => sets.some(([first]) => first?.start === NULL_DATUM));
    const isTrusted = index === undefined || !hasWrites;
    this.terms = wanted.terms.filter((term) => !(isTrusted && this.restricted.includes(decidedBy.get(term) as Column)));

    const ordering = query.ordering.filter(({ column }) => !constants.includes(column));
    const reverse = ordering[0]?.isDescending === true;
    const orderedAfter = (depth: number): number => {
      const keyOrder = [...new Set(columns.slice(depth))].filter((column) => !constants.includes(column));
      const count = ordering.findIndex((one, i) => one.column !== keyOrder[i] || one.isDescending !== reverse);
      // No two rows are equal in all columns of a key.
      return count < 0 || (depth === 0 && count === keyOrder.length) ? ordering.length : count;
    };
    const ordered = ordering.length === 0 ? 0 : orderedAfter(0);
    if (ordered === ordering.length) this.order = 'scan';
    else if (Number.isFinite(query.limit) && !this.arePoints && mayMerge) {
      let depth = 1;
      while (depth <= equalities && orderedAfter(depth) < ordering.length) depth++;
      if (depth <= equalities) [this.order, this.#mergeDepth] = ['merge', depth];
      else if (ordered > 0) [this.order, this.tied] = ['ties', ordering.slice(0, ordered).map(({ column }) => column)];
    }
    this.reverse = reverse && this.order !== 'sort';
    const hasColumns = (): boolean =>
      (query.columns ?? layout.columns).every((column) => columns.includes(column)) &&
      query.ordering.every(({ column }) => columns.includes(column)) &&
      this.terms.every((term) => testsOnly(term, columns));
    const isCovering = index !== undefined && !hasWrites && hasColumns();
    const isFew =
      query.limit <= DECODED_ROWS_MAX && rangeCount <= UNPLANNED_RANGES_MAX && this.order !== 'sort' && this.isExact;
    this.isDecoded = isCovering && isFew && columns.every(isInKey);
    this.isScanned =
      (this.order === 'scan' || this.order === 'sort') &&
      (index === undefined ? !this.arePoints : isCovering && !this.isDecoded);
  }

  /** Whether it can end before its ranges do. */
  get stopsEarly(): boolean {
    return this.order !== 'sort' && Number.isFinite(this.wanted.query.limit);
  }

  /** Whether every key of the ranges belongs to a row of the result. In the order of a cursor, the ranges begin at it. */
  get isExact(): boolean {
    const { decidedBy, cursorTerm } = this.wanted;
    return this.terms.every(
      (term) =>
        this.restricted.includes(decidedBy.get(term) as Column) || (term === cursorTerm && this.order !== 'sort'),
    );
  }

  /** The terms that the stores can test while they scan the key. */
  get keyTerms(): readonly Term[] {
    if (this.index === undefined) return this.terms;
    return this.wanted.hasWrites ? [] : this.terms.filter((term) => testsOnly(term, this.columns));
  }

  /** There is one group, except in a merge. */
  get groups(): readonly Group[] {
    if (this.#groups !== undefined) return this.#groups;
    const byValues = new Map<string, Interval[]>(this.#mergeDepth === 0 ? [['', []]] : []);
    for (const { sets } of this.#prefixes) {
      for (const values of combinationsOf(sets.slice(0, this.#mergeDepth), '')) {
        const spans = byValues.getOrInsert(values, []);
        const rest = sets.slice(this.#mergeDepth);
        const last = rest.pop();
        const isNullable = this.columns[sets.length - 1]?.isNullable === true;
        for (const before of combinationsOf(rest, values)) {
          for (const interval of last ?? [ANY_VALUE]) spans.push(spanOf(before, interval, isNullable));
        }
      }
    }
    const prefix = latin1(this.index?.prefix ?? this.wanted.layout.rowPrefix);
    this.#groups = Array.from(byValues, ([values, spans]) => ({
      prefixBytes: prefix.length + values.length,
      ranges: this.#rangesOf(prefix, this.#prefixes.length > 1 ? union(spans) : spans),
    }));
    return this.#groups;
  }

  /** The ranges of an access that is no merge. */
  get ranges(): readonly StoreRange[] {
    return this.groups[0]?.ranges ?? [];
  }

  #rangesOf(prefix: string, spans: Intervals): StoreRange[] {
    const hasHandles = this.index === undefined && this.wanted.layout.hasIntHandles;
    // Stores read a range from a key to the next key of the same length as that one key, so no bound may be shorter than a key.
    const keyOf = (bound: string): string => {
      if (!hasHandles) return prefix + (bound || NULL_DATUM);
      return bound >= AFTER_INTS
        ? boundAfter(prefix)
        : prefix + (bound < INT_FLAG ? '' : bound.slice(1)).padEnd(8, '\x00');
    };
    const keys: [start: string, end: string][] = [];
    for (const span of spans) {
      const [start, end, last] = [keyOf(span.start), keyOf(span.end), keys.at(-1)];
      if (last?.[1] === start && !this.arePoints) last[1] = end;
      else if (start < end) keys.push([start, end]);
    }
    return keys.map(([start, end]) => ({ start: fromLatin1(start), end: fromLatin1(end) }));
  }
}

/** A span that reaches an end of its column's values reaches that of `before` too, so that it joins the next span. */
function spanOf(before: string, { start, end }: Interval, isNullable: boolean): Interval {
  const isFirst = start <= (isNullable ? NULL_DATUM : NOT_NULL.start);
  const isLast = end === NOT_NULL.end && before !== '';
  return {
    start: isFirst ? before : before + start,
    end: isLast ? boundAfter(before) : before + end,
    startsAtValue: true,
  };
}

/** A key has only the sort key of a string with a collation. */
const isInKey = ({ type, isBytewise }: Column): boolean => type.evalType !== 'Bytes' || isBytewise || type.collate >= 0;

const ANY_VALUE: Interval = { ...NOT_NULL, start: NULL_DATUM };
const WHOLE_KEY: Prefix = { sets: [], equalities: 0, ranges: 1 };

/** One list may have any length. `rangesMax` limits only what several multiply to. */
function prefixOf(box: Box, columns: readonly Column[], rangesMax: number): Prefix {
  const sets: Intervals[] = [];
  let ranges = 1;
  for (const column of columns) {
    const set = box.sets.get(column);
    if (set === undefined) break;
    const isRepeated = columns.indexOf(column) < sets.length;
    if (set.length > 1 && ranges > 1 && (isRepeated || ranges * set.length > rangesMax)) break;
    ranges *= set.length;
    sets.push(set);
    if (!set.every(isValue)) return { sets, equalities: sets.length - 1, ranges };
  }
  return { sets, equalities: sets.length, ranges };
}

/** Extends `prefix` with every combination of the values of `sets`, in order. */
function combinationsOf(sets: readonly Intervals[], prefix: string): string[] {
  let prefixes = [prefix];
  for (const set of sets) prefixes = prefixes.flatMap((before) => set.map(({ start }) => before + start));
  return prefixes;
}
