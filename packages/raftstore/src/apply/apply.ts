/**
 * Applies committed entries to the state machine. The data, the applied index and the region state go into one engine
 * batch. The in-memory state changes with it, and no read runs in between. Responses are sent after the batch is
 * written.
 *
 * An entry has the same effect on every replica, because decisions here depend only on the region and the entry. The
 * exception is a region created by a split, whose peer a store may already have created and removed (see `onSplit`).
 *
 * Other replicas may run a later version, or TiKV. An entry that this version does not understand has taken effect
 * there, so it is never skipped. The peer halts before it, and its applied index stays below it.
 */
import { assert } from '@tessera/base';
import { DecodeError } from '@tessera/proto';
import type { SSTMeta } from '@tessera/proto/import_sstpb';
import type { RangeFenceStep, Region } from '@tessera/proto/metapb';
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
import {
  epochNotMatch,
  fencesAfter,
  proposalInMergingMode,
  type RegionError,
  takesOverFlashback,
} from '@tessera/storage';
import { UnknownEntryError } from '../common/errors.ts';
import type { Peer } from '../peer/peer.ts';
import { applyWrites } from '../region/command.ts';
import { putApplyState, putRegionState } from '../region/local-state.ts';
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
  withFences,
  withFlashback,
} from '../region/region.ts';
import type { ApplyContext } from '../store/apply-context.ts';
import { flashbackError, flashbackRegion } from './flashback.ts';
import { type Outcome, tablesOf } from './ingestion.ts';
import { withoutRejectedWrites } from './tikv-write-checks.ts';

/** Receives the effects of applied entries. The store implements it. */
export interface ApplyTarget {
  readonly context: ApplyContext;
  onEntry(regionId: number, entry: Entry): void;
  /** Reports the amount of user data that was added to the batch. */
  onData(bytes: number, keys: number): void;
  onRegion(peer: Peer, before: Region): void;
  /** `created` holds the new regions of a split, and `peer.region` is the remainder. */
  onSplit(peer: Peer, created: readonly Region[]): void;
  /** Requests a hash of the data as of the previous entry. */
  onComputeHash(peer: Peer, context: Uint8Array): void;
  onVerifyHash(peer: Peer, request: VerifyHashRequest): void;
  /** Ingests SST files into the region. Returns 'wait' until the engine has them. */
  onTables(peer: Peer, index: number, metas: readonly SSTMeta[]): Outcome;
  /** PrepareMerge was applied. */
  onPrepared(peer: Peer): void;
  /** RollbackMerge was applied. */
  onRolledBack(peer: Peer): void;
  /** Returns the merge source once it has applied PrepareMerge. Undefined means that `peer` must wait. */
  sourceOf(peer: Peer, request: CommitMergeRequest): Peer | undefined;
  /** Merges `source` into `peer`'s region, which becomes `merged`. Adds the source's tombstone to the batch. */
  onMerge(peer: Peer, source: Peer, merged: Region): void;
  /** The peer was removed from the region. Adds its tombstone to the batch. */
  onRemoved(peer: Peer): void;
  /** The peer cannot apply its next entry. */
  onHalted(peer: Peer): void;
  /** A TiKV leader transfers leadership to `peer` once this entry is applied here. */
  onTransferOrder(peer: Peer, term: number): void;
  /** Entries up to `peer.apply.truncatedIndex` can be dropped once this batch is durable. */
  onTruncated(peer: Peer): void;
}

/** 'wait': the entry cannot be applied yet. 'halted': this version cannot apply it. */
type Wait = 'wait' | 'halted';

/**
 * Applies entries starting at `entries[from]` and returns the total number applied. Stops before an entry that must
 * wait or halts the peer, and after one that destroys the peer or fills the batch to `batchBytes`. The caller notifies raft
 * after it has written the batch.
 */
export function applyEntries(
  peer: Peer,
  { entries }: StorageApply,
  from: number,
  target: ApplyTarget,
  batchBytes: number,
): number {
  const truncatedBefore = peer.apply.truncatedIndex;
  let at = from;
  for (; at < entries.length && (at === from || target.context.workBytes < batchBytes); at++) {
    const entry = entries[at] as Entry;
    assert(entry.index === peer.applied + 1, 'entries are applied in the order of the log, each once');
    const error = applyOrHalt(peer, entry, target);
    if (error === 'wait' || error === 'halted') break;
    peer.advanceApplied(entry.index, entry.term);
    target.onEntry(peer.region.id, entry);
    peer.onEntryApplied(entry.index, entry.term, error, target.context);
    if (peer.destroyed) return at + 1;
  }
  if (at > from) putApplyState(target.context.batch, peer.region.id, peer.apply);
  if (peer.apply.truncatedIndex > truncatedBefore) target.onTruncated(peer);
  return at;
}

function applyOrHalt(peer: Peer, entry: Entry, target: ApplyTarget): RegionError | Wait | undefined {
  const { sizeBytes, count } = target.context.batch;
  try {
    return applyEntry(peer, entry, target);
  } catch (error) {
    if (!(error instanceof UnknownEntryError || error instanceof DecodeError)) throw error;
    // Part of the command may already be in the batch. Region state changes only after a command is fully decoded.
    target.context.batch.rollback(sizeBytes, count);
    peer.halt(entry.index, error.message);
    target.onHalted(peer);
    return 'halted';
  }
}

function applyEntry(peer: Peer, entry: Entry, target: ApplyTarget): RegionError | Wait | undefined {
  const change = decodeConfChange(entry);
  if (change === 'malformed') throw new UnknownEntryError('its membership change cannot be decoded');
  if (change !== undefined) return applyConfChange(peer, change, target);
  // A new leader's first entry.
  if (entry.data.length === 0) return undefined;
  const { region } = peer;
  const { sizeBytes, count } = target.context.batch;
  if (applyWrites(withoutRejectedWrites(entry.data, region), region, target.context.batch)) {
    const bytes = target.context.batch.sizeBytes - sizeBytes;
    const keys = target.context.batch.count - count;
    peer.stats.wrote(bytes, keys);
    target.onData(bytes, keys);
    if (peer.changes !== undefined)
      peer.changes.applied(entry.index, target.context.batch.encoded().subarray(sizeBytes));
    return undefined;
  }
  const { header, adminRequest, requests } = RaftCmdRequest.decode(entry.data);
  const sent = header?.regionEpoch;
  if (adminRequest?.rangeFenceStep !== undefined) {
    return applyFenceStep(peer, adminRequest.rangeFenceStep, sent, entry.term, target);
  }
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
  if (requests.length === 0) throw new UnknownEntryError('its requests cannot be decoded');
  return applyTables(peer, entry.index, requests, target);
}

function applyFenceStep(
  peer: Peer,
  step: RangeFenceStep,
  sent: Region['regionEpoch'],
  term: number,
  target: ApplyTarget,
): RegionError | undefined {
  const { region } = peer;
  const error = orderError(peer, sent);
  if (error !== undefined) return error;
  const fences = fencesAfter(region, step, term);
  if ('error' in fences) return fences.error;
  // The fence of a flashback replaces the state that an interrupted KvPrepareFlashbackToVersion has left.
  const isTakenOver = region.isInFlashback && takesOverFlashback(step);
  setRegion(peer, withFences(isTakenOver ? withFlashback(region, undefined) : region, fences), target);
  return undefined;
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
  peer.stats.grew(bytes, keys);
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
      // Keep the entries that CommitMerge must carry.
      const isKept = peer.merge !== undefined && compactIndex >= peer.merge.minIndex;
      if (
        !isKept &&
        compactTerm !== 0 &&
        compactIndex > peer.apply.truncatedIndex &&
        compactIndex <= peer.apply.applied
      ) {
        peer.truncateLog(compactIndex, compactTerm);
      }
      return undefined;
    }
    // A context selects an on-demand check or a TiKV hash method, which is skipped. Neither command changes any data.
    case AdminCmdType.ComputeHash:
      target.onComputeHash(peer, request.computeHash?.context ?? new Uint8Array());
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
    // These commands have no effect in any version of TiKV.
    case AdminCmdType.InvalidAdmin:
    case AdminCmdType.UpdateGcPeer:
      return { message: 'the admin command has no effect' };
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
  throw new UnknownEntryError(`it contains the unsupported admin command ${name ?? cmdType}`);
}

/** Logs written by old TiKV versions contain single-key Split commands. */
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
  // The new regions need their members on the other stores, so let the followers apply the split promptly.
  peer.raft.announceCommit();
  target.onSplit(peer, result.created);
  target.context.newRegions += result.created.length;
  return undefined;
}

/** Validates an admin command that requires the exact epoch and a region that is not a merge source. */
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
  peer.prepareMerge(merge);
  setRegion(peer, prepareMerge(peer.region), target);
  // The store that leads the target must learn that the merge is prepared.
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
  // Check this first, because a rejected merge must not wait for its source.
  const error = orderError(peer, sent);
  if (error !== undefined) return error;
  const named = required(request.source, 'source');
  if (named.id === peer.region.id || !areSiblings(peer.region, named)) {
    throw new UnknownEntryError(`its merge source ${named.id} is not an adjacent region`);
  }
  const source = target.sourceOf(peer, request);
  if (source === undefined) return 'wait';
  assert(areEqual(source.region, named), 'the local merge source differs from the one in CommitMerge');
  const merged = commitMerge(peer.region, source.region);
  target.onMerge(peer, source, merged);
  setRegion(peer, merged, target);
  peer.raft.announceCommit();
  return undefined;
}

function applyRollbackMerge(peer: Peer, sent: Region['regionEpoch'], target: ApplyTarget): RegionError | undefined {
  const { region, merge } = peer;
  if (merge === undefined || !sameEpoch(sent, region.regionEpoch)) return epochNotMatch(sent, region, [region]);
  peer.rollBackMerge();
  setRegion(peer, rollbackMerge(region), target);
  target.onRolledBack(peer);
  return undefined;
}

function applyConfChange(peer: Peer, change: ConfChangeV2, target: ApplyTarget): RegionError | undefined {
  const { header, adminRequest } = RaftCmdRequest.decode(change.context);
  const { region } = peer;
  // A stale change is not passed to raft either, so raft's configuration always matches the region's.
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
  if (changes === undefined) throw new UnknownEntryError('its membership change has no list of changes');
  if (rulesOf(header) === 'tikv' && changes.some(({ peer }) => peer?.isWitness === true)) {
    throw new UnknownEntryError('it changes a witness peer, which is not supported');
  }
  return changes;
}

function setRegion(peer: Peer, region: Region, target: ApplyTarget): void {
  const before = peer.region;
  peer.setRegion(region);
  const state = peer.merge === undefined ? PeerState.Normal : PeerState.Merging;
  putRegionState(target.context.batch, region, state, peer.logEpoch, peer.merge);
  target.onRegion(peer, before);
}
