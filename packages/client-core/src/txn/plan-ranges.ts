/** The ranges that a coprocessor plan still has to read. They are sorted and do not overlap. */
import { earlierEnd, isBeforeEnd, laterStart } from '@tessera/base';
import type { StoreRange } from '../routing/fan-out.ts';

/** The `tp` value of requests that carry a `tipb.DAGRequest`. */
export const DAG_REQUEST = 103;

/** The ranges and paging options of one coprocessor request. */
export interface PlanPart {
  /** At least one range. */
  readonly ranges: readonly StoreRange[];
  readonly reverse: boolean;
  /** The number of rows after which the response ends, or 0 for the whole region. */
  readonly pagingSize: number;
  readonly pageBytes?: number;
  /** The `tp` value of the request. Default: {@link DAG_REQUEST}. */
  readonly type?: number | undefined;
  /** See `counts_up_to` in coprocessor.proto. */
  readonly countsUpTo?: number | undefined;
}

/** Returns the parts of `ranges` within `[start, end)`. An empty end means unbounded. */
export function cutRanges(ranges: readonly StoreRange[], { start, end }: StoreRange): StoreRange[] {
  const parts: StoreRange[] = [];
  for (const range of ranges) {
    const from = laterStart(range.start, start);
    const to = earlierEnd(range.end, end);
    if (isBeforeEnd(from, to)) parts.push({ start: from, end: to });
  }
  return parts;
}

/** Returns the range from the first of `ranges` to the last, or undefined if there are none. */
export function spanOf(ranges: readonly StoreRange[]): StoreRange | undefined {
  const [first, last] = [ranges[0], ranges.at(-1)];
  return first && last && { start: first.start, end: last.end };
}
