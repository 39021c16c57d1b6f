/**
 * Turns a corrupt raft log into a consistent one at startup. A lost batch may have belonged to any region, so every
 * peer of the store gets amnesia (`liveness/amnesia.ts`).
 *
 *   1. Record the loss of each region, with the entries that are readable after a gap.
 *   2. Where the log no longer reaches back to the engine's truncated index, move that index forward.
 *   3. Rewrite each region's log as the entries that continue its applied state, and retire the old segments.
 *
 * Each step is durable before the next. After a crash in between, the next start finds the corruption or the records.
 */
import { WriteBatch } from '@tessera/engine';
import { PeerState } from '@tessera/proto/raft_serverpb';
import { Entry, type LogLoss } from '@tessera/raft';
import { type LogEntry, PSEUDO_REGION_BASE, type RaftLog, RaftLogError } from '@tessera/raft-log';
import { ALL_IDS, isOnlyVoter, putLoss, putStoreRecord, readLoss, readStoreRecord } from '../region/amnesia-record.ts';
import {
  type ApplyState,
  encodeHardState,
  putApplyState,
  repairHardState,
  type StoredRegion,
} from '../region/local-state.ts';
import type { StoreCore } from '../store/store-core.ts';

/** The rewritten log is synced in batches of about this size. */
const BATCH_BYTES = 4 << 20; // DRAWN: 512

/** Returns the regions with their repaired apply states, and a description of the corruption if there was any. */
export async function repairLog(
  store: StoreCore,
  stored: readonly StoredRegion[],
): Promise<{ readonly regions: readonly StoredRegion[]; readonly corruption: string | undefined }> {
  const { raftLog: log, config, engine } = store;
  const live = stored.filter(({ state }) => state !== PeerState.Tombstone);
  const alone = live.find(({ region }) => isOnlyVoter(region, store.storeId));
  // An only voter creates a missing region again when it replays the split.
  const corruption =
    log.damage[0]?.message ??
    findContradiction(log, stored) ??
    (alone === undefined ? findMissingRegion(log, stored) : undefined);
  if (corruption !== undefined && alone !== undefined && !config.acceptsLogLoss) {
    throw new RaftLogError(
      'KV:RaftLog:Corruption',
      `${corruption}. Region ${alone.region.id} has no other replica, so acknowledged writes may be lost. Put ` +
        'intact files back, restore a backup, or start once with ' +
        'raft-engine.recovery-mode = "tolerate-any-corruption" to continue without them.',
    );
  }
  const isIncomplete = corruption !== undefined || live.some(({ region }) => readLoss(log, region.id) !== undefined);
  if (isIncomplete && config.acceptsLogLoss) await store.observer.writesLost?.('corrupt-log');
  await engine.damage?.clearLeftovers(corruption !== undefined);
  if (corruption === undefined) return { regions: recordAppliedTerms(store, stored), corruption };

  const applies = new Map<number, ApplyState>();
  for (const { region, apply } of live) {
    const salvaged = await salvage(log, region.id, apply, corruption);
    applies.set(region.id, salvaged.apply);
    putLoss(log, region.id, salvaged.loss);
    if (log.pendingBytes > BATCH_BYTES) await log.flushed();
  }
  putStoreRecord(log, { ...readStoreRecord(log), suspectIdMax: ALL_IDS });
  await log.flushed();

  const batch = new WriteBatch();
  for (const [regionId, apply] of applies) putApplyState(batch, regionId, apply);
  if (batch.count > 0) engine.write(batch);
  await engine.flush();

  for (const regionId of new Set([...log.regions(), ...applies.keys()])) {
    if (regionId === 0 || regionId >= PSEUDO_REGION_BASE) continue;
    await rewrite(log, regionId, applies.get(regionId), corruption);
    if (log.pendingBytes > BATCH_BYTES) await log.flushed();
  }
  await log.flushed();
  await log.dropDamaged();
  return { regions: stored.map((one) => ({ ...one, apply: applies.get(one.region.id) ?? one.apply })), corruption };
}

/** Finds a loss that left the log itself intact, such as a deleted directory or an older copy of the log or engine. */
function findContradiction(log: RaftLog, stored: readonly StoredRegion[]): string | undefined {
  if (log.isNew && stored.length > 0) return 'the raft log is missing';
  for (const { region, state, apply } of stored) {
    if (state === PeerState.Tombstone) continue;
    const last = Math.max(log.lastIndex(region.id) ?? 0, apply.truncatedIndex);
    const first = log.firstIndex(region.id) ?? 0;
    const { commit } = repairHardState(log.state(region.id), apply);
    if (commit > last) return `the raft log of region ${region.id} ends at entry ${last}, but ${commit} is committed`;
    if (first > apply.truncatedIndex + 1) {
      return `the raft log of region ${region.id} lacks the entries ${apply.truncatedIndex + 1} to ${first - 1}`;
    }
  }
  return undefined;
}

function findMissingRegion(log: RaftLog, stored: readonly StoredRegion[]): string | undefined {
  const known = new Set(stored.map(({ region }) => region.id));
  for (const regionId of log.regions()) {
    const isUnknown = regionId > 0 && regionId < PSEUDO_REGION_BASE && !known.has(regionId);
    if (isUnknown && log.lastIndex(regionId) !== undefined)
      return `the engine lacks region ${regionId} of the raft log`;
  }
  return undefined;
}

/**
 * Releases before `SINCE.appliedTerms` did not store the term of the applied entry, without which a lost log cannot be
 * restarted.
 */
function recordAppliedTerms({ raftLog, engine }: StoreCore, stored: readonly StoredRegion[]): StoredRegion[] {
  const batch = new WriteBatch();
  const regions = stored.map((one) => {
    if (one.apply.appliedTerm !== undefined || one.apply.applied === one.apply.truncatedIndex) return one;
    const apply = { ...one.apply, appliedTerm: raftLog.term(one.region.id, one.apply.applied) };
    putApplyState(batch, one.region.id, apply);
    return { ...one, apply };
  });
  if (batch.count > 0) engine.write(batch);
  return regions;
}

interface Salvaged {
  readonly apply: ApplyState;
  /** The entries that continue `apply.truncatedIndex`. */
  readonly entries: readonly LogEntry[];
  readonly loss: LogLoss;
}

async function salvage(log: RaftLog, regionId: number, apply: ApplyState, corruption: string): Promise<Salvaged> {
  const { applied, truncatedIndex, truncatedTerm } = apply;
  const runs = await log.salvage(regionId, truncatedIndex);
  const inLog = runs.flat().find(({ index }) => index === applied)?.term;
  const appliedTerm = applied === truncatedIndex ? truncatedTerm : (apply.appliedTerm ?? inLog);
  if (appliedTerm === undefined) {
    throw new RaftLogError(
      'KV:RaftLog:Corruption',
      `${corruption}. An earlier release wrote the state of region ${regionId}, which cannot be repaired without ` +
        `entry ${applied}. Replace this store with \`tessera store --replace\`.`,
    );
  }
  const continues = ([first]: readonly LogEntry[]): boolean =>
    first?.index === applied + 1 &&
    (applied === truncatedIndex ? first.term >= appliedTerm : first.term === appliedTerm);
  const run =
    runs.find((one) => one.some(({ index, term }) => index === applied && term === appliedTerm)) ??
    runs.find(continues) ??
    [];
  const [first] = run;
  let start = { index: applied, term: appliedTerm };
  if (first !== undefined && first.index <= truncatedIndex + 1) start = { index: truncatedIndex, term: truncatedTerm };
  else if (first !== undefined && first.index < applied) start = first;

  const earlier = readLoss(log, regionId);
  const found = runs
    .filter((one) => one !== run)
    .map((one) => one.filter(({ index }) => index >= applied).map(({ data }) => Entry.decode(data)));
  // A repair that was interrupted has recorded the same fragments already.
  const fragments = new Map<string, readonly Entry[]>();
  for (const one of [...(earlier?.fragments ?? []), ...found]) {
    const last = one.at(-1);
    if (last !== undefined && last.index > applied) fragments.set(`${last.term}/${last.index}/${one.length}`, one);
  }
  return {
    apply: { applied, appliedTerm, truncatedIndex: start.index, truncatedTerm: start.term },
    entries: run.filter(({ index }) => index > start.index),
    loss: {
      committed: Math.max(earlier?.committed ?? 0, repairHardState(log.state(regionId), apply).commit),
      fragments: [...fragments.values()],
    },
  };
}

/** `apply` is undefined if the engine has no data of the region. Only the term and the vote are then kept. */
async function rewrite(
  log: RaftLog,
  regionId: number,
  apply: ApplyState | undefined,
  corruption: string,
): Promise<void> {
  const entries = apply === undefined ? [] : (await salvage(log, regionId, apply, corruption)).entries;
  const bytes = log.state(regionId);
  const hardState = repairHardState(bytes, { applied: 0, truncatedIndex: 0, truncatedTerm: 0 });
  const term = Math.max(entries.at(-1)?.term ?? 0, apply?.appliedTerm ?? 0);
  if (term > hardState.term) Object.assign(hardState, { term, vote: 0 });
  // A lost batch may have overwritten the entries after the applied index, so they do not count as committed.
  hardState.commit = apply?.applied ?? 0;
  const lastIndex = entries.at(-1)?.index ?? apply?.applied ?? 0;
  log.remove(regionId);
  log.append(regionId, entries);
  log.putState(regionId, encodeHardState(hardState, lastIndex));
}
