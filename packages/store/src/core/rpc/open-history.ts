/** Assembles a store's access to the history journal, and the components that write to it. */

import { maxKeyBytes } from '../../config/engine-options.ts';
import { apiOf } from '../../config/storage-api.ts';
import { IngestionRecorder } from '../history/ingestion-recorder.ts';
import { RangeDeleter } from '../history/range-deleter.ts';
import { StoreJournal } from '../history/store-journal.ts';
import type { Replication } from '../raft/replication.ts';
import type { StoreContext } from '../store-context.ts';
import type { OpenedStorages } from './storages.ts';

export function openHistory(
  { env, log: parent, pd, online, clusterState }: StoreContext,
  { kv, engine }: Replication,
  { txn, storage, timestamp }: OpenedStorages,
): { readonly journal: StoreJournal; readonly ranges: RangeDeleter; readonly ingestions: IngestionRecorder } {
  const log = parent.child({ name: 'history' });
  const isV2 = apiOf(online.current) === 'V2';
  const journal = new StoreJournal({ log, pd, clusterState, missingHistory: txn.missingHistory, hasKeyspaces: isV2 });
  const ranges = new RangeDeleter({
    log,
    tasks: env.tasks,
    journal,
    kv,
    engine,
    txn,
    storage,
    timestamp,
    hasRawVersions: isV2,
    maxKeySizeBytes: () => maxKeyBytes(online.current),
  });
  const { missingHistory } = txn;
  return {
    journal,
    ranges,
    ingestions: new IngestionRecorder({ pd, journal, missingHistory, hasKeyspaces: isV2, timestamp }),
  };
}
