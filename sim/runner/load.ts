/** A workload: the calls that clients make in a run, and the results that they observed. */
import { Prng } from '@tessera/base';

export interface Load {
  readonly counts: Readonly<Record<'calls' | 'ok' | 'refused' | 'unknown' | 'undecided', number>>;
  /** One call of one client. */
  act(prng: Prng, client: number): void;
  /** Returns the calls that must succeed at the end. Each is retried until it returns true. */
  lastCalls(prng: Prng): readonly (() => Promise<boolean>)[];
  /** Throws if the observed results violate a guarantee. */
  checkHistory(): void;
}

/** Runs `second` next to `first`, with this share of its calls. */
export function together(first: Load, second: Load, share = 1 / 3): Load {
  return {
    counts: first.counts,
    act(prng, client) {
      if (prng.chance(share)) second.act(new Prng(prng.u32()), client);
      first.act(prng, client);
    },
    lastCalls: (prng) => [...first.lastCalls(prng), ...second.lastCalls(prng)],
    checkHistory() {
      first.checkHistory();
      second.checkHistory();
    },
  };
}
