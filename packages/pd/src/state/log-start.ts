/**
 * Determines the state, log and vote with which a member starts. They are normally recovered from the journal. The
 * exceptions are:
 *
 * - In a new cluster, every member creates the same initial snapshot.
 * - A joining member starts empty and receives everything from the leader.
 * - The state in a directory of a release before `SINCE.pdMembers` becomes the initial snapshot of a single-member
 *   cluster.
 * - With `forceNewCluster`, the same happens to the state of a member whose cluster has lost its quorum.
 * - With `rebuild`, the initial snapshot has the state that the stores report.
 * - With `takeOver`, every member creates the same initial snapshot from the state of TiKV's PD.
 */
import { TesseraError } from '@tessera/base';
import type * as pdpb from '@tessera/proto/pdpb';
import { MemberRecord } from '@tessera/proto/pdpeer';
import { ConfState, type Entry, EntryType, HardState } from '@tessera/raft';
import { nextGeneration, skipAhead } from './generation.ts';
import type { Journal } from './journal.ts';
import type { StoredSnapshot } from './journal-format.ts';
import type { Recovered } from './journal-recovery.ts';
import { FIRST_TERM } from './journal-v1.ts';
import { CLUSTER_ID_KEY, Keys } from './keys.ts';
import { headOf, LogStorage } from './log-storage.ts';
import { idOf, raftIdOf } from './members.ts';
import { PdState } from './pd-state.ts';
import { readU64 } from './stored-values.ts';

export interface RecoveryBounds {
  /** The Unix time in milliseconds up to which a lost member may have reserved timestamps. */
  readonly reservedUntilMs: number;
  readonly generationMin: number;
}

export interface Founding {
  /** The ID that this member uses if it has no log yet. */
  readonly memberId: bigint;
  /** The initial members of a new cluster, identical on all of them. Empty for a joining member. */
  readonly members: readonly pdpb.MemberInit[];
  /** Recover from quorum loss by continuing as a single-member cluster with the local data. */
  readonly forceNewCluster?: boolean;
  /** Returns what a recovery of `state` must exceed. Rejects if the state must not be recovered. */
  readonly boundsOfRecovery?: (state: PdState) => Promise<RecoveryBounds>;
  /** Returns the keys and values with which a new member continues a cluster that has lost its PD. */
  readonly rebuild?: (() => Promise<ReadonlyMap<string, Uint8Array>>) | undefined;
  /** Resolves with the state of TiKV's PD once that PD is fenced. */
  readonly takeOver?: (() => Promise<PdState>) | undefined;
  /** Obtains this member's ID from an existing cluster. */
  readonly join?: () => Promise<bigint>;
}

export interface LogStart {
  readonly memberId: bigint;
  readonly state: PdState;
  readonly storage: LogStorage;
  /** The index up to which `state` and `confState` reflect the log. */
  readonly applied: number;
  readonly confState: ConfState;
  readonly hardState: HardState;
  /** Whether the member has run before, and so may have promised a leader not to vote. */
  readonly isRestart: boolean;
}

export async function startLog(journal: Journal, recovered: Recovered, founding: Founding): Promise<LogStart> {
  const { snapshot, entries } = recovered;
  const isNew = snapshot === undefined && entries.length === 0 && !recovered.isOpen;
  if (isNew) return await found(journal, founding);
  if (founding.rebuild !== undefined) {
    const advice = 'Remove --rebuild-from if it has been rebuilt already, or use an empty data directory';
    throw new TesseraError('PD:member:ErrRebuild', `cannot rebuild PD: this member has data. ${advice}`);
  }
  if (recovered.isV1 || founding.forceNewCluster === true) return await startSingleMember(journal, recovered, founding);
  const memberId = recovered.memberId ?? founding.memberId;
  const hardState = recovered.hardState ?? firstHardState(0);
  // The member crashed after writing the snapshot but before creating the log file.
  if (!recovered.isOpen) await begin(journal, memberId, hardState);
  const state = snapshot === undefined ? new PdState() : PdState.decode(snapshot.content);
  return started({ memberId, state, snapshot, entries, hardState, isRestart: true });
}

/** A new log starts after this index, so a member that joins later needs a snapshot and learns the members from it. */
export const FIRST_INDEX = 1;

async function found(journal: Journal, founding: Founding): Promise<LogStart> {
  const { members, join } = founding;
  const memberId = join === undefined ? founding.memberId : await join();
  const state = (await founding.takeOver?.()) ?? new PdState();
  if (members.length === 0) {
    const hardState = firstHardState(0);
    await begin(journal, memberId, hardState);
    return started({ memberId, state, snapshot: undefined, entries: [], hardState, isRestart: false });
  }
  for (const member of members) state.members.put(recordOf(member));
  if (founding.rebuild !== undefined) {
    for (const [key, value] of await founding.rebuild()) state.kv.write(() => state.kv.put(key, value, 0n));
    await markAsRecovered(state, founding);
  }
  return await beginWith(journal, memberId, state, { index: FIRST_INDEX, term: FIRST_TERM, isRestart: false });
}

async function startSingleMember(journal: Journal, recovered: Recovered, founding: Founding): Promise<LogStart> {
  const { snapshot, entries } = recovered;
  const memberId = recovered.memberId ?? founding.memberId;
  const state = snapshot === undefined ? new PdState() : PdState.decode(snapshot.content);
  for (const { entryType, data } of entries) {
    if (entryType === EntryType.EntryNormal && data.length > 0) state.apply(data);
  }
  const self = state.members.get(memberId);
  const [member] = founding.members;
  if (self === undefined && member === undefined) {
    throw new TesseraError(
      'PD:member:ErrForceNewCluster',
      'cannot force a new cluster: this member has no cluster state; use a member that has data',
    );
  }
  // Mark the other members as removed. Their logs have diverged, so they must not interfere if they come back.
  const others = state.members.all().map(idOf);
  const removed = [...state.members.removed(), ...others.filter((id) => id !== memberId)];
  state.members.restore([self ?? recordOf({ ...member, memberId })], removed);
  if (!recovered.isV1) await markAsRecovered(state, founding);
  const last = entries.at(-1);
  const index = Math.max(FIRST_INDEX, last?.index ?? snapshot?.index ?? 0);
  const term = Math.max(FIRST_TERM, recovered.hardState?.term ?? 0, last?.term ?? 0);
  return await beginWith(journal, memberId, state, { index, term, isRestart: true });
}

/** Begins a new generation, which continues after everything that the lost members may have allocated. */
async function markAsRecovered(state: PdState, founding: Founding): Promise<void> {
  const { kv } = state;
  const clusterId = readU64(kv.get(CLUSTER_ID_KEY)?.value);
  if (clusterId === undefined) return;
  const { reservedUntilMs = 0, generationMin = 0 } = (await founding.boundsOfRecovery?.(state)) ?? {};
  const writes = [...skipAhead(kv, new Keys(clusterId), reservedUntilMs), nextGeneration(kv, generationMin)];
  for (const [key, value] of writes) kv.write(() => kv.put(key, value, 0n));
}

async function beginWith(
  journal: Journal,
  memberId: bigint,
  state: PdState,
  at: { readonly index: number; readonly term: number; readonly isRestart: boolean },
): Promise<LogStart> {
  const { index, term, isRestart } = at;
  const confState = new ConfState();
  confState.voters = state.members.all().map((record) => raftIdOf(idOf(record)));
  const hardState = firstHardState(term);
  hardState.commit = index;
  const snapshot = { index, term, confState, hardState, content: state.encode() };
  await begin(journal, memberId, hardState, snapshot);
  return started({ memberId, state, snapshot, entries: [], hardState, isRestart });
}

async function begin(
  journal: Journal,
  memberId: bigint,
  hardState: HardState,
  snapshot?: StoredSnapshot,
): Promise<void> {
  if (await journal.begin(memberId, hardState, snapshot)) return;
  throw new TesseraError(
    'PD:storage:ErrDiskFull',
    'no space left on the disk to initialize the PD journal: free some disk space',
  );
}

function recordOf(member: pdpb.MemberInit): MemberRecord {
  return MemberRecord.decode(MemberRecord.encode({ member }));
}

function firstHardState(term: number): HardState {
  const hardState = new HardState();
  hardState.term = term;
  return hardState;
}

function started(parts: {
  readonly memberId: bigint;
  readonly state: PdState;
  readonly snapshot: StoredSnapshot | undefined;
  readonly entries: readonly Entry[];
  readonly hardState: HardState;
  readonly isRestart: boolean;
}): LogStart {
  const { memberId, state, snapshot, entries, hardState, isRestart } = parts;
  const storage = new LogStorage();
  const confState = snapshot?.confState ?? new ConfState();
  if (snapshot !== undefined) storage.applySnapshot(headOf(snapshot));
  storage.append(entries);
  // A torn last frame may have held the last committed entries.
  hardState.commit = Math.min(hardState.commit, storage.lastIndex());
  storage.setHardState(hardState);
  return { memberId, state, storage, applied: snapshot?.index ?? 0, confState, hardState, isRestart };
}
