/** Waiting for a condition in real time, for all tests and benchmarks. */
import { setTimeout } from 'node:timers/promises';

export interface WaitOptions {
  /** Describes the condition. Default: the code of the probe. */
  readonly what?: string | (() => string);
  /** Default: five minutes, so that the speed of the machine does not matter. */
  readonly timeoutMs?: number;
  readonly pauseMs?: number;
  /** The wait fails at once if one of these processes exits. */
  readonly needs?: readonly { checkAlive(): void }[];
}

/** Repeats `probe` while it throws or returns false, and returns its result. A timeout reports the last exception. */
export async function eventually<T>(
  probe: () => T | false | Promise<T | false>,
  options: WaitOptions = {},
): Promise<T> {
  const { what = `${probe}`, timeoutMs = 300_000, pauseMs = 250, needs = [] } = options;
  for (const endMs = performance.now() + timeoutMs; ; await setTimeout(pauseMs)) {
    let cause: unknown;
    try {
      const result = await probe();
      if (result !== false) return result;
    } catch (error) {
      cause = error;
    }
    for (const one of needs) one.checkAlive();
    if (performance.now() < endMs) continue;
    const condition = typeof what === 'string' ? what : what();
    throw new Error(`timed out after ${timeoutMs} ms waiting until ${condition}${cause ? `: ${cause}` : ''}`, {
      cause,
    });
  }
}
