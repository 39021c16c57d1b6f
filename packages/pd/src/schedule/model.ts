/**
 * The ports through which scheduling observes and acts: stores, regions, a clock, a random source, IDs, and the
 * heartbeat streams that carry commands to stores. Everything in `schedule/` is a state machine over these ports,
 * without timers or promises, so that a seeded simulation can drive it.
 */

import type { Random } from '@tessera/env';
import type * as pdpb from '@tessera/proto/pdpb';
import type { Heat } from '../cluster/heat.ts';
import type { HotBuckets } from '../cluster/hot-buckets.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import type { RegionTree } from '../cluster/region-tree.ts';
import type { StoreView } from '../cluster/store-view.ts';
import type { PdConfig } from '../config/items.ts';
import type { Affinity } from '../placement/affinity-groups.ts';
import type { RegionLabels } from '../placement/region-labels.ts';
import type { RuleSet } from '../placement/rule-set.ts';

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
