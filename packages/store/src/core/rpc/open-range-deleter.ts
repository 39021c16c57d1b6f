/** Assembles the range deleter of a store. */

import { maxKeyBytes } from '../../config/engine-options.ts';
import { apiOf } from '../../config/storage-api.ts';
import type { Replication } from '../raft/replication.ts';
import { RangeDeleter } from '../range-deletion/range-deleter.ts';
import type { StoreContext } from '../store-context.ts';
import type { OpenedStorages } from './storages.ts';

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
