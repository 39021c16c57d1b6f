/**
 * Detects early that a store is slowing down, by comparing its latest rounds with earlier ones. PD's
 * `evict-slow-trend-scheduler` acts when one store has slowed down while the cluster's throughput has dropped. This
 * corresponds to TiKV's `tikv_util::trend`.
 */
import type { SlowTrendInit } from '@tessera/proto/pdpb';

/** A round is one store heartbeat interval, 10 s. */
const LATELY = 3;
const BEFORE = 12;
/** A change is ignored if it is below this fraction or within the earlier variation. */
const CHANGE_MIN = 0.1;
const DEVIATIONS = 3;

class Trend {
  readonly #values: number[] = [];

  add(value: number): void {
    this.#values.push(value);
    if (this.#values.length > LATELY + BEFORE) this.#values.shift();
  }

  get value(): number {
    return mean(this.#values.slice(-LATELY));
  }

  /** The relative change of the value, or 0 if the change is not significant. */
  get rate(): number {
    if (this.#values.length < LATELY + BEFORE) return 0;
    const before = this.#values.slice(0, BEFORE);
    const usual = mean(before);
    const change = this.value - usual;
    const deviation = Math.sqrt(mean(before.map((value) => (value - usual) ** 2)));
    return usual > 0 && Math.abs(change) > Math.max(usual * CHANGE_MIN, deviation * DEVIATIONS) ? change / usual : 0;
  }
}

export class SlowTrend {
  /** The sync duration in microseconds. */
  readonly #cause = new Trend();
  /** Requests per second. */
  readonly #result = new Trend();

  /** `syncMs` is the round's mean sync duration, or undefined if there was no sync. */
  round(syncMs: number | undefined, requestsPerSecond: number): SlowTrendInit {
    if (syncMs !== undefined) this.#cause.add(syncMs * 1000);
    this.#result.add(requestsPerSecond);
    const [cause, result] = [this.#cause, this.#result];
    return {
      causeValue: cause.value,
      causeRate: cause.rate,
      resultValue: result.value,
      resultRate: result.rate,
    };
  }
}

function mean(values: readonly number[]): number {
  return values.length === 0 ? 0 : values.reduce((sum, value) => sum + value, 0) / values.length;
}
