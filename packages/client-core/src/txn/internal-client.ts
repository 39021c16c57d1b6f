/**
 * The transactions and snapshots of the client's own work, and of single calls that have passed the guard already
 * (`common/callback-guard.ts`). They may be used while a callback runs.
 */
import { InvalidArgumentError } from '../common/errors.ts';
import type { CallOptions } from '../routing/router.ts';
import { beginTransaction, runTransaction } from './run-transaction.ts';
import { MOVABLE, Snapshot } from './snapshot.ts';
import type { Transaction } from './transaction.ts';
import type { TxnContext } from './txn-context.ts';
import {
  type BeginOptions,
  extraOf,
  type RunOptions,
  readingOf,
  SNAPSHOT_OPTIONS,
  type SnapshotOptions,
} from './txn-options.ts';

export class InternalClient {
  readonly #context: TxnContext;

  constructor(context: TxnContext) {
    this.#context = context;
  }

  begin(options: BeginOptions = {}): Promise<Transaction> {
    return beginTransaction(this.#context, options);
  }

  /** With `isOrdered`, the transaction follows the pending writes of its keys (`earlier-writes.ts`). */
  transaction<T>(work: (txn: Transaction) => Promise<T>, options: RunOptions = {}, isOrdered = false): Promise<T> {
    return runTransaction(this.#context, work, options, isOrdered);
  }

  async snapshot(ts?: bigint, options: SnapshotOptions & CallOptions = {}): Promise<Snapshot> {
    if (ts !== undefined && typeof ts !== 'bigint') {
      throw new InvalidArgumentError(
        `snapshot: the first argument must be a bigint timestamp or undefined, not ${typeof ts}; pass options second`,
      );
    }
    SNAPSHOT_OPTIONS.check('snapshot', options);
    const context = this.#context;
    if (ts !== undefined) await context.checkIssued('snapshot', ts, options);
    const readTs =
      ts ?? context.tryTimestamp(options) ?? (await context.timestamp(context.operation('snapshot', options)));
    if (ts === undefined) return new Snapshot(context, readTs, extraOf(options), readingOf(options), MOVABLE);
    return new Snapshot(context, ts, { ...extraOf(options), readsHistory: true }, readingOf(options));
  }
}
