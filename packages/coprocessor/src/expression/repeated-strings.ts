/**
 * Reuses the results of a function that maps one string to an integer, such as a comparison, IN or LIKE with constants. A
 * status or a country has few distinct values, and finding a result costs less than applying a collation.
 */
import type { Work } from '@tessera/datum/budget';
import type { EvalContext } from '@tessera/datum/context';
import { CACHED_ROWS_MIN, ResultCache } from '../columns/result-cache.ts';
import type { Vector } from '../columns/vector.ts';
import type { RowLoop } from './row-loop.ts';

/** A miss costs as much as several rows. A batch may have this many, and one more for each eight rows. */
const MISSES_MAX = 24;
/** The cache is given up after this many batches with more misses. */
const FAILURES_MAX = 2;
/** The cache holds twice the result, or this for NULL. */
const NULL_RESULT = 1;
const NO_RESULTS = new Int32Array(0);

export class RepeatedStrings {
  #cache: ResultCache | undefined;
  #results = NO_RESULTS;
  #failures = 0;

  appliesTo(args: readonly Vector[], out: Vector, rows: Int32Array): boolean {
    if (rows.length < CACHED_ROWS_MIN || this.#failures >= FAILURES_MAX || out.kind !== 'Int') return false;
    return args[0]?.kind === 'Bytes' && args.every(({ mask }, i) => (mask === 0) === i > 0);
  }

  /** Sets `out` for the first rows, and returns their number. */
  *evaluate(loop: RowLoop, context: EvalContext, args: readonly Vector[], out: Vector, rows: Int32Array): Work<number> {
    const cache = (this.#cache ??= new ResultCache(1, context.budget));
    if (!cache.load(args.slice(0, 1), rows)) return 0;
    if (this.#results.length < rows.length) this.#results = new Int32Array(rows.length);
    for (let n = 0, misses = 0; ; n++) {
      n = this.#fill(cache, out, rows, n);
      if (n === rows.length) return n;
      if (++misses > MISSES_MAX + (n >> 3)) {
        this.#failures++;
        return n;
      }
      const { warningCount } = context;
      const row = rows[n] as number;
      yield* loop.evaluate(context, args, out, rows.subarray(n, n + 1), 0);
      if (context.warningCount === warningCount)
        cache.learn(n, out.isNull(row) ? NULL_RESULT : 2 * (out.numbers[row] as number));
    }
  }

  /** Stores the known results from index `from` on, and returns the index of the first miss. */
  // HOT
  #fill(cache: ResultCache, out: Vector, rows: Int32Array, from: number): number {
    const results = this.#results;
    const end = cache.fill(results, from);
    for (let n = from; n < end; n++) {
      const result = results[n] as number;
      if (result === NULL_RESULT) out.setNull(rows[n] as number);
      else out.setNumber(rows[n] as number, result >> 1);
    }
    return end;
  }
}
