/**
 * Orders a transaction after the single writes that its client was running when it was called. Such a write would
 * otherwise be retried after the transaction's commit, and undo it.
 *
 * The keys of a transaction are not known in advance, so it holds no latch (`common/latches.ts`) and no call waits for it.
 * It waits for the earlier writes of the keys that it is about to commit or to lock. If one of them has changed a key, an
 * optimistic transaction then conflicts with it, and runs again.
 */
import type { GuardedTransaction } from '../common/callback-guard.ts';
import { KeySet } from '../common/key-index.ts';
import type { FindWrite, Latch, WaitLimits } from '../common/latches.ts';
import type { TxnContext } from './txn-context.ts';
import { TransactionAbortedError } from './txn-errors.ts';

export class EarlierWrites {
  /** The latches with lower positions are earlier. */
  readonly position: number;
  readonly #context: TxnContext;
  /** The writes for which an attempt was aborted instead of waiting. */
  #obstacle: FindWrite | undefined;

  constructor(context: TxnContext, position: number) {
    this.#context = context;
    this.position = position;
  }

  /** HOT: returns the writes that are pending now, or undefined if there are none. */
  static now(context: TxnContext): EarlierWrites | undefined {
    const { order } = context.core;
    return order.hasWrites ? new EarlierWrites(context, order.nextPosition) : undefined;
  }

  /** Selects the writes that name one of these user keys. */
  ofKeys(keys: Iterable<Uint8Array>): FindWrite {
    const set = new KeySet(keys);
    return () => this.#context.core.order.writeBefore(set, this.position);
  }

  /** Selects some earlier writes of `txn`. It skips blocked ones if another transaction holds locks and waits for `txn`. */
  among(latches: readonly Latch[], txn: GuardedTransaction): FindWrite {
    const mayBlock = this.#context.core.guard.lockedKeys(txn).length > 0;
    return () => latches.findLast(({ isReleased, isBlocked }) => !isReleased && !(isBlocked && mayBlock));
  }

  /** Returns the error that ends an attempt which holds locks, because a blocked write may be waiting for them. */
  abortFor(writes: FindWrite): TransactionAbortedError {
    this.#obstacle = writes;
    const text = 'an earlier write of this client to the same key is blocked; await it, and run the transaction again';
    return new TransactionAbortedError(text, true);
  }

  /** Waits for the writes that have aborted the last attempt, which must have released its locks. */
  async waitAfterAbort(limits: WaitLimits): Promise<void> {
    const writes = this.#obstacle;
    this.#obstacle = undefined;
    if (writes !== undefined) await this.#context.core.order.awaitWrites(writes, limits);
  }
}
