/**
 * Looks up the rows of an access in batches, in the order of its keys. A small batch is read by a batch get and filtered in the
 * client, and a large one by a plan, so that the stores filter it.
 */
import { equalBytes } from '@tessera/base';
import { readRows, type Value } from '@tessera/datum';
import type { Column } from '../definition/column.ts';
import { isSimple, matches } from '../definition/condition.ts';
import type { Index } from '../definition/index-entry.ts';
import type { Values } from '../definition/layout.ts';
import { readOrderedInt } from '../definition/table-keys.ts';
import type { Access } from './access.ts';
import type { Entries, FoundEntry } from './index-scan.ts';
import type { RowReader } from './repeatable.ts';
import type { RowSource } from './row-source.ts';
import { fetchByPlan } from './store-scan.ts';

/** The maximum number of rows that are fetched at a time. */
export const LOOKUP_ROWS = 1024;
/** Up to this number of rows, building and running a plan costs more than sending rows that the filter rejects. */
export const UNPLANNED_ROWS_MAX = 256;

export class LookupReader implements RowReader {
  /** The number of rows that have been looked up. */
  lookups = 0;
  readonly #source: RowSource;
  readonly #access: Access;
  readonly #entries: Entries;
  #left: number;
  /** The first batch is as large as the limit. Later ones grow, because the filter has rejected rows. */
  #batchRows: number;
  /** The last row, while the rows that tie with it must follow beyond the limit. */
  #last: Values | undefined;

  constructor(source: RowSource, access: Access, entries: Entries) {
    const { limit } = access.wanted.query;
    this.#source = source;
    this.#access = access;
    this.#entries = entries;
    this.#left = access.order === 'sort' ? Number.POSITIVE_INFINITY : limit;
    const wanted = access.order === 'ties' ? 2 * limit : this.#left;
    this.#batchRows = Math.min(wanted, source.batchSize(UNPLANNED_ROWS_MAX));
  }

  get isDone(): boolean {
    return (this.#left <= 0 && this.#last === undefined) || this.#entries.isDone;
  }

  /** Looks up at most `most` rows. */
  async next(most = Number.POSITIVE_INFINITY): Promise<Values[]> {
    const source = this.#source;
    const { layout } = source;
    const { index, terms, tied, wanted } = this.#access;
    const { sizer } = wanted.query;
    const count = Math.min(sizer?.size ?? this.#batchRows, most);
    const entries = await this.#entries.next(count);
    const keys = entries.map(({ rowKey }) => rowKey);
    this.#batchRows = Math.min(4 * count, source.batchSize(LOOKUP_ROWS));
    this.lookups += keys.length;
    const rows: Values[] = [];
    if (keys.length === 0) return rows;
    const isPlanned = keys.length > UNPLANNED_ROWS_MAX || !terms.every(isSimple);
    const decoded = isPlanned || !this.#access.isDecoded ? undefined : entries.map((entry) => this.#decode(entry));
    const found = isPlanned ? await fetchByPlan(source, this.#access, keys) : decoded;
    const stored = found === undefined ? await source.get(keys) : undefined;
    sizer?.record(stored ?? found ?? []);
    for (let i = 0; i < keys.length && (this.#left > 0 || this.#last !== undefined); i++) {
      const value = stored?.[i];
      const row = found === undefined ? value && layout.readRow(keys[i] as Uint8Array, value) : found[i];
      if (row === undefined || (!isPlanned && !matches(terms, row))) continue;
      // The transaction may have moved the row to another position in the index.
      if (source.hasWrites && index !== undefined) {
        const current = layout.entryOf(index, layout.handleOf(row), row);
        if (!equalBytes(current.key, entries[i]?.key as Uint8Array)) continue;
      }
      const last = this.#last;
      if (last && tied.some(({ order, place }) => order(row[place] ?? null, last[place] ?? null) !== 0)) {
        this.#last = undefined;
        break;
      }
      rows.push(row);
      if (--this.#left === 0 && tied.length > 0) this.#last = row;
    }
    return rows;
  }

  /** Returns the columns of an entry and of its primary key. */
  #decode({ key, rowKey }: FoundEntry): Values {
    const { primary, rowPrefix, hasIntHandles } = this.#source.layout;
    const index = this.#access.index as Index;
    const row: (Value | null)[] = [];
    const add = (columns: readonly Column[], datums: Uint8Array): void => {
      const [values = []] = readRows(
        datums,
        columns.map(({ type }) => type),
      );
      for (const [i, { place }] of columns.entries()) row[place] = values[i] ?? null;
    };
    add(index.columns, key.subarray(index.prefix.length));
    if (hasIntHandles) row[(primary[0] as Column).place] = readOrderedInt(rowKey, rowPrefix.length);
    else add(primary, rowKey.subarray(rowPrefix.length));
    return row;
  }

  close(): undefined {}
}
