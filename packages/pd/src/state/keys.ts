/** The keys of PD's own state in the key-value store, as latin1 strings. They follow TiKV PD's `pkg/utils/keypath`. */

export const CLUSTER_ID_KEY = '/pd/cluster_id';
export const GLOBAL_CONFIG_PATH = '/global/config/';

export const KEYSPACE_NAME = /^[-A-Za-z0-9_]{1,20}$/;

/**
 * The keys outside PD's prefix that TiDB and its clients use. Each keyspace has its own. The values are decimal
 * strings.
 */
export function tidbKeys(keyspaceId: number | undefined): {
  /** The txn safe point. Clients reject reads below it. */
  readonly savedSafePoint: string;
  /** Each TiDB server stores the start timestamp of its oldest transaction under this prefix. */
  readonly minStartTsPrefix: string;
} {
  const root = keyspaceId === undefined ? '' : `/keyspaces/tidb/${keyspaceId}`;
  return {
    savedSafePoint: `${root}/tidb/store/gcworker/saved_safe_point`,
    minStartTsPrefix: `${root}/tidb/server/minstartts/`,
  };
}

export class Keys {
  readonly root: string;

  constructor(clusterId: bigint) {
    this.root = `/pd/${clusterId}`;
  }

  get leader(): string {
    return `${this.root}/leader`;
  }

  /** A metapb.Cluster record, whose presence marks the cluster as bootstrapped. */
  get cluster(): string {
    return `${this.root}/raft`;
  }

  get bootstrapTime(): string {
    return `${this.root}/raft/status/raft_bootstrap_time`;
  }

  get storePrefix(): string {
    return `${this.root}/raft/s/`;
  }

  store(id: number): string {
    return `${this.storePrefix}${pad(id, 20)}`;
  }

  /** Present for each store whose tombstone was removed, so that the store can never register again. */
  removedStore(id: number): string {
    return `${this.root}/raft/removed_store/${pad(id, 20)}`;
  }

  get storeWeightPrefix(): string {
    return `${this.root}/schedule/store_weight/`;
  }

  storeWeight(id: number, what: 'leader' | 'region'): string {
    return `${this.storeWeightPrefix}${pad(id, 20)}/${what}`;
  }

  /** The store limits that differ from the default, as JSON by store ID. */
  get storeLimits(): string {
    return `${this.root}/schedule/store_limits`;
  }

  scheduler(name: string): string {
    return `${this.schedulerPrefix}${name}`;
  }

  get schedulerPrefix(): string {
    return `${this.root}/scheduler_config/`;
  }

  get placementRulePrefix(): string {
    return `${this.root}/rules/`;
  }

  get placementGroupPrefix(): string {
    return `${this.root}/rule_group/`;
  }

  get metaServiceGroupPrefix(): string {
    return `${this.root}/meta_service_groups/`;
  }

  get affinityGroupPrefix(): string {
    return `${this.root}/affinity_groups/`;
  }

  get regionLabelPrefix(): string {
    return `${this.root}/region_label/`;
  }

  /** The learned state of schedulers, as JSON by scheduler name. */
  get schedulerMemoryPrefix(): string {
    return `${this.root}/scheduler_memory/`;
  }

  get hotHistoryPrefix(): string {
    return `${this.root}/hot_region/`;
  }

  /** The key of the hot region sample taken at a Unix time. */
  hotHistory(wallMs: number): string {
    return `${this.hotHistoryPrefix}${pad(Math.max(0, Math.floor(wallMs)), 16)}`;
  }

  get minResolvedTs(): string {
    return `${this.root}/raft/min_resolved_ts`;
  }

  get externalTimestamp(): string {
    return `${this.root}/raft/external_timestamp`;
  }

  get allocId(): string {
    return `${this.root}/alloc_id`;
  }

  /** The wall-clock time in milliseconds at which the wall clock catches up with the timestamps, or 0. */
  get timestampCatchUp(): string {
    return `${this.root}/timestamp_catch_up`;
  }

  get timestamp(): string {
    return `${this.root}/timestamp`;
  }

  /** Present while a cluster is being restored from volume snapshots. */
  get snapshotRecovering(): string {
    return `${this.root}/cluster/markers/snapshot-recovering`;
  }

  get config(): string {
    return `${this.root}/config`;
  }

  /** Present during a point-in-time restore from a log backup. */
  get pitrRestoreMode(): string {
    return `${this.root}/cluster/markers/pitr-restore-mode`;
  }

  /** The current maintenance task, as JSON. */
  get maintenance(): string {
    return `${this.root}/maintenance_task`;
  }

  get callLimits(): string {
    return `${this.root}/call_limits`;
  }

  get labelProperties(): string {
    return `${this.root}/label_property`;
  }

  replicationMode(mode: string): string {
    return `${this.root}/replication_mode/${mode}`;
  }

  /** The temporary settings with their expiry times, as JSON. */
  get temporaryConfig(): string {
    return `${this.root}/config_ttl`;
  }

  /** The root of the GC state of the whole cluster (`undefined`), or of a keyspace with its own GC. */
  gcRoot(keyspaceId?: number): string {
    return keyspaceId === undefined ? `${this.root}/gc` : `${this.root}/keyspaces/gc/${pad(keyspaceId, 8)}`;
  }

  /** The prefix under which TiKV PD stores the GC safe points of keyspaces with their own GC. */
  get keyspaceGcSafePointPrefix(): string {
    return `${this.root}/keyspaces/gc_safe_point/`;
  }

  keyspaceGcSafePoint(keyspaceId: number): string {
    return `${this.keyspaceGcSafePointPrefix}${pad(keyspaceId, 8)}`;
  }

  get globalBarrierPrefix(): string {
    return `${this.root}/gc/global_barrier/`;
  }

  get keyspaceMetaPrefix(): string {
    return `${this.root}/keyspaces/meta/`;
  }

  keyspaceMeta(id: number): string {
    return `${this.keyspaceMetaPrefix}${pad(id, 8)}`;
  }

  /** The lowest ID for a new keyspace. It exists only after a recovery that may have lost keyspaces. */
  get keyspaceIdFloor(): string {
    return `${this.root}/keyspaces/id_floor`;
  }

  keyspaceId(name: string): string {
    return `${this.root}/keyspaces/id/${name}`;
  }
}

function pad(id: number, width: number): string {
  return id.toString().padStart(width, '0');
}
