/** In API V1, raw keys share their column families with transactions, but the raw calls never reach those. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backup, flushLog, PairLoader, restore, restoreChain, startLog } from '@tessera/backup';
import { compareBytes, fromUtf8, latin1, type Prng, successor, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { Crc64Xor, encodeBytes, versionedKey } from '@tessera/codec';
import { prewrite } from '../support/manual-transaction.ts';
import { simulate } from './backup-model-cluster.ts';

const LONG = 'long'.repeat(100);
const KEYS = ['b', 'd', 'f', 'a longer key than a group'];
const COLUMN_FAMILIES = ['default', 'lock', 'write'];
const REJECTED = { message: /is where a transactional key is stored|has the encoding of a transactional key/ };
const bytesOf = (key: string): Uint8Array => Buffer.from(key, 'latin1');

async function rawKeys({ raw }: Client, cf: string, reverse = false): Promise<string[]> {
  const keys = await Array.fromAsync(raw.scan({ cf, reverse, pageSize: 2 }), ({ key }) => latin1(key));
  return reverse ? keys.reverse() : keys;
}

async function storedKeys({ raw }: Client, cf: string): Promise<string[]> {
  return (await Array.fromAsync(raw.scanStoredRows({ cf }))).flat().map(({ key }) => latin1(key));
}

async function checkRows(client: Client, keys: readonly string[]): Promise<void> {
  for (const value of await (await client.snapshot()).batchGet(keys)) assert.equal(value && fromUtf8(value), LONG);
}

async function touchTxnRow({ raw }: Client, cf: string, key: Uint8Array, prng: Prng): Promise<void> {
  assert.deepEqual([await raw.get(key, { cf }), await raw.batchGet([key], { cf })], [undefined, [undefined]]);
  await raw.deleteRange(key, successor(key), { cf });
  const write = prng.pick<() => Promise<unknown>>([
    () => raw.put(key, 'x', { cf }),
    () => raw.batchPut([[key, 'x']], { cf }),
    () => raw.delete(key, { cf }),
    () => raw.batchDelete([key], { cf }),
    () => raw.compareAndSwap(key, LONG, 'x', { cf }),
    () => raw.compareAndDelete(key, LONG, { cf }),
    () => raw.atomic().delete(key).commit({ cf }),
  ]);
  await assert.rejects(write(), REJECTED);
}

test('raw calls: drawn calls neither return nor change the rows of transactions', () =>
  simulate(async ({ prng }, open) => {
    const cluster = await open('V1');
    const client = cluster.client();
    const { raw } = client;
    for (const key of [...KEYS, ...KEYS]) await client.transaction((txn) => txn.put(key, LONG));
    await prewrite(client, await client.pd.getTimestamp(), 'h', 'h', LONG, 3_600_000);
    await client.drain();
    // An application may give its own keys the shape of versions.
    const shaped = latin1(versionedKey(encodeBytes(utf8('c')), await client.pd.getTimestamp()));
    const families: { cf: string; rows: string[]; model: Set<string> }[] = [];
    for (const cf of COLUMN_FAMILIES)
      families.push({ cf, rows: await storedKeys(client, cf), model: new Set<string>() });
    for (let step = 0; step < 150; step++) {
      const { cf, rows, model } = prng.pick(families);
      const key = prng.pick(['a', 'b', 'c', 'd', 'x', ...(cf === 'default' ? [shaped] : [])]);
      if (prng.chance(0.5)) {
        await raw.put(bytesOf(key), 'v', { cf });
        model.add(key);
      } else if (prng.chance(0.4)) {
        const end = prng.pick(['e', 'y', `${key}\0`].filter((one) => one > key));
        await raw.deleteRange(bytesOf(key), bytesOf(end), { cf });
        for (const one of model) if (one >= key && one < end) model.delete(one);
      } else await touchTxnRow(client, cf, bytesOf(prng.pick(rows)), prng);
      if (step % 50 === 25) await cluster.compact();
      assert.deepEqual(await rawKeys(client, cf, prng.chance(0.5)), [...model].sort());
      assert.deepEqual(await storedKeys(client, cf), [...model, ...rows].sort());
      if (cf !== 'default') continue;
      const sum = new Crc64Xor();
      for (const one of model) sum.add(bytesOf(one), utf8('v'), 1);
      assert.equal((await raw.checksum()).checksum, sum.checksum);
    }
    await checkRows(client, KEYS);
  }));

test('raw.deleteRange: spares the first long value of its range, whenever that is committed', () =>
  simulate(async (_, open) => {
    const client = (await open('V1')).client();
    const keys = Array.from({ length: 40 }, (_, i) => `k${10 + i}/row`);
    for (const [i, key] of keys.entries()) {
      const txn = await client.begin({ causalConsistency: true });
      await txn.put(key, LONG);
      const deleteLater = async (): Promise<void> => {
        for (let wait = i % 4; wait > 0; wait--) await client.pd.getTimestamp();
        await client.raw.deleteRange(key.slice(0, 4), `${key.slice(0, 3)}0`);
      };
      await Promise.all([txn.commit(), deleteLater()]);
    }
    await checkRows(client, keys);
  }));

test('raw.watch and a raw backup: omit the long values of transactions', () =>
  simulate(async (simulation, open) => {
    const [source, target] = [await open('V1'), await open('V1')];
    const client = source.client();
    await using watch = client.raw.watch();
    await watch.startTs;
    await client.transaction((txn) => txn.put('row', LONG));
    await client.raw.put('raw', 'v');
    for await (const change of watch) {
      assert.equal('key' in change && compareBytes(change.key, utf8('raw')), 0);
      break;
    }
    const location = simulation.newLocation('raw');
    await backup(client, { ...location, raw: true });
    await restore(target.client(), location);
    assert.deepEqual(await storedKeys(target.client(), 'default'), ['raw']);
  }));

test('a raw import: cannot replace a long value, but loads other keys of that shape', () =>
  simulate(async (_, open) => {
    const client = (await open('V1')).client();
    await client.transaction((txn) => txn.put('row', LONG));
    const [stored = ''] = await storedKeys(client, 'default');
    const keys = ['plain', latin1(versionedKey(encodeBytes(utf8('shaped')), 7n))];
    const loader = new PairLoader(client, { raw: true });
    const load = (all: readonly string[]): Promise<void> =>
      loader.load(all.map((key) => ({ key: bytesOf(key), value: utf8('v') })));
    await assert.rejects(load([stored]), REJECTED);
    await load(keys);
    loader.close();
    assert.deepEqual(await rawKeys(client, 'default'), keys);
    await checkRows(client, ['row']);
  }));

test('restore with a log: raw keys, which the log does not cover, must be accepted as of the backup', () =>
  simulate(async (simulation, open) => {
    const [source, target] = [(await open('V1')).client(), (await open('V1')).client()];
    const [full, log] = [simulation.newLocation('full'), simulation.newLocation('log')];
    await source.raw.put('raw', 'old');
    await startLog(source, { ...log, name: 'log' });
    await backup(source, full);
    await source.raw.put('raw', 'new');
    await source.transaction((txn) => txn.put('row', LONG));
    await flushLog(source);
    await assert.rejects(restoreChain(target, { backups: [full], log }), /has raw keys.*--allow-stale-raw/);
    await restoreChain(target, { backups: [full], log, allowStaleRaw: true });
    assert.deepEqual(await target.raw.get('raw'), utf8('old'));
    await checkRows(target, ['row']);
  }));
