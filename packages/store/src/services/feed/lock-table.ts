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
 */
import { assert, latin1, must } from '@tessera/base';

/** The memory that a lock needs in addition to its key: a map entry, a string and a bigint. */
const LOCK_BYTES = 120;
/** The memory of a keyless transaction: a bigint, and an entry in each of two sets. */
const TRANSACTION_BYTES = 96;

export class LockTable {
  /** The start timestamp of each lock, by data key. */
  #locks = new Map<string, bigint>();
  #keyBytes = 0;
  #keyless = new Set<bigint>();
  /** Whether a keyless transaction may have released a lock since the last check began. */
  #isStale = false;
  /** During a check, the keyless transactions for which no lock has been seen. */
  #unconfirmed: Set<bigint> | undefined;

  get sizeBytes(): number {
    return this.#keyBytes + this.#keyless.size * TRANSACTION_BYTES;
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
    if (!this.#locks.has(key)) this.#keyBytes += key.length + LOCK_BYTES;
    this.#locks.set(key, startTs);
  }

  delete(key: string): void {
    if (this.#locks.delete(key)) this.#keyBytes -= key.length + LOCK_BYTES;
    else if (this.#keyless.size > 0) this.#isStale = true;
  }

  /** Removes the locks in a half-open range of data keys. */
  deleteRange(lower: Uint8Array, upper: Uint8Array): void {
    const [start, end] = [latin1(lower), latin1(upper)];
    for (const key of this.#locks.keys()) if (key >= start && key < end) this.delete(key);
    if (this.#keyless.size > 0) this.#isStale = true;
  }

  /** Returns the oldest start timestamp, or undefined if there are no locks. */
  oldest(): bigint | undefined {
    let oldest: bigint | undefined;
    for (const startTs of this.#locks.values()) if (oldest === undefined || startTs < oldest) oldest = startTs;
    for (const startTs of this.#keyless) if (oldest === undefined || startTs < oldest) oldest = startTs;
    return oldest;
  }

  /** Makes every transaction that holds a lock keyless, which frees the memory of the keys. */
  dropKeys(): void {
    for (const startTs of this.#locks.values()) this.#keyless.add(startTs);
    this.#locks = new Map();
    this.#keyBytes = 0;
  }

  /** Frees all memory, when the feed has ended. */
  clear(): void {
    this.#locks = new Map();
    this.#keyBytes = 0;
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
