/**
 * V8 throws optimised code away when it collects garbage and finds no object of a class that the code was made for. Work that comes in bursts, with
 * objects that live as long as a burst, would be compiled again each time, which can cost more than the work.
 *
 * V8 also fixes the size of a class's objects when it makes the seventh. If it has just collected the other six, it leaves no room for fields, and objects
 * with many private fields are dictionaries from then on. That slows down all code that they pass through, also for objects of other classes.
 */
const kept = new Map<unknown, object>();

/** The object, and whatever it refers to, lives until the next one of its class comes. Only for objects that hold little when their work is done. */
export function keepCompiled(done: object): void {
  kept.set(done.constructor, done);
}
