/**
 * Where a query reads its rows. Normally the stores run its plan. If the transaction has written to the table, the
 * client runs the same plan itself, over the snapshot merged with those writes.
 *
 * A source is fixed when the query starts. Rows that the transaction changes while the application iterates over the
 * result are neither skipped nor returned twice.
 */

import { compareBytes, concatBytes, equalBytes, successor } from '@tessera/base';
import type {
  CallOptions,
  KvPair,
  PendingWrite,
  ReadView,
  RepeatableQuery,
  Snapshot,
  StoreRange,
  TxnContext,
} from '@tessera/client-core';
import { gatherPlan, PAGE_BYTES, walkPlan } from '@tessera/client-core';
import { DAGRequest } from '@tessera/proto/tipb';
import { type Term, unexpiredTerm } from '../definition/condition.ts';
import type { Index } from '../definition/index-entry.ts';
import type { Layout } from '../definition/layout.ts';
import { LongQuery } from './long-query.ts';

const PAGE_ROWS = 1024;
const PAGES = {
  growing: { first: 128, most: PAGE_ROWS, bytes: PAGE_BYTES },
  large: { first: 4 * PAGE_ROWS, most: 4 * PAGE_ROWS, bytes: PAGE_BYTES },
  regions: { first: 2 ** 30, most: 2 ** 30, bytes: PAGE_BYTES },
};

export interface SourcePlan {
  /** An encoded `tipb.DAGRequest`. */
  readonly data: Uint8Array;
  /** The ranges to read, in key order. */
  readonly ranges: readonly StoreRange[];
  readonly reverse: boolean;
  /** Whether each range selects only its start key. */
  readonly arePoints: boolean;
  /** The size of the responses, which arrive in key order. With `none`, the regions respond concurrently, in any order. */
  readonly paging: keyof typeof PAGES | 'none';
  /** The number of rows after which the caller may stop. */
  readonly limit?: number;
  /** Set if the plan only counts the keys of its ranges, up to this number in each region. */
  readonly countsUpTo?: number | undefined;
}

export class RowSource {
  /** The indexes that are complete in the snapshot. */
  readonly indexes: readonly Index[];
  readonly layout: Layout;
  readonly work: LongQuery;
  /** If it is set, it counts the keys that this source and those derived from it read. */
  meter: { keys: number } | undefined;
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
    return this.#view.writes !== undefined;
  }

  /** Whether the source belongs to a serializable transaction, whose commit may repeat a query (`repeatable.ts`). */
  get isSerializable(): boolean {
    return this.#view.reads !== undefined;
  }

  /**
   * Returns the source through which `query` reads, so that it is repeated only if its own data changes. Without one, no commit
   * validates the reads.
   */
  recording(query?: RepeatableQuery): RowSource {
    const { snapshot, reads, options } = this.#view;
    return this.at(reads === undefined ? snapshot : snapshot.recordedBy(query && reads.of(query)), options);
  }

  /** Counts memory that a query keeps until the commit. */
  reserve(bytes: number): void {
    this.#view.reads?.reserve(bytes);
  }

  /** Returns a source with the same writes over another snapshot. It records no queries. */
  at(snapshot: Snapshot, options: CallOptions): RowSource {
    return this.#over({ snapshot, writes: this.#view.writes, options });
  }

  /** Returns a source without the transaction's writes, whose reads no commit validates. */
  forEstimates(): RowSource {
    const { snapshot, options } = this.#view;
    return this.#over({ snapshot: snapshot.recordedBy(undefined), options });
  }

  #over(view: ReadView): RowSource {
    const source = new RowSource(this.#context, this.layout, this.indexes, view, this.#nowMs);
    source.meter = this.meter;
    return source;
  }

  noteKeys(count: number): void {
    if (this.meter !== undefined) this.meter.keys += count;
  }

  /** The terms, plus one that excludes expired rows if the table has a TTL. */
  withUnexpired(terms: readonly Term[]): readonly Term[] {
    const unexpired = this.#nowMs === undefined ? undefined : unexpiredTerm(this.layout, this.#nowMs);
    return unexpired === undefined ? terms : [...terms, unexpired];
  }

  /** Yields encoded `tipb.SelectResponse` messages. */
  run(plan: SourcePlan): AsyncIterable<Uint8Array> {
    return this.hasWrites ? this.#runLocally(plan) : this.#runInStores(plan);
  }

  /** Reads keys from the snapshot, without the transaction's writes. */
  getStored(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    const { snapshot, options } = this.#view;
    this.noteKeys(keys.length);
    if (keys.length !== 1) return snapshot.batchGet(keys, options);
    return snapshot.get(keys[0] as Uint8Array, options).then((value) => [value]);
  }

  /** Reads the first `limit` pairs of a range from the snapshot, without the transaction's writes. */
  async scanStored(
    { start, end }: StoreRange,
    limit: number,
    reverse: boolean,
    keyOnly: boolean,
  ): Promise<readonly KvPair[]> {
    const { snapshot, options } = this.#view;
    const { keys } = this.#context;
    const range = { start: keys.storeKey(start), end: keys.storeKey(end) };
    let found: readonly KvPair[] = [];
    for await (const { pairs } of snapshot.steps(range, { ...options, reverse, keyOnly, pageSize: limit }, limit)) {
      found = found.length === 0 ? pairs : found.concat(pairs);
    }
    this.noteKeys(found.length);
    return found;
  }

  /** Reads keys from the snapshot and the transaction's writes. */
  get(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    const { writes } = this.#view;
    if (writes === undefined) return this.getStored(keys);
    return this.getStored(keys).then((stored) =>
      keys.map((key, i) => {
        const write = writes.get(key);
        return write === undefined ? stored[i] : write.value;
      }),
    );
  }

  async *#runInStores({ ranges, ...rest }: SourcePlan): AsyncGenerator<Uint8Array> {
    const { snapshot, options } = this.#view;
    const { keys } = this.#context;
    const inStore = ranges.map(({ start, end }) => ({ start: keys.storeKey(start), end: keys.storeKey(end) }));
    // Concatenated protobuf messages are merged.
    const data =
      this.meter === undefined ? rest.data : concatBytes(rest.data, DAGRequest.encode({ collectRangeCounts: true }));
    const plan = { data, ranges: inStore, reverse: rest.reverse, countsUpTo: rest.countsUpTo };
    if (rest.paging === 'none') yield* gatherPlan(this.#context, snapshot, plan, options);
    else yield* walkPlan(snapshot, this.#context, plan, PAGES[rest.paging], options);
  }

  async *#runLocally({ data, ranges, reverse, arePoints, limit = PAGE_ROWS }: SourcePlan): AsyncGenerator<Uint8Array> {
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
    let size = Math.min(limit, this.batchSize(PAGE_ROWS));
    for (const range of reverse ? ranges.toReversed() : ranges) {
      for await (const row of this.#scan(range, reverse, size)) {
        if (rows.push(row) < size) continue;
        yield runPlan(data, rows);
        [rows, size] = [[], Math.min(4 * size, this.batchSize(PAGE_ROWS))];
      }
    }
    yield runPlan(data, rows);
  }

  /** Scans the snapshot in pages that grow from `first` rows. */
  async *#scanGrowing(range: StoreRange, reverse: boolean, first: number): AsyncGenerator<KvPair> {
    for (let [rest, size] = [range, first]; ; size = Math.min(4 * size, PAGE_ROWS)) {
      const pairs = await this.scanStored(rest, size, reverse, false);
      yield* pairs;
      const key = pairs[size - 1]?.key;
      if (key === undefined) return;
      rest = reverse ? { start: range.start, end: key } : { start: successor(key), end: range.end };
    }
  }

  async *#scan(range: StoreRange, reverse: boolean, first: number): AsyncGenerator<KvPair> {
    const sign = reverse ? -1 : 1;
    const writes = this.writesIn(range, reverse);
    let write = writes.next().value;
    for await (const pair of this.#scanGrowing(range, reverse, first)) {
      let isReplaced = false;
      for (; write !== undefined && sign * compareBytes(write.key, pair.key) <= 0; write = writes.next().value) {
        isReplaced = equalBytes(write.key, pair.key);
        if (write.value !== undefined) yield write as KvPair;
      }
      if (!isReplaced) yield pair;
    }
    for (; write !== undefined; write = writes.next().value) if (write.value !== undefined) yield write as KvPair;
  }

  /** Yields the transaction's writes in key order, or in reverse. */
  *writesIn(range: StoreRange, reverse = false): Generator<PendingWrite, undefined> {
    yield* this.#view.writes?.within(range, reverse) ?? [];
  }
}
