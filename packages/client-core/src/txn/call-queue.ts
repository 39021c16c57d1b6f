/**
 * Runs the overlapping calls of one transaction one at a time, and lets them share their round trips nevertheless.
 *
 * A call that has to wait *reads ahead*: it fetches the keys that it expects to read, and finds them in memory when it
 * runs. The snapshot never changes and the transaction's own writes take precedence over it, so reading ahead cannot
 * change a result. A wrong expectation costs only a round trip.
 *
 *   first call    |-- read --| write
 *   second call   |-- read ahead --| write
 *   third call    |-- read ahead --|       write
 */
import { latin1 } from '@tessera/base';
import type { CallOptions, Router } from '../routing/router.ts';

/** The maximum number of calls that have read ahead and have not finished, which bounds their requests and memory. */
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
export interface Forecast {
  /** Later calls do not fetch these keys. While they read ahead, they see no value for them. */
  readonly writes?: (() => readonly Uint8Array[]) | undefined;
  /** Makes the reads of the call, without any effect. Its result and its errors are ignored. */
  readonly readAhead?: ((read: ReadKeys) => Promise<unknown>) | undefined;
}

interface Call {
  readonly forecast: Forecast | undefined;
  readonly start: (() => void) | undefined;
  readonly position: number;
  next?: Call;
  /** The keys in `writes` and `values` are latin1 strings. */
  writes?: readonly string[] | undefined;
  values?: Map<string, Value>;
  hasRead?: Promise<unknown>;
}

export class CallQueue {
  readonly #router: Router;
  readonly #read: ReadKeys | undefined;
  /** The running call, which is followed by the waiting ones. */
  #first: Call | undefined;
  #last: Call | undefined;
  /** The first call whose forecast has not been evaluated. */
  #unprepared: Call | undefined;
  /** The positions of the pending calls that expect to write each key, in ascending order. */
  #writers: Map<string, number[]> | undefined;

  /** Without `read`, no call reads ahead. */
  constructor(router: Router, read: ReadKeys | undefined) {
    this.#router = router;
    this.#read = read;
  }

  /** The number of waiting calls that may have requests in flight. */
  get width(): number {
    return this.#read === undefined ? 0 : Math.min(WIDTH_MAX, spareRequests(this.#router));
  }

  /** What the running call has read ahead. */
  get values(): ReadonlyMap<string, Value> | undefined {
    return this.#first?.values;
  }

  /** Runs `work` when all earlier calls have settled. It must not wait for a later call. */
  async run<T>(work: () => Promise<T>, forecast?: Forecast): Promise<T> {
    const previous = this.#last;
    const turn = previous && Promise.withResolvers<void>();
    const call: Call = { forecast, start: turn?.resolve, position: (previous?.position ?? 0) + 1 };
    this.#last = call;
    this.#unprepared ??= call;
    if (previous === undefined) this.#first = call;
    else {
      previous.next = call;
      this.#prepareCalls();
      await turn?.promise;
      if (call.hasRead !== undefined) await call.hasRead;
    }
    try {
      return await work();
    } finally {
      this.#finish(call);
    }
  }

  #finish(call: Call): void {
    for (const name of call.writes ?? []) {
      const positions = this.#writers?.get(name);
      positions?.shift();
      if (positions?.length === 0) this.#writers?.delete(name);
    }
    this.#first = call.next;
    if (this.#unprepared === call) this.#unprepared = call.next;
    if (call.next === undefined) this.#last = undefined;
    else this.#prepareCalls();
    call.next?.start?.();
  }

  #prepareCalls(): void {
    const end = (this.#first as Call).position + this.width;
    for (let call = this.#unprepared; call !== undefined && call.position < end; call = this.#unprepared) {
      this.#unprepared = call.next;
      // The call encounters the error again when it runs, if it is still relevant then.
      call.hasRead = this.#prepare(call).catch(() => {});
    }
  }

  async #prepare(call: Call): Promise<void> {
    const { forecast, position } = call;
    const writers = (this.#writers ??= new Map<string, number[]>());
    call.writes = forecast?.writes?.().map((key) => latin1(key));
    for (const name of call.writes ?? []) {
      if (!writers.has(name)) writers.set(name, []);
      writers.get(name)?.push(position);
    }
    if (call === this.#first || forecast?.readAhead === undefined) return;
    const values = (call.values = new Map<string, Value>());
    const isWanted = (name: string): boolean => !values.has(name) && (writers.get(name)?.[0] ?? position) >= position;
    await forecast.readAhead(async (keys, options) => {
      const wanted = keys.filter((key) => isWanted(latin1(key)));
      const found = wanted.length === 0 ? [] : await (this.#read as ReadKeys)(wanted, options);
      for (const [i, key] of wanted.entries()) values.set(latin1(key), found[i]);
      return keys.map((key) => values.get(latin1(key)));
    });
  }
}
