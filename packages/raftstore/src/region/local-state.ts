/**
 * The metadata that a store keeps for its regions, as raft_serverpb messages:
 *
 *   engine, raft CF   RegionLocalState and RaftApplyState, written in the same batch as the data
 *   raft log          RaftLocalState (the hard state), next to the entries
 *
 * The two become durable at different times. With e the engine's state and l the log's, after any crash:
 *
 * - The entries (e.applied, l.last] are in the log, which is compacted only below what the engine has persisted.
 * - If the engine is ahead of the log (a crash between a snapshot's flush and the log reset), the engine wins. See
 *   `repairHardState`.
 */
import { must } from '@tessera/base';
import { applyStateKey, RAFT_INIT_LOG_INDEX, RAFT_INIT_LOG_TERM, regionStateKey } from '@tessera/codec';
import { CF, type KvEngine, runRead, type WriteBatch } from '@tessera/engine';
import type { Region, RegionEpoch } from '@tessera/proto/metapb';
import {
  type MergeState,
  type MergeStateInit,
  PeerState,
  RaftApplyState,
  RaftLocalState,
  RegionLocalState,
} from '@tessera/proto/raft_serverpb';
import { HardState } from '@tessera/raft';

export interface ApplyState {
  readonly applied: number;
  /** The term of the applied entry, stored as `commit_term`. It lets a peer continue without its raft log. */
  readonly appliedTerm?: number | undefined;
  readonly truncatedIndex: number;
  readonly truncatedTerm: number;
}

/** The apply state of a region created by bootstrap or by a split. */
export function initialApplyState(): ApplyState {
  return { applied: RAFT_INIT_LOG_INDEX, truncatedIndex: RAFT_INIT_LOG_INDEX, truncatedTerm: RAFT_INIT_LOG_TERM };
}

export const EMPTY_APPLY_STATE: ApplyState = { applied: 0, truncatedIndex: 0, truncatedTerm: 0 };

/**
 * `logEpoch` is the region's epoch at the start of this peer's log. Every later epoch resulted from entries applied on
 * this store (`merging.ts` relies on that). It is stored as a merged record without a source, which TiKV does not read.
 */
export function putRegionState(
  batch: WriteBatch,
  region: Region,
  state: PeerState,
  logEpoch: RegionEpoch | undefined,
  mergeState?: MergeStateInit,
): void {
  const mergedRecords = [{ targetRegionId: region.id, targetEpoch: logEpoch }];
  const bytes = RegionLocalState.encode({ state, region, mergedRecords, ...(mergeState && { mergeState }) });
  batch.put(CF.raft, regionStateKey(region.id), bytes);
}

export function putApplyState(batch: WriteBatch, regionId: number, state: ApplyState): void {
  const { applied, appliedTerm = 0, truncatedIndex: index, truncatedTerm: term } = state;
  const bytes = RaftApplyState.encode({
    appliedIndex: applied,
    commitIndex: applied,
    commitTerm: appliedTerm,
    truncatedState: { index, term },
  });
  batch.put(CF.raft, applyStateKey(regionId), bytes);
}

/** The record of a removed peer. It keeps the epoch, so that stale messages cannot recreate the peer. */
export interface Tombstone {
  readonly region: Region;
  readonly logEpoch: RegionEpoch | undefined;
  /** If the region was merged: the target as it was before the merge. */
  readonly mergedInto: Region | undefined;
}

export function putTombstone(batch: WriteBatch, { region, logEpoch, mergedInto }: Tombstone): void {
  const mergeState = mergedInto === undefined ? undefined : { target: mergedInto };
  putRegionState(batch, region, PeerState.Tombstone, logEpoch, mergeState);
  batch.delete(CF.raft, applyStateKey(region.id));
}

export function encodeHardState(hardState: HardState, lastIndex: number): Uint8Array {
  return RaftLocalState.encode({ hardState, lastIndex });
}

function newHardState(term: number, vote: number, commit: number): HardState {
  const state = new HardState();
  state.term = term;
  state.vote = vote;
  state.commit = commit;
  return state;
}

/** Returns the hard state to start with: the one in the log, advanced to match the engine's apply state. */
export function repairHardState(bytes: Uint8Array | undefined, apply: ApplyState): HardState {
  const stored = bytes === undefined ? undefined : RaftLocalState.decode(bytes).hardState;
  const term = Math.max(stored?.term ?? 0, apply.truncatedTerm);
  return newHardState(term, stored?.term === term ? stored.vote : 0, Math.max(stored?.commit ?? 0, apply.applied));
}

/**
 * Whether nothing was ever committed in this log. Such a log belongs to a newer peer than the one in the engine's
 * tombstone. That peer is waiting for its first snapshot and must not forget its vote. The log of the removed peer
 * would have a commit index.
 */
export function isOfNewcomer(bytes: Uint8Array | undefined): boolean {
  return bytes !== undefined && RaftLocalState.decode(bytes).hardState?.commit === 0;
}

export interface StoredRegion {
  readonly region: Region;
  readonly state: PeerState;
  readonly apply: ApplyState;
  readonly logEpoch: RegionEpoch | undefined;
  readonly mergeState: MergeState | undefined;
}

/** Loads the state of all regions from the engine, including tombstones. */
export async function loadRegions(engine: KvEngine): Promise<StoredRegion[]> {
  using snapshot = engine.snapshot();
  return await runRead(engine, snapshot, () => {
    const found: StoredRegion[] = [];
    using iterator = snapshot.iterator(CF.raft, { lower: regionStateKey(0) });
    for (iterator.seekToFirst(); iterator.valid; iterator.next()) {
      const { region, state, mergedRecords, mergeState } = RegionLocalState.decode(new Uint8Array(iterator.value()));
      const meta = must(region, 'a stored region state has a region');
      const bytes = snapshot.get(CF.raft, applyStateKey(meta.id));
      const stored = bytes === undefined ? undefined : RaftApplyState.decode(bytes);
      const apply = {
        applied: stored?.appliedIndex ?? 0,
        ...(stored !== undefined && stored.commitTerm > 0 && { appliedTerm: stored.commitTerm }),
        truncatedIndex: stored?.truncatedState?.index ?? 0,
        truncatedTerm: stored?.truncatedState?.term ?? 0,
      };
      // Versions without merge support wrote no such record, so assume that the log starts at the current epoch.
      const record = mergedRecords.find(({ sourceRegionId }) => sourceRegionId === 0);
      found.push({ region: meta, state, apply, logEpoch: record?.targetEpoch ?? meta.regionEpoch, mergeState });
    }
    return found;
  });
}
