/**
 * Samples where in a region its load falls. One sample is taken for each fixed amount of work, so all samples have the
 * same weight, and a scan of a million rows counts for more than a point read. CockroachDB's split finder
 * (`split/weighted_finder.go`) also weighs by cost, but knows only the ends of a scan.
 */
import type { Prng } from '@tessera/base';
import { encodeBytes, WORK } from '@tessera/codec';
import type { RowSample, RowSampler } from '@tessera/storage';
import type { ReadRange } from './split-key.ts';

/** A second in which the load surges takes at most this many times the usual number of samples. */
const SURGE_MAX = 10;

export interface SamplingOptions {
  readonly random: Prng;
  /** Whether raw keys are memcomparable in region boundaries, as in API V2. */
  readonly rawEncoded: boolean;
}

export class LoadSamples implements RowSampler {
  /** Oldest first. */
  readonly samples: ReadRange[] = [];
  readonly #options: SamplingOptions;
  /** The mean work between two samples. */
  #stride: number;
  #workUntilNext = 0;
  /** The work that was offered in the current second. */
  #offered = 0;
  #samplesLeft: number;

  constructor(options: SamplingOptions, workPerSecond: number, perSecond: number) {
    this.#options = options;
    this.#stride = workPerSecond / perSecond;
    this.#samplesLeft = SURGE_MAX * perSecond;
  }

  /** HOT: counts the work of a request, and returns how many samples the caller should {@link add} for it. */
  offer(work: number): number {
    this.#offered += work;
    let count = 0;
    // Random gaps cannot fall in step with a pattern in the requests.
    for (this.#workUntilNext -= work; this.#workUntilNext < 0 && count < this.#samplesLeft; count++)
      this.#workUntilNext += this.#stride * (0.5 + this.#options.random.float());
    this.#workUntilNext = Math.max(0, this.#workUntilNext);
    return count;
  }

  add(range: ReadRange | undefined): void {
    if (range !== undefined && this.#samplesLeft-- > 0) this.samples.push(range);
  }

  begin(): RowSample {
    const stride = Math.max(1, Math.round(this.#stride / WORK.keyRead));
    return { stride, next: Math.floor(stride * this.#options.random.float()), rows: 0, keys: [] };
  }

  finish({ rows, keys }: RowSample, isRaw: boolean): void {
    this.#offered += rows * WORK.keyRead;
    for (const key of keys) {
      const bound = isRaw && !this.#options.rawEncoded ? key : encodeBytes(key);
      this.add({ start: bound, end: bound });
    }
  }

  /** Ends a second. Adjusts the rate to `perSecond` samples, and keeps only the newest `kept`. */
  endSecond(perSecond: number, kept: number): void {
    // The geometric mean smooths the rate, and yet follows a large change within a few seconds.
    if (this.#offered > 0) this.#stride = Math.sqrt((this.#stride * this.#offered) / perSecond);
    this.#workUntilNext = Math.min(this.#workUntilNext, 1.5 * this.#stride);
    this.#offered = 0;
    this.#samplesLeft = SURGE_MAX * perSecond;
    this.samples.splice(0, Math.max(0, this.samples.length - kept));
  }
}
