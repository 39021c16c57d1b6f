/**
 * Assertions detect bugs in Tessera itself. They stay enabled in production, since one with a static message costs 1
 * ns. A failure stops the store, which could otherwise acknowledge or replicate wrong data. The exception is a failure
 * in a request handler, which fails only that request.
 */

export class AssertionError extends Error {
  override name = 'AssertionError';
}

/**
 * Throws {@link AssertionError} if `condition` is false. Pass a static `message`, because it is evaluated on every
 * call.
 */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}

/** Narrows away `undefined`; for values an invariant guarantees. */
export function must<T>(value: T | undefined | null, message: string): T {
  if (value === undefined || value === null) throw new AssertionError(message);
  return value;
}

/** The default branch of an exhaustive switch over a discriminated union. */
export function unreachable(value: never): never {
  throw new AssertionError(`unreachable: ${JSON.stringify(value)}`);
}
