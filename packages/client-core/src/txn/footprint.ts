/** The store keys on which one attempt of a transaction can conflict with others. */
import { equalBytes, fromLatin1, latin1 } from '@tessera/base';
import type { StoreRange } from '../routing/fan-out.ts';
import type { PendingWrite, Transaction } from './transaction.ts';

/** The store keys and ranges in which a change makes a transaction's commit fail. */
export interface Reservable {
  readonly keys: readonly Uint8Array[];
  readonly ranges: readonly StoreRange[];
}

export class Footprint {
  readonly startTs: bigint;
  readonly isPessimistic: boolean;
  /** The store key that the transaction has named as what it contends for. */
  readonly explicitTopic: Uint8Array | undefined;
  readonly #txn: Transaction;
  readonly #accesses: Transaction['accesses'];

  constructor(txn: Transaction, explicitTopic: Uint8Array | undefined) {
    this.startTs = txn.startTs;
    this.isPessimistic = txn.isPessimistic;
    this.explicitTopic = explicitTopic;
    this.#txn = txn;
    this.#accesses = txn.accesses;
  }

  /** Whether the commit has nothing to write or check. */
  get isReadOnly(): boolean {
    return this.#accesses.writes.size === 0 && this.#accesses.locks.size === 0;
  }

  writes(): Iterable<PendingWrite> {
    return this.#txn.bufferedWrites();
  }

  /** The explicit topic, or else the start of each range that a serializable transaction has read. */
  topics(): readonly Uint8Array[] {
    if (this.explicitTopic !== undefined) return [this.explicitTopic];
    return this.#accesses.reads?.allRanges().map(({ start }) => start) ?? [];
  }

  /** Whether a change of this store key would make the commit fail, or it is one of the topics. */
  involves(key: Uint8Array): boolean {
    const { writes, locks, reads } = this.#accesses;
    const name = latin1(key);
    if (writes.named(name) !== undefined || locks.has(name) || reads?.keys.has(name) === true) return true;
    return this.topics().some((topic) => equalBytes(topic, key));
  }

  /** What the transaction has written, locked or, if it is serializable, read. */
  reservable(): Reservable {
    const { writes, locks, reads } = this.#accesses;
    const names = new Set([...writes.names(), ...locks.keys(), ...(reads?.keys ?? [])]);
    return { keys: Array.from(names, (name) => fromLatin1(name)), ranges: reads?.allRanges() ?? [] };
  }
}
