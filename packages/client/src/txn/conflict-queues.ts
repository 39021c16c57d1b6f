/**
 * Orders the optimistic transactions of one client that write the same keys concurrently. After a write conflict, the
 * loser must restart. If all losers restarted together, all but one would lose again, and new transactions would win
 * most often because they are not backing off.
 *
 * Transactions that lost on a key are therefore retried one at a time, ordered by the start of their first attempt. A
 * new transaction that has written such a key joins the queue instead of committing. The next transaction runs when the
 * previous one finishes or takes much longer than its last attempt, so slow work does not block the queue.
 *
 * Workers that claim the first job of a job queue lose on a different key each time. After several such conflicts, a
 * transaction queues on the common prefix of those keys, so that new transactions yield to it on the whole prefix.
 */
import { equalBytes, latin1 } from '@tessera/base';
import type { Clock, Timer } from '@tessera/env';

/** The minimum time slice. It is longer than a transaction of a few calls takes. */
const TURN_MS = 50;
const TURN_MS_MAX = 2000;
/** Fewer conflicts than this may be chance, and do not justify queueing on a whole prefix. */
const LOSSES_OF_RANGE = 3;

/** The key or prefix on which a transaction lost a conflict and now queues. */
export interface Claim {
  /** A store key or a prefix of store keys. */
  readonly key: Uint8Array;
  readonly isPrefix: boolean;
}

/** One call of `client.transaction`, across all its attempts. */
export class Contender {
  readonly #queues: ConflictQueues;
  /** The position in the order of first attempts. */
  readonly sequence: number;
  queue: Queue | undefined;
  /** How many times this contender has reached the head of a queue. */
  turns = 0;
  turnMs = TURN_MS;
  #losses = 0;
  /** The common prefix of all keys on which it lost. */
  #lost: Uint8Array | undefined;
  #lostSeveral = false;
  /** Wakes the contender. It is undefined while the contender is not waiting. */
  go: (() => void) | undefined;

  constructor(queues: ConflictQueues, sequence: number) {
    this.#queues = queues;
    this.sequence = sequence;
  }

  /** Records a conflict on the store key `key` after an attempt of `attemptMs`. Returns what to queue on. */
  lose(key: Uint8Array, attemptMs: number): Claim {
    this.turnMs = Math.min(Math.max(TURN_MS, attemptMs * 2), TURN_MS_MAX);
    this.#losses++;
    if (this.#lost !== undefined && !equalBytes(this.#lost, key)) {
      this.#lostSeveral = true;
      let length = 0;
      while (length < key.length && key[length] === this.#lost[length]) length++;
      this.#lost = key.subarray(0, length);
    }
    this.#lost ??= key;
    const isPrefix = this.#lostSeveral && this.#losses >= LOSSES_OF_RANGE;
    return { key: isPrefix ? this.#lost : key, isPrefix };
  }

  /** Resolves when the contender reaches the head of the queue. Rejects with the signal's reason if `signal` aborts. */
  async turn(claim: Claim, signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const onAbort = (): void => reject(signal?.reason);
    signal?.addEventListener('abort', onAbort, { once: true });
    this.#queues.enter(this, claim, resolve);
    try {
      await promise;
      this.turns++;
    } finally {
      signal?.removeEventListener('abort', onAbort);
    }
  }

  /** Leaves the queue after the last attempt. */
  end(): void {
    this.#queues.leave(this);
  }
}

interface Queue {
  /** The claim widens when a contender queues on a shorter prefix. */
  claim: Claim;
  /** Sorted by `sequence`. */
  readonly waiting: Contender[];
  /** The contenders that have been allowed to run. */
  readonly running: Set<Contender>;
  timer: Timer | undefined;
}

export class ConflictQueues {
  readonly #clock: Clock;
  readonly #queues = new Map<string, Queue>();
  /** The queues of prefixes, of which there are few. */
  readonly #ranges = new Set<Queue>();
  #sequence = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  contender(): Contender {
    return new Contender(this, this.#sequence++);
  }

  /** Returns a claim that other transactions queue on and for which `hasWritten` is true. */
  contended(hasWritten: (claim: Claim) => boolean): Claim | undefined {
    for (const { claim } of this.#ranges) if (hasWritten(claim)) return claim;
    for (const { claim } of this.#queues.values()) if (hasWritten(claim)) return claim;
    return undefined;
  }

  enter(contender: Contender, claim: Claim, go: () => void): void {
    const queue = this.#find(claim) ?? this.#open(claim);
    if (contender.queue !== queue) this.leave(contender);
    queue.running.delete(contender);
    contender.queue = queue;
    contender.go = go;
    const behind = queue.waiting.findIndex(({ sequence }) => sequence > contender.sequence);
    queue.waiting.splice(behind < 0 ? queue.waiting.length : behind, 0, contender);
    if (queue.running.size === 0) this.#next(queue);
  }

  #find({ key, isPrefix }: Claim): Queue | undefined {
    for (const range of this.#ranges) {
      if (startsWith(key, range.claim.key)) return range;
      if (!isPrefix || !startsWith(range.claim.key, key)) continue;
      range.claim = { key, isPrefix };
      return range;
    }
    return isPrefix ? undefined : this.#queues.get(latin1(key));
  }

  #open(claim: Claim): Queue {
    const queue: Queue = { claim, waiting: [], running: new Set(), timer: undefined };
    if (claim.isPrefix) this.#ranges.add(queue);
    else this.#queues.set(latin1(claim.key), queue);
    return queue;
  }

  leave(contender: Contender): void {
    const { queue } = contender;
    if (queue === undefined) return;
    contender.queue = undefined;
    contender.go = undefined;
    const at = queue.waiting.indexOf(contender);
    if (at >= 0) queue.waiting.splice(at, 1);
    queue.running.delete(contender);
    if (queue.running.size === 0) this.#next(queue);
  }

  #next(queue: Queue): void {
    queue.timer?.cancel();
    queue.timer = undefined;
    const first = queue.waiting.shift();
    if (first === undefined) {
      if (queue.running.size > 0) return;
      if (queue.claim.isPrefix) this.#ranges.delete(queue);
      else this.#queues.delete(latin1(queue.claim.key));
      return;
    }
    queue.running.add(first);
    queue.timer = this.#clock.setTimer(first.turnMs, () => this.#next(queue));
    const { go } = first;
    first.go = undefined;
    go?.();
  }
}

function startsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  return key.length >= prefix.length && equalBytes(key.subarray(0, prefix.length), prefix);
}
