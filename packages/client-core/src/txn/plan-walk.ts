/**
 * Runs a coprocessor plan over key ranges, region by region in key order. It reads ahead as a scan does, and
 * leaving the loop cancels those requests. Every row is returned once, even during splits and merges,
 * because each response reports the range that it covers.
 */

import { EMPTY_BYTES, must } from '@tessera/base';
import type { KeySpace } from '../common/key-space.ts';
import { cutAtRegions, type Route, type StoreRange } from '../routing/fan-out.ts';
import { PageQueue } from '../routing/page-queue.ts';
import { cutRanges, spanOf } from './plan-ranges.ts';
import type { Snapshot } from './snapshot.ts';
import type { PlanPage } from './txn-commands.ts';
import type { TxnContext } from './txn-context.ts';
import type { ReadOptions } from './txn-options.ts';

export interface WalkedPlan {
  /** An encoded `tipb.DAGRequest`. */
  readonly data: Uint8Array;
  /** The ranges to read, in key order. */
  readonly ranges: readonly StoreRange[];
  readonly reverse: boolean;
  /** The type of a request that is not a plan. */
  readonly type?: number;
  /** See `counts_up_to` in coprocessor.proto. */
  readonly countsUpTo?: number | undefined;
}

export interface PageSizes {
  /** The number of rows in the first response, and the maximum in later ones. */
  readonly first: number;
  readonly most: number;
  /** A store ends a page sooner when it holds this much memory for it. */
  readonly bytes: number;
}

/** Each page repeats the groups of earlier ones, so these pages are large. */
const UNORDERED_PAGES: PageSizes = { first: 2 ** 30, most: 2 ** 30, bytes: 16 * 1024 * 1024 };
/** The number of regions that are queried concurrently. */
const CONCURRENCY = 16; // DRAWN: 1, 2

/** Yields encoded `tipb.SelectResponse` messages. */
export async function* walkPlan(
  snapshot: Snapshot,
  route: Route,
  plan: WalkedPlan,
  pages: PageSizes,
  options: ReadOptions,
): AsyncGenerator<Uint8Array, void, undefined> {
  const { data, reverse, type, countsUpTo } = plan;
  const range = spanOf(plan.ranges);
  if (range === undefined) return;
  let pagingSize = pages.first;
  const queue = new PageQueue(route, {
    range,
    reverse,
    pageBytes: () => pages.bytes,
    trim: (part) => spanOf(cutRanges(plan.ranges, part)),
    fetch(part, stop, pageBytes) {
      const ranges = part === range ? plan.ranges : cutRanges(plan.ranges, part);
      return snapshot.runPlan(data, { ranges, reverse, pagingSize, pageBytes, type, countsUpTo }, options, stop);
    },
  });
  try {
    for (let next = queue.next; next !== undefined; next = queue.next) {
      const page = await next.page;
      const [left] = cutRanges([next.range], rest(route.keys, reverse, page));
      pagingSize = Math.min(pages.most, pagingSize * 2);
      queue.advance(left, page.covered === undefined ? page.data.length : undefined, CONCURRENCY);
      yield page.data;
    }
  } finally {
    queue.cancel();
  }
}

/** Like {@link walkPlan}, but queries many regions concurrently. The results are unordered. */
export async function* gatherPlan(
  context: TxnContext,
  snapshot: Snapshot,
  plan: WalkedPlan,
  options: ReadOptions,
): AsyncGenerator<Uint8Array, void, undefined> {
  const { router, keys } = context;
  const pieces = await cutAtRegions(router, keys, 'query', plan.ranges, context.operation('query', options).limits);
  const parts = [...Map.groupBy(pieces, ({ region }) => region).values()];
  async function* walkParts(): Walk {
    for (let part = parts.pop(); part !== undefined; part = parts.pop()) {
      const ranges = part.flatMap(({ items }) => items);
      yield* walkPlan(snapshot, context, { ...plan, ranges }, UNORDERED_PAGES, options);
    }
  }
  const walks = Array.from({ length: Math.min(CONCURRENCY, parts.length) }, walkParts);
  try {
    yield* interleave(walks);
  } finally {
    parts.length = 0;
    // A walk ends when its current request does, whose failure no longer matters.
    for (const walk of walks) walk.return().catch(() => {});
  }
}

type Walk = AsyncGenerator<Uint8Array, void, undefined>;

/** Yields the pages of all walks as they arrive. A walk continues only when its page has been consumed. */
async function* interleave(walks: readonly Walk[]): Walk {
  const arrived: [Walk, Promise<IteratorResult<Uint8Array, void>>][] = [];
  let wake = (): void => {};
  const advance = (walk: Walk): void => {
    const next = walk.next();
    const arrive = (): void => {
      arrived.push([walk, next]);
      wake();
    };
    next.then(arrive, arrive);
  };
  walks.forEach(advance);
  for (let left = walks.length; left > 0;) {
    if (arrived.length === 0) await new Promise<void>((resolve) => (wake = resolve));
    const [walk, next] = must(arrived.shift(), 'a page has arrived');
    const { done, value } = await next;
    if (done === true) left--;
    else {
      yield value;
      advance(walk);
    }
  }
}

/** Returns the key range that follows a response, in the direction of the scan. */
function rest(keys: KeySpace, reverse: boolean, { region, covered }: PlanPage): StoreRange {
  if (reverse) {
    const end = covered?.start ?? keys.startOf(region.start);
    return end.length === 0 ? NOTHING : { start: EMPTY_BYTES, end };
  }
  const start = covered?.end ?? keys.endOf(region.end);
  return start.length === 0 ? NOTHING : { start, end: EMPTY_BYTES };
}

/** A range that contains no valid key. */
const NOTHING: StoreRange = { start: EMPTY_BYTES, end: new Uint8Array(1) };
