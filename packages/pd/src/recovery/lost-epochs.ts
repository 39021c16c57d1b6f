/**
 * A recovery that loses writes can also lose a split, a merge or an election that PD knows of. PD would then reject every
 * heartbeat of the surviving region as stale, and route its keys to a region that no longer exists. After such a recovery,
 * a heartbeat therefore replaces newer regions that no leader has reported since.
 */
import { fromUtf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import type { RecoveryCause } from '@tessera/history';
import type { Regions } from '../cluster/regions.ts';
import type { PdStorage } from '../state/pd-storage.ts';

const CAUSES: readonly string[] = ['unsafe-recovery', 'older-copy', 'corrupt-log'] satisfies RecoveryCause[];

/** Stores record their own recoveries, so the history records are consulted when a heartbeat is stale. */
export function allowForLostEpochs(regions: Regions, storage: PdStorage): void {
  const lastRecovery = (): string | undefined =>
    storage.list(PD_KEYS.restarts).findLast(({ value }) => CAUSES.includes(fromUtf8(value)))?.key;
  // A new leader counts every region as not reported.
  let recovery = lastRecovery();
  let startId = storage.get(PD_KEYS.historyId);
  regions.mayHaveLostEpochs = () => {
    if (storage.get(PD_KEYS.historyId) !== startId) {
      startId = storage.get(PD_KEYS.historyId);
      const before = recovery;
      recovery = lastRecovery() ?? before;
      if (recovery !== before) regions.tree.forgetReports();
    }
    return recovery !== undefined;
  };
}
