/** The console's lock API: the lock waits on every store, and the locks that transactions hold. */

import { describeError, EMPTY_BYTES, startsWith, TesseraError, toHex } from '@tessera/base';
import { inspectorOf } from '@tessera/client/extension';
import type { InspectedLock } from '@tessera/client/inspector';
import { keyspacePrefix, physicalMsOf } from '@tessera/codec';
import type { LockInfo, Locks, SourceState } from '@tessera/dashboard/api';
import type { Router, StoreReach } from '@tessera/pd/service-host';
import { API, hexParam, keyspaceParam } from '@tessera/pd/service-host';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { ConsoleClients } from './clients.ts';

/** Maximum number of regions scanned, and of locks returned, per request. */
const LIMITS = { regions: 100, locks: 200 };

const KINDS = new Map<number, string>(Object.entries(kvrpcpb.Op).map(([name, code]) => [code, name]));

export function kindName(op: kvrpcpb.Op): string {
  return KINDS.get(op) ?? String(op);
}

export function lockInfo({ key, primary, startTs, ttlMs, type, txnSize }: InspectedLock): LockInfo {
  return {
    key: toHex(key),
    primary: toHex(primary),
    startTs: startTs.toString(),
    startedMs: physicalMsOf(startTs),
    ttlMs,
    kind: kindName(type),
    keys: txnSize,
  };
}

export function registerLockPage(router: Router, reach: StoreReach, clients: ConsoleClients): void {
  router.on('GET', `${API}/locks`, async (request): Promise<Locks> => {
    const [keyspace, from = EMPTY_BYTES] = [keyspaceParam(request), hexParam(request, 'from')];
    const waiting = await lockWaits(reach, keyspace === undefined ? EMPTY_BYTES : keyspacePrefix('txn', keyspace));
    const { locks, isComplete } = await clients.use(request.user, keyspace, async (client) =>
      (await inspectorOf(client)).locks(from, LIMITS),
    );
    return { locks: locks.map(lockInfo), ...waiting, isPart: !isComplete };
  });
}

/** Keys that begin with `prefix` are returned without it. */
async function lockWaits(reach: StoreReach, prefix: Uint8Array): Promise<Pick<Locks, 'waits' | 'silent'>> {
  const silent: SourceState[] = [];
  const waits = await Promise.all(
    reach.living().map(async (store) => {
      const storeId = store.meta.id;
      try {
        return (await reach.lockWaits(store)).map(({ txn, waitForTxn, key, waitTime }) => ({
          storeId,
          transaction: txn.toString(),
          waitsFor: waitForTxn.toString(),
          key: toHex(startsWith(key, prefix) ? key.subarray(prefix.length) : key),
          waitedMs: Number(waitTime),
        }));
      } catch (error) {
        if (!(error instanceof TesseraError)) throw error;
        silent.push({ storeId, state: 'unreachable', why: describeError(error) });
        return [];
      }
    }),
  );
  return { waits: waits.flat(), silent };
}
