/** Shortens the benchmarks for `npm run bench -- smoke`, which shows that they work and measures nothing. */

const DIVISOR = process.env['BENCH_SMOKE'] === undefined ? 1 : 20;

/** Returns a duration, a size or a number of repetitions, or a fraction of it in a smoke run. */
export function scaled(amount: number): number {
  return Math.ceil(amount / DIVISOR);
}
