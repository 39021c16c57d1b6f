/**
 * What the raft log stores about lost entries. The records are the states of pseudo-regions, so they become durable in
 * order with the votes and entries around them.
 *
 *   0                    the store record, as JSON
 *   2^50 + region id     exists while the region's peer has amnesia: an eraftpb.Message with `commit` and `entries`, in
 *                        which an entry with index 0 precedes each fragment
 */
import { fromUtf8, utf8 } from '@tessera/base';
import type { Region } from '@tessera/proto/metapb';
import { PeerRole } from '@tessera/proto/metapb';
import { Entry, type LogLoss, Message } from '@tessera/raft';
import { PSEUDO_REGION_BASE, type RaftLog } from '@tessera/raft-log';

const STORE_KEY = 0;

/** What this store knows about the raft log of another store (`store-positions.ts`). */
export interface KnownPosition {
  /** The highest position that the store has announced. */
  readonly position: number;
  /** Its latest runs, newest last, each with the highest position that earlier runs had announced. */
  readonly runs: readonly (readonly [incarnation: number, before: number])[];
}

export interface StoreRecord {
  /** Added to the raft log's sequence number, so that the position keeps growing after the log has lost batches. */
  readonly offset: number;
  /** The store may have forgotten peers with ids up to this one. 0 if it has never lost anything. */
  readonly suspectIdMax: number;
  readonly others: readonly (readonly [storeId: number, known: KnownPosition])[];
}

/** The value of `suspectIdMax` until an id is known that was allocated after the loss. */
export const ALL_IDS = Number.MAX_SAFE_INTEGER;
export const UNKNOWN_LOSS: LogLoss = { committed: 0, fragments: [] };

export function readStoreRecord(log: RaftLog): StoreRecord {
  const bytes = log.state(STORE_KEY);
  return bytes === undefined ? { offset: 0, suspectIdMax: 0, others: [] } : JSON.parse(fromUtf8(bytes));
}

export function putStoreRecord(log: RaftLog, record: StoreRecord): void {
  log.putState(STORE_KEY, utf8(JSON.stringify(record)));
}

export function readLoss(log: RaftLog, regionId: number): LogLoss | undefined {
  const bytes = log.state(PSEUDO_REGION_BASE + regionId);
  if (bytes === undefined) return undefined;
  const { commit, entries } = Message.decode(bytes);
  const fragments: Entry[][] = [];
  for (const entry of entries) {
    if (entry.index === 0) fragments.push([]);
    else fragments.at(-1)?.push(entry);
  }
  return { committed: commit, fragments };
}

export function putLoss(log: RaftLog, regionId: number, { committed, fragments }: LogLoss): void {
  const entries = fragments.flatMap((fragment) => [new Entry(), ...fragment]);
  log.putState(PSEUDO_REGION_BASE + regionId, Message.encode({ commit: committed, entries }));
}

export function removeLoss(log: RaftLog, regionId: number): void {
  log.remove(PSEUDO_REGION_BASE + regionId);
}

/** Whether the region's only voter is on this store, so that no other replica can restore what it has lost. */
export function isOnlyVoter({ peers }: Region, storeId: number): boolean {
  return peers.length > 0 && peers.every((peer) => peer.storeId === storeId || peer.role === PeerRole.Learner);
}
