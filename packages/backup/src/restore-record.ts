/**
 * What has been restored into a cluster. The record is kept in the target's PD, one for each keyspace and kind of keys,
 * so that a later command can check that its incremental backup continues exactly this chain.
 *
 *   /tessera/restore/txn[-PREFIX]    JSON, with timestamps as decimal strings
 *   /tessera/restore/raw[-PREFIX]
 */
import { fromUtf8, toHex, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { PdError } from '@tessera/pd-client';
import { MetaStorage } from '@tessera/proto/meta_storagepb';

export interface RestoreRecord {
  /** The source cluster, and the restored key ranges as the source had them. */
  readonly clusterId: bigint;
  readonly ranges: string;
  /** The timestamp of the full backup that the chain started with. */
  readonly baseTs: bigint;
  /** The target has everything that the source had at this timestamp. It is 0 until the full backup is complete. */
  readonly completeTs: bigint;
  /** The target has nothing newer than this timestamp from the source. */
  readonly newestTs: bigint;
  /** False while the command runs, and after it was interrupted. */
  readonly isFinished: boolean;
  /** The target's own timestamp when this record was written. */
  readonly writtenTs: bigint;
}

const BIGINT_FIELDS: ReadonlySet<string> = new Set(['clusterId', 'baseTs', 'completeTs', 'newestTs', 'writtenTs']);

export class RestoreRecords {
  readonly #client: Client;
  readonly #key: Uint8Array;
  /** False once PD has turned out to have no meta storage, as in TiKV before 7.0. */
  isSupported = true;

  constructor(client: Client, isRaw: boolean) {
    const prefix = toHex(client.world.prefix(isRaw));
    this.#client = client;
    this.#key = utf8(`/tessera/restore/${isRaw ? 'raw' : 'txn'}${prefix === '' ? '' : `-${prefix}`}`);
  }

  async read(): Promise<RestoreRecord | undefined> {
    try {
      const [found] = (await this.#client.pd.call(MetaStorage.Get, { key: this.#key })).kvs;
      const revive = (name: string, value: unknown): unknown => (BIGINT_FIELDS.has(name) ? BigInt(`${value}`) : value);
      return found && (JSON.parse(fromUtf8(found.value), revive) as RestoreRecord);
    } catch (error) {
      if (!(error instanceof PdError) || error.kind !== 'unimplemented') throw error;
      this.isSupported = false;
      return undefined;
    }
  }

  async write(record: Omit<RestoreRecord, 'writtenTs'>): Promise<void> {
    if (!this.isSupported) return;
    const { pd } = this.#client;
    const stamped = { ...record, writtenTs: await pd.getTimestamp() };
    const json = JSON.stringify(stamped, (_, value: unknown) => (typeof value === 'bigint' ? `${value}` : value));
    await pd.call(MetaStorage.Put, { key: this.#key, value: utf8(json) });
  }
}
