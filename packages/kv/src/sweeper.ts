/**
 * Deletes expired entries and locks, so that garbage collection can reclaim their space. Reads do not depend on it.
 *
 * Every open database sweeps, without coordination. A batch is an ordinary transaction that deletes only the records
 * that have expired in its snapshot, so it conflicts with a concurrent write instead of deleting the new value.
 */

import { compareBytes, latin1, successor } from '@tessera/base';

import { isLive } from '@tessera/kv-format';
import type { Attempt, AutoScope } from './scope.ts';

/** Small enough that a conflict with the application repeats little work. */
const BATCH = 256;

/** Returns the number of records that it deleted. */
export async function sweep(scope: AutoScope): Promise<number> {
  const { layout, services } = scope.context;
  const limit = services.batchSize(BATCH);
  const { source, nowMs } = await scope.reader();
  let { start, end } = layout.expiredRange(nowMs);
  let removed = 0;
  while (compareBytes(start, end) < 0) {
    const indexKeys: Uint8Array[] = [];
    for await (const { key } of source.scan({ start, end, limit, keyOnly: true })) indexKeys.push(key);
    const last = indexKeys.at(-1);
    if (last === undefined) break;
    removed += await scope.write({ operation: 'removeExpired' }, (attempt) => removeBatch(attempt, indexKeys));
    if (indexKeys.length < limit) break;
    start = successor(last);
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

async function removeBatch({ source, nowMs, context }: Attempt, indexKeys: readonly Uint8Array[]): Promise<number> {
  const keys = indexKeys.map((key) => context.layout.expiringKey(key));
  const records = await source.batchGet(keys);
  // Several index keys can refer to one record.
  const removed = new Set<string>();
  for (const [i, key] of keys.entries()) {
    await source.delete(indexKeys[i] as Uint8Array);
    if (records[i] === undefined || isLive(records[i], nowMs)) continue;
    await source.delete(key);
    removed.add(latin1(key));
  }
  return removed.size;
}
