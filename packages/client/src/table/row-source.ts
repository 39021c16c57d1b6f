/**
 * Where a query reads its rows. Normally the stores run its plan. If the transaction has written to the table, the
 * client runs the same plan itself, over the snapshot merged with those writes.
 *
 * A source is fixed when the query starts. Rows that the transaction changes while the application iterates over the
 * result are neither skipped nor returned twice.
 */
import { compareBytes, equalBytes, latin1 } from '@tessera/base';
import type { StoreRange } from '../fan-out.ts';
import type { KvPair } from '../kv-pair.ts';
import { gatherPlan, walkPlan } from '../txn/plan-walk.ts';
import type { PendingWrite, ReadView } from '../txn/transaction.ts';
import type { TxnWorld } from '../txn/txn-world.ts';
import type { Index } from './index-entry.ts';
import type { Layout } from './layout.ts';

const PAGE_ROWS = 1024;
const PAGES = { first: 128, most: PAGE_ROWS };

export interface SourcePlan {
  /** An encoded `tipb.DAGRequest`. */
  readonly data: Uint8Array;
  /** The ranges to read, in key order. */
  readonly ranges: readonly StoreRange[];
  readonly reverse: boolean;
  /** Whether each range selects only its start key. */
  readonly arePoints: boolean;
  /** Whether rows arrive in pages. Otherwise each region responds once. */
  readonly isPaged: boolean;
}

export class RowSource {
  /** The indexes that are complete in the snapshot. */
  readonly indexes: readonly Index[];
  readonly #world: TxnWorld;
  readonly #layout: Layout;
  readonly #view: ReadView;

  constructor(world: TxnWorld, layout: Layout, indexes: readonly Index[], view: ReadView) {
    this.indexes = indexes;
    this.#world = world;
    this.#layout = layout;
    this.#view = view;
  }

  /** Yields encoded `tipb.SelectResponse` messages. */
  run(plan: SourcePlan): AsyncIterable<Uint8Array> {
    return this.#view.writes.length === 0 ? this.#runInStores(plan) : this.#runLocally(plan);
  }

  /**
   * Yields the key of every row that may have an entry in `ranges`, once. The plan checks the conditions again, so the
   * entries that the transaction has deleted need not be excluded. They must not be: a pessimistic transaction deletes
   * and overwrites the entries of the newest rows, and in its snapshot a unique entry can belong to another row.
   */
  async *lookUp(index: Index, ranges: readonly StoreRange[]): AsyncGenerator<Uint8Array> {
    const { snapshot, options } = this.#view;
    const rowKeyOf = (entry: KvPair): Uint8Array => this.#layout.rowKey(index.handleOf(entry));
    const written = new Set<string>();
    for (const { key, value } of ranges.flatMap((range) => this.#writesIn(range))) {
      if (value === undefined) continue;
      const rowKey = rowKeyOf({ key, value });
      written.add(latin1(rowKey));
      yield rowKey;
    }
    for (const { start, end } of ranges) {
      for await (const entry of snapshot.scan({ ...options, start, end, pageSize: PAGE_ROWS })) {
        const rowKey = rowKeyOf(entry);
        if (written.size === 0 || !written.has(latin1(rowKey))) yield rowKey;
      }
    }
  }

  async *#runInStores({ ranges, ...rest }: SourcePlan): AsyncGenerator<Uint8Array> {
    const { snapshot, options } = this.#view;
    const { keys } = this.#world;
    const inStore = ranges.map(({ start, end }) => ({ start: keys.storeKey(start), end: keys.storeKey(end) }));
    const plan = { ...rest, ranges: inStore };
    if (plan.isPaged) yield* walkPlan(snapshot, keys, plan, PAGES, options);
    else yield* await gatherPlan(this.#world, snapshot, plan, options);
  }

  async *#runLocally({ data, ranges, reverse, arePoints }: SourcePlan): AsyncGenerator<Uint8Array> {
    const { runPlan } = await import('./local-plan.ts');
    if (arePoints) {
      yield runPlan(data, await this.#get(ranges.map(({ start }) => start)));
      return;
    }
    let rows: KvPair[] = [];
    for (const range of reverse ? ranges.toReversed() : ranges) {
      for await (const row of this.#scan(range, reverse)) {
        if (rows.push(row) < PAGE_ROWS) continue;
        yield runPlan(data, rows);
        rows = [];
      }
    }
    yield runPlan(data, rows);
  }

  async #get(keys: readonly Uint8Array[]): Promise<KvPair[]> {
    const { snapshot, writes, options } = this.#view;
    const stored = await snapshot.batchGet(keys, options);
    return keys.flatMap((key, i) => {
      const write = writes[this.#position(key)];
      const value = write !== undefined && equalBytes(write.key, key) ? write.value : stored[i];
      return value === undefined ? [] : [{ key, value }];
    });
  }

  async *#scan(range: StoreRange, reverse: boolean): AsyncGenerator<KvPair> {
    const { snapshot, options } = this.#view;
    const sign = reverse ? -1 : 1;
    // A stack whose top is the next write in the order of the scan.
    const writes = reverse ? this.#writesIn(range) : this.#writesIn(range).reverse();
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

  #writesIn({ start, end }: StoreRange): PendingWrite[] {
    return this.#view.writes.slice(this.#position(start), this.#position(end));
  }

  /** The position of the first write whose key is at least `key`. */
  #position(key: Uint8Array): number {
    const { writes } = this.#view;
    let [low, high] = [0, writes.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareBytes((writes[middle] as PendingWrite).key, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
