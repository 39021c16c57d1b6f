/** The raftstore's dependencies other than `env`: a transport to other stores and an observer for events. */

import type { ExternalSst, KvEngine, WriteBatch } from '@tessera/engine';
import type { DiskHealth } from '@tessera/env';
import type { SSTMeta } from '@tessera/proto/import_sstpb';
import type { LockInfo } from '@tessera/proto/kvrpcpb';
import type { Region } from '@tessera/proto/metapb';
import type { ReadIndexRequest } from '@tessera/proto/raft_cmdpb';
import type { RaftMessage } from '@tessera/proto/raft_serverpb';
import type { FetchRangeRequestInit, FetchRangeResponse } from '@tessera/proto/tesserapb';
import type { Entry } from '@tessera/raft';
import type { RaftLog } from '@tessera/raft-log';
import type { RaftstoreConfig } from './config.ts';
import type { Proposal } from './proposals.ts';
import type { RaftMemory } from './raft-memory.ts';
import type { StoreKind } from './remote-stores.ts';

export interface RaftStoreOptions {
  readonly storeId: number;
  /** The caller closes the engine and the raft log, after the store. */
  readonly engine: KvEngine;
  readonly raftLog: RaftLog;
  readonly transport: Transport;
  /** The directory for snapshots in transit, exclusive to this store. It is created if it is missing. */
  readonly snapshotDirectory: string;
  /** The stores that PD reports as running TiKV. More can be added later through `RaftStore.remoteStores`. */
  readonly otherStores?: ReadonlyMap<number, StoreKind>;
  /** Pass it if other files are monitored too. By default, the store judges its disk by the raft log's syncs alone. */
  readonly diskHealth?: DiskHealth;
  /** By default, memory is not limited. */
  readonly memory?: RaftMemory;
  readonly observer?: Observer;
  readonly config?: Partial<RaftstoreConfig>;
  /** Without it, an IngestSST entry halts its peer. */
  readonly imports?: ImportedTables;
}

/** The SST files that clients have uploaded to this store for ingestion. */
export interface ImportedTables {
  /** Returns the file's location. Rejects if the file is missing or incomplete. */
  locate(meta: SSTMeta): Promise<ExternalSst>;
  /** Called when the files' data and the applied index are durable. The files can then be deleted. */
  release(metas: readonly SSTMeta[]): void;
}

/** Messages may be lost, and reordered between calls. A method must not call back into the store before it returns. */
export interface Transport {
  /** Sends all messages of one iteration to one store. The transport takes ownership of them. */
  send(storeId: number, messages: readonly RaftMessage[]): void;
  /** Whether so much waits to be sent to the store that no entries should be read from disk for it now. */
  isCongested?(storeId: number): boolean;
  /**
   * Sends `head`, whose raft message carries the snapshot, and then the chunks. Calls `done` exactly once, with true if
   * the other store accepted the whole snapshot.
   */
  sendSnapshot(
    storeId: number,
    head: RaftMessage,
    chunks: AsyncIterable<Uint8Array>,
    done: (delivered: boolean) => void,
  ): void;
  /**
   * Calls `Repairs.serve` on another store. Resolves with undefined if that store does not implement the call, and
   * rejects if it does not respond in time.
   */
  fetchRange?(storeId: number, request: FetchRangeRequestInit): Promise<FetchRangeResponse | undefined>;
}

/**
 * Receives the writes of one region's entries, exactly once and in log order (`Peer.changes`). A peer without a
 * listener has no overhead. The data is not in the engine yet, so reads must wait until the end of the iteration.
 */
export interface ChangeListener {
  /** `operations` is the entry at `index` in `WriteBatch` encoding. It is valid only during the call. */
  applied(index: number, operations: Uint8Array): void;
  /**
   * Called if `applied` throws, after the listener has been detached. The entry is applied regardless. Without this
   * method, the exception stops the store.
   */
  abort?(error: unknown): void;
}

/** Receives events during an iteration. A method must not call back into the store before it returns. */
export interface Observer {
  /** An entry that this store proposed has been applied. */
  proposalApplied?(proposal: Proposal): void;
  /** `leader` is a peer id, or 0 if the leader is unknown. */
  leaderChanged?(region: Region, peerId: number, leader: number, term: number): void;
  /** A region heartbeat to PD is due: a leader was elected, the region changed, or a lagging member caught up. */
  heartbeatDue?(regionId: number): void;
  /** The region is too large and should be split at `keys`. The observer gets ids from PD and proposes the split. */
  splitWanted?(region: Region, keys: readonly Uint8Array[]): void;
  /**
   * Returns an in-memory lock of this leader that conflicts with a transactional replica read. It is called before the
   * read's ReadIndex round starts, so that no later write can commit with a timestamp below the read's.
   */
  readIndex?(regionId: number, request: ReadIndexRequest): LockInfo | undefined;
  /** A split check has finished. */
  splitChecked?(durationMs: number, isWanted: boolean): void;
  /** The peer has had no leader for a long time. PD may know that it was removed: see `removeStalePeer`. */
  leaderMissing?(region: Region, peerId: number): void;
  /** The region's members or key range changed. */
  regionChanged?(region: Region): void;
  split?(derived: Region, created: readonly Region[]): void;
  /** `source` was merged into its neighbor. `target` is the resulting region. */
  merged?(target: Region, source: Region): void;
  /** SST files were ingested into the region on this store. */
  ingested?(region: Region, tables: readonly SSTMeta[]): void;
  destroyed?(regionId: number, peerId: number): void;
  /**
   * Called before a leader transfer. Returns the leader's in-memory pessimistic locks, which are proposed first so that
   * the next leader has them.
   */
  beforeTransfer?(regionId: number): WriteBatch | undefined;
  /**
   * Called before the region is merged into another. Returns its in-memory pessimistic locks. After this call, no lock
   * may be kept only in memory.
   */
  beforeMerge?(regionId: number): WriteBatch | undefined;
  /** The merge announced by `beforeMerge` was rejected or rolled back. */
  mergeOver?(regionId: number): void;
  /** An entry was applied on this store. The simulator's checkers use this. */
  applied?(regionId: number, entry: Entry): void;
  /** To bound a raft log, the leader proposes to drop entries up to `index` that a member has not received. */
  truncationForced?(regionId: number, index: number): void;
  /** The store has detected that its raft log lacks batches that were durable (`amnesia.ts`). */
  logLost?(cause: 'corrupt-log' | 'older-copy', evidence: string): void;
  /**
   * The store continues with replicas that may have lost acknowledged writes. A repair that removes the evidence waits
   * for the result, and does not take place if it rejects.
   */
  writesLost?(cause: 'corrupt-log' | 'older-copy'): Promise<void>;
  /** Called before the remains of corrupt ranges become readable. They stay unreadable if it rejects. */
  beforeLossAccepted?(): Promise<void>;
  /** Called when the remains of corrupt ranges have become readable. */
  lossAccepted?(): void;
  /** The store has stopped after a disk failure or a violated invariant, and serves no more requests. */
  failed?(error: unknown): void;
}
