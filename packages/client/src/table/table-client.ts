/** The parts of the client that tables use. */
import type { RunOptions } from '../txn/run-transaction.ts';
import type { Snapshot } from '../txn/snapshot.ts';
import type { Transaction } from '../txn/transaction.ts';

export interface TableClient {
  transaction<T>(work: (txn: Transaction) => Promise<T>, options?: RunOptions): Promise<T>;
  snapshot(): Promise<Snapshot>;
  deleteRange(start: Uint8Array, end: Uint8Array): Promise<void>;
}
