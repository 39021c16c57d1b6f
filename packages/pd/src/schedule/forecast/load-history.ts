/**
 * The request rate of one region, learned online: the rate in each phase of a day, an hour and ten minutes, averaged
 * over past cycles, and the growth since then. The model is small enough to keep for a thousand regions, and every
 * value in it can be inspected.
 */

/** Phases per period. A phase lasts 10 s of ten minutes, one minute of an hour, or 24 minutes of a day. */
export const PHASES = 60;
const MINUTE_MS = 60_000;
export const PERIODS_MS: readonly number[] = [10 * MINUTE_MS, 60 * MINUTE_MS, 24 * 60 * MINUTE_MS];
/** Stores report every 10 s. */
export const SAMPLE_MS = 10_000;
/** The weight of the newest cycle. */
const NEWEST_CYCLE = 0.5;
/** The weight of the newest phase in the growth and in the baseline. */
const NEWEST_PHASE = 0.3;
/** Rates below about this many requests per second are not reported, so they say nothing about growth. */
const GROWTH_FLOOR = 50;
const MAX_GROWTH = 3;
/** Errors are averaged over half a period. They count after a quarter of one, which a coincidence rarely lasts. */
const ERROR_PHASES = PHASES / 2;
const PROOF_PHASES = PHASES / 4;
/** The recent error covers a minute, so that a surprise is noticed as quickly as the reactive schedulers notice it. */
const NEWEST_ERROR = SAMPLE_MS / MINUTE_MS;

function phaseOf(atMs: number, periodMs: number): number {
  return Math.floor(((atMs % periodMs) / periodMs) * PHASES);
}

/** Mean squared errors, in squared requests per second. */
export interface ForecastErrors {
  /** The error of the forecast over the last half period. */
  readonly forecast: number;
  /** The error of the forecast over the last minute. */
  readonly recent: number;
  /** The error of the same model without cycles, which assumes that the load of the last few phases continues. */
  readonly baseline: number;
}

/** The model for one period length. */
class Season {
  readonly periodMs: number;
  /** The mean load by phase. Undefined for a phase that has never been completed. */
  readonly values: (number | undefined)[];
  /** The ratio of the load in the last few phases to the same phases of past cycles. */
  growth = 1;
  readonly #errors = { forecast: 0, recent: 0, baseline: 0 };
  /** The number of samples in `#errors`. */
  #compared = 0;
  readonly #samplesPerPhase: number;
  /** Moving averages of the observed and the expected phase means. */
  #observed = 0;
  #expected = 0;
  #completedPhases = 0;
  #phase = -1;
  #sum = 0;
  #count = 0;

  constructor(periodMs: number, values: readonly (number | null)[] = []) {
    this.periodMs = periodMs;
    this.#samplesPerPhase = periodMs / PHASES / SAMPLE_MS;
    this.values = Array.from({ length: PHASES }, (_, i) => values[i] ?? undefined);
  }

  get errors(): ForecastErrors | undefined {
    return this.#compared < PROOF_PHASES * this.#samplesPerPhase ? undefined : this.#errors;
  }

  observe(atMs: number, value: number): void {
    const phase = phaseOf(atMs, this.periodMs);
    if (phase !== this.#phase) this.#startPhase(phase);
    this.#sum += value;
    this.#count++;
    const usual = this.values[phase];
    if (usual === undefined || this.#completedPhases === 0) return;
    const errors = this.#errors;
    const weight = 1 / Math.min(++this.#compared, ERROR_PHASES * this.#samplesPerPhase);
    const squared = (value - usual * this.growth) ** 2;
    errors.forecast += (squared - errors.forecast) * weight;
    errors.recent += (squared - errors.recent) * NEWEST_ERROR;
    errors.baseline += ((value - this.#observed) ** 2 - errors.baseline) * weight;
  }

  #startPhase(phase: number): void {
    if (this.#count > 0) {
      const mean = this.#sum / this.#count;
      const usual = this.values[this.#phase] ?? mean;
      const weight = Math.max(NEWEST_PHASE, 1 / ++this.#completedPhases);
      this.#observed += (mean - this.#observed) * weight;
      this.#expected += (usual - this.#expected) * weight;
      const ratio = (this.#observed + GROWTH_FLOOR) / (this.#expected + GROWTH_FLOOR);
      this.growth = Math.min(MAX_GROWTH, Math.max(1 / MAX_GROWTH, ratio));
      this.values[this.#phase] = usual + (mean - usual) * NEWEST_CYCLE;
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
  #level = 0;
  #activeMs: number | undefined;

  constructor(saved: SavedHistory = []) {
    this.#seasons = PERIODS_MS.map((periodMs, i) => new Season(periodMs, saved[i]));
  }

  /** The most recent sample. */
  get level(): number {
    return this.#level;
  }

  /** The highest load of any phase. */
  get peak(): number {
    return Math.max(this.#level, ...this.#seasons.flatMap(({ values }) => values.map((value) => value ?? 0)));
  }

  /** Returns for how long the region has had no load, counted from the first sample at the earliest. */
  idleMs(nowMs: number): number {
    return nowMs - (this.#activeMs ?? nowMs);
  }

  observe(atMs: number, value: number): void {
    if (value > 0 || this.#activeMs === undefined) this.#activeMs = atMs;
    this.#level = value;
    for (const season of this.#seasons) season.observe(atMs, value);
  }

  /** Returns the errors of a period, or undefined if there are too few samples. */
  errorsOf(period: number): ForecastErrors | undefined {
    return this.#seasons[period]?.errors;
  }

  /** Forecasts one cycle, starting with the current phase, from past cycles and the recent growth. */
  next(period: number, atMs: number): Float64Array {
    const profile = new Float64Array(PHASES);
    const season = this.#seasons[period];
    if (season === undefined) return profile;
    const phase = phaseOf(atMs, season.periodMs);
    for (let ahead = 0; ahead < PHASES; ahead++) {
      const usual = season.values[(phase + ahead) % PHASES];
      profile[ahead] = usual === undefined ? this.#level : usual * season.growth;
    }
    return profile;
  }

  saved(): SavedHistory {
    return this.#seasons.map(({ values }) => values.map((value) => (value === undefined ? null : Math.round(value))));
  }
}
