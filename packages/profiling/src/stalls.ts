/** Records the stalls of a server's event loop, for its log, its metrics and `doctor`. */
import type { Logger } from '@tessera/base';
import type { Clock, Env, Stall, StallCause } from '@tessera/env';
import { exponentialBuckets, HistogramFamily } from './metrics.ts';

const CAUSES: readonly StallCause[] = ['code', 'gc', 'system'];
/** Each cause gets this many log lines in a minute, and a further one for a stall of twice the longest duration so far. */
const LINES_PER_MINUTE = 5;
const MINUTE_MS = 60_000;
const RECENT_MINUTES = 10;

interface Minute {
  readonly cause: StallCause;
  readonly startMs: number;
  count: number;
  longestMs: number;
}

export class Stalls {
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #durations = new HistogramFamily(
    'tessera_event_loop_stall_duration_seconds',
    'Duration of event loop stalls of 50 ms or more, by cause: code, garbage collection or the system',
    exponentialBuckets(0.1, 2, 8),
    CAUSES.map((cause) => `cause="${cause}"`),
  );
  #minutes: Minute[] = [];
  readonly close: () => void;

  /** Without a profiler, no stall is detected. */
  constructor({ clock, profiler }: Pick<Env, 'clock' | 'profiler'>, log: Logger) {
    this.#clock = clock;
    this.#log = log;
    this.close = profiler?.watchStalls?.((stall) => this.#record(stall)) ?? (() => {});
  }

  #record({ cause, durationMs, cpuMs, gcMs, stack }: Stall): void {
    this.#durations.observe(CAUSES.indexOf(cause), durationMs / 1000);
    let [minute] = this.#within(1).filter((one) => one.cause === cause);
    if (minute === undefined) {
      minute = { cause, startMs: this.#clock.monotonicMs(), count: 0, longestMs: 0 };
      this.#minutes = [...this.#within(RECENT_MINUTES), minute];
    }
    // On a starved machine, a server is responsible only for the time in which it ran.
    const lengthMs = cause === 'system' ? durationMs : cpuMs;
    const isLogged = ++minute.count <= LINES_PER_MINUTE || lengthMs >= 2 * minute.longestMs;
    minute.longestMs = Math.max(minute.longestMs, lengthMs);
    if (!isLogged) return;
    this.#log.info?.('the event loop stalled', {
      cause,
      durationMs: Math.round(durationMs),
      cpuMs: Math.round(cpuMs),
      gcMs: Math.round(gcMs),
      ...(stack.length > 0 && { stack: stack.join(' < ') }),
    });
  }

  #within(minutes: number): Minute[] {
    const nowMs = this.#clock.monotonicMs();
    return this.#minutes.filter(({ startMs }) => nowMs - startMs < minutes * MINUTE_MS);
  }

  /** Summarizes the last ten minutes, for each cause that had a stall. */
  get recent(): Omit<Minute, 'startMs'>[] {
    return [...Map.groupBy(this.#within(RECENT_MINUTES), ({ cause }) => cause)].map(([cause, minutes]) => ({
      cause,
      count: minutes.reduce((sum, { count }) => sum + count, 0),
      longestMs: Math.round(Math.max(...minutes.map(({ longestMs }) => longestMs))),
    }));
  }

  metrics(): string {
    return this.#durations.text();
  }
}
