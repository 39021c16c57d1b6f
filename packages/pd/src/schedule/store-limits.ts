/**
 * Limits the rate at which peers are added to and removed from each store. Each store and direction has a token bucket,
 * refilled at the configured rate in regions per minute. Small regions cost less, and empty ones are free.
 *
 * Repairs are limited only by other repairs, while balancing is charged for both. Repairs therefore always run at the
 * full rate, and balancing uses what remains. Among the schedulers, one that has found a bucket empty gets its next
 * tokens before those with a lower priority.
 */
import type { LimitType, StoreRates } from '../cluster/store-view.ts';
import { describeStep, type OperatorStep } from './steps.ts';

/** The cost of a full-sized region, which is the unit of the configured rates. */
const REGION_COST = 1000;
const SMALL_COST = 200;
const SMALL_MIB = 20;
export const EMPTY_MIB = 1;
/** A rate at or above this value means unlimited, as in TiKV PD's `store limit all 1000000`. */
export const UNLIMITED_RATE = 100_000;

/** The purpose of an operator, which selects the token bucket. */
export type LimitClass = 'repair' | 'balance';

interface Bucket {
  tokens: number;
  filledMs: number;
  /** The scheduler that waits for the next tokens. */
  claim?: { readonly rank: number; readonly untilMs: number } | undefined;
}

/** A claim outlasts the longest interval between two runs of a scheduler. */
const CLAIM_MS = 6000;

export class StoreLimits {
  readonly #rates: (storeId: number) => StoreRates;
  /** By class, direction and store. */
  readonly #buckets = new Map<string, Bucket>();
  #rank: number | undefined;

  constructor(rates: (storeId: number) => StoreRates) {
    this.#rates = rates;
  }

  /** Runs a scheduler with its position in `schedule.scheduler-priorities`. */
  withRank<T>(rank: number, run: () => T): T {
    this.#rank = rank;
    try {
      return run();
    } finally {
      this.#rank = undefined;
    }
  }

  /** Returns whether a peer of the given size may be added or removed now. */
  available(storeId: number, type: LimitType, sizeMib: number, nowMs: number, who: LimitClass = 'balance'): boolean {
    const cost = costOf(sizeMib);
    if (cost === 0) return true;
    const bucket = this.#fill(storeId, type, nowMs, who);
    const [rank, { claim, tokens }] = [this.#rank, bucket];
    if (rank === undefined) return tokens >= cost;
    if (claim !== undefined && claim.rank < rank && nowMs < claim.untilMs) return false;
    if (tokens < cost) bucket.claim = { rank, untilMs: nowMs + CLAIM_MS };
    return tokens >= cost;
  }

  /** Describes the first step that exceeds a limit. Returns undefined if all steps may proceed. */
  obstacle(
    steps: readonly OperatorStep[],
    sizeMib: number,
    nowMs: number,
    who: LimitClass = 'balance',
  ): string | undefined {
    for (const step of steps) {
      const type = typeOf(step);
      if (type === undefined || !('storeId' in step)) continue;
      if (!this.available(step.storeId, type, sizeMib, nowMs, who)) {
        return `store limit: ${describeStep(step)} exceeds ${type} of store ${step.storeId} for now`;
      }
    }
    return undefined;
  }

  take(steps: readonly OperatorStep[], sizeMib: number, nowMs: number, who: LimitClass = 'balance'): void {
    const cost = costOf(sizeMib);
    if (cost === 0) return;
    for (const step of steps) {
      const type = typeOf(step);
      if (type === undefined || !('storeId' in step)) continue;
      // An admin operator or a repair may overdraw the bucket, which delays later operators.
      this.#fill(step.storeId, type, nowMs, 'balance').tokens -= cost;
      if (who === 'repair') this.#fill(step.storeId, type, nowMs, 'repair').tokens -= cost;
    }
  }

  forget(storeId: number): void {
    for (const key of this.#buckets.keys()) if (key.endsWith(` ${storeId}`)) this.#buckets.delete(key);
  }

  #fill(storeId: number, type: LimitType, nowMs: number, who: LimitClass): Bucket {
    const rate = this.#rates(storeId)[type];
    if (rate >= UNLIMITED_RATE) return { tokens: Number.POSITIVE_INFINITY, filledMs: nowMs };
    const perMs = (rate * REGION_COST) / 60_000;
    // The burst size is one second's worth of tokens, and at least one region.
    const most = rate === 0 ? 0 : Math.max(REGION_COST, perMs * 1000);
    const key = `${who} ${type} ${storeId}`;
    let bucket = this.#buckets.get(key);
    if (bucket === undefined) {
      bucket = { tokens: most, filledMs: nowMs };
      this.#buckets.set(key, bucket);
    }
    bucket.tokens = Math.min(most, bucket.tokens + (nowMs - bucket.filledMs) * perMs);
    bucket.filledMs = nowMs;
    return bucket;
  }
}

function typeOf(step: OperatorStep): LimitType | undefined {
  if (step.kind === 'add-learner') return 'add-peer';
  return step.kind === 'remove-learner' ? 'remove-peer' : undefined;
}

function costOf(sizeMib: number): number {
  if (sizeMib <= EMPTY_MIB) return 0;
  return sizeMib <= SMALL_MIB ? SMALL_COST : REGION_COST;
}
