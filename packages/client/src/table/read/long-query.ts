/**
 * The part of a query that runs in the application's process: merging groups, sorting and converting rows. It works in
 * steps of a few milliseconds, between which the application's other work runs, and it limits the rows that it holds.
 */
import type { Memory, Tasks } from '@tessera/env';
import { AbortedError } from '../../common/errors.ts';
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
/** The part of the JavaScript heap that one query may fill. */
const HEAP_SHARE = 1 / 2;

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
    await new Promise<void>((resolve) => this.#env.tasks.defer(resolve));
    if (this.#signal?.aborted === true) throw new AbortedError('query was aborted', { cause: this.#signal.reason });
  }

  /** Throws QueryTooLargeError if `count` groups or rows of `bytes` in total are too many to hold. */
  checkSize(kind: 'groups' | 'rows', count: number, bytes: number): void {
    const limitBytes = Math.floor((this.#env.memory?.heapLimitBytes ?? Number.POSITIVE_INFINITY) * HEAP_SHARE);
    if (bytes > limitBytes) throw new QueryTooLargeError(kind, count, limitBytes);
  }

  /** Yields `items` in slices of one step each. */
  async *slices<T>(items: readonly T[]): AsyncGenerator<T[], void> {
    for (let start = 0; start < items.length; start += STEP_ROWS) {
      if (start > 0) await this.pause();
      yield items.slice(start, start + STEP_ROWS);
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
    for (let i = 0, j = 0; i < first.length || j < second.length; ) {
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
    if (value instanceof Uint8Array) bytes += value.length;
  }
  return bytes;
}
