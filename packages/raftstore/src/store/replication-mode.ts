/**
 * DR auto-sync: synchronous replication between two data centers, in the state that PD specifies.
 *
 *   sync, async_wait   A write commits when members in both data centers have it.
 *   async              The second data center is down. A majority suffices, and only the first receives messages.
 *   sync_recover       It has returned. A majority suffices until the region's members there have caught up.
 *
 * Followers are configured too, so that the next leader commits by the same rule. The behavior follows TiKV's
 * `replication_mode.rs`.
 */
import type { Region } from '@tessera/proto/metapb';
import {
  DRAutoSyncState,
  RegionReplicationState,
  type RegionReplicationStatusInit,
} from '@tessera/proto/replication_modepb';
import type { RaftstoreConfig } from '../common/config.ts';
import type { Observer } from '../common/ports.ts';
import type { Peer } from '../peer/peer.ts';

export interface ReplicationMode {
  readonly state: DRAutoSyncState;
  /** Increases with each state change by PD. */
  readonly stateId: number;
  /** The data center of each store, numbered from 1. */
  readonly groups: ReadonlyMap<number, number>;
  /** Messages are sent only to these stores. An empty set means all stores. */
  readonly availableStores: ReadonlySet<number>;
}

/** The parts of the store that this component uses. */
interface Store {
  readonly config: RaftstoreConfig;
  readonly peers: ReadonlyMap<number, Peer>;
  readonly observer: Observer;
  markDirty(peer: Peer): void;
  guard(work: () => void): void;
}

export class ReplicationModeState {
  /** Undefined in majority mode. */
  #mode: ReplicationMode | undefined;
  readonly #store: Store;
  /** Regions whose members in both data centers have caught up in the current state. */
  readonly #synced = new Set<number>();

  constructor(store: Store) {
    this.#store = store;
  }

  get mode(): ReplicationMode | undefined {
    return this.#mode;
  }

  /** Undefined selects majority mode, in which any majority can commit. */
  switchTo(mode: ReplicationMode | undefined): void {
    const { peers, observer } = this.#store;
    this.#store.guard(() => {
      if (mode?.stateId !== this.#mode?.stateId || mode?.state !== this.#mode?.state) this.#synced.clear();
      this.#mode = mode;
      for (const peer of peers.values()) {
        this.assignCommitGroups(peer);
        this.#store.markDirty(peer);
        if (peer.isLeader) observer.heartbeatDue?.(peer.region.id);
      }
    });
  }

  /** Configures the commit groups of a peer that is new or whose region has changed. */
  assignCommitGroups({ raft, region }: Peer): void {
    const mode = this.#mode;
    if (mode === undefined || mode.state === DRAutoSyncState.ASYNC) raft.setCommitGroups(NO_GROUPS, false);
    else {
      const isRecovering = mode.state === DRAutoSyncState.SYNC_RECOVER && !this.#synced.has(region.id);
      raft.setCommitGroups(groupsOf(region, mode), !isRecovering);
    }
  }

  mayTalkTo(storeId: number): boolean {
    const available = this.#mode?.availableStores;
    return available === undefined || available.size === 0 || available.has(storeId);
  }

  /** Returns the replication status that a local leader reports to PD. */
  statusOf(peer: Peer): RegionReplicationStatusInit | undefined {
    const mode = this.#mode;
    if (mode === undefined) return undefined;
    const { stateId } = mode;
    if (mode.state === DRAutoSyncState.ASYNC) return { state: RegionReplicationState.SIMPLE_MAJORITY, stateId };
    if (this.#synced.has(peer.region.id)) return { state: RegionReplicationState.INTEGRITY_OVER_LABEL, stateId };
    if (peer.appliedTerm !== peer.term) return { state: RegionReplicationState.UNKNOWN, stateId };
    const { groupLag } = peer.raft;
    // A small lag is normal, because some entries are always in flight.
    const isSynced = groupLag !== undefined && groupLag < this.#store.config.logGcThreshold;
    if (!isSynced) return { state: RegionReplicationState.SIMPLE_MAJORITY, stateId };
    this.#synced.add(peer.region.id);
    this.assignCommitGroups(peer);
    return { state: RegionReplicationState.INTEGRITY_OVER_LABEL, stateId };
  }

  /** Whether PD is waiting for the region to catch up, so that its heartbeat should be sent soon. */
  isCatchingUp(regionId: number): boolean {
    return this.#mode?.state === DRAutoSyncState.SYNC_RECOVER && !this.#synced.has(regionId);
  }

  /** After a leader change, the region must be checked again for whether its members have caught up. */
  newLeader(peer: Peer): void {
    this.#synced.delete(peer.region.id);
    this.assignCommitGroups(peer);
  }
}

const NO_GROUPS: ReadonlyMap<number, number> = new Map();

function groupsOf({ peers }: Region, { groups }: ReplicationMode): ReadonlyMap<number, number> {
  return new Map(peers.map(({ id, storeId }) => [id, groups.get(storeId) ?? 0]));
}
