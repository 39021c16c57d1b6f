/**
 * Orders the optimistic transactions of one client that write the same keys concurrently. After a write conflict, the
 * loser must restart. If all losers restarted together, all but one would lose again, and new transactions would win
 * most often because they are not backing off.
 *
 * Transactions that lost are therefore retried one at a time, ordered by the start of their first attempt. A new
 * transaction that has written a key on which others are queued joins them instead of committing. The next transaction
 * runs when the previous one finishes or takes much longer than its last attempt, so slow work does not block the
 * queue.
 *
 * A store reports only one key of a conflict, which need not be the key that is shared: inserts that take their id from
 * a counter conflict on a different row each time. A transaction therefore queues on every key that it wrote, and runs
 * when it is first in all these queues. All queues have the same order, so they cannot deadlock.
 *
 * Workers that claim the first job of a job queue lose on a different key each time. After several such conflicts, a
 * transaction queues on the common prefix of those keys, so that new transactions yield to it on the whole prefix.
 */
import { equalBytes, latin1, startsWith } from '@tessera/base';
import type { Clock, Timer } from '@tessera/env';

/** The minimum time slice. It is longer than a transaction of a few calls takes. */
const SLICE_MS = 50; // DRAWN: 2
const SLICE_MS_MAX = 2000;
/** Fewer conflicts than this may be chance, and do not justify queueing on a whole prefix. */
const LOSSES_OF_RANGE = 3; // DRAWN: 1
/** Bounds the cost of queueing a large transaction. */
const QUEUED_KEYS_MAX = 256; // DRAWN: 2
/** A winner that has been forgotten is mistaken for another client, which costs only a few needless turns. */
const REMEMBERED_COMMITS = 256; // DRAWN: 2

/** The key or prefix on which a transaction lost a conflict and now queues. */
export interface Claim {
  /** A store key or a prefix of store keys. */
  readonly key: Uint8Array;
  readonly isPrefix: boolean;
}

interface Written {
  readonly key: Uint8Array;
}

/** The position of one call of `client.transaction` in the queues, across all its attempts. */
export class QueueMember {
  readonly #queues: ConflictQueues;
  /** The position in the order of first attempts. */
  readonly sequence: number;
  /** The queues in which it is waiting or running. */
  queues: readonly Queue[] = [];
  /** Ends the time slice of a running member. */
  timer: Timer | undefined;
  /** How many times this member has reached the head of a queue. */
  slices = 0;
  sliceMs = SLICE_MS;
  /** The backoff at the start of its next time slice, which does not count against the slice. */
  backoffMs = 0;
  #losses = 0;
  /** The common prefix of all keys on which it lost. */
  #lost: Uint8Array | undefined;
  #lostSeveral = false;
  /** Wakes the member. It is undefined while the member is not waiting. */
  go: (() => void) | undefined;

  constructor(queues: ConflictQueues, sequence: number) {
    this.#queues = queues;
    this.sequence = sequence;
  }

  /** Adapts the time slice to the duration of an attempt. */
  measure(attemptMs: number): void {
    this.sliceMs = Math.min(Math.max(SLICE_MS, attemptMs * 2), SLICE_MS_MAX);
  }

  /** Records a conflict on the store key `key`. Returns what to queue on. */
  lose(key: Uint8Array): Claim {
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

  /**
   * Resolves when the member is first in the queues of `claim` and of the store keys that it has `written`. Rejects
   * with the signal's reason if `signal` aborts.
   */
  async waitForSlice(claim: Claim, signal: AbortSignal | undefined, written: Iterable<Written> = []): Promise<void> {
    signal?.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const onAbort = (): void => reject(signal?.reason);
    signal?.addEventListener('abort', onAbort, { once: true });
    const claims = [claim];
    for (const { key } of written) if (claims.push({ key, isPrefix: false }) > QUEUED_KEYS_MAX) break;
    this.#queues.enter(this, claims, resolve);
    try {
      await promise;
      this.slices++;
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
  /** The claim widens when a member queues on a shorter prefix. */
  claim: Claim;
  /** Sorted by `sequence`. */
  readonly waiting: QueueMember[];
  /** The members that have been allowed to run. Those whose time slice has ended no longer block the queue. */
  readonly running: Set<QueueMember>;
}

export class ConflictQueues {
  readonly #clock: Clock;
  readonly #queues = new Map<string, Queue>();
  /** The queues of prefixes, of which there are few. */
  readonly #ranges = new Set<Queue>();
  /** A ring of the start timestamps of this client's latest commits. */
  readonly #committed = new BigUint64Array(REMEMBERED_COMMITS);
  #commits = 0;
  #sequence = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  newMember(): QueueMember {
    return new QueueMember(this, this.#sequence++);
  }

  /** HOT: records that a transaction of this client is about to commit. */
  noteCommit(startTs: bigint): void {
    this.#committed[this.#commits++ % REMEMBERED_COMMITS] = startTs;
  }

  /** Whether the winner of a conflict is known to be a transaction of this client. */
  isOwn(startTs: bigint): boolean {
    return startTs > 0n && this.#committed.includes(startTs);
  }

  /** Whether no transaction is queued. */
  get isEmpty(): boolean {
    return this.#queues.size === 0 && this.#ranges.size === 0;
  }

  /**
   * Returns a claim that covers one of the `written` store keys, and for which another transaction is running. One that
   * still waits for its other keys has no snapshot yet, so a write cannot harm it.
   */
  contended(written: Iterable<Written>): Claim | undefined {
    for (const { key } of written) {
      const queue = this.#find({ key, isPrefix: false });
      if (queue !== undefined && queue.running.size > 0) return queue.claim;
    }
    return undefined;
  }

  enter(member: QueueMember, claims: readonly Claim[], go: () => void): void {
    const left = this.#remove(member);
    member.queues = [...new Set(claims.map((claim) => this.#find(claim) ?? this.#open(claim)))];
    member.go = go;
    for (const { waiting } of member.queues) {
      waiting.splice(waiting.findLastIndex(({ sequence }) => sequence < member.sequence) + 1, 0, member);
    }
    this.#advance([...member.queues, ...left]);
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
    const queue: Queue = { claim, waiting: [], running: new Set() };
    if (claim.isPrefix) this.#ranges.add(queue);
    else this.#queues.set(latin1(claim.key), queue);
    return queue;
  }

  leave(member: QueueMember): void {
    if (member.queues.length > 0) this.#advance(this.#remove(member));
  }

  /** Returns the queues that the member was in. */
  #remove(member: QueueMember): readonly Queue[] {
    const { queues } = member;
    member.timer?.cancel();
    member.timer = undefined;
    member.queues = [];
    member.go = undefined;
    for (const { waiting, running } of queues) {
      if (!running.delete(member)) waiting.splice(waiting.indexOf(member), 1);
    }
    return queues;
  }

  /** Starts each first member of these queues that nothing blocks, and deletes the queues that are empty. */
  #advance(queues: readonly Queue[]): void {
    for (const queue of queues) {
      const [first] = queue.waiting;
      if (first !== undefined) {
        if (first.queues.every((one) => one.waiting[0] === first && !isBlocked(one))) this.#start(first);
      } else if (queue.running.size === 0) {
        if (queue.claim.isPrefix) this.#ranges.delete(queue);
        else this.#queues.delete(latin1(queue.claim.key));
      }
    }
  }

  #start(member: QueueMember): void {
    const { queues, go } = member;
    for (const { waiting, running } of queues) running.add(waiting.shift() as QueueMember);
    member.timer = this.#clock.setTimer(member.backoffMs + member.sliceMs, () => {
      member.timer = undefined;
      this.#advance(queues);
    });
    member.go = undefined;
    go?.();
  }
}

function isBlocked({ running }: Queue): boolean {
  for (const { timer } of running) if (timer !== undefined) return true;
  return false;
}
