/** Reads a figure from the operating system, which can fail: on Linux, most of them need /proc and a free descriptor. */

/** Returns a function that never throws. If `measure` fails, it returns the previous value, or `initial`. */
export function statistic<T>(measure: () => T, initial: T): () => T {
  let value = initial;
  return () => {
    try {
      value = measure();
    } catch {
      // The errors differ by platform and sandbox, and none of them is worth more than an outdated figure.
    }
    return value;
  };
}
