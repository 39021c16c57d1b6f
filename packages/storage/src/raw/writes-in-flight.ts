/**
 * The blind writes that have been proposed but not applied. A compare-and-swap cannot see them, and its own write would
 * follow them in the log and undo them, so it waits for those on its keys.
 *
 * HOT: a write is only linked into a list. Its keys are hashed if a compare-and-swap arrives while it is in flight, and
 * then only once.
 */
import { compareBytes, isBeforeEnd, type KeyRange } from '@tessera/base';
import { hashOf } from '../common/latches.ts';

export abstract class WriteInFlight {
  /** These fields belong to {@link WritesInFlight}. A write is either in its list or in its index. */
  older: WriteInFlight | undefined;
  newer: WriteInFlight | undefined;
  index: { readonly hashes: readonly number[]; readonly waiters: (() => void)[] } | undefined;

  /** Returns the keys of the write, or the range that it deletes. */
  abstract target(): readonly Uint8Array[] | KeyRange;
}

export function containsAny({ startKey, endKey }: KeyRange, keys: readonly Uint8Array[]): boolean {
  return keys.some((key) => compareBytes(startKey, key) <= 0 && isBeforeEnd(key, endKey));
}

export class WritesInFlight {
  #newest: WriteInFlight | undefined;
  readonly #byHash = new Map<number, Set<WriteInFlight>>();
  readonly #ranges = new Map<WriteInFlight, KeyRange>();

  add(write: WriteInFlight): void {
    write.older = this.#newest;
    if (this.#newest !== undefined) this.#newest.newer = write;
    this.#newest = write;
  }

  /** Call when the write has been applied or has failed. */
  remove(write: WriteInFlight): void {
    const { index } = write;
    if (index === undefined) {
      this.#unlink(write);
      return;
    }
    write.index = undefined;
    this.#ranges.delete(write);
    for (const hash of index.hashes) {
      const writes = this.#byHash.get(hash);
      if (writes?.delete(write) === true && writes.size === 0) this.#byHash.delete(hash);
    }
    for (const waiter of index.waiters) waiter();
  }

  /** Returns false if no write of `keys` is in flight. Otherwise it calls `then` once the present ones have ended. */
  waitFor(keys: readonly Uint8Array[], then: () => void): boolean {
    while (this.#newest !== undefined) this.#moveToIndex(this.#newest);
    if (this.#byHash.size === 0 && this.#ranges.size === 0) return false;
    const writes = new Set(keys.flatMap((key) => [...(this.#byHash.get(hashOf(key)) ?? [])]));
    for (const [write, range] of this.#ranges) if (containsAny(range, keys)) writes.add(write);
    let left = writes.size;
    const ended = (): void => {
      if (--left === 0) then();
    };
    for (const { index } of writes) index?.waiters.push(ended);
    return left > 0;
  }

  #moveToIndex(write: WriteInFlight): void {
    this.#unlink(write);
    const target = write.target();
    const hashes = 'startKey' in target ? [] : target.map(hashOf);
    write.index = { hashes, waiters: [] };
    if ('startKey' in target) this.#ranges.set(write, target);
    for (const hash of hashes) this.#byHash.set(hash, (this.#byHash.get(hash) ?? new Set()).add(write));
  }

  #unlink(write: WriteInFlight): void {
    const { older, newer } = write;
    if (older !== undefined) older.newer = newer;
    if (newer !== undefined) newer.older = older;
    else if (this.#newest === write) this.#newest = older;
    write.older = undefined;
    write.newer = undefined;
  }
}
