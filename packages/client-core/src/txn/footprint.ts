/** The store keys on which one attempt of a transaction can conflict with others. */
import { equalBytes, fromLatin1, latin1 } from '@tessera/base';
import type { StoreRange } from '../routing/fan-out.ts';
import type { Transaction } from './transaction.ts';

export class Footprint {
  readonly isPessimistic: boolean;
  /** Whether the commit has nothing to write or check. */
  readonly isReadOnly: boolean;
  /** The ranges that a serializable transaction has read. */
  readonly ranges: readonly StoreRange[];
  /** The keys that stand for work which conflicts on another key each time: the one it has named, or its ranges' starts. */
  readonly rangeKeys: readonly Uint8Array[];
  readonly #accesses: Transaction['accesses'];

  constructor({ isPessimistic, accesses }: Transaction, namedKey: Uint8Array | undefined) {
    this.isPessimistic = isPessimistic;
    this.isReadOnly = accesses.writes.size === 0 && accesses.locks.size === 0;
    this.ranges = accesses.reads?.ranges.map(({ startKey, endKey }) => ({ start: startKey, end: endKey })) ?? [];
    this.rangeKeys = namedKey === undefined ? this.ranges.map(({ start }) => start) : [namedKey];
    this.#accesses = accesses;
  }

  writtenKeys(): Uint8Array[] {
    return this.#accesses.writes.names().map((name) => fromLatin1(name));
  }

  /** What the transaction has written, locked or, if it is serializable, read. */
  keys(): Uint8Array[] {
    const { writes, locks, reads } = this.#accesses;
    const names = new Set([...writes.names(), ...locks.keys(), ...(reads?.keys.keys() ?? [])]);
    return Array.from(names, (name) => fromLatin1(name));
  }

  /** Whether this store key is among {@link keys} or {@link rangeKeys}. */
  involves(key: Uint8Array): boolean {
    const { writes, locks, reads } = this.#accesses;
    const name = latin1(key);
    if (writes.named(name) !== undefined || locks.has(name) || reads?.keys.has(name) === true) return true;
    return this.rangeKeys.some((one) => equalBytes(one, key));
  }
}
