/** The console's lock API: the lock waits on every store, and the locks that transactions hold. */
import { describeError, EMPTY_BYTES, toHex } from '@tessera/base';
import { physicalMsOf } from '@tessera/codec';
import type { LockInfo, Locks, SourceState } from '@tessera/dashboard/api';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import type { PdContext } from '../context.ts';
import type { RouteRequest } from '../http/router.ts';
import { composeTs, oneTimestamp } from '../services/tso-service.ts';
import { KeyAccess, KeySpace } from './key-access.ts';
import { hexParam, keyspaceParam } from './request.ts';
import type { StoreReach } from './store-reach.ts';

/** Maximum number of regions scanned, and of locks returned, per request. */
const MAX_SCANNED_REGIONS = 100;
const MOST_LOCKS = 200;

const KINDS = new Map<number, string>(Object.entries(kvrpcpb.Op).map(([name, code]) => [code, name]));

export function kindName(op: kvrpcpb.Op): string {
  return KINDS.get(op) ?? String(op);
}

export function lockInfo(space: KeySpace, lock: kvrpcpb.LockInfo): LockInfo {
  return {
    key: toHex(space.userKey(lock.key)),
    primary: toHex(space.userKey(lock.primaryLock)),
    startTs: lock.lockVersion.toString(),
    startedMs: physicalMsOf(lock.lockVersion),
    ttlMs: Number(lock.lockTtl),
    kind: kindName(lock.lockType),
    keys: Number(lock.txnSize),
  };
}

export async function lockPage(pd: PdContext, reach: StoreReach, request: RouteRequest): Promise<Locks> {
  using connections = reach.open();
  const keys = new KeyAccess(pd, connections);
  const space = new KeySpace('txn', keyspaceParam(request));
  const silent: SourceState[] = [];
  const waits = await Promise.all(
    reach.living().map(async ({ meta }) => {
      const storeId = meta.id;
      try {
        const { entries } = await connections.to(storeId).unary(Tikv.GetLockWaitInfo, {}, { timeoutMs: 3000 });
        return entries.map(({ txn, waitForTxn, key, waitTime }) => ({
          storeId,
          transaction: txn.toString(),
          waitsFor: waitForTxn.toString(),
          key: toHex(space.ownKey(key)),
          waitedMs: Number(waitTime),
        }));
      } catch (error) {
        silent.push({ storeId, state: 'unreachable', why: describeError(error) });
        return [];
      }
    }),
  );
  const maxVersion = composeTs(await oneTimestamp(pd));
  const locks: LockInfo[] = [];
  let startKey: Uint8Array | undefined = space.storeKey(hexParam(request, 'from') ?? EMPTY_BYTES);
  for (let looked = 0; startKey !== undefined && looked < MAX_SCANNED_REGIONS && locks.length < MOST_LOCKS; looked++) {
    const region = keys.regionOf(space, startKey);
    const range = { startKey, endKey: space.end, maxVersion, limit: MOST_LOCKS - locks.length };
    const found = await keys.call(space, startKey, Tikv.KvScanLock, range);
    for (const lock of found.locks) locks.push(lockInfo(space, lock));
    startKey = space.endOf(region);
  }
  return { locks, waits: waits.flat(), silent, isPart: startKey !== undefined };
}
