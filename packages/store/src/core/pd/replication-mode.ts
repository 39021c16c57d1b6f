/** Applies PD's replication mode. The store labels in PD determine which data center each store is in. */
import { describeError, type Logger } from '@tessera/base';
import type { PdClient } from '@tessera/pd-client';
import type { Store } from '@tessera/proto/metapb';
import {
  DRAutoSyncState,
  ReplicationMode as Mode,
  type ReplicationStatus,
  type StoreDRAutoSyncStatusInit,
} from '@tessera/proto/replication_modepb';
import type { RaftStoreApi, ReplicationMode } from '@tessera/raftstore';

export class ReplicationModes {
  readonly #store: Pick<RaftStoreApi, 'replicationMode'>;
  readonly #pd: Pick<PdClient, 'getAllStores'>;
  readonly #log: Logger;

  constructor(store: Pick<RaftStoreApi, 'replicationMode'>, pd: PdClient, log: Logger) {
    this.#store = store;
    this.#pd = pd;
    this.#log = log;
  }

  /** The status for the next store heartbeat. PD waits until all stores have applied the mode. */
  get status(): StoreDRAutoSyncStatusInit | undefined {
    const { mode } = this.#store.replicationMode;
    return mode && { state: mode.state, stateId: mode.stateId };
  }

  /** Whether writes are blocked until all stores have reported to PD, so that the next heartbeat is urgent. */
  get isAwaited(): boolean {
    return this.#store.replicationMode.mode?.state === DRAutoSyncState.ASYNC_WAIT;
  }

  /** Never rejects. If the store list cannot be fetched, the previous mode remains, and the next heartbeat retries. */
  async applyStatus(status: ReplicationStatus | undefined): Promise<void> {
    const order = status?.mode === Mode.DR_AUTO_SYNC ? status.drAutoSync : undefined;
    const { mode } = this.#store.replicationMode;
    if (order === undefined) {
      if (mode !== undefined && status !== undefined) this.#switchTo(undefined);
      return;
    }
    try {
      const groups = groupsOf(await this.#pd.getAllStores(), order.labelKey);
      const isKnown = mode?.stateId === order.stateId && mode.state === order.state && sameGroups(mode.groups, groups);
      if (!isKnown) {
        const { state, stateId, availableStores } = order;
        this.#switchTo({ state, stateId, groups, availableStores: new Set(availableStores) });
      }
    } catch (error) {
      this.#log.warn?.('failed to change the replication mode, will retry', { error: describeError(error) });
    }
  }

  #switchTo(mode: ReplicationMode | undefined): void {
    this.#log.info?.('replication mode', { mode: mode === undefined ? 'majority' : 'dr-auto-sync', ...this.status });
    this.#store.replicationMode.switchTo(mode);
  }
}

/** Groups stores by the value of the label. Stores without the label belong to no group. */
function groupsOf(stores: readonly Store[], labelKey: string): ReadonlyMap<number, number> {
  const values: string[] = [];
  const groups = new Map<number, number>();
  for (const { id, labels } of stores) {
    const value = labels.find(({ key }) => key === labelKey)?.value;
    if (value === undefined) continue;
    if (!values.includes(value)) values.push(value);
    groups.set(id, values.indexOf(value) + 1);
  }
  return groups;
}

function sameGroups(a: ReadonlyMap<number, number>, b: ReadonlyMap<number, number>): boolean {
  return a.size === b.size && [...a].every(([storeId, group]) => b.get(storeId) === group);
}
