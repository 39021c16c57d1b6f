/**
 * Scans of all regions that do not block the event loop. A scan of a million regions takes seconds, during which
 * regions change. It visits each part of the key space once, so a region that is merged meanwhile may be seen twice.
 */
import type { KeyRange } from '@tessera/base';
import { type Clock, endsWithin, type Tasks } from '@tessera/env';
import type { RegionInfo } from './region-info.ts';
import type { RegionTree } from './region-tree.ts';

/** The clock is read once per batch. */
const BATCH = 64;
const ALL: KeyRange<string> = { startKey: '', endKey: '' };

/** Visits the regions of a range in key order. */
export async function scanRegions(
  tree: RegionTree,
  tasks: Tasks,
  visit: (region: RegionInfo) => void,
  { startKey, endKey }: KeyRange<string> = ALL,
): Promise<void> {
  // A change of the tree invalidates its iterators, so each batch starts a new one.
  for (let from: string | undefined = startKey; from !== undefined; await tasks.long.yield()) {
    const regions: Iterable<RegionInfo> = tree.scan(from, endKey);
    let left = BATCH;
    from = undefined;
    for (const region of regions) {
      visit(region);
      if (--left > 0) continue;
      from = region.endKey || undefined;
      break;
    }
  }
}

/** Keeps the first `limit` of the items that are added, in the order of `compare`. Earlier items win a tie. */
export class Top<T> {
  readonly #limit: number;
  readonly #compare: (a: T, b: T) => number;
  #items: T[] = [];
  /** An item that is not before this one cannot be among the first. */
  #last: T | undefined;

  constructor(limit: number, compare: (a: T, b: T) => number) {
    this.#limit = limit;
    this.#compare = compare;
  }

  add(item: T): void {
    if (this.#last !== undefined && this.#compare(item, this.#last) >= 0) return;
    if (this.#items.push(item) <= 2 * this.#limit) return;
    this.#items = this.items;
    this.#last = this.#items.at(-1);
  }

  get items(): T[] {
    return this.#items.toSorted(this.#compare).slice(0, this.#limit);
  }
}

/** How long a request waits for a survey before it takes the previous result. */
const WAIT_MS = 200;
/** A survey that takes longer than that is followed by a pause of this many times its duration. */
const REST_FACTOR = 9;

/** The result of a scan for pages that are polled. It is current in a small cluster, and recent in a large one. */
export class Survey<T> {
  readonly #clock: Clock;
  readonly #scan: () => Promise<T>;
  #running: Promise<void> | undefined;
  #result: T | undefined;
  #nextMs = 0;

  constructor(clock: Clock, scan: () => Promise<T>) {
    this.#clock = clock;
    this.#scan = scan;
  }

  /** Returns undefined while the first scan is in progress. */
  async latest(): Promise<T | undefined> {
    if (this.#running === undefined && this.#clock.monotonicMs() >= this.#nextMs) this.#running = this.#run();
    // Waiting is pointless if the last scan took longer.
    if (this.#running !== undefined) await endsWithin(this.#clock, this.#nextMs > 0 ? 0 : WAIT_MS, this.#running);
    return this.#result;
  }

  async #run(): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    try {
      this.#result = await this.#scan();
    } finally {
      const endMs = this.#clock.monotonicMs();
      this.#nextMs = endMs - startMs > WAIT_MS ? endMs + REST_FACTOR * (endMs - startMs) : 0;
      this.#running = undefined;
    }
  }
}

/** Returns the first `limit` items, or all of them if `limit` is 0 or less. */
export function take<T>(items: Iterable<T>, limit: number): T[] {
  const taken: T[] = [];
  for (const item of items) {
    taken.push(item);
    if (taken.length === limit) break;
  }
  return taken;
}
