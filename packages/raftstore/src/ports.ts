/** What a store of regions needs from its surroundings besides the ports of `env`: a way to other stores, and a listener for events. */
import type { ExternalTable, KvEngine, WriteBatch } from '@tessera/engine';
import type { SSTMeta } from '@tessera/proto/import_sstpb';
import type { LockInfo } from '@tessera/proto/kvrpcpb';
import type { Region } from '@tessera/proto/metapb';
import type { ReadIndexRequest } from '@tessera/proto/raft_cmdpb';
import type { RaftMessage } from '@tessera/proto/raft_serverpb';
import type { Entry } from '@tessera/raft';
import type { RaftLog } from '@tessera/raft-log';
import type { RaftstoreConfig } from './config.ts';
import type { StoreKind } from './messages/other-stores.ts';
import type { Proposal } from './propose/proposals.ts';

export interface RaftStoreOptions {
  readonly storeId: number;
  /** Both stay the caller's to close, after the store. */
  readonly engine: KvEngine;
  readonly raftLog: RaftLog;
  readonly transport: Transport;
  /** For snapshots on their way; this store's alone. Made when missing. */
  readonly snapshotDirectory: string;
  /** Stores that are not of this release, as PD knows them. More may come to be known later: `RaftStore.others`. */
  readonly otherStores?: ReadonlyMap<number, StoreKind>;
  readonly observer?: Observer;
  readonly config?: Partial<RaftstoreConfig>;
  /** Absent: entries that bring tables stop their regions. */
  readonly imports?: ImportedTables;
}

/** Tables that clients have brought to this store, for entries that make them a part of a region. */
export interface ImportedTables {
  /** Where the table lies. Rejects when it is not here, or not whole. */
  locate(meta: SSTMeta): Promise<ExternalTable>;
  /** The engine has their data on disk, and that it was applied: their files may go. */
  release(metas: readonly SSTMeta[]): void;
}

/** Delivers or loses; order between two calls is not needed. Must not call back into the store before it returns. */
export interface Transport {
  /** Everything of this turn for one store. The messages belong to the transport. */
  send(storeId: number, messages: readonly RaftMessage[]): void;
  /**
   * Sends `head` (its raft message carries the snapshot) and then the chunks. `done` exactly once: true when the other
   * store has taken all of it.
   */
  sendSnapshot(
    storeId: number,
    head: RaftMessage,
    chunks: AsyncIterable<Uint8Array>,
    done: (delivered: boolean) => void,
  ): void;
}

/**
 * Hears what the entries of one region write here, each once and in the order of the log: `Peer.changes`. A peer without one pays nothing.
 * The data is not in the engine yet: whoever wants to read must wait for the end of the turn.
 */
export interface ChangeListener {
  /** `operations` are those of the entry at `index`, as a `WriteBatch` encodes them; borrowed for the call. */
  applied(index: number, operations: Uint8Array): void;
  /**
   * Called if `applied` throws, after the listener has been detached. The entry is applied regardless. Without this
   * method, the exception stops the store.
   */
  abort?(error: unknown): void;
}

/** Events; called inside a turn, must not call back into the store before they return. */
export interface Observer {
  /** An entry that this store proposed has been applied. */
  proposalApplied?(proposal: Proposal): void;
  /** `leader` is a peer id; 0 when none is known. */
  leaderChanged?(region: Region, peerId: number, leader: number, term: number): void;
  /** PD should hear of this region now: its leader began, it changed, or a member that lagged has caught up. */
  heartbeatDue?(regionId: number): void;
  /** The region is too large; `keys` cut it into good pieces. The listener asks PD for ids and orders the split. */
  splitWanted?(region: Region, keys: readonly Uint8Array[]): void;
  /**
   * A replica reads for a transaction, and this leader may hold a lock that is only in its memory: returns that lock. Called before the
   * round that confirms the read begins, so that no later write can be older than the read.
   */
  readIndex?(regionId: number, request: ReadIndexRequest): LockInfo | undefined;
  /** A region was looked at because it has taken much. */
  splitChecked?(durationMs: number, isWanted: boolean): void;
  /** The peer has not heard of a leader for long. PD may know that it is no member any more: see `removeStalePeer`. */
  leaderMissing?(region: Region, peerId: number): void;
  /** Members or range changed. */
  regionChanged?(region: Region): void;
  split?(derived: Region, created: readonly Region[]): void;
  /** `source` was merged into its neighbour, whose region is now `target`. */
  merged?(target: Region, source: Region): void;
  /** Tables that a client has brought are data of the region now, on this store. */
  ingested?(region: Region, tables: readonly SSTMeta[]): void;
  destroyed?(regionId: number, peerId: number): void;
  /**
   * Leadership is about to move to another store. Returns the pessimistic locks that are only in this leader's memory; they are
   * proposed before, so that the next leader has them.
   */
  beforeTransfer?(regionId: number): WriteBatch | undefined;
  /** The same, because the region is about to be merged into another. From here on no lock may be kept only in memory. */
  beforeMerge?(regionId: number): WriteBatch | undefined;
  /** The merge that `beforeMerge` announced does not happen. */
  mergeOver?(regionId: number): void;
  /** An entry took effect on this store: for checkers. */
  applied?(regionId: number, entry: Entry): void;
  /** The store has stopped: a broken disk or a broken invariant. It answers nothing any more. */
  failed?(error: unknown): void;
}
