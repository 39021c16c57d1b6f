/** What all random runs share: virtual time, the plan, the first failure, and bounded waits. */

import type { Prng } from '@tessera/base';
import { CheckFailure } from '../checks/check-failure.ts';
import { FailureCauses } from '../checks/failure-causes.ts';
import type { Mutant } from '../mutants/mutant.ts';
import type { Scenario } from '../scenarios/scenario.ts';
import type { ScenarioName } from '../scenarios/scenarios.ts';
import { Scheduler } from '../world/scheduler.ts';
import type { Draws } from './draws.ts';
import type { Load } from './load.ts';
import { drawPlan, type PlanItem } from './plan.ts';
import { Trace } from './trace.ts';

export interface RunOptions {
  readonly seed: number;
  readonly scenario: ScenarioName;
  /** Virtual length of the safety phase. */
  readonly seconds: number;
  /** The plan items to execute. By default, all are executed. */
  readonly keep?: ReadonlySet<number> | undefined;
  readonly mutant?: Mutant | undefined;
}

/** A run with the choices that its seed has made. */
export interface DrawnRun extends Omit<RunOptions, 'scenario'> {
  readonly scenario: Scenario;
  readonly draws: Draws;
}

export const CLIENTS = 4;
/** The virtual time in which a healed database must serve, converge and clean up. */
export const LIVENESS_MS = 120_000;
/** A run of stores alone begins before their first elections. */
const ELECTIONS_MS = 1000;
const HOUR_MS = 3_600_000;

export abstract class PlannedRun {
  readonly scheduler = new Scheduler();
  readonly trace = new Trace(this.scheduler);
  readonly causes = new FailureCauses((failure) => this.fail(failure));
  readonly plan: readonly PlanItem[];
  readonly draws: Draws;
  readonly scenario: Scenario;
  /** The generator for random choices during the run. */
  readonly prng: Prng;
  protected readonly options: DrawnRun;
  #failure: unknown;

  constructor(options: DrawnRun) {
    this.options = options;
    this.draws = options.draws;
    this.scenario = options.scenario;
    this.prng = this.draws.prng('run');
    this.plan = drawPlan(
      this.scenario,
      this.draws.prng('plan'),
      options.seconds,
      this.scenario.product ? 0 : ELECTIONS_MS,
    );
  }

  /** Throws if the run fails. Resolves with a summary that is identical for two runs of the same seed. */
  abstract run(): Promise<string>;

  /** Marks the run as failed. It stops before the next event. */
  fail(error: unknown): void {
    this.#failure ??= error;
  }

  async pass(forMs: number, done: () => boolean = () => false): Promise<void> {
    await this.scheduler.run(this.scheduler.nowMs + forMs, () => this.#failure !== undefined || done());
    if (this.#failure !== undefined) throw this.#failure;
  }

  async wait<T>(promise: Promise<T>): Promise<T> {
    let settled = false;
    const done = (): void => {
      settled = true;
    };
    promise.then(done, done);
    await this.pass(LIVENESS_MS, () => settled);
    if (!settled) throw new CheckFailure('liveness', 'a step of the final phase never finishes');
    return await promise;
  }

  /** Advances all clocks at once. Any call may then time out, and an embedded database collects its old versions. */
  skip(ms: number): void {
    this.causes.add('timeout');
    this.causes.add('time jump');
    if (this.scenario.isEmbedded === true) this.causes.add('gc');
    this.scheduler.skip(ms);
  }

  /** Lets an hour to three months pass in which no machine runs, and returns a description. */
  jump(prng: Prng): string {
    const hours = prng.pick([1, 30, 200, 2200]);
    this.skip(hours * HOUR_MS);
    return `all machines are frozen for ${hours} hours`;
  }

  /** Repeats each of the workload's last calls until it succeeds. */
  async serveLastCalls(workload: Pick<Load, 'lastCalls' | 'checkHistory'>): Promise<void> {
    const calls = workload.lastCalls(this.prng);
    let left = calls.length;
    const again = (attempt: () => Promise<boolean>): void => {
      void attempt().then((ok) => {
        if (ok) left--;
        else this.scheduler.after(100, () => again(attempt));
      });
    };
    for (const call of calls) again(call);
    await this.pass(LIVENESS_MS, () => left === 0);
    // The history may show the cause, such as a lock that was lost or could not be released.
    if (left > 0) workload.checkHistory();
    if (left > 0) throw new CheckFailure('liveness', `${left} of the last calls were not served`);
  }

  protected async followPlan(act: (item: PlanItem) => void): Promise<void> {
    const { keep, seconds } = this.options;
    for (const item of this.plan) {
      if (keep?.has(item.id) === false) continue;
      this.scheduler.after(item.atMs, () => {
        if (item.act in this.scenario.faults) this.causes.addFault(item.act);
        act(item);
      });
    }
    await this.pass(seconds * 1000);
  }
}
