/**
 * Runs the overlapping calls of one transaction one at a time, and lets them share their round trips nevertheless.
 *
 * A call that has to wait *prefetches* the keys that it expects to read, and finds them in memory when it runs. The
 * snapshot never changes and the transaction's own writes take precedence over it, so prefetching cannot change a result.
 * A wrong expectation costs only a round trip.
 *
 *   first call    |-- read --| write
 *   second call   |-- prefetch --| write
 *   third call    |-- prefetch --|       write
 */
import { latin1 } from '@tessera/base';
import type { CallOptions, Router } from '../routing/router.ts';

/** The maximum number of calls that have prefetched and have not finished, which bounds their requests and memory. */
const WIDTH_MAX = 256; // DRAWN: 2, 4
/** All transactions share the client's `maxInFlight`, and one call can have many requests. */
const SPARE_PART = 1 / 64;

/** The number of requests that one transaction may send early to save round trips. A store in this process needs none. */
export function spareRequests({ maxInFlight, inFlight, directStore }: Router): number {
  return directStore === undefined ? Math.floor((maxInFlight - inFlight) * SPARE_PART) : 0;
}

type Value = Uint8Array | undefined;

/** Returns the values of `keys`, in the same order. */
export type ReadKeys = (keys: readonly Uint8Array[], options?: CallOptions) => Promise<Value[]>;

/** What a call expects to do. It is evaluated only if calls overlap. */
export interface PrefetchHint {
  /** Later calls do not fetch these keys. While they prefetch, they see no value for them. */
  readonly writes?: (() => readonly Uint8Array[]) | undefined;
  /** Makes the reads of the call, without any effect. Its result and its errors are ignored. */
  readonly readAhead?: ((read: ReadKeys) => Promise<unknown>) | undefined;
}

interface Step {
  readonly hint: PrefetchHint | undefined;
  readonly start: (() => void) | undefined;
  readonly position: number;
  next?: Step;
  /** The prefetched values by latin1 key. */
  values?: Map<string, Value>;
  prefetched?: Promise<unknown>;
}

export class StepQueue {
  readonly #router: Router;
  readonly #read: ReadKeys | undefined;
  /** The running call, which is followed by the waiting ones. */
  #first: Step | undefined;
  #last: Step | undefined;
  /** The first call whose hint has not been evaluated. */
  #unprepared: Step | undefined;
  /** The position of the first call that expects to write each key, since the queue was last empty. */
  #writers: Map<string, number> | undefined;

  /** Without `read`, no call prefetches. */
  constructor(router: Router, read: ReadKeys | undefined) {
    this.#router = router;
    this.#read = read;
  }

  /** The number of waiting calls that may have requests in flight. */
  get width(): number {
    return this.#read === undefined ? 0 : Math.min(WIDTH_MAX, spareRequests(this.#router));
  }

  /** What the running call has prefetched. */
  get values(): ReadonlyMap<string, Value> | undefined {
    return this.#first?.values;
  }

  /** Runs `work` when all earlier calls have settled. It must not wait for a later call. */
  async run<T>(work: () => Promise<T>, hint?: PrefetchHint): Promise<T> {
    const previous = this.#last;
    const started = previous && Promise.withResolvers<void>();
    const step: Step = { hint, start: started?.resolve, position: (previous?.position ?? 0) + 1 };
    this.#last = step;
    this.#unprepared ??= step;
    if (previous === undefined) this.#first = step;
    else {
      previous.next = step;
      this.#prepareSteps();
      await started?.promise;
      if (step.prefetched !== undefined) await step.prefetched;
    }
    try {
      return await work();
    } finally {
      this.#first = step.next;
      if (this.#unprepared === step) this.#unprepared = step.next;
      if (step.next === undefined) this.#last = this.#writers = undefined;
      else this.#prepareSteps();
      step.next?.start?.();
    }
  }

  #prepareSteps(): void {
    const end = (this.#first as Step).position + this.width;
    for (let step = this.#unprepared; step !== undefined && step.position < end; step = this.#unprepared) {
      this.#unprepared = step.next;
      // The call encounters the error again when it runs, if it is still relevant then.
      step.prefetched = this.#prepare(step).catch(() => {});
    }
  }

  async #prepare(step: Step): Promise<void> {
    const { hint, position } = step;
    const writers = (this.#writers ??= new Map<string, number>());
    for (const name of hint?.writes?.().map((key) => latin1(key)) ?? [])
      if (!writers.has(name)) writers.set(name, position);
    if (step === this.#first || hint?.readAhead === undefined) return;
    const values = (step.values = new Map<string, Value>());
    const isWanted = (name: string): boolean => !values.has(name) && (writers.get(name) ?? position) >= position;
    await hint.readAhead(async (keys, options) => {
      const wanted = keys.filter((key) => isWanted(latin1(key)));
      const found = wanted.length === 0 ? [] : await (this.#read as ReadKeys)(wanted, options);
      for (const [i, key] of wanted.entries()) values.set(latin1(key), found[i]);
      return keys.map((key) => values.get(latin1(key)));
    });
  }
}
