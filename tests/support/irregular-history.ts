/** Requests that make a cluster's history irregular, as TiDB and its tools send them. */
import assert from 'node:assert/strict';
import { type LoadOptions, PairLoader } from '@tessera/backup';
import { utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { GrpcClient } from '@tessera/grpc';
import { HistoryRecords } from '@tessera/history';
import { Tikv } from '@tessera/proto/tikvpb';

/** Ingests pairs with a commit timestamp of the past, as IMPORT INTO and ADD INDEX do. */
export async function importAt(
  client: Client,
  commitTs: bigint,
  pairs: Iterable<readonly [string, string]>,
  options?: LoadOptions,
): Promise<void> {
  const loader = new PairLoader(client, options);
  const loading = loader.loadAt(
    [...pairs].map(([key, value]) => ({ key: utf8(key), value: utf8(value) })),
    commitTs,
  );
  await loading.finally(() => loader.close());
}

/** Sends UnsafeDestroyRange to every store, as TiDB's GC does for a dropped table. */
export async function destroyRange({ pd, context }: Client, start: Uint8Array, end: Uint8Array): Promise<void> {
  const [startKey, endKey] = [context.withPrefix(start, false), context.withPrefix(end, false)];
  for (const { address } of await pd.getAllStores({ excludeTombstoneStores: true })) {
    const store = new GrpcClient({ ...context.env, host: '127.0.0.1', port: Number(address.split(':')[1]) });
    const { error } = await store.unary(Tikv.UnsafeDestroyRange, { startKey, endKey }).finally(() => store.close());
    assert.equal(error, '');
  }
}

/** Makes all servers and commands of this process lose the new history records and the restarts, until it is disposed. */
export function withoutHistoryRecords({ pd }: Client): Disposable {
  const records = Object.getPrototypeOf(new HistoryRecords(pd).deletions);
  const { put } = records;
  const { restartsSince } = HistoryRecords.prototype;
  records.put = async () => {};
  HistoryRecords.prototype.restartsSince = async () => [];
  return {
    [Symbol.dispose]() {
      Object.assign(records, { put });
      Object.assign(HistoryRecords.prototype, { restartsSince });
    },
  };
}
