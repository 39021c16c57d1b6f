/**
 * The top level of scheduling. Heartbeats advance operators and mark regions as suspects. Each tick resends commands,
 * checks a batch of regions and runs the schedulers that are due. This is a state machine: its owner calls `tick` after
 * the delay that the previous tick returned.
 */
import { covers, type RegionInfo } from '../cluster/region-info.ts';
import { isPending } from '../cluster/region-peers.ts';
import { DISCONNECTED_AFTER_MS, type StoreRates } from '../cluster/store-view.ts';
import { rejectsAffinitySplit, SETTLE_MS, troubleOf } from './checkers/affinity-checker.ts';
import { Checkers } from './checkers/checkers.ts';
import { silentStore, whyNotMerged } from './checkers/merge-checker.ts';
import { lost } from './checkers/replica-checker.ts';
import type { SchedulePorts } from './model.ts';
import { isBalancing, type Operator, type OperatorSpec, Priority } from './operator.ts';
import { Operators } from './operators.ts';
import { Patrol } from './patrol.ts';
import { RecentRegions } from './recent-regions.ts';
import { Scatterer } from './scatter.ts';
import { type OperatorSink, Schedulers } from './schedulers/schedulers.ts';
import { type LimitClass, StoreLimits } from './store-limits.ts';
import { View } from './view.ts';

/** Scheduling starts when this fraction of the regions has sent a heartbeat since PD started. */
const KNOWN_SHARE = 0.9;
/** Scheduling also starts after this much time, if any region has reported. */
const COLLECT_MS = 300_000;
/** The interval at which store states are polled, and the maximum delay between ticks. */
const LOOK_MS = 1000;
/** The delay before reacting to a new store, so that stores that start together get their replicas in one operator. */
const JOIN_MS = 100;
/** The minimum interval between patrol slices in a large cluster, which leaves the schedulers some ticks. */
const PATROL_GAP_MS = 10;

/** Why a region is where it is. */
export interface Explanation {
  /** A throttled region only waits for its turn. It is disabled if `replica-schedule-limit` is 0. */
  readonly kind: 'moving' | 'throttled' | 'disabled' | 'blocked';
  readonly why: string;
}

export class Coordinator {
  readonly operators: Operators;
  readonly limits: StoreLimits;
  readonly checkers = new Checkers();
  readonly patrol: Patrol;
  readonly schedulers: Schedulers;
  readonly scatterer = new Scatterer();
  readonly #splits = new RecentRegions();
  readonly #merges = new RecentRegions();
  readonly #ports: SchedulePorts;
  readonly #startMs: number;
  readonly #wake: () => void;
  readonly #sink: OperatorSink = {
    add: (spec, region) => {
      const result = this.operators.add(spec, region);
      return typeof result === 'string' ? result : undefined;
    },
    withRank: (rank, run) => this.limits.withRank(rank, run),
    busy: (region) => this.operators.of(region.meta.id) !== undefined,
  };
  #prepared = false;
  #lookMs = 0;
  #patrolMs = 0;
  #storeStates = '';
  #settings: unknown;
  #rules: unknown;

  /** `wake` is called when work arrives before the next planned tick. */
  constructor(ports: SchedulePorts, rates: (storeId: number) => StoreRates, wake: () => void) {
    this.#ports = ports;
    this.#wake = wake;
    this.#startMs = ports.nowMs();
    this.limits = new StoreLimits(rates);
    this.operators = new Operators(ports, this.limits);
    this.patrol = new Patrol(ports.tree);
    this.schedulers = new Schedulers(() => ports.wallMs(), ports.events);
  }

  /** HOT: called after every accepted heartbeat. */
  heartbeat(previous: RegionInfo | undefined, region: RegionInfo): void {
    this.operators.heartbeat(region);
    if (this.operators.of(region.meta.id) !== undefined) return;
    const quiet =
      previous !== undefined &&
      previous.meta === region.meta &&
      previous.leader?.id === region.leader?.id &&
      previous.pendingPeers.length === region.pendingPeers.length &&
      previous.downPeers.length === region.downPeers.length;
    if (quiet) return;
    this.suspect(region.meta.id);
  }

  /** Called when a region leaves the tree because it was merged into `by`, dropped or split. */
  removed(region: RegionInfo, by: RegionInfo | undefined): void {
    if (by === undefined || !covers(by, region)) return;
    this.operators.merged(region, by);
    this.#splits.forget(region.meta.id);
    this.#merges.add(by.meta.id, this.#ports.nowMs(), SETTLE_MS);
  }

  /**
   * Returns why the region may not be split now, or undefined if it may. `isWanted` marks a split that a user
   * requested.
   */
  rejectsSplit(regionId: number, isWanted = false): string | undefined {
    if (this.operators.isMerging(regionId)) return `region ${regionId} is being merged`;
    const region = isWanted || this.#ports.affinity === undefined ? undefined : this.#ports.tree.byId(regionId);
    return region === undefined ? undefined : rejectsAffinitySplit(this.view(true), region);
  }

  /** Called when IDs are allocated for a split. The resulting regions are not merged for `split-merge-interval`. */
  splitAsked(regionIds: readonly number[]): void {
    const intervalMs = this.#ports.config()['schedule.split-merge-interval'];
    for (const id of regionIds) this.#splits.add(id, this.#ports.nowMs(), intervalMs);
  }

  /** Queues the region for a prompt check. */
  suspect(regionId: number): void {
    this.patrol.suspect(regionId);
    this.#wake();
  }

  /** Called when placement rules or region labels change, to recheck all regions. */
  rulesChanged(): void {
    this.#rules = undefined;
    this.#lookMs = 0;
    this.#wake();
  }

  /** Called when a store comes up, because it may now receive or release replicas. */
  storeUp(): void {
    this.#lookMs = Math.min(this.#lookMs, this.#ports.nowMs() + JOIN_MS);
    this.#wake();
  }

  /** Creates a view of the cluster. A `dry` view is for explanations: it allocates no IDs and records no metrics. */
  view(dry = false, who: LimitClass = 'balance'): View {
    return new View({
      ports: this.#ports,
      limits: this.limits,
      who,
      influence: () => this.operators.influence(),
      full: (kind) => this.operators.full(kind),
      takeId: dry ? () => 0 : () => this.#ports.takeId(),
      busy: (regionId) => this.operators.of(regionId) !== undefined,
      splits: this.#splits,
      merges: this.#merges,
      startMs: this.#startMs,
      count: (checker, event) => {
        if (!dry) this.#ports.events.checker(checker, event);
      },
      worsens: (...move) => this.schedulers.worsens(...move),
      evicted: this.schedulers.evicted(),
    });
  }

  /** Starts an operator for a region, or returns why it was rejected. */
  add(spec: OperatorSpec, region: RegionInfo): string | undefined {
    const result = this.operators.add(spec, region);
    if (typeof result === 'string') return result;
    this.#wake();
    return undefined;
  }

  /** Whether enough regions have reported for scheduling to start. */
  get prepared(): boolean {
    if (this.#prepared) return true;
    const { tree } = this.#ports;
    if (tree.size === 0) return false;
    const known = tree.reported;
    const late = this.#ports.nowMs() - this.#startMs >= COLLECT_MS;
    this.#prepared = known >= tree.size * KNOWN_SHARE || (late && known > 0);
    if (this.#prepared) this.#ports.events.note('scheduling starts', { regions: tree.size, known });
    return this.#prepared;
  }

  /** Why all checkers and schedulers are inactive, or undefined if they are running. */
  get standstill(): string | undefined {
    if (this.#ports.config()['schedule.halt-scheduling']) return 'scheduling is halted (schedule.halt-scheduling)';
    const reason = this.#ports.halted?.();
    if (reason !== undefined) return reason;
    return this.prepared ? undefined : 'PD is waiting for heartbeats from most regions';
  }

  /** Performs the work that is due and returns the delay until the next tick, in milliseconds. */
  tick(): number {
    const nowMs = this.#ports.nowMs();
    let nextMs = Math.min(this.operators.tick(), nowMs + LOOK_MS);
    if (this.standstill !== undefined) return nextMs - nowMs;
    if (nowMs >= this.#lookMs) {
      this.#lookMs = nowMs + LOOK_MS;
      this.#look();
      const { affinity } = this.#ports;
      if (affinity !== undefined && affinity.size > 0) {
        const view = this.view(true);
        affinity.look((storeId) => troubleOf(view, storeId));
      }
    }
    nextMs = Math.min(nextMs, this.#lookMs);
    const intervalMs = this.#ports.config()['schedule.patrol-region-interval'];
    const repairs = this.view(false, 'repair');
    const patrolMs = Math.max(this.#patrolMs, this.patrol.dueMs);
    if (!repairs.isLarge || nowMs >= patrolMs) {
      nextMs = Math.min(
        nextMs,
        this.patrol.tick(nowMs, intervalMs, repairs, (region) => this.#check(repairs, region)),
      );
      // In a large cluster, the schedulers get their own ticks, so that timestamps are served in between.
      this.#patrolMs = nowMs + Math.max(intervalMs, PATROL_GAP_MS);
      if (repairs.isLarge) return 1;
    } else nextMs = Math.min(nextMs, patrolMs);
    nextMs = Math.min(nextMs, this.schedulers.tick(this.view(), this.#ports.random, this.#sink));
    return Math.max(1, nextMs - nowMs);
  }

  /**
   * Restarts the patrol and cancels operators that cannot finish if stores, settings or rules have changed. Such a
   * change can affect any region.
   */
  #look(): void {
    const states = this.#ports
      .stores()
      .map(({ id, state, silentMs }) => `${id}${state}${silentMs > DISCONNECTED_AFTER_MS}`)
      .join();
    const config = this.#ports.config();
    const rules = this.#ports.rules();
    if (states === this.#storeStates && config === this.#settings && rules === this.#rules) return;
    this.#storeStates = states;
    this.#settings = config;
    this.#rules = rules;
    this.patrol.restart();
    this.schedulers.hurry();
    for (const operator of this.operators.running()) {
      const silent = this.#storeBlockingMerge(operator);
      if (silent !== undefined) {
        this.operators.cancel(operator.regionId, `a merge needs all peers, and store ${silent} has missed heartbeats`);
        continue;
      }
      const step = operator.current;
      const target = step?.kind === 'add-learner' ? step.storeId : step?.kind === 'transfer-leader' ? step.toStore : 0;
      const state = target === 0 ? 'Up' : (this.#ports.store(target)?.state ?? 'gone');
      const hopeless = state !== 'Up' && (state !== 'Disconnected' || step?.kind === 'transfer-leader');
      if (hopeless) this.operators.cancel(operator.regionId, `store ${target} is ${state}`);
    }
  }

  /** Returns the unreachable store that stalls a merge, which in turn blocks splits and repairs of both regions. */
  #storeBlockingMerge({ steps, regionId }: Operator): number | undefined {
    const region = steps.some(({ kind }) => kind === 'merge-region') ? this.#ports.tree.byId(regionId) : undefined;
    return region === undefined ? undefined : silentStore(region, (id) => this.#ports.store(id));
  }

  #check(view: View, region: RegionInfo): boolean {
    const running = this.operators.of(region.meta.id);
    if (running !== undefined && !isOutweighed(view, region, running, this.operators)) return true;
    const finding = this.checkers.check(view, region);
    if (finding === undefined) return running !== undefined;
    const { checker, verdict } = finding;
    const { events } = this.#ports;
    if (typeof verdict === 'function') {
      events.checker(checker, 'blocked');
      return true;
    }
    const result = this.operators.add(verdict, region);
    events.checker(checker, typeof result === 'string' ? 'refused' : 'new-operator');
    return true;
  }

  /** Lists the problems of a region on which no checker acts yet. */
  #worries(view: View, region: RegionInfo): string[] {
    const worries: string[] = [];
    for (const { id, storeId } of region.meta.peers) {
      const state = this.#ports.store(storeId)?.state ?? 'unknown';
      if (state === 'Disconnected') {
        worries.push(`store ${storeId} is Disconnected: its peer will be replaced after max-store-down-time`);
      } else if (state !== 'Up') {
        worries.push(`store ${storeId} is ${state}: its peer will be replaced when the leader also reports it as down`);
      } else if (isPending(region, id)) {
        worries.push(`the peer on store ${storeId} is catching up`);
      }
    }
    const small = whyNotMerged(view, region);
    if (small !== undefined) worries.push(small);
    return worries;
  }

  /** Explains what is being done about the region, what would be done, or why nothing is. */
  explain(region: RegionInfo): Explanation {
    const running = this.operators.of(region.meta.id);
    if (running !== undefined) return { kind: 'moving', why: `running: ${running.describe()}` };
    if (this.standstill !== undefined) return { kind: 'blocked', why: this.standstill };
    const view = this.view(true, 'repair');
    const finding = this.checkers.check(view, region);
    const risk = riskOf(view, region);
    if (finding === undefined)
      return {
        kind: 'blocked',
        why: [risk ?? 'the region needs no scheduling', ...this.#worries(view, region)].join('; '),
      };
    const { checker, verdict } = finding;
    if (typeof verdict !== 'function')
      return { kind: 'moving', why: `${checker}: wants ${verdict.desc} {${verdict.brief}}: ${verdict.reason}` };
    const why = `${checker}: ${verdict()}${risk === undefined ? '' : `; ${risk}`}`;
    if (!view.hasMetLimit) return { kind: 'blocked', why };
    return { kind: view.config['schedule.replica-schedule-limit'] === 0 ? 'disabled' : 'throttled', why };
  }
}

/** Describes a single failure that the region would not survive although it has the replicas that its rules want. */
function riskOf(view: View, region: RegionInfo): string | undefined {
  const host = view.quorumHost(region);
  if (host !== undefined) {
    return `a majority of the voters is on host ${host}, so the region is unavailable while that host is down`;
  }
  return view.isSingleProcess && region.meta.peers.length === 1
    ? 'the region has a single copy, because all stores run in one process and max-replicas is not set'
    : undefined;
}

/** Returns whether a repair should replace the running operator, because the region has lost a peer in the meantime. */
function isOutweighed(view: View, region: RegionInfo, running: Operator, operators: Operators): boolean {
  if ((running.priority >= Priority.high && !isBalancing(running)) || operators.isMerging(region.meta.id)) return false;
  return region.meta.peers.some((peer) => lost(view, region, peer) !== undefined);
}
