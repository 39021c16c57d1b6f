/**
 * What scheduling sees and does, as ports: stores and regions to read, a clock, chance, ids, and the streams on which stores
 * hear of orders. Everything in `schedule/` is a state machine over these: no timers, no promises, so that a simulated
 * cluster can drive it under a seed.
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

/** As TiKV PD: two missed heartbeats. */
export const DISCONNECTED_AFTER_MS = 20_000;

/** A store as it was when asked for. */
export interface StoreView {
  readonly id: number;
  readonly address: string;
  readonly state: StoreStateName;
  readonly labels: readonly { readonly key: string; readonly value: string }[];
  /** Since its last heartbeat (or the start of PD). */
  readonly silentMs: number;
  readonly capacityBytes: number;
  readonly availableBytes: number;
  /** The least and the most free space of the last minutes. Absent if only the current value is known. */
  readonly availableRange?: { readonly minBytes: number; readonly maxBytes: number };
  readonly usedBytes: number;
  readonly sendingSnapshots: number;
  /** With those being applied. */
  readonly receivingSnapshots: number;
  readonly busy: boolean;
  /** It has said that it is about to stop. */
  readonly isStopping?: boolean;
  /** 1 healthy to 100; 0 never reported. */
  readonly slowScore: number;
  /** Whether it becomes slower; undefined where it does not say. */
  readonly slowTrend?: pdpb.SlowTrend | undefined;
  readonly leaderWeight: number;
  readonly regionWeight: number;
}

export interface SchedulePorts {
  /** Why nothing may be moved now; undefined when it may. */
  halted?(): string | undefined;
  /** Monotonic milliseconds. */
  nowMs(): number;
  /** Unix time in milliseconds, for people. */
  wallMs(): number;
  readonly random: Random;
  config(): PdConfig;
  /** Without tombstones, by id. */
  stores(): readonly StoreView[];
  store(id: number): StoreView | undefined;
  readonly tree: RegionTree;
  /** Does the region get so much traffic that it should be left in peace? */
  isHot(region: RegionInfo): boolean;
  readonly heat: Heat;
  readonly hotBuckets?: HotBuckets;
  /** A label of the store says that it is to lead nothing. */
  rejectsLeaders?(store: StoreView): boolean;
  /** The placement rules. */
  rules(): RuleSet;
  /** The labels that people gave to ranges of keys. */
  readonly regionLabels: RegionLabels;
  readonly affinity?: Affinity;
  /** The first keyspace of API V2 from an id on. */
  nextKeyspace(fromId: number): number | undefined;
  /** A new id; undefined while the next window of ids is being made durable. */
  takeId(): number | undefined;
  /** False when the store cannot be reached now: what matters is sent again. */
  send(storeId: number, order: pdpb.RegionHeartbeatResponseInit): boolean;
  readonly events: ScheduleEvents;
}

export interface RegionLabels {
  /** Of the rule with the highest index that gives the region such a label; empty when none does. */
  valueOf(region: Pick<RegionInfo, 'startKey' | 'endKey'>, key: string): string;
  /** Where labelled ranges begin or end inside of a range. */
  borders(range: Pick<RegionInfo, 'startKey' | 'endKey'>): readonly string[];
}

/** Why a store cannot serve a group now, in TiKV PD's words; the worst last. */
export type StoreTrouble = 'leader-evicted' | 'busy' | 'disconnected' | 'low-space' | 'down' | 'removing' | 'removed';

/** What the checker and the schedulers see of a group. */
export interface AffinityGroup {
  readonly id: string;
  /** 0 while nobody has said where its regions lie. */
  readonly leaderStore: number;
  /** In order. */
  readonly voterStores: readonly number[];
  /** Its regions are to be brought together. */
  readonly gathers: boolean;
  /** They are balanced as all others. */
  readonly isFree: boolean;
}

/** Groups of ranges whose regions lie together (placement/affinity-groups.ts). */
export interface Affinity {
  readonly size: number;
  of(region: Pick<RegionInfo, 'startKey' | 'endKey'>): AffinityGroup | undefined;
  /** To be called when stores may have changed. */
  look(troubleOf: (storeId: number) => StoreTrouble | undefined): void;
  /** A region of the group lies well: the group takes its stores, if it is free to. */
  learn(id: string, region: RegionInfo): void;
  /** The group's stores do not suit the placement rules any more. */
  expire(id: string): void;
}

/** An operator, for those who count. */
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

/** What metrics and logs hear of. */
export interface ScheduleEvents {
  operator(desc: string, event: string): void;
  operatorStarted(operator: OperatorFacts): void;
  operatorFinished(operator: OperatorFacts, durationMs: number): void;
  /** A schedule limit put something off. `by`: a scheduler, or what an operator was for. */
  limited(by: string, kind: string): void;
  stepFinished(step: string, durationMs: number): void;
  checker(name: string, event: string): void;
  scheduler(name: string, event: string): void;
  storeLimited(desc: string): void;
  /** One line for the log. */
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

/** In the middle of a joint change. */
export function isChanging({ role }: metapb.Peer): boolean {
  return role === metapb.PeerRole.IncomingVoter || role === metapb.PeerRole.DemotingVoter;
}

export function isPending(region: RegionInfo, peerId: number): boolean {
  return region.pendingPeers.some(({ id }) => id === peerId);
}

/** How long the peer has been silent as its leader sees it; 0 when it is not down. */
export function downSeconds(region: RegionInfo, peerId: number): number {
  return region.downPeers.find(({ peer }) => peer?.id === peerId)?.downSeconds ?? 0;
}

/** Led, and no peer lags, is silent or changes its role. */
export function isHealthy(region: RegionInfo): boolean {
  return (
    region.leader !== undefined && region.downPeers.length === 0 && region.pendingPeers.length === 0 && !isJoint(region)
  );
}

/** Exactly the wanted number of voters and nobody else. */
export function isReplicated(region: RegionInfo, maxReplicas: number): boolean {
  return region.meta.peers.length === maxReplicas && region.meta.peers.every(isVoter);
}
