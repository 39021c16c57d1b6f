/**
 * Remembers the results of a serializable transaction's queries. If data that a query has read changes before the commit,
 * the query runs again, and only another result is a conflict. Rows that it has filtered out, and columns that it has not
 * selected, may therefore change freely.
 */
import { createHash, type Hash } from 'node:crypto';
import type { CallOptions, RepeatableQuery, Snapshot } from '@tessera/client-core';
import { ByteSink, writeDatums } from '@tessera/datum';
import type { Column } from '../definition/column.ts';
import type { Values } from '../definition/layout.ts';
import { bytesOfRow } from './long-query.ts';
import type { RowSource } from './row-source.ts';

/** Few results are ever compared, so smaller ones are kept instead of hashed. */
const KEPT_BYTES_MAX = 64 * 1024; // DRAWN: 100
/** An estimate of the memory of a query without its results. */
const QUERY_BYTES = 1024;

/** Returns rows in batches, which may be empty. Call `close` if the last batch is not reached. */
export interface RowReader {
  readonly isDone: boolean;
  next(): Promise<Values[]>;
  close(): Promise<void> | undefined;
}

/** The values of some columns in a sequence of rows. */
class RowDigest {
  readonly #columns: readonly Column[];
  #kept: (readonly Values[])[] = [];
  #hash: Hash | undefined;
  keptBytes = 0;
  count = 0;

  constructor(columns: readonly Column[]) {
    this.#columns = columns;
  }

  add(rows: readonly Values[]): void {
    this.count += rows.length;
    // The caller may append to its array.
    this.#kept.push(rows.slice());
    for (let i = 0; i < rows.length && this.keptBytes <= KEPT_BYTES_MAX; i++)
      this.keptBytes += bytesOfRow(rows[i] as Values);
    if (this.keptBytes > KEPT_BYTES_MAX) this.#fold();
  }

  get value(): string {
    return this.#fold().copy().digest('base64');
  }

  #fold(): Hash {
    const hash = (this.#hash ??= createHash('sha256'));
    const types = this.#columns.map(({ type }) => type);
    const sink = new ByteSink();
    for (const row of this.#kept.flat(1)) {
      writeDatums(
        this.#columns.map(({ place }) => row[place] ?? null),
        types,
        sink,
      );
      if (sink.length <= KEPT_BYTES_MAX) continue;
      hash.update(sink.bytes.subarray(0, sink.length));
      sink.clear();
    }
    [this.#kept, this.keptBytes] = [[], 0];
    return hash.update(sink.bytes.subarray(0, sink.length));
  }
}

/** A reader whose caller depends on these `columns` of the rows that it has received. */
export class RepeatableReader implements RowReader, RepeatableQuery {
  readonly #source: RowSource;
  readonly #open: (source: RowSource) => RowReader;
  readonly #columns: readonly Column[];
  readonly #reader: RowReader;
  readonly #results: RowDigest;

  constructor(source: RowSource, columns: readonly Column[], open: (source: RowSource) => RowReader) {
    this.#source = source;
    this.#open = open;
    this.#columns = columns;
    this.#results = new RowDigest(columns);
    this.#reader = open(source.recording(this));
    source.reserve(QUERY_BYTES);
  }

  get isDone(): boolean {
    return this.#reader.isDone;
  }

  async next(): Promise<Values[]> {
    const rows = await this.#reader.next();
    const { keptBytes } = this.#results;
    this.#results.add(rows);
    this.#source.reserve(this.#results.keptBytes - keptBytes);
    return rows;
  }

  close(): Promise<void> | undefined {
    return this.#reader.close();
  }

  async isUnchangedIn(snapshot: Snapshot, options: CallOptions): Promise<boolean> {
    const { count, value } = this.#results;
    const { isDone } = this;
    const again = new RowDigest(this.#columns);
    const reader = this.#open(this.#source.at(snapshot, options));
    try {
      // A caller that has left early does not know whether more rows follow.
      while (!reader.isDone && (isDone ? again.count <= count : again.count < count)) {
        const rows = await reader.next();
        again.add(isDone ? rows : rows.slice(0, count - again.count));
      }
    } finally {
      await reader.close();
    }
    return again.count === count && again.value === value;
  }
}

/** Runs a query whose result is a map, which the caller may then modify. */
export async function readRepeatably(
  source: RowSource,
  read: (source: RowSource) => Promise<Map<string, string>>,
): Promise<Map<string, string>> {
  if (!source.isSerializable) return await read(source);
  let result: ReadonlyMap<string, string> | undefined;
  const isUnchangedIn = async (snapshot: Snapshot, options: CallOptions): Promise<boolean> => {
    // The caller of a query that has failed has seen only the error, whose cause may have gone.
    if (result === undefined) return false;
    const again = await read(source.at(snapshot, options));
    return again.size === result.size && result.entries().every(([name, value]) => again.get(name) === value);
  };
  const found = await read(source.recording({ isUnchangedIn }));
  result = new Map(found);
  source.reserve(found.entries().reduce((sum, [name, value]) => sum + name.length + value.length + 100, QUERY_BYTES));
  return found;
}
