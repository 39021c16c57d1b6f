/**
 * The dependencies of the gRPC services and the HTTP API. A member has a {@link MemberContext} for as long as it runs.
 * It has a {@link LeaderContext} only while it is the leader: all decision-making components are created when leadership
 * begins and stopped when it ends.
 */
import type { HttpGate } from '@tessera/access';
import type { Clock, Random, Tasks } from '@tessera/env';
import type { ProfilePages } from '@tessera/profiling';
import type { DiagnosticsParts } from '@tessera/profiling/diagnostics';
import type { Cluster } from './cluster/cluster.ts';
import type { Gc } from './cluster/gc.ts';
import type { HotBuckets } from './cluster/hot-buckets.ts';
import type { HotHistory } from './cluster/hot-history.ts';
import type { IdAllocator } from './cluster/id-allocator.ts';
import type { Keyspaces } from './cluster/keyspaces.ts';
import type { MinResolvedTs } from './cluster/min-resolved-ts.ts';
import type { RegionCache } from './cluster/region-cache.ts';
import type { Tso } from './cluster/tso.ts';
import type { Settings } from './config/settings.ts';
import type { CallLimits } from './limits/call-limits.ts';
import type { Group } from './members/group.ts';
import type { MemberNotices } from './members/member-notices.ts';
import type { Membership } from './members/membership.ts';
import type { Witnesses } from './members/witnesses.ts';
import type { Metrics } from './metrics/metrics.ts';
import type { AffinityGroups } from './placement/affinity-groups.ts';
import type { LabelProperties } from './placement/label-properties.ts';
import type { RegionLabelStore } from './placement/region-labels.ts';
import type { RuleStore } from './placement/rule-store.ts';
import type { UnsafeRecovery } from './recovery/unsafe-recovery.ts';
import type { ReplicationModes } from './replication/replication-modes.ts';
import type { ResourceGroups } from './resource/resource-groups.ts';
import type { Coordinator } from './schedule/coordinator.ts';
import type { SchedulerStore } from './schedule/scheduler-store.ts';
import type { AutoCompactor } from './state/auto-compactor.ts';
import type { Keys } from './state/keys.ts';
import type { LeaseClock } from './state/lease-clock.ts';
import type { PdStorage } from './state/pd-storage.ts';
import type { WatchHub } from './state/watch-hub.ts';
import type { UserStore } from './users/user-store.ts';

/** The components that exist on every member, leader or follower. */
export interface MemberContext {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  /** All members, including this one, and the current leader. */
  readonly group: Group;
  /** The regions that this member has learned from stores or from the leader. */
  readonly regions: RegionCache;
  readonly clock: Clock;
  readonly tasks: Tasks;
  readonly random: Random;
  readonly watches: WatchHub;
  readonly notices: MemberNotices;
  readonly metrics: Metrics;
  readonly profiles: Pick<ProfilePages, 'get'>;
  /** The data sources of the `diagnosticspb` service. */
  readonly diagnostics: DiagnosticsParts;
  /** Authorizes HTTP requests. If undefined, all routes are open to every client. */
  readonly gate: HttpGate | undefined;
  /** The wall-clock time at which this member started. */
  readonly startedMs: number;
  /** Aborted when the member stops or, for a {@link LeaderContext}, when it loses leadership. */
  readonly closing: AbortSignal;
  /** Runs `task` periodically until `closing` is aborted. The first run is after one interval. */
  every(intervalMs: number, task: () => void, isNeeded?: () => boolean): void;
}

/** The core of the leader, which allocates timestamps, routes clients and keeps safe points. */
export interface LeaderContext extends MemberContext {
  readonly storage: PdStorage;
  readonly keys: Keys;
  readonly settings: Settings;
  readonly cluster: Cluster;
  readonly ids: IdAllocator;
  readonly tso: Tso;
  /** Undefined in an embedded database, which shares its directory with its only store. */
  readonly witnesses: Witnesses | undefined;
  readonly gc: Gc;
  readonly keyspaces: Keyspaces;
  readonly placementRules: RuleStore;
  readonly hotHistory: HotHistory;
  readonly recovery: UnsafeRecovery;
  readonly users: UserStore;
  readonly replication: ReplicationModes;
  readonly hotBuckets: HotBuckets;
  readonly minResolvedTs: MinResolvedTs;
  readonly leaseClock: LeaseClock;
  readonly compactor: AutoCompactor;
  readonly limits: CallLimits;
  readonly setLogLevel: (level: string) => void;
}

/** The whole leader, including the components of `management.ts`. */
export interface PdContext extends LeaderContext {
  readonly membership: Membership;
  readonly scheduling: Coordinator;
  readonly schedulers: SchedulerStore;
  readonly regionLabels: RegionLabelStore;
  readonly affinity: AffinityGroups;
  readonly labelProperties: LabelProperties;
  readonly resourceGroups: ResourceGroups;
}
