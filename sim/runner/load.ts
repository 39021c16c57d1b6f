/** A workload: the calls that clients make in a run, and the results that they observed. */
import type { Prng } from '@tessera/base';

export interface Load {
  readonly counts: Readonly<Record<'calls' | 'ok' | 'refused' | 'unknown' | 'undecided', number>>;
  /** One call of one client. */
  act(prng: Prng, client: number): void;
  /** Returns the calls that must succeed at the end. Each is retried until it returns true. */
  lastCalls(prng: Prng): readonly (() => Promise<boolean>)[];
  /** Throws if the observed results violate a guarantee. */
  checkHistory(): void;
}
