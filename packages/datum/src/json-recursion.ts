/**
 * Runs recursive functions over JSON on a stack in the heap, so that a deep document cannot overflow the call stack.
 * Such a function is a generator that calls itself with `yield* nested(...)`.
 */
import { type Budget, ITEM_UNITS, type Work } from './budget.ts';
import { checkLimit } from './limits.ts';

/** A function that yields either a nested call to run, or undefined to end the time slice. */
export type Recursion<T> = Generator<Recursion<unknown> | undefined, T, unknown>;

/** The memory of a suspended call, including an empty builder. */
export const FRAME_BYTES = 1024;

export function* nested<T>(call: Recursion<T>): Recursion<T> {
  return (yield call) as T;
}

/** Runs `root` and its nested calls. Each call is charged to the budget. */
export function* recurse<T>(root: Recursion<T>, budget: Budget): Work<T> {
  const stack: Recursion<unknown>[] = [root];
  let returned: unknown;
  for (let top = stack.at(-1); top !== undefined; top = stack.at(-1)) {
    const step = top.next(returned);
    returned = undefined;
    if (step.done === true) {
      stack.pop();
      if (stack.length > 0) budget.allocate(-FRAME_BYTES);
      returned = step.value;
    } else if (step.value !== undefined) {
      checkLimit('jsonDepth', stack.length);
      budget.allocate(FRAME_BYTES);
      stack.push(step.value);
    }
    if (budget.spend(ITEM_UNITS)) yield;
  }
  return returned as T;
}
