/**
 * The locks of a region that will write data. A change feed needs them to hold its resolved timestamp back, and to
 * distinguish the commit of a prewritten key from a one-phase commit.
 *
 * The table starts with every key. One transaction can lock more keys than fit in memory, so {@link dropKeys} reduces the
 * transactions that hold locks to their start timestamps. The table then cannot see when such a *keyless* transaction
 * releases its last lock, and the feed finds that out with a scan:
 *
 *   beginCheck + snapshot -> confirm(startTs) for each lock in the snapshot -> the entries up to the snapshot -> endCheck
 *
 * A transaction may therefore stay in the table for too long, but never leaves it while it holds a lock.
 *
 * A subscription to a part of the region waits only for the locks in that part, and for keyless transactions. Its
 * subscriber does not resolve the other locks of a crashed client, and may not be authorized to.
 */
import { assert, type KeyRange, latin1, must } from '@tessera/base';
import { dataEndKey, dataKey } from '@tessera/codec';

/** The memory that a lock needs in addition to its key: a map entry, a string and a bigint. */
const LOCK_BYTES = 120;
/** The memory of a keyless transaction: a bigint, and an entry in each of two sets. One in a part needs no more. */
const TRANSACTION_BYTES = 96;

/** Counts the locks of each transaction in a part of the region, so that no round has to compare the keys again. */
class PartLocks {
  readonly counts = new Map<bigint, number>();
  readonly #start: string;
  readonly #end: string;

  constructor({ startKey, endKey }: KeyRange) {
    this.#start = latin1(dataKey(startKey));
    this.#end = latin1(dataEndKey(endKey));
  }

  /** Returns the change in the number of transactions. */
  count(key: string, startTs: bigint, change: 1 | -1): number {
    if (key < this.#start || key >= this.#end) return 0;
    const { size } = this.counts;
    const count = (this.counts.get(startTs) ?? 0) + change;
    if (count > 0) this.counts.set(startTs, count);
    else this.counts.delete(startTs);
    return this.counts.size - size;
  }
}

export class LockTable {
  /** The start timestamp of each lock, by data key. */
  #locks = new Map<string, bigint>();
  #keyBytes = 0;
  #keyless = new Set<bigint>();
  /** The parts that have been passed to `oldest`, and not yet to `forget`. */
  readonly #parts = new Map<KeyRange, PartLocks>();
  /** The number of transactions, summed over all parts. */
  #partTransactions = 0;
  /** Whether a keyless transaction may have released a lock since the last check began. */
  #isStale = false;
  /** During a check, the keyless transactions for which no lock has been seen. */
  #unconfirmed: Set<bigint> | undefined;

  get sizeBytes(): number {
    return this.#keyBytes + (this.#keyless.size + this.#partTransactions) * TRANSACTION_BYTES;
  }

  /** Returns the start timestamp of the lock, unless its transaction is keyless. */
  get(key: string): bigint | undefined {
    return this.#locks.get(key);
  }

  isKeyless(startTs: bigint): boolean {
    return this.#keyless.size > 0 && this.#keyless.has(startTs);
  }

  set(key: string, startTs: bigint): void {
    if (this.isKeyless(startTs)) {
      this.confirm(startTs);
      return;
    }
    const replaced = this.#locks.get(key);
    if (replaced === undefined) this.#keyBytes += key.length + LOCK_BYTES;
    else this.#count(key, replaced, -1);
    this.#locks.set(key, startTs);
    this.#count(key, startTs, 1);
  }

  delete(key: string): void {
    const startTs = this.#locks.get(key);
    if (startTs === undefined) {
      if (this.#keyless.size > 0) this.#isStale = true;
      return;
    }
    this.#locks.delete(key);
    this.#keyBytes -= key.length + LOCK_BYTES;
    this.#count(key, startTs, -1);
  }

  #count(key: string, startTs: bigint, change: 1 | -1): void {
    if (this.#parts.size === 0) return;
    for (const part of this.#parts.values()) this.#partTransactions += part.count(key, startTs, change);
  }

  /** Removes the locks in a half-open range of data keys. */
  deleteRange(lower: Uint8Array, upper: Uint8Array): void {
    const [start, end] = [latin1(lower), latin1(upper)];
    for (const key of this.#locks.keys()) if (key >= start && key < end) this.delete(key);
    if (this.#keyless.size > 0) this.#isStale = true;
  }

  /**
   * Returns the oldest start timestamp in the region or in a `part` of it, which is given in region keys. Returns
   * undefined if there are no locks.
   */
  oldest(part?: KeyRange): bigint | undefined {
    let oldest: bigint | undefined;
    const known = part === undefined ? this.#locks.values() : this.#locksIn(part).counts.keys();
    for (const startTs of known) if (oldest === undefined || startTs < oldest) oldest = startTs;
    for (const startTs of this.#keyless) if (oldest === undefined || startTs < oldest) oldest = startTs;
    return oldest;
  }

  #locksIn(part: KeyRange): PartLocks {
    let locks = this.#parts.get(part);
    if (locks !== undefined) return locks;
    this.#parts.set(part, (locks = new PartLocks(part)));
    for (const [key, startTs] of this.#locks) this.#partTransactions += locks.count(key, startTs, 1);
    return locks;
  }

  /** Stops counting the locks of a part that was passed to {@link oldest}. */
  forget(part: KeyRange): void {
    this.#partTransactions -= this.#parts.get(part)?.counts.size ?? 0;
    this.#parts.delete(part);
  }

  /** Makes every transaction that holds a lock keyless, which frees the memory of the keys. */
  dropKeys(): void {
    for (const startTs of this.#locks.values()) this.#keyless.add(startTs);
    this.#clearKeys();
  }

  #clearKeys(): void {
    this.#locks = new Map();
    this.#keyBytes = 0;
    this.#parts.clear();
    this.#partTransactions = 0;
  }

  /** Frees all memory, when the feed has ended. */
  clear(): void {
    this.#clearKeys();
    this.#keyless = new Set();
    this.#unconfirmed?.clear();
  }

  // ---- checking the keyless transactions

  get needsCheck(): boolean {
    return this.#isStale && this.#keyless.size > 0 && this.#unconfirmed === undefined;
  }

  /** Whether the scan of the current check has to continue. */
  get hasUnconfirmed(): boolean {
    return (this.#unconfirmed?.size ?? 0) > 0;
  }

  /** The snapshot of the check must contain every entry that the table has seen. */
  beginCheck(): void {
    assert(this.needsCheck, 'one check of the keyless transactions runs at a time');
    this.#isStale = false;
    this.#unconfirmed = new Set(this.#keyless);
  }

  confirm(startTs: bigint): void {
    this.#unconfirmed?.delete(startTs);
  }

  /**
   * Removes the transactions without a lock, and returns whether there were any. The table must have seen every entry
   * in the snapshot, because their commits are recognized only while they are keyless.
   */
  endCheck(): boolean {
    const finished = must(this.#unconfirmed, 'a check ends after it has begun');
    this.#unconfirmed = undefined;
    for (const startTs of finished) this.#keyless.delete(startTs);
    return finished.size > 0;
  }
}
