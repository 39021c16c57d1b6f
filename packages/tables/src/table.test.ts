import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatBytes, latin1 } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { encodeBytes } from '@tessera/codec';
import type { Client } from '../../../tests/support/client/test-cluster.ts';
import { TestCluster } from '../../../tests/support/client/test-cluster.ts';
import { op } from './definition/filter.ts';
import { DuplicateRowError, TableChangedError } from './definition/table-errors.ts';
import { orderedInt, rowPrefix } from './definition/table-keys.ts';

const openPeople = (client: Client) =>
  client.table({
    name: 'people',
    columns: { id: 'int', name: 'text', city: 'text?', age: 'int?' },
    primaryKey: 'id',
    indexes: { byCity: ['city', 'age'] },
    uniqueIndexes: { byName: ['name'] },
  });

const ADA = { id: 1, name: 'Ada', city: 'London', age: 36 };
const GRACE = { id: 2, name: 'Grace', city: 'New York', age: 85 };
const ALAN = { id: -3, name: 'Alan', city: 'London', age: null };

test('table: rows are written, read by key, found by conditions and counted', async () => {
  const cluster = await TestCluster.start();
  const people = await openPeople(await cluster.client());
  await people.insert(ADA);
  await people.insert([GRACE, { id: -3, name: 'Alan', city: 'London' }]);
  assert.deepEqual(await people.get(1), ADA);
  assert.equal(await people.get(7), undefined);
  assert.deepEqual(await people.orderBy('id').all(), [ALAN, ADA, GRACE]);
  assert.deepEqual(await people.filter({ name: 'Grace' }).all(), [GRACE]);
  assert.deepEqual(await people.filter({ city: 'London', age: op.gt(30) }).all(), [ADA]);
  assert.deepEqual(
    await people
      .filter(op.or({ age: op.isNull() }, { name: op.like('G%') }))
      .orderBy('name')
      .all(),
    [ALAN, GRACE],
  );
  assert.equal(await people.count(), 3);
  assert.equal(await people.filter({ city: 'London' }).count(), 2);
  assert.equal(await people.sum('age'), 121);
  assert.equal(await people.avg('age'), 60.5);
  assert.deepEqual(await people.groupBy('city').aggregate({ people: 'count', oldest: { max: 'age' } }), [
    { city: 'London', people: 2, oldest: 36 },
    { city: 'New York', people: 1, oldest: 85 },
  ]);
  await cluster.stop();
});

test('table: unique constraints are enforced, and a failed write changes nothing', async () => {
  const cluster = await TestCluster.start();
  const people = await openPeople(await cluster.client());
  await people.insert([ADA, GRACE]);
  await assert.rejects(
    people.insert([
      { id: 5, name: 'Emmy' },
      { id: 1, name: 'Edsger' },
    ]),
    DuplicateRowError,
  );
  await assert.rejects(people.insert({ id: 6, name: 'Ada' }), {
    message: 'table people already has a row with name Ada',
  });
  await assert.rejects(people.patch(2, { name: 'Ada' }), DuplicateRowError);
  assert.equal(await people.patch(2, { name: 'Grace Hopper', age: null }), true);
  assert.equal(await people.patch(9, { age: 3 }), false);
  await people.upsert([{ id: 1, name: 'Grace' }]);
  assert.equal(await people.delete(1), true);
  assert.equal(await people.delete(1), false);
  await people.insert({ id: 8, name: 'Grace' });
  assert.deepEqual(
    await people
      .filter({ name: op.in(['Ada', 'Grace', 'Grace Hopper']) })
      .orderBy('id')
      .all(),
    [
      { id: 2, name: 'Grace Hopper', city: 'New York', age: null },
      { id: 8, name: 'Grace', city: null, age: null },
    ],
  );
  await cluster.stop();
});

test('table: uncommitted writes are visible only to their own transaction', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const people = await openPeople(client);
  await people.insert([ADA, GRACE]);
  const txn = await client.begin();
  const inside = people.within(txn);
  assert.equal(await inside.count(), 2);
  await inside.insert(ALAN);
  await inside.patch(2, { city: 'London' });
  await inside.delete(1);
  assert.deepEqual(await inside.get(-3), ALAN);
  assert.deepEqual(await inside.filter({ city: 'London' }).orderBy('id').all(), [ALAN, { ...GRACE, city: 'London' }]);
  assert.deepEqual(await inside.orderBy('id', 'descending').limit(1).all(), [{ ...GRACE, city: 'London' }]);
  assert.equal(await inside.max('age'), 85);
  assert.equal(await people.filter({ city: 'London' }).count(), 1);
  await txn.commit();
  assert.equal(await people.filter({ city: 'London' }).count(), 2);
  await cluster.stop();
});

test('table: a query returns every row once despite splits, locks and a leader change', async () => {
  const cluster = await TestCluster.start({ stores: 2 });
  const client = await cluster.client();
  const people = await openPeople(client);
  const wanted = Array.from({ length: 1500 }, (_, id) => ({ id, name: `${id}`, city: null, age: id % 90 }));
  await people.insert(wanted);
  const txn = await client.begin({ pessimistic: true });
  await people.within(txn).patch(1300, { age: 1000 });
  const found: unknown[] = [];
  const reading = (async () => {
    for await (const page of people.orderBy('id').pages()) {
      found.push(...page);
      const next = BigInt(found.length + 50);
      const border = concatBytes(rowPrefix(2 ** 40 + 1), orderedInt(next));
      cluster.split(latin1(encodeBytes(border)));
      for (const region of cluster.regions) region.leaderStore = 3 - region.leaderStore;
      cluster.reportToPd();
    }
  })();
  await cluster.until(reading);
  assert.deepEqual(found, wanted);
  assert.ok(cluster.regions.length > 3);
  await cluster.until(txn.commit());
  assert.equal(await cluster.until(people.max('age')), 1000);
  await cluster.stop();
});

test('table: dropping a table removes all its data, and it can be created again', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const people = await openPeople(client);
  await people.insert([ADA, GRACE]);
  await cluster.until(people.drop());
  await assert.rejects(people.insert(ALAN), TableChangedError);
  const keys: Uint8Array[] = [];
  for await (const { key } of (await client.snapshot()).scan()) keys.push(key);
  assert.equal(keys.length, 1); // the last id of a table
  const again = await openPeople(client);
  assert.equal(await again.count(), 0);
  await cluster.stop();
});

test('table: a slow transaction commits unless the table has changed', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const people = await openPeople(client);
  const txn = await client.begin({ asyncCommit: false, onePc: false });
  await people.within(txn).insert(ADA);
  const slow = await client.begin({ asyncCommit: false, onePc: false });
  await people.within(slow).insert(GRACE);
  cluster.env.clock.advance(5000);
  // The prewrite takes longer than the lease of the definition.
  cluster.inject = ({ kind }) => {
    if (kind === 'prewrite') cluster.env.clock.advance(5000);
    return undefined;
  };
  await cluster.until(txn.commit());
  assert.deepEqual(await cluster.until(people.get(1)), ADA);
  await cluster.until(
    client.table({
      name: 'people',
      primaryKey: 'id',
      uniqueIndexes: { byName: ['name'] },
      indexes: { byCity: ['city', 'age'], byMail: ['mail'] },
      columns: { id: 'int', name: 'text', city: 'text?', age: 'int?', mail: 'text?' },
    }),
  );
  await assert.rejects(cluster.until(slow.commit()), { code: 'Client:TransactionAborted', retryable: true });
  await cluster.stop();
});

test('table: invalid values and definitions are rejected', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const people = await openPeople(client);
  await people.insert(ADA);
  await assert.rejects(people.insert({ ...ADA, id: 1.5 }), { message: 'column id: 1.5 is not a valid int' });
  await assert.rejects(people.insert({ ...ADA, nmae: 'Ada' } as never), {
    message: 'table people has no column "nmae"; did you mean "name"?',
  });
  await assert.rejects(people.patch(1, { name: null } as never), { message: 'column name: null is not a valid text' });
  await assert.rejects(people.filter({ age: op.gt(null) } as never).all(), InvalidArgumentError);
  assert.throws(() => people.filter({ age: undefined } as never), InvalidArgumentError);
  await assert.rejects(people.limit(3).count(), InvalidArgumentError);
  const define = (columns: object) => client.table({ name: 'x', columns, primaryKey: 'id' } as never);
  await assert.rejects(define({ id: 'integer' }), /column id: unknown type "integer"; the types are int, bigint, real/);
  for (const id of ['float?', 'rael?']) await assert.rejects(define({ id }), /; did you mean "real\?"\?$/);
  for (const id of ['double', 'float', 'rael']) await assert.rejects(define({ id }), /; did you mean "real"\?$/);
  await assert.rejects(define({ id: 'decimal(10, 2)' }), /write decimal\(P,S\) without spaces/);
  await assert.rejects(define({ id: 'text collate german' }), /the collations are .*utf8mb4_0900_bin/);
  await assert.rejects(people.renameColumn('nmae', 'title'), /did you mean "name"/);
  await assert.rejects(client.table('peple'), /to create it; did you mean "people"\?$/);
  await assert.rejects(client.table('shop/people'), /to create it; there are no tables$/);
  await assert.rejects(define({ id: 'int?' }), InvalidArgumentError);
  await assert.rejects(define({ name: 'text' }), InvalidArgumentError);
  await assert.rejects(define({ id: 'int', or: 'text' }), InvalidArgumentError);
  await cluster.stop();
});

test('table: types follow from the definition', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const places = await client.table({
    name: 'places',
    columns: { country: 'text', code: 'bigint', area: 'decimal(9,2)?', open: 'boolean', seen: 'datetime?' },
    primaryKey: ['country', 'code'],
  });
  await places.insert({ country: 'NO', code: 1n, open: true, area: '3.50' });
  const place = await places.get(['NO', 1n]);
  place?.area satisfies string | null | undefined;
  place?.seen satisfies Date | null | undefined;
  (await places.sum('area')) satisfies string | null;
  (await places.max('code')) satisfies bigint | null;
  const [group] = await places.groupBy('country').aggregate({ places: 'count', open: { max: 'open' } });
  group satisfies { country: string; places: number; open: boolean | null } | undefined;
  assert.deepEqual(group, { country: 'NO', places: 1, open: true });
  // Nothing is read before rows are awaited.
  // @ts-expect-error a column that the table does not have
  places.filter({ county: 'NO' });
  // @ts-expect-error a value of another type
  places.filter({ open: 'yes' });
  // @ts-expect-error texts only
  places.filter({ open: op.like('%') });
  // @ts-expect-error a column without numbers
  await assert.rejects(places.sum('country'), { code: 'Client:InvalidArgument' });
  // @ts-expect-error one value for a key of two
  await assert.rejects(places.get('NO'), { code: 'Client:InvalidArgument' });
  // @ts-expect-error a column is missing
  await assert.rejects(places.insert({ country: 'NO', code: 2n }), { code: 'Client:InvalidArgument' });
  await cluster.stop();
});
