/**
 * Proposes a split. A replica creates the regions of an entry without yielding, so a split at many keys becomes several
 * entries. Each names the epoch that its predecessor leaves. They are proposed together, so they need one round of
 * replication, and no other command comes between them. A change of the leader may commit only the first ones.
 */
import { assert } from '@tessera/base';
import { AdminCmdType, BatchSplitRequest } from '@tessera/proto/raft_cmdpb';
import type { RegionError, WriteListener } from '@tessera/storage';
import type { Peer } from '../peer/peer.ts';
import { encodeAdmin } from '../region/command.ts';
import { splitRegion } from '../region/region.ts';
import { NEW_REGION_BYTES } from '../store/apply-context.ts';
import type { StoreCore } from '../store/store-core.ts';

/** `split` must be valid for the peer's region. The listener gets the first error of any entry. */
export function proposeSplit(store: StoreCore, peer: Peer, split: BatchSplitRequest, listener: WriteListener): void {
  const regionsMax = Math.ceil(store.config.applyBatchBytes / NEW_REGION_BYTES);
  const left = [...split.requests];
  let pending = Math.ceil(left.length / regionsMax);
  let firstError: RegionError | undefined;
  const written = (error: RegionError | undefined): void => {
    firstError ??= error;
    if (--pending === 0) listener.written(firstError);
  };
  for (let { region } = peer; left.length > 0;) {
    // The part that keeps the region's id must contain the remaining keys.
    const requests = split.rightDerive ? left.splice(0, regionsMax) : left.splice(-regionsMax);
    const splits = Object.assign(new BatchSplitRequest(), split, { requests });
    const data = encodeAdmin(region, { cmdType: AdminCmdType.BatchSplit, splits });
    peer.proposeAdmin(data, 'range', { written }, store.nowMs());
    const result = splitRegion(region, splits);
    assert(typeof result !== 'string', 'each part of a valid split is valid');
    region = result.derived;
  }
}
