/** The neighbors of `bench -- neighbors`. Each draws its size and its concurrency. */

import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { type Prng, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { op } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { BULK_KINDS, BulkWork } from './bulk.ts';

const ROWS = 50_000;
const COLUMNS = { id: 'int', a: 'int', b: 'int', note: 'text' } as const;
const LISTED_REGIONS = 2000;
const LISTINGS = ['regions', 'stats/region', 'regions/key?limit=1000', 'regions/store/1', 'config/placement-rule'];

export interface Order {
  readonly pd: string;
  readonly kind: string;
  readonly seed: number;
  /** An existing directory for backups. */
  readonly directory: string;
}

interface Neighbor {
  readonly callers?: number;
  /** The number of keys, bytes or regions in one operation. */
  readonly size?: number;
  operate(number: number): Promise<unknown>;
}

const times = <T>(length: number, each: (i: number) => T): T[] => Array.from({ length }, (_, i) => each(i));

export async function createTable(client: Client, name: string, rows: number) {
  const table = await client.table({ name, columns: COLUMNS, primaryKey: 'id' });
  await table.upsert(times(rows, (id) => ({ id, a: (id * 7919) % rows, b: id % 100, note: 'x'.repeat(20) })));
  return table;
}

/** A cluster, with the data that several neighbors share. */
export class Target {
  readonly client: Client;
  readonly #pd: string;
  readonly #directory: string;
  #table: ReturnType<typeof createTable> | undefined;
  #bulk: Promise<BulkWork> | undefined;
  regions = 0;

  constructor(client: Client, pd: string, directory: string) {
    this.client = client;
    this.#pd = pd;
    this.#directory = join(directory, pd.replace(/\W/g, '-'));
  }

  table(): ReturnType<typeof createTable> {
    return (this.#table ??= createTable(this.client, 'items', ROWS));
  }

  bulk(): Promise<BulkWork> {
    return (this.#bulk ??= BulkWork.open(this.client, this.#directory));
  }

  async request(path: string, init?: RequestInit): Promise<void> {
    const response = await fetch(`http://${this.#pd}/pd/api/v1/${path}`, init);
    const text = await response.text();
    if (!response.ok) throw new Error(`${path}: ${text}`);
  }

  split(count: number): Promise<void> {
    const keys = times(count, () => encodeBytes(utf8(`split/${String(this.regions++).padStart(6, '0')}`)));
    const body = JSON.stringify({ split_keys: keys.map((key) => Buffer.from(key).toString('hex')), retry_limit: 10 });
    return this.request('regions/split', { method: 'POST', body });
  }
}

export const NEIGHBORS: Readonly<Record<string, (target: Target, prng: Prng) => Neighbor | Promise<Neighbor>>> = {
  transactions: ({ client }, prng) => {
    const [size, value] = [prng.pick([5000, 30_000, 100_000]), 'x'.repeat(prng.pick([1, 100]))];
    const pairsOf = (n: number) => times(size, (i) => [`big/${n % 8}/${i}`, value] as const);
    return { callers: prng.int(1, 4), size, operate: (n) => client.transaction((txn) => txn.batchPut(pairsOf(n))) };
  },
  'lock-waits': ({ client }, prng) => {
    const size = prng.pick([1, 8]);
    const operate = async (n: number): Promise<void> => {
      const txn = await client.begin({ pessimistic: true });
      // A wait may time out.
      await txn.put(`hot/${n % size}`, 'x').then(
        () => txn.commit(),
        () => txn.rollback(),
      );
    };
    return { callers: prng.pick([100, 1000]), size, operate };
  },
  uploads: ({ client }, prng) => {
    const value = randomBytes(prng.pick([256, 1024, 4096]) * 1024);
    const operate = (n: number) => client.transaction((txn) => txn.put(`file/${n % 100}`, value));
    return { callers: prng.pick([4, 40]), size: value.length, operate };
  },
  sums: async (target, prng) => {
    const query = (await target.table()).filter({ b: op.lt(50) });
    return { callers: prng.pick([2, 8, 16]), size: ROWS, operate: () => query.aggregate({ total: { sum: 'a' } }) };
  },
  scans: async (target, prng) => {
    await target.table();
    const range = { start: 't', end: 'u', pageSize: prng.pick([1000, 10_000]) };
    const operate = async (): Promise<void> => {
      for await (const _ of (await target.client.snapshot()).scan(range));
    };
    return { callers: prng.pick([2, 8]), size: ROWS, operate };
  },
  ddl: ({ client }, prng) => {
    const size = prng.pick([100, 10_000]);
    const operate = async (n: number): Promise<void> => {
      const name = `table${n}`;
      await createTable(client, name, size);
      await (await client.table({ name, columns: COLUMNS, primaryKey: 'id', indexes: { byA: ['a'] } })).drop();
    };
    return { size, operate };
  },
  splits: (target, prng) => {
    const size = prng.pick([50, 500]);
    return { size, operate: () => target.split(size).then(() => setTimeout(4 * size)) };
  },
  listings: async (target, prng) => {
    while (target.regions < LISTED_REGIONS) await target.split(500);
    // The elections of the new regions belong to the row `splits`.
    await setTimeout(8000);
    const operate = (n: number) => target.request(LISTINGS[n % LISTINGS.length] as string);
    return { callers: prng.pick([1, 8]), size: target.regions, operate };
  },
  ...Object.fromEntries(
    BULK_KINDS.map((kind) => [
      kind,
      async (target: Target) => {
        const bulk = await target.bulk();
        return { operate: () => bulk.run(kind) };
      },
    ]),
  ),
  'raw-writes': ({ client }, prng) => {
    const [keys, valueBytes] = prng.pick([
      [1, 1024 * 1024],
      [500, 1000],
      [10_000, 10],
    ] as const);
    const value = randomBytes(valueBytes);
    const operate = (n: number) => client.raw.batchPut(times(keys, (i) => [`raw/${n % 100}/${i}`, value] as const));
    return { callers: prng.pick([4, 16]), size: keys, operate };
  },
  documents: ({ client }, prng) => {
    const [size, value] = [prng.pick([1000, 5000]), randomBytes(prng.pick([1000, 4000]))];
    const pairsOf = (n: number) => times(size, (i) => [`document/${n % 8}/${i}`, value] as const);
    return { callers: prng.int(1, 4), size, operate: (n) => client.transaction((txn) => txn.batchPut(pairsOf(n))) };
  },
};
