/** Assembles the range deleter of a store. */

import { maxKeyBytes } from '../config/engine-options.ts';
import { apiOf } from '../config/storage-api.ts';
import type { Replication } from '../raft/replication.ts';
import type { OpenedStorages } from '../service/storages.ts';
import type { StoreContext } from '../store-context.ts';
import { RangeDeleter } from './range-deleter.ts';

export function openRangeDeleter(
  { log, pd, online }: StoreContext,
  { kv }: Replication,
  { txn, storage, timestamp }: OpenedStorages,
): RangeDeleter {
  return new RangeDeleter({
    log: log.child({ name: 'range-deletion' }),
    pd,
    kv,
    txn,
    storage,
    timestamp,
    hasRawVersions: apiOf(online.current) === 'V2',
    maxKeySizeBytes: () => maxKeyBytes(online.current),
  });
}
