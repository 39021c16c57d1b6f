/**
 * The plans that may be the best for a query. What the shape of the query rules out is left out here, and `planner.ts`
 * compares the rest on the data.
 */
import type { Column } from '../definition/column.ts';
import type { Term } from '../definition/condition.ts';
import type { Index } from '../definition/index-entry.ts';
import type { Layout } from '../definition/layout.ts';
import { Access, RANGES_CHEAP, RANGES_MAX, type RowQuery, type Wanted } from './access.ts';
import { afterTerm } from './cursor.ts';
import { type Intervals, isValue } from './intervals.ts';
import { type Box, hullOf, narrowed, type Restrictions, restrictionsOf, termOf, unless } from './restrictions.ts';

/** So few lookups or seeks cost less than a comparison of plans. */
const FEW_RANGES = 32; // DRAWN: 1
const BRANCHES_MAX = 8;
const ORDER_RANKS = { sort: 0, ties: 1, merge: 2, scan: 2 } as const;

/** What planning needs of a `RowSource`. */
export interface PlannedTable {
  readonly layout: Layout;
  readonly indexes: readonly Index[];
  readonly hasWrites: boolean;
  withUnexpired(terms: readonly Term[]): readonly Term[];
}

export interface Candidates {
  /** The accesses of which none reads a superset of the rows of another. The most promising one is first. */
  readonly accesses: readonly Access[];
  /** Scans that read such a superset, but need no lookups. */
  readonly reserves: readonly Access[];
  /** The branches of a disjunction, which use different keys and together yield the rows. */
  readonly union: readonly Candidates[] | undefined;
}

export function candidatesOf(table: PlannedTable, query: RowQuery): Candidates {
  const restrictions = restrictionsOf(query.terms);
  const all = accessesOf(table, query, restrictions, []);
  const evident = all.find(isEvidentlyBest);
  if (evident !== undefined) return { accesses: [evident], reserves: [], union: undefined };
  const union = unionOf(table, query, restrictions);
  const isOrdered = ({ accesses }: Candidates): boolean => accesses.some(({ order }) => ORDER_RANKS[order] === 2);
  const hasOrder = query.ordering.length === 0 || (Number.isFinite(query.limit) && union?.every(isOrdered) === true);
  const losesToUnion = ({ touched, order }: Access): boolean =>
    union !== undefined && touched.length === 0 && (hasOrder || order === 'sort');
  const accesses = unbeaten(all).filter((access) => !losesToUnion(access));
  // A sort without a limit holds all rows in memory, which an index that has the order avoids.
  const maySort = Number.isFinite(query.limit) || !accesses.some(({ order }) => order === 'scan');
  const isReserve = (access: Access): boolean =>
    access.isScanned && !table.hasWrites && !accesses.includes(access) && (maySort || access.order === 'scan');
  return { accesses, reserves: all.filter(isReserve), union };
}

/** Returns every access that a condition or the order gives a reason for, and the primary key. The most promising one is first. */
export function accessesOf(
  table: PlannedTable,
  query: RowQuery,
  { boxes: own, decidedBy }: Restrictions,
  extraTerms: readonly Term[],
): Access[] {
  const { layout, indexes, hasWrites } = table;
  const cursorTerm = query.after && afterTerm(query.ordering, query.after);
  const boxes = cursorTerm === undefined ? own : narrowed(own, cursorTerm);
  const terms = table.withUnexpired([...query.terms, ...extraTerms, ...(cursorTerm ? [cursorTerm] : [])]);
  const constants = query.ordering.length === 0 || own.length === 0 ? [] : constantsOf(hullOf(own));
  const wanted: Wanted = { layout, query, boxes, decidedBy, terms, cursorTerm, constants, hasWrites };
  const sorted = query.ordering.find(({ column }) => !constants.includes(column))?.column;
  const isUseful = ({ columns: [first] }: Index): boolean =>
    first === sorted || (boxes.length > 0 && boxes.every(({ sets }) => sets.has(first as Column)));
  const all: Access[] = [];
  for (const index of [undefined, ...indexes]) {
    if (index !== undefined && !isUseful(index)) continue;
    const access = new Access(wanted, index);
    if (index === undefined || access.touched.length > 0 || access.order !== 'sort') all.push(access);
    const isMerged = access.order === 'merge' || access.order === 'ties';
    if (isMerged && (index === undefined || access.touched.length > 0))
      all.push(new Access(wanted, index, RANGES_CHEAP, false));
    const deeper = access.isCut ? new Access(wanted, index, RANGES_MAX) : access;
    if (deeper.rangeCount > access.rangeCount) all.push(deeper);
  }
  return all.length === 1 ? all : all.sort((a, b) => rankOf(b) - rankOf(a));
}

function constantsOf({ sets }: Box): Column[] {
  const isConstant = (set: Intervals): boolean => set.length === 1 && set.every(isValue);
  return [...sets].filter(([, set]) => isConstant(set)).map(([column]) => column);
}

function rankOf({ arePoints, restricted, order, isScanned, isDecoded, index }: Access): number {
  const keys = arePoints ? 1000 : 16 * restricted.length;
  return keys + 4 * ORDER_RANKS[order] + (isScanned || isDecoded ? 2 : 0) + (index === undefined ? 1 : 0);
}

/** Whether it reads a few rows, or no row that it does not return. */
function isEvidentlyBest(access: Access): boolean {
  if (access.rangeCount > FEW_RANGES) return false;
  if (access.arePoints || access.rangeCount === 0) return true;
  return ORDER_RANKS[access.order] === 2 && (access.isScanned || access.stopsEarly) && access.isExact;
}

/** Removes the accesses that another one covers. If two cover each other, the first one remains. */
function unbeaten(all: readonly Access[]): Access[] {
  return all.filter(
    (access, at) => !all.some((other, i) => i !== at && covers(other, access) && (i < at || !covers(access, other))),
  );
}

/** Whether `a` reads no row that `b` does not read. */
function covers(a: Access, b: Access): boolean {
  const seeksMax = a.order === 'merge' ? FEW_RANGES : Math.max(RANGES_CHEAP, b.rangeCount);
  const isOnlyList = a.order !== 'merge' && b.touched.length === 0 && b.order === 'sort';
  return (
    ORDER_RANKS[a.order] >= ORDER_RANKS[b.order] &&
    (a.order !== 'ties' || a.tied.length >= b.tied.length) &&
    (a.rangeCount <= seeksMax || (isOnlyList && a.arePoints)) &&
    b.touched.every((column) => a.restricted.includes(column))
  );
}

/**
 * Without a limit, each branch excludes the rows of the earlier ones, so that no row must be remembered and aggregates can run
 * in the stores. With one, the reader drops repeated rows, because a branch could otherwise exclude any number of them.
 */
export function unionOf(
  table: PlannedTable,
  query: RowQuery,
  { common, alternatives }: Restrictions,
): Candidates[] | undefined {
  if (alternatives.length < 2) return undefined;
  const shapeOf = (box: Box): unknown =>
    alternatives.length <= BRANCHES_MAX
      ? box
      : Array.from(box.sets.keys(), ({ id }) => id)
          .sort()
          .join();
  const parts = [...Map.groupBy(alternatives, shapeOf).values()];
  if (parts.length < 2 || parts.length > BRANCHES_MAX) return undefined;
  const isLimited = Number.isFinite(query.limit);
  const columns = isLimited ? query.columns && [...query.columns, ...table.layout.primary] : query.columns;
  const branches = parts.map((boxes, i): Candidates => {
    const terms = [...common, ...(boxes.length === 1 ? (boxes[0] as Box).terms : [termOf(boxes)])];
    const excluded = isLimited || i === 0 ? [] : [unless(termOf(parts.slice(0, i).flat()))];
    const all = accessesOf(table, { ...query, terms, columns }, restrictionsOf(terms), excluded).filter(
      ({ touched, rangeCount }) => rangeCount === 0 || touched.some((column) => boxes[0]?.sets.has(column)),
    );
    const evident = all.find(isEvidentlyBest);
    const accesses = evident === undefined ? unbeaten(all) : [evident];
    return { accesses, reserves: [], union: undefined };
  });
  const keys = new Set(branches.flatMap(({ accesses }) => accesses.map(({ index }) => index)));
  return keys.size > 1 && branches.every(({ accesses }) => accesses.length > 0) ? branches : undefined;
}
