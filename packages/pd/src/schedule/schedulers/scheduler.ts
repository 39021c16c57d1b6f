/** The scheduler interface and shared helpers. A scheduler runs periodically and may start operators. */

import { fromLatin1 } from '@tessera/base';
import type { Random } from '@tessera/env';
import { CheckPolicy } from '@tessera/proto/pdpb';
import { epochOf, type RegionInfo } from '../../cluster/region-info.ts';
import { downSeconds, isJoint, isPending, isVoter } from '../../cluster/region-peers.ts';
import type { Standing } from '../../cluster/store-index.ts';
import type { StoreView } from '../../cluster/store-view.ts';
import type { OperatorKind, OperatorSpec, Priority } from '../operator.ts';
import type { Seat, View } from '../view.ts';

/** One run of a scheduler. */
export interface Run {
  readonly view: View;
  readonly random: Random;
  /** Starts the operator, or returns why it was rejected. */
  add(spec: OperatorSpec, region: RegionInfo): string | undefined;
  /** Returns whether the scheduler may create an operator for the region. */
  free(region: RegionInfo): boolean;
  /** Requests a prompt next run, because this one has spent its budget before it was finished. */
  resume(): void;
  /** Requests that the scheduler's config be persisted, after the run has recorded progress in it. */
  saveConfig(): void;
}

/** The settings of a scheduler, as they are stored and displayed. */
export type SchedulerConfig = Readonly<Record<string, unknown>>;

export interface Scheduler {
  readonly name: string;
  /** The kind of its operators. A run is skipped while that kind is at its schedule limit. */
  readonly kind: OperatorKind;
  /** Starts operators as needed, and returns a summary of why there is nothing more to do. */
  run(run: Run): string;
  /** The stores that must not receive leaders while this scheduler is active. */
  readonly evicts?: ReadonlySet<number>;
  /** The minimum interval between runs. */
  readonly minIntervalMs?: number;
  /** Returns whether this scheduler would undo the move of a leader or a peer that the scheduler `asker` is considering. */
  worsens?(region: RegionInfo, fromStore: number, toStore: number, asker: string, view: View): boolean;
  /** Learned state as a JSON value. It is persisted periodically and restored after a restart. */
  memory?: unknown;
  readonly config: SchedulerConfig;
  /** The config in the form that TiKV PD displays, if that differs from {@link config}. */
  readonly shown?: unknown;
  /** Applies `changes` to the settings. Throws {@link SchedulerError} if they are invalid. */
  configure?(changes: SchedulerConfig): void;
}

/** An invalid scheduler request. The message is shown to the user. */
export class SchedulerError extends Error {
  override name = 'SchedulerError';
}

/** The scheduler or the job that a request names does not exist. */
export class SchedulerNotFoundError extends SchedulerError {}

/** Returns a random integer in [0, bound). `bound` must be positive. */
export function below(random: Random, bound: number): number {
  return Math.floor((random.u32() / 4_294_967_296) * bound);
}

/** The number of regions to try on one store before moving on to the next store. */
export const PICKS = 10;

/** The cost of examining a random region, whose data is rarely in the CPU's cache, in the units of `View.spend`. */
const PICK_COST = 5;

/** Picks a random region in which the store's peer has the given standing. */
export function pickRegion({ view, random }: Run, storeId: number, standing: Standing): RegionInfo | undefined {
  const ids = view.tree.byStore.regionsOf(storeId, standing);
  view.spend(ids.length === 0 ? 0 : PICK_COST);
  return ids.length === 0 ? undefined : view.tree.byId(ids[below(random, ids.length)] as number);
}

/** Yields random schedulable regions in which the store's peer has the given standing. A region may be repeated. */
export function* freeRegions(run: Run, storeId: number, standing: Standing): Generator<RegionInfo, void, undefined> {
  for (let i = 0; i < PICKS; i++) {
    const region = pickRegion(run, storeId, standing);
    if (region !== undefined && run.free(region)) yield region;
  }
}

/**
 * Yields the busiest schedulable regions of a store whose work would fit onto a store with less load. The schedulers that
 * balance counts and sizes try them first, so that a new or restarted store does not get only idle regions.
 */
export function* busyRegions(run: Run, storeId: number, onlyLed: boolean): Generator<RegionInfo, void, undefined> {
  const { view } = run;
  const { busiest } = view.heat.loads.of(storeId);
  if (busiest.length === 0) return;
  const { loads } = view;
  const group = view.groupOf(storeId).filter(({ id }) => loads.has(id));
  const lowest = group.reduce((least, { id }) => Math.min(least, loads.of(id)), loads.mean);
  const spare = Math.min((loads.of(storeId) - lowest - loads.noise) / 2, loads.mean - lowest);
  const least = loads.leastWork(storeId);
  let left = spare > 0 ? PICKS : 0;
  for (const { regionId, work } of busiest) {
    if (left === 0) return;
    const region = work > least && loads.costOf(storeId, work) <= spare ? view.tree.byId(regionId) : undefined;
    if (region === undefined || (onlyLed && region.leader?.storeId !== storeId) || !run.free(region)) continue;
    left--;
    view.spend(PICK_COST);
    yield region;
  }
}

/**
 * Returns the stores that can take over leadership now: those with an up-to-date voter that accept leaders and that the
 * placement rules allow.
 */
export function leaderCandidates(view: View, region: RegionInfo): StoreView[] {
  if (isJoint(region)) return [];
  const found: StoreView[] = [];
  for (const peer of region.meta.peers) {
    if (peer.id === region.leader?.id || !isVoter(peer)) continue;
    if (isPending(region, peer.id) || downSeconds(region, peer.id) > 0) continue;
    const store = view.store(peer.storeId);
    if (store === undefined || view.rejectsLeader(store) !== undefined) continue;
    if (view.allowsLeader(region, store.id)) found.push(store);
  }
  return found;
}

/** Returns the store with the lowest leader score. */
export function leastLeaders(view: View, stores: readonly StoreView[]): StoreView | undefined {
  let best: StoreView | undefined;
  let bestScore = 0;
  for (const store of stores) {
    const score = view.leaderScore(store);
    if (best !== undefined && score >= bestScore) continue;
    best = store;
    bestScore = score;
  }
  return best;
}

export function transferLeader(
  desc: string,
  region: RegionInfo,
  target: StoreView,
  about: { readonly priority: Priority; readonly reason: string },
): OperatorSpec {
  const fromStore = region.leader?.storeId ?? 0;
  return {
    desc,
    brief: `transfer leader: store ${fromStore} to ${target.id}`,
    kind: 'leader',
    priority: about.priority,
    steps: [{ kind: 'transfer-leader', fromStore, toStore: target.id }],
    reason: about.reason,
  };
}

/** Returns the candidates that can take over the peer on `source`, and are at least as well isolated as it is. */
export function peerCandidates(
  view: View,
  region: RegionInfo,
  source: StoreView,
  { others, place }: Seat,
  candidates: readonly StoreView[],
): StoreView[] {
  const isolation = view.isolation(source, others, place);
  return candidates.filter(
    (store) =>
      view.rejectsRegion(store, region, others, place) === undefined &&
      view.isolation(store, others, place) >= isolation,
  );
}

/** Returns the operator that splits `region` at `keys`. */
export function splitAt(
  desc: string,
  region: RegionInfo,
  keys: readonly string[],
  about: { readonly priority: Priority; readonly reason: string },
): OperatorSpec {
  const { version } = epochOf(region.meta);
  return {
    desc,
    brief: `split: region ${region.meta.id} use policy USEKEY`,
    kind: 'split',
    steps: [{ kind: 'split-region', policy: CheckPolicy.USEKEY, keys: keys.map(fromLatin1), version }],
    ...about,
  };
}

/** A forecast or hot traffic may keep leaders on a store only while it has at most this many more than the target. */
const LEADER_GAP_MAX = 10;

export function hasFarMoreLeaders({ tree: { byStore } }: View, storeId: number, otherId: number): boolean {
  return byStore.loadOf(storeId).leaders - byStore.loadOf(otherId).leaders > LEADER_GAP_MAX;
}
