/**
 * What the conditions of a query imply for single columns. Every row that satisfies them is in one of several *boxes*, each
 * of which allows a set of values for some columns.
 */
import type { Column } from '../definition/column.ts';
import type { Term } from '../definition/condition.ts';
import { type Intervals, intersection, isEverything, matchingOf, union } from './intervals.ts';

/** The conjunction of two disjunctions multiplies their boxes. Beyond this number, one of them becomes its hull. */
const BOXES_MAX = 256; // DRAWN: 2

export interface Box {
  readonly sets: ReadonlyMap<Column, Intervals>;
  /** A row satisfies the conditions if and only if it satisfies all terms of one box. */
  readonly terms: readonly Term[];
  /** Whether all rows with such values satisfy the terms. */
  readonly isExact: boolean;
}

export interface Restrictions {
  readonly boxes: readonly Box[];
  /** The terms that hold for all rows whose value in this column is within its set. */
  readonly decidedBy: ReadonlyMap<Term, Column>;
  /** The terms that all boxes share, and the boxes of the other terms. */
  readonly common: readonly Term[];
  readonly alternatives: readonly Box[];
}

const ANYTHING: readonly Box[] = [{ sets: new Map(), terms: [], isExact: true }];

// HOT
export function restrictionsOf(terms: readonly Term[]): Restrictions {
  const decidedBy = new Map<Term, Column>();
  const common: Term[] = [];
  const [single, several]: [(readonly Box[])[], (readonly Box[])[]] = [[], []];
  for (const term of terms) {
    const boxes = boxesOf(term, false);
    (boxes.length > 1 ? several : single).push(boxes);
    if (boxes.length > 1) continue;
    common.push(term);
    const [box] = boxes;
    if (box?.isExact === true && box.sets.size === 1) decidedBy.set(term, box.sets.keys().next().value as Column);
  }
  const alternatives = allOf(several);
  return { boxes: both(allOf(single), alternatives), decidedBy, common, alternatives };
}

/** Returns the boxes of the rows that are in one of `boxes`, and also satisfy `term`. */
export function narrowed(boxes: readonly Box[], term: Term): readonly Box[] {
  return both(boxes, boxesOf(term, false));
}

function boxesOf(term: Term, isNegated: boolean): readonly Box[] {
  if (term.kind === 'not') return boxesOf(term.term, !isNegated);
  if (term.kind === 'test') {
    const found = matchingOf(term, isNegated);
    if (found?.set.length === 0) return [];
    const sets = new Map<Column, Intervals>();
    if (found !== undefined && !isEverything(found.set, term.column)) sets.set(term.column, found.set);
    return [{ sets, terms: [isNegated ? { kind: 'not', term } : term], isExact: found?.isExact === true }];
  }
  const parts = term.terms.map((part) => boxesOf(part, isNegated));
  return (term.kind === 'and') === isNegated ? anyOf(parts.flat()) : allOf(parts);
}

/** The operands are halved, so that many conditions on one column do not take quadratic time. */
function allOf(parts: readonly (readonly Box[])[]): readonly Box[] {
  if (parts.length <= 1) return parts[0] ?? ANYTHING;
  const half = parts.length >> 1;
  return both(allOf(parts.slice(0, half)), allOf(parts.slice(half)));
}

function both(first: readonly Box[], second: readonly Box[]): readonly Box[] {
  if (first === ANYTHING || second === ANYTHING) return first === ANYTHING ? second : first;
  const [more, fewer] = first.length >= second.length ? [first, second] : [second, first];
  const others = fewer.length > 1 && fewer.length * more.length > BOXES_MAX ? [hullOf(fewer)] : fewer;
  return more.flatMap((a) => others.flatMap((b) => overlapOf(a, b) ?? []));
}

function overlapOf(a: Box, b: Box): Box | undefined {
  const sets = new Map(a.sets);
  for (const [column, set] of b.sets) {
    const other = sets.get(column);
    const shared = other === undefined ? set : intersection(other, set);
    if (shared.length === 0) return undefined;
    sets.set(column, shared);
  }
  return { sets, terms: [...a.terms, ...b.terms], isExact: a.isExact && b.isExact };
}

/** Boxes that restrict only the same column become one. */
function anyOf(boxes: readonly Box[]): readonly Box[] {
  if (boxes.some(({ sets }) => sets.size === 0)) return [hullOf(boxes)];
  const groups = Map.groupBy(boxes, (box) => (box.sets.size === 1 ? box.sets.keys().next().value : box));
  return Array.from(groups.values(), (group) => ({
    ...hullOf(group),
    isExact: group.every(({ isExact }) => isExact),
  }));
}

/** Returns one box that contains all of them. */
export function hullOf(boxes: readonly Box[]): Box {
  if (boxes.length === 1) return boxes[0] as Box;
  const sets = new Map<Column, Intervals>();
  for (const column of boxes[0]?.sets.keys() ?? []) {
    const distinct = new Set(boxes.map((box) => box.sets.get(column)));
    if (distinct.has(undefined)) continue;
    const set = union([...distinct].flat() as Intervals);
    if (!isEverything(set, column)) sets.set(column, set);
  }
  return { sets, terms: [termOf(boxes)], isExact: false };
}

/** Returns the term that is true for the rows of these boxes. */
export function termOf(boxes: readonly Box[]): Term {
  return { kind: 'or', terms: boxes.map(({ terms }) => ({ kind: 'and', terms })) };
}

/** Returns a term that is true unless `term` is. Unlike `not`, it is also true where a null leaves `term` unknown. */
export function unless(term: Term, isNegated = false): Term {
  if (term.kind === 'not') return unless(term.term, !isNegated);
  if (term.kind !== 'test') {
    const kind = (term.kind === 'and') === isNegated ? 'and' : 'or';
    return { kind, terms: term.terms.map((part) => unless(part, isNegated)) };
  }
  const opposite: Term = isNegated ? term : { kind: 'not', term };
  if (!term.column.isNullable || term.values.length === 0) return opposite;
  return { kind: 'or', terms: [opposite, { kind: 'test', column: term.column, operator: 'is null', values: [] }] };
}

/** Whether a term tests only these columns. */
export function testsOnly(term: Term, columns: readonly Column[]): boolean {
  if (term.kind === 'test') return columns.includes(term.column);
  return term.kind === 'not' ? testsOnly(term.term, columns) : term.terms.every((part) => testsOnly(part, columns));
}
