/**
 * The `serializable` workload. Transactions read keys, ranges and table queries, and write other items, which invites
 * write skew and phantoms. Transactions with snapshot isolation write blindly at the same time, with every commit protocol.
 *
 * Each write stores a unique value, so a read identifies its version. The committed transactions must have no cycle of
 * write-write, write-read and read-write dependencies (Adya, 1999). An item that a read did not return, because it was
 * absent or did not match, depends only on the writes that would have changed that.
 */

import { fromUtf8, type Prng } from '@tessera/base';
import type { AnyTable, Client, Transaction } from '@tessera/client';
import { coreOf } from '@tessera/client/testing/internals';
import '@tessera/tables/testing';
import { sleep } from '@tessera/env';
import { loadPushDown } from '@tessera/store';
import { CheckFailure } from '../checks/check-failure.ts';
import type { Session } from './fleet.ts';
import type { MvccDump } from './mvcc-dump.ts';
import { ended } from './styles.ts';
import { AUDITOR, TxnLoad } from './txn-load.ts';

await loadPushDown();

const IDS = [0, 1, 2, 3, 4, 5];
const GROUPS = 2;
/** Both `indexed` and `plain` hold the group of the value. */
const TABLE = {
  name: 'items',
  columns: { id: 'int', value: 'int', indexed: 'int', plain: 'int' },
  primaryKey: 'id',
  indexes: { byGroup: ['indexed'] },
} as const;

/** Items are keys (`k0`) or rows (`r0`). */
type Space = 'k' | 'r';

interface Read {
  readonly item: string;
  readonly value: number | undefined;
  /** If set, the read would have returned only a value of this group. */
  readonly group: number | undefined;
}

interface Recorded {
  readonly startTs: bigint;
  readonly reads: Read[];
  readonly writes: Map<string, number | undefined>;
  /** A read-only transaction has its start timestamp here. It is undefined unless the transaction committed. */
  commitTs: bigint | undefined;
}

export class Serializable extends TxnLoad {
  override readonly keys = ['done', ...IDS.map((id) => `k${id}`), 't'];
  readonly #txns: Recorded[] = [];
  readonly #tables = new WeakMap<Client, AnyTable>();
  #lastValue = 0;

  protected override work(prng: Prng, client: number): Promise<void> {
    return this.fleet.as(client, (session) => ended(this.#transact(prng, client, session)));
  }

  async #transact(prng: Prng, id: number, { client, env }: Session): Promise<void> {
    const table = this.#tables.get(client) ?? ((await client.table(TABLE)) as unknown as AnyTable);
    this.#tables.set(client, table);
    coreOf(client).limitBatchSize(prng.pick([1, 2, 3, Infinity]));
    const isBlind = prng.chance(0.2);
    await using txn = await client.begin({
      ...(isBlind && { isolation: 'snapshot' }),
      pessimistic: prng.chance(0.2),
      asyncCommit: prng.chance(0.5),
      onePc: prng.chance(0.7),
      causalConsistency: prng.chance(0.3),
      lockWaitMs: 50,
    });
    const record: Recorded = { startTs: txn.startTs, reads: [], writes: new Map(), commitTs: undefined };
    this.#txns.push(record);
    const rows = table.within(txn);
    // The clients use the same space for a while, so that they conflict often.
    const space = (): Space => (Math.floor(this.fleet.nowMs / 1000) % 2 === Number(prng.chance(0.9)) ? 'k' : 'r');
    for (const step of isBlind ? 'w' : prng.pick(['rw', 'rw', 'rrw', 'wr', 'rwrw', 'rr'])) {
      if (step === 'w') await this.#write(prng, space(), txn, rows, record);
      else record.reads.push(...(await read(prng, space(), txn, rows)).filter(({ item }) => !record.writes.has(item)));
      await sleep(env.clock, prng.int(0, 20));
    }
    if (record.writes.size > 0) await txn.put(`done/${txn.startTs}`, '');
    if (!this.calm && id !== AUDITOR && prng.chance(0.01)) this.fleet.dieAfter(id, prng.int(1, 60));
    record.commitTs = await txn.commit();
  }

  async #write(prng: Prng, space: Space, txn: Transaction, rows: AnyTable, record: Recorded): Promise<void> {
    const id = prng.pick(IDS);
    const value = prng.chance(0.3) ? undefined : ++this.#lastValue;
    if (space === 'k') await (value === undefined ? txn.delete(`k${id}`) : txn.put(`k${id}`, String(value)));
    else if (value === undefined) await rows.delete(id);
    else await rows.upsert({ id, value, indexed: value % GROUPS, plain: value % GROUPS });
    record.writes.set(`${space}${id}`, value);
  }

  override lastCalls(prng: Prng): (() => Promise<boolean>)[] {
    return this.lastWork(() => this.work(prng, AUDITOR)).slice(0, 1);
  }

  /** The marker keys show which transactions committed. */
  override unsettled(dump: MvccDump): string | undefined {
    return super.unsettled(new Map([...dump].filter(([key]) => key.startsWith('done/'))));
  }

  override inspect(dump: MvccDump): void {
    for (const txn of this.#txns.filter(({ writes }) => writes.size > 0)) {
      const storedTs = dump.get(`done/${txn.startTs}`)?.writes.find(({ write }) => write.kind === 'put')?.commitTs;
      if ((txn.commitTs ??= storedTs) !== storedTs) throw new CheckFailure('serializability', `${txn.startTs} is lost`);
    }
    const committed = this.#txns.filter((txn): txn is Committed => txn.commitTs !== undefined);
    const cycle = findCycle(dependencies(committed.sort((a, b) => Number(a.commitTs - b.commitTs))));
    if (cycle !== undefined) throw new CheckFailure('serializability', `dependency cycle: ${cycle}`);
  }
}

/** Makes one read, and returns what it reveals about each item. */
async function read(prng: Prng, space: Space, txn: Transaction, rows: AnyTable): Promise<Read[]> {
  const [from, reverse, limit] = [prng.pick(IDS), prng.chance(0.3), prng.pick([1, 2, 100])];
  const found = new Map<unknown, unknown>();
  const reveal = (ids: readonly number[], group?: number): Read[] =>
    ids.map((id) => ({ item: `${space}${id}`, value: found.get(id) as number | undefined, group }));
  const upToLimit = (ids: readonly number[]): number[] => {
    const last = [...found.keys()].at(-1) as number;
    return ids.filter((id) => found.size < limit || (reverse ? id >= last : id <= last));
  };
  if (prng.chance(0.3)) {
    const ids = prng.chance(0.5) ? [from] : IDS.slice(from);
    const keys = ids.map((id) => `k${id}`);
    if (space === 'r') for (const row of await rows.getMany(ids)) found.set(row?.['id'], row?.['value']);
    else {
      const values = ids.length === 1 ? [await txn.get(`k${from}`)] : await txn.batchGet(keys);
      for (const [i, value] of values.entries()) found.set(ids[i], value && Number(fromUtf8(value)));
    }
    return reveal(ids);
  }
  if (space === 'k') {
    for await (const { key, value } of txn.scan({ start: `k${from}`, end: 'l', reverse, limit })) {
      found.set(Number(fromUtf8(key).slice(1)), Number(fromUtf8(value)));
    }
    return reveal(upToLimit(IDS.slice(from)));
  }
  const group = prng.int(0, GROUPS);
  const query = rows.filter({ [prng.pick(['indexed', 'plain'])]: group });
  const isGrouped = prng.chance(0.3);
  const result = isGrouped
    ? await query.groupBy('id').aggregate({ value: { max: 'value' } })
    : await query
        .orderBy('id', reverse ? 'desc' : 'asc')
        .limit(limit)
        .all();
  for (const row of result) found.set(row['id'], row['value']);
  return reveal(isGrouped ? IDS : upToLimit(IDS), group);
}

type Committed = Recorded & { readonly commitTs: bigint };
/** For each transaction, those that must follow it, with the reason. */
type Graph = Map<Committed, Map<Committed, string>>;

/** `txns` are in commit order, which is the order of each item's versions. */
function dependencies(txns: readonly Committed[]): Graph {
  const graph: Graph = new Map(txns.map((txn) => [txn, new Map()]));
  const add = (from: Committed | undefined, to: Committed | undefined, reason: string): void => {
    if (from !== undefined && to !== undefined && from !== to) graph.get(from)?.set(to, reason);
  };
  const writers = new Map<string, Committed[]>();
  for (const txn of txns) {
    for (const item of txn.writes.keys()) {
      add(writers.get(item)?.at(-1), txn, `ww ${item}`);
      writers.set(item, [...(writers.get(item) ?? []), txn]);
    }
  }
  for (const txn of txns) {
    for (const { item, value, group } of txn.reads) {
      const versions = writers.get(item) ?? [];
      const explains = (at: number): boolean => {
        const stored = versions[at]?.writes.get(item);
        return value === (group === undefined || (stored ?? 0) % GROUPS === group ? stored : undefined);
      };
      const atStart = versions.findLastIndex(({ commitTs }) => commitTs <= txn.startTs);
      if (!explains(atStart)) throw new CheckFailure('snapshot isolation', `${txn.startTs} read ${item} as ${value}`);
      // An item can be absent in several versions. The read is attributed to the last that precedes the commit.
      let at = versions.findLastIndex((other) => other !== txn && other.commitTs <= txn.commitTs);
      while (!explains(at)) at--;
      add(versions[at], txn, `wr ${item}`);
      add(
        txn,
        versions.find((_, i) => i > at && !explains(i)),
        `rw ${item}`,
      );
    }
  }
  return graph;
}

function findCycle(graph: Graph): string | undefined {
  const finished = new Set<Committed>();
  const path = new Map<Committed, string>();
  const visit = (txn: Committed): string | undefined => {
    if (path.has(txn)) return [...[...path.values()].slice([...path.keys()].indexOf(txn)), txn.startTs].join(' ');
    if (finished.has(txn)) return undefined;
    for (const [next, reason] of graph.get(txn) ?? []) {
      path.set(txn, `${txn.startTs} -${reason}->`);
      const cycle = visit(next);
      if (cycle !== undefined) return cycle;
    }
    path.delete(txn);
    finished.add(txn);
    return undefined;
  };
  // Most edges lead to later transactions, so starting with the last one keeps the recursion shallow.
  for (const txn of [...graph.keys()].reverse()) {
    const cycle = visit(txn);
    if (cycle !== undefined) return cycle;
  }
  return undefined;
}
