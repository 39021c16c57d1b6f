/**
 * Scans ranges of an index in batches, in key order or in reverse, and merges in the entries that the transaction has
 * written. It does not exclude the entries that the transaction has deleted: a pessimistic transaction deletes and
 * overwrites the entries of the newest rows, and in its snapshot a unique entry can belong to another row. If there are
 * writes, a row may therefore be found twice or by an outdated entry, which the caller must detect.
 */
import { compareBytes, equalBytes, successor } from '@tessera/base';
import type { KvPair, StoreRange } from '@tessera/client-core';
import type { Index } from '../definition/index-entry.ts';
import type { Path } from './access.ts';
import type { RowSource } from './row-source.ts';

/** The maximum number of ranges that are read concurrently. The client sends them to a store in one batch. */
const CONCURRENT_RANGES_MAX = 256;

export interface FoundEntry {
  readonly key: Uint8Array;
  readonly rowKey: Uint8Array;
}

export class IndexScan {
  readonly #source: RowSource;
  readonly #index: Index;
  readonly #path: Path;
  /** The ranges that remain, in the order of the scan. */
  readonly #ranges: StoreRange[];
  readonly #found: FoundEntry[] = [];
  /** It grows while ranges turn out to be short, so that little is read in vain. */
  #concurrency = 1;

  constructor(source: RowSource, path: Path, ranges: readonly StoreRange[]) {
    this.#source = source;
    this.#index = path.index as Index;
    this.#path = path;
    this.#ranges = path.reverse ? ranges.toReversed() : ranges.slice();
  }

  get isDone(): boolean {
    return this.#found.length === 0 && this.#ranges.length === 0;
  }

  /** Returns the next `count` entries, or fewer at the end. */
  async next(count: number): Promise<FoundEntry[]> {
    const source = this.#source;
    const { arePoints, reverse } = this.#path;
    while (this.#found.length < count && this.#ranges.length > 0) {
      if (arePoints) {
        const ranges = this.#ranges.splice(0, count);
        const values = await source.getStored(ranges.map(({ start }) => start));
        for (const [i, range] of ranges.entries()) {
          const value = values[i];
          this.#add(range, value === undefined ? [] : [{ key: range.start, value }]);
        }
        continue;
      }
      const ranges = this.#ranges.splice(0, this.#concurrency);
      const pages = await Promise.all(ranges.map((range) => source.scanStored(range, count, reverse)));
      this.#concurrency = Math.min(16 * this.#concurrency, CONCURRENT_RANGES_MAX);
      for (const [i, { start, end }] of ranges.entries()) {
        const page = pages[i] as readonly KvPair[];
        if (page.length < count) {
          this.#add({ start, end }, page);
          continue;
        }
        const { key } = page.at(-1) as KvPair;
        const boundary = reverse ? key : successor(key);
        const [low, high] = [
          { start, end: boundary },
          { start: boundary, end },
        ];
        this.#add(reverse ? high : low, page);
        this.#ranges.unshift(reverse ? low : high, ...ranges.slice(i + 1));
        this.#concurrency = 1;
        break;
      }
    }
    return this.#found.splice(0, count);
  }

  /** `stored` are all entries of the snapshot in `range`. */
  #add(range: StoreRange, stored: readonly KvPair[]): void {
    const { layout, hasWrites } = this.#source;
    const foundOf = (entry: KvPair): FoundEntry => ({
      key: entry.key,
      rowKey: layout.rowKey(this.#index.handleOf(entry)),
    });
    if (!hasWrites) {
      for (const entry of stored) this.#found.push(foundOf(entry));
      return;
    }
    const written = [...this.#source.writesIn(range)].filter((write): write is KvPair => write.value !== undefined);
    const sign = this.#path.reverse ? -1 : 1;
    const merged = [...stored, ...written].map(foundOf);
    merged.sort((a, b) => sign * (compareBytes(a.key, b.key) || compareBytes(a.rowKey, b.rowKey)));
    for (const [i, entry] of merged.entries()) {
      const previous = merged[i - 1];
      const isRepeated = previous && equalBytes(previous.key, entry.key) && equalBytes(previous.rowKey, entry.rowKey);
      if (!isRepeated) this.#found.push(entry);
    }
  }
}
