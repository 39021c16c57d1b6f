/** Checks, references and exclusions. `sim/tables` compares drawn ones with SQLite. */

import assert from 'node:assert/strict';
import { concatBytes, latin1, Prng, utf8 } from '@tessera/base';
import type { Transaction } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { type Schema, ValidationError } from '@tessera/client-core/schema';
import { ReadConflictError, TxnTooLargeError } from '@tessera/client-core/txn-errors';
import { DEFINITION_PREFIX, encodeBytes, tablePrefix } from '@tessera/codec';
import type { Client, TestCluster } from '../../../tests/support/client/test-cluster.ts';
import { readExisting, replaceStored } from './catalog/catalog.ts';
import { type AnyDefinition, defineTable, type OnDelete } from './definition/definition.ts';
import { op } from './definition/filter.ts';
import { Layout } from './definition/layout.ts';
import { ConstraintError, TableChangedError } from './definition/table-errors.ts';
import type { Migration, Migrator } from './migration/migration-types.ts';
import { tableTest } from './testing/table-test.ts';

const ROOMS = defineTable({
  name: 'rooms',
  columns: { id: 'int', seats: 'int?' },
  primaryKey: 'id',
  checks: { hasSeats: { seats: op.gte(0) } },
});
const PLAIN_BOOKINGS = {
  name: 'bookings',
  columns: { id: 'int', room: 'int?', from: 'int', to: 'int', note: 'text?' },
  primaryKey: 'id',
} as const;
const NO_OVERLAP = { equal: ['room'], range: ['from', 'to'] } as const;

const bookingsWith = (onDelete: OnDelete) =>
  defineTable({
    ...PLAIN_BOOKINGS,
    checks: { ordered: { from: op.lt(op.column('to')) } },
    references: { room: { columns: ['room'], table: 'rooms', onDelete } },
    exclusions: { free: NO_OVERLAP },
  });

async function setUp(client: Client, onDelete: OnDelete = 'restrict') {
  const [rooms, bookings] = [await client.table(ROOMS), await client.table(bookingsWith(onDelete))];
  await rooms.insert([1, 2].map((id) => ({ id, seats: 1 })));
  return { rooms, bookings };
}

/** Returns a function that applies one more migration. A failed one is replaced by the next. */
function migrator(client: Client): (up: (m: Migrator) => unknown) => Promise<void> {
  const applied: Migration[] = [];
  return async (up) => {
    const next = { name: `m${applied.length}`, up };
    await client.migrate([...applied, next]);
    applied.push(next);
  };
}

/** Gives each table a region of its own, so that commits validate their reads in two phases. */
async function splitTables(client: Client, cluster: TestCluster): Promise<void> {
  for (const { id } of await client.tables()) cluster.split(latin1(encodeBytes(tablePrefix(id))));
  cluster.reportToPd();
}

tableTest('constraints: a violation names the constraint and the row, and writes nothing', async (client) => {
  const { rooms, bookings } = await setUp(client);
  await assert.rejects(rooms.filter({}).patch({ seats: op.increment(-2) }), {
    name: 'ConstraintError',
    code: 'Client:Constraint',
    message:
      'constraint hasSeats of table rooms is violated: the row with id 1 has seats -1, but must satisfy seats >= 0',
    table: 'rooms',
    constraint: 'hasSeats',
    kind: 'check',
    key: { id: 1 },
  });
  await rooms.insert({ id: 3, seats: null });
  await bookings.insert({ id: 1, room: 1, from: 10, to: 20 });
  const good = { id: 2, room: 2, from: 10, to: 20 };
  for (const [row, constraint, reason] of [
    [{ room: 1, from: 30, to: 30 }, 'ordered', /from 30, to 30, but must satisfy from < to/],
    [{ room: 9, from: 0, to: 1 }, 'room', /room 9, but table rooms has no such row/],
    [{ room: 1, from: 19, to: 21 }, 'free', /overlaps the row with id 1/],
    [{ room: 2, from: 11, to: 12 }, 'free', /overlaps the row with id 2/],
  ] as const) {
    await assert.rejects(bookings.insert([good, { id: 3, ...row }]), { constraint, key: { id: 3 }, message: reason });
  }
  const restricted = { kind: 'reference', table: 'bookings', key: { id: 1 }, message: /cannot be deleted/ };
  await assert.rejects(rooms.delete(1), restricted);
  await assert.rejects(rooms.deletePrefix([1]), restricted);
  assert.deepEqual([await rooms.sum('seats'), await rooms.count(), await bookings.count()], [2, 3, 1]);
});

for (const isSplit of [false, true]) {
  for (const options of [{}, { isolation: 'snapshot' }, { isolation: 'snapshot', pessimistic: true }] as const) {
    const mode = `${JSON.stringify(options)}, ${isSplit ? 'several regions' : 'one region'}`;
    tableTest(
      `constraints: concurrent writes conflict only if they would violate one (${mode})`,
      async (client, cluster) => {
        const { rooms, bookings } = await setUp(client, 'cascade');
        if (isSplit) await splitTables(client, cluster);
        type Work = (txn: Transaction) => Promise<unknown>;
        const race = async (first: Work, second: Work): Promise<boolean> => {
          const [a, b] = [await client.begin(options), await client.begin(options)];
          await Promise.all([first(a), second(b)]);
          await a.commit();
          return await b.commit().then(
            () => true,
            (error) => (error instanceof ReadConflictError ? false : Promise.reject(error)),
          );
        };
        let id = 0;
        const book =
          (room: number, ...starts: number[]): Work =>
          async (txn) => {
            for (const from of starts) await bookings.within(txn).insert({ id: ++id, room, from, to: from + 10 });
          };
        assert.equal(await race(book(1, 0), book(1, 10)), true);
        assert.equal(await race(book(1, 20), book(1, 25)), false);
        assert.equal(await race((txn) => rooms.within(txn).patch(1, { seats: 5 }), book(1, 40, 50)), true);
        assert.equal(await race((txn) => bookings.within(txn).filter({}).patch({ note: 'x' }), book(1, 60, 70)), true);
        assert.equal(await race(book(2, 0), (txn) => rooms.within(txn).delete(2)), false);
        assert.equal(await race((txn) => rooms.within(txn).delete(2), book(2, 20)), false);
        assert.deepEqual([await bookings.filter({ room: 2 }).count(), (await bookings.check()).ok], [0, true]);
      },
    );
  }
}

tableTest('constraints: single calls of two clients leave no orphan and no overlap', async (client, cluster) => {
  await setUp(client, 'cascade');
  await splitTables(client, cluster);
  const prng = new Prng(1);
  const outcomes = { accepted: 0, rejected: 0 };
  const work = async (own: Client, first: number): Promise<void> => {
    const [rooms, bookings] = [await own.table('rooms'), await own.table('bookings')];
    for (let id = first; id < first + 60; id++) {
      const [room, from] = [prng.int(1, 3), prng.int(0, 30)];
      const book = () => bookings.insert({ id, room, from, to: from + 5 });
      await prng
        .pick([book, book, book, () => rooms.delete(room), () => rooms.upsert({ id: room })])()
        .then(
          () => outcomes.accepted++,
          (error) => (error instanceof ConstraintError ? outcomes.rejected++ : Promise.reject(error)),
        );
      assert.deepEqual((await bookings.check()).violations, []);
    }
  };
  const other = await cluster.client();
  await Promise.all([client, client, other, other].map((own, i) => work(own, 100 * i)));
  assert.ok(outcomes.accepted > 40 && outcomes.rejected > 40, JSON.stringify(outcomes));
});

tableTest('constraints: a cascade follows a long chain, and fails as a whole if it is too large', async (client) => {
  const nodes = await client.table({
    name: 'nodes',
    columns: { id: 'int', parent: 'int?' },
    primaryKey: 'id',
    references: { parent: { columns: ['parent'], table: 'nodes', onDelete: 'cascade' } },
  });
  // Children precede their parents, and the root of the chain has 600 more.
  await nodes.insert(Array.from({ length: 900 }, (_, id) => ({ id, parent: id < 600 || id === 899 ? 899 : id + 1 })));
  await client.transaction((txn) => assert.rejects(nodes.within(txn).delete(899), TxnTooLargeError), {
    maxTxnBytes: 5000,
  });
  assert.equal(await nodes.count(), 900);
  await nodes.delete(899);
  assert.deepEqual(await nodes.check().then(({ rows, entries }) => [rows, entries]), [0, 0]);
});

tableTest(
  'constraints: the index of an exclusion keeps the rows apart that a value in `where` exempts',
  async (client) => {
    const where = { note: op.isNull(), id: op.gt(0) };
    const bookings = await client.table({ ...PLAIN_BOOKINGS, exclusions: { free: { ...NO_OVERLAP, where } } });
    assert.deepEqual((await bookings.describe()).indexes[0]?.columns, ['room', 'note', 'from']);
    await bookings.insert([1, 2].map((id) => ({ id, room: 1, from: 0, to: 5, note: 'cancelled' })));
    await bookings.patch(1, { note: null });
    await assert.rejects(bookings.patch(2, { note: null }), /overlaps the row with id 1/);
  },
);

tableTest('constraints: set null keeps the required columns of a composite key, and obeys checks', async (client) => {
  const users = await client.table({ name: 'users', columns: { org: 'text', id: 'int' }, primaryKey: ['org', 'id'] });
  const tasks = await client.table({
    name: 'tasks',
    columns: { org: 'text', id: 'int', owner: 'int?', isOpen: 'boolean' },
    primaryKey: ['org', 'id'],
    checks: { owned: op.or({ isOpen: false }, { owner: op.isNotNull() }) },
    references: { owner: { columns: ['org', 'owner'], table: 'users', onDelete: 'set null' } },
  });
  await users.insert({ org: 'a', id: 1 });
  await tasks.insert({ org: 'a', id: 1, owner: 1, isOpen: true });
  await assert.rejects(users.deletePrefix(['a']), { constraint: 'owned' });
  await tasks.patch(['a', 1], { isOpen: false });
  assert.equal(await users.deletePrefix(['a']), 1);
  assert.deepEqual(await tasks.all(), [{ org: 'a', id: 1, owner: null, isOpen: false }]);
});

tableTest('constraints: an expired row neither blocks a write nor returns with a longer TTL', async (client) => {
  const rooms = await client.table(ROOMS);
  const [migrate, expiry] = [migrator(client), new Date(0)];
  const columns = { ...PLAIN_BOOKINGS.columns, expiry: 'datetime?' } as const;
  await migrate((m) => m.createTable({ ...PLAIN_BOOKINGS, columns, ttl: { column: 'expiry' } }));
  const bookings = await client.table('bookings');
  await rooms.insert([{ id: 1 }, { id: 2 }]);
  await bookings.insert([1, 2, 3].map((id) => ({ id, room: id, from: 0, to: 9, expiry })));
  await migrate(async (m) => {
    await m.addReference('bookings', 'room', { columns: ['room'], table: 'rooms' });
    await m.addExclusion('bookings', 'free', NO_OVERLAP);
  });
  await bookings.insert({ id: 4, room: 1, from: 5, to: 6 });
  await rooms.delete(2);
  await bookings.dropTtl();
  assert.deepEqual(await bookings.select('id').all(), [{ id: 4 }]);
});

tableTest('constraints: a step verifies the rows, and is undone if one violates it', async (client, cluster) => {
  const [rooms, bookings] = [await client.table(ROOMS), await (await cluster.client()).table(PLAIN_BOOKINGS)];
  await rooms.insert({ id: 1 });
  const rows = Array.from({ length: 50 }, (_, id) => ({ id, room: 1, from: 10 * id, to: 10 * id + 10 }));
  await bookings.insert(rows);
  const migrate = migrator(client);
  for (const [bad, add] of [
    [{ room: 1, from: 900, to: 900 }, (m) => m.addCheck('bookings', 'a', { from: op.lt(op.column('to')) })],
    [{ room: 2, from: 0, to: 1 }, (m) => m.addReference('bookings', 'b', { columns: ['room'], table: 'rooms' })],
    [{ room: 1, from: 495, to: 496 }, (m) => m.addExclusion('bookings', 'c', NO_OVERLAP)],
  ] satisfies [object, (m: Migrator) => unknown][]) {
    await bookings.insert({ id: 99, ...bad });
    const before = await client.tables();
    await assert.rejects(
      migrate(add),
      (error: Error) => error.cause instanceof ConstraintError && /id 99/.test(error.message),
    );
    assert.deepEqual(await bookings.describe(), before[0]);
    await bookings.delete(99);
    await migrate(add);
    await assert.rejects(bookings.insert({ id: 99, ...bad }), ConstraintError);
  }
  const states = (await bookings.describe()).constraints?.map(({ state, description }) => `${state}: ${description}`);
  assert.deepEqual(states, [
    'ready: from < to',
    'ready: (room) references rooms, on delete restrict',
    'ready: no overlap of [from, to) for equal (room)',
  ]);
  await assert.rejects(
    migrate((m) => m.updateRows('bookings', () => ({ room: 7 }), { id: 'move' })),
    /constraint b of/,
  );
  await migrate(async (m) => {
    await m.abandon('move');
    await m.dropConstraint('bookings', 'b');
  });
  assert.equal(await rooms.delete(1), true);
  await bookings.insert({ id: 99, room: 2, from: 0, to: 1 });
});

for (const how of ['a definition', 'createTable', 'addReference'] as const) {
  tableTest(
    `constraints: a deletion that began before ${how} added a reference cannot commit`,
    async (client, cluster) => {
      const other = await cluster.client();
      const rooms = await other.table(ROOMS);
      await rooms.insert([{ id: 1 }, { id: 2 }]);
      const reference = { columns: ['room'], table: 'rooms' } as const;
      if (how === 'addReference') await client.table({ ...PLAIN_BOOKINGS, indexes: { byRoom: ['room'] } });
      const txn = await other.begin({ isolation: 'snapshot' });
      await rooms.within(txn).delete(1);
      const definition = { ...PLAIN_BOOKINGS, references: { room: reference } };
      if (how === 'a definition') await client.table(definition);
      else
        await migrator(client)((m) =>
          how === 'createTable' ? m.createTable(definition) : m.addReference('bookings', 'room', reference),
        );
      await (await client.table('bookings')).insert([1, 2].map((id) => ({ id, room: id, from: 0, to: 1 })));
      await assert.rejects(txn.commit(), /the schema of table rooms changed/);
      await assert.rejects(rooms.delete(2), ConstraintError);
    },
  );
}

tableTest('constraints: schema changes cannot take away what a constraint needs', async (client) => {
  const { rooms, bookings } = await setUp(client, 'set null');
  const migrate = migrator(client);
  await migrate((m) => m.addColumn('rooms', 'at', 'datetime?'));
  for (const [change, message] of [
    [() => rooms.drop(), /constraint room of table bookings references it/],
    [() => migrate((m) => m.dropTable('rooms')), /constraint room of table bookings references it/],
    [() => rooms.dropColumn('seats'), /constraint hasSeats needs column seats/],
    [() => migrate((m) => m.changeColumn('rooms', 'seats', 'text?')), /constraint hasSeats needs column seats/],
    [() => bookings.dropIndex('free'), /constraint free needs the index free/],
    [() => migrate((m) => m.makeRequired('bookings', 'room')), /constraint room needs a nullable column/],
    [() => rooms.setTtl({ column: 'at' }), /cannot both have a TTL and be referenced by table bookings/],
    [() => migrate((m) => m.renameTable('rooms', 'app/rooms')), /cannot move to another app without table bookings/],
    [() => migrate((m) => m.dropConstraint('rooms', 'hasSeat')), /no constraint "hasSeat"; did you mean "hasSeats"/],
  ] as const) {
    await assert.rejects(change(), message);
  }
  await bookings.drop();
  assert.equal(await rooms.delete(1), true);
  await rooms.setTtl({ column: 'at' });
  await assert.rejects(client.table(bookingsWith('cascade')), /cannot both have a TTL/);
  await rooms.drop();
});

tableTest('constraints: renames keep them in force', async (client, cluster) => {
  const other = await cluster.client();
  const { rooms, bookings } = await setUp(other, 'cascade');
  await bookings.insert([1, 2].map((id) => ({ id, room: id, from: 0, to: 5 })));
  await rooms.delete(2);
  const migrate = migrator(client);
  await migrate(async (m) => {
    await m.renameColumn('bookings', 'to', 'until');
    await m.renameIndex('bookings', 'free', 'byStart');
  });
  await other.table(bookingsWith('cascade'));
  await migrate((m) => m.renameTable('bookings', 'stays'));
  const stays = await client.table('stays');
  await assert.rejects(stays.insert({ id: 3, room: 1, from: 4, until: 4 }), /must satisfy from < until/);
  await assert.rejects(stays.insert({ id: 3, room: 1, from: 4, until: 6 }), { constraint: 'free' });
  await rooms.delete(1);
  assert.equal(await stays.count(), 0);
  await migrate((m) => m.renameTable('rooms', 'halls'));
  await (await client.table('halls')).insert({ id: 5 });
  await stays.insert({ id: 3, room: 5, from: 0, until: 1 });
  await assert.rejects(stays.patch(3, { room: 6 }), /table halls has no such row/);
});

tableTest('constraints: a definition may omit them, but only a migration changes them', async (client, _, warnings) => {
  await setUp(client);
  const older = await client.table(PLAIN_BOOKINGS);
  await assert.rejects(older.insert({ id: 1, room: 9, from: 0, to: 1 }), ConstraintError);
  await assert.rejects(client.table(bookingsWith('cascade')), {
    name: 'TableChangedError',
    message: /constraint room has changed/,
  });
  await assert.rejects(
    client.table({ ...ROOMS, checks: { few: { seats: op.lt(9) } } }),
    /few is new, so add it with addCheck/,
  );
  await migrator(client)((m) => m.dropConstraint('rooms', 'hasSeats'));
  await (await client.table(ROOMS)).insert({ id: 3, seats: -1 });
  assert.match(warnings.join(), /constraint hasSeats of the definition is not enforced/);
});

tableTest('constraints: an invalid one is rejected with its cause, and creates no table', async (client) => {
  await client.table(ROOMS);
  const reference = (more: object) => ({ references: { r: { columns: ['room'], table: 'rooms', ...more } } });
  for (const [more, message] of [
    [{ checks: { c: { form: op.gt(1) } } }, /constraint c: table bookings has no column "form"/],
    [{ checks: { c: { from: op.gt('1') } } }, /is not a valid int/],
    [{ checks: { c: { from: op.lt(op.column('note')) } } }, /from \(int\) cannot be compared with column note/],
    [{ checks: { c: { from: op.in([op.column('to')]) } } }, /op.column\(\) can only be compared with/],
    [{ checks: { c: { from: op.like('1%') } } }, /is not a valid int/],
    [{ checks: { c: () => true } }, /expected an object such as/],
    [{ checks: { c: {} } }, /tests no column/],
    [{ checks: { r: { id: 1 } }, ...reference({}) }, /two constraints have the name r/],
    [reference({ table: 'room' }), /references table room, which does not exist/],
    [reference({ table: 'app/rooms' }), /belongs to another app/],
    [reference({ columns: ['note'] }), /have the types \(text\?\), but the primary key of table rooms has \(int\)/],
    [reference({ columns: 'room' }), /an array of column names/],
    [reference({ columns: ['from'], onDelete: 'set null' }), /requires a nullable column/],
    [reference({ onDelete: 'CASCADE' }), /onDelete/],
    [reference({ onUpdate: 'cascade' }), /onUpdate/],
    [{ ...reference({}), indexes: { r: ['from'] } }, /needs an index on \(room\), but another index has its name/],
    [{ exclusions: { e: { equal: [], range: ['from', 'note'] } } }, /two columns of one type/],
    [{ exclusions: { e: { range: ['from', 'to'] } } }, /equal/],
    [{ foreignKeys: {} }, /declare foreign keys as references/],
    [{ schema: {} }, /a Standard Schema/],
  ] as const) {
    await assert.rejects(client.table({ ...PLAIN_BOOKINGS, ...more } as AnyDefinition), {
      name: 'InvalidArgumentError',
      message,
    });
  }
  assert.equal((await client.tables()).length, 1);
  const rooms = await client.table(ROOMS);
  await assert.rejects(
    async () => rooms.filter({ id: op.lt(op.column('seats')) as never }).all(),
    /only in a constraint/,
  );
});

tableTest(
  'constraints: a stored link never leads out of its app, nor to a table that does not confirm it',
  async (client) => {
    const { rooms, bookings } = await setUp(client, 'cascade');
    await bookings.insert({ id: 1, room: 1, from: 0, to: 1 });
    const own = await client.table({ ...ROOMS, name: 'app/rooms' });
    await own.insert({ id: 1 });
    await client.transaction(async (txn) => {
      const forge = (name: string, table: object) =>
        txn.put(concatBytes(DEFINITION_PREFIX, utf8(name)), JSON.stringify(table));
      await forge('app/forged', await readExisting(txn, 'bookings'));
      const referencedBy = ['bookings', '../bookings', 'forged'];
      await forge('app/rooms', { ...(await readExisting(txn, 'app/rooms')), epoch: 9, referencedBy });
    });
    await own.describe();
    await assert.rejects(own.delete(1), { name: 'TableChangedError', message: /does not belong to the namespace/ });
    await client.transaction((txn) => replaceStored(txn, ['app/forged'], []));
    await own.delete(1);
    assert.deepEqual([await rooms.count(), await bookings.count()], [2, 1]);
    await client.transaction(async (txn) => {
      const { referencedBy: _, ...unlinked } = await readExisting(txn, 'rooms');
      await replaceStored(txn, [], [unlinked]);
    });
    await assert.rejects(
      (await client.table('bookings')).insert({ id: 2, room: 2, from: 0, to: 1 }),
      TableChangedError,
    );
  },
);

tableTest('constraints: check() reports the rows that were written around them', async (client) => {
  const { bookings } = await setUp(client);
  await bookings.insert([1, 2, 3, 4].map((id) => ({ id, room: (id % 2) + 1, from: 10 * id, to: 10 * id + 1 })));
  await client.transaction(async (txn) => {
    const layout = new Layout(await readExisting(txn, 'bookings'));
    for (const row of [
      [1n, 2n, 10n, 31n],
      [2n, 7n, 20n, 21n],
      [4n, 1n, 40n, 40n],
    ])
      await txn.put(layout.rowKey(layout.handleOf(row)), layout.rowValue(row));
  });
  const { ok, violated, violations } = await bookings.check({ repair: true });
  assert.deepEqual([ok, violated], [false, 4]);
  assert.deepEqual(
    violations.map(({ constraint, key }) => `${constraint} ${key['id']}`),
    ['ordered 4', 'room 2', 'free 1', 'free 3'],
  );
});

tableTest('constraints: the pattern of a check accepts the rows that a filter selects', async (client) => {
  const prng = new Prng(7);
  const draw = (parts: string): string => Array.from({ length: prng.int(0, 5) }, () => prng.pick([...parts])).join('');
  const texts = Array.from({ length: 40 }, (_, id) => ({ id, text: draw('aAéb%_\\\n😀') }));
  for (const type of ['text', 'text collate utf8mb4_general_ci', 'text collate utf8mb4_0900_ai_ci'] as const) {
    const definition = { name: type, columns: { id: 'int', text: type }, primaryKey: 'id' } as const;
    const all = await client.table(definition);
    await all.insert(texts);
    for (let i = 0; i < 15; i++) {
      const condition = { text: op.like(draw('ae%%%__\\😀')) };
      const checked = await client.table({ ...definition, name: `${type} ${i}`, checks: { condition } });
      await Promise.allSettled(texts.map((row) => checked.insert(row)));
      assert.deepEqual(await checked.all(), await all.filter(condition).all());
    }
  }
});

tableTest('createTable: constant defaults are stored, also in a table that it adopts', async (client) => {
  const columns = { id: 'int', state: 'text', tags: 'json', at: 'datetime?' } as const;
  const defaults = { state: 'open', tags: [], at: () => new Date(5) };
  await client.table({ name: 'old', columns, primaryKey: 'id', defaults });
  await migrator(client)(async (m) => {
    for (const name of ['old', 'new']) await m.createTable({ name, columns, primaryKey: 'id', defaults });
  });
  for (const name of ['old', 'new']) {
    const table = await client.table(name);
    assert.deepEqual(await table.insert({ id: 1 }, { returning: true }), { id: 1, state: 'open', tags: [], at: null });
  }
});

tableTest('schema: it validates whole rows, and its output replaces only the changed columns', async (client) => {
  const schema: Schema = {
    '~standard': {
      version: 1,
      async validate(value) {
        const { id, name, age } = value as { id: number; name: string; age: number };
        if (age < 0) return { issues: [{ message: 'is negative', path: ['age'] }] };
        return { value: { id: id === 9 ? 10 : id, name: `<${name}>` } };
      },
    },
  };
  const columns = { id: 'int', name: 'text', age: 'int', extra: 'json?' } as const;
  const users = await client.table({ name: 'users', columns, primaryKey: 'id', defaults: { age: 1 }, schema });
  await users.insert({ id: 1, name: 'a', extra: { a: 1 } });
  await users.patch(1, { age: op.increment(1) });
  assert.deepEqual(await users.all(), [{ id: 1, name: '<a>', age: 2, extra: { a: 1 } }]);
  assert.equal((await users.patch(1, { name: 'b' }, { returning: true }))?.name, '<b>');
  await assert.rejects(
    users.filter({}).patch({ age: op.increment(-3) }),
    /of table users does not match the schema: age: is negative/,
  );
  await assert.rejects(
    users.upsert([
      { id: 2, name: 'c' },
      { id: 3, name: 'd', age: -1 },
    ]),
    ValidationError,
  );
  await assert.rejects(users.insert({ id: 9, name: 'e' }), InvalidArgumentError);
  assert.equal(await users.count(), 1);
});

tableTest('schema: an upsert finds its conflict by the values that the schema returns', async (client) => {
  const schema: Schema = {
    '~standard': {
      version: 1,
      validate(value) {
        const { email, name } = value as { email: string; name: string | null };
        if (name === null) return { issues: [{ message: 'is missing', path: ['name'] }] };
        return { value: { email: email.toLowerCase() } };
      },
    },
  };
  const plain = defineTable({
    name: 'users',
    columns: { id: 'int', email: 'text', name: 'text?', age: 'int?' },
    primaryKey: 'id',
    generated: { id: 'increment' },
    uniqueIndexes: { byEmail: ['email'] },
  });
  const users = await client.table({ ...plain, schema });
  const options = { onConflict: 'byEmail' } as const;
  await (await client.table(plain)).insert({ email: 'Old', name: 'a' });
  for (const name of ['a', 'b']) await users.upsert({ email: 'Ada', name }, options);
  await users.upsert(
    ['Bob', 'BOB', 'Old'].map((email) => ({ email, name: email })),
    options,
  );
  await Promise.all(['Cy', 'CY', 'cy'].map((email) => users.upsert({ email, name: 'c' }, options)));
  await client.transaction(async (txn) => {
    await Promise.all(['Di', 'DI'].map((email) => users.within(txn).upsert({ email, name: email }, options)));
  });
  // This row is valid only together with the stored one.
  await users.upsert({ email: 'ada', age: 3 }, options);
  await assert.rejects(users.upsert({ email: 'eve' }, options), ValidationError);
  const rows = (await users.all()).map(({ email, name, age }) => `${email} ${name} ${age}`);
  assert.deepEqual(rows.sort(), ['Old Old null', 'ada b 3', 'bob BOB null', 'cy c null', 'di DI null']);
});

const treeWith = (onDelete: OnDelete) =>
  defineTable({
    name: 'tree',
    columns: { tenant: 'int', id: 'int', upTenant: 'int?', up: 'int?' },
    primaryKey: ['tenant', 'id'],
    references: { parent: { columns: ['upTenant', 'up'], table: 'tree', onDelete } },
  });

tableTest('deletePrefix: it counts the rows of the prefix that its cascades delete', async (client) => {
  const tree = await client.table(treeWith('cascade'));
  const prng = new Prng(1);
  const draw = (id: number) => ({ upTenant: 1, up: prng.int(0, 3) === 0 ? null : prng.int(0, id + 1) % 300 });
  await tree.insert([1, 2].flatMap((tenant) => Array.from({ length: 300 }, (_, id) => ({ tenant, id, ...draw(id) }))));
  assert.equal(await tree.deletePrefix([1]), 300);
  assert.equal(await tree.filter({ tenant: 1 }).count(), 0);
  assert.ok((await tree.count()) < 300);
});

tableTest('deletePrefix: it advises a transaction if a later batch restricts an earlier one', async (client) => {
  const tree = await client.table(treeWith('restrict'));
  await tree.insert(Array.from({ length: 300 }, (_, id) => ({ tenant: 1, id, upTenant: 1, up: 0 })));
  await assert.rejects(tree.deletePrefix([1]), { name: 'ConstraintError', message: /call it in a transaction/ });
  assert.equal(await client.transaction((txn) => tree.within(txn).deletePrefix([1])), 300);
  await tree.insert([1, 2].map((tenant) => ({ tenant, id: 0, upTenant: 1, up: 0 })));
  await assert.rejects(tree.deletePrefix([1]), { message: /cannot be deleted$/ });
});

tableTest('exclusions: a row that is written after its expiry must not overlap a live one', async (client) => {
  const holds = await client.table({
    name: 'holds',
    columns: { id: 'int', from: 'int', to: 'int', until: 'datetime?' },
    primaryKey: 'id',
    ttl: { column: 'until' },
    exclusions: { free: { equal: [], range: ['from', 'to'] } },
  });
  await holds.insert({ id: 1, from: 0, to: 9, until: new Date(0) });
  await holds.insert({ id: 2, from: 0, to: 9 });
  await assert.rejects(holds.insert({ id: 3, from: 1, to: 2, until: new Date(0) }), ConstraintError);
  await holds.dropTtl();
  assert.equal(await holds.count(), 1);
});
