/**
 * The view of the store that its components share. Each component extends it with the other components that it needs,
 * so that none depends on the whole store.
 */

import type { FlushOptions, KvEngine } from '@tessera/engine';
import type { DiskHealth, Env } from '@tessera/env';
import type { RaftLog } from '@tessera/raft-log';
import type { RaftstoreConfig } from '../common/config.ts';
import type { Observer } from '../common/ports.ts';
import type { RaftMemory } from '../common/raft-memory.ts';
import type { RemoteStores } from '../common/remote-stores.ts';
import type { Peer } from '../peer/peer.ts';
import type { RegionIndex } from '../peer/region-index.ts';
import type { Tombstone } from '../region/local-state.ts';
import type { ApplyContext } from './apply-context.ts';
import type { ReplicationModeState } from './replication-mode.ts';

export interface StoreCore {
  readonly storeId: number;
  readonly env: Env;
  readonly engine: KvEngine;
  readonly raftLog: RaftLog;
  readonly config: RaftstoreConfig;
  readonly memory: RaftMemory;
  readonly observer: Observer;
  /** The peers by region id. */
  readonly peers: Map<number, Peer>;
  readonly regions: RegionIndex;
  readonly remoteStores: RemoteStores;
  readonly replicationMode: ReplicationModeState;
  /** Regions whose local peer was removed or merged. */
  readonly tombstones: Map<number, Tombstone>;
  /** Regions whose tombstone is not durable yet. No new peer may be created for them. */
  readonly ending: Set<number>;
  readonly diskHealth: DiskHealth;
  /** Whether a graceful shutdown has begun. */
  readonly isStopping: boolean;
  readonly stopped: boolean;
  /** Returns the monotonic time. */
  nowMs(): number;
  /** Schedules the peer for the next iteration of the ready loop. */
  markDirty(peer: Peer): void;
  /** Wakes the peer from hibernation and marks it dirty. */
  activate(peer: Peer): void;
  schedule(): void;
  /** Runs `work` at an entry point of the store. An exception stops the store. */
  guard(work: () => void): void;
  fail(error: unknown): void;
}

/** The view of the store for components that write to the engine. */
export interface WritingStore extends StoreCore {
  readonly applyContext: ApplyContext;
  /** Calls `done` when all previous writes are durable. */
  flushEngine(done: () => void, options?: FlushOptions): void;
}
