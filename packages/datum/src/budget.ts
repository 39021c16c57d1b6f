/**
 * The CPU and memory budget of one request.
 *
 * CPU: code whose running time depends on the request is a generator ({@link Work}). It reports its work with
 * {@link Budget.spend} and yields when the time slice is used up. Between slices the store serves other requests and
 * checks the deadline. Work is counted, not timed, so a request yields at the same points in every run.
 *
 * Memory: code reports what it is about to allocate, and the budget reserves it from the store's quota. There are three
 * lifetimes: scratch memory is released like a stack, batch memory is released when the next batch begins, and held
 * memory is released explicitly.
 */
import { keepCompiled } from '@tessera/base';
import { checkLimit } from './limits.ts';
import { forgetWordViews } from './word-view.ts';

/** A computation that yields to let other requests run. Call it with `yield*`. */
export type Work<T> = Generator<undefined, T, unknown>;

/** One unit of work is roughly one byte processed, or a few nanoseconds. */
export const SLICE_UNITS = 64 * 1024;
/** The work charged for one element of a loop, such as a function call for one row. */
export const ITEM_UNITS = 32;
/** The fixed work of passing a batch through the executors. */
const BATCH_UNITS = 1024;
/** The approximate heap size of a small object or a typed array view. */
export const OBJECT_BYTES = 128;
/** Growth below this size is not reserved immediately. The store's fixed charge for each plan covers it. */
const SLACK_BYTES = 32 * 1024;

/** Sets the memory reservation of the request to `bytes`. Throws if the quota does not allow it. */
export type Reserve = (bytes: number) => void;

/** Thrown by {@link Budget.interruptIfDue}. Like a cache miss, it makes the caller repeat the current batch. */
const INTERRUPT = new Error('the time slice is used up');

export class Budget {
  /** The work of all slices so far. */
  spentUnits = 0;
  /** Scratch memory in use. To release an allocation, save this value beforehand and assign it afterward. */
  scratchBytes = 0;
  #batchBytes = 0;
  #heldBytes = 0;
  #heldBeforeBatchBytes = 0;
  /** The most memory that the current batch has added at any time. */
  #batchPeakBytes = 0;
  #reservedBytes = 0;
  #sliceEnd = Number.POSITIVE_INFINITY;
  readonly #reserve: Reserve | undefined;

  /** Without `reserve`, memory is unlimited. */
  constructor(reserve?: Reserve) {
    this.#reserve = reserve;
  }

  /** Charges work. Returns true if the caller should yield. */
  spend(units: number): boolean {
    this.spentUnits += units;
    return this.spentUnits > this.#sliceEnd;
  }

  /** Ends the slice from code that is not a generator but can be repeated, as after a cache miss. */
  interruptIfDue(): void {
    if (this.spentUnits > this.#sliceEnd) throw INTERRUPT;
  }

  allocate(bytes: number): void {
    this.scratchBytes += bytes;
    this.#check();
  }

  /** Allocates scratch memory for one computed value, whose size is limited. */
  allocateValue(bytes: number): void {
    checkLimit('valueBytes', bytes);
    this.allocate(bytes);
  }

  holdForBatch(bytes: number): void {
    this.#batchBytes += bytes;
    this.#check();
  }

  /** The memory that outlasts a batch, such as groups and the response. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** A negative size releases memory. */
  hold(bytes: number): void {
    this.#heldBytes += bytes;
    this.#check();
  }

  /**
   * Returns whether the quota has memory for another batch and for the response. The next batch may be twice as large as
   * the last one, and held state is copied when it is encoded.
   */
  hasHeadroom(): boolean {
    const neededBytes = 3 * this.#heldBytes + 3 * this.#batchPeakBytes;
    if (neededBytes <= this.#reservedBytes + SLACK_BYTES) return true;
    try {
      this.#reserve?.(neededBytes);
    } catch {
      return false;
    }
    // The memory was only probed, so other requests may have it until it is needed.
    this.#reservedBytes = Number.NEGATIVE_INFINITY;
    this.#check();
    return true;
  }

  beginBatch(): void {
    this.#batchPeakBytes = 0;
    this.#heldBeforeBatchBytes = this.#heldBytes;
    this.scratchBytes = 0;
    this.#batchBytes = 0;
  }

  /** Starts a time slice and returns unused memory to the quota. */
  beginSlice(): void {
    this.#sliceEnd = this.spentUnits + SLICE_UNITS;
    this.#reservedBytes = Number.NEGATIVE_INFINITY;
    this.#check();
  }

  #check(): void {
    const usedBytes = this.scratchBytes + this.#batchBytes + this.#heldBytes;
    this.#batchPeakBytes = Math.max(this.#batchPeakBytes, usedBytes - this.#heldBeforeBatchBytes);
    if (usedBytes <= this.#reservedBytes + SLACK_BYTES) return;
    this.#reserve?.(usedBytes);
    this.#reservedBytes = usedBytes;
  }
}

/** Each counter becomes a double to V8 sooner or later, which would discard all code that has been compiled by then. */
function withDoubles(budget: Budget): Budget {
  budget.spend(0.5);
  budget.allocate(0.5);
  budget.holdForBatch(0.5);
  budget.hold(0.5);
  budget.beginBatch();
  budget.beginSlice();
  return budget;
}

keepCompiled(withDoubles(new Budget()));

/**
 * Returns a function that runs one slice. It runs batch after batch until one has a result, and returns undefined if
 * the slice is used up before that. An exception abandons the batch, so the next call repeats it.
 */
export function sliced<T>(budget: Budget, batch: () => Work<T | undefined>): () => T | undefined {
  let current: Work<T | undefined> | undefined;
  return () => {
    let work = current;
    current = undefined;
    if (work === undefined) budget.beginBatch();
    budget.beginSlice();
    try {
      for (;;) {
        work ??= batch();
        const { done, value } = work.next();
        if (done !== true) current = work;
        if (done !== true || value !== undefined || budget.spend(BATCH_UNITS)) return value;
        work = undefined;
        budget.beginBatch();
      }
    } catch (thrown) {
      if (thrown !== INTERRUPT) throw thrown;
    } finally {
      forgetWordViews();
    }
    return undefined;
  };
}

/** The call of each result of {@link later}. */
const postponed = new WeakMap<Work<unknown>, () => unknown>();

/**
 * Yields, and then calls `run`. A loop that is no generator returns this when the slice is used up, with the arguments that
 * continue it. Unlike a generator, such a loop allocates nothing if it finishes at once.
 */
export function later<A extends unknown[], T>(run: (...args: A) => T | Work<T>, ...args: A): Work<T> {
  const call = (): unknown => run(...args);
  const work = resume<T>(call);
  postponed.set(work, call);
  return work;
}

/** A call that is postponed again continues in this loop, so that the stack does not grow. */
function* resume<T>(first: () => unknown): Work<T> {
  for (let call = first; ;) {
    yield;
    const result = call() as T | Work<T>;
    const next = isWork(result) ? postponed.get(result) : undefined;
    if (next === undefined) return yield* finished(result);
    call = next;
  }
}

/** Runs a task whose `advance` returns undefined when the slice is used up. */
export function resumable<T>(task: { advance(): T | undefined }): T | Work<T> {
  const result = task.advance();
  return result === undefined ? later(resumable<T>, task) : result;
}

/** Generators have no global constructor. A test for their method `next` would be slow, because it sees every type of result. */
function AnyGenerator(): void {}
AnyGenerator.prototype = Object.getPrototypeOf(resume.prototype);

export function isWork<T>(result: T | Work<T>): result is Work<T> {
  return result instanceof AnyGenerator;
}

/** Waits for a result that may be resumable work. */
export function* finished<T>(result: T | Work<T>): Work<T> {
  return isWork(result) ? yield* result : result;
}

/** Runs a computation to its end without pausing. This is for callers outside a store. */
export function complete<T>(work: T | Work<T>): T {
  if (!isWork(work)) return work;
  for (;;) {
    const { done, value } = work.next();
    if (done === true) return value;
  }
}
