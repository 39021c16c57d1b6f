/**
 * Divides libuv's thread pool, which has one FIFO queue for the whole process. Reads and other work that arrives in bursts
 * wait here instead, and never occupy all threads. The writes and syncs of the raft log and of PD's journal go straight
 * to the pool, where they find the remaining threads.
 */

const THREADS_DEFAULT = 4;
const THREADS_MAX = 1024;
/** Three concurrent writes of the raft log, two compressions of its batches, and one other write. */
const WRITE_THREADS_MAX = 6;
const WRITE_SHARE = 3 / 8;

/**
 * Limits the number of concurrent jobs. The jobs of one group start in FIFO order, and the groups are served round-robin.
 * Each caller waits for its jobs, which bounds the queues.
 */
export class Lane {
  readonly #jobsMax: () => number;
  #running = 0;
  readonly #waiting = new Map<string, (() => void)[]>();

  constructor(jobsMax: () => number) {
    this.#jobsMax = jobsMax;
  }

  async run<T>(group: string, job: () => Promise<T>): Promise<T> {
    if (this.#running < this.#jobsMax()) this.#running++;
    else await new Promise<void>((resolve) => this.#enqueue(group, resolve));
    try {
      return await job();
    } finally {
      this.#startNext();
    }
  }

  #enqueue(group: string, start: () => void): void {
    const queue = this.#waiting.get(group);
    if (queue === undefined) this.#waiting.set(group, [start]);
    else queue.push(start);
  }

  #startNext(): void {
    const [next] = this.#waiting;
    if (next === undefined) {
      this.#running--;
      return;
    }
    const [group, queue] = next;
    queue.shift()?.();
    this.#waiting.delete(group);
    if (queue.length > 0) this.#waiting.set(group, queue);
  }
}

let loops = 1;
let readThreads: number | undefined;

/** Declares that this many event loops use the pool. Each has its own instance of this module, and an equal part. */
export function sharePoolAmong(count: number): void {
  loops = Math.max(loops, count);
  readThreads = undefined;
}

function countReadThreads(): number {
  const configured = Number.parseInt(process.env['UV_THREADPOOL_SIZE'] ?? '', 10);
  const threads = Math.floor(Math.min(configured || THREADS_DEFAULT, THREADS_MAX) / loops);
  return Math.max(1, threads - Math.min(WRITE_THREADS_MAX, Math.max(1, Math.floor(threads * WRITE_SHARE))));
}

/** Reads are grouped by directory, so that those of the raft log do not wait for all queued reads of SST files. */
export const readLane: Lane = new Lane(() => (readThreads ??= countReadThreads()));
