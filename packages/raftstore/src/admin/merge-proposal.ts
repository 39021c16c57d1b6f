/**
 * The preconditions of PrepareMerge, as in TiKV. They ensure that every store can finish the merge, whatever happens
 * next:
 *
 * - The target is the requested adjacent region, with peers on the same stores in the same roles.
 * - Every member of the source has persisted the log up to minIndex - 1. CommitMerge carries the remaining entries, so
 *   they must be few and small.
 * - None of those entries is a membership change, a log compaction or another admin command that changes state.
 * - The leader's in-memory locks are among those entries.
 */
import { Entry, EntryType } from '@tessera/proto/eraftpb';
import { Region } from '@tessera/proto/metapb';
import { AdminCmdType, type PrepareMergeRequest, RaftCmdRequest } from '@tessera/proto/raft_cmdpb';
import type { RegionError, WriteListener } from '@tessera/storage';
import type { Peer } from '../peer/peer.ts';
import { encodeAdmin } from '../region/command.ts';
import { areEqual, areOnSameStores, areSiblings, isJointRegion } from '../region/region.ts';
import type { StoreCore } from '../store/store-core.ts';

/** Upper bounds for the tags and lengths around each carried entry, and around the rest of the command. */
const ENTRY_OVERHEAD_BYTES = 32;
const COMMAND_OVERHEAD_BYTES = 256;
/** The encoding overhead of a lock beyond its key and value. */
const LOCK_OVERHEAD_BYTES = 24;

/** The admin commands that are allowed among the carried entries. */
const HARMLESS: readonly number[] = [AdminCmdType.InvalidAdmin, AdminCmdType.ComputeHash, AdminCmdType.VerifyHash];

interface Gap {
  readonly minIndex: number;
  readonly sizeBytes: number;
}

/** Checks the region metadata, and returns the reason why the source that `peer` leads cannot be merged, if any. */
export function prepareFlaw(store: StoreCore, peer: Peer, { target }: PrepareMergeRequest): string | undefined {
  const here = store.peers.get(target?.id ?? 0);
  if (target === undefined || here === undefined || here.installing)
    return 'the merge target has no ready peer on this store';
  if (here.merging || !areEqual(here.region, target)) return 'the merge target has changed';
  if (!areSiblings(peer.region, here.region)) return 'only adjacent regions can be merged';
  if (isJointRegion(peer.region) || isJointRegion(here.region)) return 'a region is in joint state';
  if (!areOnSameStores(peer.region, here.region)) return 'regions that are merged must be on the same stores';
  // TiKV uses different rules to decide that a merge has failed. A TiKV leader does not start a merge either, because
  // Tessera's responses do not include the commit index.
  if (store.remoteStores.has(peer.region, 'tikv')) return 'a member of the region is on TiKV';
  if (peer.appliedTerm !== peer.term) return 'the leader has not applied an entry of its term';
  if (peer.raft.transferee !== 0) return 'a leader transfer is in progress';
  return peer.raft.confChangePending ? 'a membership change is in progress' : undefined;
}

/** Returns the part of the current log that CommitMerge would have to carry, or the reason why it cannot. */
function gapOf(peer: Peer, gapMax: number): Gap | string {
  const { raft, region } = peer;
  let matched = raft.lastIndex;
  for (const { id } of region.peers) {
    const progress = raft.peer(id);
    if (progress === undefined || progress.state === 'snapshot') return `peer ${id} is receiving a snapshot`;
    matched = Math.min(matched, progress.match);
  }
  // A member restored from a snapshot after `matched` would lack entries that it may have to carry. Snapshots from
  // former leaders precede the first entry of this term, and this leader tracks its own.
  const isOfTerm = raft.termAt(matched) === raft.term;
  const isCut = !isOfTerm || matched < Math.max(peer.apply.truncatedIndex, peer.sentSnapshotIndex);
  if (isCut || raft.lastIndex - matched > gapMax) {
    return `a member lags behind by ${raft.lastIndex - matched} entries`;
  }
  const entries = raft.entries(matched + 1, raft.lastIndex + 1);
  if (typeof entries === 'string') return 'the log is not in memory';
  let sizeBytes = 0;
  for (const entry of entries) {
    if (entry.entryType !== EntryType.EntryNormal) return 'a member has not replicated a membership change';
    if (entry.data.length > 0) {
      const { adminRequest } = RaftCmdRequest.decode(entry.data);
      if (adminRequest !== undefined && !HARMLESS.includes(adminRequest.cmdType))
        return 'a member has not replicated an admin command';
    }
    sizeBytes += Entry.encode(entry).length + ENTRY_OVERHEAD_BYTES;
  }
  return { minIndex: matched + 1, sizeBytes };
}

/** Proposes the in-memory locks and then PrepareMerge. The listener is called when it is applied or rejected. */
export function proposePrepareMerge(store: StoreCore, peer: Peer, target: Region, listener: WriteListener): void {
  const nowMs = store.nowMs();
  peer.flush(nowMs);
  const gap = gapOf(peer, store.config.mergeMaxLogGap);
  if (typeof gap === 'string') {
    listener.written({ message: `cannot merge: ${gap}` });
    return;
  }
  const regionId = peer.region.id;
  const over = (error: RegionError | undefined): void => {
    if (error !== undefined) store.observer.mergeOver?.(regionId);
    listener.written(error);
  };
  const prepareMerge = { minIndex: gap.minIndex, target };
  const data = encodeAdmin(peer.region, { cmdType: AdminCmdType.PrepareMerge, prepareMerge });
  const locks = store.observer.beforeMerge?.(regionId);
  const locksBytes = locks === undefined ? 0 : locks.sizeBytes + LOCK_OVERHEAD_BYTES * locks.count;
  // CommitMerge carries the gap, the locks, this entry and the source itself.
  const ownBytes = data.length + Region.encode(peer.region).length + COMMAND_OVERHEAD_BYTES;
  const commitBytes = gap.sizeBytes + locksBytes + ownBytes;
  if (commitBytes > store.config.entryBytesMax) {
    over({ message: `cannot merge: CommitMerge would need ${commitBytes} bytes, which exceeds raft-entry-max-size` });
    return;
  }
  let refused: RegionError | undefined;
  if (locks !== undefined) {
    peer.write(locks, { written: (error) => (refused = error) }, nowMs);
    peer.flush(nowMs);
  }
  if (refused !== undefined) {
    over(refused);
    return;
  }
  peer.proposePrepareMerge(data, { written: over }, nowMs);
  store.activate(peer);
}
