/** What a copy covers: the data sets of the source, for which it creates the keyspaces in the target. */

import { compareBytes, SerialQueue } from '@tessera/base';
import type { Client } from '@tessera/client';
import { detectStorageApi } from '@tessera/client/api-version';
import type { RawApi } from '@tessera/codec';
import type { KeyspaceInfo } from '@tessera/pd-client';
import { BackupError } from '../common/backup-error.ts';
import type { BulkCluster } from '../common/bulk-cluster.ts';
import {
  type DataSet,
  dataSetsOf,
  describeDataSet,
  hasKeys,
  type Inventory,
  readClusterMetadata,
  readInventory,
  scanEndOf,
} from '../common/inventory.ts';
import { createKeyspace, restoreMetadata } from '../restore/restore-metadata.ts';

export class CopyScope {
  readonly api: RawApi;
  readonly #source: BulkCluster;
  readonly #target: Client;
  readonly #writer: string;
  readonly #hasTransactions: boolean;
  #inventory: Inventory;
  readonly #keyspaceCopies = new SerialQueue();

  private constructor(
    source: BulkCluster,
    target: Client,
    writer: string,
    inventory: Inventory,
    api: RawApi,
    hasTransactions: boolean,
  ) {
    this.#source = source;
    this.#target = target;
    this.#writer = writer;
    this.#inventory = inventory;
    this.api = api;
    this.#hasTransactions = hasTransactions;
  }

  /** Rejects if the target cannot hold the data of the source. It changes nothing. */
  static async open(source: BulkCluster, target: BulkCluster, writer: string): Promise<CopyScope> {
    const [inventory, other] = [await readInventory(source.client), await readInventory(target.client)];
    const [api, targetApi] = [await detectStorageApi(source.client), await detectStorageApi(target.client)];
    if (api !== targetApi) {
      const text = `the source uses ${API_NAMES[api]}, but the target uses ${API_NAMES[targetApi]}`;
      throw new BackupError('Backup:Refused', `${text}: start a target with the same storage settings`);
    }
    missingKeyspaces(inventory, other);
    return new CopyScope(source, target.client, writer, inventory, api, await canHoldTransactions(source));
  }

  /** The transactional data sets in key order. Each can be scanned up to its end. */
  get transactional(): DataSet[] {
    const sets = this.#hasTransactions ? dataSetsOf(this.#inventory).filter(({ isRaw }) => !isRaw) : [];
    return sets.map((set) => ({ ...set, endKey: scanEndOf(set) })).sort((a, b) => compareBytes(a.startKey, b.startKey));
  }

  get raw(): DataSet[] {
    return dataSetsOf(this.#inventory).filter(({ isRaw }) => isRaw);
  }

  /** Lists the keyspaces of the source again, and creates those that the target lacks. */
  copyKeyspaces(): Promise<void> {
    // Concurrent calls would create the same keyspace twice.
    return this.#keyspaceCopies.run(() => this.#copyKeyspaces());
  }

  async #copyKeyspaces(): Promise<void> {
    if (this.api !== 'V2') return;
    const inventory = await readInventory(this.#source.client);
    for (const keyspace of missingKeyspaces(inventory, await readInventory(this.#target))) {
      if ((await createKeyspace(this.#target, keyspace, true, this.#writer)) !== keyspace.id)
        throw keyspaceConflict(keyspace);
    }
    this.#inventory = inventory;
  }

  /** Copies the keyspaces, and what else the source's PD holds for applications. Returns warnings. */
  async copyMetadata(): Promise<string[]> {
    await this.copyKeyspaces();
    return await restoreMetadata(this.#target, await readClusterMetadata(this.#source.client), true);
  }

  /** Rejects if the source has data whose changes cannot be followed. */
  async checkFollowable(signal: AbortSignal): Promise<void> {
    if (this.api === 'V2') return;
    const [raw] = this.raw as [DataSet];
    if (this.#hasTransactions && !(await hasKeys(this.#source.client, raw, signal))) return;
    throw new BackupError(
      'Backup:Refused',
      'the source holds raw keys of API V1, which have no versions and therefore no change feed that can be resumed. ' +
        'Stop their writers, and run "tessera copy" without --follow',
    );
  }

  /** Rejects if the target has a keyspace whose name or ID the source could give to another one later. */
  async checkNoOwnKeyspaces(): Promise<void> {
    const [own] = missingKeyspaces(await readInventory(this.#target), this.#inventory);
    if (own === undefined) return;
    const text = `the target has the keyspace "${own.name}", which would conflict with the next keyspace of the source`;
    throw new BackupError('Backup:Refused', `${text}. Copy into a cluster without keyspaces of its own`);
  }

  /** Rejects if the target has any key. */
  async checkTargetEmpty(signal: AbortSignal): Promise<void> {
    for (const set of dataSetsOf(await readInventory(this.#target))) {
      if (!(await hasKeys(this.#target, set, signal))) continue;
      const text = `the target is not empty: it has ${describeDataSet(set)}`;
      throw new BackupError('Backup:Refused', `${text}. Copy into a new directory or an empty cluster`);
    }
  }
}

const API_NAMES: Readonly<Record<RawApi, string>> = {
  V1: 'API V1',
  V1ttl: 'API V1 with storage.enable-ttl',
  V2: 'API V2',
};

/** API V1 with TTLs rejects transactional commands, and so do regions whose boundaries are raw keys. */
export async function canHoldTransactions(cluster: BulkCluster): Promise<boolean> {
  const api = await detectStorageApi(cluster.client);
  return api === 'V2' || (api === 'V1' && !(await cluster.isRawOnly()));
}

/** Keyspaces keep their IDs, because grants and placement rules refer to key prefixes. */
function missingKeyspaces(source: Inventory, target: Inventory): KeyspaceInfo[] {
  return source.keyspaces.filter((keyspace) => {
    const related = target.keyspaces.filter(({ id, name }) => id === keyspace.id || name === keyspace.name);
    if (related.some(({ id, name }) => id !== keyspace.id || name !== keyspace.name)) throw keyspaceConflict(keyspace);
    return related.length === 0;
  });
}

function keyspaceConflict({ id, name }: KeyspaceInfo): BackupError {
  const text = `keyspace "${name}" cannot keep its ID ${id}, because the target uses the name or the ID differently`;
  return new BackupError('Backup:Refused', `${text}. Copy into a cluster without keyspaces of its own`);
}
