/**
 * A snapshot wrapper for tests and simulation. It returns copies and poisons them when the snapshot is disposed. Use
 * after disposal then fails immediately, rather than only when a memtable happens to overwrite the bytes or reuse its
 * arena.
 */
import type {
  ColumnFamily,
  DataRange,
  EngineIterator,
  EngineSnapshot,
  IteratorOptions,
  NearRow,
  RowBatch,
  RowTaker,
  Tally,
} from '../../kv-engine.ts';

const SPOILED = 0xdb;

class Loans {
  #lent: Uint8Array[] = [];

  lend(bytes: Uint8Array): Uint8Array {
    // Do not use `slice`: zlib returns Buffers, and `Buffer.slice` returns a view.
    const copy = new Uint8Array(bytes);
    this.#lent.push(copy);
    return copy;
  }

  end(): void {
    for (const bytes of this.#lent) bytes.fill(SPOILED);
    this.#lent = [];
  }
}

export class BorrowedSnapshot implements EngineSnapshot {
  readonly #inner: Required<EngineSnapshot>;
  readonly #loans = new Loans();

  constructor(inner: Required<EngineSnapshot>) {
    this.#inner = inner;
  }

  /** The wrapped snapshot, for callers that copy what they read. */
  get inner(): EngineSnapshot {
    return this.#inner;
  }

  get sequence(): number {
    return this.#inner.sequence;
  }

  get(cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined {
    const value = this.#inner.get(cf, key);
    return value === undefined ? undefined : this.#loans.lend(value);
  }

  multiGet(cf: ColumnFamily, keys: readonly Uint8Array[], bytesMax?: number): (Uint8Array | undefined)[] {
    const values = this.#inner.multiGet(cf, keys, bytesMax);
    return values.map((value) => (value === undefined ? undefined : this.#loans.lend(value)));
  }

  nearest(cf: ColumnFamily, key: Uint8Array, prefixLength: number, end?: Uint8Array): NearRow | undefined {
    const found = this.#inner.nearest(cf, key, prefixLength, end);
    if (found === undefined) return undefined;
    const [key_, value] = [found.key(), found.value()].map((bytes) => this.#loans.lend(bytes)) as [
      Uint8Array,
      Uint8Array,
    ];
    return { key: () => key_, value: () => value };
  }

  iterator(cf: ColumnFamily, options?: IteratorOptions): EngineIterator {
    return new BorrowedIterator(this.#inner.iterator(cf, options), this.#loans);
  }

  pause(): never {
    return this.#inner.pause();
  }

  reportTally(tally: Tally): void {
    this.#inner.reportTally(tally);
  }

  findTally(range: DataRange): Tally | undefined {
    return this.#inner.findTally(range);
  }

  unpin(): void {
    this.#inner.unpin();
  }

  [Symbol.dispose](): void {
    this.#loans.end();
    this.#inner[Symbol.dispose]();
  }
}

/** Its copies are poisoned when the snapshot is disposed, because memtables keep their data until then. */
class BorrowedIterator implements EngineIterator {
  readonly #inner: EngineIterator;
  readonly #loans: Loans;

  constructor(inner: EngineIterator, loans: Loans) {
    this.#inner = inner;
    this.#loans = loans;
  }

  get valid(): boolean {
    return this.#inner.valid;
  }

  seekToFirst(): void {
    this.#inner.seekToFirst();
  }

  seekToLast(): void {
    this.#inner.seekToLast();
  }

  seek(key: Uint8Array): void {
    this.#inner.seek(key);
  }

  seekForPrev(key: Uint8Array): void {
    this.#inner.seekForPrev(key);
  }

  setHorizon(horizon: Uint8Array | undefined): void {
    this.#inner.setHorizon(horizon);
  }

  moveOn(lower: Uint8Array, upper: Uint8Array): boolean {
    return this.#inner.moveOn?.(lower, upper) === true;
  }

  next(): void {
    this.#inner.next();
  }

  prev(): void {
    this.#inner.prev();
  }

  nextRows(): void {
    this.#inner.nextRows();
  }

  offerRows(taker: RowTaker): boolean {
    const borrower: RowTaker = {
      begin: (bytes, ...rest) => taker.begin(this.#loans.lend(bytes), ...rest),
      take: (...row) => taker.take(...row),
    };
    return this.#inner.offerRows?.(borrower) === true;
  }

  reportGap(first: Uint8Array, end: Uint8Array, at: bigint): void {
    this.#inner.reportGap?.(first, end, at);
  }

  passGap(at: bigint): void {
    this.#inner.passGap?.(at);
  }

  key(): Uint8Array {
    return this.#loans.lend(this.#inner.key());
  }

  value(): Uint8Array {
    return this.#loans.lend(this.#inner.value());
  }

  rows(wanted?: number, keysOnly = false): RowBatch {
    const { keyBytes, valueSources, places, begin, end } = this.#inner.rows(wanted, keysOnly);
    const own = places.slice(begin * 4, end * 4);
    const keys = this.#gathered(() => keyBytes, own, 0);
    const values = keysOnly ? keys : this.#gathered((row) => valueSources[begin + row] as Uint8Array, own, 2);
    return {
      keyBytes: keys,
      valueSources: new Array(end - begin).fill(values),
      places: own,
      begin: 0,
      end: end - begin,
    };
  }

  /** Concatenates the keys (`at` is 0) or values (`at` is 2) of `places`, and updates `places` to the new offsets. */
  #gathered(bytesOf: (row: number) => Uint8Array, places: Int32Array, at: 0 | 2): Uint8Array {
    const parts: Uint8Array[] = [];
    let length = 0;
    for (let i = at; i < places.length; i += 4) {
      const part = bytesOf(i >> 2).subarray(places[i], places[i + 1]);
      parts.push(part);
      places[i] = length;
      length += part.length;
      places[i + 1] = length;
    }
    return this.#loans.lend(Buffer.concat(parts));
  }

  [Symbol.dispose](): void {
    this.#inner[Symbol.dispose]();
  }
}
