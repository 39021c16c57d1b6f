/** The keys that one write has read, with its changes on top. The transaction receives the changes all at once. */
import { latin1 } from '@tessera/base';
import type { CallOptions, ReadKeys, Transaction } from '@tessera/client-core';
import { readForWrite } from './unique-scan.ts';

/** The changes that a write has staged, by latin1 key. Undefined is a deletion. */
export type Staged = ReadonlyMap<string, Uint8Array | undefined>;

export class PendingState {
  readonly #txn: Transaction;
  readonly #stored = new Map<string, Uint8Array | undefined>();
  readonly #written = new Map<string, Uint8Array | undefined>();
  readonly #options: CallOptions;
  readonly #ahead: ReadKeys | undefined;
  readonly #base: PendingState | undefined;
  /** The size of the changes that the states on top of this one have added. */
  #addedBytes = 0;

  /** With `base`, this is a part of that write, such as a cascade. It sees the changes of `base`, and adds its own to them. */
  constructor(txn: Transaction, options: CallOptions, ahead?: ReadKeys, base?: PendingState) {
    this.#ahead = ahead;
    this.#txn = txn;
    this.#options = options;
    this.#base = base;
  }

  get isPessimistic(): boolean {
    return this.#txn.isPessimistic;
  }

  get staged(): Staged {
    return this.#written;
  }

  /** A pessimistic transaction locks the keys. An optimistic one detects conflicts on them when it commits. */
  async load(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    if (keys.length === 0) return [];
    const values = await readForWrite(this.#txn, keys, this.#options, this.#ahead);
    const staged = this.#base?.staged;
    for (const [i, key] of keys.entries()) {
      const name = latin1(key);
      if (staged?.has(name) === true) values[i] = staged.get(name);
      this.#stored.set(name, values[i]);
    }
    return values;
  }

  /** Takes a value that the caller has read, and returns whether there is one. */
  assume(key: Uint8Array, value: Uint8Array | undefined): boolean {
    if (value !== undefined) this.#stored.set(latin1(key), value);
    return value !== undefined;
  }

  isLoaded(key: Uint8Array): boolean {
    return this.#stored.has(latin1(key));
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const name = latin1(key);
    return this.#written.has(name) ? this.#written.get(name) : this.#stored.get(name);
  }

  set(key: Uint8Array, value: Uint8Array | undefined): void {
    this.#written.set(latin1(key), value);
  }

  write(): Promise<void> {
    const base = this.#base;
    if (base === undefined) return this.#txn.writeNamed(this.#written);
    for (const [name, value] of this.#written) {
      if (!base.#written.has(name)) base.#addedBytes += name.length + (value?.length ?? 0);
      base.#written.set(name, value);
    }
    // A cascade can reach any number of rows, so it must fail before it has staged them all.
    this.#txn.checkRoom(base.#addedBytes);
    return Promise.resolve();
  }
}
