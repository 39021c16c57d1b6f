/** Tokens and cursors belong to one database, and tables can belong to one application. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backup, restoreChain, startLog, stopLog } from '@tessera/backup';
import { portsOf } from '@tessera/client/extension';

import { createMemoryEnv } from '@tessera/env/memory';
import { open as openKv } from '@tessera/kv';
import { simulate } from '../backup/backup-model-cluster.ts';
import { nextChanges } from '../support/virtual-database.ts';

const USERS = { name: 'users', columns: { id: 'int' }, primaryKey: 'id' } as const;

test('watch: a token of another database is rejected, and one from before a restore gives a gap', () =>
  simulate(async (simulation, open) => {
    const [source, target] = [(await open('V2')).client(), await open('V2')];
    const [log, full] = [simulation.newLocation('log'), simulation.newLocation('full')];
    await startLog(source, { ...log, name: 'log' });
    await backup(source, full);
    await source.transaction((txn) => txn.put('restored', '1'));
    await stopLog(source);
    const before = target.client().watch();
    await before.startTs;
    const from = before.token as string;
    await before.close();
    for (const other of [source, target.client(1)]) assert.throws(() => other.watch({ from }), /another database/);

    await restoreChain(target.client(), { backups: [full], log });
    await target.crash();
    await target.client().transaction((txn) => txn.put('later', '1'));
    // A token of release 0.3.0 has no stamp.
    for (const token of [from, from.replace(/_db.*/, '')]) {
      await using watch = target.client().watch({ from: token });
      assert.deepEqual(await nextChanges(watch, 2), ['gap ..', 'later=1']);
    }
  }));

test('tables are separated by app, and cursors of another database are rejected', () =>
  simulate(async ({ clock }, open) => {
    const connect = async (cluster: Awaited<ReturnType<typeof open>>, app?: string) =>
      await openKv('tessera://127.0.0.1:2379', {
        env: { ...createMemoryEnv({ clock }), ...portsOf(cluster.client()) },
        ...(app && { app }),
      });
    const cluster = await open('V1', {}, 1);
    await using shared = await connect(cluster);
    await using shop = await connect(cluster, 'shop');
    await using other = await connect(await open('V1', {}, 1));
    await (await shared.table(USERS)).insert([{ id: 1 }, { id: 2 }]);
    await (await shop.table(USERS)).insert({ id: 3 });
    assert.deepEqual(await (await shop.table('users')).all(), [{ id: 3 }]);
    assert.deepEqual(
      (await shop.tables()).map(({ definition }) => definition.name),
      ['users'],
    );
    assert.deepEqual(
      (await shared.tables()).map(({ name }) => name),
      ['shop/users', 'users'],
    );

    const { cursor } = await (await shared.table(USERS)).page({ limit: 1 });
    await assert.rejects((await other.table(USERS)).page({ cursor }), /another database/);
    for (const key of ['a', 'b']) await shared.set(key, 1);
    const page = await shared.list({ limit: 1 }).page();
    assert.throws(() => other.list({ cursor: page.cursor }), /another database/);
  }));

test('cursors from before a restore into the same database are rejected, and later ones work', () =>
  simulate(async (simulation, open) => {
    const cluster = await open('V1', {}, 1);
    const env = { ...createMemoryEnv({ clock: simulation.clock }), ...portsOf(cluster.client()) };
    await using db = await openKv('tessera://127.0.0.1:2379', { env });
    const [users, queue] = [await db.table(USERS), db.queue('q')];
    for (const id of [1, 2, 3]) await Promise.all([users.insert({ id }), db.set(['n', id], id), queue.enqueue(id)]);
    const full = simulation.newLocation('full');
    await backup(cluster.client(), full);
    const pagers = [
      (cursor?: string) => users.page({ limit: 1, cursor }),
      (cursor?: string) => db.list({ limit: 1, cursor }).page(),
      (cursor?: string) => queue.list({ limit: 1, cursor }),
    ];
    const before = await Promise.all(pagers.map(async (page) => (await page()).cursor));
    await restoreChain(cluster.client(), { backups: [full], allowNonEmpty: true });
    for (const [i, page] of pagers.entries()) {
      await assert.rejects(page(before[i]), { name: 'InvalidArgumentError', message: /a backup was restored/ });
      const second = await page((await page()).cursor);
      assert.equal((await page(second.cursor)).cursor, undefined);
    }
  }));
