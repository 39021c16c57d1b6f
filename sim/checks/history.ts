/**
 * Checks the histories that clients observed. Times are positions in the total order of all calls and responses.
 *
 * Registers (one per key, with unique values) must be linearizable. The check is the Wing and Gong search with Lowe's
 * memoization. A call that fits and changes nothing is linearized immediately, so only some writes cause branching
 * (`Search.#branch`). A write without a response may have taken effect at any later time, or never. A rejected write is
 * not in the history, so a read that sees it is an error. The search is bounded: a history that needs more steps is
 * 'unknown', and a run with many of those fails.
 *
 * For append-only lists, a snapshot read must contain everything acknowledged before it, and nothing that started after
 * it or was rejected. Of any two reads, one contains the other, consistent with real-time order.
 */

/** `end` is infinite if the response never arrived or was undetermined. */
export interface Call {
  readonly start: number;
  end: number;
  readonly client: number;
  /** How often a write was sent again although an earlier attempt may have taken effect. */
  resends?: number;
}

/** Undefined means that the key does not exist. */
type Value = string | undefined;

export type RegisterCall = Call &
  (
    | { readonly kind: 'read'; readonly value: Value }
    | { readonly kind: 'write'; readonly value: Value }
    /** `seen` is the previous value in the response. The swap succeeded if and only if it equals `expected`. */
    | { readonly kind: 'swap'; readonly expected: Value; readonly value: Value; seen: Value }
  );

export type Verdict = { readonly kind: 'good' | 'unknown' } | { readonly kind: 'bad'; readonly flaw: string };

const GOOD: Verdict = { kind: 'good' };
/** The search limit, which takes about a second. A typical history needs a few hundred steps. */
const STEPS_MAX = 100_000;

const isOpen = (call: Call): boolean => call.end === Number.POSITIVE_INFINITY;

/** `initial` is what the key held before. */
export function checkRegister(calls: readonly RegisterCall[], initial?: Value, stepsMax = STEPS_MAX): Verdict {
  const seen = new Set<Value>();
  for (const call of calls) {
    if (call.kind === 'swap') seen.add(isOpen(call) ? call.expected : call.seen);
    else if (call.kind === 'read' && !isOpen(call)) seen.add(call.value);
  }
  // A write that was neither acknowledged nor observed can be assumed not to have happened.
  const relevant = calls.filter((call) => !isOpen(call) || (call.kind !== 'read' && seen.has(call.value)));
  const written = new Set<Value>([initial, undefined]);
  for (const call of relevant) if (call.kind !== 'read') written.add(call.value);
  for (const call of relevant) {
    const value = call.kind === 'read' ? call.value : call.kind === 'swap' && !isOpen(call) ? call.seen : undefined;
    if (!written.has(value)) return { kind: 'bad', flaw: `client ${call.client} read ${value}, never written` };
  }
  relevant.sort((a, b) => a.start - b.start);
  return new Search(relevant, stepsMax).run(initial);
}

/**
 * Like `checkRegister`, with the exception that the manual documents for raw writes: each time that a write is sent again
 * after a lost response, it may take effect again. That happens before it is acknowledged, or at any time if it never is.
 */
export function checkRetriedRegister(calls: readonly RegisterCall[]): Verdict {
  const verdict = checkRegister(calls);
  if (verdict.kind !== 'bad') return verdict;
  // Few repetitions are ever visible, and each one makes the search longer.
  for (let limit = 1; calls.some(({ resends = 0 }) => resends > limit / 2); limit *= 2) {
    const repeats = calls.flatMap((call) => Array.from({ length: Math.min(limit, call.resends ?? 0) }, () => call));
    if (checkRegister([...calls, ...repeats]).kind === 'good') return GOOD;
  }
  return verdict;
}

/** Returns the value after `call`, or false if the call cannot come next. An open swap that never fits is omitted. */
function effect(call: RegisterCall, value: Value): { readonly value: Value } | false {
  switch (call.kind) {
    case 'read':
      return call.value === value && { value };
    case 'write':
      return { value: call.value };
    case 'swap': {
      const swaps = value === call.expected;
      if (isOpen(call)) return swaps && { value: call.value };
      return call.seen === value && { value: swaps ? call.value : value };
    }
  }
}

/** A search state. The calls before `first` and those in `done` are linearized. */
interface Frame {
  readonly first: number;
  readonly done: ReadonlySet<number>;
  readonly value: Value;
}

class Search {
  readonly #calls: readonly RegisterCall[];
  readonly #stepsMax: number;
  readonly #seen = new Set<string>();
  readonly #stack: Frame[] = [];
  /** Maps a value to the calls that require the register to hold it. */
  readonly #readers = new Map<Value, number[]>();
  /** By value, the calls that may write it. */
  readonly #writers = new Map<Value, number[]>();
  #furthest = 0;

  constructor(calls: readonly RegisterCall[], stepsMax: number) {
    this.#calls = calls;
    this.#stepsMax = stepsMax;
    const note = (byValue: Map<Value, number[]>, value: Value, at: number): void => {
      if (byValue.get(value)?.push(at) === undefined) byValue.set(value, [at]);
    };
    for (const [at, call] of calls.entries()) {
      if (call.kind === 'read') note(this.#readers, call.value, at);
      else note(this.#writers, call.value, at);
      if (call.kind === 'swap') note(this.#readers, isOpen(call) ? call.expected : call.seen, at);
    }
  }

  run(initial: Value): Verdict {
    this.#stack.push({ first: 0, done: new Set(), value: initial });
    let steps = 0;
    for (let frame = this.#stack.pop(); frame !== undefined; frame = this.#stack.pop()) {
      if (++steps > this.#stepsMax) return { kind: 'unknown' };
      if (this.#expand(frame)) return GOOD;
    }
    const stuck = this.#calls.slice(Math.max(0, this.#furthest - 3), this.#furthest + 6);
    return { kind: 'bad', flaw: `not linearizable around ${stuck.map(describeCall).join('; ')}` };
  }

  /** Returns true once every call with a response is linearized. */
  #expand(frame: Frame): boolean {
    const done = new Set(frame.done);
    const first = this.#placeIdle(done, frame.value, frame.first);
    if (!this.#isLeft(done, first)) return true;
    this.#furthest = Math.max(this.#furthest, first);
    const key = `${first}|${[...done].sort((a, b) => a - b).join(',')}|${frame.value}`;
    if (this.#seen.has(key)) return false;
    this.#seen.add(key);
    this.#branch({ first, done, value: frame.value });
    return false;
  }

  /**
   * Tries each write that may come next. Dozens of writes can be pending at once on a full disk, so three rules prune
   * orders that cannot succeed if the remaining ones fail.
   */
  #branch({ first, done, value }: Frame): void {
    const isLeft = (at: number): boolean => at >= first && !done.has(at);
    const callAt = (at: number): RegisterCall => this.#calls[at] as RegisterCall;
    const candidates = this.#candidates(done, first);
    // A write that no remaining read observes can be placed directly before any other write.
    const unseen = candidates.filter(
      (at) => callAt(at).kind === 'write' && this.#readers.get(callAt(at).value)?.some(isLeft) !== true,
    );
    // Among writes of the same value, the one that ends first can be placed first.
    const written = new Set<Value>();
    const frames: Frame[] = [];
    for (const at of candidates.sort((a, b) => Math.sign(callAt(a).end - callAt(b).end) || a - b)) {
      const call = callAt(at);
      const next = effect(call, value);
      if (next === false || (call.kind === 'write' && written.has(call.value))) continue;
      // A value that a remaining read observes must not be overwritten, unless it can be written again.
      const isAwaited = this.#readers
        .get(value)
        ?.some((other) => other !== at && isLeft(other) && !isOpen(callAt(other)));
      if (isAwaited === true && this.#writers.get(value)?.some(isLeft) !== true) continue;
      if (call.kind === 'write') written.add(call.value);
      frames.push({ first, done: new Set([...done, ...(call.kind === 'write' ? unseen : []), at]), value: next.value });
    }
    this.#stack.push(...frames.reverse());
  }

  #isLeft(done: ReadonlySet<number>, first: number): boolean {
    for (let i = first; i < this.#calls.length; i++) {
      if (!done.has(i) && !isOpen(this.#calls[i] as RegisterCall)) return true;
    }
    return false;
  }

  /** Returns the calls that may come next: those that started before the earliest response of any remaining call. */
  #candidates(done: ReadonlySet<number>, first: number): number[] {
    const found: number[] = [];
    let minEnd = Number.POSITIVE_INFINITY;
    for (let i = first; i < this.#calls.length; i++) {
      const { start, end } = this.#calls[i] as RegisterCall;
      if (start > minEnd) break;
      if (done.has(i)) continue;
      found.push(i);
      minEnd = Math.min(minEnd, end);
    }
    return found.filter((i) => (this.#calls[i] as RegisterCall).start <= minEnd);
  }

  /** Linearizes completed calls that fit and change nothing. Drops the linearized prefix and returns its length. */
  #placeIdle(done: Set<number>, value: Value, from: number): number {
    let first = from;
    for (;;) {
      const next = this.#candidates(done, first).find((i) => {
        const call = this.#calls[i] as RegisterCall;
        if (isOpen(call) || call.kind === 'write') return false;
        const after = effect(call, value);
        return after !== false && after.value === value;
      });
      if (next !== undefined) done.add(next);
      while (done.delete(first)) first++;
      if (next === undefined) return first;
    }
  }
}

function describeCall(call: RegisterCall): string {
  const what = call.kind === 'swap' ? `${call.expected} -> ${call.value} saw ${call.seen}` : `${call.value}`;
  return `${call.kind} ${what} [${call.start},${call.end}] by ${call.client}`;
}

export interface AppendCall extends Call {
  readonly value: string;
  refused: boolean;
}

export interface ListRead extends Call {
  readonly values: ReadonlySet<string>;
  /** The last value of each page but the final one, in ascending order. Each page comes from its own snapshot. */
  readonly pageEnds: readonly string[];
}

function onlyIn(one: ListRead, other: ListRead): string[] {
  return [...one.values].filter((value) => !other.values.has(value));
}

/** Returns true if each read has a value that the other one lacks, and both values are in one snapshot of each read. */
function contradict(one: ListRead, other: ListRead): boolean {
  const pagesOf = (value: string): string =>
    [one, other].map(({ pageEnds }) => pageEnds.filter((end) => end < value).length).join();
  const ahead = new Set(onlyIn(one, other).map(pagesOf));
  return onlyIn(other, one).some((value) => ahead.has(pagesOf(value)));
}

/** Returns a description of the violation, or undefined. */
export function checkList(appends: readonly AppendCall[], reads: readonly ListRead[]): string | undefined {
  const byValue = new Map(appends.map((append) => [append.value, append]));
  for (const read of reads) {
    for (const append of appends) {
      if (!append.refused && append.end < read.start && !read.values.has(append.value)) {
        return `client ${read.client} misses ${append.value}, acknowledged at ${append.end}, in a read from ${read.start}`;
      }
    }
    for (const value of read.values) {
      const append = byValue.get(value);
      if (append === undefined || append.refused || append.start > read.end)
        return `client ${read.client} read ${value} too much`;
    }
  }
  for (const [i, one] of reads.entries()) {
    for (const [j, other] of reads.entries()) {
      if (one.end < other.start) {
        if (onlyIn(one, other).length > 0) return `client ${other.client} read less than client ${one.client} before`;
      } else if (i < j && other.end >= one.start && contradict(one, other)) {
        return `reads of clients ${one.client} and ${other.client} contradict`;
      }
    }
  }
  return undefined;
}
