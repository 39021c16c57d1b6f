/**
 * The operator controller. It runs at most one operator per region: it admits operators within the limits, sends their
 * commands and tracks their progress through heartbeats. An operator finishes when it succeeds, times out, conflicts
 * with another membership change or is cancelled, and its outcome is kept for a while. A merge is a pair of operators
 * that start and finish together.
 */
import { assert } from '@tessera/base';
import type { RegionInfo } from '../cluster/region-info.ts';
import { covers, epochOf } from '../cluster/region-info.ts';
import { type ConfigKey, EXPLICIT_LEADER_LIMIT } from '../config/items.ts';
import { Influence } from './influence.ts';
import type { SchedulePorts } from './model.ts';
import {
  isBalancing,
  Operator,
  type OperatorKind,
  type OperatorSpec,
  type OperatorState,
  Priority,
} from './operator.ts';
import { describeStep, flawOf, isDone, type OperatorStep, orderOf, repeatMs, timeoutOf } from './steps.ts';
import type { LimitClass, StoreLimits } from './store-limits.ts';

const LIMITS: Readonly<Partial<Record<OperatorKind, ConfigKey>>> = {
  leader: 'schedule.leader-schedule-limit',
  region: 'schedule.region-schedule-limit',
  replica: 'schedule.replica-schedule-limit',
  'hot-region': 'schedule.hot-region-schedule-limit',
  merge: 'schedule.merge-schedule-limit',
  affinity: 'schedule.affinity-schedule-limit',
};
/** Maximum number of operators of all kinds. It bounds the kinds that have no limit of their own. */
const MAX_RUNNING = 10_000;
/**
 * If `leader-schedule-limit` is not set, it grows with the cluster. A restarted store of three must get back a third of
 * all leaders, and four transfers at a time would take minutes for 100,000 regions.
 */
const REGIONS_PER_TRANSFER = 2000;
const TRANSFERS_MAX = 64;
/** How long and how many finished operators are remembered. */
const KEPT_MS = 600_000;
const KEPT_COUNT = 4096;

/** Moving an existing replica to a better location is not urgent, so it counts as balancing. */
function classOf({ kind, priority }: OperatorSpec): LimitClass {
  return kind === 'replica' && priority >= Priority.medium ? 'repair' : 'balance';
}

/** The names that TiKV PD's dashboards have for the ends of operators, where they differ from the state. */
const END_EVENTS: Partial<Record<OperatorState, string>> = {
  success: 'finish',
  cancelled: 'cancel',
  replaced: 'replace',
};

export class Operators {
  readonly #ports: SchedulePorts;
  readonly #limits: StoreLimits;
  readonly #running = new Map<number, Operator>();
  readonly #counts = new Map<OperatorKind, number>();
  /** Oldest first. */
  readonly #finished: Operator[] = [];
  readonly #lastOf = new Map<number, Operator>();
  #dueMs = Number.POSITIVE_INFINITY;
  readonly #influence = new Influence();

  constructor(ports: SchedulePorts, limits: StoreLimits) {
    this.#ports = ports;
    this.#limits = limits;
  }

  get size(): number {
    return this.#running.size;
  }

  /** Returns the running operators, sorted by region ID. */
  running(): Operator[] {
    return [...this.#running.values()].sort((a, b) => a.regionId - b.regionId);
  }

  of(regionId: number): Operator | undefined {
    return this.#running.get(regionId);
  }

  /** Returns the region's running operator, or else its last finished one if that is still recorded. */
  latest(regionId: number): Operator | undefined {
    this.#forget();
    return this.#running.get(regionId) ?? this.#lastOf.get(regionId);
  }

  /** Returns the operators that finished since the given Unix time, newest first. */
  records(fromWallMs: number): Operator[] {
    this.#forget();
    return this.#finished.filter((operator) => operator.finishedWallMs >= fromWallMs).reverse();
  }

  count(kind: OperatorKind): number {
    return this.#counts.get(kind) ?? 0;
  }

  /** Returns why no further operator of the kind may start now, or undefined if one may. */
  full(kind: OperatorKind): string | undefined {
    if (this.#running.size >= MAX_RUNNING) return `${MAX_RUNNING} operators are running`;
    const key = LIMITS[kind];
    if (key === undefined) return undefined;
    const config = this.#ports.config();
    let limit = config[key] as number;
    if (kind === 'leader' && config[EXPLICIT_LEADER_LIMIT] !== true)
      limit = Math.max(limit, Math.min(TRANSFERS_MAX, Math.floor(this.#ports.tree.size / REGIONS_PER_TRANSFER)));
    return this.count(kind) < limit ? undefined : `${key.slice('schedule.'.length)} is ${limit}`;
  }

  influence(): Influence {
    return this.#influence;
  }

  /** Starts an operator and sends its first command, or returns why it was rejected. */
  add(spec: OperatorSpec, region: RegionInfo): Operator | string {
    const { partner } = spec;
    const refused =
      this.#refusal(spec, region, false) ??
      (partner === undefined ? undefined : this.#refusal(partner.spec, partner.region, true));
    if (refused !== undefined) {
      this.#ports.events.operator(spec.desc, 'refused');
      return refused;
    }
    const nowMs = this.#ports.nowMs();
    const operator = this.#start(spec, region, nowMs, false);
    if (partner !== undefined) {
      operator.other = this.#start(partner.spec, partner.region, nowMs, true);
      operator.other.other = operator;
      this.#advance(operator.other, partner.region, nowMs);
    }
    if (operator.state === 'running') this.#advance(operator, region, nowMs);
    return operator;
  }

  #start(spec: OperatorSpec, region: RegionInfo, nowMs: number, passive: boolean): Operator {
    const former = this.#running.get(region.meta.id);
    if (former !== undefined) this.#end(former, 'replaced', `replaced by ${spec.desc}`);
    const operator = new Operator(spec, region, nowMs, passive);
    this.#limits.take(spec.steps, region.stats.approximateSizeMib, nowMs, classOf(spec));
    assert(!this.#running.has(operator.regionId), 'a region has at most one operator');
    this.#running.set(operator.regionId, operator);
    this.#count(operator, 1);
    this.#influence.set(operator, region, this.#ports.heat.loads);
    this.#ports.events.operator(operator.desc, 'create');
    this.#ports.events.operator(operator.desc, 'start');
    this.#ports.events.operatorStarted(operator);
    this.#ports.events.note('operator started', { region: operator.regionId, operator: operator.describe() });
    return operator;
  }

  #count({ kind, passive }: Operator, sign: 1 | -1): void {
    if (!passive) this.#counts.set(kind, this.count(kind) + sign);
  }

  #refusal(spec: OperatorSpec, region: RegionInfo, passive: boolean): string | undefined {
    if (spec.steps.length === 0) return 'there is nothing to do';
    const known = this.#ports.tree.byId(region.meta.id);
    if (known === undefined) return `region ${region.meta.id} no longer exists`;
    if (known.meta !== region.meta) return `region ${region.meta.id} has changed since the operator was planned`;
    if (known.leader === undefined) return `region ${region.meta.id} has no leader`;
    const former = this.#running.get(region.meta.id);
    if (
      former !== undefined &&
      former.priority >= spec.priority &&
      !(isBalancing(former) && classOf(spec) === 'repair')
    ) {
      return `region ${region.meta.id} already has an operator: ${former.desc} {${former.brief}}`;
    }
    const full = passive ? undefined : this.full(spec.kind);
    if (full !== undefined) {
      this.#ports.events.limited(spec.desc, spec.kind);
      return full;
    }
    const flaw = flawOf(spec.steps[0] as OperatorStep, known);
    if (flaw !== undefined) return flaw;
    if (spec.unlimited === true || spec.priority >= Priority.urgent) return undefined;
    const { approximateSizeMib } = region.stats;
    const obstacle = this.#limits.obstacle(spec.steps, approximateSizeMib, this.#ports.nowMs(), classOf(spec));
    if (obstacle !== undefined) this.#ports.events.storeLimited(spec.desc);
    return obstacle;
  }

  /** Advances the region's operator after a heartbeat. */
  heartbeat(region: RegionInfo): void {
    const operator = this.#running.get(region.meta.id);
    if (operator === undefined) return;
    this.#ports.events.operator(operator.desc, 'check');
    this.#advance(operator, region, this.#ports.nowMs());
  }

  #advance(operator: Operator, region: RegionInfo, nowMs: number): void {
    for (let step = operator.current; step !== undefined && isDone(step, region); step = operator.current) {
      this.#ports.events.stepFinished(step.kind, nowMs - operator.stepStartedMs);
      operator.step++;
      operator.stepStartedMs = nowMs;
      operator.repeatAtMs = 0;
    }
    this.#influence.set(operator, region, this.#ports.heat.loads);
    const step = operator.current;
    if (step === undefined) {
      this.#end(operator, 'success', 'done');
      return;
    }
    const ending = this.#ending(operator, step, region, nowMs);
    if (ending !== undefined) {
      this.#end(operator, ending.state, ending.why);
      return;
    }
    if (nowMs < operator.repeatAtMs) return;
    this.#send(step, region);
    operator.repeatAtMs = nowMs + repeatMs(step);
    this.#dueMs = Math.min(this.#dueMs, operator.repeatAtMs);
  }

  #ending(
    operator: Operator,
    step: OperatorStep,
    region: RegionInfo,
    nowMs: number,
  ): { readonly state: OperatorState; readonly why: string } | undefined {
    const { confVer } = epochOf(region.meta);
    const foreign = confVer - operator.epoch.confVer - operator.confVerGain(region);
    if (foreign > 0) {
      const why = `the membership was changed outside this operator: conf_ver ${operator.epoch.confVer} -> ${confVer}`;
      return { state: 'cancelled', why };
    }
    const last = operator.steps.at(-1) as OperatorStep;
    // Cancel a merge early if the source was split while its peers were moving to the target's stores.
    const flaw = flawOf(step, region) ?? (last.kind === 'merge-region' ? flawOf(last, region) : undefined);
    if (flaw !== undefined) return { state: 'cancelled', why: flaw };
    const limitMs = timeoutOf(step, operator.sizeMib);
    if (nowMs - operator.stepStartedMs <= limitMs) return undefined;
    return { state: 'timeout', why: `step timed out after ${limitMs / 1000} s: ${describeStep(step)}` };
  }

  #send(step: OperatorStep, region: RegionInfo): void {
    const { leader, meta } = region;
    const order = orderOf(step, region);
    if (order === undefined || leader === undefined) return;
    const address = { regionId: meta.id, regionEpoch: meta.regionEpoch, targetPeer: leader };
    this.#ports.send(leader.storeId, { ...address, ...order });
  }

  /** Resends commands and times out operators. Returns the monotonic time of the next call, in milliseconds. */
  tick(): number {
    const nowMs = this.#ports.nowMs();
    if (nowMs < this.#dueMs) return this.#dueMs;
    this.#dueMs = Number.POSITIVE_INFINITY;
    for (const operator of [...this.#running.values()]) {
      // The operator may have finished together with its partner.
      if (!this.#isRunning(operator)) continue;
      const region = this.#ports.tree.byId(operator.regionId);
      if (region === undefined) this.#end(operator, 'cancelled', 'the region no longer exists');
      else if (nowMs >= operator.repeatAtMs) this.#advance(operator, region, nowMs);
      if (operator.state === 'running') this.#dueMs = Math.min(this.#dueMs, operator.repeatAtMs);
    }
    return this.#dueMs;
  }

  /** Returns whether the region is the source or the target of a merge that has reached its merge step. */
  isMerging(regionId: number): boolean {
    const operator = this.#running.get(regionId);
    const active = operator?.passive === true ? operator.other : operator;
    return active?.current?.kind === 'merge-region';
  }

  /**
   * Called when `by` has absorbed the region. Its operator succeeds if it requested this merge, and is cancelled
   * otherwise.
   */
  merged(region: RegionInfo, by: RegionInfo): void {
    const operator = this.#running.get(region.meta.id);
    if (operator === undefined || !covers(by, region)) return;
    const wanted = operator.other?.passive === true && operator.other.regionId === by.meta.id;
    if (wanted) this.#end(operator, 'success', 'done');
    else this.#end(operator, 'cancelled', `the region was merged into region ${by.meta.id}`);
  }

  /** Cancels the region's operator. Returns false if there is none. */
  cancel(regionId: number, why: string): boolean {
    const operator = this.#running.get(regionId);
    if (operator === undefined) return false;
    this.#end(operator, 'cancelled', why);
    return true;
  }

  #end(operator: Operator, state: OperatorState, outcome: string): void {
    const { events } = this.#ports;
    const nowMs = this.#ports.nowMs();
    operator.state = state;
    if (state === 'success') operator.step = operator.steps.length;
    operator.outcome = outcome;
    operator.finishedMs = nowMs;
    operator.finishedWallMs = this.#ports.wallMs();
    this.#running.delete(operator.regionId);
    this.#count(operator, -1);
    this.#influence.delete(operator.regionId);
    this.#finished.push(operator);
    this.#lastOf.delete(operator.regionId);
    this.#lastOf.set(operator.regionId, operator);
    this.#forget();
    const durationMs = nowMs - operator.createdMs;
    events.operator(operator.desc, END_EVENTS[state] ?? state);
    if (state === 'success') events.operatorFinished(operator, durationMs);
    const { regionId: region, desc, brief } = operator;
    events.note('operator ended', { region, desc, brief, state, outcome, durationMs: Math.round(durationMs) });
    const { other } = operator;
    if (other === undefined || !this.#isRunning(other)) return;
    if (state === 'success') this.#end(other, 'success', outcome);
    else this.#end(other, 'cancelled', `cancelled together with the operator of region ${region}: ${outcome}`);
  }

  #isRunning(operator: Operator): boolean {
    return this.#running.get(operator.regionId) === operator;
  }

  #forget(): void {
    const sinceMs = this.#ports.nowMs() - KEPT_MS;
    let old = Math.max(0, this.#finished.length - KEPT_COUNT);
    while ((this.#finished[old]?.finishedMs ?? Number.POSITIVE_INFINITY) < sinceMs) old++;
    if (old === 0) return;
    for (const operator of this.#finished.slice(0, old)) {
      if (this.#lastOf.get(operator.regionId) === operator) this.#lastOf.delete(operator.regionId);
    }
    this.#finished.splice(0, old);
  }
}
