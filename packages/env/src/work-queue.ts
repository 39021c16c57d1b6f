/** Divides the time of another thread among the classes of an event loop, by their current weights and priorities. */
import { FairQueue } from './fair-queue.ts';
import type { Rank, WorkClass } from './ports.ts';

export class WorkQueue<T> {
  readonly #root = new FairQueue<T>();
  readonly #queues = new WeakMap<Rank, FairQueue<T>>();

  push(work: WorkClass, item: T): void {
    this.#queueOf(work.rank).push(item);
  }

  shift(): T | undefined {
    return this.#root.isReady ? this.#root.pickLeaf().shift() : undefined;
  }

  charge(work: WorkClass, ms: number): void {
    this.#queueOf(work.rank).charge(ms);
  }

  #queueOf(rank: Rank): FairQueue<T> {
    if (rank.parent === undefined) return this.#root;
    const parent = this.#queueOf(rank.parent);
    const queue = this.#queues.get(rank) ?? new FairQueue(parent, rank.weight, rank.priority);
    this.#queues.set(rank, queue);
    queue.weight = rank.weight;
    return queue;
  }
}
