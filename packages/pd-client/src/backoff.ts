/** Exponential backoff. Jitter from the `Random` port keeps clients from retrying in lockstep. */
import type { Random } from '@tessera/env';

export interface BackoffPolicy {
  readonly baseMs: number;
  readonly capMs: number;
  /** 'equal' randomizes half of each delay. 'none' is for delays that are too short to need jitter. */
  readonly jitter: 'equal' | 'none';
}

/** Returns the delay before the 0-based retry `attempt`. It starts at the base and doubles up to the cap. */
export function backoffMs(policy: BackoffPolicy, attempt: number, random: Random): number {
  const full = Math.min(policy.capMs, policy.baseMs * 2 ** Math.min(attempt, 30));
  return policy.jitter === 'none' ? full : full / 2 + (full / 2) * (random.u32() / 4_294_967_296);
}
