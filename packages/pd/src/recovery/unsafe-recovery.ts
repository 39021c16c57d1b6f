/**
 * Recovers regions that have lost their quorum because stores failed permanently. Data that only those stores had is
 * lost, which is why TiKV calls this unsafe recovery. It is a state machine driven by the heartbeats of the surviving
 * stores:
 *
 *    collect reports -> force leaders -> demote lost voters -> create empty regions -> exit force leader -> finished
 *
 * Each step sends a plan to every store, and ends when all of them have reported. The next step is derived from those
 * reports, so a stage can be skipped or repeated.
 *
 * No store receives a plan before the new timeline is in the history records.
 *
 * The state is in memory. If the PD leader changes, the operator starts the recovery again, and completed steps remain
 * in effect.
 */
import type { Logger } from '@tessera/base';
import { describeError, isoTime } from '@tessera/base';
import { type RegionInit, StoreState } from '@tessera/proto/metapb';
import type { RecoveryPlanInit, StoreReport } from '@tessera/proto/pdpb';
import { demotions, emptyRegions, endLearners, forceLeaders, holesOf, overlapOf, type Plans } from './plans.ts';
import { Survey } from './survey.ts';

type Stage =
  | 'idle'
  | 'collect report'
  | 'tombstone TiFlash learner'
  | 'force leader for commit merge'
  | 'force leader'
  | 'demote failed voter'
  | 'create empty region'
  | 'exit force leader'
  | 'finished'
  | 'failed';

export interface RecoveryPorts {
  readonly log: Logger;
  nowMs(): number;
  wallMs(): number;
  stores(): readonly {
    readonly id: number;
    readonly state: StoreState;
    readonly mayLive: boolean;
    /** True for TiFlash, which has only learners. */
    readonly neverLeads?: boolean;
  }[];
  /** Permanently removes a failed store from the cluster. */
  bury(storeId: number): Promise<void>;
  /** Resolves when a durable history record shows that acknowledged writes may be lost. */
  beginTimeline(): Promise<void>;
  takeId(): number | undefined;
  /** Called for each new empty region. PD must discard the regions that it knew in that range. */
  created(region: RegionInit): void;
}

export interface RecoveryOptions {
  /** If undefined, every store that PD does not know counts as failed. */
  readonly failedStores: readonly number[] | undefined;
  readonly timeoutMs: number;
  /** The time after which a plan is sent again to a store that has not reported. */
  readonly planTimeoutMs: number;
  readonly allowOverlap: boolean;
}

/** One entry in the output of `show`, in TiKV PD's format. */
export interface StageOutput {
  readonly info: string;
  readonly time: string;
  readonly actions?: Readonly<Record<string, readonly string[]>>;
  readonly details?: readonly string[];
}

const IDLE_OUTPUT: Pick<StageOutput, 'info'> = { info: 'No on-going recovery.' };
const NO_PLANS: Plans = { byStore: new Map(), actions: {} };

export class UnsafeRecovery {
  readonly #ports: RecoveryPorts;
  #stage: Stage = 'idle';
  #options: RecoveryOptions | undefined;
  #deadlineMs = 0;
  #step = 0;
  #output: StageOutput[] = [];
  #plans: Plans = NO_PLANS;
  #error: string | undefined;
  /** The report of each surviving store in the current step. */
  #reports = new Map<number, StoreReport | undefined>();
  /** For each store that has not reported, the time at which its plan is sent again. */
  readonly #expiresMs = new Map<number, number>();
  readonly #created: number[] = [];
  /** The record of this recovery's new timeline. A recovery that has nothing to repair loses nothing, and needs none. */
  #timeline: { state: 'writing' | 'recorded' } | undefined;

  constructor(ports: RecoveryPorts) {
    this.#ports = ports;
  }

  /** No region may be moved, split or merged while this is true. */
  get isRunning(): boolean {
    return this.#stage !== 'idle' && this.#stage !== 'finished' && this.#stage !== 'failed';
  }

  /** Starts a recovery. Returns undefined on success, or an error message. */
  async start(options: RecoveryOptions): Promise<string | undefined> {
    if (this.isRunning) return 'unsafe recovery is running';
    const failed = options.failedStores ?? [];
    const stores = this.#ports.stores();
    if (options.failedStores !== undefined) {
      if (failed.length === 0) return 'invalid input no store specified';
      for (const id of failed) {
        const store = stores.find((one) => one.id === id);
        if (store === undefined) return `invalid input store ${id} doesn't exist`;
        if (store.mayLive) return `invalid input store ${id} is up and connected, or was within the last 20 s`;
      }
    }
    const left = stores.filter(({ id, state }) => state !== StoreState.Tombstone && !failed.includes(id));
    if (left.length === 0) return 'invalid input no store would be left';
    for (const id of failed) await this.#ports.bury(id);
    if (this.isRunning) return 'unsafe recovery is running';
    this.#options = options;
    this.#error = undefined;
    this.#output = [];
    this.#timeline = undefined;
    this.#created.length = 0;
    this.#reports = new Map(left.map(({ id }) => [id, undefined]));
    this.#deadlineMs = this.#ports.nowMs() + options.timeoutMs;
    const details =
      options.failedStores === undefined
        ? 'auto detect mode with no specified Failed stores'
        : `Failed stores ${failed.join(', ')}`;
    this.#enter('collect report', NO_PLANS, [details]);
    return undefined;
  }

  /** Aborts on a best-effort basis. Stores that have already received a plan may still execute it. */
  abort(): string | undefined {
    if (!this.isRunning) return 'invalid input no ongoing unsafe recovery';
    this.#fail('aborted by operator');
    return undefined;
  }

  show(): readonly Partial<StageOutput>[] {
    if (this.#stage === 'idle') return [IDLE_OUTPUT];
    this.#checkTime();
    return this.isRunning ? [...this.#output, this.#progress()] : this.#output;
  }

  /** Handles a store heartbeat and its optional report. Returns the store's plan if one is due. */
  heartbeat(storeId: number, report: StoreReport | undefined): RecoveryPlanInit | undefined {
    if (!this.isRunning) return undefined;
    this.#checkTime();
    if (this.#options?.failedStores?.includes(storeId) === true)
      this.#fail(`Receive heartbeat from Failed store ${storeId}`);
    if (report?.step === this.#step && this.#reports.has(storeId)) this.#reports.set(storeId, report);
    if ([...this.#reports.values()].every((one) => one !== undefined)) this.#next();
    if (!this.isRunning || !this.#reports.has(storeId) || this.#reports.get(storeId) !== undefined) return undefined;
    if (this.#plans.byStore.size > 0 && !this.#recordTimeline()) return undefined;
    const nowMs = this.#ports.nowMs();
    if (nowMs < (this.#expiresMs.get(storeId) ?? 0)) return undefined;
    this.#expiresMs.set(storeId, nowMs + (this.#options?.planTimeoutMs ?? 0));
    return { ...this.#plans.byStore.get(storeId), step: this.#step };
  }

  /** Starts to record the new timeline, unless that has begun. Returns whether the record is durable. */
  #recordTimeline(): boolean {
    if (this.#timeline !== undefined) return this.#timeline.state === 'recorded';
    const timeline: { state: 'writing' | 'recorded' } = { state: 'writing' };
    this.#timeline = timeline;
    this.#ports.beginTimeline().then(
      () => {
        timeline.state = 'recorded';
      },
      (error: unknown) => {
        if (this.#timeline === timeline && this.isRunning)
          this.#fail(`failed to record the new timeline: ${describeError(error)}`);
      },
    );
    return false;
  }

  /** Starts the most urgent remaining step after all stores have reported. */
  #next(): void {
    const reports = this.#reports as Map<number, StoreReport>;
    const failed = this.#options?.failedStores;
    const survey = new Survey(reports, (id) => failed?.includes(id) ?? !reports.has(id));
    if (this.#error === undefined && this.#repair(survey, [...reports.keys()])) return;
    const isForced = [...reports.values()].some(({ peerReports }) => peerReports.some((one) => one.isForceLeader));
    if (isForced) {
      this.#enter('exit force leader', NO_PLANS);
      return;
    }
    const regions = this.#created.join(', ');
    const details = [regions === '' ? 'no newly created empty regions' : `newly created empty regions: ${regions}`];
    this.#enter(this.#error === undefined ? 'finished' : 'failed', NO_PLANS, details);
  }

  /** Starts the next repair step. Returns false if there is nothing left to repair. */
  #repair(survey: Survey, stores: readonly number[]): boolean {
    const known = this.#ports.stores();
    const neverLead = new Set(known.filter(({ neverLeads }) => neverLeads === true).map(({ id }) => id));
    const steps = [
      ['tombstone TiFlash learner', () => endLearners(survey, neverLead)],
      ['force leader for commit merge', () => forceLeaders(survey, stores, true)],
      ['force leader', () => forceLeaders(survey, stores, false)],
      ['demote failed voter', () => demotions(survey)],
    ] as const;
    for (const [stage, plan] of steps) {
      const plans = plan();
      if (plans === undefined) continue;
      this.#enter(stage, plans);
      return true;
    }
    const holes = holesOf(survey);
    if (holes.length > 0) {
      const leaders = stores.filter((id) => !neverLead.has(id));
      if (leaders.length === 0) this.#fail("can't find available store(exclude tiflash) to create new region");
      else this.#fill(survey, holes, leaders);
    }
    return holes.length > 0;
  }

  #fill(survey: Survey, holes: ReturnType<typeof holesOf>, stores: readonly number[]): void {
    const overlap = this.#options?.allowOverlap === true ? undefined : overlapOf(survey, holes);
    if (overlap !== undefined) {
      this.#fail(overlap);
      return;
    }
    const made = emptyRegions(holes, stores, this.#ports.takeId);
    // Try again at the next heartbeat.
    if (made === 'no ids yet') return;
    for (const region of made.regions) {
      this.#ports.created(region);
      this.#created.push(region.id ?? 0);
    }
    this.#enter('create empty region', made);
  }

  #enter(stage: Stage, plans: Plans, details?: readonly string[]): void {
    this.#stage = stage;
    this.#plans = plans;
    const info =
      stage === 'finished'
        ? 'Unsafe recovery Finished'
        : stage === 'failed'
          ? `Unsafe recovery Failed: ${this.#error}`
          : `Unsafe recovery enters ${stage} stage`;
    const { actions } = plans;
    const output = {
      info,
      time: this.#time(),
      ...(Object.keys(actions).length > 0 && { actions }),
      ...(details && { details }),
    };
    this.#output.push(output);
    this.#ports.log.warn?.(info, { actions, details });
    for (const id of this.#reports.keys()) this.#reports.set(id, undefined);
    this.#expiresMs.clear();
    // Derive the step number from the wall clock, so that it keeps increasing across PD leader changes.
    this.#step = Math.max(this.#step + 1, Math.floor(this.#ports.wallMs()));
  }

  /**
   * The first failure makes the stores exit force leadership. A failure during that stage ends the recovery
   * immediately, and the remaining force leaders expire automatically.
   */
  #fail(reason: string): void {
    const isSecond = this.#stage === 'exit force leader';
    this.#error ??= reason;
    this.#deadlineMs = this.#ports.nowMs() + 2 * (this.#options?.planTimeoutMs ?? 0);
    this.#enter(isSecond ? 'failed' : 'exit force leader', NO_PLANS, [
      isSecond ? this.#progress().info : `triggered by error: ${reason}`,
    ]);
  }

  #checkTime(): void {
    if (this.isRunning && this.#ports.nowMs() > this.#deadlineMs) this.#fail('the recovery timed out');
  }

  #progress(): StageOutput {
    const isReported = ([, report]: readonly [number, StoreReport | undefined]): boolean => report !== undefined;
    const [reported, missing] = [true, false].map((wanted) =>
      [...this.#reports].filter((one) => isReported(one) === wanted).map(([id]) => id),
    ) as [number[], number[]];
    if (missing.length === 0)
      return { info: `Collected reports from all ${reported.length} alive stores`, time: this.#time() };
    return {
      info: `Collecting reports from alive stores(${reported.length}/${this.#reports.size})`,
      time: this.#time(),
      details: [
        `Stores that have reported to PD: ${reported.join(', ')}`,
        `Stores that have not reported to PD: ${missing.join(', ')}`,
      ],
    };
  }

  #time(): string {
    return isoTime(this.#ports.wallMs()).replace('T', ' ').replace('Z', '');
  }
}
