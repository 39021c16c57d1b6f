/** Flashback returns a database to an earlier timestamp in place, region by region, even after an interruption. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { flashback } from '@tessera/backup';
import { EMPTY_BYTES, Prng, utf8 } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import { openEmbedded } from '@tessera/embedded';
import { PD } from '@tessera/proto/pdpb';
import { TxnStorage } from '@tessera/storage';
import { pairsAt, writeHistory } from '../support/history.ts';

const root = mkdtempSync(join(tmpdir(), 'tessera-flashback-'));
after(() => rmSync(root, { recursive: true, force: true }));

const SMALL = {
  'coprocessor.region-max-size': '60KB',
  'coprocessor.region-split-size': '30KB',
  'raftstore.split-region-check-tick-interval': '200ms',
  'raftstore.region-split-check-diff': '10KB',
};

test('flashback: a range, then everything, interrupted and resumed; earlier snapshots stay readable', async (t) => {
  await using db = await openEmbedded(join(root, 'history'), { storeConfig: SMALL });
  // Splits by size take time, and the test needs several regions from the start.
  const splitKeys = ['key-2', 'key-4', 'key-6', 'key-8'].map((key) => encodeBytes(utf8(key)));
  assert.equal((await db.pd.call(PD.SplitRegions, { splitKeys, retryLimit: 10 })).finishedPercentage, 100);
  const random = new Prng(3);
  await writeHistory(db, random, 12);
  const version = await db.pd.getTimestamp();
  const wanted = await pairsAt(db, version);
  await writeHistory(db, random, 12);
  const before = await db.pd.getTimestamp();
  const late = await pairsAt(db, before);
  assert.notDeepEqual(late, wanted);

  const range = { startKey: utf8('key-3'), endKey: utf8('key-5') };
  await flashback(db, { version, range });
  const isInRange = (pair: string): boolean => pair >= 'key-3' && pair < 'key-5';
  const mixed = [...wanted.filter(isInRange), ...late.filter((pair) => !isInRange(pair))].sort();
  assert.deepEqual(await pairsAt(db), mixed);

  const { mock } = t.mock.method(TxnStorage.prototype, 'flashback');
  mock.mockImplementationOnce((_, reply) => reply.done({ error: 'enough' }), 2);
  await assert.rejects(flashback(db, { version }), /enough/);
  await assert.rejects(pairsAt(db), /Repeat the flashback to finish it/);
  assert.deepEqual(await pairsAt(db, before), late);
  const { regions } = await flashback(db, { version });
  assert.ok(regions > 3, `${regions} regions`);
  assert.deepEqual(await pairsAt(db), wanted);
  assert.deepEqual(await pairsAt(db, before), late);
  await writeHistory(db, random, 2);
});

/** Creates a database whose regions start at `borders`, and whose `keys` were all changed after `version`. */
async function changed(name: string, borders: readonly Uint8Array[], keys: readonly string[]) {
  const db = await openEmbedded(join(root, name));
  await db.pd.call(PD.SplitRegions, { splitKeys: [...borders], retryLimit: 5 });
  const putAll = (value: string): Promise<void> =>
    db.transaction(async (txn) => {
      for (const key of keys) await txn.put(key, value);
    });
  await putAll('old');
  const version = await db.pd.getTimestamp();
  await putAll('new');
  await db.drain();
  return { db, version, wanted: keys.map((key) => `${key} old`) };
}

test('flashback: regions that can hold only raw keys do not unlock a neighbor too early', async () => {
  const borders = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j'].map((last) => utf8(`raw/pairs/${last}`));
  const { db, version, wanted } = await changed('beside-raw', borders, ['a', 'raw/pairs/b', 'raw/z', 'z']);
  await using _ = db;
  await flashback(db, { version });
  assert.deepEqual(await pairsAt(db), wanted);
});

test('flashback: handles regions that were merged, or unknown to PD, when it started', async (t) => {
  const { db, version, wanted } = await changed('merged', [encodeBytes(utf8('m'))], ['a', 'c', 'e', 'n']);
  await using _ = db;
  const [first] = await db.pd.scanRegions(EMPTY_BYTES, EMPTY_BYTES, 1);
  assert.ok(first !== undefined);
  const before = ['b', 'd', 'm'].map((end, id) => ({
    ...first,
    region: { ...first.region, id, endKey: encodeBytes(utf8(end)) },
  }));
  t.mock.method(db.pd, 'scanRegions', async () => before, { times: 1 });
  await flashback(db, { version });
  assert.deepEqual(await pairsAt(db), wanted);
});
