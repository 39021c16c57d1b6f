/** The published type of a store. It is separate so that its declarations import none of the store's components. */
import type { MemoryBudget } from '@tessera/env';
import type { DirectStore } from '@tessera/grpc';

/** @internal Repeats the interface of `SpaceReclaimer`, so that the published declarations need none of its imports. */
interface Reclaimer {
  readonly hasMissedPass: boolean;
  readonly isRepeatingCompaction: boolean;
  readonly mayHaveWork: boolean;
  readonly hasBurst: boolean;
  readonly writtenBytes: number;
  readonly safePoint: bigint;
  releasingMemory(pass: () => Promise<void>): Promise<void>;
  run(isIdle: boolean): Promise<void>;
  /** Whether the store has yet to learn a safe point, which takes several of its polls. */
  awaitsSafePoint(): Promise<boolean>;
  hasLocks(): Promise<boolean>;
}

export interface Store {
  readonly id: number;
  /** The advertised address, which clients get from PD. */
  readonly address: string;
  /** Empty if there is no status port. */
  readonly statusAddress: string;
  /** @internal The memory budget, in which the simulator checks that every reservation is returned. */
  readonly memory: MemoryBudget;
  /** @internal Serves a client in the same process without gRPC. */
  readonly direct: DirectStore;
  /** @internal Reclaims disk space when an embedded database requests it. Only the LSM engine has one. */
  readonly reclaimer: Reclaimer | undefined;
  /** @internal Encrypts the existing files when an embedded database requests it. */
  readonly reencryption: { status(): Promise<{ readonly plaintextBytes: number }>; run(): Promise<void> };
  /** @internal Flushes the log backup of an embedded database. Resolves with whether a region has held its checkpoint back. */
  flushLog(): Promise<boolean>;
  /** Resolves with the error if the store stops because of a failed sync, lost metadata or a violated invariant. */
  readonly stopped: Promise<Error>;
  /**
   * Transfers this store's leaders to other stores, so that clients need not wait for elections after {@link close}. It
   * uses part of `server.graceful-shutdown-timeout`, so call it only directly before closing.
   */
  evictLeaders(): Promise<void>;
  /**
   * Waits for in-flight calls and then stops the store, within `server.graceful-shutdown-timeout` unless the disk
   * hangs. Idempotent.
   */
  close(): Promise<void>;
}
