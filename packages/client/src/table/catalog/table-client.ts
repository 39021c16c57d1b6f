/** The parts of the client that tables use. */
import type { CallOptions } from '../../routing/router.ts';
import type { RunOptions } from '../../txn/run-transaction.ts';
import type { Snapshot } from '../../txn/snapshot.ts';
import type { Transaction } from '../../txn/transaction.ts';
import type { BeginOptions } from '../../txn/txn-options.ts';
import type { Change } from '../../watch/change.ts';
import type { Watch, WatchOptions } from '../../watch/watch.ts';

export interface TableClient {
  begin(options?: BeginOptions): Promise<Transaction>;
  transaction<T>(work: (txn: Transaction) => Promise<T>, options?: RunOptions): Promise<T>;
  snapshot(ts?: bigint, options?: CallOptions): Promise<Snapshot>;
  watch(options: WatchOptions): Watch<Change>;
  deleteRange(start: Uint8Array, end: Uint8Array): Promise<void>;
}

/**
 * The options of the pessimistic transactions that tables run on their own. The locks of a killed process must expire
 * well within the timeout of the application's calls, which wait for them.
 */
export const LOCKING = { pessimistic: true, lockTtlMs: 5000 } as const;
