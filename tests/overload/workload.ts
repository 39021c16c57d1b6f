/** The operations of the clients of one load. An embedded load imports this file, so it loads no code of the client. */

import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import type { Prng } from '@tessera/base';
import type { Client } from '@tessera/client';
import { op } from '@tessera/client';
import type { Database } from '@tessera/kv';
import { type Load, logUniform, MIB, type Operation, STALL_MS_MAX } from './load.ts';
import { drawBytes, Keys } from './model.ts';
import type { WireReads } from './wire-reads.ts';

/** One operation reads about this much at most, and one writes a tenth of it. */
const READ_BYTES_MAX = 96 * MIB;
const TABLE = { name: 'rows', columns: { id: 'int', kind: 'int', data: 'bytes' }, primaryKey: 'id' } as const;
const ROW_BYTES_MAX = MIB;

export class Workload {
  readonly raw: Keys;
  readonly txn: Keys;
  readonly entries: Keys;
  readonly counts = new Map<string, number>();
  /** Set while a server may be killed or paused, which can leave the outcome of a write unknown. */
  mayBeUndetermined = false;
  /** The end of a restore, or infinity while it runs. It has replaced the history of the operations that started before. */
  restoredMs: number = Number.NEGATIVE_INFINITY;
  /** The longest time in which no operation has completed. */
  stallMs = 0;
  #completedMs: number | undefined;
  readonly #load: Load;
  readonly #random: Prng;
  readonly #wire: WireReads | undefined;
  readonly #readBytesMax: number;
  readonly #readKeysMax: number;

  constructor(load: Load, random: Prng, wire: WireReads | undefined) {
    this.#load = load;
    this.#random = random;
    this.#wire = wire;
    const bytes = drawBytes(load, random);
    this.raw = new Keys('r', load, bytes);
    this.txn = new Keys('x', load, bytes);
    this.entries = new Keys('e', load, bytes);
    this.#readBytesMax = Math.min(READ_BYTES_MAX, load.resultBytesMax / load.clients);
    this.#readKeysMax = Math.max(1, Math.min(2000, Math.floor(this.#readBytesMax / load.valueBytesMax)));
  }

  /** Runs one operation of the client with the given number. */
  async step(
    client: Client,
    number: number,
    database?: Database,
    operation: Operation = this.#random.pick(this.#load.operations),
  ): Promise<void> {
    let outcome: string = operation;
    const startMs = performance.now();
    this.#completedMs ??= startMs;
    try {
      await this.#run(operation, client, number, database as Database);
    } catch (error) {
      const { name, message } = error as Error;
      if (name === 'PageTooLarge') outcome = 'refused as too large';
      else if (name === 'UndeterminedError' && this.mayBeUndetermined) outcome = 'undetermined';
      else if (name === 'SnapshotTooOldError' && startMs < this.restoredMs) outcome = 'older than the restore';
      else if (name === 'OverloadedError' && database !== undefined && message.includes('memory-usage-limit')) {
        outcome = 'overloaded';
        await pause(this.#random.int(0, 20 * this.#load.clients));
      } else throw new Error(`${operation}: ${error}`, { cause: error });
    }
    this.counts.set(outcome, (this.counts.get(outcome) ?? 0) + 1);
    if (outcome !== operation) return;
    this.stallMs = Math.max(this.stallMs, performance.now() - this.#completedMs);
    this.#completedMs = performance.now();
  }

  /** Returns distinct keys of a client. They are interleaved with those of the others, so that they span regions. */
  #ownKeys(number: number, most: number): number[] {
    const { clients, keysPerClient } = this.#load;
    const first = this.#random.int(0, keysPerClient);
    const length = logUniform(this.#random, 1, Math.max(1, Math.min(most, keysPerClient)));
    return Array.from({ length }, (_, i) => ((first + i) % keysPerClient) * clients + number);
  }

  async #run(operation: Operation, client: Client, number: number, database: Database): Promise<void> {
    const { raw, txn, entries } = this;
    const one = this.#ownKeys(number, 1);
    const several = this.#ownKeys(number, Math.floor(this.#readBytesMax / 10 / this.#load.valueBytesMax));
    const from = this.#random.int(0, raw.count);
    const to = Math.min(raw.count, from + logUniform(this.#random, 1, this.#readKeysMax));
    const range = (keys: Keys) => ({ start: keys.name(from), end: keys.name(to) });
    const getAll = async (keys: Keys, read: (names: string[]) => Promise<readonly (Uint8Array | undefined)[]>) => {
      const check = keys.expect(from, to);
      const values = await read(Array.from({ length: to - from }, (_, i) => keys.name(from + i)));
      for (const [i, value] of values.entries()) check(from + i, value);
    };
    switch (operation) {
      case 'put':
        return await raw.write(one, ([pair]) => client.raw.put(...(pair as [string, Uint8Array])));
      case 'batchPut':
        return await raw.write(several, (pairs) => client.raw.batchPut(pairs));
      case 'swap':
        return await this.#swap(client, one[0] as number);
      case 'transaction':
        return await txn.write(several, (pairs) => client.transaction((own) => own.batchPut(pairs)));
      case 'lockAndPut':
        return await this.#lockAndPut(client, one[0] as number);
      case 'lockAndGet':
        return await this.#lockAndGet(client, this.#ownKeys(number, this.#readKeysMax));
      case 'deleteRange':
        await client.raw.put(`s${number}/`, raw.value(from, 1) as Uint8Array);
        await client.raw.deleteRange(`s${number}/`, `s${number}0`);
        return assert.equal(await client.raw.get(`s${number}/`), undefined);
      case 'upsert': {
        const data = (raw.value(from, 1) as Uint8Array).subarray(0, ROW_BYTES_MAX);
        await (await client.table(TABLE)).upsert(several.map((id) => ({ id, kind: id % 100, data })));
        return;
      }
      case 'setEntry':
        return await entries.write(one, ([pair]) => database.set(...(pair as [string, Uint8Array])));
      case 'getEntry':
        return await getAll(entries, async ([name]) => [await database.get<Uint8Array>(name as string)]);
      case 'listEntries':
        return await entries.checkScan(from, to, () => listEntries(database, range(entries)));
      case 'enqueue':
        return void (await database.queue('jobs').enqueue(raw.value(from, 1)?.subarray(0, ROW_BYTES_MAX)));
      case 'get':
        return await getAll(raw, async ([name]) => [await client.raw.get(name as string)]);
      case 'batchGet':
        return await getAll(raw, (names) => client.raw.batchGet(names));
      case 'scan':
        return await raw.checkScan(from, to, () => client.raw.scan(range(raw)));
      case 'txnGet':
        return await getAll(txn, async ([name]) => [await (await client.snapshot()).get(name as string)]);
      case 'txnBatchGet':
        return await getAll(txn, async (names) => (await client.snapshot()).batchGet(names));
      case 'txnScan':
        return await txn.checkScan(from, to, () => scanSnapshot(client, range(txn)));
      case 'wholeScan': {
        const connection = String(number % this.#load.connections);
        return await raw.checkScan(from, to, () =>
          (this.#wire as WireReads).scan(connection, raw.name(from), raw.name(to)),
        );
      }
      case 'query': {
        const rows = (await client.table(TABLE)).filter({ id: op.gte(from) }).filter({ id: op.lt(to) });
        await rows.groupBy('kind').aggregate({ rows: 'count' });
        for await (const { id, kind } of rows) assert.equal(kind, id % 100);
      }
    }
  }

  /** The first attempt expects a wrong value, so that its response has the current one. */
  async #swap(client: Client, key: number): Promise<void> {
    const check = this.raw.expect(key, key + 1);
    const { previous } = await client.raw.compareAndSwap(this.raw.name(key), 'a value that no key has', 'x');
    check(key, previous);
    await this.raw.write([key], ([pair]) => client.raw.put(...(pair as [string, Uint8Array])));
  }

  async #lockAndPut(client: Client, key: number): Promise<void> {
    const check = this.txn.expect(key, key + 1);
    await this.txn.write([key], (pairs) =>
      client.transaction(
        async (own) => {
          check(key, await own.getForUpdate(this.txn.name(key)));
          await own.batchPut(pairs);
        },
        { pessimistic: true },
      ),
    );
  }

  async #lockAndGet(client: Client, keys: readonly number[]): Promise<void> {
    const checks = keys.map((key) => this.txn.expect(key, key + 1));
    const names = keys.map((key) => this.txn.name(key));
    const values = await client.transaction((own) => own.batchGetForUpdate(names), { pessimistic: true });
    for (const [i, check] of checks.entries()) check(keys[i] as number, values[i]);
  }

  /** Checks every key, and that the load has never stalled. */
  async verify(client: Client, database?: Database): Promise<void> {
    const { raw, txn, entries } = this;
    assert.ok(this.stallMs <= STALL_MS_MAX, `no operation has completed for ${Math.round(this.stallMs)} ms`);
    if (database !== undefined) {
      const all = { start: entries.name(0), end: entries.name(entries.count) };
      await entries.checkScan(0, entries.count, () => listEntries(database, all));
    }
    await raw.checkScan(0, raw.count, () => client.raw.scan({ prefix: raw.prefix }));
    await txn.checkScan(0, txn.count, () => scanSnapshot(client, { start: txn.name(0), end: txn.name(txn.count) }));
  }
}

async function* scanSnapshot(client: Client, range: { readonly start: string; readonly end: string }) {
  yield* (await client.snapshot()).scan(range);
}

async function* listEntries(database: Database, range: { readonly start: string; readonly end: string }) {
  for await (const { key, value } of database.list<Uint8Array>(range))
    yield { key: Buffer.from(key[0] as string), value };
}
