/** Where PD keeps its own state in the key-value store: the keys of TiKV's PD (its `pkg/utils/keypath`), as latin1 strings. */

export const CLUSTER_ID_KEY = '/pd/cluster_id';
export const GLOBAL_CONFIG_PATH = '/global/config/';

export const MAX_KEYSPACE_ID = 0xff_ffff;

/** Keys outside of PD's own that TiDB and its clients write and read; a keyspace has its own ones. Values are decimal text. */
export function tidbKeys(keyspaceId: number | undefined): {
  /** The txn safe point: reads below it fail in the client. */
  readonly savedSafePoint: string;
  /** Below it each TiDB server keeps the start of its oldest transaction. */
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

  /** metapb.Cluster; its presence means bootstrapped. */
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

  /** JSON of the limits that differ from the default, by store id. */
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

  /** What schedulers have learned, as JSON by name. */
  get schedulerMemoryPrefix(): string {
    return `${this.root}/scheduler_memory/`;
  }

  get hotHistoryPrefix(): string {
    return `${this.root}/hot_region/`;
  }

  /** By Unix time. */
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

  /** Present while a cluster is being restored to a moment from its log backup. */
  get pitrRestoreMode(): string {
    return `${this.root}/cluster/markers/pitr-restore-mode`;
  }

  /** JSON of the task of maintenance that runs. */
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

  /** JSON of the settings that hold for a while, with the times of their ends. */
  get temporaryConfig(): string {
    return `${this.root}/config_ttl`;
  }

  /** GC state of the whole cluster (`undefined`: the unified one) or of a keyspace with its own. */
  gcRoot(keyspaceId?: number): string {
    return keyspaceId === undefined ? `${this.root}/gc` : `${this.root}/keyspaces/gc/${pad(keyspaceId, 8)}`;
  }

  /** Where TiKV PD has the gc safe points of keyspaces with their own GC. */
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

  keyspaceId(name: string): string {
    return `${this.root}/keyspaces/id/${name}`;
  }
}

function pad(id: number, width: number): string {
  return id.toString().padStart(width, '0');
}
