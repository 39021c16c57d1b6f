/** An application backs up its open database, restores the backup into another database, and flashes back its own. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { BackupError, backup, flashback, type Progress, restore } from '@tessera/backup/program';
import { fromUtf8, Prng } from '@tessera/base';
import { ClosedError, InvalidArgumentError } from '@tessera/client';
import { openEmbedded } from '@tessera/embedded';
import { pairsAt, writeHistory } from '../support/history.ts';

const root = mkdtempSync(join(tmpdir(), 'tessera-program-'));
after(() => rmSync(root, { recursive: true, force: true }));

test('program: an interrupted backup protects its timestamp from garbage collection, and is restored during concurrent writes', async () => {
  const random = new Prng(11);
  const place = join(root, 'place');
  const key = new Uint8Array(32).fill(7);
  await using source = await openEmbedded(join(root, 'source'));
  await writeHistory(source, random, 10);
  const signal = AbortSignal.abort(new Error('enough'));
  await assert.rejects(backup(source, place, { key, signal }), /enough/);
  await writeHistory(source, random, 10);
  const { safePoint } = await source.gc({ keepMs: 0 });

  const writing = writeHistory(source, random, 10);
  const steps: Progress[] = [];
  const { ts, pairs, resumed } = await backup(source, place, { key, onProgress: (step) => steps.push(step) });
  await writing;
  assert.ok(resumed && safePoint < ts, `the safe point is ${safePoint}, and the backup timestamp is ${ts}`);
  const { done, total } = steps.at(-1) ?? {};
  assert.ok(total !== undefined && total > 0 && done === total);

  const wanted = await pairsAt(source, ts);
  assert.notDeepEqual(await pairsAt(source), wanted);
  await using target = await openEmbedded(join(root, 'target'));
  const restored = await restore(target, place, { key });
  assert.deepEqual([restored.checked, restored.ts, restored.pairs], [true, ts, pairs]);
  assert.deepEqual(await pairsAt(target), wanted);
  assert.ok((await source.gc({ keepMs: 0 })).safePoint > ts);
});

test('program: a flashback makes a concurrent transaction retry, and a watch reports the restored values', async () => {
  await using db = await openEmbedded(join(root, 'back'), { storeConfig: { 'cdc.min-ts-interval': '20ms' } });
  const write = (pairs: Record<string, string>) =>
    db.transaction(async (txn) => await txn.batchPut(Object.entries(pairs)));
  await write({ 'user/ada': 'London', 'user/emmy': 'Erlangen', other: 'old' });
  const { ts } = await db.snapshot();
  await write({ 'user/ada': 'Paris', 'user/grace': 'New York', other: 'new' });
  await db.transaction(async (txn) => await txn.delete('user/emmy'));

  await using watch = db.watch();
  const cache = new Set(await pairsAt(db, await watch.startTs));
  const forget = (key: string): void => {
    for (const pair of cache) if (pair.startsWith(`${key} `)) cache.delete(pair);
  };
  let isBack = false;
  await db.transaction(async (txn) => {
    const home = fromUtf8((await txn.get('user/ada')) ?? new Uint8Array(0));
    if (!isBack) await txn.outside(() => flashback(db, ts, { prefix: 'user/' }));
    isBack = true;
    await txn.put('user/ada', `${home}, then Rome`);
  });
  const wanted = ['other new', 'user/ada London, then Rome', 'user/emmy Erlangen'];
  assert.deepEqual(await pairsAt(db), wanted);
  for await (const change of watch) {
    assert.ok(change.kind === 'put' || change.kind === 'delete', change.kind);
    const key = fromUtf8(change.key);
    forget(key);
    if (change.kind === 'put') cache.add(`${key} ${fromUtf8(change.value)}`);
    if (cache.has('user/ada London, then Rome')) break;
  }
  assert.deepEqual([...cache].sort(), wanted);

  // Milliseconds are not a timestamp. Accepting them would delete everything.
  await assert.rejects(flashback(db, BigInt(Date.now())), (error) => {
    return error instanceof InvalidArgumentError && /means 1970-/.test(error.message);
  });
  await assert.rejects(flashback(db, new Date(Number.NaN)), InvalidArgumentError);
  assert.deepEqual(await pairsAt(db), wanted);
  await db.close();
  await assert.rejects(backup(db, join(root, 'late')), ClosedError);
});

test('program: the result names omitted keys', async () => {
  await using db = await openEmbedded(join(root, 'names'));
  await db.transaction((txn) => txn.put('key', 'value'));
  await db.raw.put('raw', 'value');
  const url = join(root, 'names-backup');
  assert.equal((await backup(db, url, { raw: false })).omitted, 'raw');
  await assert.rejects(restore(db, url), (error) => error instanceof BackupError && error.name === 'BackupError');
  assert.equal((await restore(db, [url], { allowNonEmpty: true })).pairs, 1);
});
