/**
 * Counts the prewrites, flushes and ingestions of each region, which may add long values to the default CF. A raw range
 * deletion must not follow one that its snapshot lacks (`raw/write-screen.ts`).
 */

/** Regions that share a slot only make each other's range deletions slower. */
const SLOTS = 1024;

export class ValueWrites {
  readonly #started = new Float64Array(SLOTS);
  readonly #ended = new Float64Array(SLOTS);

  start(regionId: number): void {
    (this.#started[regionId % SLOTS] as number)++;
  }

  end(regionId: number): void {
    (this.#ended[regionId % SLOTS] as number)++;
  }

  /** Returns undefined while one is in flight, and otherwise a value that the next one changes. */
  markOf(regionId: number): number | undefined {
    const started = this.#started[regionId % SLOTS];
    return started === this.#ended[regionId % SLOTS] ? started : undefined;
  }
}
