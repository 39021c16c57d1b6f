/** Tracks where a call comes from: from a callback that Tessera is waiting for, or from the caller of an earlier call. */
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
    // Before Node.js 24, an enabled storage slows down every promise of the process.
    if (--running === 0) frames.disable();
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

const callers = new AsyncLocalStorage<object>();
/** The marks that have not expired. */
const marks = new Set<object>();

/** Returns the mark of the running code, which {@link currentCaller} also returns until that code awaits something. */
export function markCaller(): object {
  const known = currentCaller();
  if (known !== undefined) return known;
  const mark = {};
  marks.add(mark);
  callers.enterWith(mark);
  void Promise.resolve().then(() => marks.delete(mark) && marks.size === 0 && callers.disable());
  return mark;
}

export function currentCaller(): object | undefined {
  const mark = marks.size === 0 ? undefined : callers.getStore();
  return mark !== undefined && marks.has(mark) ? mark : undefined;
}
