/**
 * Buffers the writes of a transaction in memory until it commits. The transaction's reads see them, and its scans merge
 * them with the snapshot.
 *
 * Keys are latin1 strings of store keys, which sort like bytes. They are sorted lazily, by a scan or by the commit.
 */

import { latin1, lowerBound } from '@tessera/base';
import type { BufferMemory } from '../common/write-memory.ts';
import type { StoreRange } from '../routing/fan-out.ts';
import type { KvPair } from '../routing/kv-pair.ts';
import { AlreadyExistsError, TxnTooLargeError } from './txn-errors.ts';

/** client-go's limit. It leaves space for overhead within the maximum size of a Raft entry (8 MiB). */
const MAX_ENTRY_BYTES = 6 * 1024 * 1024;
/** Up to this many new keys are inserted into the sorted ones, which costs much less than merging. */
const INSERTED_KEYS_MAX = 32; // DRAWN: 1
const CHUNK_KEYS = 64; // DRAWN: 1, 2

/**
 * This is a class because V8 may decide, while one large transaction runs, to allocate an object literal in the old
 * generation from then on. Every later key and value would then stay in memory until a full garbage collection.
 */
export class BufferedWrite {
  /** The store key. */
  readonly key: Uint8Array;
  /** The value, or undefined for a deletion. */
  readonly value: Uint8Array | undefined;
  /** Whether the key must not have existed before the transaction. The first write of the key decides. */
  readonly mustBeNew: boolean;
  /** The numbers of the epochs of this write, and of the first write of its key. */
  epoch = 0;
  firstEpoch = 0;

  constructor(key: Uint8Array, value: Uint8Array | undefined, mustBeNew: boolean) {
    this.key = key;
    this.value = value;
    this.mustBeNew = mustBeNew;
  }
}

/** A copy of buffered bytes for the application, which may modify it. Buffer's own `slice` would return a view. */
export function detached<T extends Uint8Array | undefined>(bytes: T): T {
  return (bytes && Uint8Array.prototype.slice.call(bytes)) as T;
}

/**
 * The writes between two checkpoints. An epoch refers only to later ones, so the garbage collector frees the history that
 * no reader needs.
 */
export interface Checkpoint {
  readonly number: number;
  /** The writes of earlier epochs that this one has replaced. */
  replaced: Map<string, BufferedWrite> | undefined;
  next: Checkpoint | undefined;
}

export class WriteBuffer {
  readonly #maxBytes: number;
  readonly #writes = new Map<string, BufferedWrite>();
  #sorted: string[] = [];
  /** Keys that are not in `#sorted` yet. */
  #unsorted: string[] = [];
  #sizeBytes = 0;
  /** The current epoch, once a checkpoint has been taken. */
  #epoch: Checkpoint | undefined;
  /** Whether the next write begins a new epoch. */
  #isEpochClosed = false;
  /** The size of the replaced writes that checkpoints have kept so far. */
  historyBytes = 0;
  /** Set if the buffer counts toward the memory limit of an embedded database. */
  memory: BufferMemory | undefined = undefined;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get size(): number {
    return this.#writes.size;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Returns the written keys in order, as latin1 strings. The result is valid until the next write. */
  names(): readonly string[] {
    const [sorted, unsorted] = [this.#sorted, this.#unsorted];
    if (unsorted.length === 0) return sorted;
    if (sorted.length === 0) this.#sorted = unsorted.sort();
    else if (unsorted.length <= INSERTED_KEYS_MAX)
      for (const name of unsorted) sorted.splice(lowerBound(sorted, name), 0, name);
    // The array consists of two sorted runs, which Timsort merges in one pass.
    else this.#sorted = sorted.concat(unsorted.sort()).sort();
    this.#unsorted = [];
    return this.#sorted;
  }

  /** Returns the write of a key that is given as a latin1 string. */
  named(name: string): BufferedWrite | undefined {
    return this.#writes.get(name);
  }

  get(storeKey: Uint8Array): BufferedWrite | undefined {
    return this.#writes.size === 0 ? undefined : this.#writes.get(latin1(storeKey));
  }

  clear(): void {
    this.#writes.clear();
    this.#sorted = [];
    this.#unsorted = [];
    this.#sizeBytes = 0;
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#set(key, value);
  }

  delete(key: Uint8Array): void {
    this.#set(key, undefined);
  }

  /** Applies puts and deletions in order. If one of them exceeds a limit, it throws and applies none. */
  writeAll(changes: readonly Pick<BufferedWrite, 'key' | 'value'>[]): void {
    const last = new Map(changes.map((change) => [latin1(change.key), change]));
    this.writeDistinct([...last.keys()], [...last.values()]);
  }

  /** Like {@link writeAll}, for changes of different keys, whose latin1 forms are `names`. */
  writeDistinct(names: readonly string[], changes: readonly Pick<BufferedWrite, 'key' | 'value'>[]): void {
    let sizeBytes = this.#sizeBytes;
    const writes = changes.map(({ key, value }, i) => {
      const before = this.#writes.get(names[i] as string);
      const write = new BufferedWrite(key, value, before?.mustBeNew ?? false);
      sizeBytes += this.#growth(before, write);
      return write;
    });
    this.#resize(sizeBytes);
    for (let i = 0; i < writes.length; i++) this.#store(names[i] as string, writes[i] as BufferedWrite);
  }

  /**
   * `isNew` means that the key is already known not to exist. Throws AlreadyExistsError if this transaction wrote it.
   */
  insert(key: Uint8Array, value: Uint8Array, userKey: Uint8Array, isNew: boolean): void {
    const name = latin1(key);
    const before = this.#writes.get(name);
    if (before?.value !== undefined) throw new AlreadyExistsError(userKey);
    this.#replace(name, before, new BufferedWrite(key, value, before?.mustBeNew ?? !isNew));
  }

  #set(key: Uint8Array, value: Uint8Array | undefined): void {
    const name = latin1(key);
    const before = this.#writes.get(name);
    this.#replace(name, before, new BufferedWrite(key, value, before?.mustBeNew ?? false));
  }

  #replace(name: string, before: BufferedWrite | undefined, write: BufferedWrite): void {
    this.#resize(this.#sizeBytes + this.#growth(before, write));
    this.#store(name, write);
  }

  /** By how many bytes `write` grows the buffer. Throws TxnTooLargeError if the entry itself is too large. */
  #growth(before: BufferedWrite | undefined, write: BufferedWrite): number {
    const entryBytes = write.key.length + (write.value?.length ?? 0);
    if (entryBytes > MAX_ENTRY_BYTES) {
      const text = `a key and value of ${entryBytes} bytes exceed the maximum entry size of ${MAX_ENTRY_BYTES} bytes; split the value`;
      throw new TxnTooLargeError(text, { entryBytes, limit: MAX_ENTRY_BYTES });
    }
    return entryBytes - (before === undefined ? 0 : before.key.length + (before.value?.length ?? 0));
  }

  /** Throws TxnTooLargeError if the buffer may not have this size. */
  checkSize(sizeBytes: number): void {
    if (sizeBytes <= this.#maxBytes) return;
    const text = `the transaction exceeds the maximum size of ${this.#maxBytes} bytes; split it or raise maxTxnBytes`;
    throw new TxnTooLargeError(text, { sizeBytes, limit: this.#maxBytes });
  }

  #resize(sizeBytes: number): void {
    this.checkSize(sizeBytes);
    this.memory?.fit(sizeBytes);
    this.#sizeBytes = sizeBytes;
  }

  #store(name: string, write: BufferedWrite): void {
    if (this.#epoch !== undefined) this.#keepHistory(this.#epoch, name, write);
    const { size } = this.#writes;
    this.#writes.set(name, write);
    if (this.#writes.size > size) this.#unsorted.push(name);
  }

  #keepHistory(last: Checkpoint, name: string, write: BufferedWrite): void {
    const epoch = this.#isEpochClosed
      ? (last.next = { number: last.number + 1, replaced: undefined, next: undefined })
      : last;
    [this.#epoch, this.#isEpochClosed] = [epoch, false];
    const before = this.#writes.get(name);
    write.epoch = epoch.number;
    write.firstEpoch = before?.firstEpoch ?? epoch.number;
    if (before === undefined || before.epoch === epoch.number) return;
    (epoch.replaced ??= new Map()).set(name, before);
    this.historyBytes += before.key.length + (before.value?.length ?? 0);
  }

  /** Returns the current state, which later writes do not change. */
  checkpoint(): Checkpoint {
    this.#isEpochClosed = true;
    return (this.#epoch ??= { number: 0, replaced: undefined, next: undefined });
  }

  /** Returns the write that a latin1 key had at `checkpoint`. */
  namedAt(checkpoint: Checkpoint, name: string): BufferedWrite | undefined {
    const write = this.#writes.get(name);
    if (write === undefined || write.epoch <= checkpoint.number) return write;
    if (write.firstEpoch > checkpoint.number) return undefined;
    let epoch = checkpoint.next;
    while (epoch !== undefined && epoch.replaced?.has(name) !== true) epoch = epoch.next;
    return epoch?.replaced?.get(name);
  }

  /** Yields the writes that `range` had at `checkpoint`, in key order or in reverse. Writes may happen meanwhile. */
  *within(checkpoint: Checkpoint, range: StoreRange, reverse = false): Generator<BufferedWrite, void> {
    for (let last: string | undefined; ;) {
      const names = this.names();
      let [from, to] = this.#bounds(range);
      if (last !== undefined && reverse) to = lowerBound(names, last);
      else if (last !== undefined) from = lowerBound(names, last) + 1;
      if (from >= to) return;
      const chunk = reverse
        ? names.slice(Math.max(from, to - CHUNK_KEYS), to).reverse()
        : names.slice(from, Math.min(to, from + CHUNK_KEYS));
      for (const name of chunk) {
        const write = this.namedAt(checkpoint, name);
        if (write !== undefined) yield write;
      }
      last = chunk.at(-1);
    }
  }

  /** Whether anything in the range was written. */
  touches(range: StoreRange): boolean {
    if (this.#writes.size === 0) return false;
    const [from, to] = this.#bounds(range);
    return from < to;
  }

  /** Merges the writes as of `checkpoint` into the snapshot's `pairs`, which cover `range`. The result has user keys. */
  merge(
    checkpoint: Checkpoint,
    pairs: readonly KvPair[],
    range: StoreRange,
    reverse: boolean,
    storeKey: (userKey: Uint8Array) => Uint8Array,
    userKey: (storeKey: Uint8Array) => Uint8Array,
  ): readonly KvPair[] {
    if (this.#writes.size === 0) return pairs;
    const written = this.names().slice(...this.#bounds(range));
    if (written.length === 0) return pairs;
    if (reverse) written.reverse();
    const writeOf = (name: string): BufferedWrite | undefined => this.namedAt(checkpoint, name);
    const merged: KvPair[] = [];
    let next = 0;
    const takeUntil = (name: string | undefined): void => {
      for (; next < written.length; next++) {
        const own = written[next] as string;
        if (name !== undefined && (reverse ? own < name : own > name)) return;
        const write = writeOf(own);
        if (write?.value !== undefined)
          merged.push({ key: detached(userKey(write.key)), value: detached(write.value) });
      }
    };
    for (const pair of pairs) {
      const name = latin1(storeKey(pair.key));
      takeUntil(name);
      if (writeOf(name) === undefined) merged.push(pair);
    }
    takeUntil(undefined);
    return merged;
  }

  #bounds({ start, end }: StoreRange): [from: number, to: number] {
    const names = this.names();
    return [lowerBound(names, latin1(start)), end.length === 0 ? names.length : lowerBound(names, latin1(end))];
  }
}
