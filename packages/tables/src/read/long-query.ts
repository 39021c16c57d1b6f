/**
 * The part of a query that runs in the application's process: merging groups, sorting and converting rows. It works in
 * steps of a few milliseconds, between which the application's other work runs, and it limits the rows that it holds.
 */

import { isBytes } from '@tessera/base';
import { AbortedError } from '@tessera/client-core/errors';
import type { Memory, Tasks } from '@tessera/env';
import type { Values } from '../definition/layout.ts';
import { QueryTooLargeError } from '../definition/table-errors.ts';

/** The number of rows that one step decodes, converts or sorts. */
export const STEP_ROWS = 2048;
/** Merging sorted rows is this many times cheaper per row. */
const MERGE_FACTOR = 8;
/** The estimated heap size of a row with its result, of each of its values, and of a value that is an object. */
const ROW_BYTES = 160;
const VALUE_BYTES = 48;
const OBJECT_BYTES = 256;
/** The heap is measured in each step once the estimated size of a query exceeds this part of it. */
const UNMEASURED_SHARE = 1 / 256;
/** The limit of a query in an environment that cannot measure its heap. */
const ESTIMATED_SHARE_MAX = 1 / 2;
/** A measurement may need a full collection, so a query continues only if it can grow by this part before the next one. */
const GROWTH_SHARE_MIN = 1 / 32;
/** The arrays of a sort take this much for each row, and the results of groups this part of their estimated size. */
const SORT_BYTES = 40;
const GROUP_RESULT_SHARE = 1 / 3;

export interface LongQueryEnv {
  readonly tasks: Tasks;
  readonly memory?: Memory | undefined;
}

export class LongQuery {
  readonly #env: LongQueryEnv;
  readonly #signal: AbortSignal | undefined;

  constructor(env: LongQueryEnv, signal: AbortSignal | undefined) {
    this.#env = env;
    this.#signal = signal;
  }

  /** Ends a step. */
  async pause(): Promise<void> {
    await this.#env.tasks.long.yield();
    if (this.#signal?.aborted === true) throw new AbortedError('query was aborted', { cause: this.#signal.reason });
  }

  /** Throws QueryTooLargeError if the process cannot hold more than `count` groups or rows, estimated at `bytes` in total. */
  checkSize(kind: 'groups' | 'rows', count: number, bytes: number): void {
    const { memory } = this.#env;
    const limitBytes = memory?.heapLimitBytes ?? Number.POSITIVE_INFINITY;
    if (bytes <= limitBytes * UNMEASURED_SHARE || memory === undefined) return;
    if (memory.heapFreeBytes === undefined) {
      const allowedBytes = limitBytes * ESTIMATED_SHARE_MAX;
      if (bytes > allowedBytes) throw new QueryTooLargeError(kind, count, allowedBytes);
      return;
    }
    const comingBytes = count * SORT_BYTES + (kind === 'groups' ? bytes * GROUP_RESULT_SHARE : 0);
    const spareBytes = (): number => (memory.heapFreeBytes?.() ?? 0) - comingBytes;
    const stepBytes = Math.min(bytes, limitBytes * GROWTH_SHARE_MIN);
    if (spareBytes() >= stepBytes / 2) return;
    // V8 collects more often as the heap fills, so most of a full heap is live even without this collection.
    if (memory.isLimited !== false) memory.collect();
    if (spareBytes() < stepBytes) throw new QueryTooLargeError(kind, count, bytes);
  }

  /** Yields `items` in slices of one step each. */
  async *slices<T>(items: readonly T[]): AsyncGenerator<T[], void> {
    for (let start = 0; start < items.length; start += STEP_ROWS) {
      if (start > 0) await this.pause();
      yield items.slice(start, start + STEP_ROWS);
    }
  }

  /** Like {@link slices}, but removes the items, so that what the caller makes of them can take their memory. */
  async *drain<T>(items: T[]): AsyncGenerator<T[], void> {
    for (items.reverse(); items.length > 0;) {
      yield items.splice(-STEP_ROWS).reverse();
      if (items.length > 0) await this.pause();
    }
  }

  /** A stable merge sort. */
  async sorted<T>(items: readonly T[], compare: (a: T, b: T) => number): Promise<T[]> {
    let runs: T[][] = [];
    for await (const slice of this.slices(items)) runs.push(slice.sort(compare));
    while (runs.length > 1) {
      const merged: T[][] = [];
      for (let i = 0; i < runs.length; i += 2) {
        merged.push(await this.#merge(runs[i] as T[], runs[i + 1] ?? [], compare));
      }
      runs = merged;
    }
    return runs[0] ?? [];
  }

  async #merge<T>(first: readonly T[], second: readonly T[], compare: (a: T, b: T) => number): Promise<T[]> {
    const merged: T[] = [];
    for (let i = 0, j = 0; i < first.length || j < second.length;) {
      if (merged.length % (MERGE_FACTOR * STEP_ROWS) === 0) await this.pause();
      const isFirst = j === second.length || (i < first.length && compare(first[i] as T, second[j] as T) <= 0);
      merged.push((isFirst ? first[i++] : second[j++]) as T);
    }
    return merged;
  }
}

/** Estimates the memory that a row takes. */
export function bytesOfRow(row: Values): number {
  let bytes = ROW_BYTES;
  for (const value of row) {
    bytes += value !== null && typeof value === 'object' ? OBJECT_BYTES : VALUE_BYTES;
    if (isBytes(value)) bytes += value.length;
  }
  return bytes;
}
