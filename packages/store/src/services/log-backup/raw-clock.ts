/**
 * Determines up to which timestamp a region's raw keys are in the log (API V2). A store allocates timestamps for raw
 * writes in advance, so a write in flight can be older than PD's current timestamp, and no lock reveals it.
 */
import type { RegionLog } from './region-log.ts';

export interface RawClock {
  /** Returns a timestamp below all later writes. */
  timestamp(): Promise<bigint>;
  /** Returns the size of the writes that flow control is holding back. They already have their timestamps. */
  heldBytes(): number;
}

/**
 * `settledTs` is the resolved timestamp of transactions, and `rawTs` is an earlier result of the clock. Returns
 * undefined if no bound is known yet.
 */
export function settledWithRaw(
  clock: RawClock,
  hasNoWritesInFlight: boolean,
  log: RegionLog,
  settledTs: bigint,
  rawTs: bigint,
): bigint | undefined {
  const isQuiet = hasNoWritesInFlight && clock.heldBytes() === 0;
  // The timestamps of a region's raw writes increase.
  const bound = isQuiet ? rawTs : log.newestRaw;
  if (bound === 0n) return undefined;
  return bound < settledTs ? bound : settledTs;
}
