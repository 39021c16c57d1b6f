/**
 * The memory budget of a server. Work whose size depends on the load or on the data reserves its memory here before it
 * allocates, and otherwise waits. The design follows CockroachDB's memory monitors (`pkg/util/mon`), with a queue
 * instead of an error.
 *
 * Each kind of work has a share. A share has a floor that no other share can take, and borrows the rest from a common
 * part, up to its own cap:
 *
 *     | floor of raft | floor of requests | floor of ... |               common               |
 *
 * - Floors prevent deadlock. The work that frees memory never depends on the common part.
 * - The common part is granted in order of arrival, so small reservations do not starve a large one.
 * - The oldest waiter is also granted when no other work that will finish holds common memory. Every reservation up to
 *   `MemoryShare.maxBytes` is therefore granted eventually.
 * - Memory that already exists, or that cannot wait, is recorded with `add`. It may overdraw the budget, and then delays
 *   all later reservations.
 *
 * Within a share, each client connection has an account, so that the first client cannot exclude the others:
 *
 * - The waiters of an account are served in order of arrival, and the accounts by fair queueing on their bytes (Golestani,
 *   "A self-clocked fair queueing scheme", 1994).
 * - While all common memory is withheld, the accounts are served round-robin, because requests then run one at a time whatever
 *   their size. By bytes, the largest requests would go last, although their buffers are what the process must free.
 * - Clients may hold memory for as long as their network takes. An account that holds little therefore waits neither for
 *   the cap nor for the queue while the budget has free memory. It takes *extra* memory, of which a share has half its cap
 *   again. The queue does not count extra memory, so it is not starved by it.
 */
import { assert } from '@tessera/base';
import type { Clock, Tasks } from './ports.ts';

export interface ShareOptions {
  /** The memory that is set aside for this share. The default is 0. */
  readonly floorBytes?: number;
  /** Returns the maximum that the share may reserve. A single reservation is granted even if it is larger. */
  readonly capBytes?: () => number;
  /** Set if the share may hold its memory indefinitely, so that no waiter can count on its release. */
  readonly isLasting?: boolean;
  /**
   * Set if other work depends on this share. It takes free common memory ahead of the waiters of other shares, and is
   * granted one reservation even if no memory is free.
   */
  readonly isUrgent?: boolean;
  /**
   * A share whose holders may wait for this one. While all of them do (`Reservation.setBlocked`), this share is granted one
   * reservation at a time even if no memory is free, because the two would otherwise wait for each other.
   */
  readonly awaitedBy?: MemoryShare;
  /** Set if the memory belongs to an embedding application. It takes nothing from other shares, and only its cap limits it. */
  readonly isExternal?: boolean;
}

/** `onGrowth` is called after this many bytes were reserved. A sample of the resident memory takes 10 us. */
const GROWTH_STEP_BYTES = 1024 * 1024;
/** The extra memory of a share, as a part of its cap. An account may take half of what the others have left of it. */
const EXTRA_SHARE = 1 / 2;
/** The arrival time of work that goes before all other waiters of its share. */
export const FIRST_MS = -1;
const NEVER = Number.POSITIVE_INFINITY;

export class MemoryBudget {
  readonly limitBytes: number;
  readonly shares: MemoryShare[] = [];
  readonly clock: Clock;
  /** Called with the size of a reservation before its owner allocates, so that caches and garbage can be freed. */
  onGrowth: ((bytes: number) => void) | undefined;
  readonly #tasks: Tasks;
  #commonBytes: number;
  #commonUsedBytes = 0;
  #withheldBytes = 0;
  #grownBytes = 0;
  #waiters = 0;
  /** The arrival time of the oldest waiter that lacks common memory. */
  #blockedSinceMs = NEVER;
  #isGrantDue = false;

  constructor({ clock, tasks }: { readonly clock: Clock; readonly tasks: Tasks }, limitBytes = NEVER) {
    this.clock = clock;
    this.#tasks = tasks;
    this.limitBytes = limitBytes;
    this.#commonBytes = limitBytes;
  }

  /** Creates a share. All shares must exist before the first reservation. */
  share(name: string, options: ShareOptions = {}): MemoryShare {
    const share = new MemoryShare(this, name, options);
    this.#commonBytes -= share.floorBytes;
    assert(this.#commonBytes >= 0, 'the floors of all shares fit into the memory budget');
    this.shares.push(share);
    return share;
  }

  get usedBytes(): number {
    return this.shares.reduce((sum, share) => sum + share.usedBytes, 0);
  }

  /** The part of {@link usedBytes} that belongs to an embedding application. */
  get externalBytes(): number {
    return this.shares.reduce((sum, share) => sum + (share.isExternal ? share.usedBytes : 0), 0);
  }

  /** The size of the part that all shares can use. */
  get commonBytes(): number {
    return this.#commonBytes;
  }

  /** The size of the common part without the memory that is withheld. */
  get availableBytes(): number {
    return this.#commonBytes - this.#withheldBytes;
  }

  /** The common memory that is free. It is negative if the budget is overdrawn. */
  get freeBytes(): number {
    return this.availableBytes - this.#commonUsedBytes;
  }

  /** Whether `add` has taken the shares beyond the limit by more than `part` of it. */
  isOverdrawnBy(part: number): boolean {
    return this.#commonUsedBytes - this.#commonBytes > this.limitBytes * part;
  }

  /** Whether any work waits for memory. */
  get isContended(): boolean {
    return this.#waiters > 0;
  }

  /** Takes memory out of the common part, because the process uses it for something that no share records. */
  withhold(bytes: number): void {
    this.#withheldBytes = Math.min(bytes, this.#commonBytes);
    this.grantLater();
  }

  /** @internal Records that a share has changed by `bytes`, of which `commonBytes` are above its floor. */
  changed(bytes: number, commonBytes: number): void {
    this.#commonUsedBytes += commonBytes;
    if (bytes < 0) this.grantLater();
    else this.grown(bytes);
  }

  /** Records that the process allocates `bytes`. Call it for memory that becomes garbage without ever being reserved. */
  grown(bytes: number): void {
    this.#grownBytes += bytes;
    if (this.#grownBytes < GROWTH_STEP_BYTES) return;
    this.#grownBytes = 0;
    this.onGrowth?.(bytes);
  }

  /** @internal Whether work that arrived at `sinceMs` may take common memory now. */
  lends(bytes: number, sinceMs: number): boolean {
    if (bytes > this.freeBytes) return false;
    return this.#waiters === 0 || this.#blockedSinceMs === NEVER || sinceMs < this.#blockedSinceMs;
  }

  /** @internal Records that a waiter was added or removed. */
  queued(change: 1 | -1): void {
    this.#waiters += change;
    this.grantLater();
  }

  /** @internal Waiters continue at the end of the event-loop iteration, so that releasing memory never calls other code. */
  grantLater(): void {
    if (this.#waiters === 0 || this.#isGrantDue) return;
    this.#isGrantDue = true;
    this.#tasks.defer(() => {
      this.#isGrantDue = false;
      // What the waiters release while they run is granted in the next iteration.
      for (let left = this.#waiters; left > 0; left--) {
        const next = this.#nextToGrant();
        if (next === undefined) return;
        next.account.share.grant(next);
      }
    });
  }

  #nextToGrant(): Waiter | undefined {
    this.#blockedSinceMs = NEVER;
    const waiters = this.shares.flatMap((share) => share.nextWaiter() ?? []).sort((a, b) => a.sinceMs - b.sinceMs);
    for (const waiter of waiters) {
      const { share } = waiter.account;
      const bytes = share.neededFor(waiter.bytes);
      const isOldest = this.#blockedSinceMs === NEVER;
      const fits = bytes === 0 || ((isOldest || share.isUrgent) && bytes <= this.freeBytes);
      const nothingElseWillFinish = isOldest && this.shares.every((one) => one.isLasting || !one.holdsCommon);
      const breaksCycle = share.awaitedBy?.isBlocked === true && !share.holdsCommon;
      if (fits || nothingElseWillFinish || breaksCycle) return waiter;
      if (isOldest) this.#blockedSinceMs = waiter.sinceMs;
    }
    return undefined;
  }
}

interface Waiter {
  readonly account: MemoryAccount;
  readonly bytes: number;
  readonly sinceMs: number;
  granted(): void;
}

/** The part of a share that one client holds and waits for. Its share maintains the fields. It need not be closed. */
export class MemoryAccount {
  readonly share: MemoryShare;
  usedBytes = 0;
  /** @internal The part of `usedBytes` that is extra memory. */
  extraBytes = 0;
  /** @internal The oldest waiter is first. */
  readonly waiters: Waiter[] = [];
  /** @internal The virtual time at which the first waiter is due. */
  dueBytes = 0;
  /** @internal The position of the first waiter in round-robin order. */
  turn = 0;

  constructor(share: MemoryShare) {
    this.share = share;
  }

  /** See {@link MemoryShare.add}. */
  add(bytes: number): void {
    this.share.add(bytes, this);
  }
}

// HOT
export class MemoryShare {
  readonly budget: MemoryBudget;
  readonly name: string;
  readonly floorBytes: number;
  readonly isLasting: boolean;
  readonly isUrgent: boolean;
  readonly isExternal: boolean;
  readonly awaitedBy: MemoryShare | undefined;
  readonly #capBytes: (() => number) | undefined;
  /** The usage beyond which the share takes common memory. */
  readonly #ownBytes: number;
  #usedBytes = 0;
  #blockedBytes = 0;
  #extraBytes = 0;
  /** The account of work that belongs to no connection. It gets no extra memory. */
  readonly account: MemoryAccount = new MemoryAccount(this);
  /** The accounts that have waiters, in the order in which they are due. */
  readonly #queue: MemoryAccount[] = [];
  /** The virtual time of fair queueing. */
  #servedBytes = 0;
  #turns = 0;
  #waiting = 0;
  /** The number of reservations that have had to wait. */
  waits = 0;

  /** @internal Use {@link MemoryBudget.share}. */
  constructor(budget: MemoryBudget, name: string, options: ShareOptions) {
    this.budget = budget;
    this.name = name;
    this.floorBytes = Math.floor(options.floorBytes ?? 0);
    this.isLasting = options.isLasting ?? false;
    this.isUrgent = options.isUrgent ?? false;
    this.awaitedBy = options.awaitedBy;
    this.#capBytes = options.capBytes;
    this.isExternal = options.isExternal ?? false;
    this.#ownBytes = this.isExternal ? NEVER : this.floorBytes;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  get holdsCommon(): boolean {
    return this.#usedBytes > this.#ownBytes;
  }

  /** Whether no holder can release its memory before another share is granted some. */
  get isBlocked(): boolean {
    return this.#blockedBytes > 0 && this.#blockedBytes === this.#usedBytes;
  }

  /** @internal */
  addBlocked(bytes: number): void {
    this.#blockedBytes += bytes;
    this.budget.grantLater();
  }

  get capBytes(): number {
    return this.#capBytes?.() ?? NEVER;
  }

  /** The largest reservation that fits into the budget. Work that needs more must be rejected. */
  get maxBytes(): number {
    return this.floorBytes + this.budget.commonBytes;
  }

  /** The number of reservations that are waiting. */
  get waiting(): number {
    return this.#waiting;
  }

  /** Records memory that cannot wait or, if `bytes` is negative, its release. */
  add(bytes: number, account: MemoryAccount = this.account): void {
    if (bytes === 0) return;
    const extraBytes = this.#extraAfter(bytes, account);
    this.#extraBytes += extraBytes - account.extraBytes;
    account.extraBytes = extraBytes;
    account.usedBytes += bytes;
    const commonBytes = this.#commonBytesFor(bytes);
    this.#usedBytes += bytes;
    assert(this.#usedBytes >= 0, 'a share releases no more memory than it has reserved');
    this.budget.changed(bytes, commonBytes);
  }

  /** Whether work that arrived at `sinceMs` may reserve `bytes` now. By default, every waiter is older. */
  admits(bytes: number, sinceMs = NEVER, account: MemoryAccount = this.account): boolean {
    if (hasWaiterBefore(account, sinceMs)) return false;
    const isBehind = this.#waiting > 0 && hasWaiterBefore(this.#queue[0] as MemoryAccount, sinceMs);
    if ((isBehind || this.#exceedsCap(bytes, account)) && !this.#fitsExtra(bytes, account)) return false;
    const commonBytes = this.neededFor(bytes);
    return commonBytes === 0 || this.budget.lends(commonBytes, this.isUrgent ? FIRST_MS : sinceMs);
  }

  /** Resolves when `bytes` are reserved. */
  reserve(bytes: number): Promise<Reservation> {
    const reservation = new Reservation(this);
    if (reservation.tryResize(bytes)) return Promise.resolve(reservation);
    return new Promise((resolve) => reservation.wait(bytes, () => resolve(reservation)));
  }

  #exceedsCap(bytes: number, account: MemoryAccount): boolean {
    const countedBytes = this.#usedBytes - this.#extraBytes + account.extraBytes;
    return countedBytes > 0 && countedBytes + bytes > this.capBytes;
  }

  #fitsExtra(bytes: number, account: MemoryAccount): boolean {
    if (account === this.account) return false;
    return 2 * (account.usedBytes + bytes) <= this.capBytes * EXTRA_SHARE - this.#extraBytes + account.extraBytes;
  }

  /** Returns the extra memory of an account after a change. It is released last, or ends when the account grows regularly. */
  #extraAfter(bytes: number, account: MemoryAccount): number {
    if (account === this.account) return 0;
    if (bytes < 0) return Math.min(account.extraBytes, account.usedBytes + bytes);
    const isExtra = (this.#waiting > 0 || this.#exceedsCap(bytes, account)) && this.#fitsExtra(bytes, account);
    return isExtra ? account.extraBytes + bytes : 0;
  }

  /** @internal The common memory that a reservation needs. */
  neededFor(bytes: number): number {
    return this.isUrgent && this.#usedBytes === 0 ? 0 : this.#commonBytesFor(bytes);
  }

  #commonBytesFor(bytes: number): number {
    const overBytes = this.#usedBytes - this.#ownBytes;
    return Math.max(0, overBytes + bytes) - Math.max(0, overBytes);
  }

  /** @internal Returns the waiter that is granted next, or undefined while the cap holds all of them back. */
  nextWaiter(): Waiter | undefined {
    let due = this.#queue[0];
    if (due !== undefined && this.budget.availableBytes === 0) {
      due = this.#queue.reduce((first, account) => (account.turn < first.turn ? account : first));
    }
    for (const account of this.#queue) {
      const waiter = account.waiters[0] as Waiter;
      if (account === due && !this.#exceedsCap(waiter.bytes, account)) return waiter;
      // If it lacked common memory, it would make other shares wait for it out of turn.
      if (this.#fitsExtra(waiter.bytes, account) && this.neededFor(waiter.bytes) <= this.budget.freeBytes)
        return waiter;
    }
    return undefined;
  }

  /** @internal */
  grant(waiter: Waiter): void {
    if (waiter.account === this.#queue[0]) this.#servedBytes = Math.max(this.#servedBytes, waiter.account.dueBytes);
    this.dequeue(waiter);
    waiter.granted();
  }

  /** @internal */
  enqueue(waiter: Waiter): void {
    const { waiters } = waiter.account;
    const at = waiters.findLastIndex(({ sinceMs }) => sinceMs <= waiter.sinceMs) + 1;
    waiters.splice(at, 0, waiter);
    if (at === 0) this.#schedule(waiter.account);
    this.waits++;
    this.#waiting++;
    this.budget.queued(1);
  }

  /** @internal */
  dequeue(waiter: Waiter): void {
    const { waiters } = waiter.account;
    const at = waiters.indexOf(waiter);
    waiters.splice(at, 1);
    if (at === 0) this.#schedule(waiter.account);
    if (--this.#waiting === 0) this.#servedBytes = 0;
    this.budget.queued(-1);
  }

  /** Called when the first waiter of an account has changed. */
  #schedule(account: MemoryAccount): void {
    const queue = this.#queue;
    const at = queue.indexOf(account);
    if (at >= 0) queue.splice(at, 1);
    const [first] = account.waiters;
    if (first === undefined) return;
    account.dueBytes = first.sinceMs === FIRST_MS ? 0 : this.#servedBytes + first.bytes;
    account.turn = first.sinceMs === FIRST_MS ? 0 : ++this.#turns;
    queue.splice(queue.findLastIndex(({ dueBytes }) => dueBytes <= account.dueBytes) + 1, 0, account);
  }
}

function hasWaiterBefore({ waiters }: MemoryAccount, sinceMs: number): boolean {
  return waiters.length > 0 && (waiters[0] as Waiter).sinceMs <= sinceMs;
}

/** The memory that one piece of work holds in a share. */
// HOT
export class Reservation implements Disposable {
  readonly share: MemoryShare;
  readonly #account: MemoryAccount;
  readonly #sinceMs: number | undefined;
  #bytes = 0;
  #blockedBytes = 0;
  #waiter: Waiter | undefined = undefined;

  /** `sinceMs` is the monotonic arrival time of the work, which keeps its place in the queue whenever it waits. */
  constructor(from: MemoryShare | MemoryAccount, sinceMs?: number) {
    this.#account = 'share' in from ? from : from.account;
    this.share = this.#account.share;
    this.#sinceMs = sinceMs;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Changes the size. Returns false and changes nothing if growing would have to wait. */
  tryResize(bytes: number): boolean {
    if (bytes > this.#bytes && !this.share.admits(bytes - this.#bytes, this.#sinceMs, this.#account)) return false;
    this.resize(bytes);
    return true;
  }

  /** Changes the size, even if that overdraws the budget. */
  resize(bytes: number): void {
    const changeBytes = bytes - this.#bytes;
    this.#bytes = bytes;
    this.share.add(changeBytes, this.#account);
    if (this.#blockedBytes > 0) this.setBlocked(true);
  }

  /**
   * Calls `granted` in a later task, when `bytes` are reserved. It first releases what it holds, because work that waits
   * with memory could deadlock. `granted` must not throw.
   */
  wait(bytes: number, granted: () => void): void {
    this.release();
    this.#waiter = {
      account: this.#account,
      bytes,
      sinceMs: this.#sinceMs ?? this.share.budget.clock.monotonicMs(),
      granted: () => {
        this.#waiter = undefined;
        this.resize(bytes);
        granted();
      },
    };
    this.share.enqueue(this.#waiter);
  }

  /** Records whether the work that holds this memory is waiting for the memory of another share. */
  setBlocked(isBlocked: boolean): void {
    const bytes = isBlocked ? this.#bytes : 0;
    if (bytes !== this.#blockedBytes) this.share.addBlocked(bytes - this.#blockedBytes);
    this.#blockedBytes = bytes;
  }

  /** Returns the memory, or stops waiting for it. It may be called more than once. */
  release(): void {
    if (this.#waiter !== undefined) this.share.dequeue(this.#waiter);
    this.#waiter = undefined;
    this.resize(0);
  }

  [Symbol.dispose](): void {
    this.release();
  }
}
