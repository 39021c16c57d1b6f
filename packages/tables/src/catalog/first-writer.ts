/**
 * Lets the schema of a new table change without waiting for leases. A table is created with a marker, and a client
 * commits rows only after it has deleted the marker and then read the definition again. A schema change writes the
 * definition and then reads the marker. If that is still there, every other client will see the new definition.
 *
 * A client that runs migrations puts the token of its run into the marker instead, so that the steps after one that
 * seeds the table need not wait either. The run deletes these markers when it ends.
 */
import { fromUtf8 } from '@tessera/base';
import type { CallOptions, Snapshot, Transaction } from '@tessera/client-core';
import { NO_WRITER, rangeOfPrefix, rowPrefix, writerKey } from '../definition/table-keys.ts';
import type { TableClient } from './table-client.ts';

/** Returns {@link NO_WRITER}, the token of a run, or undefined if any client may write. */
export async function readWriter(
  snapshot: Snapshot,
  tableId: number,
  options?: CallOptions,
): Promise<string | undefined> {
  const marker = await snapshot.get(writerKey(tableId), options);
  return marker && fromUtf8(marker);
}

/** Bulk loads and releases before `SINCE.writerMarkers` write rows without deleting the marker. */
export async function hasRows(snapshot: Pick<Snapshot | Transaction, 'scan'>, tableId: number): Promise<boolean> {
  for await (const _ of snapshot.scan({ ...rangeOfPrefix(rowPrefix(tableId)), limit: 1, keyOnly: true })) return true;
  return false;
}

/** Announces that this client will write to the table. `token` is that of its run of migrations, if it has one. */
export function registerWriter(client: TableClient, tableId: number, token: string | undefined): Promise<void> {
  const key = writerKey(tableId);
  return client.transaction(async (txn) => {
    const marker = await txn.get(key);
    if (marker === undefined || fromUtf8(marker) === token) return;
    const isFirst = token !== undefined && fromUtf8(marker) === NO_WRITER;
    if (isFirst && !(await hasRows(await client.snapshot(), tableId))) await txn.put(key, token);
    else await txn.delete(key);
  });
}
