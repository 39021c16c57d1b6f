/** Checks that a transaction that was rolled back before its first request arrived cannot be revived. */
import { utf8 } from '@tessera/base';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import type { TxnClient } from './txn-client.ts';

/**
 * Returns a violation, or undefined if the lock or prewrite was rejected. A second transaction is rolled back on the
 * same key in between, because rollback records may be collapsed.
 */
export async function raiseZombie(client: TxnClient, text: string, pessimistic: boolean): Promise<string | undefined> {
  const { calls, lockTtlMs } = client;
  const key = utf8(text);
  const shared = { mutations: [{ op: kvrpcpb.Op.Lock, key }], primaryLock: key, lockTtl: lockTtlMs, txnSize: 1 };
  const startTs = await calls.timestamp();
  const currentTs = await calls.timestamp();
  const ends = { primaryKey: key, lockTs: startTs, currentTs, callerStartTs: currentTs, rollbackIfNotExist: true };
  // The key is the primary of the transaction, or a secondary of an async commit.
  if (calls.chance(0.5)) await calls.call(Tikv.KvCheckTxnStatus, key, ends);
  else await calls.call(Tikv.KvCheckSecondaryLocks, key, { keys: [key], startVersion: startTs });
  const startVersion = await calls.timestamp();
  await calls.call(Tikv.KvPrewrite, key, { ...shared, startVersion });
  await calls.call(Tikv.KvBatchRollback, key, { startVersion, keys: [key] });
  const flaw = `transaction ${startTs} was rolled back at ${text}, and came back after that`;
  if (pessimistic) {
    const forUpdateTs = await calls.timestamp();
    const locks = {
      mutations: [{ op: kvrpcpb.Op.PessimisticLock, key }],
      primaryLock: key,
      lockTtl: lockTtlMs,
      forUpdateTs,
    };
    const { errors } = await calls.call(Tikv.KvPessimisticLock, key, {
      ...locks,
      startVersion: startTs,
      waitTimeout: -1,
    });
    return errors.length > 0 ? undefined : flaw;
  }
  const { errors } = await calls.call(Tikv.KvPrewrite, key, { ...shared, startVersion: startTs });
  return errors.length > 0 ? undefined : flaw;
}
