/** Tests watches in an embedded database: transactional and raw keys, both API versions, current and past starts. */
import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { type Client, ClosedError, type RawChange, type Watch } from '@tessera/client';
import { openEmbedded } from './open-embedded.ts';

const ROOT = await mkdtemp(join(tmpdir(), 'tessera-watch-'));
after(() => rm(ROOT, { recursive: true, force: true }));
const storeConfig = { 'cdc.min-ts-interval': '20ms' };
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

function words(change: RawChange): string {
  switch (change.kind) {
    case 'put':
      return `${text(change.key)}=${text(change.value)}${change.previous ? ` was ${text(change.previous)}` : ''}`;
    case 'delete':
      return `-${text(change.key)}${change.previous ? ` was ${text(change.previous)}` : ''}`;
    default:
      return `${change.kind} ${text(change.start)}..${text(change.end)}`;
  }
}

async function take(watch: Watch<RawChange>, count: number): Promise<string[]> {
  const changes: string[] = [];
  while (changes.length < count) {
    const { done, value } = await watch.next();
    if (done === true) break;
    changes.push(words(value));
  }
  return changes;
}

async function write(db: Client, pairs: Record<string, string | undefined>): Promise<void> {
  await db.transaction(async (txn) => {
    for (const [key, value] of Object.entries(pairs)) {
      if (value === undefined) await txn.delete(key);
      else await txn.put(key, value);
    }
  });
}

for (const apiVersion of [1, 2] as const) {
  test(`watch: transactions in API V${apiVersion}, with previous values and resuming from a token`, async () => {
    const directory = join(ROOT, `txn${apiVersion}`);
    let token: string | undefined;
    {
      await using db = await openEmbedded(directory, { apiVersion, storeConfig });
      await write(db, { 'user/0': 'before' });
      const watch = db.watch({ prefix: 'user/', previous: true });
      await watch.startTs;
      await write(db, { 'user/2': 'b', 'user/1': 'a', other: 'no' });
      await write(db, { 'user/1': 'A', 'user/0': undefined, 'user/3': 'x'.repeat(300) });
      assert.deepEqual(await take(watch, 4), ['user/1=a', 'user/2=b', '-user/0 was before', 'user/1=A was a']);
      token = watch.token;
      await watch.close();
      assert.deepEqual(await watch.next(), { done: true, value: undefined });
    }
    await using db = await openEmbedded(directory, { apiVersion, storeConfig });
    await write(db, { 'user/4': 'later' });
    await using watch = db.watch({ prefix: 'user/', from: token ?? assert.fail() });
    assert.deepEqual(
      await take(watch, 2),
      [`user/3=${'x'.repeat(300)}`, 'user/4=later'],
      'the rest of its transaction',
    );
  });
}

test('watch: key order delivers changes without waiting', async () => {
  // The resolved timestamp does not advance during this test.
  const slow = { 'cdc.min-ts-interval': '1h' };
  await using db = await openEmbedded(join(ROOT, 'key-order'), { storeConfig: slow });
  const watch = db.watch({ order: 'key' });
  await watch.startTs;
  const taken = take(watch, 3);
  await write(db, { a: '1' });
  await write(db, { a: '2' });
  await write(db, { a: undefined });
  assert.deepEqual(await taken, ['a=1', 'a=2', '-a']);
  // Such a watch would never deliver anything.
  await assert.rejects(db.watch({ from: 2n ** 60n }).next(), /ahead of the cluster's clock/);
});

test('watch: raw keys in API V1 from the current time, including range deletions', async () => {
  await using db = await openEmbedded(join(ROOT, 'raw1'), { storeConfig });
  assert.throws(() => db.raw.watch({ from: 1n }), /have no history/);
  // A new database splits its regions, and writes during a split appear as a gap. So the end marker is rewritten until
  // the watch delivers it.
  let seen: string[] = ['gap'];
  for (let attempt = 0; attempt < 20 && seen.some((one) => one.startsWith('gap')); attempt++) {
    await using watch = db.raw.watch({ prefix: 'k' });
    await watch.startTs;
    await db.raw.put('k1', 'one');
    await db.raw.delete('k1');
    await db.raw.deleteRange('a', 'm');
    const end = setInterval(() => void db.raw.put(`k-end${attempt}`, '').catch(() => {}), 20);
    seen = [];
    for (let one = ''; one !== `k-end${attempt}=`; [one = ''] = await take(watch, 1))
      if (!/^(k-end|$)/.test(one)) seen.push(one);
    clearInterval(end);
    assert.equal(watch.token, undefined);
  }
  assert.deepEqual(seen, ['k1=one', '-k1', 'deleteRange k..l']);
});

test('watch: raw keys in API V2 can be watched from an earlier timestamp', async () => {
  await using db = await openEmbedded(join(ROOT, 'raw2'), { apiVersion: 2, storeConfig });
  const before = await db.pd.getTimestamp();
  await new Promise((resolve) => setTimeout(resolve, 150));
  await db.raw.put('k1', 'one');
  await db.raw.put('k1', 'two');
  await using watch = db.raw.watch({ prefix: 'k', from: before - (3000n << 18n) });
  await watch.startTs;
  await db.raw.put('k2', 'three');
  await db.raw.delete('k1');
  assert.deepEqual(await take(watch, 4), ['k1=one', 'k1=two', 'k2=three', '-k1']);
});

test('watch: fails when it is aborted, when its client closes, and when it starts before the GC safe point', async () => {
  const db = await openEmbedded(join(ROOT, 'ends'), { storeConfig });
  const stop = new AbortController();
  const watch = db.watch({ signal: stop.signal });
  const waiting = watch.next();
  setTimeout(() => stop.abort(), 50);
  await assert.rejects(waiting, { name: 'AbortedError' });
  const { signal } = new AbortController();
  const left = db.watch({ signal });
  await left.startTs;
  assert.equal(getEventListeners(signal, 'abort').length, 1);
  await left.close();
  assert.equal(getEventListeners(signal, 'abort').length, 0, 'a signal outlives its watches');
  await db.gc({ keepMs: 0 });
  await assert.rejects(db.watch({ from: new Date(Date.now() - 3_600_000) }).next(), { name: 'SnapshotTooOldError' });
  const open = db.watch().next();
  setTimeout(() => void db.close(), 50);
  await assert.rejects(open, ClosedError);
  await db.close();
});
