// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import * as fc from 'fast-check';
import { COLUMN_TYPES, readBack, SCALAR, VALUE } from '../../../tests/support/drawn-values.ts';
import { type Filter, InvalidArgumentError, type Key, op, open } from './index.ts';

const MIB = 2 ** 20;

/** Returns whether the call was accepted. Any other failure than InvalidArgumentError fails the test. */
async function accepts(call: () => unknown): Promise<boolean> {
  try {
    await call();
    return true;
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error;
    assert.ok(error.message.length < 3000, 'the message does not grow with the value');
    return false;
  }
}

function nested(depth: number, wrap: (inner: unknown) => unknown): unknown {
  return Array.from({ length: depth }).reduce(wrap, 1);
}

/** These exceed every limit. Encoding most of them would exhaust the heap or the stack, or take minutes. */
const HUGE = [
  'x'.repeat(64 * MIB),
  Buffer.alloc(64 * MIB),
  1n << 400_000_000n,
  new Array(2 ** 32 - 1),
  nested(100_000, (inner) => [inner]),
  nested(60, (inner) => ({ a: inner, b: inner })),
];

test('values: a column returns what it was given, also as a key and in a filter, or rejects it', async () => {
  await using db = await open(':memory:');
  for (const [seed, type] of COLUMN_TYPES.entries()) {
    const table = await db.table({ name: `v${seed}`, columns: { id: 'int', v: `${type}?` }, primaryKey: 'id' });
    const columns = { v: type === 'json' ? 'int' : type };
    const keyed = await db.table({ name: `k${seed}`, columns, primaryKey: 'v' });
    let accepted = 0;
    for (const [id, v] of (await fc.sample(VALUE, { seed, numRuns: 400 })).entries()) {
      const expected = { id, v: v };
      if (await accepts(() => table.insert(expected as never))) {
        accepted++;
        expected.v = readBack(type, v);
        assert.deepEqual(await table.get(id), expected, `${type}: ${inspect(v)}`);
      }
      if (type === 'json') continue;
      const isKey = await accepts(() => keyed.upsert({ v } as never));
      assert.equal(await accepts(() => keyed.filter({ v } as never).explain()), isKey, `${type}: ${inspect(v)}`);
      if (isKey) assert.deepEqual(await keyed.get(v as never), { v: readBack(type, v) });
    }
    assert.ok(accepted > 5, `${type} accepts some values`);
    for (const v of [...HUGE, ...HUGE.map((one) => ({ one: typeof one === 'bigint' ? 1n : one }))]) {
      assert.equal(await accepts(() => table.insert({ id: -1, v } as never)), false);
      assert.equal(await accepts(() => keyed.get([v] as never)), false);
    }
  }
});

test('values: an entry and a raw pair return what they were given, or reject it', async () => {
  await using db = await open(':memory:');
  // Unlike deepEqual, this compares the values of Temporal, and takes a Buffer for its bytes.
  const printed = (value: unknown): string =>
    inspect(value, { depth: null, breakLength: Infinity }).replaceAll('<Buffer 01>', 'Uint8Array(1) [ 1 ]');
  for (const value of await fc.sample(VALUE, { seed: 1, numRuns: 1000 })) {
    if (await accepts(() => db.set('k', value))) assert.equal(printed(await db.get('k')), printed(value));
  }
  for (const [i, part] of (await fc.sample(SCALAR, { seed: 2, numRuns: 500 })).entries()) {
    if (await accepts(() => db.set([i, part] as Key, 1))) {
      const key = [i, readBack('datetime', part)];
      assert.deepEqual(await db.list({ prefix: [i] }).all(), [{ key, value: 1 }]);
      assert.equal(await db.get(key as Key), 1);
    }
    if (await accepts(() => db.client.raw.put('raw', part as string))) {
      const stored = Buffer.from((await db.client.raw.get('raw')) ?? []);
      assert.deepEqual(
        typeof part === 'string' ? stored.toString() : stored,
        typeof part === 'string' ? part : Buffer.from(part as Uint8Array),
      );
    }
  }
  for (const huge of HUGE) {
    for (const call of [
      () => db.set('k', huge),
      () => db.set('k', [huge]),
      () => db.get(['k', huge] as Key),
      () => db.get(huge as Key),
    ])
      assert.equal(await accepts(call), false);
  }
  assert.equal(await accepts(() => db.list({ cursor: 'A'.repeat(64 * MIB) }).all()), false);
  assert.equal(await accepts(() => db.client.raw.get('\ud800')), false);
  assert.equal(await accepts(() => db.client.transaction((txn) => txn.put('\udc00', 'v'))), false);
});

test('limits: what is within a limit works, and what exceeds it is an invalid argument', async () => {
  await using db = await open(':memory:');
  const columns = { id: 'text', a: 'text?', b: 'bytes?', n: 'int?', json: 'json?' } as const;
  const table = await db.table({ name: 't', columns, primaryKey: 'id', indexes: { byA: ['a'] } });
  const wide = (count: number): Promise<unknown> => {
    const names = Array.from({ length: count }, (_, i) => [`c${i}`, 'int'] as const);
    return db.table({ name: 'wide', columns: Object.fromEntries(names), primaryKey: 'c0' });
  };
  const deep = (depth: number): Promise<number> => {
    let filter: Filter<typeof columns> = { n: 1 };
    for (let i = 0; i < depth; i++)
      filter = i % 2 ? op.or<typeof columns>(filter, { n: i }) : op.and<typeof columns>(filter, { id: op.like('%') });
    return table.filter(filter).count();
  };
  const limits: readonly [number, number, (size: number) => unknown][] = [
    [6400, 6500, (size) => table.insert({ id: 'k'.repeat(size) })],
    [6400, 6500, (size) => table.upsert({ id: 'k'.repeat(size) })],
    [6400, 6500, (size) => table.insert({ id: 'a', a: 'k'.repeat(size) })],
    [6400, 6500, (size) => table.patch('a', { a: 'l'.repeat(size) })],
    [2.9 * MIB, 3.1 * MIB, (size) => table.upsert({ id: 'b', b: new Uint8Array(size), json: 'j'.repeat(size) })],
    [65_535, 65_536, (size) => table.upsert({ id: 'b', json: { ['n'.repeat(size)]: 1 } })],
    [500, 501, (size) => table.upsert({ id: 'b', json: nested(size, (inner) => [inner]) as never })],
    [900, 901, deep],
    [5000, 5001, wide],
    [4094, 4095, (size) => db.set('k'.repeat(size), 1)],
    [5.9 * MIB, 6 * MIB, (size) => db.set('k', 'v'.repeat(size))],
  ];
  for (const [within, beyond, call] of limits) {
    assert.equal(await accepts(() => call(beyond)), false, String(call));
    await call(within);
  }
  assert.equal(await accepts(() => op.lt(nested(100_000, (inner) => [inner]))), false);
  assert.equal(
    await accepts(() => nested(60, (inner) => op.or(...((inner === 1 ? [{}] : [inner, inner]) as never[])))),
    false,
  );
  assert.equal(await accepts(() => table.page({ cursor: JSON.parse('{"toString": 1}') })), false);
  assert.equal(await accepts(() => table.filter({ n: op.like(1 as never) } as never).all()), false);
  await table.insert(['x', 'y'].map((id) => ({ id, n: 5e15 })));
  assert.equal(await accepts(() => table.orderBy('id', JSON.parse('{"toString": 1}'))), false);
  assert.equal(await accepts(() => op.in(Array.from({ length: 100_001 }, (_, i) => i))), false);
  const reals = await db.table({ name: 'reals', columns: { id: 'int', r: 'real' }, primaryKey: 'id' });
  await reals.insert([1, 2].map((id) => ({ id, r: Number.MAX_VALUE })));
  await assert.rejects(reals.sum('r'), { name: 'InvalidArgumentError', message: /too large for the type real/ });
  await assert.rejects(table.sum('n'), { name: 'InvalidArgumentError', message: /too large for the type int/ });
});

test('Temporal: instants and dates are taken wherever a Date or a date is, also by the type checker', async () => {
  await using db = await open(':memory:');
  const [at, day] = [Temporal.Instant.from('2030-01-31T12:00:00.123Z'), Temporal.PlainDate.from('2030-01-31')];
  const date = new Date(at.epochMilliseconds);
  const table = await db.table({
    name: 'events',
    columns: { at: 'datetime', day: 'date?', made: 'datetime' },
    primaryKey: 'at',
    defaults: { made: () => at },
  });
  await table.insert({ at });
  await table.patch(at, { day: day.withCalendar('hebrew') });
  const row: { at: Date; day: string | null } | undefined = await table.get(at);
  assert.deepEqual(row, { at: date, day: '2030-01-31', made: date });
  assert.equal(await table.filter({ at: op.between(date, at), day: op.in([day]) }).count(), 1);
  await assert.rejects(table.insert({ at: at.add({ nanoseconds: 1 }) }), /more precise than a millisecond/);
  // @ts-expect-error A date is not an instant.
  await assert.rejects(table.insert({ at: day }), InvalidArgumentError);

  await db.set([at, 1], { at: at.add({ nanoseconds: 1 }), day });
  assert.equal(JSON.stringify(await db.get([date, 1])), '{"at":"2030-01-31T12:00:00.123000001Z","day":"2030-01-31"}');
  assert.equal((await db.list({ prefix: [at] }).all()).length, 1);
  assert.equal(await db.deletePrefix([at]), 1);
  await assert.rejects(db.get(at.add({ nanoseconds: 1 })), /more precise than a millisecond/);

  await using watch = db.client.watch({ prefix: 'w', from: Temporal.Now.instant() });
  await db.client.transaction((txn) => txn.put('w', 'v'));
  assert.equal((await watch[Symbol.asyncIterator]().next()).done, false);
});

test('upsert: omitted columns keep their values with onConflict or if the caller says so', async () => {
  await using db = await open(':memory:');
  const users = await db.table({
    name: 'users',
    columns: { id: 'int', email: 'text', name: 'text', role: 'text', note: 'text?' },
    primaryKey: 'id',
    uniqueIndexes: { byEmail: ['email'] },
    indexes: { byRole: ['role'] },
    generated: { id: 'increment' },
    defaults: { role: 'member' },
  });
  const stored = { id: 1, email: 'a', name: 'Ada', role: 'admin', note: 'x' };
  const [kept, reset] = [
    { ...stored, name: 'B' },
    { ...stored, name: 'B', role: 'member', note: null },
  ];
  for (const [key, options, expected] of [
    [{}, { onConflict: 'byEmail' }, kept],
    [{}, { onConflict: 'byEmail', omitted: 'reset' }, reset],
    [{ id: 1 }, { onConflict: 'id' }, kept],
    [{ id: 1 }, { omitted: 'keep' }, kept],
    [{ id: 1 }, {}, reset],
  ] as const) {
    await users.upsert(stored);
    assert.deepEqual(await users.upsert({ ...key, email: 'a', name: 'B' }, { ...options, returning: true }), expected);
    assert.deepEqual(await users.filter({ role: expected.role }).all(), [expected]);
  }
  const added = await users.upsert({ email: 'c', name: 'C' }, { onConflict: 'byEmail', returning: ['role', 'note'] });
  assert.deepEqual(added, { role: 'member', note: null });
  await users.upsert({ id: 1, note: 'y' } as never, { omitted: 'keep' });
  assert.deepEqual(await users.get(1), { ...reset, note: 'y' });
  await assert.rejects(users.upsert({ id: 99, email: 'z' } as never, { omitted: 'keep' }), /column name is missing/);
});
