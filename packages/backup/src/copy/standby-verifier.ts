/**
 * Keeps comparing a standby with its source while changes are applied (see `verify/pass.ts`).
 *
 * Between two batches the target has the source's state at the applied timestamp, and that snapshot of both sides stays
 * readable. Steps therefore run in the background. Whatever needs the follower waits for the end of a batch: the check of
 * raw keys, which have no such snapshot, and the handling of a difference.
 */
import { describeError, must, TesseraError } from '@tessera/base';
import { sleep } from '@tessera/env';
import { NEARBY_MS } from '../common/bulk-cluster.ts';
import type { DataSet } from '../common/inventory.ts';
import { advancePass, nextRange, PASS_REST_MS, restMsAfter } from '../verify/pass.ts';
import { compareFirstPart, type Difference, type PartComparison, type Snapshots } from './compare-checksums.ts';
import type { CopyContext } from './copy-context.ts';
import type { RawComparison } from './raw-comparison.ts';

/** A failure is reported only after this many in a row, because a failover or GC can fail a step. */
const FAILURES_MAX = 6;
/** A step sends each side a region lookup and a checksum request. */
const STEP_ROUND_TRIPS = 2;

export interface VerifierOptions {
  readonly raw: RawComparison;
  readonly bytesPerSec: number | undefined;
  /** Runs between two batches. It either rejects, or makes the range equal. */
  onDifference(difference: Difference): Promise<void>;
  warn(message: string): void;
}

export class StandbyVerifier {
  readonly #context: CopyContext;
  readonly #options: VerifierOptions;
  #snapshots: Snapshots | undefined;
  /** The part of a step's duration that is due to distance. It is measured once for each pass. */
  #travelMs: number | undefined;
  /** The work for which the current step is waiting. */
  #waiting: (() => Promise<void>) | undefined;

  constructor(context: CopyContext, options: VerifierOptions) {
    this.#context = context;
    this.#options = options;
  }

  /** Must be called after each batch, before the next one begins. The first call starts the comparison. */
  async afterBatch(): Promise<void> {
    const { lease } = this.#context;
    const waiting = this.#waiting;
    this.#waiting = undefined;
    await waiting?.();
    const isFirst = this.#snapshots === undefined;
    const targetTs = await lease.cluster.client.pd.getTimestamp();
    this.#snapshots = { sourceTs: BigInt(lease.record.appliedTs), targetTs };
    if (isFirst) this.#run().catch((error: unknown) => this.#betweenBatches(() => Promise.reject(error)));
  }

  /** If `work` fails, the attempt ends, and the result never settles. */
  #betweenBatches(work: () => Promise<void>): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting = () => work().then(resolve);
    });
  }

  /** Runs until the lease ends. */
  async #run(): Promise<void> {
    const { source, lease } = this.#context;
    for (let failures = 0; !lease.signal.aborted;) {
      let restMs = PASS_REST_MS;
      try {
        restMs = await this.#step();
        failures = 0;
      } catch (error) {
        if (lease.signal.aborted) return;
        if (!(error instanceof TesseraError)) throw error;
        if (++failures >= FAILURES_MAX)
          this.#options.warn(`the comparison with the source keeps failing: ${describeError(error)}`);
      }
      await Promise.allSettled([sleep(source.clock, restMs, lease.signal)]);
    }
  }

  /** Returns the time to rest. */
  async #step(): Promise<number> {
    const { source, lease, scope } = this.#context;
    const { raw, bytesPerSec, onDifference } = this.#options;
    const snapshots = must(this.#snapshots, 'the comparison starts after a batch');
    const sets: DataSet[] = [...scope.transactional, ...(scope.api === 'V2' ? scope.raw : [])];
    const progress = lease.record.verification ?? {};
    const set = nextRange(sets, progress) ?? must(nextRange(sets, {}), 'a followed source has a data set');
    if (this.#travelMs === undefined || progress.nextKey === undefined) {
      const rttMs = (await source.roundTripMs()) + (await lease.cluster.roundTripMs());
      this.#travelMs = STEP_ROUND_TRIPS * Math.max(0, rttMs - NEARBY_MS);
    }
    const beganMs = source.clock.monotonicMs();
    const step: PartComparison & { readonly suspects?: readonly Uint8Array[] } = set.isRaw
      ? await raw.compareFirstPart(set)
      : await compareFirstPart(this.#context, set, snapshots);
    const restMs = restMsAfter(source.clock.monotonicMs() - beganMs, step.bytes, bytesPerSec, this.#travelMs);
    const { suspects = [] } = step;
    let { difference } = step;
    if (difference !== undefined || suspects.length > 0) {
      await this.#betweenBatches(async () => {
        difference ??= await raw.confirm({ ...set, endKey: step.endKey }, suspects);
        if (difference !== undefined) await onDifference(difference);
      });
    }
    // A range that has been repaired is compared again.
    if (difference !== undefined) return restMs;
    const verification = advancePass(sets, progress, snapshots.sourceTs, step.endKey);
    lease.note({ verification });
    return verification.nextKey === undefined ? Math.max(restMs, PASS_REST_MS) : restMs;
  }
}
