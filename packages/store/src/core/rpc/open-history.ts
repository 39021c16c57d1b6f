/** Assembles a store's access to the history records, and the components that write them. */

import { maxKeyBytes } from '../../config/engine-options.ts';
import { apiOf } from '../../config/storage-api.ts';
import { IngestionRecorder } from '../history/ingestion-recorder.ts';
import { RangeDeleter } from '../history/range-deleter.ts';
import { StoreHistory } from '../history/store-history.ts';
import type { Replication } from '../raft/replication.ts';
import type { StoreContext } from '../store-context.ts';
import type { OpenedStorages } from './storages.ts';

export function openHistory(
  { env, log: parent, pd, online, clusterState }: StoreContext,
  { kv, engine }: Replication,
  { txn, storage, timestamp }: OpenedStorages,
): { readonly history: StoreHistory; readonly ranges: RangeDeleter; readonly ingestions: IngestionRecorder } {
  const log = parent.child({ name: 'history' });
  const isV2 = apiOf(online.current) === 'V2';
  const history = new StoreHistory({ log, pd, clusterState, missingHistory: txn.missingHistory, hasKeyspaces: isV2 });
  const ranges = new RangeDeleter({
    log,
    tasks: env.tasks,
    history,
    kv,
    engine,
    txn,
    storage,
    timestamp,
    hasRawVersions: isV2,
    maxKeySizeBytes: () => maxKeyBytes(online.current),
  });
  return {
    history,
    ranges,
    ingestions: new IngestionRecorder({ pd, history, txn, hasKeyspaces: isV2, timestamp }),
  };
}
