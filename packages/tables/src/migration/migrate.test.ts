/** Named migrations, and the protection of data from repeated calls and older definitions. */

import assert from 'node:assert/strict';
import { Prng } from '@tessera/base';
import type { Transaction } from '@tessera/client-core';
import { tablePrefix } from '@tessera/codec';
import { sleep } from '@tessera/env';
import { coreOf } from '../../../../tests/support/client/internals.ts';
import type { Client } from '../../../../tests/support/client/test-cluster.ts';
import { changeTable } from '../catalog/catalog.ts';
import { op } from '../definition/filter.ts';
import { DuplicateRowError, MigrationError, TableChangedError } from '../definition/table-errors.ts';
import { NO_WRITER, writerKey } from '../definition/table-keys.ts';
import { advanceInSmallSteps, tableTest } from '../testing/table-test.ts';
import type { Migration, Migrator } from './migration-types.ts';

const V1 = { name: 'products', columns: { id: 'int', name: 'text', price: 'int?' }, primaryKey: 'id' } as const;
const withColumns = <const C extends object>(columns: C) => ({
  ...V1,
  columns: { ...V1.columns, ...columns } as Omit<typeof V1.columns, keyof C> & C,
});
const one = (up: (m: Migrator) => unknown, name = '001'): Migration[] => [{ name, up }];
const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i);
const products = (count: number) => range(count).map((id) => ({ id, name: `p${id}`, price: id }));

async function keyCount(client: Client, name: string): Promise<number> {
  const { id } = await (await client.table(name)).describe();
  let count = 0;
  for await (const _ of (await client.snapshot()).scan({ prefix: tablePrefix(id) })) count++;
  return count;
}

tableTest('migrate: migrations run once and in order, and an earlier release has nothing to run', async (client) => {
  assert.deepEqual(await client.migrations(), []);
  const list: Migration[] = [
    { name: '001', up: (m) => m.createTable(V1) },
    {
      name: '002',
      async up(m) {
        const table = await client.table(V1);
        await m.transaction((txn) => table.within(txn).insert(products(300)), { id: 'step1' });
        void m.updateRows('products', ({ price }) => ({ price: price * 100 }), { id: 'step2' });
        void m.renameColumn('products', 'price', 'cents');
      },
    },
  ];
  const results = await Promise.all([client.migrate(list), client.migrate(list)]);
  assert.deepEqual(results.flat(), ['001', '002']);
  assert.deepEqual([await client.migrate(list), await client.migrate(list.slice(0, 1))], [[], []]);
  assert.equal(await (await client.table(V1)).sum('price'), 100 * 150 * 299);
  assert.deepEqual(
    (await client.migrations()).map(({ name, state, steps }) => [name, state, ...steps]),
    [
      ['001', 'applied', 'createTable(products)'],
      ['002', 'applied', 'transaction()', 'updateRows(products)', 'renameColumn(products, price, cents)'],
    ],
  );
  const renamed = [list[0], { ...list[1], name: '002-cents' }] as Migration[];
  await assert.rejects(client.migrate(renamed), /has run migration "002", which is not in the list/);
});

tableTest('migrate: invalid lists and steps are rejected with their cause', async (client, cluster) => {
  await (await client.table({ ...V1, indexes: { byName: ['name'] } })).insert(products(1));
  const up = (): void => {};
  await assert.rejects(client.migrate({ name: 'a', up } as never), /must be an array/);
  await assert.rejects(client.migrate([{ up }] as never), /the name of migration 1/);
  await assert.rejects(client.migrate([...one(up), ...one(up)]), /two migrations have the name "001"/);
  await assert.rejects(client.migrate([{ name: 'a', up, down: up }] as never), /would never run/);
  const steps: [RegExp, (m: Migrator) => Promise<void>][] = [
    [/"prodcts" does not exist.*did you mean "products"/, (m) => m.dropColumn('prodcts', 'price')],
    [/existing rows need a value/, (m) => m.addColumn('products', 'stock', 'int')],
    [/is not a valid int/, (m) => m.addColumn('products', 'stock', 'int', { default: 'x' as never })],
    [/did you mean "backfill"/, (m) => m.addColumn('products', 'stock', 'int', { backfil: up } as never)],
    [/because it exists as int\?/, (m) => m.addColumn('products', 'price', 'text?')],
    [/unknown type "money"/, (m) => m.changeColumn('products', 'price', 'money' as never)],
    [/it is int\? already/, (m) => m.changeColumn('products', 'price', 'int')],
    [/in the primary key/, (m) => m.changeColumn('products', 'id', 'text')],
    [/cannot contain json/, (m) => m.changeColumn('products', 'name', 'json')],
    [/during its transaction/, (m) => m.transaction(() => m.dropTtl('products'), { id: 'step3' })],
    [/another step's callback/, (m) => m.updateRows('products', () => m.dropTtl('products') as never, { id: 'step4' })],
    [
      /migrate was called during/,
      (m) => m.transaction((txn) => txn.outside(() => client.migrate(one(up, 'inner'))), { id: 'step5' }),
    ],
    [
      /migrate was called during/,
      (m) => m.transaction(async () => (await cluster.client()).migrate(one(up, 'inner')), { id: 'step6' }),
    ],
    [/has no column "nam"/, (m) => m.addIndex('products', 'byNam', ['nam'])],
    [/an array of column names/, (m) => m.addIndex('products', 'byName', 'name' as never)],
    [/a different index has/, (m) => m.addIndex('products', 'byName', ['price'])],
    [/'uuid' requires a text column/, (m) => m.setGenerated('products', 'id', 'uuid')],
    [/exists, but column price is int\?, not text/, (m) => m.createTable(withColumns({ price: 'text' }))],
    [/must be a datetime/, (m) => m.setTtl('products', { column: 'name' })],
  ];
  for (const [message, step] of steps) {
    // A migration cannot hide the failure of a step.
    await assert.rejects(client.migrate(one((m) => step(m).catch(up))), { name: 'MigrationError', message });
    assert.match((await client.migrations())[0]?.error ?? '', message);
  }
  await assert.rejects(
    client.migrate(one((m) => m.makeNullable('products', 'name').then(() => assert.fail('stop')))),
    /stop/,
  );
  await assert.rejects(client.migrate(one((m) => m.dropTtl('products'))), /step 1 was recorded as makeNullable/);
  await assert.rejects(client.migrate(one(up)), /but is now missing/);
});

tableTest('addColumn: the earlier release keeps working, and its inserts get the default', async (client) => {
  const old = await client.table(V1);
  await old.insert(products(3));
  await client.migrate(
    one(async (m) => {
      await m.addColumn('products', 'stock', 'int', { default: 7, backfill: async ({ id }) => id + 100 });
      await m.addColumn('products', 'note', 'text?', { default: 'none' });
      await m.makeRequired('products', 'price', { default: 0 });
    }),
  );
  const current = await client.table(withColumns({ stock: 'int', note: 'text?', price: 'int' }));
  await old.insert({ id: 3, name: 'running' });
  const rolledBack = await client.table(V1);
  await rolledBack.upsert([0, 4].map((id) => ({ id, name: 'rolled back', price: 1 })));
  await current.insert({ id: 5, name: 'new', price: 2, stock: 1, note: null });
  assert.deepEqual(
    (await current.all()).map(({ stock, note, price }) => [stock, note, price]),
    [
      [100, 'none', 1],
      [101, 'none', 1],
      [102, 'none', 2],
      [7, 'none', 0],
      [7, 'none', 1],
      [1, null, 2],
    ],
  );
  await assert.rejects(rolledBack.patch(1, { price: null }), /not a valid int/);
});

tableTest('addColumn: without a default, the earlier release can do everything but insert', async (client) => {
  const old = await client.table(V1);
  await old.insert(products(1));
  await client.migrate(one((m) => m.addColumn('products', 'slug', 'text', { backfill: ({ name }) => `/${name}` })));
  await old.upsert({ id: 0, name: 'renamed' });
  await assert.rejects(old.insert({ id: 1, name: 'x' }), /has made column slug required/);
  assert.deepEqual(await (await client.table('products')).all(), [
    { id: 0, name: 'renamed', price: null, slug: '/p0' },
  ]);
});

tableTest('changeColumn: values and indexes are converted, and the former type is rejected', async (client) => {
  const indexes = { indexes: { byName: ['name', 'price'] }, uniqueIndexes: { byPrice: ['price'] } } as const;
  const old = await client.table({ ...V1, ...indexes });
  await old.insert([...products(200), { id: 200, name: 'free' }]);
  await client.migrate(
    one((m) => m.changeColumn('products', 'price', 'decimal(8,2)?', (cents) => (cents / 100).toFixed(2))),
  );
  const current = await client.table({ ...withColumns({ price: 'decimal(8,2)?' }), ...indexes });
  assert.equal(current.indexBuild, undefined);
  assert.equal((await current.filter({ price: '1.50' }).explain()).index, 'byPrice');
  assert.deepEqual(await current.filter({ price: '1.50' }).all(), [{ id: 150, name: 'p150', price: '1.50' }]);
  assert.equal((await current.get(200))?.price, null);
  await assert.rejects(current.insert({ id: 300, name: 'x', price: '1.5' }), DuplicateRowError);
  assert.equal((await current.check()).ok, true);
  assert.equal(await keyCount(client, 'products'), 3 * 201);
  await assert.rejects(old.get(1), /column price is decimal\(8,2\)\?, not int\?/);
  await assert.rejects(client.table(V1), TableChangedError);
});

tableTest('changeColumn: a function that returns nothing erases no value', async (client) => {
  const table = await client.table(V1);
  await table.insert(products(2));
  const migration = one((m) => m.changeColumn('products', 'price', 'text?', (() => {}) as never));
  await assert.rejects(client.migrate(migration), /the row with id 0: .*convert returned undefined/);
  assert.equal((await table.get(1))?.price, 1);
});

tableTest('changeColumn: without a function, only exact conversions succeed', async (client) => {
  coreOf(client).schemaLeases.isOnlyClient = () => true;
  const cases = [
    ['int', 5, 'bigint', 5n],
    ['int', 5, 'decimal(4,2)', '5.00'],
    ['decimal(4,2)', '10.00', 'int', 10],
    ['decimal(4,2)', '10.50', 'real', 10.5],
    ['decimal(4,2)', '10.50', 'decimal(4,1)', '10.5'],
    ['boolean', true, 'text', 'true'],
    ['text', '100', 'int', 100],
    ['text', '0100', 'int', undefined],
    ['text', '0100', 'decimal(6,0)', undefined],
    ['decimal(4,2)', '10.50', 'int', undefined],
    ['bigint', 2n ** 60n + 1n, 'real', undefined],
    ['int?', null, 'text', undefined],
    ['text', '{"a":[1.50,"12345678901234567890\\""]}', 'json', { a: [1.5, '12345678901234567890"'] }],
    ['text', '0.10000000000000001', 'json', 0.1],
    ['text', '{"id":9007199254740993}', 'json', undefined],
    ['text', '1e999', 'json', undefined],
    ['text', 'plain', 'json', undefined],
    ['date', '2020-01-02', 'json', '2020-01-02'],
  ] as const;
  const list: Migration[] = [];
  for (const [i, [from, value, to, expected]] of cases.entries()) {
    const name = `t${i}`;
    await (await client.table({ name, columns: { id: 'int', v: from }, primaryKey: 'id' })).insert({
      id: 1,
      v: value,
    } as never);
    const migration = one((m) => m.changeColumn(name, 'v', to), name);
    if (expected === undefined) await assert.rejects(client.migrate([...list, ...migration]), /the row with id 1: /);
    else await client.migrate(list.concat(migration)).then(() => list.push(...migration));
    assert.deepEqual(await (await client.table(name)).get(1), { id: 1, v: expected ?? value });
  }
});

for (const isLate of [false, true]) {
  tableTest(
    `changeColumn: a failure leaves the table as it was (after the seal: ${isLate})`,
    async (client, cluster) => {
      const definition = { ...V1, uniqueIndexes: { byPrice: ['price'] } } as const;
      const old = await (await cluster.client()).table(definition);
      await old.insert(products(150));
      const before = await old.describe();
      const collide = (): Promise<void> => old.insert({ id: -1, name: 'collides', price: 1005 });
      if (!isLate) await collide();
      const failing = client.migrate(
        one((m) => m.changeColumn('products', 'price', 'text?', (price) => `${price % 1000}`)),
      );
      if (isLate) {
        // The handle's lease is still valid when the table is sealed.
        const phase = async (): Promise<unknown> =>
          (
            await client.table('tessera_migrations').then(
              (log) => log.get('001'),
              () => {},
            )
          )?.['progress'];
        while (!JSON.stringify((await phase()) ?? '').includes('sealed')) {
          await old.describe().catch(() => {});
          await sleep(cluster.env.clock, 1900);
        }
      }
      if (isLate) await collide();
      await assert.rejects(failing, { name: 'MigrationError', message: /already has a row with price 5$/ });
      assert.deepEqual(await old.describe(), before);
      assert.equal((await old.filter({ price: 5 }).explain()).index, 'byPrice');
      assert.equal(await keyCount(client, 'products'), 2 * 151);
      await client.migrate(one((m) => m.changeColumn('products', 'price', 'bigint?')));
      assert.equal((await (await client.table('products')).get(-1))?.['price'], 1005n);
    },
  );
}

tableTest(
  'updateRows: after a failure it resumes at its batch, and the table cannot be altered',
  async (client, cluster) => {
    advanceInSmallSteps(cluster);
    const table = await client.table(V1);
    await table.insert(products(300));
    const cause = new Error('no price');
    const failing = one((m) =>
      m.updateRows('products', ({ id }) => (id === 200 ? Promise.reject(cause) : { price: op.increment(1) }), {
        id: 'add',
      }),
    );
    await assert.rejects(client.migrate(failing), (error) => error instanceof MigrationError && error.cause === cause);
    const [{ state, current } = assert.fail()] = await client.migrations();
    assert.deepEqual([state, current], ['failed', { step: 'updateRows(products)', rows: 128 }]);
    await assert.rejects(table.dropColumn('price'), /until migration "001" has finished/);
    await table.insert({ id: -1, name: 'before the cursor', price: -1 });
    // Starting over after another step would change the first rows twice.
    await assert.rejects(client.migrate(one((m) => m.dropTtl('products'))), /was recorded as updateRows/);
    const corrected = (): object => ({ price: op.increment(1) });
    await assert.rejects(client.migrate(one((m) => m.updateRows('products', corrected, { id: 'other' }))), /id: 'add'/);
    await client.migrate(one((m) => m.updateRows('products', corrected, { id: 'add' })));
    assert.deepEqual(
      (await table.all()).filter(({ id, price }) => price !== id + 1),
      [],
    );
    assert.equal(await keyCount(client, 'products'), 301);
  },
);

tableTest('dropColumn: repeating the calls that replaced a column destroys nothing', async (client, _, warnings) => {
  const both = await client.table(withColumns({ exact: 'decimal(8,2)?' }));
  await both.insert({ id: 1, name: 'a', price: 5, exact: '5.00' });
  const start = async (): Promise<boolean[]> => {
    const table = await client.table('products');
    return [await table.dropColumn('price'), await table.renameColumn('exact', 'price')];
  };
  assert.deepEqual(
    [await start(), await start()],
    [
      [true, true],
      [false, false],
    ],
  );
  assert.match(warnings.join(), /column price was not dropped/);
  // Version 0.4.0 did not record the names of dropped columns.
  await changeTable(
    client,
    await both.describe().catch(async () => (await client.tables())[0] as never),
    ({ droppedColumns: __, ...rest }) => rest,
  );
  assert.deepEqual(await start(), [false, false]);
  assert.deepEqual(await (await client.table('products')).get(1), { id: 1, name: 'a', price: '5.00' });
  await client.migrate(one((m) => m.dropColumn('products', 'price')));
  assert.deepEqual(await (await client.table('products')).get(1), { id: 1, name: 'a' });
});

tableTest('ttl: a definition never makes rows expire earlier than another did', async (client, cluster, warnings) => {
  const base = { name: 'logs', columns: { id: 'int', at: 'datetime', seen: 'datetime' }, primaryKey: 'id' } as const;
  const open = (seconds: number, column: 'at' | 'seen' = 'at') => client.table({ ...base, ttl: { column, seconds } });
  await client.table(base);
  await open(10);
  const table = await open(1000);
  await table.insert({ id: 1, at: new Date(cluster.env.clock.wallMs() - 60_000), seen: new Date(0) });
  for (const older of [await open(10), await open(2000, 'seen')]) {
    assert.deepEqual([await older.deleteExpired(), await older.count()], [0, 1]);
  }
  assert.match(warnings.join(), /\(10 s after at\) is not applied.*keeps its TTL of 1000 s after at/);
  await table.dropTtl();
  assert.equal(await (await open(10)).deleteExpired(), 0);
  await client.migrate(one((m) => m.setTtl('logs', { column: 'at', seconds: 10 })));
  assert.equal(await table.deleteExpired(), 1);
});

tableTest(
  'constraints: a handle enforces its unique index during the build, and after it fails',
  async (client, cluster) => {
    const old = await client.table(V1);
    await old.insert(products(3));
    const definition = { ...V1, uniqueIndexes: { byName: ['name'] } } as const;
    const [table, other] = [await client.table(definition), await (await cluster.client()).table(definition)];
    const exercise = async (id: number): Promise<void> => {
      await assert.rejects(table.insert({ id, name: 'p1' }), DuplicateRowError);
      await assert.rejects(table.patch(2, { name: 'p1' }), DuplicateRowError);
      await assert.rejects(table.insert([id, id + 1].map((key) => ({ id: key, name: 'twice' }))), DuplicateRowError);
      for (const pessimistic of [false, true]) {
        const name = `race ${id} ${pessimistic}`;
        const race = [table, other].map((handle, i) =>
          client.transaction((txn) => handle.within(txn).insert({ id: id + 2 * +pessimistic + i, name }), {
            pessimistic,
          }),
        );
        assert.deepEqual((await Promise.allSettled(race)).map(({ status }) => status).sort(), [
          'fulfilled',
          'rejected',
        ]);
      }
      await client.transaction(async (txn) => {
        await table.within(txn).insert({ id: id + 5, name: `own ${id}` });
        await assert.rejects(table.within(txn).insert({ id: id + 6, name: `own ${id}` }), DuplicateRowError);
      });
      assert.equal((await table.upsert({ id: id + 7, name: 'p1' }, { onConflict: 'byName', returning: true })).id, 1);
    };
    await exercise(10);
    await old.insert({ id: 9, name: 'p0' });
    await Promise.all(
      [table, other].map(({ indexBuild }) => assert.rejects(indexBuild?.done as Promise<void>, DuplicateRowError)),
    );
    await exercise(20);
    await table.patch(9, { price: 1 });
    await table.patch(9, { name: 'p9' });
    await (await client.table(definition)).indexBuild?.done;
    await exercise(30);
    assert.equal((await table.check()).ok, true);
  },
);

tableTest('constraints: a handle rejects null in a column that only its definition requires', async (client) => {
  const table = await client.table(V1);
  await table.insert(products(1));
  await table.makeNullable('name');
  await assert.rejects(table.insert({ id: 1 } as never), /requires a value/);
  await assert.rejects(table.patch(0, { name: null as never }), /requires a value/);
  await (await client.table('products')).insert({ id: 1 });
});

tableTest(
  'upsert: a unique index identifies the row, which keeps its key and generated values',
  async (client, cluster) => {
    const definition = {
      name: 'users',
      columns: {
        id: 'int',
        mail: 'text collate utf8mb4_general_ci?',
        token: 'text',
        visits: 'int',
        until: 'datetime?',
      },
      primaryKey: 'id',
      generated: { id: 'increment', token: 'uuid' },
      uniqueIndexes: { byMail: ['mail'] },
      indexes: { byVisits: ['visits'] },
      ttl: { column: 'until' },
    } as const;
    const [users, other] = [await client.table(definition), await (await cluster.client()).table(definition)];
    const options = { onConflict: 'byMail', returning: true } as const;
    const ada = await users.upsert({ mail: 'ada', visits: 1 }, options);
    const again = await users.upsert({ id: 77, mail: 'ADA', visits: 2 }, { ...options, onConflict: ['mail'] });
    assert.deepEqual(again, { ...ada, mail: 'ADA', visits: 2 });
    const rows = await users.upsert(
      [{ mail: 'bo', visits: 1 }, { mail: 'bo', visits: 2 }, { visits: 3 }, { visits: 4 }],
      options,
    );
    assert.deepEqual([rows[0]?.id === rows[1]?.id, await users.count()], [true, 4]);
    await Promise.all(range(6).map((visits) => (visits % 2 ? users : other).upsert({ mail: 'cy', visits }, options)));
    assert.equal(await users.count(), 5);
    const expired = await users.insert({ mail: 'di', visits: 1, until: new Date(0) }, { returning: true });
    assert.notEqual((await users.upsert({ mail: 'di', visits: 2 }, options)).id, expired.id);
    await assert.rejects(users.upsert({ id: ada.id, mail: 'ed', visits: 1 }, options), DuplicateRowError);
    await assert.rejects(users.upsert({ visits: 1 }, { onConflict: 'byVisits' }), /has byMail \(mail\)/);
    assert.equal((await users.check()).ok, true);
  },
);

tableTest('migrate: the locks of a killed runner expire long before other calls time out', async (client, cluster) => {
  const { clock } = cluster.env;
  const killed = await cluster.client();
  await assert.rejects(killed.migrate(one((m) => killed.close().then(() => m.createTable(V1)))), {
    name: 'ClosedError',
  });
  const startMs = clock.monotonicMs();
  assert.deepEqual(await client.migrate(one((m) => m.createTable(V1))), ['001']);
  assert.ok(clock.monotonicMs() - startMs < 8000);
});

tableTest(
  'migrate: it resumes after an outage that is longer than the timeout of a request',
  async (client, cluster) => {
    await (await client.table(V1)).insert(products(200));
    let hasFailed = false;
    const change = ({ id }: { id: number }): object => {
      if (id === 150 && !hasFailed) {
        hasFailed = true;
        const endMs = cluster.env.clock.monotonicMs() + 25_000;
        cluster.inject = () => (cluster.env.clock.monotonicMs() < endMs ? 'silent' : undefined);
      }
      return { price: op.increment(1) };
    };
    assert.deepEqual(await client.migrate(one((m) => m.updateRows('products', change, { id: 'step7' }))), ['001']);
    assert.equal(await (await client.table(V1)).sum('price'), 100 * 201);
  },
);

/** The id that the error of a migration advises. */
async function advisedId(migration: Promise<unknown>): Promise<string> {
  const message = await migration.then(() => 'it was applied', String);
  return /abandon\('([\w-]+)'\)/.exec(message)?.[1] ?? assert.fail(message);
}

tableTest('identity: a step from the same helper does not inherit the progress of another', async (client, cluster) => {
  advanceInSmallSteps(cluster);
  const table = await client.table(V1);
  await table.insert(products(300));
  const scale = (m: Migrator, factor: number, failsAt = -1): Promise<void> =>
    m.updateRows('products', ({ id, price }) => (id === failsAt ? assert.fail() : { price: price * factor }), {
      id: `times-${factor}`,
    });
  const id = await advisedId(client.migrate(one((m) => scale(m, 100, 200))));
  const before = [await table.all(), await client.migrations()];
  await assert.rejects(client.migrate(one((m) => scale(m, 1).then(() => scale(m, 100)))), /stopped after 128 rows/);
  assert.deepEqual([await table.all(), await client.migrations()], before);
  // The former code must not start again after the step was abandoned, whether or not that migration has finished.
  await assert.rejects(client.migrate(one((m) => m.abandon(id).then(() => scale(m, 100)))), /has the abandoned id/);
  await assert.rejects(client.migrate(one((m) => m.abandon(id).then(() => m.dropTtl('none')))), /does not exist/);
  await assert.rejects(client.migrate(one((m) => scale(m, 100, 200))), /recorded as abandoned updateRows/);
  await client.migrate(one((m) => m.abandon(id).then(() => m.dropColumn('products', 'name'))));
  assert.equal(await (await client.table('products')).sum('price' as never), 150 * 299 + 99 * 64 * 127);
});

tableTest('identity: a data step without an id of its own is refused before it writes', async (client) => {
  const table = await client.table(V1);
  await table.insert(products(2));
  for (const options of [undefined, {}, { id: undefined }] as never[]) {
    const steps: Migration['up'][] = [
      (m) => m.transaction((txn) => table.within(txn).delete(0), options),
      (m) => m.updateRows('products', () => ({ price: -1 }), options),
    ];
    for (const up of steps) await assert.rejects(client.migrate(one(up)), /needs an id that is unique/);
  }
  assert.deepEqual(await table.all(), products(2));
  const twice = one((m) => Promise.all([0, 1].map(() => m.transaction(() => {}, { id: 'same' }))));
  await assert.rejects(client.migrate(twice), /two steps have the id 'same'/);
});

tableTest('migrate: a callback that reads a misspelled column fails its step, and changes no row', async (client) => {
  await (await client.table(V1)).insert(products(3));
  const reads: ((row: Record<string, number>) => unknown)[] = [
    (row) => row['prize'] ?? null,
    ({ prize = 0 }) => prize,
    (row) => (row['prize'] as number).toFixed(),
    (row) => Promise.try(() => (row['prize'] as number).toFixed()).catch(() => null),
  ];
  for (const read of reads as ((row: object) => never)[]) {
    const steps: Migration['up'][] = [
      (m) => m.addColumn('products', 'cost', 'int?', { backfill: read }),
      (m) => m.changeColumn('products', 'price', 'real?', (_, row) => read(row)),
      (m) => m.updateRows('products', async (row) => ({ price: await read(row) }), { id: 'copy' }),
    ];
    for (const step of steps) {
      const migration = one((m) => Promise.all([step(m), m.dropColumn('products', 'price')]));
      await assert.rejects(client.migrate(migration), /has no column "prize".*did you mean "price"/);
      assert.deepEqual(await (await client.table('products')).all(), products(3));
    }
  }
  await client.migrate(one((m) => m.updateRows('products', (row) => ('prize' in row ? {} : row), { id: 'all' })));
});

tableTest('owner: an earlier definition brings back nothing that a migration has removed', async (client) => {
  const first = {
    ...withColumns({ at: 'datetime?', note: 'text?' }),
    uniqueIndexes: { byName: ['name'] },
    ttl: { column: 'at' },
  } as const;
  const list = one(async (m) => {
    await m.createTable({ ...withColumns({ at: 'datetime?' }), uniqueIndexes: first.uniqueIndexes });
    await m.createTable({ ...V1, name: 'gone' });
    await Promise.all([m.dropColumn('products', 'note'), m.dropIndex('products', 'byName'), m.dropTtl('products')]);
    await m.dropTable('gone');
  });
  await client.migrate(list);
  const before = await client.tables();
  const old = await client.table(first);
  await old.insert([0, 1].map((id) => ({ id, name: 'same', at: new Date(0), note: 'kept' })));
  assert.deepEqual([(await old.get(1))?.note, await client.tables()], ['kept', before]);
  await assert.rejects(client.table({ ...V1, name: 'gone' }), /a migration has dropped it/);
  // An index that the table has never had is an addition, even under a name that it has had.
  await (await client.table({ ...V1, indexes: { byName: ['price'] } })).indexBuild?.done;
  assert.deepEqual((await old.describe()).definition.indexes, { byName: ['price'] });
  const again = one(async (m) => {
    await m.addColumn('products', 'note', 'text?');
    await m.addIndex('products', 'byName', ['note']);
    await m.setGenerated('products', 'id', 'increment');
  }, '002');
  await client.migrate([...list, ...again]);
  const current = await client.table('products');
  assert.equal(await current.filter({ note: 'kept' }).count(), 2);
  assert.deepEqual((await current.describe()).definition.indexes, { byName: ['note'] });
  await current.insert({ name: 'generated' } as never);
  assert.equal((await current.get(2))?.['name'], 'generated');
});

tableTest('addIndex: duplicates fail the step, which leaves no index behind', async (client) => {
  const table = await client.table(V1);
  await table.insert([...products(3), { id: 3, name: 'p0' }]);
  const list = one((m) => m.addIndex('products', 'byName', ['name'], { unique: true }));
  await assert.rejects(client.migrate(list), /addIndex\(products, byName\): .* a row with name p0/);
  assert.deepEqual([(await table.describe()).indexes, await keyCount(client, 'products')], [[], 4]);
  await table.delete(3);
  await client.migrate(list);
  await assert.rejects(table.insert({ id: 3, name: 'p0' }), DuplicateRowError);
  await client.migrate([...list, ...one((m) => m.dropTable('products'), '002')]);
  await assert.rejects(table.get(1), /it was dropped/);
});

tableTest('changeColumn: a default that depends on the row must be given', async (client) => {
  const old = await client.table(V1);
  const add = one((m) => m.addColumn('products', 'weight', 'int', { default: 1 }));
  const convert = (weight: number, { name }: { name: string }): string => `${name}: ${weight}`;
  const change = (options: object): Migration[] => [
    ...add,
    ...one((m) => m.changeColumn('products', 'weight', 'text', convert, options), '002'),
  ];
  await assert.rejects(client.migrate(change({})), /the default 1 of column weight .* reads column name/);
  await client.migrate(change({ default: 'none' }));
  await old.insert({ id: 1, name: 'a' });
  assert.equal((await (await client.table('products')).get(1))?.['weight'], 'none');
});

for (const isDependent of [false, true]) {
  tableTest(
    `migrate: a slow callback fails no writer (it reads the busy column: ${isDependent})`,
    async (client, cluster) => {
      const { clock } = cluster.env;
      const table = await (await cluster.client()).table(V1);
      await table.insert(products(3));
      const backfill = async (row: { name: string; price: number }): Promise<string> => {
        await sleep(clock, 30_000);
        return isDependent ? `${row.price}` : row.name;
      };
      let isOver = false;
      const migration = client.migrate(one((m) => m.addColumn('products', 'hash', 'text?', { backfill })));
      void migration.finally(() => (isOver = true));
      // A result that depends on the busy column can be stored only after the writer has stopped.
      for (let i = 0; !isOver && !(isDependent && i === 50); i++) {
        await table.patch(1, { price: op.increment(1) }, { timeoutMs: 5000 });
        await sleep(clock, 3000);
      }
      await migration;
      assert.equal((await (await client.table('products')).get(1))?.['hash'], isDependent ? '51' : 'p1');
    },
  );
}

tableTest(
  'migrate: a new table needs no wait, and a writer that has it open is not missed',
  async (client, cluster) => {
    const { clock } = cluster.env;
    const other = await cluster.client();
    const old = await other.table(V1);
    const early = await other.begin();
    await old.within(early).insert({ id: 9, name: 'early' });
    const startMs = clock.monotonicMs();
    await client.migrate(
      one(async (m) => {
        const table = await client.table(V1);
        await m.transaction((txn) => table.within(txn).insert(products(2)), { id: 'step8' });
        await m.addColumn('products', 'stock', 'int', { default: 7 });
        await m.addIndex('products', 'byName', ['name']);
      }),
    );
    assert.ok(clock.monotonicMs() - startMs < 4000, `${clock.monotonicMs() - startMs} ms`);
    await assert.rejects(early.commit(), { retryable: true });
    await old.insert({ id: 2, name: 'late' });
    const table = await client.table('products');
    assert.deepEqual([await table.sum('stock' as never), (await table.check()).ok], [21, true]);
    assert.equal(await keyCount(client, 'products'), 6);
  },
);

tableTest('migrate: a step that is inserted before a completed one with an id is refused', async (client) => {
  const failing = one(async (m) => {
    await m.transaction((txn) => txn.put('k', 'second'), { id: 'seed' });
    throw new Error('a bug');
  });
  const edited = one(async (m) => {
    await m.transaction((txn) => txn.put('k', 'first'), { id: 'step9' });
    await m.transaction((txn) => txn.put('k', 'second'), { id: 'seed' });
  });
  await assert.rejects(client.migrate(failing), /a bug/);
  await assert.rejects(client.migrate(edited), /step 1 was recorded as transaction\(\) and has completed/);
});

tableTest('migrate: a primary key changes through a new table that takes the name of the old one', async (client) => {
  await (await client.table({ ...V1, indexes: { byPrice: ['price'] } })).insert(products(25));
  const V2 = { ...V1, primaryKey: 'name' } as const;
  await client.migrate(
    one(async (m) => {
      await m.createTable({ ...V2, name: 'next' });
      const [old, next] = [await client.table('products'), await client.table('next')];
      for (let page = 0, cursor: string | undefined; page === 0 || cursor !== undefined; page++) {
        const found = await old.orderBy('id').page({ limit: 10, cursor });
        await m.transaction((txn) => next.within(txn).insert(found.rows), { id: `page-${page}` });
        cursor = found.cursor;
      }
    }).concat(one((m) => m.dropTable('products').then(() => m.renameTable('next', 'products')), '002')),
  );
  assert.deepEqual(await (await client.table(V2)).get('p24'), { id: 24, name: 'p24', price: 24 });
  await assert.rejects(client.table(V1), /the primary key is name, not id/);
  await assert.rejects(client.table({ ...V2, name: 'next' }), /a migration has renamed it to products/);
});

tableTest(
  'migrate: renameTable replaces only a table that a definition has created and nothing has used',
  async (client) => {
    await (await client.table(V1)).insert(products(3));
    await (await client.table({ ...V1, name: 'used' })).insert(products(1));
    const early = await client.table({ ...V1, name: 'articles' });
    const created = one((m) => m.createTable({ ...V1, name: 'managed' }), '000');
    const renaming = (to: string) => [...created, ...one((m) => m.renameTable('products', to))];
    for (const to of ['used', 'managed']) await assert.rejects(client.migrate(renaming(to)), /exists; drop it first/);
    await client.migrate(renaming('articles'));
    await early.insert({ id: 9, name: 'late', price: 9 });
    assert.equal(await (await client.table('articles')).count(), 4);
  },
);

tableTest(
  'migrate: a table whose rows arrived without a registered writer waits for leases',
  async (client, cluster) => {
    const table = await client.table(V1);
    await table.insert(products(1));
    const { id } = await table.describe();
    await client.transaction((txn) => txn.put(writerKey(id), NO_WRITER));
    const startMs = cluster.env.clock.monotonicMs();
    await client.migrate(one((m) => m.updateRows('products', () => ({ price: 1 }), { id: 'step10' })));
    assert.ok(cluster.env.clock.monotonicMs() - startMs >= 8000);
  },
);

tableTest(
  'migrate: an abort keeps the batches, and a step after the end of up is rejected',
  async (client, cluster) => {
    advanceInSmallSteps(cluster);
    const table = await client.table(V1);
    await table.insert(products(300));
    const stop = new AbortController();
    let migrator: Migrator | undefined;
    const list = one(async (m) => {
      migrator = m;
      await m.updateRows(
        'products',
        ({ price }) => {
          stop.abort();
          return { price: price + 1 };
        },
        { id: 'step11' },
      );
    });
    await assert.rejects(client.migrate(list, { signal: stop.signal }), { name: 'AbortedError' });
    assert.partialDeepStrictEqual(await client.migrations(), [{ state: 'unfinished', current: { rows: 128 } }]);
    await client.migrate(list);
    await assert.rejects(migrator?.dropTable('products') ?? Promise.resolve(), /after its up\(\) had returned/);
    assert.equal(await table.sum('price'), 150 * 301);
  },
);

tableTest('identity: a loop with ids skips the calls that have completed, in any order', async (client) => {
  const calls: string[] = [];
  const loop = (ids: readonly string[]): Migration[] =>
    one(async (m) => {
      for (const id of ids) await m.transaction(() => (id === 'bug' ? assert.fail() : calls.push(id)), { id });
    });
  await assert.rejects(client.migrate(loop(['a', 'b', 'c', 'bug'])), MigrationError);
  await client.migrate(loop(['d', 'c', 'a']));
  assert.deepEqual(calls, ['a', 'b', 'c', 'd']);
});

tableTest(
  'identity: a column step resumes with another default, and restarts if it was interrupted',
  async (client) => {
    const table = await client.table(V1);
    await table.insert([...products(300), { id: 300, name: 'p0' }]);
    const stop = new AbortController();
    const list = (now: number): Migration[] =>
      one(async (m) => {
        const backfill = (): Date => {
          stop.abort();
          return new Date(now);
        };
        await m.addColumn('products', 'since', 'datetime', { default: new Date(now), backfill });
        await m.addIndex('products', 'byName', ['name'], { unique: true });
      });
    await assert.rejects(client.migrate(list(1000), { signal: stop.signal }), { name: 'AbortedError' });
    await assert.rejects(client.migrate(list(2000)), /a row with name p0/);
    await table.delete(300);
    await client.migrate(list(3000));
    assert.equal(await (await client.table('products')).filter({ since: new Date(2000) }).count(), 300);
  },
);

tableTest('identity: drawn steps resume after a failure between any two', async (client) => {
  const table = await client.table(V1);
  await table.insert(products(1));
  const prng = new Prng(1);
  let done: Migration[] = [];
  for (let round = 1; round <= 24; round++) {
    const add = async (txn: Transaction): Promise<unknown> =>
      table.within(txn).patch(0, { price: ((await table.within(txn).get(0))?.price ?? 0) + 1 });
    const parts: ((m: Migrator) => Promise<unknown>)[] = [
      (m) => m.transaction(add, { id: 'step12' }),
      (m) => m.transaction((txn) => table.within(txn).insert({ id: round, name: 'new', price: 0 }), { id: 'step13' }),
      (m) =>
        m.updateRows('products', ({ id, price }) => (id === 0 ? { price: price + 100 } : undefined), { id: 'step14' }),
      () => table.all(),
      async () => (await client.snapshot()).get('setting'),
    ];
    const drawn = range(parts.length).flatMap(() => parts.splice(prng.int(0, parts.length), 1));
    let failsAfter = 0;
    const up = async (m: Migrator): Promise<void> => {
      for (const [i, part] of drawn.entries()) await part(m).then(() => assert.notEqual(i, failsAfter, 'an outage'));
    };
    done = [...done, ...one(up, `drawn-${round}`)];
    for (; failsAfter < drawn.length; failsAfter += prng.int(1, 3))
      await assert.rejects(client.migrate(done), /an outage/);
    await client.migrate(done);
    assert.deepEqual([await table.count(), await table.sum('price')], [round + 1, 101 * round]);
  }
});

tableTest('order: a late step is refused if it shares data with a later migration', async (client, _, warnings) => {
  const [table, other] = [await client.table(V1), await client.table({ ...V1, name: 'other' })];
  for (const handle of [table, other]) await handle.insert({ id: 1, name: 'Pen', price: 20 });
  const deployed = one(async (m) => {
    await m.transaction((txn) => table.within(txn).patch(1, { price: 2000 }), { id: 'step15' });
    await m.transaction(async (txn) => txn.put('copy', (await txn.get('original')) ?? 'none'), { id: 'step16' });
  }, '009');
  await client.migrate(deployed);
  const priceOf = async (): Promise<object> => ({ price: (await table.get(1))?.price });
  const conflicting: Migration['up'][] = [
    (m) => m.updateRows('products', ({ price }) => ({ price: price + 5 }), { id: 'step17' }),
    (m) => m.addColumn('products', 'gross', 'int?', { backfill: ({ price }) => price }),
    (m) => m.transaction((txn) => table.within(txn).delete(1), { id: 'step18' }),
    (m) => m.transaction((txn) => txn.put('original', 'late'), { id: 'step19' }),
    (m) => m.transaction(async (txn) => other.within(txn).patch(1, await txn.outside(priceOf)), { id: 'step20' }),
    (m) => priceOf().then((changes) => m.updateRows('other', () => changes, { id: 'step21' })),
    (m) => m.dropTtl('products'),
    (m) => m.updateRows('other', priceOf, { id: 'step22' }),
  ];
  const before = [await table.all(), await other.all()];
  for (const up of conflicting) {
    await assert.rejects(client.migrate([...one(up), ...deployed]), /after migration "009".* outOfOrder: true/);
    assert.deepEqual([await table.all(), await other.all()], before);
  }
  const allowed = { name: '001', up: conflicting.at(-1) as Migration['up'], outOfOrder: true };
  const independent = one(async (m) => {
    await m.addColumn('products', 'stock', 'int', { default: 0 });
    await m.transaction((txn) => txn.put('another key', 'late'), { id: 'step23' });
  }, '002');
  assert.deepEqual(await client.migrate([allowed, ...independent, ...deployed]), ['001', '002']);
  assert.deepEqual(
    warnings.map((text) => /"(\d+)" has run after "009"/.exec(text)?.[1]),
    ['002'],
  );
});

tableTest('baseline: it runs only in a database that has none of its migrations', async (client) => {
  const old = [...one((m) => m.createTable(V1)), ...one((m) => m.dropColumn('products', 'price'), '002')];
  const baseline: Migration = { name: 'baseline', replaces: ['001', '002'], up: () => assert.fail('it has run') };
  await assert.rejects(client.migrate([...old, baseline]), /two migrations have the name "001"/);
  await assert.rejects(client.migrate([baseline]), /it has run/);
  await client.migrate(old.slice(0, 1));
  await assert.rejects(client.migrate([baseline]), /lacks "002"/);
  await client.migrate(old);
  assert.deepEqual(await client.migrate([baseline, ...one(() => {}, '003')]), ['baseline', '003']);
});

tableTest('order: a read of up counts without a step after it, and so does a read of definitions', async (client) => {
  const table = await client.table(V1);
  const get = async (key: string): Promise<unknown> => (await client.snapshot()).get(key);
  const put = (m: Migrator, key: string) => m.transaction((txn) => txn.put(key, 'set'), { id: key });
  const pairs: [writer: Migration['up'], reader: Migration['up']][] = [
    [(m) => m.updateRows('products', () => ({ price: 1 }), { id: 'step24' }), () => table.all()],
    [(m) => put(m, 'a'), () => get('a')],
    [(m) => put(m, 'b'), (m) => put(m, 'c').then(() => get('b'))],
    [(m) => m.createTable({ ...V1, name: 'listed' }), () => client.tables()],
    [(m) => m.addColumn('products', 'note', 'text?'), () => table.describe()],
    [(m) => m.createTable({ ...V1, name: 'probed' }), () => client.table('probed').catch(() => {})],
  ];
  const refusal = /after migration "\w+", which follows it in the list, and both may touch (the|table \w|all)/;
  const done: Migration[] = [];
  for (const [i, [write, read]] of pairs.entries()) {
    const [writer, reader] = [one(write, `writer${i}`), one(read, `reader${i}`)];
    await client.migrate([...done, ...reader]);
    await assert.rejects(client.migrate([...done, ...writer, ...reader]), refusal, `late writer ${i}`);
    done.push(...reader, ...writer);
    await client.migrate(done);
    const late = one(read, `late${i}`);
    // A table that exists can be opened in either order.
    if (i < 5) await assert.rejects(client.migrate(done.toSpliced(-1, 0, ...late)), refusal, `late reader ${i}`);
    done.push(...late);
    await client.migrate(done);
  }
});

const named = (...names: string[]): Migration[] => names.flatMap((name) => one(() => {}, name));
const baselineOf = (name: string, ...replaces: string[]): Migration => ({ name, replaces, up() {} });

for (const isCreated of [false, true]) {
  tableTest(
    `baseline: one that was ${isCreated ? 'run' : 'recorded'} cannot hide a further migration`,
    async (client) => {
      if (!isCreated) await client.migrate(named('a', 'b'));
      await client.migrate([baselineOf('B', 'a', 'b')]);
      const extended = [baselineOf('B', 'a', 'b', 'c'), ...named('d')];
      for (const list of [extended, extended.slice(0, 1)]) await assert.rejects(client.migrate(list), /lacks "c"/);
      assert.deepEqual(await client.migrate([baselineOf('B', 'a', 'b'), ...named('c')]), ['c']);
      assert.deepEqual(await client.migrate(extended), ['d']);
      assert.deepEqual(await client.migrate([baselineOf('B2', 'a', 'b', 'c', 'd')]), ['B2']);
      await assert.rejects(
        client.migrate([baselineOf('B3', 'a', 'b'), ...named('e')]),
        /"c", which is not in the list/,
      );
    },
  );
}

tableTest('baseline: a database may skip the release of an earlier one, and roll back to it', async (client) => {
  await client.migrate(named('a', 'b', 'c'));
  await assert.rejects(client.migrate([baselineOf('B2', 'a', 'b', 'B', 'c')]), /If "B" is an earlier baseline, remove/);
  assert.deepEqual(await client.migrate([baselineOf('B2', 'a', 'b', 'c'), ...named('d')]), ['B2', 'd']);
  assert.deepEqual(await client.migrate([baselineOf('B', 'a', 'b'), ...named('c')]), []);
});

tableTest(
  'updateRows: growing batches change each row once, also one that is written before or during its batch',
  async (client) => {
    const table = await client.table(V1);
    const rows = products(1500);
    const late = rows.filter(({ id }) => id % 100 === 99 && id < 1400);
    await table.insert(rows.filter((row) => !late.includes(row)));
    const writes = new Map<number, () => Promise<unknown>>([
      [0, () => table.insert(late)],
      // This row is at the end of a large batch, so the locked attempt does not reach it.
      [400, () => table.patch(630, { name: 'changed' })],
      [1000, () => table.delete(1010)],
    ]);
    const change = ({ id, price }: Record<string, number>): object | Promise<object> => {
      const write = writes.get(id as number);
      writes.delete(id as number);
      const changes = { price: (price as number) + 1 };
      return write === undefined ? changes : write().then(() => changes);
    };
    await client.migrate(one((m) => m.updateRows('products', change, { id: 'raise' })));
    const raised = rows.map((row) => ({ ...row, price: row.id + 1, ...(row.id === 630 && { name: 'changed' }) }));
    assert.deepEqual(await table.all(), raised.toSpliced(1010, 1));
  },
);
