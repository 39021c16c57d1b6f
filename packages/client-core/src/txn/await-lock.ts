/** Lets a commit that holds locks wait for another one in the store's queue, where a deadlock is detected at once. */
import { Op } from '@tessera/proto/kvrpcpb';
import { type Lock, Locked } from './key-errors.ts';
import { unlockKeys } from './lock-resolver.ts';
import type { Operation } from './operation.ts';
import type { TxnContext } from './txn-context.ts';
import { WriteConflictError } from './txn-errors.ts';

/** After this time the caller checks whether the holder is alive, and whether its own commit has failed elsewhere. */
const WAIT_MS = 100;

/** The transaction that waits. */
export interface LockOwner {
  /** The start timestamp in its locks. */
  readonly startTs: bigint;
  readonly primary: Uint8Array;
}

/** Returns the locks that the key still has after a short wait. Rejects with DeadlockError. */
export async function awaitLock(
  context: TxnContext,
  { key }: Lock,
  { startTs, primary }: LockOwner,
  { limits, leftMs }: Operation,
): Promise<readonly Lock[]> {
  const { router, commands, keys } = context;
  const request = {
    mutations: [{ op: Op.PessimisticLock, key }],
    primaryLock: primary,
    startVersion: startTs,
    forUpdateTs: startTs,
    waitTimeout: Math.max(1, Math.min(WAIT_MS, Math.floor(leftMs / 2))),
    waitOnly: true,
  };
  try {
    const output = await router.run(commands.awaitLock, request, { key: keys.regionKey(key) }, limits);
    if (output instanceof Locked) return output.locks;
    // A store without the extension has granted the lock.
    if (typeof output !== 'symbol' && !output.hasMore) await unlockKeys(context, [key], startTs, limits);
  } catch (error) {
    // This is how the store wakes a waiter.
    if (!(error instanceof WriteConflictError)) throw error;
  }
  return [];
}
