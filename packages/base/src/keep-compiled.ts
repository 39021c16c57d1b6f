/**
 * V8 discards optimized code when a garbage collection finds no live instance of a class for which the code was
 * compiled. Bursty work with short-lived objects would be recompiled for each burst, which can cost more than the work
 * itself.
 *
 * V8 also fixes the instance size of a class when it creates the seventh instance. If the first six have just been
 * collected, it reserves no in-object fields, and objects with many private fields stay in dictionary mode from then
 * on. That slows down all code that handles them, also for objects of other classes.
 */
const kept = new Map<unknown, object>();

/**
 * Keeps `done` and everything it references alive until another instance of its class replaces it. Use it only for
 * objects that retain little memory after their work is done.
 */
export function keepCompiled(done: object): void {
  kept.set(done.constructor, done);
}
