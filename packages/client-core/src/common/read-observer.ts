/** Reports the reads that a piece of the application's code makes, through any client. Migrations use it. */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { KeySpace } from './key-space.ts';

/** Called with a user key, or with the bounds of a range. The bytes are borrowed for the call. */
export type ReadObserver = (start: Uint8Array, end?: Uint8Array) => void;

const observers = new AsyncLocalStorage<ReadObserver | undefined>();
let running = 0;

/** Calls `work`, and reports its reads to `observer` instead of the caller's observer. Synchronous work costs no promise. */
export function observeReads<T>(observer: ReadObserver | undefined, work: () => T | Promise<T>): T | Promise<T> {
  running++;
  let isPending = false;
  try {
    const result = observers.run(observer, work);
    isPending = typeof (result as Promise<T> | undefined)?.then === 'function';
    return isPending ? Promise.resolve(result).finally(() => running--) : result;
  } finally {
    if (!isPending) running--;
  }
}

// HOT: every read calls this function.
export function reportRead(keys: KeySpace, start: Uint8Array, end?: Uint8Array): void {
  if (running > 0) observers.getStore()?.(keys.userKey(start), end && keys.userKey(end));
}

/** Reports a range of user keys whose contents the application learns without a read of its own. */
export function reportRange(start: Uint8Array, end: Uint8Array): void {
  observers.getStore()?.(start, end);
}
