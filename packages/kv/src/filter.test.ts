/** In `filter` and `patch`, nothing that was parsed from JSON acts as an operator. */
import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { defineTable, type Filter, op } from './index.ts';
import { startScenarios } from './testing/scenarios.ts';

const { scenario } = await startScenarios();

const USERS = defineTable({
  name: 'users',
  columns: { id: 'int', token: 'text?', credits: 'int', notes: 'json?' },
  primaryKey: 'id',
  uniqueIndexes: { byToken: ['token'] },
});
const ROWS = [null, 'a', 'a%', 'a_c', 'abc', 'x\\y'].map((token, id) => ({ id, token, credits: 10 * id, notes: null }));
const NAMES = [
  '=',
  '<>',
  '>',
  '>=',
  'in',
  'like',
  'between',
  'and',
  'or',
  'not',
  'increment',
  'test',
  'condition',
  'amount',
  'token',
  '__proto__',
];
const { json } = fc.letrec((tie) => ({
  json: fc.oneof(
    { maxDepth: 2 },
    fc.constantFrom(null, '', 'a', '%', 0, 1, 10, true),
    fc.array(tie('json'), { maxLength: 2 }),
    fc.dictionary(fc.constantFrom(...NAMES), tie('json'), { maxKeys: 1 }),
  ),
}));
const BODIES: never[] = [
  undefined,
  ...(await fc.sample(json, { numRuns: 150, seed: 1 })).map((one) => JSON.parse(JSON.stringify(one))),
] as never[];

/** Returns undefined if the call is rejected as invalid. */
async function outcomeOf<T>(call: () => Promise<T>): Promise<T | undefined> {
  try {
    return await call();
  } catch (error) {
    assert.equal((error as Error).name, 'InvalidArgumentError');
    return undefined;
  }
}

scenario('filter: a drawn body selects only the rows that have it as their value', async (db) => {
  const users = await db.table(USERS);
  await users.upsert(ROWS);
  for (const body of BODIES) {
    const text = JSON.stringify(body);
    const isText = typeof body === 'string';
    const equal = isText ? ROWS.filter(({ token }) => token === body) : undefined;
    for (const make of [() => ({ token: body }), () => op.or({ token: body }), () => ({ token: op.in([body]) })]) {
      assert.deepEqual(await outcomeOf(() => users.filter(make()).all()), equal, text);
    }
    const others = isText ? ROWS.filter(({ token }) => token !== null && token !== body).length : undefined;
    assert.equal(await outcomeOf(() => users.filter({ token: op.ne(body) }).count()), others, text);
    const starting = isText ? ROWS.filter(({ token }) => token?.startsWith(body)).length : undefined;
    assert.equal(await outcomeOf(() => users.filter({ token: op.startsWith(body) }).count()), starting, text);
    const whole = await outcomeOf(() => users.filter(body).all());
    const named = Object.entries(whole === undefined ? {} : body);
    assert.ok(
      named.every(([name, value]) => name === 'token' && typeof value === 'string'),
      text,
    );
    const found = await outcomeOf(() => users.get(body));
    assert.ok(found === undefined || found.id === [body].flat()[0], text);
  }
});

scenario('patch: a drawn body is stored as it is, or rejected', async (db) => {
  const users = await db.table({ ...USERS, name: 'patched' });
  for (const [i, body] of BODIES.entries()) {
    await users.upsert({ id: 1, credits: 5 });
    await outcomeOf<unknown>(() =>
      i % 2 ? users.patch(1, { credits: body }) : users.filter({ id: 1 }).patch({ credits: body }),
    );
    await users.patch(1, { notes: body });
    const { credits, notes } = (await users.get(1)) ?? {};
    assert.deepEqual([credits, notes], [typeof body === 'number' ? body : 5, body ?? null]);
  }
  await users.upsert({ id: 1, credits: 5 });
  await assert.rejects(users.patch(1, { credits: { increment: 1 } as never }), /is not a valid int/);
  assert.deepEqual(await users.patch(1, { credits: op.increment(-2) }, { returning: ['credits'] }), { credits: 3 });
  await assert.rejects(users.patch(1, { notes: op.increment(1) as never }), /only change a stored number/);
});

scenario('filter: each operator selects its rows', async (db) => {
  const users = await db.table(USERS);
  await users.upsert(ROWS);
  const cases: [Filter<typeof USERS>, number[]][] = [
    [{ credits: op.lt(10) }, [0]],
    [{ credits: op.lte(10) }, [0, 1]],
    [{ credits: op.gt(40) }, [5]],
    [{ credits: op.gte(40) }, [4, 5]],
    [{ credits: op.between(10, 20) }, [1, 2]],
    [{ token: op.isNull() }, [0]],
    [{ token: op.like('a_c') }, [3, 4]],
    [{ token: op.contains('_') }, [3]],
    [{ token: op.contains('\\') }, [5]],
    [op.not({ token: op.isNotNull() }), [0]],
    [op.or({ id: 1 }, op.and({ id: op.gt(2) }, { id: op.lt(4) })), [1, 3]],
  ];
  for (const [filter, ids] of cases)
    assert.deepEqual(
      (await users.filter(filter).orderBy('id').toArray()).map(({ id }) => id),
      ids,
    );
  const prices = await db.table({ name: 'prices', columns: { price: 'decimal(4,2)' }, primaryKey: 'price' });
  await assert.rejects(prices.get(JSON.parse('{"toString":1}')), { name: 'InvalidArgumentError' });
});

scenario('filter: no method takes plain operators, and neither does the result of updateRows', async (db) => {
  const users = await db.table(USERS);
  await users.upsert(ROWS);
  for (const target of [users, users.filter({})]) assert.ok(!('where' in target || 'update' in target));
  const before = await users.all();
  const change = () => JSON.parse('{"credits": {"increment": 1}}');
  const migrated = db.migrate([{ name: 'plain', up: (m) => m.updateRows(USERS.name, change, { id: 'add' }) }]);
  await assert.rejects(migrated, /is not a valid int/);
  assert.deepEqual(await users.all(), before);
});

scenario('filter: a query with a long list of keys follows the earlier calls on its rows', async (db) => {
  const orders = await db.table({ name: 'orders', columns: { id: 'int', state: 'text' }, primaryKey: 'id' });
  const ids = Array.from({ length: 2500 }, (_, id) => id);
  const chosen = orders.filter({ id: op.in(ids) });
  const [, updated] = await Promise.all([
    orders.insert(ids.map((id) => ({ id, state: 'new' }))),
    chosen.patch({ state: 'paid' }),
  ]);
  assert.deepEqual([updated, (await chosen.explain()).access], [ids.length, 'primary key']);
});

scenario('filter: a combination serves as a check, and its misuse is named', async (db) => {
  const checks = { hasToken: op.or({ credits: 0 }, { token: op.isNotNull() }) };
  const users = await db.table(
    defineTable({ ...USERS, name: 'checked', checks: { ...checks, some: op.not({ id: 0 }) } }),
  );
  await assert.rejects(users.insert({ id: 1, credits: 1 }), { name: 'ConstraintError' });
  assert.throws(() => users.filter({ id: 1, ...op.or({ id: 1 }, { id: 2 }) }), /cannot be spread/);
  assert.throws(() => op.not(op.in([5]) as never), /take whole filters/);
});
