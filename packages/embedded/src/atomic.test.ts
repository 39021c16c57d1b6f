/** Atomic raw batches of an embedded database, in every API version. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { CrossRegionError } from '@tessera/client';
import { PD } from '@tessera/proto/pdpb';
import { openEmbedded } from './open-embedded.ts';

const ROOT = await mkdtemp(join(tmpdir(), 'tessera-atomic-'));
after(() => rm(ROOT, { recursive: true, force: true }));
const text = (value: Uint8Array | undefined): string | undefined => value && Buffer.from(value).toString();

for (const options of [{ apiVersion: 1 }, { apiVersion: 1, enableTtl: true }, { apiVersion: 2 }] as const) {
  const name = `${options.apiVersion}${'enableTtl' in options ? 'ttl' : ''}`;
  test(`atomic batch: all or nothing in API V${name}`, async () => {
    await using db = await openEmbedded(join(ROOT, name), options);
    const { raw } = db;
    await raw.put('a/1', 'one');
    const swap = () => raw.atomic().compare('a/1', 'one').compare('a/2', undefined);
    assert.deepEqual(await swap().put('a/2', 'two').delete('a/1').put('a/3', 'three').commit(), { applied: true });
    assert.deepEqual((await raw.batchGet(['a/1', 'a/2', 'a/3'])).map(text), [undefined, 'two', 'three']);
    const lost = await swap().put('a/4', 'never').commit();
    assert.deepEqual(
      [lost.applied, !lost.applied && text(lost.key), !lost.applied && lost.value],
      [false, 'a/1', undefined],
    );
    const other = await raw.atomic().compare('a/3', '3').delete('a/3').commit();
    assert.equal(!other.applied && text(other.value), 'three');
    assert.deepEqual((await raw.batchGet(['a/3', 'a/4'])).map(text), ['three', undefined]);
    assert.deepEqual(await raw.atomic().commit(), { applied: true });
    await assert.rejects(
      raw
        .atomic()
        .put('a/5', 'x'.repeat(9 << 20))
        .commit(),
      /RawAtomic: RaftEntryTooLarge/,
    );
    if (options.apiVersion !== 1) return;
    await raw.atomic().put('b', '1').put('y', '2').commit();
    await db.pd.call(PD.SplitRegions, { splitKeys: [Buffer.from('mm')], retryLimit: 5 });
    await assert.rejects(raw.atomic().put('a', '1').put('z', '2').commit(), (error) => {
      assert.ok(error instanceof CrossRegionError);
      assert.match(error.message, /keys "a" and "z" are in different regions/);
      return true;
    });
    assert.equal(await raw.get('a'), undefined);
  });
}

test('atomic batch: concurrent batches that compare the same key each succeed once', async () => {
  await using db = await openEmbedded(join(ROOT, 'race'));
  await db.raw.put('n', '0');
  const raise = async (): Promise<void> => {
    for (let done = false; !done;) {
      const seen = text(await db.raw.get('n')) ?? '';
      const next = String(Number(seen) + 1);
      done = (await db.raw.atomic().compare('n', seen).put('n', next).put(`n/${next}`, '').commit()).applied;
    }
  };
  await Promise.all(Array.from({ length: 30 }, raise));
  assert.equal(text(await db.raw.get('n')), '30');
  assert.equal((await db.raw.batchGet(Array.from({ length: 30 }, (_, i) => `n/${i + 1}`))).filter(Boolean).length, 30);
});

test('atomic batch: keys with the same tag in braces stay in one region during splits', async () => {
  const storeConfig = {
    'coprocessor.region-max-size': '150KB',
    'coprocessor.region-split-size': '100KB',
    'raftstore.split-region-check-tick-interval': '100ms',
    'raftstore.region-split-check-diff': '20KB',
  };
  await using db = await openEmbedded(join(ROOT, 'groups'), { storeConfig });
  const GROUPS = 30;
  const keyOf = (group: number, i: number): string => `{order-${String(group).padStart(3, '0')}}/${i}`;
  const before = (await db.pd.scanRegions(new Uint8Array(0), new Uint8Array(0), 0)).length;
  for (let group = 0; group < GROUPS; group++) {
    await db.raw.batchPut(Array.from({ length: 20 }, (_, i) => [keyOf(group, i), 'v'.repeat(1500)] as const));
  }
  const borders = async () =>
    (await db.pd.scanRegions(new Uint8Array(0), new Uint8Array(0), 0)).map(({ region }) => text(region.startKey) ?? '');
  while ((await borders()).length < before + 3) await new Promise((resolve) => setTimeout(resolve, 50));
  for (const border of await borders()) assert.doesNotMatch(border, /\}./);
  for (let group = 0; group < GROUPS; group++) {
    assert.ok((await db.raw.atomic().delete(keyOf(group, 0)).put(keyOf(group, 99), '').commit()).applied);
  }
});
