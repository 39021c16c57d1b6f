/** After a range deletion, a restore equals the source and a watch reports a gap, or the command names the deletion. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backup, flashback, flushLog, pauseLog, restoreChain, resumeLog, startLog, truncateLog } from '@tessera/backup';
import { fromUtf8, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { keyLayoutOf } from '@tessera/client/extension';
import { encodeBytes } from '@tessera/codec';
import { HistoryRecords } from '@tessera/history';
import { PD } from '@tessera/proto/pdpb';
import { pairsAt } from '../support/history.ts';
import { makeKeyspace } from '../support/keyspaces.ts';
import { nextChanges, VirtualHost } from '../support/virtual-database.ts';

const LONG = 'x'.repeat(300);

function put(db: Client, ...keys: string[]): Promise<unknown> {
  return db.transaction((txn) => txn.batchPut(keys.map((key) => [key, key.endsWith('!') ? LONG : 'v'] as const)));
}

async function split(db: Client, key: string): Promise<void> {
  await db.pd.call(PD.SplitRegions, {
    splitKeys: [encodeBytes(keyLayoutOf(db).withPrefix(utf8(key), false))],
    retryLimit: 3,
  });
}

for (const apiVersion of [1, 2] as const) {
  test(`range deletion: incremental backups, the log and watches carry it in API V${apiVersion}`, () =>
    VirtualHost.run(async (host) => {
      let db = await host.open('source', { apiVersion });
      const [log, full, increment] = [host.storage('log'), host.storage('full'), host.storage('increment')];
      await put(db, 'a', 'user/1', 'user/7!', 'z');
      await split(db, 'user/5');
      await startLog(db, { ...log, name: 'all' });
      const since = (await backup(db, full)).meta.endVersion ?? 0n;
      const watch = db.watch({ from: since, start: 'user/5' });
      await put(db, 'b', 'user/2!', 'user/8');
      assert.deepEqual(await nextChanges(watch, 1), ['user/8=v']);
      const { token = '' } = watch;
      const before = { ts: await db.pd.getTimestamp(), pairs: await pairsAt(db) };
      await db.deleteRange('user/', 'user0');
      await put(db, 'user/3!', 'user/9');
      const expected = ['gap user/5..user0', 'user/9=v'];
      assert.deepEqual(await nextChanges(watch, 2), expected);
      await db.close();
      db = await host.open('source', { apiVersion });
      assert.deepEqual(await nextChanges(db.watch({ from: token, start: 'user/5' }), 2), expected);

      const named = /range deletion of \["[^"]*user\/5?", "[^"]*user(\/5|0)"\) at .* destroyed all earlier versions/;
      await assert.rejects(flashback(db, { version: before.ts }), named);
      await assert.rejects(backup(db, { ...host.storage('past'), ts: before.ts }), named);
      const after = await pairsAt(db);
      assert.equal(after.length, 5);
      await backup(db, { ...increment, since });
      await flushLog(db);
      await truncateLog(log.storage, since);

      // In API V2, each chain is restored into another keyspace of one cluster.
      const shared = apiVersion === 2 ? await host.open('target', { apiVersion }) : undefined;
      const chains = [
        { chain: { backups: [full, increment] }, pairs: after },
        { chain: { backups: [full], log }, pairs: after },
        { chain: { backups: [full], log, to: before.ts }, pairs: before.pairs },
      ];
      for (const [i, { chain, pairs }] of chains.entries()) {
        await using target = await (shared ? makeKeyspace(shared, `copy${i}`) : host.open(`target${i}`));
        await restoreChain(target, chain);
        assert.deepEqual(await pairsAt(target), pairs, `chain ${i}`);
      }
    }));
}

test('range deletion: raw keys of API V2 stay deleted in a log restore, and a watch reports the gap', () =>
  VirtualHost.run(async (host) => {
    const db = await host.open('source', { apiVersion: 2 });
    const [log, full] = [host.storage('log'), host.storage('full')];
    await startLog(db, { ...log, name: 'all' });
    for (const key of ['a1', 'b1', 'c1']) await db.raw.put(key, 'v');
    await db.raw.deleteRange('a', 'b');
    await backup(db, { ...full, raw: true });
    const watch = db.raw.watch({ prefix: 'b' });
    assert.deepEqual(await nextChanges(watch, 1), ['b1=v']);
    await db.raw.put('b2', 'v');
    await db.raw.deleteRange('b', 'c');
    await db.raw.put('b3', 'v');
    assert.deepEqual(await nextChanges(watch, 3), ['b2=v', 'gap b..c', 'b3=v']);
    await flushLog(db);
    const target = await host.open('target', { apiVersion: 2 });
    await restoreChain(target, { backups: [full], log });
    const keys: string[] = [];
    for await (const { key } of target.raw.scan({})) keys.push(fromUtf8(key));
    assert.deepEqual(keys, ['b3', 'c1']);
  }));

test('range deletion: a log restore fails before it writes if changes were lost or the outcome is unknown', () =>
  VirtualHost.run(async (host) => {
    const [db, target] = [await host.open('source'), await host.open('target')];
    const [log, full] = [host.storage('log'), host.storage('full')];
    await put(db, 'a', 'm1', 'x1');
    await startLog(db, { ...log, name: 'all' });
    await backup(db, full);
    await pauseLog(db);
    await host.sleep(500);
    await put(db, 'm2');
    const unlogged = await db.pd.getTimestamp();
    await db.deleteRange('m', 'n');
    await resumeLog(db);
    // This is the intent that a store leaves behind if it crashes during a deletion.
    const ts = await db.pd.getTimestamp();
    const intent = { startKey: utf8('x'), endKey: utf8('y'), ts, endTs: ts + 9n, loggedTs: ts, completed: false };
    await new HistoryRecords(db.pd).deletions.put({ ...intent, emptyUntilTs: 0n, isGarbage: false });
    await host.sleep(500);
    await flushLog(db);
    const chain = { backups: [full], log };
    await assert.rejects(restoreChain(target, { ...chain, to: unlogged }), /\["m", "n"\).*had not stored yet/);
    await assert.rejects(restoreChain(target, chain), /\["x", "y"\).*has an unknown outcome/);
    assert.deepEqual(await pairsAt(target), []);
    await db.deleteRange('x', 'y');
    await flushLog(db);
    await restoreChain(target, chain);
    assert.deepEqual(await pairsAt(target), ['a v']);
  }));

test('range deletion: with concurrent writers, the log restores exactly the versions that survived', () =>
  VirtualHost.run(async (host) => {
    const db = await host.open('source');
    const [log, full] = [host.storage('log'), host.storage('full')];
    await startLog(db, { ...log, name: 'all' });
    await backup(db, full);
    await flushLog(db);
    let isDeleting = true;
    const write = async (writer: number): Promise<void> => {
      for (let i = 0; isDeleting; i++) {
        const txn = await db.begin({ asyncCommit: writer > 1, onePc: writer === 3 });
        await txn.put(`k${writer}/${i}`, LONG);
        // The deletion may destroy the lock of a transaction, which then fails.
        await txn.commit().catch(() => {});
      }
    };
    const writers = [0, 1, 2, 3].map(write);
    await db.deleteRange('k', 'l');
    isDeleting = false;
    await Promise.all(writers);
    await flushLog(db);
    const target = await host.open('target');
    await restoreChain(target, { backups: [full], log });
    assert.deepEqual(await pairsAt(target), await pairsAt(db));
  }));
