/** Describes the plan of a query. */
import type { Access, RowQuery } from '../read/access.ts';
import { candidatesOf } from '../read/candidates.ts';
import { runRace } from '../read/planner.ts';
import type { RowSource } from '../read/row-source.ts';
import { isInOrder, openReader } from '../read/table-read.ts';

/** How a query reads one key. */
export interface PlanAccess {
  /** Whether it reads rows by their primary keys, through an index, or all of them. */
  readonly access: 'primary key' | 'index' | 'full scan';
  /** The name of the index, or undefined if none is used. */
  readonly index: string | undefined;
  /** The leading columns of the key or index that the conditions restrict. */
  readonly restricted: readonly string[];
  /** The number of key ranges that are read. */
  readonly ranges: number;
  /** Whether the index has all columns that the query needs, so that no row is looked up. */
  readonly isCovering: boolean;
}

/** What the planner has found out about one candidate. */
export interface PlanEstimate extends PlanAccess {
  /** The number of rows or index entries that it scans. */
  readonly keys: number;
  /** If it is false, the planner has stopped counting, and `keys` is a lower bound. */
  readonly isComplete: boolean;
}

/** How a query is executed. See {@link Query.explain}. */
export interface QueryPlan extends PlanAccess {
  /**
   * `none`: no sort is needed, and the scan stops at the limit. `merge`: the first rows of several ranges are merged.
   * `top-n`: all candidate rows are read to find the first ones. `full`: all rows are sorted in the client's memory.
   */
  readonly sort: 'none' | 'merge' | 'top-n' | 'full';
  /** The other keys, if the alternatives of `op.or` use different ones. */
  readonly union: readonly PlanAccess[];
  readonly estimates: readonly PlanEstimate[];
  /** With `analyze`, the rows and index entries that the query has read, including those for choosing its plan. */
  readonly keysRead?: number;
  /** With `analyze`, the number of rows in the result. */
  readonly rowsReturned?: number;
}

function describe({ index, touched, groups, isScanned, isDecoded }: Access): PlanAccess {
  return {
    access: index !== undefined ? 'index' : touched.length > 0 ? 'primary key' : 'full scan',
    index: index?.name,
    restricted: touched.map(({ name }) => name),
    ranges: groups.reduce((sum, { ranges }) => sum + ranges.length, 0),
    isCovering: index !== undefined && (isScanned || isDecoded),
  };
}

export async function explain(source: RowSource, query: RowQuery, runs: boolean): Promise<QueryPlan> {
  const { parts, estimates } = await runRace(source.recording(), candidatesOf(source, query), query);
  const [first, ...others] = parts.map(({ access }) => access) as [Access, ...Access[]];
  const isLimited = Number.isFinite(query.limit);
  const isMerged = query.ordering.length > 0 && (others.length > 0 || first.order === 'merge');
  const needsSort = [first, ...others].some((access) => !isInOrder(access) && access.order !== 'ties');
  const plan: QueryPlan = {
    ...describe(first),
    sort:
      needsSort || (isMerged && !isLimited)
        ? isLimited
          ? 'top-n'
          : 'full'
        : isMerged || first.order === 'ties'
          ? 'merge'
          : 'none',
    union: others.map(describe),
    estimates: estimates.map(({ access, ...counted }) => ({ ...describe(access), ...counted })),
  };
  if (!runs) return plan;
  const meter = (source.meter = { keys: 0 });
  let rowsReturned = 0;
  for (const reader = openReader(source, query); !reader.isDone;) rowsReturned += (await reader.next()).length;
  return { ...plan, keysRead: meter.keys, rowsReturned };
}
