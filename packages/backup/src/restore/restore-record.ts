/**
 * What has been restored into a cluster. The record is kept in the target's PD, one for each keyspace and kind of keys,
 * so that a later command can check that its incremental backup continues exactly this chain. It is also the
 * restore's entry in the history journal (`restores.ts` in pd-client).
 */
import { fromUtf8, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { restoreKey } from '@tessera/pd-client/history';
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
  /** Reads before this timestamp would omit keys. Without it, that is `newestTs`. */
  readonly historyTs?: bigint | undefined;
  /** The mark of the newest backup that has been restored. */
  readonly markTs?: bigint | undefined;
  readonly startId?: number | undefined;
  /** False while the command runs, and after it was interrupted. */
  readonly isFinished: boolean;
  /** Whether the data set was restored as a part of a whole cluster. */
  readonly isWhole?: boolean | undefined;
  /** Whether the target may have had keys of its own, which no later restore may delete. */
  readonly isMerged?: boolean | undefined;
  /** Set while the chain has had no keys in the data set, so that the target did not have to be empty. */
  readonly isUnchecked?: boolean | undefined;
  /** Set until the keys of an earlier restore, which this one replaces, have been deleted. */
  readonly mustClear?: boolean | undefined;
  /** The checksum of the raw keys after the restore of a whole cluster. */
  readonly rawChecksum?: string | undefined;
  /** Maps the table IDs of the source to those of the target, if the tables were added to an existing catalog. */
  readonly tableIds?: Readonly<Record<number, number>> | undefined;
  /** The target's own timestamp when this record was written. */
  readonly writtenTs: bigint;
}

const BIGINT_FIELDS: ReadonlySet<string> = new Set([
  'clusterId',
  'baseTs',
  'completeTs',
  'newestTs',
  'historyTs',
  'markTs',
  'writtenTs',
]);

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
    const revive = (name: string, value: unknown): unknown => (BIGINT_FIELDS.has(name) ? BigInt(`${value}`) : value);
    return found && (JSON.parse(fromUtf8(found.value), revive) as RestoreRecord);
  }

  async write(record: Omit<RestoreRecord, 'writtenTs'>): Promise<void> {
    const { pd } = this.#client;
    const stamped = { ...record, writtenTs: await pd.getTimestamp() };
    const json = JSON.stringify(stamped, (_, value: unknown) => (typeof value === 'bigint' ? `${value}` : value));
    await pd.call(MetaStorage.Put, { key: this.#key, value: utf8(json) });
  }
}
