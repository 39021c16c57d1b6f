/** The parts of the client that tables use. */
import type { CallOptions } from '../routing/router.ts';
import type { RunOptions } from '../txn/run-transaction.ts';
import type { Snapshot } from '../txn/snapshot.ts';
import type { Transaction } from '../txn/transaction.ts';
import type { Change } from '../watch/change.ts';
import type { Watch, WatchOptions } from '../watch/watch.ts';

export interface TableClient {
  transaction<T>(work: (txn: Transaction) => Promise<T>, options?: RunOptions): Promise<T>;
  snapshot(ts?: bigint, options?: CallOptions): Promise<Snapshot>;
  watch(options: WatchOptions): Watch<Change>;
  deleteRange(start: Uint8Array, end: Uint8Array): Promise<void>;
}
