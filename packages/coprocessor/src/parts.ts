/**
 * Loads most of the coprocessor's code in parts. Compiling and running all modules at once would block an event loop for
 * about 100 ms. Each dynamic import also becomes a file of its own in the built package.
 */

/** Each part adds a similar amount of work to those before it. */
const PARTS: readonly (() => Promise<unknown>)[] = [
  () => import('@tessera/proto/tipb'),
  () => import('@tessera/datum/decimal'),
  () => import('./expression/constant.ts'),
  () => import('@tessera/datum/collation'),
  () => import('./functions/regexp.ts'),
  () => import('./functions/in-list.ts'),
  () => import('./functions/json.ts'),
  () => import('./functions/date-interval.ts'),
  () => import('./functions/digest.ts'),
  () => import('./functions/index.ts'),
  () => import('./dag.ts'),
];

/** Calls `pause` before and after each part. */
export async function loadParts(pause: () => Promise<void>): Promise<void> {
  await pause();
  for (const load of PARTS) {
    await load();
    await pause();
  }
}
