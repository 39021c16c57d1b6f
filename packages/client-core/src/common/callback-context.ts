/** Tracks where a call comes from: from a callback that Tessera is waiting for, or from the task of an earlier call. */
import { AsyncLocalStorage } from 'node:async_hooks';

interface Frame {
  /** What runs the callback. It is cleared when the callback has finished, because its timers keep the frame. */
  owner: object | undefined;
  readonly outer: Frame | undefined;
}

const frames = new AsyncLocalStorage<Frame>();
let running = 0;

/** Calls `callback`. Until its result settles, {@link isInCallbackOf} is true for `owner` in all code that it starts. */
export function runCallback<T>(owner: object, callback: () => T | Promise<T>): T | Promise<T> {
  let outer = frames.getStore();
  while (outer !== undefined && outer.owner === undefined) outer = outer.outer;
  const frame: Frame = { owner, outer };
  const finish = (): void => {
    frame.owner = undefined;
    running--;
  };
  running++;
  let isPending = false;
  try {
    const result = frames.run(frame, callback);
    isPending = typeof (result as Promise<T> | undefined)?.then === 'function';
    return isPending ? Promise.resolve(result).finally(finish) : result;
  } finally {
    if (!isPending) finish();
  }
}

export function isInCallbackOf(owner: object): boolean {
  let frame = running === 0 ? undefined : frames.getStore();
  while (frame !== undefined && frame.owner !== owner) frame = frame.outer;
  return frame !== undefined;
}

/** A value that belongs to the running code and to all that it awaits or starts from now on, until it is cleared. */
export class TaskLocal<T extends object> {
  readonly #storage = new AsyncLocalStorage<T>();
  readonly #values = new Set<T>();
  /** Stands in until the next microtask, because another storage's `run` hides the value from the code that has called it. */
  #recent: T | undefined;

  get(): T | undefined {
    const value = this.#values.size === 0 ? undefined : this.#storage.getStore();
    return value !== undefined && this.#values.has(value) ? value : this.#recent;
  }

  /** A brief value is cleared as soon as the running code awaits something. */
  set(value: T, isBrief: boolean): void {
    this.#values.add(value);
    this.#storage.enterWith(value);
    this.#recent = isBrief ? undefined : value;
    void Promise.resolve().then(() => (isBrief ? this.clear(value) : (this.#recent = undefined)));
  }

  clear(value: T): void {
    if (this.#values.delete(value) && this.#values.size === 0) this.#storage.disable();
  }
}
