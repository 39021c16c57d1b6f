/** Region errors with TiKV's texts, because clients and tools match on them. Every one has a message. */
import { toHex } from '@tessera/base';
import { EngineError } from '@tessera/engine';
import type { metapb } from './messages.ts';
import type { RegionError } from './raft-kv.ts';

export function regionNotFound(regionId: number): RegionError {
  return { message: `region ${regionId} not found`, regionNotFound: { regionId } };
}

export function storeNotMatch(requestStoreId: number, actualStoreId: number): RegionError {
  return {
    message: `to store id ${requestStoreId}, mine ${actualStoreId}`,
    storeNotMatch: { requestStoreId, actualStoreId },
  };
}

export function mismatchPeerId(requestPeerId: number, storePeerId: number): RegionError {
  return {
    message: `mismatch peer id ${requestPeerId} != ${storePeerId}`,
    mismatchPeerId: { requestPeerId, storePeerId },
  };
}

export function notLeader(regionId: number, leader: metapb.Peer | undefined): RegionError {
  const known = leader === undefined ? 'None' : `Some(id: ${leader.id} store_id: ${leader.storeId})`;
  return {
    message: `peer is not leader for region ${regionId}, leader may ${known}`,
    notLeader: { regionId, leader },
  };
}

/**
 * Returns the region error for a command that failed on a corrupt file or a closed engine, or undefined for any other
 * exception. A corrupt replica is about to be repaired or to lose its leadership, and every client retries NotLeader.
 */
export function unavailableReplica(thrown: unknown, regionId: number): RegionError | undefined {
  if (!(thrown instanceof EngineError)) return undefined;
  if (thrown.code === 'KV:Engine:Closed') return storeIsClosing();
  if (thrown.code !== 'KV:Engine:Corruption') return undefined;
  return { message: `a replica of region ${regionId} is being repaired: ${thrown.message}`, notLeader: { regionId } };
}

export function staleCommand(): RegionError {
  return { message: 'stale command', staleCommand: {} };
}

/** Omits zero fields, as TiKV does when it prints a protobuf message. */
function epochText(epoch: metapb.RegionEpoch | undefined): string {
  const parts: string[] = [];
  if (epoch !== undefined && epoch.confVer !== 0) parts.push(`conf_ver: ${epoch.confVer}`);
  if (epoch !== undefined && epoch.version !== 0) parts.push(`version: ${epoch.version}`);
  return parts.join(' ');
}

/** `currentRegions` lists the current region first, followed by its siblings from a split. */
export function epochNotMatch(
  sent: metapb.RegionEpoch | undefined,
  region: metapb.Region,
  currentRegions: readonly metapb.Region[],
): RegionError {
  const current = epochText(region.regionEpoch);
  return {
    message: `EpochNotMatch current epoch of region ${region.id} is ${current}, but you sent ${epochText(sent)}`,
    epochNotMatch: { currentRegions: currentRegions.map(withoutFences) },
  };
}

/** Returns a region as clients and PD may see it. Its range fences name the keys of other users. */
export function withoutFences(region: metapb.Region): metapb.Region {
  return region.rangeFences.length === 0 ? region : { ...region, rangeFences: [] };
}

export function keyNotInRegion(key: Uint8Array, region: metapb.Region): RegionError {
  const range = `[${toHex(region.startKey)}, ${toHex(region.endKey)})`;
  return {
    message: `key ${toHex(key)} is not in region key range ${range} for region ${region.id}`,
    keyNotInRegion: { key, regionId: region.id, startKey: region.startKey, endKey: region.endKey },
  };
}

export function raftEntryTooLarge(regionId: number, entrySize: number): RegionError {
  return {
    message: `raft entry is too large, region ${regionId}, entry size ${entrySize}`,
    raftEntryTooLarge: { regionId, entrySize },
  };
}

/** The leader cannot write versions yet, because its timestamps might be below those of the previous leader. */
export function rawMaxTsNotSynced(regionId: number): RegionError {
  return {
    message: `RawKV write fails due to potentially stale max timestamp, region_id: ${regionId}`,
    maxTimestampNotSynced: {},
  };
}

export function deadlineExceeded(message = 'Deadline is exceeded'): RegionError {
  return { message, serverIsBusy: { reason: 'deadline is exceeded' } };
}

export function schedulerIsBusy(): RegionError {
  return { message: 'scheduler is too busy', serverIsBusy: { reason: 'scheduler is busy' } };
}

/**
 * `estimatedWaitMs` is the time until a read would start, which clients compare across replicas. The default reason is
 * that of KV reads.
 */
export function serverIsBusy(reason: string | undefined, estimatedWaitMs: number): RegionError {
  if (reason === undefined) {
    return { message: 'scheduler is too busy', serverIsBusy: { reason: 'scheduler is busy', estimatedWaitMs } };
  }
  return { message: reason, serverIsBusy: { reason, estimatedWaitMs } };
}

/** The region is being merged into another. Clients retry until the merge completes or is rolled back. */
export function proposalInMergingMode(regionId: number): RegionError {
  return { message: `${regionId} peer in merging mode, can't do proposal`, proposalInMergingMode: { regionId } };
}

/** The region is being merged, and the target region may already have accepted newer writes. */
export function readIndexNotReady(regionId: number): RegionError {
  const reason = 'can not read index due to merge';
  return {
    message: `read index not ready, reason ${reason}, region ${regionId}`,
    readIndexNotReady: { reason, regionId },
  };
}

/** A stale read is above this peer's safe timestamp. The client retries on the leader. */
export function dataIsNotReady(regionId: number, peerId: number, safeTs: bigint): RegionError {
  return {
    message: `data is not ready for region ${regionId}, peer ${peerId}, safe_ts ${safeTs}`,
    dataIsNotReady: { regionId, peerId, safeTs },
  };
}

/** The region is being flashed back. Until that is complete, it serves only reads before `flashbackStartTs`. */
export function flashbackInProgress(regionId: number, flashbackStartTs: bigint): RegionError {
  return {
    message: `region ${regionId} is in the flashback progress with start_ts ${flashbackStartTs}`,
    flashbackInProgress: { regionId, flashbackStartTs },
  };
}

export function flashbackNotPrepared(regionId: number): RegionError {
  return { message: `region ${regionId} not prepared the flashback`, flashbackNotPrepared: { regionId } };
}

/** The store is shutting down. Clients retry on another store. */
export function storeIsClosing(): RegionError {
  return { message: 'TiKV is Closing' };
}
