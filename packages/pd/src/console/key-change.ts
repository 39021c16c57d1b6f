/** Writes or deletes one key from the console, as a raw write or as a single-key transaction. */
import type { KeyChange } from '@tessera/dashboard/api';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import type { PdContext } from '../context.ts';
import { HttpError } from '../http/router.ts';
import { composeTs, oneTimestamp } from '../services/tso-service.ts';
import { type KeyAccess, KeySpace } from './key-access.ts';
import { bytesOf } from './request.ts';

/** The lock TTL can be short, because the commit immediately follows the prewrite. */
const LOCK_TTL_MS = 3000;

export async function changeKey(pd: PdContext, keys: KeyAccess, change: KeyChange): Promise<void> {
  const { mode, keyspace, key: hex, value: text } = change ?? {};
  if ((mode !== 'raw' && mode !== 'txn') || typeof hex !== 'string' || hex === '') {
    throw new HttpError(
      400,
      'the body must have mode (raw or txn) and key (hex), and a value (hex) unless the key is deleted',
    );
  }
  if (keyspace !== undefined && !Number.isSafeInteger(keyspace)) throw new HttpError(400, 'keyspace must be a number');
  const space = new KeySpace(mode, keyspace);
  const key = space.storeKey(bytesOf('key', hex));
  const value = text === undefined ? undefined : bytesOf('value', text);
  if (mode === 'raw') await changeRaw(space, keys, key, value);
  else await changeInTransaction(pd, space, keys, key, value);
}

async function changeRaw(
  space: KeySpace,
  keys: KeyAccess,
  key: Uint8Array,
  value: Uint8Array | undefined,
): Promise<void> {
  let error: string;
  if (value === undefined) error = (await keys.call(space, key, Tikv.RawDelete, { key })).error;
  else {
    // Preserve the key's TTL. Stores without TTL support return 0.
    const { ttl } = await keys.call(space, key, Tikv.RawGetKeyTTL, { key });
    error = (await keys.call(space, key, Tikv.RawPut, { key, value, ttl })).error;
  }
  if (error !== '') throw new HttpError(502, error);
}

async function changeInTransaction(
  pd: PdContext,
  space: KeySpace,
  keys: KeyAccess,
  key: Uint8Array,
  value: Uint8Array | undefined,
): Promise<void> {
  const startVersion = composeTs(await oneTimestamp(pd));
  const mutation = value === undefined ? { op: kvrpcpb.Op.Del, key } : { op: kvrpcpb.Op.Put, key, value };
  const { errors } = await keys.call(space, key, Tikv.KvPrewrite, {
    mutations: [mutation],
    primaryLock: key,
    startVersion,
    lockTtl: LOCK_TTL_MS,
    txnSize: 1,
  });
  const [refusal] = errors;
  if (refusal !== undefined) throw new HttpError(409, describe(refusal));
  const commitVersion = composeTs(await oneTimestamp(pd));
  const { error } = await keys.call(space, key, Tikv.KvCommit, { startVersion, commitVersion, keys: [key] });
  if (error !== undefined) throw new HttpError(409, describe(error));
}

function describe({ locked, conflict, abort, retryable }: kvrpcpb.KeyError): string {
  if (locked !== undefined)
    return `transaction ${locked.lockVersion} has locked the key; retry after it commits or rolls back`;
  if (conflict !== undefined)
    return 'write conflict: another transaction has written the key; check its value and retry';
  return abort || retryable || 'the store rejected the write';
}
