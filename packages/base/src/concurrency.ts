/**
 * Bounded concurrency. No work continues behind its caller's back: after a failure none starts, and the error is thrown
 * once the running calls have settled. Work on regions, which divides as they split, uses the client's `visitRegions`.
 */

/** The maximum number of concurrent calls. A function returns how many calls with items like this one may run together. */
type Concurrency<T> = number | ((item: T) => number);

/** Shares are integers, so that their sums are exact. */
const WHOLE = 2 ** 30;

function shareOf<T>(concurrency: Concurrency<T>, item: T): number {
  return Math.ceil(WHOLE / (typeof concurrency === 'number' ? concurrency : concurrency(item)));
}

/** Like `Promise.all`, but it rejects only when all have settled, so that no work continues after a failure. */
export async function settleAll<T extends readonly unknown[] | []>(
  work: T,
): Promise<{ -readonly [K in keyof T]: Awaited<T[K]> }> {
  await Promise.allSettled(work);
  return await Promise.all(work);
}

/**
 * Calls `work` for each item, with at most `concurrency` calls in flight. The first error is thrown.
 */
export async function runConcurrently<T>(
  items: Iterable<T>,
  concurrency: Concurrency<T>,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const failures: unknown[] = [];
  let used = 0;
  let wake = (): void => {};
  const nextEnd = (): Promise<void> => new Promise((resolve) => (wake = resolve));
  const run = async (item: T, share: number): Promise<void> => {
    used += share;
    try {
      await work(item);
    } catch (error) {
      failures.push(error);
    }
    used -= share;
    wake();
  };
  for (const item of items) {
    while (used >= WHOLE) await nextEnd();
    if (failures.length > 0) break;
    void run(item, shareOf(concurrency, item));
  }
  while (used > 0) await nextEnd();
  if (failures.length > 0) throw failures[0];
}

/**
 * Yields the results of `work` in the order of the items, with at most `concurrency` of them in flight or waiting. When the
 * generator ends, for whatever reason, all calls have settled.
 */
export async function* mapAhead<T, R>(
  items: Iterable<T> | AsyncIterable<T>,
  concurrency: Concurrency<T>,
  work: (item: T) => Promise<R>,
): AsyncGenerator<R> {
  const running: Promise<R>[] = [];
  const shares: number[] = [];
  try {
    for await (const item of items) {
      const result = work(item);
      // The error is thrown when its result is due.
      result.catch(() => {});
      running.push(result);
      shares.push(shareOf(concurrency, item));
      while (shares.reduce((sum, share) => sum + share, 0) >= WHOLE) {
        shares.shift();
        yield await (running.shift() as Promise<R>);
      }
    }
    while (running.length > 0) yield await (running.shift() as Promise<R>);
  } finally {
    await Promise.allSettled(running);
  }
}
