/** Waiting as a promise, for loops that are not on a request path. */
import type { Clock } from './ports.ts';

/** Resolves after `delayMs` on `clock`; rejects with the signal's reason as soon as `signal` aborts. */
export function sleep(clock: Pick<Clock, 'setTimer'>, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) {
      reject(signal.reason);
      return;
    }
    const onAbort = (): void => {
      timer.cancel();
      reject(signal?.reason);
    };
    const timer = clock.setTimer(delayMs, () => {
      signal?.removeEventListener('abort', onAbort);
      resolve();
    });
    signal?.addEventListener('abort', onAbort, { once: true });
  });
}

/**
 * Settles like `operation`, or rejects with the signal's reason when it aborts. The operation itself is not cancelled.
 */
export function orAborted<T>(operation: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return operation;
  return new Promise((resolve, reject) => {
    const onAbort = (): void => reject(signal.reason);
    if (signal.aborted) onAbort();
    else signal.addEventListener('abort', onAbort, { once: true });
    operation.then(resolve, reject).finally(() => signal.removeEventListener('abort', onAbort));
  });
}

/**
 * Resolves with true if `operation` resolves within `limitMs`, and otherwise with false. The operation is not
 * cancelled.
 */
export function endsWithin(clock: Clock, limitMs: number, operation: Promise<unknown>): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const timer = clock.setTimer(limitMs, () => resolve(false));
    operation.then(() => resolve(true), reject).finally(() => timer.cancel());
  });
}
