/** Runs a plan over the candidate rows of a query: a primary key range, an index lookup or a full scan. */
import { concatBytes } from '@tessera/base';
import { type FieldType, readRows } from '@tessera/datum';
import * as tipb from '@tessera/proto/tipb';
import { RefusedError } from '../errors.ts';
import type { StoreRange } from '../fan-out.ts';
import { type Access, chooseAccess } from './access.ts';
import type { Term } from './condition.ts';
import type { Layout, Values } from './layout.ts';
import type { TablePlan } from './plan.ts';
import type { RowSource } from './row-source.ts';

/** The number of rows that an index lookup fetches at a time. */
const LOOKUP_ROWS = 1024;

export interface TableRead {
  readonly terms: readonly Term[];
  /** The plan, with all its executors added. */
  readonly plan: TablePlan;
  /** The types of the plan's output columns. */
  readonly types: readonly FieldType[];
  readonly reverse: boolean;
  /** Whether rows arrive in pages. Otherwise each region responds once. */
  readonly isPaged: boolean;
}

/** Yields the rows of each response. They are in primary key order if no index is used. */
export async function* readTable(
  layout: Layout,
  source: RowSource,
  { terms, plan, types, reverse, isPaged }: TableRead,
): AsyncGenerator<Values[], void, undefined> {
  const data = plan.encode(
    reverse,
    types.map((_, i) => i),
  );
  const access = chooseAccess(layout, source.indexes, terms);
  for await (const ranges of rangesToRead(source, access)) {
    if (ranges.length === 0) continue;
    const arePoints = access.index !== undefined;
    for await (const answer of source.run({ data, ranges, reverse, isPaged, arePoints })) {
      const { error, chunks } = tipb.SelectResponse.decode(answer);
      if (error !== undefined) throw new RefusedError(`Coprocessor: ${error.msg} (${error.code})`);
      yield chunks.flatMap(({ rowsData }) => (rowsData === undefined ? [] : [...readRows(rowsData, types)]));
    }
  }
}

async function* rangesToRead(source: RowSource, { index, ranges }: Access): AsyncGenerator<readonly StoreRange[]> {
  if (index === undefined) {
    yield ranges;
    return;
  }
  let found: StoreRange[] = [];
  for await (const rowKey of source.lookUp(index, ranges)) {
    if (found.push(pointOf(rowKey)) < LOOKUP_ROWS) continue;
    yield inKeyOrder(found);
    found = [];
  }
  yield inKeyOrder(found);
}

function inKeyOrder(ranges: readonly StoreRange[]): StoreRange[] {
  return ranges.toSorted((a, b) => Buffer.compare(a.start, b.start));
}

/** Returns the range of one key, in the form that stores treat as a point lookup. */
function pointOf(key: Uint8Array): StoreRange {
  const end = key.slice();
  for (let i = end.length - 1; i >= 0; i--) {
    end[i] = ((end[i] as number) + 1) & 0xff;
    if (end[i] !== 0) return { start: key, end };
  }
  return { start: key, end: concatBytes(key, Uint8Array.of(0)) };
}
