/**
 * Where a query reads its rows. Normally the stores run its plan. If the transaction has written to the table, the
 * client runs the same plan itself, over the snapshot merged with those writes.
 *
 * A source is fixed when the query starts. Rows that the transaction changes while the application iterates over the
 * result are neither skipped nor returned twice.
 */

import { compareBytes, equalBytes, partitionPoint } from '@tessera/base';
import type { KvPair, PendingWrite, ReadView, Snapshot, StoreRange, TxnContext } from '@tessera/client-core';
import { gatherPlan, PAGE_BYTES, walkPlan } from '@tessera/client-core';
import { type Term, unexpiredTerm } from '../definition/condition.ts';
import type { Index } from '../definition/index-entry.ts';
import type { Layout } from '../definition/layout.ts';
import { LongQuery } from './long-query.ts';

const PAGE_ROWS = 1024;
const PAGES = { first: 128, most: PAGE_ROWS, bytes: PAGE_BYTES };

export interface SourcePlan {
  /** An encoded `tipb.DAGRequest`. */
  readonly data: Uint8Array;
  /** The ranges to read, in key order. */
  readonly ranges: readonly StoreRange[];
  readonly reverse: boolean;
  /** Whether each range selects only its start key. */
  readonly arePoints: boolean;
  /** Whether rows arrive in pages. Otherwise the regions respond concurrently, in any order. */
  readonly isPaged: boolean;
}

export class RowSource {
  /** The indexes that are complete in the snapshot. */
  readonly indexes: readonly Index[];
  readonly layout: Layout;
  readonly work: LongQuery;
  readonly #context: TxnContext;
  readonly #view: ReadView;
  readonly #nowMs: number | undefined;

  /** Rows expire as of `nowMs`. Without it, expired rows are read too. */
  constructor(
    context: TxnContext,
    layout: Layout,
    indexes: readonly Index[],
    view: ReadView,
    nowMs: number | undefined,
  ) {
    this.indexes = indexes;
    this.layout = layout;
    this.work = new LongQuery(context.env, view.options.signal);
    this.#context = context;
    this.#view = view;
    this.#nowMs = nowMs;
  }

  get snapshot(): Snapshot {
    return this.#view.snapshot;
  }

  batchSize(preferred: number): number {
    return this.#context.core.batchSize(preferred);
  }

  /** Whether the transaction has written to the table. */
  get hasWrites(): boolean {
    return this.#view.writes.length > 0;
  }

  /** The terms, plus one that excludes expired rows if the table has a TTL. */
  withUnexpired(terms: readonly Term[]): readonly Term[] {
    const unexpired = this.#nowMs === undefined ? undefined : unexpiredTerm(this.layout, this.#nowMs);
    return unexpired === undefined ? terms : [...terms, unexpired];
  }

  /** Yields encoded `tipb.SelectResponse` messages. */
  run(plan: SourcePlan): AsyncIterable<Uint8Array> {
    return this.#view.writes.length === 0 ? this.#runInStores(plan) : this.#runLocally(plan);
  }

  /** Reads keys from the snapshot, without the transaction's writes. */
  getStored(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    const { snapshot, options } = this.#view;
    if (keys.length !== 1) return snapshot.batchGet(keys, options);
    return snapshot.get(keys[0] as Uint8Array, options).then((value) => [value]);
  }

  /** Reads the first `limit` pairs of a range from the snapshot, without the transaction's writes. */
  async scanStored({ start, end }: StoreRange, limit: number, reverse: boolean): Promise<readonly KvPair[]> {
    const { snapshot, options } = this.#view;
    const { keys } = this.#context;
    const range = { start: keys.storeKey(start), end: keys.storeKey(end) };
    let found: readonly KvPair[] = [];
    for await (const { pairs } of snapshot.steps(range, { ...options, reverse, pageSize: limit }, limit)) {
      found = found.length === 0 ? pairs : found.concat(pairs);
    }
    return found;
  }

  /** Reads keys from the snapshot and the transaction's writes. */
  get(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    const { writes } = this.#view;
    if (writes.length === 0) return this.getStored(keys);
    return this.getStored(keys).then((stored) =>
      keys.map((key, i) => {
        const write = writes[this.#position(key)];
        return write !== undefined && equalBytes(write.key, key) ? write.value : stored[i];
      }),
    );
  }

  async *#runInStores({ ranges, ...rest }: SourcePlan): AsyncGenerator<Uint8Array> {
    const { snapshot, options } = this.#view;
    const { keys } = this.#context;
    const inStore = ranges.map(({ start, end }) => ({ start: keys.storeKey(start), end: keys.storeKey(end) }));
    const plan = { ...rest, ranges: inStore };
    if (plan.isPaged) yield* walkPlan(snapshot, this.#context, plan, PAGES, options);
    else yield* gatherPlan(this.#context, snapshot, plan, options);
  }

  async *#runLocally({ data, ranges, reverse, arePoints }: SourcePlan): AsyncGenerator<Uint8Array> {
    const { runPlan } = await import('./local-plan.ts');
    if (arePoints) {
      const values = await this.get(ranges.map(({ start }) => start));
      yield runPlan(
        data,
        values.flatMap((value, i) => (value === undefined ? [] : [{ key: (ranges[i] as StoreRange).start, value }])),
      );
      return;
    }
    let rows: KvPair[] = [];
    for (const range of reverse ? ranges.toReversed() : ranges) {
      for await (const row of this.#scan(range, reverse)) {
        if (rows.push(row) < this.batchSize(PAGE_ROWS)) continue;
        yield runPlan(data, rows);
        rows = [];
      }
    }
    yield runPlan(data, rows);
  }

  async *#scan(range: StoreRange, reverse: boolean): AsyncGenerator<KvPair> {
    const { snapshot, options } = this.#view;
    const sign = reverse ? -1 : 1;
    // A stack whose top is the next write in the order of the scan.
    const writes = reverse ? this.writesIn(range) : this.writesIn(range).reverse();
    for await (const pair of snapshot.scan({ ...options, ...range, reverse, pageSize: PAGE_ROWS })) {
      let isReplaced = false;
      while (writes.length > 0 && sign * compareBytes((writes.at(-1) as PendingWrite).key, pair.key) <= 0) {
        const { key, value } = writes.pop() as PendingWrite;
        isReplaced = equalBytes(key, pair.key);
        if (value !== undefined) yield { key, value };
      }
      if (!isReplaced) yield pair;
    }
    for (const { key, value } of writes.reverse()) if (value !== undefined) yield { key, value };
  }

  writesIn({ start, end }: StoreRange): PendingWrite[] {
    return this.#view.writes.slice(this.#position(start), this.#position(end));
  }

  /** The position of the first write whose key is at least `key`. */
  #position(key: Uint8Array): number {
    const { writes } = this.#view;
    return partitionPoint(writes.length, (i) => compareBytes((writes[i] as PendingWrite).key, key) < 0);
  }
}
