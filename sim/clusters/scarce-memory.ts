/** Runs with little memory, and the check that every reservation is returned. */
import { Prng } from '@tessera/base';
import { type MemoryBudget, MemoryShare } from '@tessera/env';

/** Describes the reservations that a store still holds or waits for after a clean shutdown. */
export function leakedMemory(label: string, budget: MemoryBudget | undefined): string | undefined {
  const leaks = budget?.shares.filter(({ usedBytes, waiting }) => usedBytes !== 0 || waiting !== 0) ?? [];
  const texts = leaks.map(({ name, usedBytes, waiting }) => `${usedBytes} bytes and ${waiting} waiters of ${name}`);
  return texts.length === 0 ? undefined : `${label} left ${texts.join(', ')}`;
}

/**
 * Denies reservations at random, as if other work held the memory for a moment. The smallest budget that a configuration
 * allows is far larger than the data of a run. Returns a function that ends the denials.
 */
export function denyMemory(seed: number, probability: number): () => void {
  const { admits } = MemoryShare.prototype;
  const prng = new Prng(seed);
  MemoryShare.prototype.admits = function (...request) {
    return admits.apply(this, request) && (probability === 0 || !prng.chance(probability));
  };
  return () => {
    MemoryShare.prototype.admits = admits;
  };
}
