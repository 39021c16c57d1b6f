/**
 * Finds the writes of a transaction that have failed without the application noticing, so that the commit fails too.
 *
 * A write returns a subclass of Promise, whose `then` reveals who receives its error. The error is handled if
 *
 *   - the application has passed a function of its own to `catch`, or as the second argument of `then`, or
 *   - `await` or a combinator such as `Promise.all` has received it before the callback returned or `commit` was called.
 *     One that receives it later belongs to code that nothing waits for, as in `rows.forEach(async (row) => ...)`.
 */
import type { Tasks } from '@tessera/env';

type Handler = (error: unknown) => unknown;

interface Write {
  readonly tracker: WriteTracker;
  hasFailed: boolean;
  error: unknown;
  /** The rejection handlers of its promise, and of the promises that pass its error on. */
  readonly handlers: Handler[];
}

class WritePromise<T> extends Promise<T> {
  #write: Write | undefined;

  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  static following<T>(source: Promise<T>, write: Write): WritePromise<T> {
    const promise: WritePromise<T> = new WritePromise<T>((resolve, reject) => {
      source.then(resolve, (error: unknown) => {
        // The commit reports the error, so it must not end the process as an unhandled rejection.
        if (write.hasFailed) void Promise.prototype.then.call(promise, undefined, ignore);
        reject(error);
      });
    });
    promise.#write = write;
    return promise;
  }

  // biome-ignore lint/suspicious/noThenProperty: it is a promise
  override then<A = T, B = never>(
    onValue?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    const write = this.#write;
    if (write === undefined) return super.then(onValue, onError);
    if (typeof onError !== 'function') return WritePromise.following(super.then(onValue), write);
    write.handlers.push(onError);
    return super.then(onValue, (error: unknown) => {
      write.tracker.noteReceived(write);
      return onError(error);
    });
  }

  override finally(onSettled?: (() => void) | null): Promise<T> {
    const write = this.#write;
    return write === undefined
      ? super.finally(onSettled)
      : WritePromise.following(super.then().finally(onSettled), write);
  }
}

function ignore(): void {}

/** The resolving functions that the engine passes to `then` are the only native functions without a name. */
function isApplicationHandler(handler: Handler): boolean {
  return handler.name !== '' || !Function.prototype.toString.call(handler).endsWith('{ [native code] }');
}

export class WriteTracker {
  readonly #tasks: Pick<Tasks, 'defer'>;
  readonly #failed = new Set<Write>();
  #pending = 0;
  #idle: PromiseWithResolvers<void> | undefined;
  /** Whether the application's code has returned, and only the transaction waits for the writes. */
  #isSettling = false;

  constructor(tasks: Pick<Tasks, 'defer'>) {
    this.#tasks = tasks;
  }

  /** Whether {@link settle} has nothing to wait for or to report. */
  get isSettled(): boolean {
    return this.#pending === 0 && this.#failed.size === 0;
  }

  /** Returns the promise to give to the application instead of `result`. */
  track<T>(result: Promise<T>): Promise<T> {
    const write: Write = { tracker: this, hasFailed: false, error: undefined, handlers: [] };
    this.#pending++;
    result.then(this.#noteEnded, (error: unknown) => {
      write.hasFailed = true;
      write.error = error;
      this.#failed.add(write);
      this.#noteEnded();
    });
    return WritePromise.following(result, write);
  }

  /** Makes {@link settle} wait for a read, which a write may follow. Its error counts only if it arrives during that wait. */
  trackRead(result: Promise<unknown>): void {
    this.#pending++;
    result.then(this.#noteEnded, this.#noteFailedRead);
  }

  readonly #noteFailedRead = (error: unknown): void => {
    if (this.#isSettling) this.#failed.add({ tracker: this, hasFailed: true, error, handlers: [] });
    this.#noteEnded();
  };

  readonly #noteEnded = (): void => {
    if (--this.#pending === 0) this.#idle?.resolve();
  };

  noteReceived(write: Write): void {
    if (!this.#isSettling) this.#failed.delete(write);
  }

  /** Call it as soon as the application's code has returned, if {@link settle} follows only later. */
  beginSettling(): void {
    this.#isSettling = true;
  }

  /** Waits for the pending calls and for those that follow them directly. Rejects with the first unhandled error. */
  async settle(): Promise<void> {
    this.#isSettling = true;
    while (this.#pending > 0) {
      await (this.#idle = Promise.withResolvers()).promise;
      await new Promise<void>((resolve) => this.#tasks.defer(resolve));
    }
    for (const write of this.#failed) {
      if (!write.handlers.some(isApplicationHandler)) throw write.error;
      this.#failed.delete(write);
    }
    this.#isSettling = false;
  }
}

type WriteName<T> = { [N in keyof T]: T[N] extends (...args: never[]) => Promise<unknown> ? N : never }[keyof T];

/**
 * Declares methods of a class as writes, which `transactionOf` their object tracks. It wraps them, because an `async`
 * method can only return a plain promise.
 */
export function trackWrites<T extends object>(
  prototype: T,
  names: readonly WriteName<T>[],
  transactionOf: (self: T) => { trackWrite<R>(write: Promise<R>): Promise<R> } | undefined,
): void {
  for (const name of names) {
    const method = prototype[name] as (...args: unknown[]) => Promise<unknown>;
    const tracked = function (this: T, ...args: unknown[]): Promise<unknown> {
      const result = method.apply(this, args);
      // A method that was detached from its object has rejected already.
      return (this instanceof prototype.constructor ? transactionOf(this)?.trackWrite(result) : undefined) ?? result;
    };
    Reflect.set(prototype, name, Object.defineProperty(tracked, 'name', { value: name }));
  }
}
