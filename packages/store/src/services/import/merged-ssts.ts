/** Iterates over several SST files in key order and returns each key once. One batch of each file is in memory. */
import { compareBytes } from '@tessera/base';
import { BATCH_DELETE, BatchCursor, CF, type ExternalSst, readExternalTable, type WriteBatch } from '@tessera/engine';
import type { Disk } from '@tessera/env';

const READ_BYTES = 256 * 1024;

/** A compacted log of TiKV has an empty value for a write record that was deleted, such as a collapsed rollback. */
export function isRemovedRecord({ cf }: ExternalSst, kind: number, valueLength: number): boolean {
  return cf === CF.write && kind !== BATCH_DELETE && valueLength === 0;
}

/** Iterates over the entries of one SST file. */
class TableRows {
  readonly #table: ExternalSst;
  #cursor: BatchCursor | undefined;
  /** Resolving it lets the reader continue, and rejecting it stops the reader. */
  #page: PromiseWithResolvers<void> | undefined;
  #waiting: PromiseWithResolvers<boolean> | undefined;
  #end: { readonly error: unknown } | 'done' | undefined;
  readonly #reading: Promise<void>;
  key: Uint8Array = new Uint8Array(0);
  value: Uint8Array = new Uint8Array(0);
  isDelete = false;
  isRemoved = false;

  constructor(disk: Disk, table: ExternalSst) {
    this.#table = table;
    this.#reading = readExternalTable(disk, table, READ_BYTES, (rows) => this.#take(rows)).then(
      () => this.#over('done'),
      (error) => this.#over({ error }),
    );
  }

  /** Returns false at the end. The key and value of the previous entry become invalid. */
  async next(): Promise<boolean> {
    while (this.#cursor?.next() !== true) {
      if (this.#end !== undefined) return this.#answer();
      this.#cursor = undefined;
      this.#waiting = Promise.withResolvers();
      this.#page?.resolve();
      if (!(await this.#waiting.promise)) return this.#answer();
    }
    const { bytes, keyStart, keyEnd, valueStart, valueEnd, kind } = this.#cursor;
    this.key = bytes.subarray(keyStart + 1, keyEnd);
    this.value = bytes.subarray(valueStart, valueEnd);
    this.isDelete = kind === BATCH_DELETE;
    this.isRemoved = isRemovedRecord(this.#table, kind, valueEnd - valueStart);
    return true;
  }

  async close(): Promise<void> {
    this.#end ??= 'done';
    this.#page?.reject(new Error('the iterator is closed'));
    await this.#reading;
  }

  #answer(): false {
    if (typeof this.#end === 'object') throw this.#end.error;
    return false;
  }

  #take(rows: WriteBatch): Promise<void> {
    if (this.#end !== undefined) return Promise.reject(new Error('the iterator is closed'));
    this.#cursor = new BatchCursor(rows.encoded());
    this.#page = Promise.withResolvers();
    this.#waiting?.resolve(true);
    return this.#page.promise;
  }

  #over(end: { readonly error: unknown } | 'done'): void {
    this.#end ??= end;
    this.#waiting?.resolve(false);
  }
}

export class MergedTables {
  readonly #all: readonly TableRows[];
  #open: TableRows[] = [];
  #current: TableRows | undefined;
  #started = false;

  constructor(disk: Disk, tables: readonly ExternalSst[]) {
    this.#all = tables.map((table) => new TableRows(disk, table));
  }

  /** The key without the data prefix. Both the key and the value are borrowed until the next entry. */
  get key(): Uint8Array {
    return this.#row.key;
  }

  get value(): Uint8Array {
    return this.#row.value;
  }

  get isDelete(): boolean {
    return this.#row.isDelete;
  }

  get #row(): TableRows {
    if (this.#current === undefined) throw new Error('the iterator is not positioned at an entry');
    return this.#current;
  }

  /** Skips a record that any of the files has removed. */
  async next(): Promise<boolean> {
    while (await this.#advance()) {
      if (!this.#open.some((rows) => rows.isRemoved && compareBytes(rows.key, this.key) === 0)) return true;
    }
    return false;
  }

  async #advance(): Promise<boolean> {
    if (!this.#started) {
      this.#started = true;
      for (const rows of this.#all) if (await rows.next()) this.#open.push(rows);
    } else if (this.#current !== undefined) {
      const last = this.#current.key.slice();
      for (const rows of [...this.#open]) {
        if (compareBytes(rows.key, last) === 0 && !(await rows.next())) {
          this.#open = this.#open.filter((one) => one !== rows);
        }
      }
    }
    this.#current = undefined;
    for (const rows of this.#open) {
      if (this.#current === undefined || compareBytes(rows.key, this.#current.key) < 0) this.#current = rows;
    }
    return this.#current !== undefined;
  }

  async close(): Promise<void> {
    for (const rows of this.#all) await rows.close();
  }
}
