/**
 * The ports through which scheduling observes and acts: stores, regions, a clock, a random source, IDs, and the
 * heartbeat streams that carry commands to stores. Everything in `schedule/` is a state machine over these ports,
 * without timers or promises, so that a seeded simulation can drive it.
 */
import type { Random } from '@tessera/env';
import * as metapb from '@tessera/proto/metapb';
import type * as pdpb from '@tessera/proto/pdpb';
import type { Heat } from '../cluster/heat.ts';
import type { HotBuckets } from '../cluster/hot-buckets.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import type { RegionTree } from '../cluster/region-tree.ts';
import type { PdConfig } from '../config/items.ts';
import type { RuleSet } from '../placement/rule-set.ts';

export type StoreStateName = 'Up' | 'Offline' | 'Tombstone' | 'Disconnected' | 'Down';

/** Two missed heartbeats, as in TiKV PD. */
export const DISCONNECTED_AFTER_MS = 20_000;

/** A snapshot of a store's state. */
export interface StoreView {
  readonly id: number;
  readonly address: string;
  readonly state: StoreStateName;
  readonly labels: readonly { readonly key: string; readonly value: string }[];
  /** The time since the store's last heartbeat, or since PD started. */
  readonly silentMs: number;
  readonly capacityBytes: number;
  readonly availableBytes: number;
  /** The minimum and maximum free space of the last few minutes. Absent if only the current value is known. */
  readonly availableRange?: { readonly minBytes: number; readonly maxBytes: number };
  readonly usedBytes: number;
  readonly sendingSnapshots: number;
  /** Includes the snapshots that are being applied. */
  readonly receivingSnapshots: number;
  readonly busy: boolean;
  /** Whether the store has reported that it is shutting down. */
  readonly isStopping?: boolean;
  /** Ranges from 1 (healthy) to 100. It is 0 if the store has never reported a score. */
  readonly slowScore: number;
  /** The store's latency trend, or undefined if it does not report one. */
  readonly slowTrend?: pdpb.SlowTrend | undefined;
  readonly leaderWeight: number;
  readonly regionWeight: number;
}

export interface SchedulePorts {
  /** Returns why scheduling is suspended, or undefined if it is not. */
  halted?(): string | undefined;
  /** Monotonic milliseconds. */
  nowMs(): number;
  /** Unix time in milliseconds, for display. */
  wallMs(): number;
  readonly random: Random;
  config(): PdConfig;
  /** Returns all stores except tombstones, sorted by ID. */
  stores(): readonly StoreView[];
  store(id: number): StoreView | undefined;
  readonly tree: RegionTree;
  /** Returns whether the region has so much traffic that it should not be disturbed. */
  isHot(region: RegionInfo): boolean;
  readonly heat: Heat;
  readonly hotBuckets?: HotBuckets;
  /** Returns whether one of the store's labels has the `reject-leader` property. */
  rejectsLeaders?(store: StoreView): boolean;
  /** The placement rules. */
  rules(): RuleSet;
  /** The labels that users have attached to key ranges. */
  readonly regionLabels: RegionLabels;
  readonly affinity?: Affinity;
  /** Returns the first API V2 keyspace at or after an ID. */
  nextKeyspace(fromId: number): number | undefined;
  /** Allocates an ID. Returns undefined while the next window of IDs is being persisted. */
  takeId(): number | undefined;
  /** Sends a command to a store. Returns false if the store is unreachable; operators resend their commands. */
  send(storeId: number, order: pdpb.RegionHeartbeatResponseInit): boolean;
  readonly events: ScheduleEvents;
}

export interface RegionLabels {
  /** Returns the label's value from the matching rule with the highest index, or '' if no rule sets it. */
  valueOf(region: Pick<RegionInfo, 'startKey' | 'endKey'>, key: string): string;
  /** Returns the boundaries of labelled ranges that are inside a range. */
  borders(range: Pick<RegionInfo, 'startKey' | 'endKey'>): readonly string[];
}

/** Why a store cannot serve an affinity group, in TiKV PD's terms and in order of increasing severity. */
export type StoreTrouble = 'leader-evicted' | 'busy' | 'disconnected' | 'low-space' | 'down' | 'removing' | 'removed';

/** An affinity group as the checker and the schedulers see it. */
export interface AffinityGroup {
  readonly id: string;
  /** The leader's store, or 0 while the group has no stores. */
  readonly leaderStore: number;
  /** The voters' stores, sorted. */
  readonly voterStores: readonly number[];
  /** Whether the group's regions should be moved to its stores. */
  readonly gathers: boolean;
  /** Whether the group's regions are balanced like any others. */
  readonly isFree: boolean;
}

/** Groups of key ranges whose regions are co-located (see placement/affinity-groups.ts). */
export interface Affinity {
  readonly size: number;
  of(region: Pick<RegionInfo, 'startKey' | 'endKey'>): AffinityGroup | undefined;
  /** Re-evaluates the groups' availability. Call it when store states may have changed. */
  look(troubleOf: (storeId: number) => StoreTrouble | undefined): void;
  /** Offers a well-placed region. The group adopts its stores if it is allowed to choose new ones. */
  learn(id: string, region: RegionInfo): void;
  /** Reports that the group's stores no longer satisfy the placement rules. */
  expire(id: string): void;
}

/** The properties of an operator that metrics need. */
export interface OperatorFacts {
  readonly desc: string;
  readonly sizeMib: number;
  readonly steps: readonly {
    readonly kind: string;
    readonly storeId?: number;
    readonly fromStore?: number;
    readonly toStore?: number;
  }[];
}

/** Events for metrics and logs. */
export interface ScheduleEvents {
  operator(desc: string, event: string): void;
  operatorStarted(operator: OperatorFacts): void;
  operatorFinished(operator: OperatorFacts, durationMs: number): void;
  /** Called when a schedule limit defers work. `by` is a scheduler's name or an operator's description. */
  limited(by: string, kind: string): void;
  stepFinished(step: string, durationMs: number): void;
  checker(name: string, event: string): void;
  scheduler(name: string, event: string): void;
  storeLimited(desc: string): void;
  /** Writes one log line. */
  note(message: string, details: Readonly<Record<string, unknown>>): void;
}

export function peerOn(region: RegionInfo, storeId: number): metapb.Peer | undefined {
  return region.meta.peers.find((peer) => peer.storeId === storeId);
}

export function isVoter(peer: metapb.Peer): boolean {
  return peer.role === metapb.PeerRole.Voter || peer.role === metapb.PeerRole.IncomingVoter;
}

export function isLearner(peer: metapb.Peer): boolean {
  return peer.role === metapb.PeerRole.Learner;
}

export function isJoint(region: RegionInfo): boolean {
  return region.meta.peers.some(isChanging);
}

/** Returns whether the peer's role is changing in a joint configuration. */
export function isChanging({ role }: metapb.Peer): boolean {
  return role === metapb.PeerRole.IncomingVoter || role === metapb.PeerRole.DemotingVoter;
}

export function isPending(region: RegionInfo, peerId: number): boolean {
  return region.pendingPeers.some(({ id }) => id === peerId);
}

/** Returns how long the leader has considered the peer down, or 0 if it is not down. */
export function downSeconds(region: RegionInfo, peerId: number): number {
  return region.downPeers.find(({ peer }) => peer?.id === peerId)?.downSeconds ?? 0;
}

/** Returns whether the region has a leader, has no down or pending peers, and is not in a joint state. */
export function isHealthy(region: RegionInfo): boolean {
  return (
    region.leader !== undefined && region.downPeers.length === 0 && region.pendingPeers.length === 0 && !isJoint(region)
  );
}

/** Returns whether the region has exactly the required number of voters and no other peers. */
export function isReplicated(region: RegionInfo, maxReplicas: number): boolean {
  return region.meta.peers.length === maxReplicas && region.meta.peers.every(isVoter);
}
