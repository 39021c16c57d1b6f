/**
 * Rejects the calls that a transaction's callback makes on its own client without making them part of the transaction.
 * Such a write would survive a rollback and be repeated by a retry, and such a read would not be validated.
 *
 * Only the application's entry points call {@link CallbackGuard.check}. The client's own work, such as reserving IDs or
 * reading a table's definition, uses `InternalClient`, which has no guard.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { InvalidArgumentError } from './errors.ts';

/** The parts of a transaction that the calls from its callback need. */
export interface GuardedTransaction {
  readonly state: string;
  /** Returns the user keys on which the transaction holds pessimistic locks. */
  lockedKeys(): Uint8Array[];
  trackWrite<T>(write: Promise<T>): Promise<T>;
}

interface Frame {
  readonly guard: CallbackGuard;
  /** It is cleared when the callback has finished, because the timers that it has started keep the frame. */
  txn: GuardedTransaction | undefined;
}

/** A callback that has started the running code, and whether that code has left its transaction. */
interface Caller {
  readonly frame: Frame;
  readonly isOutside: boolean;
}

const NO_CALLERS: readonly Caller[] = [];
const callers = new AsyncLocalStorage<readonly Caller[]>({ defaultValue: NO_CALLERS });

function runningCallers(): readonly Caller[] {
  const all = callers.getStore() ?? NO_CALLERS;
  return all.length === 0 ? all : all.filter(({ frame }) => frame.txn?.state === 'active');
}

/** Calls `work` outside of the callback of `txn`, or else of all callbacks. This extends to all code that it starts. */
export function outsideCallbacks<T>(work: () => T, txn?: GuardedTransaction): T {
  const running = runningCallers();
  if (running.length === 0) return work();
  const leave = (caller: Caller): Caller =>
    txn === undefined || caller.frame.txn === txn ? { frame: caller.frame, isOutside: true } : caller;
  return callers.run(running.map(leave), work);
}

export class CallbackGuard {
  #running = 0;

  /** Calls `callback`, and guards all code that it starts until its result has settled. */
  async run<T>(txn: GuardedTransaction, callback: () => T | Promise<T>, onReturn: () => void): Promise<T> {
    const frame: Frame = { guard: this, txn };
    this.#running++;
    try {
      return await callers.run([...runningCallers(), { frame, isOutside: false }], callback);
    } finally {
      frame.txn = undefined;
      this.#running--;
      onReturn();
    }
  }

  /** HOT: the transaction whose callback has made the current call, unless the call is meant to be outside of it. */
  get current(): GuardedTransaction | undefined {
    if (this.#running === 0) return undefined;
    for (const { frame, isOutside } of callers.getStore() ?? NO_CALLERS)
      if (frame.guard === this && !isOutside && frame.txn?.state === 'active') return frame.txn;
    return undefined;
  }

  /** Throws InvalidArgumentError if a callback has made the current call. `table` is the name of the call's table. */
  check(method: string, table?: string): void {
    if (this.current !== undefined) throw strayCall(method, table);
  }

  /** Returns the user keys that stay locked while the callbacks that have made the current call are waiting for it. */
  lockedKeys(except?: GuardedTransaction): Uint8Array[] {
    const frames = runningCallers().filter(({ frame }) => frame.guard === this && frame.txn !== except);
    return frames.flatMap(({ frame }) => frame.txn?.lockedKeys() ?? []);
  }
}

export function strayCall(method: string, table?: string): InvalidArgumentError {
  const call = table === undefined ? method : `${method} of the table ${table}`;
  return new InvalidArgumentError(
    `${call} was called in a transaction's callback, but is not part of that transaction; use tx or within(tx), or ` +
      'wrap the call in tx.outside(() => ...) if it is meant to be independent',
  );
}
