/**
 * Checks that a read of the newest data has waited for apply. A premature one returns a wrong value only if a follower has
 * just served that key, so the histories would hardly ever detect it.
 */
import { TS_MAX } from '@tessera/codec';
import { RegionKv } from '@tessera/raftstore';
import type { RegionRejection, RegionSnapshot } from '@tessera/storage';
import { CheckFailure } from './check-failure.ts';
import type { StoreView } from './checkers.ts';

/**
 * Calls `onFailure` for every read that lacks an entry which its peer knew to be committed, until the result is disposed.
 * Locks protect a read at a timestamp. If the run `isRaw`, no read may have one.
 */
export function watchReads(
  stores: ReadonlyMap<number, StoreView>,
  isRaw: boolean,
  onFailure: (failure: CheckFailure) => void,
): Disposable {
  const { read } = RegionKv.prototype;
  RegionKv.prototype.read = function (context, lockCheck, readTs) {
    if (!isRaw && readTs !== undefined && readTs !== TS_MAX) return read.call(this, context, lockCheck, readTs);
    const node = stores.values().find(({ store }) => store?.storeId === context.peer?.storeId);
    const committed = node?.store?.peers.get(context.regionId)?.raft.committed ?? 0;
    const checked = (grant: RegionSnapshot | RegionRejection): RegionSnapshot | RegionRejection => {
      if (grant.kind === 'snapshot' && grant.appliedIndex < committed) {
        const text = `region ${context.regionId} serves index ${grant.appliedIndex}, but ${committed} was committed`;
        onFailure(new CheckFailure('early read', text));
      }
      return grant;
    };
    const grant = read.call(this, context, lockCheck, readTs);
    if (grant.kind !== 'wait') return checked(grant);
    return { kind: 'wait', onReady: (callback) => grant.onReady((ready) => callback(checked(ready))) };
  };
  return { [Symbol.dispose]: () => void Object.assign(RegionKv.prototype, { read }) };
}
