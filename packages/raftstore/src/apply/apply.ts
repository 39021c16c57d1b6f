/**
 * What committed entries do to the state machine. Data, applied index and region state go into one batch of the engine;
 * memory changes with it, and nobody reads in between. Answers are given after the batch is written.
 *
 * The same entry has the same effect on every replica: what is decided here depends on the region and the entry only. The
 * exception is a new region of a split, which a store may have seen come and go already (`create` knows).
 *
 * Others of the region may run a later version, or TiKV. An entry that asks for something unknown here has had its effect there, so
 * it is never skipped: the peer halts before it, and its applied index stays below it.
 */
import { assert } from '@tessera/base';
import type { WriteBatch } from '@tessera/engine';
import { DecodeError } from '@tessera/proto';
import type { SSTMeta } from '@tessera/proto/import_sstpb';
import type { Region } from '@tessera/proto/metapb';
import {
  AdminCmdType,
  type AdminRequest,
  BatchSplitRequest,
  type ChangePeerRequest,
  type CommitMergeRequest,
  type PrepareMergeRequest,
  RaftCmdRequest,
  type RaftRequestHeader,
  type Request,
  type VerifyHashRequest,
} from '@tessera/proto/raft_cmdpb';
import { MergeState, PeerState } from '@tessera/proto/raft_serverpb';
import { ConfChangeType, type ConfChangeV2, decodeConfChange, type Entry, type StorageApply } from '@tessera/raft';
import { epochNotMatch, proposalInMergingMode, type RegionError } from '@tessera/storage';
import { UnknownEntryError } from '../errors.ts';
import { putApplyState, putRegionState } from '../peer/local-state.ts';
import type { Peer } from '../peer/peer.ts';
import type { Answer } from '../peer/peer-reads.ts';
import { applyWrites } from '../propose/command.ts';
import {
  areEqual,
  areSiblings,
  changeMembers,
  commitMerge,
  confVer,
  peerById,
  peerOnStore,
  prepareMerge,
  rollbackMerge,
  rulesOf,
  sameEpoch,
  splitRegion,
  version,
} from '../region/region.ts';
import { flashbackError, flashbackRegion } from './flashback.ts';
import { type Outcome, tablesOf } from './ingestion.ts';
import { withoutRejectedWrites } from './tikv-write-checks.ts';

/** Where an applied batch ends up: the store. */
export interface ApplyTarget {
  readonly batch: WriteBatch;
  /** Called after the batch is written. */
  readonly answers: Answer[];
  onEntry(regionId: number, entry: Entry): void;
  /** So much data of users was added to the batch. */
  onData(bytes: number, keys: number): void;
  onRegion(peer: Peer, before: Region): void;
  /** New regions of a split; `peer.region` is what is left. */
  onSplit(peer: Peer, created: readonly Region[]): void;
  /** The data as of the entry before this one is to be hashed. */
  onComputeHash(peer: Peer): void;
  onVerifyHash(peer: Peer, request: VerifyHashRequest): void;
  /** Tables become a part of the region's data: 'wait' until the engine has them. */
  onTables(peer: Peer, index: number, metas: readonly SSTMeta[]): Outcome;
  /** The region is to be merged into another. */
  onPrepared(peer: Peer): void;
  /** It is not, after all. */
  onRolledBack(peer: Peer): void;
  /** The source of a merge, when it has applied all that it must; undefined: `peer` waits for it. */
  sourceOf(peer: Peer, request: CommitMergeRequest): Peer | undefined;
  /** `source` becomes a part of `peer`'s region, which will be `merged`. Adds its end to the batch. */
  onMerge(peer: Peer, source: Peer, merged: Region): void;
  /** The peer is no member any more. Adds its end to the batch. */
  onRemoved(peer: Peer): void;
  /** The peer can not go on behind what it has applied. */
  onHalted(peer: Peer): void;
  /** TiKV's leader hands over to `peer` once this entry is applied here. */
  onTransferOrder(peer: Peer, term: number): void;
  /** Entries up to `peer.apply.truncatedIndex` may be dropped once the engine has this batch on disk. */
  onTruncated(peer: Peer): void;
}

/** The entry cannot be applied yet, or never by this version. */
type Wait = 'wait' | 'halted';

/**
 * Applies from `entries[from]` on and returns how many are done then. Ends early before an entry that has to wait or halts the peer, and
 * behind one that ends the peer. Raft is told after the batch is written.
 */
export function applyEntries(peer: Peer, { entries }: StorageApply, from: number, target: ApplyTarget): number {
  const truncatedBefore = peer.apply.truncatedIndex;
  let at = from;
  for (; at < entries.length; at++) {
    const entry = entries[at] as Entry;
    assert(entry.index === peer.applied + 1, 'entries are applied in the order of the log, each once');
    const error = applyOrHalt(peer, entry, target);
    if (error === 'wait' || error === 'halted') break;
    peer.apply = { ...peer.apply, applied: entry.index };
    peer.appliedTerm = entry.term;
    target.onEntry(peer.region.id, entry);
    peer.onEntryApplied(entry.index, entry.term, error, target.answers);
    if (peer.destroyed) return at + 1;
  }
  if (at > from) putApplyState(target.batch, peer.region.id, peer.apply);
  if (peer.apply.truncatedIndex > truncatedBefore) target.onTruncated(peer);
  return at;
}

function applyOrHalt(peer: Peer, entry: Entry, target: ApplyTarget): RegionError | Wait | undefined {
  const { sizeBytes, count } = target.batch;
  try {
    return applyEntry(peer, entry, target);
  } catch (error) {
    if (!(error instanceof UnknownEntryError || error instanceof DecodeError)) throw error;
    // A command may have got half into the batch. Regions and members change only after a command was understood.
    target.batch.rollback(sizeBytes, count);
    peer.halt(entry.index, error.message);
    target.onHalted(peer);
    return 'halted';
  }
}

function applyEntry(peer: Peer, entry: Entry, target: ApplyTarget): RegionError | Wait | undefined {
  const change = decodeConfChange(entry);
  if (change === 'malformed') throw new UnknownEntryError('it holds a change of members that can not be read');
  if (change !== undefined) return applyConfChange(peer, change, target);
  // A new leader's first entry.
  if (entry.data.length === 0) return undefined;
  const { region } = peer;
  const { sizeBytes, count } = target.batch;
  if (applyWrites(withoutRejectedWrites(entry.data, region), region, target.batch)) {
    const bytes = target.batch.sizeBytes - sizeBytes;
    const keys = target.batch.count - count;
    peer.stats.wrote(bytes, keys);
    target.onData(bytes, keys);
    if (peer.changes !== undefined) peer.changes.applied(entry.index, target.batch.encoded().subarray(sizeBytes));
    return undefined;
  }
  const { header, adminRequest, requests } = RaftCmdRequest.decode(entry.data);
  const sent = header?.regionEpoch;
  const inFlashback = flashbackError(region, header, adminRequest);
  if (adminRequest !== undefined && inFlashback !== undefined) return inFlashback;
  if (adminRequest?.prepareMerge !== undefined) {
    return applyPrepareMerge(peer, entry.index, adminRequest.prepareMerge, sent, target);
  }
  if (adminRequest?.cmdType === AdminCmdType.TransferLeader) {
    if (adminRequest.transferLeader?.peer?.id === peer.peerId) target.onTransferOrder(peer, entry.term);
    return undefined;
  }
  if (adminRequest !== undefined) return applyAdmin(peer, adminRequest, sent, target);
  if (sent?.version !== version(region)) return epochNotMatch(sent, region, [region]);
  if (inFlashback !== undefined) return inFlashback;
  if (requests.length === 0) throw new UnknownEntryError('its requests can not be read');
  return applyTables(peer, entry.index, requests, target);
}

function applyTables(
  peer: Peer,
  index: number,
  requests: readonly Request[],
  target: ApplyTarget,
): RegionError | Wait | undefined {
  const { metas, error } = tablesOf(requests, peer.region);
  if (metas.length === 0) return error;
  const outcome = target.onTables(peer, index, metas);
  if (outcome === 'wait') return 'wait';
  if (outcome !== 'ingested') throw new UnknownEntryError(outcome.failure);
  const bytes = metas.reduce((sum, { length, totalBytes }) => sum + (totalBytes || length), 0);
  const keys = metas.reduce((sum, { totalKvs }) => sum + totalKvs, 0);
  peer.stats.wrote(bytes, keys);
  target.onData(bytes, keys);
  return error;
}

function applyAdmin(
  peer: Peer,
  request: AdminRequest,
  sent: Region['regionEpoch'],
  target: ApplyTarget,
): RegionError | Wait | undefined {
  const { region } = peer;
  switch (request.cmdType) {
    case AdminCmdType.CompactLog: {
      const { compactIndex, compactTerm } = required(request.compactLog, 'compact_log');
      // What a merge carries must stay.
      const isKept = peer.merge !== undefined && compactIndex >= peer.merge.minIndex;
      if (
        !isKept &&
        compactTerm !== 0 &&
        compactIndex > peer.apply.truncatedIndex &&
        compactIndex <= peer.apply.applied
      ) {
        peer.apply = { ...peer.apply, truncatedIndex: compactIndex, truncatedTerm: compactTerm };
        peer.storage.truncate(compactIndex, compactTerm);
      }
      return undefined;
    }
    // A context names a method of TiKV's, whose hash covers what only TiKV stores. Neither changes any data.
    case AdminCmdType.ComputeHash:
      if ((request.computeHash?.context.length ?? 0) === 0) target.onComputeHash(peer);
      return undefined;
    case AdminCmdType.VerifyHash: {
      const check = required(request.verifyHash, 'verify_hash');
      if (check.context.length === 0) target.onVerifyHash(peer, check);
      return undefined;
    }
    case AdminCmdType.CommitMerge:
      return applyCommitMerge(peer, required(request.commitMerge, 'commit_merge'), sent, target);
    case AdminCmdType.RollbackMerge:
      return applyRollbackMerge(peer, sent, target);
    case AdminCmdType.Split:
    case AdminCmdType.BatchSplit:
      return applySplit(peer, splitsOf(request), sent, target);
    // No version of TiKV does anything for these.
    case AdminCmdType.InvalidAdmin:
    case AdminCmdType.UpdateGcPeer:
      return { message: 'an admin command without effect' };
    case AdminCmdType.PrepareFlashback:
    case AdminCmdType.FinishFlashback: {
      const error = orderError(peer, sent);
      if (error !== undefined) return error;
      setRegion(peer, flashbackRegion(region, request), target);
      return undefined;
    }
    case AdminCmdType.BatchSwitchWitness:
      if (sent?.confVer !== confVer(region)) return epochNotMatch(sent, region, [region]);
      return unknownAdmin(request.cmdType);
    default:
      return unknownAdmin(request.cmdType);
  }
}

/** A malformed entry halts its replica, and the other regions of the store continue. */
function required<T>(value: T | undefined, field: string): T {
  if (value === undefined) throw new UnknownEntryError(`its admin command lacks the field ${field}`);
  return value;
}

function unknownAdmin(cmdType: number): never {
  const name = Object.entries(AdminCmdType).find(([, value]) => value === cmdType)?.[0];
  throw new UnknownEntryError(`it holds the admin command ${name ?? cmdType}`);
}

/** Logs of old versions of TiKV hold splits with one key. */
function splitsOf({ cmdType, split, splits }: AdminRequest): BatchSplitRequest {
  if (cmdType === AdminCmdType.BatchSplit) return required(splits, 'splits');
  const one = required(split, 'split');
  const batch = new BatchSplitRequest();
  batch.requests = [one];
  batch.rightDerive = one.rightDerive;
  return batch;
}

function applySplit(
  peer: Peer,
  splits: BatchSplitRequest,
  sent: Region['regionEpoch'],
  target: ApplyTarget,
): RegionError | undefined {
  const error = orderError(peer, sent);
  if (error !== undefined) return error;
  const result = splitRegion(peer.region, splits);
  if (typeof result === 'string') return { message: result };
  setRegion(peer, result.derived, target);
  // Its new regions need their members.
  peer.raft.announceCommit();
  target.onSplit(peer, result.created);
  return undefined;
}

/** An order that both parts of the epoch must fit, of a region that is not being merged away. */
function orderError({ region, merge }: Peer, sent: Region['regionEpoch']): RegionError | undefined {
  if (!sameEpoch(sent, region.regionEpoch)) return epochNotMatch(sent, region, [region]);
  return merge === undefined ? undefined : proposalInMergingMode(region.id);
}

function applyPrepareMerge(
  peer: Peer,
  index: number,
  { minIndex, target: into }: PrepareMergeRequest,
  sent: Region['regionEpoch'],
  target: ApplyTarget,
): RegionError | undefined {
  const error = orderError(peer, sent);
  if (error !== undefined) return error;
  if (minIndex <= peer.apply.truncatedIndex || minIndex > index) {
    throw new UnknownEntryError(`its merge needs the log from index ${minIndex}, which this replica does not have`);
  }
  const merge = new MergeState();
  merge.minIndex = minIndex;
  merge.target = required(into, 'target');
  merge.commit = index;
  peer.merge = merge;
  setRegion(peer, prepareMerge(peer.region), target);
  // Whatever store leads the target must come to know.
  peer.raft.announceCommit();
  target.onPrepared(peer);
  return undefined;
}

function applyCommitMerge(
  peer: Peer,
  request: CommitMergeRequest,
  sent: Region['regionEpoch'],
  target: ApplyTarget,
): RegionError | Wait | undefined {
  // First: a merge that does not count must not wait for its source.
  const error = orderError(peer, sent);
  if (error !== undefined) return error;
  const named = required(request.source, 'source');
  if (named.id === peer.region.id || !areSiblings(peer.region, named)) {
    throw new UnknownEntryError(`its merge source ${named.id} is not an adjacent region`);
  }
  const source = target.sourceOf(peer, request);
  if (source === undefined) return 'wait';
  assert(areEqual(source.region, named), 'the source of a merge differs here');
  const merged = commitMerge(peer.region, source.region);
  target.onMerge(peer, source, merged);
  setRegion(peer, merged, target);
  peer.raft.announceCommit();
  return undefined;
}

function applyRollbackMerge(peer: Peer, sent: Region['regionEpoch'], target: ApplyTarget): RegionError | undefined {
  const { region, merge } = peer;
  if (merge === undefined || !sameEpoch(sent, region.regionEpoch)) return epochNotMatch(sent, region, [region]);
  peer.merge = undefined;
  setRegion(peer, rollbackMerge(region), target);
  target.onRolledBack(peer);
  return undefined;
}

function applyConfChange(peer: Peer, change: ConfChangeV2, target: ApplyTarget): RegionError | undefined {
  const { header, adminRequest } = RaftCmdRequest.decode(change.context);
  const { region } = peer;
  // What does not fit any more is not told to raft either: its configuration stays that of the region.
  if (header?.regionEpoch?.confVer !== confVer(region)) return epochNotMatch(header?.regionEpoch, region, [region]);
  const inFlashback = flashbackError(region, header, adminRequest);
  if (inFlashback !== undefined) return inFlashback;
  if (peer.merge !== undefined) return proposalInMergingMode(region.id);
  const { changeType, peer: changed } = adminRequest?.changePeer ?? {};
  // Unlike ChangePeerV2, TiKV's ChangePeer command cannot demote a voter.
  const isSimpleAddLearner =
    adminRequest?.cmdType === AdminCmdType.ChangePeer && changeType === ConfChangeType.AddLearnerNode;
  if (isSimpleAddLearner && peerOnStore(region, changed?.storeId ?? 0) !== undefined) {
    return { message: `store ${changed?.storeId} already has a peer of region ${region.id}` };
  }
  const next = changeMembers(region, changesOf(header, adminRequest), rulesOf(header));
  if (typeof next === 'string') return { message: next };
  peer.raft.applyConfChange(change);
  setRegion(peer, next, target);
  if (peerById(next, peer.peerId) === undefined) target.onRemoved(peer);
  return undefined;
}

function changesOf(
  header: RaftRequestHeader | undefined,
  admin: AdminRequest | undefined,
): readonly ChangePeerRequest[] {
  const changes =
    admin?.cmdType === AdminCmdType.ChangePeer && admin.changePeer !== undefined
      ? [admin.changePeer]
      : admin?.changePeerV2?.changes;
  if (changes === undefined) throw new UnknownEntryError('it holds a change of members without changes');
  if (rulesOf(header) === 'tikv' && changes.some(({ peer }) => peer?.isWitness === true)) {
    throw new UnknownEntryError('it holds a change of a witness');
  }
  return changes;
}

function setRegion(peer: Peer, region: Region, target: ApplyTarget): void {
  const before = peer.region;
  peer.region = region;
  if (before.regionEpoch?.version !== region.regionEpoch?.version) peer.buckets = undefined;
  const state = peer.merge === undefined ? PeerState.Normal : PeerState.Merging;
  putRegionState(target.batch, region, state, peer.logEpoch, peer.merge);
  target.onRegion(peer, before);
}
