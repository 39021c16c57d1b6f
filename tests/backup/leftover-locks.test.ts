/** Imports, restores and flashbacks over keys on which other transactions have left locks. They run on virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backup, flashback, PairLoader, restore } from '@tessera/backup';
import { fromUtf8, prefixRange, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { clockOf } from '@tessera/client/extension';
import { sleep } from '@tessera/env';
import { commit, commitPrimaryOnly, LOCK_ONLY, prewrite } from '../support/manual-transaction.ts';
import { simulate } from './backup-model-cluster.ts';

const KEYS = ['k/deleted', 'k/long', 'k/short'];
const LEFT = new Map([
  ['k/deleted', undefined],
  ['k/long', 'old'.repeat(200)],
  ['k/short', 'old'],
]);
const PAIRS = KEYS.map((key) => ({ key: utf8(key), value: utf8('imported') }));
const IMPORTED = KEYS.map(() => 'imported');

const textOf = (value: Uint8Array | undefined): string | undefined => value && fromUtf8(value);
const valuesOf = async (client: Client) => (await (await client.snapshot()).batchGet(KEYS)).map(textOf);

async function scan(client: Client, reverse: boolean): Promise<unknown[]> {
  const values = [];
  for await (const { value } of (await client.snapshot()).scan({ prefix: 'k/', reverse })) values.push(textOf(value));
  return values;
}

const READS: Record<string, (client: Client) => Promise<unknown[]>> = {
  batchGet: valuesOf,
  async get(client) {
    const snapshot = await client.snapshot();
    return (await Promise.all(KEYS.map((key) => snapshot.get(key)))).map(textOf);
  },
  scan: (client) => scan(client, false),
  reverse: (client) => scan(client, true),
};

for (const api of ['V1', 'V2'] as const) {
  test(`leftover locks: every read returns what a tool has ingested above a committed lock, API ${api}`, () =>
    simulate(async (_, open) => {
      const client = (await open(api)).client();
      const loader = new PairLoader(client);
      for (const [name, read] of Object.entries(READS)) {
        await commitPrimaryOnly(client, `primary/${name}`, LEFT);
        await loader.loadAt(PAIRS, await client.pd.getTimestamp());
        assert.deepEqual(await read(client), IMPORTED, name);
        await client.resolveLocks();
        assert.deepEqual(await read(client), IMPORTED, `${name}, resolved`);
      }
      loader.close();
    }));

  test(`leftover locks: an import resolves those of its keys, and waits for a live one, API ${api}`, () =>
    simulate(async (_, open) => {
      const client = (await open(api)).client();
      const loader = new PairLoader(client, { waitLimitMs: 5000 });
      await commitPrimaryOnly(client, 'primary', LEFT);
      await prewrite(client, await client.pd.getTimestamp(), 'k/other', 'k/other', 'unrelated', 600_000);
      await loader.load(PAIRS);
      assert.equal(await client.resolveLocks(), 0);

      const liveTs = await client.pd.getTimestamp();
      await prewrite(client, liveTs, 'k/short', 'k/short', 'edited', 600_000);
      await assert.rejects(loader.load(PAIRS), new RegExp(`began at ${liveTs} is still committing`));
      await Promise.all([
        loader.load(PAIRS),
        sleep(clockOf(client), 2000).then(() => commit(client, liveTs, 'k/short')),
      ]);
      assert.deepEqual(await valuesOf(client), IMPORTED);
      loader.close();
    }));
}

test('leftover locks: a restore is not hidden by a transaction that has locked the missing keys', () =>
  simulate(async (simulation, open) => {
    const source = (await open('V1')).client();
    await source.transaction((txn) => txn.batchPut(KEYS.map((key) => [key, 'imported'])));
    const place = simulation.newLocation('full');
    await backup(source, place);
    const target = (await open('V1')).client();
    // The target's clock passes the backup's timestamp, so that its records lie above the restored versions.
    await sleep(clockOf(target), 10_000);
    await commitPrimaryOnly(
      target,
      'primary',
      KEYS.map((key) => [key, LOCK_ONLY] as const),
    );
    await restore(target, { ...place, allowNonEmpty: true });
    assert.deepEqual(await valuesOf(target), IMPORTED);
  }));

test('leftover locks: a flashback keeps what was committed at its version, and the history after it', () =>
  simulate(async (_, open) => {
    const client = (await open('V1')).client();
    await client.transaction((txn) => txn.batchPut(KEYS.map((key) => [key, 'first'])));
    await commitPrimaryOnly(client, 'primary/before', LEFT);
    const version = await client.pd.getTimestamp();
    await commitPrimaryOnly(client, 'primary/after', [['k/later', 'later']]);
    const before = await client.snapshot();
    await flashback(client, { version, range: prefixRange(utf8('k/')) });
    assert.deepEqual(await valuesOf(client), [...LEFT.values()]);
    assert.equal(await (await client.snapshot()).get('k/later'), undefined);
    assert.equal(textOf(await before.get('k/later')), 'later');
  }));
