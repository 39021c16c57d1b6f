/**
 * Latches serialize commands that read and then write a key. A command is queued on all its keys at once and runs when
 * it is at the head of every queue. All queues have the same arrival order, so there is no deadlock.
 *
 * As in TiKV, a latch is identified by the hash of its key, which is cheaper than a string. Commands on different keys
 * with the same hash are serialized unnecessarily.
 *
 * HOT: an uncontended job costs one map entry per key.
 */
import { assert, TransientMap } from '@tessera/base';
import type { WorkClass } from '@tessera/env';

/** After this many jobs in a row, the others run only while the time slice lasts. */
const JOBS_AT_ONCE = 8; // DRAWN: 1, 2

export interface LatchJob {
  /**
   * Called once the job holds all its latches. The job must call `release` when its write completes, possibly before
   * `run` returns.
   */
  run(): void;
  /** Called with what `run` threw. A job may run inside the completion of another one, which must not be affected. */
  fault?(thrown: unknown): void;
  /** The latches that the job holds or waits for. Managed by `Latches`. */
  latched: Latched | undefined;
}

export interface Latched {
  readonly job: LatchJob;
  /** The distinct hashes of the job's keys. */
  readonly hashes: number[];
  /** The number of queues in which the job is not yet at the head. */
  blockedBy: number;
}

export class Latches {
  /** Maps a hash to its only holder, or to a queue with the holder first. */
  readonly #queues = new TransientMap<number, Latched | Latched[]>();
  readonly #limit: number;
  readonly #work: WorkClass;
  #size = 0;
  readonly #ready: Latched[] = [];
  #draining = false;
  #isQueued = false;

  /** `limit` is the maximum number of jobs that hold or wait for latches. */
  constructor(limit: number, work: WorkClass) {
    this.#work = work;
    this.#limit = limit;
  }

  get size(): number {
    return this.#size;
  }

  /** Returns whether a job holds or waits for the latch of one of `keys`. */
  isAnyTaken(keys: readonly Uint8Array[]): boolean {
    return keys.some((key) => this.#queues.get(hashOf(key)) !== undefined);
  }

  /** Queues `job` on `keys`. It may run before this returns. Returns false if the limit is reached. */
  acquire(keys: readonly Uint8Array[], job: LatchJob): boolean {
    if (this.#size >= this.#limit) return false;
    const hashes = new Array<number>(keys.length);
    const holder: Latched = { job, hashes, blockedBy: 0 };
    let count = 0;
    for (let i = 0; i < keys.length; i++) {
      const hash = hashOf(keys[i] as Uint8Array);
      if (this.#queue(hash, holder)) hashes[count++] = hash;
    }
    if (count < keys.length) hashes.length = count;
    job.latched = holder;
    this.#size++;
    if (holder.blockedBy > 0) return true;
    if (this.#draining) this.#ready.push(holder);
    else this.#drain(holder);
    return true;
  }

  /** Returns false if the holder is already in this queue. */
  #queue(hash: number, holder: Latched): boolean {
    const queue = this.#queues.get(hash);
    if (queue === undefined) {
      this.#queues.set(hash, holder);
      return true;
    }
    if ((Array.isArray(queue) ? queue.at(-1) : queue) === holder) return false;
    if (Array.isArray(queue)) queue.push(holder);
    else this.#queues.set(hash, [queue, holder]);
    holder.blockedBy++;
    return true;
  }

  release(job: LatchJob): void {
    const holder = job.latched;
    assert(holder !== undefined, 'a latch is released by its holder, once');
    job.latched = undefined;
    this.#size--;
    const { hashes } = holder;
    for (let i = 0; i < hashes.length; i++) this.#leave(hashes[i] as number, holder);
    if (!this.#draining && this.#ready.length > 0) this.#drain(this.#ready.shift());
  }

  #leave(hash: number, holder: Latched): void {
    const queue = this.#queues.get(hash);
    if (!Array.isArray(queue)) {
      assert(queue === holder, 'a latch without a queue belongs to its holder');
      this.#queues.delete(hash);
      return;
    }
    assert(queue[0] === holder, 'the holder of a latch is first in its queue');
    queue.shift();
    const next = queue[0];
    if (next === undefined) this.#queues.delete(hash);
    else if (--next.blockedBy === 0) this.#ready.push(next);
  }

  /** Uses a loop instead of recursion, because a hot key may have thousands of jobs that complete synchronously. */
  #drain(first: Latched | undefined): void {
    this.#draining = true;
    try {
      for (let next = first, count = 1; next !== undefined; next = this.#ready.shift(), count++) {
        runJob(next.job);
        if (this.#isQueued || (count >= JOBS_AT_ONCE && !this.#work.mayRun())) break;
      }
    } finally {
      this.#draining = false;
    }
    if (this.#isQueued || this.#ready.length === 0) return;
    this.#isQueued = true;
    this.#work.enqueue(this.#continue);
  }

  readonly #continue = (): void => {
    this.#isQueued = false;
    this.#drain(this.#ready.shift());
  };
}

function runJob(job: LatchJob): void {
  try {
    job.run();
  } catch (thrown) {
    if (job.fault === undefined) throw thrown;
    job.fault(thrown);
  }
}

/** 32-bit FNV-1a. V8 stores such a number without allocating. */
export function hashOf(key: Uint8Array): number {
  let hash = 0x811c_9dc5 | 0;
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ (key[i] as number), 0x0100_0193);
  return hash;
}
