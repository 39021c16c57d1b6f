/**
 * The interface between commands and replication, implemented by `raftstore`. A read is granted under the leader lease
 * or after a ReadIndex round. A write completes when it is committed and applied.
 *
 * All keys are data keys with the 'z' prefix, so that they are not copied again on their way to the engine.
 */
import type { EngineSnapshot, KvEngine, WriteBatch } from '@tessera/engine';
import type { ReadIndexRequestInit } from '@tessera/proto/raft_cmdpb';
import type { errorpb, kvrpcpb, metapb } from './messages.ts';
import type { ReadFlow } from './read-load.ts';

export type RegionError = errorpb.ErrorInit;

/** A point-in-time view of one region. */
export interface RegionSnapshot {
  readonly kind: 'snapshot';
  /** Used to `load` missing blocks. */
  readonly engine: KvEngine;
  /**
   * Also contains other regions, so reads must stay within `region`. Valid until the end of this event-loop iteration
   * or the next write, whichever comes first.
   */
  readonly data: EngineSnapshot;
  readonly region: metapb.Region;
  /** The index of the last entry applied to `data`. Two snapshots with the same index have the same region data. */
  readonly appliedIndex: number;
  /** The term in which the snapshot was granted. A write that depends on it must be proposed in the same term. */
  readonly term: number;
  /** Reads add their statistics here. */
  readonly flow: ReadFlow;
  /** Keeps `data` valid for longer. Each `retain` needs one `release`. */
  retain(): void;
  release(): void;
}

/** The region cannot serve the request (wrong leader, stale epoch or a key out of range). Respond with the error. */
export interface RegionRejection {
  readonly kind: 'refused';
  readonly error: RegionError;
  /** A replica read encountered a lock in the leader's memory. Respond with this lock instead of the error. */
  readonly locked?: kvrpcpb.LockInfo;
}

/** Leadership must be confirmed first. */
export interface ReadWait {
  readonly kind: 'wait';
  /** The monotonic time at which the ReadIndex request was sent, or 0 if none is needed or it has not been sent yet. */
  readonly requestedMs?: number;
  /** Calls back exactly once, asynchronously. */
  onReady(callback: (grant: RegionSnapshot | RegionRejection) => void): void;
}

export type ReadGrant = RegionSnapshot | RegionRejection | ReadWait;

/** Receives the outcome of a write. */
export interface WriteListener {
  /**
   * Called exactly once, possibly before `write` returns. Without an error, the write is committed, applied and visible
   * to later reads.
   */
  written(error: RegionError | undefined, stages?: WriteStages): void;
  /** Called before `write` returns if flow control delays the write, which is then not proposed yet. */
  held?(): void;
  /** Called when the flow control delay ends and the write is proposed. */
  throttled?(waitedMs: number): void;
}

/**
 * The monotonic times at which a write reached each stage, or 0 if unknown. The writes of one Raft entry share this
 * object, so it must not be modified.
 */
export interface WriteStages {
  readonly proposedMs: number;
  /** When the write was on this store's disk. */
  readonly persistedMs: number;
  readonly committedMs: number;
  readonly appliedMs: number;
}

export interface RaftKv {
  /**
   * Returns the error with which a write with this context would be rejected now, or undefined if it would be accepted.
   */
  check(context: kvrpcpb.Context): RegionError | undefined;
  /**
   * Checks the context and grants a snapshot that includes all acknowledged writes, even those of the current
   * event-loop iteration. With `lockCheck`, a replica read (`replicaRead`) has the leader check its in-memory locks and
   * record the read timestamp. `readTs` declares that nothing newer will be read.
   */
  read(context: kvrpcpb.Context, lockCheck?: ReadIndexRequestInit, readTs?: bigint): ReadGrant;
  /**
   * Returns this peer's local data, however stale and whether or not it is the leader, for reads below its safe
   * timestamp.
   */
  readLocal(context: kvrpcpb.Context, readTs?: bigint): RegionSnapshot | RegionRejection;
  /**
   * Checks the context, the keys and the size, and then writes `batch` atomically. The batch is borrowed for the call.
   * If `term` is given (that of the snapshot which the batch depends on), the write fails with StaleCommand if the term
   * has changed.
   */
  write(context: kvrpcpb.Context, batch: WriteBatch, listener: WriteListener, term?: number): void;
  /**
   * Returns whether a split of the region, or a merge into it, is pending. A write proposed now would follow it in the
   * log and be rejected.
   */
  changesRange(regionId: number): boolean;
  /**
   * Puts the region into the flashback state, where it accepts only commands with a `flashbackContext` and reads before
   * `startTs`. 0n returns it to normal. Both changes survive restarts and are idempotent. Absent if flashback is
   * unsupported.
   */
  setFlashback?(context: kvrpcpb.Context, startTs: bigint, listener: WriteListener): void;
  /** Applies a step to the region's range fences, on all replicas. Absent if range fences are unsupported. */
  stepFence?(context: kvrpcpb.Context, step: metapb.RangeFenceStepInit, listener: WriteListener): void;
}
