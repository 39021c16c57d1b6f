import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toHex } from '@tessera/base';
import type { Client } from '../../../../tests/support/client/test-cluster.ts';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';
import { DuplicateRowError, TableChangedError } from '../definition/table-errors.ts';
import { indexPrefix, rangeOfPrefix } from '../definition/table-keys.ts';

const COLUMNS = { id: 'int', city: 'text', mail: 'text' } as const;
const FIRST_TABLE = 2 ** 40 + 1;

const open = (client: Client) => client.table({ name: 'people', columns: COLUMNS, primaryKey: 'id' });
const openIndexed = (client: Client) =>
  client.table({
    name: 'people',
    primaryKey: 'id',
    indexes: { byCity: ['city', 'id'] },
    uniqueIndexes: { byMail: ['mail'] },
    columns: { ...COLUMNS, born: 'date?' },
  });

type IndexedPeople = Awaited<ReturnType<typeof openIndexed>>;

/** Returns keys without their table ID prefix. */
async function entriesOf(client: Client, table: number, index: number): Promise<string[]> {
  const found: string[] = [];
  const snapshot = await client.snapshot();
  for await (const { key } of snapshot.scan(rangeOfPrefix(indexPrefix(table, index)))) {
    found.push(toHex(key.subarray(9)));
  }
  return found;
}

test('index build: indexes all rows despite concurrent writes and a crash of the first builder', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const run = <T>(answer: Promise<T>): Promise<T> => cluster.until(answer);
  const people = await run(open(client));
  const person = (id: number) => ({ id, city: `city ${id % 7}`, mail: `${id}@here` });
  await run(people.insert(Array.from({ length: 700 }, (_, i) => person(i))));

  const first = await cluster.client();
  const building = await run(openIndexed(first));
  assert.deepEqual(building.indexBuild?.indexes, ['byCity', 'byMail']);
  assert.deepEqual(await run(building.filter({ mail: '5@here' }).all()), [{ ...person(5), born: null }]);
  let second: IndexedPeople | undefined;
  let isBuilt = false;
  // A client with the old definition writes continuously: it updates one row, deletes one and inserts one.
  for (let i = 0; !isBuilt; i++) {
    assert.ok(i < 700);
    cluster.env.clock.advance(50);
    await run(people.patch(i, { city: 'Rome', mail: `${i}@there` }));
    await run(people.delete(i + 1));
    await run(people.insert(person(i + 1)));
    if (second === undefined && (building.indexBuild?.rows ?? 0) > 0) {
      await first.close();
      await assert.rejects(run(building.indexBuild?.done ?? Promise.resolve()));
      second = await run(openIndexed(await cluster.client()));
      void second.indexBuild?.done.then(() => {
        isBuilt = true;
      });
    }
  }
  assert.ok(second !== undefined);
  const built: IndexedPeople = second;
  const rows = await run(built.all());
  assert.equal(rows.length, 700);
  for (const city of ['Rome', 'city 3']) {
    const found = await run(built.filter({ city }).orderBy('id').all());
    assert.deepEqual(
      found,
      rows.filter((row) => row.city === city),
    );
  }
  // A table that had the indexes from the beginning has the same entries.
  const copy = await run(
    client.table({
      name: 'copy',
      columns: COLUMNS,
      primaryKey: 'id',
      indexes: { byCity: ['city', 'id'] },
      uniqueIndexes: { byMail: ['mail'] },
    }),
  );
  await run(copy.insert(rows.map(({ id, city, mail }) => ({ id, city, mail }))));
  for (const index of [1, 2]) {
    const wanted = await run(entriesOf(client, FIRST_TABLE + 1, index));
    assert.equal(wanted.length, 700);
    assert.deepEqual(await run(entriesOf(client, FIRST_TABLE, index)), wanted);
  }
  assert.equal((await run(openIndexed(client))).indexBuild, undefined);
  await cluster.stop();
});

test('index build: duplicate rows are reported, and the next attempt succeeds', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const run = <T>(answer: Promise<T>): Promise<T> => cluster.until(answer);
  const people = await run(open(client));
  await run(people.insert([1, 2].map((id) => ({ id, city: 'Rome', mail: 'same' }))));
  const refused = await run(openIndexed(client));
  await assert.rejects(run(refused.indexBuild?.done ?? Promise.resolve()), DuplicateRowError);
  await run(people.patch(2, { mail: 'other' }));
  const built = await run(openIndexed(client));
  await run(built.indexBuild?.done ?? Promise.resolve());
  assert.equal((await run(built.filter({ mail: 'other' }).first()))?.id, 2);
  await cluster.stop();
});

test('index build: the failure of a build that is not awaited causes a warning', async (t) => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  await cluster.until(open(client));
  await cluster.until(openIndexed(client));
  const warned = new Promise<string>((resolve) => t.mock.method(process, 'emitWarning', resolve));
  cluster.inject = () => 'silent';
  assert.match(
    await cluster.until(warned),
    /^the build of index byCity, byMail of table people failed: .*open the table again/,
  );
  await cluster.stop();
});

test('table: an incompatible definition is rejected with a list of the differences', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  await open(client);
  const changed = { id: 'bigint', city: 'text', born: 'date' } as const;
  await assert.rejects(client.table({ name: 'people', columns: changed, primaryKey: 'city' }), (error) => {
    assert.ok(error instanceof TableChangedError);
    assert.deepEqual(error.changes, [
      'column born is new and must be nullable, because existing rows have no value for it',
      'column id is int, not bigint',
      'column mail is missing',
      'the primary key is id, not city',
    ]);
    return true;
  });
  await cluster.stop();
});
