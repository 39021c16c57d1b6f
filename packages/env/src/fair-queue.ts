/**
 * A tree of FIFO queues that share time by weight (hierarchical start-time fair queueing). Items wait in the leaves.
 *
 * The virtual time of a queue is the time that it has used, divided by its weight. Among siblings that have items, the
 * one with the highest priority is next, and then the one with the lowest virtual time. An idle queue saves no credit.
 */

/** One in this many picks is for a queue that would otherwise starve. */
const RELIEF_EVERY = 16; // DRAWN: 2
/** A queue with a tiny weight starves if it has not been chosen in this many picks. */
const STARVED_PICKS = 256; // DRAWN: 4
/** A queue makes up for at most this much time, so that it does not pay for a burst long afterward. */
const DEBT_MS_MAX = 100;
/** The array of a leaf is compacted after at least this many items have left it. */
const COMPACT_FROM = 1024; // DRAWN: 2

export class FairQueue<T> {
  weight: number;
  readonly priority: number;
  readonly parent: FairQueue<T> | undefined;
  #items: (T | undefined)[] = [];
  #head = 0;
  /** The children that have items. A parent does not refer to the others, so they need not be closed. */
  readonly #ready: FairQueue<T>[] = [];
  #isReady = false;
  #isSuspended = false;
  #virtualMs = 0;
  /** The virtual time of the child that was chosen last. */
  #floorMs = 0;
  #picks = 0;
  /** The number of the parent's pick since which this queue has been waiting. */
  #sincePick = 0;

  constructor(parent?: FairQueue<T>, weight = 1, priority = 0) {
    this.parent = parent;
    this.weight = weight;
    this.priority = priority;
  }

  /** Whether this queue or one below it has an item, and is not suspended. */
  get isReady(): boolean {
    return this.#isReady;
  }

  get isSuspended(): boolean {
    return this.#isSuspended || this.parent?.isSuspended === true;
  }

  /** A suspended queue keeps its items, and is not chosen. */
  setSuspended(isSuspended: boolean): void {
    this.#isSuspended = isSuspended;
    this.#update();
  }

  push(item: T, position?: 'first'): void {
    if (position === undefined) this.#items.push(item);
    else if (this.#head > 0) this.#items[--this.#head] = item;
    else this.#items.unshift(item);
    this.#update();
  }

  /** Removes the first item of a leaf that is ready. */
  shift(): T {
    const items = this.#items;
    const item = items[this.#head] as T;
    items[this.#head++] = undefined;
    if (this.#head === items.length || (this.#head >= COMPACT_FROM && 2 * this.#head >= items.length)) {
      this.#items = items.slice(this.#head);
      this.#head = 0;
      this.#update();
    }
    return item;
  }

  #update(): void {
    const isReady = !this.#isSuspended && this.#items.length + this.#ready.length > 0;
    if (isReady === this.#isReady) return;
    this.#isReady = isReady;
    const parent = this.parent;
    if (parent === undefined) return;
    const siblings = parent.#ready;
    if (isReady) {
      this.#virtualMs = Math.max(this.#virtualMs, parent.#floorMs);
      this.#sincePick = parent.#picks;
      siblings.push(this);
    } else if (siblings.length === 1) siblings.pop();
    else siblings.splice(siblings.indexOf(this), 1);
    parent.#update();
  }

  /** Chooses the child that is served next. This queue must be ready. */
  pickChild(): FairQueue<T> {
    let best = this.#ready[0] as FairQueue<T>;
    for (const child of this.#ready) {
      const lead = child.priority - best.priority || best.#virtualMs - child.#virtualMs || child.weight - best.weight;
      if (lead > 0) best = child;
    }
    this.#floorMs = best.#virtualMs;
    const chosen = (++this.#picks % RELIEF_EVERY === 0 ? this.#starvedBy(best) : undefined) ?? best;
    chosen.#sincePick = this.#picks;
    return chosen;
  }

  /** Returns the starving child that has waited longest. */
  #starvedBy(best: FairQueue<T>): FairQueue<T> | undefined {
    let oldest: FairQueue<T> | undefined;
    for (const child of this.#ready) {
      const starves = child.priority < best.priority || this.#picks - child.#sincePick >= STARVED_PICKS;
      if (starves && (oldest === undefined || child.#sincePick < oldest.#sincePick)) oldest = child;
    }
    return oldest;
  }

  /** Chooses the leaf that is served next. This queue must be ready. */
  pickLeaf(): FairQueue<T> {
    return this.#ready.length === 0 ? this : this.pickChild().pickLeaf();
  }

  /** Counts time against this queue and those above it. */
  charge(ms: number): void {
    this.chargeAmongSiblings(ms);
    this.parent?.charge(ms);
  }

  /** Counts time against this queue alone. Time for which no sibling competes is free. */
  chargeAmongSiblings(ms: number): void {
    const parent = this.parent;
    if (parent === undefined || parent.#ready.length === 0) return;
    this.#virtualMs = Math.min(this.#virtualMs + ms / this.weight, parent.#floorMs + DEBT_MS_MAX / this.weight);
  }
}
