/**
 * Runs the periodic cleanup of a client until it closes: expired entries, expired rows and garbage collection. Each sweep
 * runs at once when it is scheduled, so that short-lived processes reclaim space too.
 */
import { describeError, reportUnexpected, TesseraError } from '@tessera/base';
import { type Env, endsWithin, nextTick, stopwatch } from '@tessera/env';

const INTERVAL_MS = 5000;
/** This is enough to delete a few thousand records, and too short to be noticed at startup. */
const FIRST_RUN_MS = 100;

export interface Sweep {
  /** Resolves to false if there will never be anything to do again. After a rejection, it runs again as usual. */
  run(): Promise<unknown>;
  /** Returns the time until a run has work if nothing is written. Without it, an embedded database never becomes idle. */
  untilDueMs?(): Promise<number>;
  /** The minimum pause between two runs. Default: 5 seconds. */
  readonly intervalMs?: number | undefined;
  /** The minimum pause as a multiple of the last run's duration, for a sweep whose cost grows with the live data. */
  readonly pauseFactor?: number;
}

export class Sweeper {
  readonly #env: Pick<Env, 'clock' | 'log'>;
  readonly #closed: AbortSignal;
  readonly #sweeps = new Map<string, Sweep>();
  readonly #running = new Map<string, Promise<unknown>>();
  #onError: ((error: unknown) => void) | undefined;

  constructor(env: Pick<Env, 'clock' | 'log'>, closed: AbortSignal) {
    this.#env = env;
    this.#closed = closed;
  }

  /** Passes failures to `onError`, which must not throw. */
  reportTo(onError: (error: unknown) => void): void {
    this.#onError = onError;
  }

  /** Starts a sweep, or replaces the one with the same name from its next run on. */
  schedule(name: string, sweep: Sweep): void {
    const isRunning = this.#sweeps.has(name);
    this.#sweeps.set(name, sweep);
    if (!isRunning) void this.#repeat(name);
  }

  /** Waits briefly for a sweep that was just scheduled, so that it makes progress even if the process exits at once. */
  finishFirstRun(name: string): Promise<void> {
    const running = this.#running.get(name);
    return this.#finish(running === undefined ? [] : [running], FIRST_RUN_MS);
  }

  /** Waits up to `limitMs` for the runs in progress, which a short-lived process would otherwise never finish. */
  finishAll(limitMs: number): Promise<void> {
    return this.#finish([...this.#running.values()], limitMs);
  }

  async #finish(runs: readonly Promise<unknown>[], limitMs: number): Promise<void> {
    if (runs.length > 0) await endsWithin(this.#env.clock, limitMs, Promise.allSettled(runs));
  }

  /** Finding the deadline can cost as much as a run, so it is kept until the next change, and has the same pause. */
  #deadlineOf(name: string): () => Promise<number> {
    const { clock } = this.#env;
    let known: { readonly changes: number | undefined; leftMs(): number } | undefined;
    let pausedUntilMs = 0;
    return async () => {
      const [sweep, changes, startMs] = [this.#sweeps.get(name), clock.idle?.changes, clock.monotonicMs()];
      if (this.#running.has(name)) return 0;
      if (known !== undefined && known.changes === changes && known.leftMs() > 0) return known.leftMs();
      if (sweep?.untilDueMs === undefined || startMs < pausedUntilMs) return 0;
      const elapsedMs = stopwatch(clock);
      const dueMs = await sweep.untilDueMs();
      pausedUntilMs = startMs + (sweep.pauseFactor ?? 0) * (clock.monotonicMs() - startMs);
      known = { changes, leftMs: () => dueMs - elapsedMs() };
      return dueMs;
    };
  }

  async #repeat(name: string): Promise<void> {
    const { clock, log } = this.#env;
    using _ = clock.idle?.addDeadline(this.#deadlineOf(name));
    for (let pauseMs = 0; ;) {
      // The sleep rejects only when the client closes.
      if (pauseMs > 0) await nextTick(clock, pauseMs, this.#closed).catch(() => {});
      if (this.#closed.aborted) break;
      const sweep = this.#sweeps.get(name) as Sweep;
      const startMs = clock.monotonicMs();
      try {
        const running = sweep.run().finally(() => this.#running.delete(name));
        this.#running.set(name, running);
        if ((await running) === false && this.#sweeps.get(name) === sweep) break;
      } catch (error) {
        if (this.#closed.aborted) break;
        reportUnexpected(log, error, TesseraError);
        log.debug?.('a sweep failed', { name, error: describeError(error) });
        this.#onError?.(error);
      }
      pauseMs = Math.max(sweep.intervalMs ?? INTERVAL_MS, (sweep.pauseFactor ?? 0) * (clock.monotonicMs() - startMs));
    }
    this.#sweeps.delete(name);
  }
}
