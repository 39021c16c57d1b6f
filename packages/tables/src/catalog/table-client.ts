/** The parts of the client that tables use. */
import type {
  BeginOptions,
  CallOptions,
  Change,
  RunOptions,
  Snapshot,
  Transaction,
  Watch,
  WatchOptions,
} from '@tessera/client-core';

export interface TableClient {
  begin(options?: BeginOptions): Promise<Transaction>;
  transaction<T>(work: (txn: Transaction) => Promise<T>, options?: RunOptions): Promise<T>;
  snapshot(ts?: bigint, options?: CallOptions): Promise<Snapshot>;
  watch(options: WatchOptions): Watch<Change>;
}

/** For single calls and batches of rows. They write or lock what they depend on, and must not lose to other rows of a range. */
export const SNAPSHOT = { isolation: 'snapshot' } as const;

/**
 * The options of the pessimistic transactions that tables run on their own. The locks of a killed process must expire
 * well within the timeout of the application's calls, which wait for them.
 */
export const LOCKING = { ...SNAPSHOT, pessimistic: true, lockTtlMs: 5000 } as const;
