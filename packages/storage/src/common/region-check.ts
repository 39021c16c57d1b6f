/**
 * Decides whether a command may run on this peer. The checks run in TiKV's order, and the first failure is returned.
 * Clients depend on the order: StoreNotMatch and MismatchPeerId before NotLeader, and NotLeader before EpochNotMatch.
 */
import { compareBytes, type KeyRange, rangeContains } from '@tessera/base';
import { DATA_END_KEY, DATA_PREFIX } from '@tessera/codec';
import { BATCH_DELETE_RANGE, compareRanges, type WriteBatch } from '@tessera/engine';
import type { kvrpcpb, metapb } from './messages.ts';
import type { RegionError } from './raft-kv.ts';
import {
  epochNotMatch,
  flashbackInProgress,
  flashbackNotPrepared,
  keyNotInRegion,
  mismatchPeerId,
  notLeader,
  regionNotFound,
  staleCommand,
  storeNotMatch,
} from './region-errors.ts';

/** What the checks need to know of a peer on this store. */
export interface PeerState {
  readonly region: metapb.Region;
  readonly peerId: number;
  readonly term: number;
  readonly isLeader: boolean;
  /** The leader, if known. */
  readonly leader: metapb.Peer | undefined;
}

// HOT: every request passes here.
/**
 * Returns undefined if the command may run. `peer` is this store's peer of `context.regionId`. Replica reads and stale
 * reads are also allowed on a follower.
 */
export function checkContext(
  context: kvrpcpb.Context,
  storeId: number,
  peer: PeerState | undefined,
  isRead: boolean,
): RegionError | undefined {
  const target = context.peer;
  // Reads, including those that start a transactional write, check the store first. Direct proposals check the region
  // first.
  if (peer === undefined && !isRead) return regionNotFound(context.regionId);
  if (target?.storeId !== storeId) return storeNotMatch(target?.storeId ?? 0, storeId);
  if (peer === undefined) return regionNotFound(context.regionId);
  if (target.id !== peer.peerId) return mismatchPeerId(target.id, peer.peerId);
  if (!peer.isLeader && !(isRead && (context.replicaRead || context.staleRead))) {
    return notLeader(peer.region.id, peer.leader);
  }
  if (context.term !== 0 && peer.term > context.term + 1) return staleCommand();
  const epoch = context.regionEpoch;
  if ((epoch?.version ?? 0) !== (peer.region.regionEpoch?.version ?? 0)) {
    return epochNotMatch(epoch, peer.region, [peer.region]);
  }
  return undefined;
}

/** The context of flashback commands, which are the only ones that may modify a region during a flashback. */
export interface FlashbackContext extends kvrpcpb.Context {
  readonly isFlashback: true;
}

export function flashbackContext(context: kvrpcpb.Context): FlashbackContext {
  return { ...context, isFlashback: true };
}

export function isFlashback(context: kvrpcpb.Context): boolean {
  return (context as Partial<FlashbackContext>).isFlashback === true;
}

/** Returns the error if the region's flashback state forbids the request. A `readTs` of 0 means the latest data. */
export function flashbackRejection(
  { id, isInFlashback, flashbackStartTs }: metapb.Region,
  context: kvrpcpb.Context,
  isRead: boolean,
  readTs = 0n,
): RegionError | undefined {
  if (isInFlashback) {
    if (isFlashback(context) || (isRead && readTs !== 0n && readTs < flashbackStartTs)) return undefined;
    return flashbackInProgress(id, flashbackStartTs);
  }
  return !isRead && isFlashback(context) ? flashbackNotPrepared(id) : undefined;
}

/** Returns whether `key`, without the data prefix, is in the region's [start, end). */
export function keyInRegion(key: Uint8Array, region: KeyRange): boolean {
  return rangeContains(region, key);
}

/** Like {@link keyInRegion}, but a scan may also start at the end key. */
export function scanStartInRegion(key: Uint8Array, region: metapb.Region): boolean {
  const { startKey, endKey } = region;
  return (
    (startKey.length === 0 || compareBytes(key, startKey) >= 0) &&
    (endKey.length === 0 || compareBytes(key, endKey) <= 0)
  );
}

/** Returns the error for the first data key in `batch` that is outside the region. Used when writes are applied. */
export function checkBatchKeys(batch: WriteBatch, region: metapb.Region): RegionError | undefined {
  const { startKey: lower, endKey: upper } = region;
  if (lower.length === 0 && upper.length === 0) return undefined;
  const cursor = batch.cursor();
  while (cursor.next()) {
    const { bytes, keyStart, keyEnd } = cursor;
    if (bytes[keyStart] !== DATA_PREFIX) continue;
    if (
      compareRanges(bytes, keyStart + 1, keyEnd, lower, 0, lower.length) < 0 ||
      (upper.length > 0 && compareRanges(bytes, keyStart + 1, keyEnd, upper, 0, upper.length) >= 0)
    ) {
      return keyNotInRegion(bytes.slice(keyStart + 1, keyEnd), region);
    }
    if (cursor.kind !== BATCH_DELETE_RANGE) continue;
    const end = cursor.bytes.subarray(cursor.valueStart, cursor.valueEnd);
    const open = compareBytes(end, DATA_END_KEY) === 0;
    const endKey = open ? new Uint8Array(0) : end.slice(1);
    if (region.endKey.length > 0 && (open || compareBytes(endKey, region.endKey) > 0)) {
      return keyNotInRegion(endKey, region);
    }
  }
  return undefined;
}
