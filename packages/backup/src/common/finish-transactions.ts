/**
 * Resolves the locks in a key range before a bulk operation changes it. A client that has crashed leaves the locks of
 * committed transactions, whose values are not in the write CF yet. Without this step, a flashback would discard those
 * values, and they would arrive after the newer versions of an import or a restore.
 */
import type { KeyRange } from '@tessera/base';
import { RequestRejectedError } from '@tessera/client';
import { type ResolveOptions, resolveLocksIn } from '@tessera/client/extension';
import { TS_MAX } from '@tessera/codec';
import { BackupError } from './backup-error.ts';
import { type BulkCluster, Retry } from './bulk-cluster.ts';

const WHAT = 'failed to resolve the locks in the range';

export interface FinishOptions extends ResolveOptions {
  /**
   * Called while a transaction is still running. If it returns true, the call waits, and fails at the wait limit of the
   * cluster. Default: such locks remain.
   */
  readonly shouldWait?: () => boolean;
}

/** The range has transactional keys as they are stored. Transactions that begin after the call are ignored. */
export async function finishTransactions(cluster: BulkCluster, range: KeyRange, options: FinishOptions): Promise<void> {
  const upTo = await cluster.client.pd.getTimestamp();
  const attempt = async (): Promise<void> => {
    const oldestAlive = await resolveLocksIn(cluster.client, range, upTo, options).catch((error: unknown) => {
      if (error instanceof RequestRejectedError)
        throw new BackupError('Backup:Refused', `${WHAT}: ${error.message}`, error);
      throw new Retry(error);
    });
    if (oldestAlive !== TS_MAX && options.shouldWait?.() === true)
      throw new Retry(`the transaction that began at ${oldestAlive} still holds a lock. Let it finish, and try again`);
  };
  await cluster.retrying(WHAT, attempt, options.signal);
}
