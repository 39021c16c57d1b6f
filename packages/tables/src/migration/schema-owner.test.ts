/** Steps that find what a definition has added, and definitions that find what a step has removed. */
import assert from 'node:assert/strict';
import { coreOf } from '../../../../tests/support/client/internals.ts';
import type { Client } from '../../../../tests/support/client/test-cluster.ts';
import { DuplicateRowError } from '../definition/table-errors.ts';
import { tableTest } from '../testing/table-test.ts';
import type { Migration, Migrator } from './migration-types.ts';

const BASE = { name: 't', columns: { id: 'int', name: 'text', at: 'datetime?' }, primaryKey: 'id' } as const;
const withColumns = <const C extends object>(columns: C) => ({ ...BASE, columns: { ...BASE.columns, ...columns } });

type Deploy = (up: (m: Migrator) => unknown) => Promise<void>;

/** `deploy` appends a migration to the list, unless it fails. */
function ownerTest(title: string, body: (client: Client, deploy: Deploy, warnings: string[]) => Promise<void>): void {
  tableTest(`owner: ${title}`, (client, _, warnings) => {
    coreOf(client).schemaLeases.isOnlyClient = () => true;
    const list: Migration[] = [];
    const deploy: Deploy = async (up) => {
      const next = { name: `${list.length}`, up };
      await client.migrate([...list, next]);
      list.push(next);
    };
    return body(client, deploy, warnings);
  });
}

const definitionOf = async (client: Client, name = 't') => (await (await client.table(name)).describe()).definition;

ownerTest('createTable completes a compatible table, and names every difference of another', async (client, deploy) => {
  const table = await client.table({ ...BASE, indexes: { kept: ['name'], replaced: ['name'], own: ['at'] } });
  await table.insert({ id: 1, name: 'a' });
  await assert.rejects(
    deploy((m) => m.createTable({ ...withColumns({ n: 'int', at: 'date?' }), primaryKey: 'name' })),
    /column at is datetime\?, not date\?, and it lacks column n, and its primary key is id/,
  );
  const wanted = {
    ...withColumns({ x: 'int?', y: 'text?' }),
    indexes: { kept: ['name'], replaced: ['x'] },
    generated: { id: 'increment' },
    ttl: { column: 'at', seconds: 60 },
  } as const;
  await deploy((m) => m.createTable(wanted));
  assert.deepEqual(await definitionOf(client), {
    ...wanted,
    indexes: { ...wanted.indexes, own: ['at'] },
    uniqueIndexes: {},
  });
  const adopted = await client.table(wanted);
  await adopted.insert({ name: 'b', x: 5, y: 'y' });
  assert.deepEqual(await adopted.select('id', 'x', 'y').all(), [
    { id: 1, x: null, y: null },
    { id: 2, x: 5, y: 'y' },
  ]);
  // Only an index that no step has adopted gives way.
  await assert.rejects(
    deploy((m) => m.addIndex('t', 'kept', ['y'])),
    /a different index has/,
  );
  await deploy((m) => m.addIndex('t', 'own', ['y']));
  assert.deepEqual((await definitionOf(client)).indexes, { ...wanted.indexes, own: ['y'] });
  assert.equal((await adopted.check()).ok, true);
});

ownerTest('createTable neither shortens a TTL nor brings back a dropped one', async (client, deploy) => {
  await client.table({ ...BASE, ttl: { column: 'at', seconds: 60 } });
  await (await client.table({ ...BASE, name: 'u', ttl: { column: 'at' } })).dropTtl();
  await deploy(async (m) => {
    await m.createTable({ ...BASE, ttl: { column: 'at' } });
    await m.createTable({ ...BASE, name: 'u', ttl: { column: 'at' } });
  });
  assert.deepEqual([(await definitionOf(client)).ttl?.seconds, (await definitionOf(client, 'u')).ttl], [60, undefined]);
});

ownerTest('a definition adds what no step has mentioned, with a warning', async (client, deploy, warnings) => {
  await deploy((m) => m.createTable({ ...BASE, indexes: { byAt: ['at'] } }));
  const later = { ...withColumns({ note: 'text?' }), indexes: { byAt: ['at'], byNote: ['note'] } } as const;
  await (await client.table({ ...later, ttl: { column: 'at', seconds: 5 } })).indexBuild?.done;
  assert.partialDeepStrictEqual(await definitionOf(client), { ...later, ttl: { seconds: 5 } });
  assert.match(warnings.join(), /has added a TTL, column note, index byNote\./);
  await deploy((m) => m.setTtl('t', { column: 'at', seconds: 1 }));
  await client.table({ ...later, ttl: { column: 'at', seconds: 5 } });
  assert.equal((await definitionOf(client)).ttl?.seconds, 1);
});

ownerTest('the definition of a dropped table does not change its successor', async (client, deploy) => {
  const first = {
    ...withColumns({ note: 'text?' }),
    uniqueIndexes: { byName: ['name'] },
    generated: { id: 'increment' },
    ttl: { column: 'at' },
  } as const;
  await deploy((m) => m.createTable(first));
  await deploy((m) => m.dropTable('t').then(() => m.createTable(BASE)));
  const before = await definitionOf(client);
  const old = await client.table(first);
  await old.insert([1, 2].map((id) => ({ id, name: 'same', at: new Date(0) })));
  assert.deepEqual([await old.count(), await definitionOf(client)], [2, before]);
  await assert.rejects(client.table(withColumns({ note: 'text' })), /a migration has dropped column note/);
});

ownerTest('a renamed table keeps what its steps have removed', async (client, deploy) => {
  const first = {
    ...withColumns({ note: 'text?' }),
    uniqueIndexes: { byName: ['name'] },
    indexes: { byNote: ['note'] },
  } as const;
  await deploy(async (m) => {
    await m.createTable({ ...BASE, name: 'former', uniqueIndexes: first.uniqueIndexes });
    await m.dropIndex('former', 'byName');
    await m.dropColumn('former', 'note');
    await m.dropTable('missing');
    await m.renameTable('former', 't');
  });
  const before = await definitionOf(client);
  await client.table(first);
  assert.deepEqual(await definitionOf(client), before);
  await assert.rejects(client.table({ ...BASE, name: 'missing' }), /a migration has dropped it/);
});

ownerTest('renameIndex replaces only the index of a definition', async (client, deploy) => {
  await deploy((m) => m.createTable({ ...BASE, uniqueIndexes: { a: ['name'] } }));
  await (await client.table({ ...BASE, indexes: { b: ['at'], c: ['at', 'name'] } })).indexBuild?.done;
  await deploy(async (m) => {
    await m.renameIndex('t', 'c', 'c');
    await m.renameIndex('t', 'a', 'b');
  });
  const { indexes, uniqueIndexes } = await definitionOf(client);
  assert.deepEqual([indexes, uniqueIndexes], [{ c: ['at', 'name'] }, { b: ['name'] }]);
  await assert.rejects(
    deploy((m) => m.renameIndex('t', 'none', 'd')),
    /has no index "none"/,
  );
  await assert.rejects(
    (await client.table(BASE)).insert([1, 2].map((id) => ({ id, name: 'same' }))),
    DuplicateRowError,
  );
});

ownerTest('a backfill keeps the values of a column that a definition has added', async (client, deploy) => {
  const table = await client.table(withColumns({ note: 'text?', n: 'int?', size: 'int' }));
  await table.insert([
    { id: 1, name: 'a', note: 'kept', n: 1, size: 1 },
    { id: 2, name: 'b', size: 2 },
  ]);
  await assert.rejects(
    deploy((m) => m.makeRequired('t', 'n')),
    /column n is null; pass/,
  );
  await assert.rejects(
    deploy((m) => m.makeRequired('t', 'name')),
    /is required already/,
  );
  await deploy(async (m) => {
    await m.addColumn('t', 'note', 'text', { backfill: ({ name }) => name });
    await m.addColumn('t', 'size', 'int?', { default: 9 });
    await m.addColumn('t', 'plain', 'int?');
  });
  const current = await client.table('t');
  await current.insert({ id: 3, name: 'c', note: '', plain: 3 } as never);
  assert.deepEqual(await current.select('note', 'n', 'size', 'plain').all(), [
    { note: 'kept', n: 1, size: 1, plain: null },
    { note: 'b', n: null, size: 2, plain: null },
    { note: '', n: null, size: 9, plain: 3 },
  ]);
  assert.deepEqual((await current.describe()).defaults, { size: 9 });
  await client.table(withColumns({ note: 'text?', size: 'int' }));
});

ownerTest(
  'the name of a dropped column is free, although an earlier definition still uses it',
  async (client, deploy) => {
    const first = withColumns({ a: 'text?', b: 'text?' });
    await deploy(async (m) => {
      await m.createTable(first);
      await m.dropColumn('t', 'a');
      await m.dropColumn('t', 'b');
    });
    await (await client.table(first)).insert({ id: 1, name: 'name', a: 'retired', b: 'retired' });
    await deploy((m) => m.renameColumn('t', 'name', 'a').then(() => m.addColumn('t', 'b', 'int?')));
    assert.deepEqual(await (await client.table('t')).all(), [{ id: 1, a: 'name', at: null, b: null }]);
  },
);

ownerTest(
  "changeColumn keeps former names, and drops a definition's index that cannot hold json",
  async (client, deploy) => {
    await deploy((m) => m.createTable(BASE));
    const table = await client.table({ ...BASE, indexes: { byName: ['name'], byAt: ['at'] } });
    await table.indexBuild?.done;
    await table.insert({ id: 1, name: '[1]' });
    await deploy((m) => m.renameColumn('t', 'name', 'tags').then(() => m.changeColumn('t', 'tags', 'json')));
    assert.deepEqual((await definitionOf(client)).indexes, { byAt: ['at'] });
    const former = await client.table({ ...BASE, columns: { id: 'int', name: 'json' } });
    assert.deepEqual(await former.all(), [{ id: 1, name: [1] }]);
  },
);
