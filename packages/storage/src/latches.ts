/**
 * Latches: commands that read and then write a key run one after another. A command queues at all its keys at once and runs
 * when it is first everywhere; since arrival order is the same in every queue, there is no deadlock.
 *
 * As in TiKV a latch stands for a hash of its key, which costs less than a string. Commands on two keys with the same hash take turns needlessly.
 *
 * HOT: a job that meets nobody costs an entry of the map a key.
 */
import { assert, TransientMap } from '@tessera/base';

export interface LatchJob {
  /** Holds all latches now; must call `release` when its write has ended, maybe before this returns. */
  run(): void;
  /** Called with what `run` threw. A job may run inside the completion of another one, which must not be affected. */
  fault?(thrown: unknown): void;
  /** The latches' own: what it has or waits for. */
  latched: Latched | undefined;
}

export interface Latched {
  readonly job: LatchJob;
  /** Of its keys, each once. */
  readonly hashes: number[];
  /** Queues in which it is not first yet. */
  blockedBy: number;
}

export class Latches {
  /** The only one at a key, or the queue, the holder first. */
  readonly #queues = new TransientMap<number, Latched | Latched[]>();
  readonly #limit: number;
  #size = 0;
  readonly #ready: Latched[] = [];
  #draining = false;

  /** `limit`: jobs that may hold or wait; one more is refused. */
  constructor(limit: number) {
    this.#limit = limit;
  }

  get size(): number {
    return this.#size;
  }

  /** Queues `job` at `keys`; it may run before this returns. False when the limit is reached. */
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

  /** False: it is there already. */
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
      assert(queue === holder, 'the holder of a latch is alone at it');
      this.#queues.delete(hash);
      return;
    }
    assert(queue[0] === holder, 'the holder of a latch is first in its queue');
    queue.shift();
    const next = queue[0];
    if (next === undefined) this.#queues.delete(hash);
    else if (--next.blockedBy === 0) this.#ready.push(next);
  }

  /** A loop, not recursion: a hot key may have thousands of jobs that end at once. */
  #drain(first: Latched | undefined): void {
    this.#draining = true;
    try {
      for (let next = first; next !== undefined; next = this.#ready.shift()) runJob(next.job);
    } finally {
      this.#draining = false;
    }
  }
}

function runJob(job: LatchJob): void {
  try {
    job.run();
  } catch (thrown) {
    if (job.fault === undefined) throw thrown;
    job.fault(thrown);
  }
}

/** FNV-1a, of 32 bits: V8 keeps such a number without an object. */
function hashOf(key: Uint8Array): number {
  let hash = 0x811c_9dc5 | 0;
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ (key[i] as number), 0x0100_0193);
  return hash;
}
