/** The single steps of a transaction, for tests in which its client is slow or crashes. They reject as the client does. */

import { utf8 } from '@tessera/base';
import { type Bytes, type Client, TransactionAbortedError } from '@tessera/client';
import { PARTS } from '@tessera/client/testing/internals';
import { Op } from '@tessera/proto/kvrpcpb';

/** Locks a key without changing it. */
export const LOCK_ONLY: unique symbol = Symbol('lock only');
/** Undefined deletes the key. */
export type Change = string | undefined | typeof LOCK_ONLY;

/** The steps may have to wait for a store that restarts. */
const TIMEOUT_MS = 20_000;

function targetOf(client: Client, userKey: Bytes) {
  const { txn } = client[PARTS].watching;
  const key = txn.keys.storeKey(typeof userKey === 'string' ? utf8(userKey) : userKey);
  const { limits } = txn.operation('transaction', { timeoutMs: Math.max(TIMEOUT_MS, txn.router.limits({}).timeoutMs) });
  return { router: txn.router, commands: txn.commands, key, place: { key: txn.keys.regionKey(key) }, limits };
}

/** Returns false if another transaction has locked the key. */
export async function prewrite(
  client: Client,
  startVersion: bigint,
  primary: Bytes,
  userKey: Bytes,
  value: Change,
  lockTtl: number,
): Promise<boolean> {
  const { router, commands, key, place, limits } = targetOf(client, userKey);
  const op = value === LOCK_ONLY ? Op.Lock : value === undefined ? Op.Del : Op.Put;
  const mutations = [{ op, key, value: utf8(typeof value === 'string' ? value : '') }];
  const request = { mutations, primaryLock: targetOf(client, primary).key, startVersion, lockTtl };
  return !('locks' in Object(await router.run(commands.prewrite, request, place, limits)));
}

export async function lockPessimistically(
  client: Client,
  startVersion: bigint,
  primary: Bytes,
  userKey: Bytes,
  lockTtl: number,
): Promise<void> {
  const { router, commands, key, place, limits } = targetOf(client, userKey);
  const mutations = [{ op: Op.PessimisticLock, key }];
  const request = { mutations, primaryLock: targetOf(client, primary).key, startVersion, lockTtl };
  await router.run(commands.pessimisticLock, { ...request, forUpdateTs: startVersion, waitTimeout: -1 }, place, limits);
}

export async function commit(client: Client, startVersion: bigint, userKey: Bytes): Promise<void> {
  const commitVersion = await client.pd.getTimestamp();
  const { router, commands, key, place, limits } = targetOf(client, userKey);
  const output = await router.run(commands.commit, { keys: [key], startVersion, commitVersion }, place, limits);
  if (typeof output !== 'bigint') throw new TransactionAbortedError(`${userKey} was not committed`, true);
}

/** Rolls a transaction back as a lock resolver does, which leaves a record even if the key was never locked. */
export async function rollBack(client: Client, lockTs: bigint, userKey: Bytes): Promise<void> {
  const { router, commands, key, place, limits } = targetOf(client, userKey);
  const request = { primaryKey: key, lockTs, currentTs: lockTs, rollbackIfNotExist: true };
  await router.run(commands.checkTxnStatus, request, place, limits);
}

/** Commits the primary key of a transaction, and leaves its locks on the keys of `changes`. */
export async function commitPrimaryOnly(
  client: Client,
  primary: Bytes,
  changes: Iterable<readonly [Bytes, Change]>,
): Promise<void> {
  const startTs = await client.pd.getTimestamp();
  const all = [[primary, 'primary'] as const, ...changes];
  const locked = await Promise.all(all.map(([key, value]) => prewrite(client, startTs, primary, key, value, 3000)));
  if (locked.includes(false)) throw new TransactionAbortedError('a key is locked by another transaction', true);
  await commit(client, startTs, primary);
}
