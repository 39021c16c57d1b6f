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

/**
 * The options of the pessimistic transactions that tables run on their own. The locks of a killed process must expire
 * well within the timeout of the application's calls, which wait for them.
 */
export const LOCKING = { pessimistic: true, lockTtlMs: 5000 } as const;
