/**
 * Sets of the values of one column, as intervals of their key datums. A bound is a latin1 string, so `<` compares bounds as
 * the stores compare keys.
 */
import { latin1, prefixEnd } from '@tessera/base';
import { ByteSink, ColumnType, FieldType, type Value, writeKeyDatum } from '@tessera/datum';
import { collationOf } from '@tessera/datum/collation';
import type { Column } from '../definition/column.ts';
import type { TestTerm } from '../definition/condition.ts';

export interface Interval {
  readonly start: string;
  /** Exclusive. */
  readonly end: string;
  /** Whether `start` is the whole datum of a value, and not only a bound between two. */
  readonly startsAtValue: boolean;
}

/** Sorted and disjoint. Adjacent values stay apart, so that a key can restrict the column that follows. */
export type Intervals = readonly Interval[];

/** The datum of null sorts before all others. */
export const NULL_DATUM = '\x00';
export const NOT_NULL: Interval = { start: '\x01', end: '\xff', startsAtValue: false };
const NULL: Interval = { start: NULL_DATUM, end: NOT_NULL.start, startsAtValue: true };
const SORT_KEY = new FieldType({ type: ColumnType.Blob, collate: 63 });
const [PERCENT, UNDERSCORE, BACKSLASH] = [0x25, 0x5f, 0x5c];
const SINK = new ByteSink();

function datumOf(value: Value, type: FieldType): string {
  SINK.clear();
  writeKeyDatum(value, type, SINK);
  return latin1(SINK.bytes, 0, SINK.length);
}

/** Returns the first bound after all strings that begin with `prefix`. */
export function boundAfter(prefix: string): string {
  let at = prefix.length - 1;
  while (prefix.charCodeAt(at) === 0xff) at--;
  return prefix.slice(0, at) + String.fromCharCode(prefix.charCodeAt(at) + 1);
}

export function isValue({ start, end, startsAtValue }: Interval): boolean {
  return startsAtValue && end === boundAfter(start);
}

/** Whether a set has every value that the column can hold. */
export function isEverything(set: Intervals, { isNullable }: Column): boolean {
  const [values = NULL] = set.slice(-1);
  return values.start <= NOT_NULL.start && values.end === NOT_NULL.end && (!isNullable || set[0]?.start === NULL_DATUM);
}

export function union(all: readonly Interval[]): Intervals {
  const set: Interval[] = [];
  for (const next of all.toSorted((a, b) => (a.start < b.start ? -1 : a.start > b.start ? 1 : 0))) {
    const last = set.at(-1);
    if (last === undefined || last.end <= next.start) set.push(next);
    else if (last.end < next.end) set[set.length - 1] = { ...last, end: next.end };
  }
  return set;
}

export function intersection(first: Intervals, second: Intervals): Intervals {
  const set: Interval[] = [];
  for (let [i, j] = [0, 0]; i < first.length && j < second.length;) {
    const [a, b] = [first[i] as Interval, second[j] as Interval];
    const later = a.start > b.start || (a.start === b.start && a.startsAtValue) ? a : b;
    const { end } = a.end < b.end ? a : b;
    if (later.start < end) set.push(later.end === end ? later : { ...later, end });
    if (a.end === end) i++;
    else j++;
  }
  return set;
}

/** Returns the values other than null that are not in `set`. */
function complement(set: Intervals): Intervals {
  const gaps: Interval[] = [];
  let start = NOT_NULL.start;
  for (const taken of set) {
    if (start < taken.start) gaps.push({ start, end: taken.start, startsAtValue: false });
    start = taken.end;
  }
  return start < NOT_NULL.end ? [...gaps, { ...NOT_NULL, start }] : gaps;
}

export interface Matching {
  readonly set: Intervals;
  /** Whether the test is true for all values of the set. */
  readonly isExact: boolean;
}

/** Returns a set that has all values for which the test, or its negation, is true. Undefined stands for any value. */
export function matchingOf({ column, operator, values }: TestTerm, isNegated: boolean): Matching | undefined {
  if (column.isJson) return undefined;
  if (operator === 'is null') return { set: isNegated ? [NOT_NULL] : column.isNullable ? [NULL] : [], isExact: true };
  // An empty list is false even for null.
  if (values.length === 0) return isNegated ? undefined : { set: [], isExact: true };
  const found =
    operator === 'like'
      ? prefixOf(column, values[0] as Uint8Array)
      : { set: comparedWith(operator, values, column.type), isExact: true };
  if (!isNegated) return found;
  return found?.isExact === true ? { set: complement(found.set), isExact: true } : undefined;
}

function comparedWith(operator: TestTerm['operator'], values: readonly Value[], type: FieldType): Intervals {
  const points = values.map((value): Interval => {
    const start = datumOf(value, type);
    return { start, end: boundAfter(start), startsAtValue: true };
  });
  const { start, end } = points[0] as Interval;
  switch (operator) {
    case '<':
    case '<=':
      return [{ ...NOT_NULL, end: operator === '<' ? start : end }];
    case '>':
      return [{ ...NOT_NULL, start: end }];
    case '>=':
      return [{ start, end: NOT_NULL.end, startsAtValue: true }];
    case '<>':
      return complement(points);
    default:
      return points.length === 1 ? points : union(points);
  }
}

/** LIKE matches characters that have the same weights, so the sort key of a match begins with that of the pattern's literal prefix. */
function prefixOf({ type, isBytewise }: Column, pattern: Uint8Array): Matching | undefined {
  if (type.collate >= 0) return undefined;
  const literal: number[] = [];
  let at = 0;
  for (; at < pattern.length && pattern[at] !== PERCENT && pattern[at] !== UNDERSCORE; at++) {
    if (pattern[at] === BACKSLASH && at + 1 < pattern.length) at++;
    literal.push(pattern[at] as number);
  }
  const collation = collationOf(type);
  let key = collation.sortKey(Uint8Array.from(literal));
  if (!isBytewise) {
    // The key of a value lacks its trailing spaces, and other characters have the weight of a space.
    const [high, low] = collation.sortKey(Uint8Array.of(0x20, 0x61));
    while (key.at(-2) === high && key.at(-1) === low) key = key.subarray(0, -2);
  }
  if (key.length === 0) return undefined;
  const after = prefixEnd(key);
  const end = after.length === 0 ? NOT_NULL.end : datumOf(after, SORT_KEY);
  const isExact = isBytewise && at === pattern.length - 1 && pattern[at] === PERCENT;
  return { set: [{ start: datumOf(key, SORT_KEY), end, startsAtValue: true }], isExact };
}
