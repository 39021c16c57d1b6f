/** One incarnation of an application's process, with its handle of the database. */

import { describeError, must, type Prng } from '@tessera/base';
import { type Client, UndeterminedError } from '@tessera/client';
import type { Env } from '@tessera/env';
import type { Database } from '@tessera/kv';
import type { Cause } from '../checks/failure-causes.ts';
import { type Answer, REFUSED, UNKNOWN } from '../raw/kv.ts';
import type { PlannedRun } from '../runner/planned-run.ts';
import { SimProcess } from '../world/sim-process.ts';

export interface Handle {
  readonly env: Env;
  readonly client: Client;
  /** It is absent on a cluster that has the raw keys of API V1. */
  readonly db: Database | undefined;
}

/** Where the processes run. */
export interface Site {
  open(app: AppProcess): Promise<Handle>;
  /** Releases what the operating system releases when a process ends. */
  ended(process: SimProcess): void;
}

/** The state that all processes of an application share. */
export interface Stalls {
  /** The end of the last stall during which time is skipped. */
  longUntilMs: number;
}

export interface Limits {
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}

/** A restart of PD advances the database's time by up to its window of three seconds. */
const CLOCK_SLACK_MS = 3500;
/** Longer than the default GC life time. */
const SKIP_MS = 15 * 60_000;
const LONG_STALL_MS = 7000;
const DRIFT_MAX = 0.05;

/** A short timeout lets a process make further calls within a run. */
const CALL_MS = 5000;
/** Longer than a run, so that a call which is never served fails the liveness check instead of being repeated. */
const PATIENT_CALL_MS = 600_000;

export class AppProcess {
  readonly id: number;
  readonly process: SimProcess;
  readonly run: PlannedRun;
  readonly #site: Site;
  readonly #stalls: Stalls;
  readonly #waiting = new Set<(answer: Answer<never>) => void>();
  readonly opened: Promise<boolean>;
  #handle: Handle | undefined;
  /** Whether the faults have ended, so that the process no longer stalls or limits its calls. */
  isCalm = false;
  /** In some runs, no call has a deadline that faults or contention can exceed, so every call must be served. */
  readonly isPatient: boolean;
  readonly timeoutMs: number;
  readonly maxGcHoldMs: number | undefined;
  /** The causes of failure that concern only this process. */
  readonly causes = new Set<Cause>();

  constructor(id: number, run: PlannedRun, site: Site, stalls: Stalls) {
    this.id = id;
    this.run = run;
    this.#site = site;
    this.#stalls = stalls;
    this.process = new SimProcess(run.scheduler);
    this.isPatient = run.draws.chance('patient application', run.scenario.isDrawn === true ? 0.3 : 0);
    this.timeoutMs = this.isPatient ? PATIENT_CALL_MS : CALL_MS;
    this.maxGcHoldMs = run.draws.maybe('limit of GC holds', 0.4, [25 * 60_000]);
    if (!this.isPatient) this.causes.add('timeout');
    this.opened = this.attempt(() => site.open(this)).then((answer) => {
      if (answer.kind === 'ok') this.#handle = answer.value;
      else this.kill();
      return answer.kind === 'ok';
    });
  }

  get env(): Env {
    return must(this.#handle, 'the database is open').env;
  }

  get client(): Client {
    return must(this.#handle, 'the database is open').client;
  }

  get db(): Database {
    return must(this.#handle?.db, 'the key-value API is open');
  }

  /** The true time, including the jumps. */
  get nowMs(): number {
    return this.run.scheduler.nowMs + this.run.scheduler.skippedMs;
  }

  /** Returns by how much the database's measure of a duration may be wrong. PD's members have unrelated clocks. */
  slackMs(durationMs: number): number {
    return (this.run.scenario.pds ?? 1) > 1 ? Infinity : CLOCK_SLACK_MS + durationMs * DRIFT_MAX;
  }

  /** Never rejects, and resolves even if the process ends. Only `UndeterminedError` leaves an outcome open. */
  attempt<T>(call: () => Promise<T>): Promise<Answer<T>> {
    if (!this.process.alive) return Promise.resolve(REFUSED);
    const { promise, resolve } = Promise.withResolvers<Answer<T>>();
    this.#waiting.add(resolve);
    const settle = async (): Promise<void> => {
      try {
        resolve({ kind: 'ok', value: await call() });
      } catch (error) {
        this.report(error);
        resolve(error instanceof UndeterminedError ? UNKNOWN : REFUSED);
      }
      this.#waiting.delete(resolve);
    };
    void settle();
    return promise;
  }

  report(error: unknown): void {
    if (!this.process.alive) return;
    if (error instanceof SuppressedError) for (const part of [error.suppressed, error.error]) this.report(part);
    else {
      this.run.trace.note(`application ${this.id}: ${describeError(error)}`);
      this.run.causes.check(error, this.causes);
    }
  }

  sleep(ms: number): Promise<void> {
    return this.process.sleep(ms, 'timer');
  }

  /** Sometimes returns a timeout or an abort that is likely to interrupt the call. */
  drawLimits(prng: Prng): Limits {
    if (this.isCalm || prng.chance(1 - (this.run.scenario.limitShare ?? 0.2))) return {};
    const ms = prng.pick([1, 3, 10, 50]) * (1 + prng.float());
    if (!this.isPatient && prng.chance(0.5)) return { timeoutMs: ms };
    this.causes.add('abort');
    const abort = new AbortController();
    this.process.after(ms - 1, 'timer', () => abort.abort());
    return { signal: abort.signal };
  }

  /** Sometimes delays the caller, or stops the whole process for up to 90 minutes. */
  async hesitate(prng: Prng): Promise<void> {
    if (this.isCalm || prng.chance(0.8)) return;
    const stalls = prng.chance(this.run.draws.pick('share of stalls', [0.05, 0.3]));
    // If the other processes stalled too, none would overwrite and collect what a stalled transaction has read.
    if (stalls && this.run.scheduler.nowMs >= this.#stalls.longUntilMs) this.stall(prng);
    await this.sleep(prng.pick([5, 50, 500]));
  }

  stall(prng: Prng): void {
    if (this.process.paused) return;
    const ms = prng.pick([500, 2000, LONG_STALL_MS]);
    this.run.trace.note(`application ${this.id} stalls for ${ms} ms`);
    this.run.causes.add('fault');
    this.process.pause();
    const { scheduler, scenario } = this.run;
    scheduler.after(ms, () => this.process.resume(prng));
    // The other processes and GC work between the skips.
    if (ms < LONG_STALL_MS || scenario.parts?.includes('gc') !== true) return;
    this.#stalls.longUntilMs = scheduler.nowMs + ms;
    for (let atMs = 1500; atMs < ms; atMs += 1000) scheduler.after(atMs, () => this.run.skip(SKIP_MS));
  }

  /** Ends the process without closing anything. */
  kill(): void {
    if (!this.process.alive) return;
    this.run.trace.note(`application ${this.id} ends`);
    this.run.causes.add('fault');
    this.process.kill();
    this.#site.ended(this.process);
    for (const resolve of this.#waiting) resolve(UNKNOWN);
  }

  /** Closes the database while calls may be pending, and ends the process. Returns the number of leaked timers. */
  async close(): Promise<number> {
    if (!(await this.opened)) return 0;
    this.run.causes.add('fault');
    this.causes.add('close');
    const { kind } = await this.attempt(async () => {
      await this.#handle?.db?.close({ timeoutMs: 500 });
      await this.client.close();
      await this.sleep(200);
    });
    this.kill();
    return kind === 'ok' ? this.process.timers : 0;
  }
}
