/**
 * Finds the keys of rows in the order of an access. The entries that the transaction has written are merged in, but not those
 * that it has deleted: a pessimistic transaction deletes and overwrites the entries of the newest rows, and in its snapshot a
 * unique entry can belong to another row. If there are writes, a row may therefore be found twice or by an outdated entry,
 * which the caller must detect.
 */
import { compareBytes, EMPTY_BYTES, equalBytes, latin1, successor } from '@tessera/base';
import { cutRanges, type KvPair, type StoreRange } from '@tessera/client-core';
import { keyDatumsEnd } from '@tessera/datum';
import type { Term } from '../definition/condition.ts';
import type { Index } from '../definition/index-entry.ts';
import type { Values } from '../definition/layout.ts';
import { type Access, UNPLANNED_RANGES_MAX } from './access.ts';
import type { RowSource } from './row-source.ts';
import { firstRows } from './store-scan.ts';

/** The maximum number of ranges that are read concurrently. The client sends them to a store in one batch. */
const CONCURRENT_RANGES_MAX = 256;
/** The first read of a merge takes about this many entries from all groups together. */
const MERGED_ENTRIES = 128; // DRAWN: 4

export interface FoundEntry {
  /** It is empty if a plan has found the entry. */
  readonly key: Uint8Array;
  readonly rowKey: Uint8Array;
}

/** With `isFiltered`, the stores skip the entries that fail a term, so a read may pass any number of keys. */
export function openEntries(source: RowSource, access: Access, isFiltered: boolean): Entries {
  if (access.order === 'merge') return new MergedScan(source, access);
  const { index, ranges, arePoints } = access;
  const terms = isFiltered && !access.isDecoded ? access.keyTerms : [];
  const isPlanned =
    index !== undefined &&
    !arePoints &&
    !source.hasWrites &&
    (ranges.length > UNPLANNED_RANGES_MAX || terms.length > 0);
  return isPlanned ? new PlannedScan(source, access, terms) : new KeyScan(source, access, ranges);
}

export abstract class Entries {
  /** The entries that have been read, and not yet taken. */
  readonly found: FoundEntry[] = [];

  /** Whether {@link found} has all entries that remain. */
  abstract get isExhausted(): boolean;

  /** Reads about `count` more entries. */
  protected abstract read(count: number): Promise<void>;

  get isDone(): boolean {
    return this.found.length === 0 && this.isExhausted;
  }

  async fill(count: number): Promise<void> {
    while (this.found.length < count && !this.isExhausted) await this.read(count - this.found.length);
  }

  /** Returns the next `count` entries, or fewer at the end. */
  async next(count: number): Promise<FoundEntry[]> {
    if (this.found.length < count && !this.isExhausted) await this.fill(count);
    return this.found.splice(0, count);
  }
}

/** Reads keys with the requests of the key-value API, which cost less than a plan. */
class KeyScan extends Entries {
  readonly #source: RowSource;
  readonly #access: Access;
  /** The ranges that remain, in the order of the scan. */
  readonly #ranges: StoreRange[];
  /** It grows while ranges turn out to be short, so that little is read in vain. */
  #concurrency = UNPLANNED_RANGES_MAX;

  constructor(source: RowSource, access: Access, ranges: readonly StoreRange[]) {
    super();
    this.#source = source;
    this.#access = access;
    this.#ranges = access.reverse ? ranges.toReversed() : ranges.slice();
    if (access.index !== undefined || !access.arePoints) return;
    for (const { start } of this.#ranges.splice(0)) this.found.push({ key: start, rowKey: start });
  }

  get isExhausted(): boolean {
    return this.#ranges.length === 0;
  }

  protected async read(count: number): Promise<void> {
    const source = this.#source;
    const { arePoints, reverse, index } = this.#access;
    if (arePoints) {
      const ranges = this.#ranges.splice(0, count);
      const values = await source.getStored(ranges.map(({ start }) => start));
      for (const [i, range] of ranges.entries()) {
        const value = values[i];
        this.#add(range, value === undefined ? [] : [{ key: range.start, value }], Number.POSITIVE_INFINITY);
      }
      return;
    }
    const ranges = this.#ranges.splice(0, this.#concurrency);
    const pages = await Promise.all(ranges.map((range) => source.scanStored(range, count, reverse, !index)));
    this.#concurrency = Math.min(16 * this.#concurrency, CONCURRENT_RANGES_MAX);
    for (const [i, range] of ranges.entries()) {
      const key = this.#add(range, pages[i] as readonly KvPair[], count);
      if (key === undefined) continue;
      const rest = reverse ? { start: range.start, end: key } : { start: successor(key), end: range.end };
      this.#ranges.unshift(rest, ...ranges.slice(i + 1));
      this.#concurrency = 1;
      break;
    }
  }

  /** `stored` are the first `count` entries of the snapshot in `range`. Returns the last key added, unless the range has ended. */
  #add(range: StoreRange, stored: readonly KvPair[], count: number): Uint8Array | undefined {
    const { layout, hasWrites } = this.#source;
    const { index, reverse } = this.#access;
    const foundOf = (entry: KvPair): FoundEntry => ({
      key: entry.key,
      rowKey: index === undefined ? entry.key : layout.rowKey(index.handleOf(entry)),
    });
    if (!hasWrites) {
      for (const entry of stored) this.found.push(foundOf(entry));
      return stored[count - 1]?.key;
    }
    const writes = this.#source.writesIn(range, reverse);
    const written = [...writes.filter((write): write is KvPair => write.value !== undefined).take(count)];
    const compare = (a: Uint8Array, b: Uint8Array): number => (reverse ? compareBytes(b, a) : compareBytes(a, b));
    const [last] = [stored, written].flatMap((pairs) => pairs[count - 1]?.key ?? []).sort(compare);
    const merged = [...stored, ...written]
      .filter(({ key }) => last === undefined || compare(key, last) <= 0)
      .map(foundOf);
    merged.sort((a, b) => compare(a.key, b.key) || compare(a.rowKey, b.rowKey));
    for (const [i, entry] of merged.entries()) {
      const previous = merged[i - 1];
      const isRepeated = previous && equalBytes(previous.key, entry.key) && equalBytes(previous.rowKey, entry.rowKey);
      if (!isRepeated) this.found.push(entry);
    }
    return last;
  }
}

/** Reads any number of ranges of an index with one plan, which can also filter the entries. */
class PlannedScan extends Entries {
  readonly #source: RowSource;
  readonly #access: Access;
  readonly #terms: readonly Term[];
  #ranges: readonly StoreRange[];

  constructor(source: RowSource, access: Access, terms: readonly Term[]) {
    super();
    this.#source = source;
    this.#access = access;
    this.#terms = terms;
    this.#ranges = access.ranges;
  }

  get isExhausted(): boolean {
    return this.#ranges.length === 0;
  }

  protected async read(wanted: number): Promise<void> {
    const { layout } = this.#source;
    // Each request carries all ranges that remain.
    const count = Math.max(wanted, this.#ranges.length >> 3);
    const rows = await firstRows(this.#source, this.#access, this.#ranges, this.#terms, count);
    for (const row of rows) this.found.push({ key: EMPTY_BYTES, rowKey: layout.rowKey(layout.handleOf(row)) });
    this.#ranges = rows.length < count ? [] : cutRanges(this.#ranges, this.#after(rows.at(-1) as Values));
  }

  #after(row: Values): StoreRange {
    const { layout } = this.#source;
    const { key } = layout.entryOf(this.#access.index as Index, layout.handleOf(row), row);
    return this.#access.reverse ? { start: EMPTY_BYTES, end: key } : { start: successor(key), end: EMPTY_BYTES };
  }
}

/** Merges the groups of an access by the rest of their keys, so that only the rows of the first entries are looked up. */
class MergedScan extends Entries {
  readonly #access: Access;
  readonly #scans: readonly KeyScan[];
  /** The number of entries that each scan has delivered, by which its reads grow. */
  readonly #taken: number[];

  constructor(source: RowSource, access: Access) {
    super();
    this.#access = access;
    this.#scans = access.groups.map(({ ranges }) => new KeyScan(source, access, ranges));
    this.#taken = this.#scans.map(() => 0);
  }

  get isExhausted(): boolean {
    return this.#scans.every(({ isDone }) => isDone);
  }

  protected async read(count: number): Promise<void> {
    const { reverse } = this.#access;
    const share = Math.max(2, Math.ceil(Math.max(MERGED_ENTRIES, 2 * count) / this.#scans.length));
    await Promise.all(
      this.#scans.map((scan, i) =>
        scan.found.length > 0 ? undefined : scan.fill(Math.min(count, Math.max(share, 4 * (this.#taken[i] as number)))),
      ),
    );
    const precedes = (a: string, b: string): boolean => (reverse ? a > b : a < b);
    const headOf = (i: number): [position: string, scan: number] => [this.#positionOf(i), i];
    // The next entry is last.
    const heads = this.#scans.flatMap(({ found }, i) => (found.length > 0 ? [headOf(i)] : []));
    heads.sort(([a], [b]) => (precedes(a, b) ? 1 : precedes(b, a) ? -1 : 0));
    for (let left = count; left > 0 && heads.length > 0; left--) {
      const [, i] = heads.pop() as [string, number];
      const scan = this.#scans[i] as KeyScan;
      this.found.push(scan.found.shift() as FoundEntry);
      (this.#taken[i] as number)++;
      if (scan.isDone) continue;
      if (scan.found.length === 0) return;
      const head = headOf(i);
      heads.splice(heads.findLastIndex(([position]) => !precedes(position, head[0])) + 1, 0, head);
    }
  }

  /** Returns what orders the next entry of a group among those of the others. */
  #positionOf(group: number): string {
    const { index, groups } = this.#access;
    const { key, rowKey } = (this.#scans[group] as KeyScan).found[0] as FoundEntry;
    const start = groups[group]?.prefixBytes;
    if (index?.isUnique !== true) return latin1(key, start);
    return latin1(key, start, keyDatumsEnd(key, index.prefix.length, index.columns.length)) + latin1(rowKey);
  }
}
