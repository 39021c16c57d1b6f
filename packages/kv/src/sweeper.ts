/**
 * Deletes expired entries and locks, so that garbage collection can reclaim their space. Reads do not depend on it.
 *
 * Every open database sweeps, without coordination. A batch is an ordinary transaction that deletes only the records
 * that have expired in its snapshot, so it conflicts with a concurrent write instead of deleting the new value.
 */

import { compareBytes, latin1, successor } from '@tessera/base';
import type { SharedServices } from '@tessera/client/extension';

import { isLive } from '@tessera/kv-format';
import type { Attempt, AutoScope } from './scope.ts';

/** Small enough that a conflict with the application repeats little work. */
const BATCH = 256; // DRAWN: 1, 3
/** A transaction also commits after it has read this much, so that a short-lived process makes progress. */
const BATCH_BYTES = 8 * 1024 * 1024; // DRAWN: 2000

type Sizer = ReturnType<SharedServices['newBatchSizer']>;

/** The numbers of index keys that a transaction has visited, and of records that it has deleted. */
interface Removal {
  readonly visited: number;
  readonly records: number;
}

/** Returns the number of records that it deleted. */
export async function sweep(scope: AutoScope): Promise<number> {
  const { layout, services } = scope.context;
  const limit = services.batchSize(BATCH);
  const { source, nowMs } = await scope.reader();
  let { start, end } = layout.expiredRange(nowMs);
  const sizer = services.newBatchSizer();
  let removed = 0;
  while (compareBytes(start, end) < 0) {
    const indexKeys: Uint8Array[] = [];
    for await (const { key } of source.scan({ start, end, limit, keyOnly: true })) indexKeys.push(key);
    if (indexKeys.length === 0) break;
    const { visited, records } = await scope.write({ operation: 'removeExpired' }, (attempt) =>
      removeBatch(attempt, indexKeys, sizer),
    );
    removed += records;
    if (visited === indexKeys.length && visited < limit) break;
    start = successor(indexKeys[visited - 1] as Uint8Array);
  }
  return removed;
}

/** Returns the time until the first record expires. */
export async function untilExpiryMs(scope: AutoScope): Promise<number> {
  const { layout } = scope.context;
  const { source, nowMs } = await scope.reader();
  for await (const { key } of source.scan({ ...layout.expiredRange(Number.MAX_VALUE), limit: 1, keyOnly: true }))
    return layout.expiryTime(key) - nowMs;
  return Infinity;
}

/** A plain `set` leaves the index key of the entry that it replaces, so only the record shows whether it has expired. */
async function removeBatch(
  { source, nowMs, context }: Attempt,
  indexKeys: readonly Uint8Array[],
  sizer: Sizer,
): Promise<Removal> {
  // Several index keys can refer to one record.
  const removed = new Set<string>();
  let [visited, readBytes] = [0, 0];
  for (const batch of sizer.split(indexKeys)) {
    const keys = batch.map((key) => context.layout.expiringKey(key));
    const records = await source.batchGet(keys);
    for (const [i, key] of keys.entries()) {
      await source.delete(batch[i] as Uint8Array);
      if (records[i] === undefined || isLive(records[i], nowMs)) continue;
      await source.delete(key);
      removed.add(latin1(key));
    }
    visited += batch.length;
    readBytes += sizer.record(records);
    if (readBytes >= BATCH_BYTES) break;
  }
  return { visited, records: removed.size };
}
