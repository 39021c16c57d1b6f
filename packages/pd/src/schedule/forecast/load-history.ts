/**
 * The request rate of one region, learned online: the rate in each phase of a day, an hour and ten minutes, averaged
 * over past cycles, and the growth since then. The model is small enough to keep for a thousand regions, and every
 * value in it can be inspected.
 */

/** Phases per period. A phase lasts 10 s of ten minutes, one minute of an hour, or 24 minutes of a day. */
export const PHASES = 60;
const MINUTE_MS = 60_000;
export const PERIODS_MS: readonly number[] = [10 * MINUTE_MS, 60 * MINUTE_MS, 24 * 60 * MINUTE_MS];
const SAMPLE_MS = 10_000;
/**
 * The baseline that a forecast must beat is the load this many phases ago. For the ten-minute period, this is the time
 * that a move needs to take effect.
 */
const LAG = 6;
/** The weight of the newest cycle. */
const NEWEST_ROUND = 0.5;
/** The weight of the newest sample in slowly changing averages. */
const NEWEST = 0.05;

function phaseOf(atMs: number, periodMs: number): number {
  return Math.floor(((atMs % periodMs) / periodMs) * PHASES);
}

/** The model for one period length. */
class Season {
  readonly periodMs: number;
  /** The mean load by phase. Undefined for a phase that has never been completed. */
  readonly values: (number | undefined)[];
  /** The mean absolute error of the forecast from past cycles. */
  error = 0;
  /** The number of samples in `error`. */
  judged = 0;
  /** The mean absolute error of the baseline, which is the load {@link LAG} phases ago. */
  stillError = 0;
  #compared = 0;
  /** The means of the most recent phases, oldest first. */
  readonly #recent: number[] = [];
  /** The weight of the newest sample, chosen so that the errors are averaged over much of a cycle. */
  readonly #newest: number;
  #phase = -1;
  #sum = 0;
  #count = 0;

  constructor(periodMs: number, values: readonly (number | null)[] = []) {
    this.periodMs = periodMs;
    this.#newest = (NEWEST * SAMPLE_MS * PHASES) / periodMs;
    this.values = Array.from({ length: PHASES }, (_, i) => values[i] ?? undefined);
  }

  observe(atMs: number, value: number): void {
    const phase = phaseOf(atMs, this.periodMs);
    const expected = this.values[phase];
    if (expected !== undefined) {
      this.error += (Math.abs(value - expected) - this.error) * Math.max(this.#newest, 1 / ++this.judged);
    }
    const [before] = this.#recent;
    if (this.#recent.length === LAG && before !== undefined) {
      this.stillError += (Math.abs(value - before) - this.stillError) * Math.max(this.#newest, 1 / ++this.#compared);
    }
    if (phase !== this.#phase) this.#startPhase(phase);
    this.#sum += value;
    this.#count++;
  }

  #startPhase(phase: number): void {
    if (this.#count > 0) {
      const mean = this.#sum / this.#count;
      const old = this.values[this.#phase] ?? mean;
      this.values[this.#phase] = old + (mean - old) * NEWEST_ROUND;
      this.#recent.push(mean);
      if (this.#recent.length > LAG) this.#recent.shift();
    }
    this.#phase = phase;
    this.#sum = 0;
    this.#count = 0;
  }
}

/** The persisted form: the rounded values of each period. */
export type SavedHistory = readonly (readonly (number | null)[])[];

export class LoadHistory {
  readonly #seasons: readonly Season[];
  #growth = 1;
  level = 0;
  seenMs = 0;

  constructor(saved: SavedHistory = []) {
    this.#seasons = PERIODS_MS.map((periodMs, i) => new Season(periodMs, saved[i]));
  }

  observe(atMs: number, value: number): void {
    this.seenMs = atMs;
    this.level = value;
    for (const season of this.#seasons) season.observe(atMs, value);
  }

  /** Returns the forecast error and the baseline error of a period, or undefined if there are too few samples. */
  errorsOf(period: number): { readonly error: number; readonly still: number } | undefined {
    const season = this.#seasons[period];
    if (season === undefined || season.judged < PHASES) return undefined;
    return { error: season.error, still: season.stillError };
  }

  /** Forecasts each phase of the next cycle from past cycles, scaled by the recent growth. */
  next(period: number, atMs: number): readonly number[] {
    const season = this.#seasons[period];
    if (season === undefined) return [];
    const expected = season.values[phaseOf(atMs, season.periodMs)];
    if (expected !== undefined && expected > 0) {
      const ratio = Math.min(2, Math.max(0.5, this.level / expected));
      this.#growth += (ratio - this.#growth) * NEWEST;
    }
    return season.values.map((value) => (value ?? this.level) * this.#growth);
  }

  saved(): SavedHistory {
    return this.#seasons.map(({ values }) => values.map((value) => (value === undefined ? null : Math.round(value))));
  }
}
