/**
 * What has been restored into a cluster. The record is kept in the target's PD, one for each keyspace and kind of keys,
 * so that a later command can check that its incremental backup continues exactly this chain. It is also the
 * restore's history record (`restores.ts` in history).
 */
import { utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { decodeRestoreRecord, encodeRestoreRecord, type RestoreRecord, restoreKey } from '@tessera/history';
import { MetaStorage } from '@tessera/proto/meta_storagepb';

export type { RestoreRecord };

export class RestoreRecords {
  readonly #client: Client;
  readonly #key: Uint8Array;

  /** `keyPrefix` is the prefix of the data set in the target. */
  constructor(client: Client, isRaw: boolean, keyPrefix: Uint8Array) {
    this.#client = client;
    this.#key = utf8(restoreKey(isRaw, keyPrefix));
  }

  async read(): Promise<RestoreRecord | undefined> {
    const [found] = (await this.#client.pd.call(MetaStorage.Get, { key: this.#key })).kvs;
    return found && decodeRestoreRecord(found.value);
  }

  async write(record: Omit<RestoreRecord, 'writtenTs'>): Promise<void> {
    const { pd } = this.#client;
    const value = encodeRestoreRecord({ ...record, writtenTs: await pd.getTimestamp() });
    await pd.call(MetaStorage.Put, { key: this.#key, value });
  }
}
