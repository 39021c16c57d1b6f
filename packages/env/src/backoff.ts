/** Exponential backoff for every retry loop. Each caller decides which errors to retry, and for how long. */
import { assert } from '@tessera/base';
import type { Random } from './ports.ts';

export interface BackoffPolicy {
  readonly baseMs: number;
  readonly capMs: number;
  /** 'equal' randomizes half of each delay, which keeps many clients from retrying in lockstep. Default: 'none'. */
  readonly jitter?: 'equal' | 'none';
}

/** Returns the delay before the 0-based retry `attempt`. It starts at the base and doubles up to the cap. */
export function backoffMs({ baseMs, capMs, jitter }: BackoffPolicy, attempt: number, random?: Random): number {
  assert(attempt >= 0, 'retries are counted from zero');
  const full = Math.min(capMs, baseMs * 2 ** Math.min(attempt, 30));
  if (jitter !== 'equal') return full;
  assert(random !== undefined, 'jitter needs the Random port');
  return full / 2 + (full / 2) * (random.u32() / 2 ** 32);
}
