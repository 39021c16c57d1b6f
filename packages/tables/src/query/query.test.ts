/** Random queries over random rows must match a reference implementation, wherever the region boundaries are. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { concatBytes, latin1 } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import * as fc from 'fast-check';
import { coreOf } from '../../../../tests/support/client/internals.ts';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';
import { plainFilter } from '../definition/filter.ts';
import { orderedInt, rowPrefix } from '../definition/table-keys.ts';

const COLUMNS = {
  id: 'int',
  name: 'text collate utf8mb4_0900_ai_ci',
  big: 'bigint?',
  real: 'real?',
  price: 'decimal(8,2)?',
  text: 'text?',
  bytes: 'bytes?',
  flag: 'boolean?',
  day: 'date?',
  at: 'datetime?',
  span: 'duration?',
  json: 'json?',
} as const;
type Name = keyof typeof COLUMNS;
type Plain = Readonly<Record<string, unknown>>;

const VALUES: Readonly<Record<Name, fc.Arbitrary<unknown>>> = {
  id: fc.integer({ min: -9, max: 9 }),
  name: fc.constantFrom('', 'a', 'A', 'b', 'Ab', 'aB', 'abcdefgh', 'ABCDEFGHi'),
  big: fc.constantFrom(-(2n ** 63n), -1n, 0n, 7n, 2n ** 53n + 1n),
  real: fc.constantFrom(-1e300, -0.5, -0, 0, 0.25, 3),
  price: fc.constantFrom('-999999.99', '-1.50', '0.00', '0.05', '12.34', '100000.00'),
  text: fc.constantFrom('', 'a', 'a ', 'A', 'b%', 'é', '\uffee', '😀', 'twelve bytes'),
  bytes: fc.constantFrom(new Uint8Array(), Uint8Array.of(0), Uint8Array.of(0, 255), new Uint8Array(9).fill(255)),
  flag: fc.boolean(),
  day: fc.constantFrom('0001-01-01', '1815-12-10', '2024-02-29', '9999-12-31'),
  at: fc.constantFrom(-6e13, -1, 0, 1_700_000_000_123, 2e14).map((ms) => new Date(ms)),
  span: fc.constantFrom(-3_020_399_000, -1, 0, 86_400_000),
  json: fc.constantFrom<unknown>(1, 'a', [1, { b: null }], {}),
};

const names = Object.keys(COLUMNS) as Name[];
const isNullable = (name: Name): boolean => COLUMNS[name].endsWith('?');
const row = fc.record(
  Object.fromEntries(names.map((name) => [name, isNullable(name) ? fc.option(VALUES[name]) : VALUES[name]])),
);

// The reference implementation

function key(name: string, value: unknown): string | number | bigint | Uint8Array {
  if (name === 'price') return Number(value);
  if (name === 'name') return String(value).toLowerCase();
  if (name === 'text') return Buffer.from(String(value));
  return value instanceof Date ? value.getTime() : (value as number);
}

/** Nulls first. */
function compare(name: string, a: unknown, b: unknown): number {
  if (a === null || b === null) return a === b ? 0 : a === null ? -1 : 1;
  const [first, second] = [key(name, a), key(name, b)];
  if (first instanceof Uint8Array) return Buffer.compare(first, second as Uint8Array);
  return first < second ? -1 : first > second ? 1 : 0;
}

/** Returns undefined if the condition is neither true nor false. */
type Truth = boolean | undefined;
interface Wanted {
  readonly condition: object;
  readonly holds: (row: Plain) => Truth;
}

const all = (truths: readonly Truth[]): Truth =>
  truths.includes(false) ? false : truths.includes(undefined) ? undefined : true;
const not = (truth: Truth): Truth => (truth === undefined ? undefined : !truth);

const OPERATORS = ['=', '<>', '<', '<=', '>', '>='] as const;
const MEANINGS: Readonly<Record<(typeof OPERATORS)[number], (order: number) => boolean>> = {
  '=': (order) => order === 0,
  '<>': (order) => order !== 0,
  '<': (order) => order < 0,
  '<=': (order) => order <= 0,
  '>': (order) => order > 0,
  '>=': (order) => order >= 0,
};

const comparable = fc.constantFrom(...names.filter((name) => name !== 'json'));
const comparison: fc.Arbitrary<Wanted> = comparable.chain((name) =>
  fc.tuple(fc.constantFrom(...OPERATORS), VALUES[name]).map(([operator, value]) => ({
    condition: { [name]: { [operator]: value } },
    holds: (found) => (found[name] === null ? undefined : MEANINGS[operator](compare(name, found[name], value))),
  })),
);
const listed: fc.Arbitrary<Wanted> = comparable.chain((name) =>
  fc.array(VALUES[name], { minLength: 1, maxLength: 3 }).map((list) => ({
    condition: { [name]: { in: list } },
    holds: (found) =>
      found[name] === null ? undefined : list.some((value) => compare(name, found[name], value) === 0),
  })),
);
const between: fc.Arbitrary<Wanted> = comparable.chain((name) =>
  fc.tuple(VALUES[name], VALUES[name]).map(([from, to]) => ({
    condition: { [name]: { between: [from, to] } },
    holds: (found) =>
      found[name] === null ? undefined : compare(name, found[name], from) >= 0 && compare(name, found[name], to) <= 0,
  })),
);
const nothing: fc.Arbitrary<Wanted> = fc
  .tuple(fc.constantFrom(...names.filter(isNullable)), fc.boolean())
  .map(([name, isNull]) => ({
    condition: { [name]: isNull ? null : { '<>': null } },
    holds: (found) => (found[name] === null) === isNull,
  }));
const like: fc.Arbitrary<Wanted> = fc.constantFrom('a%', '%b', '_', 'b\\%', '%').map((pattern) => {
  const wanted = { 'a%': /^a/s, '%b': /b$/s, _: /^.$/su, 'b\\%': /^b%$/s, '%': /^/ }[pattern] as RegExp;
  return {
    condition: { text: { like: pattern } },
    holds: ({ text }) => (text === null ? undefined : wanted.test(text as string)),
  };
});
const simple = fc.oneof(comparison, comparison, listed, between, nothing, like);
const few = fc.array(simple, { minLength: 1, maxLength: 3 });
const joined: fc.Arbitrary<Wanted> = fc.tuple(fc.constantFrom('and', 'or', 'not'), few).map(([word, parts]) => {
  const conditions = parts.map(({ condition }) => condition);
  const truths = (found: Plain): Truth[] => parts.map(({ holds }) => holds(found));
  if (word === 'and') return { condition: { and: conditions }, holds: (found) => all(truths(found)) };
  if (word === 'or') {
    return { condition: { or: conditions }, holds: (found) => not(all(truths(found).map(not))) };
  }
  return { condition: { not: { and: conditions } }, holds: (found) => not(all(truths(found))) };
});

const query = fc.record({
  wanted: fc.array(fc.oneof(simple, joined), { maxLength: 3 }),
  order: fc.array(fc.tuple(comparable, fc.constantFrom('ascending' as const, 'descending' as const)), { maxLength: 2 }),
  limit: fc.option(fc.nat(12)),
  groups: fc.uniqueArray(comparable, { maxLength: 2 }),
});

const table = fc.record({
  primaryKey: fc.constantFrom<Name | readonly [Name, Name]>('id', 'id', ['name', 'id']),
  indexes: fc.array(fc.uniqueArray(comparable, { minLength: 1, maxLength: 3 }), { maxLength: 2 }),
  rows: fc.array(row, { maxLength: 25 }),
  /** Whether the query runs in the transaction that wrote the rows, before it commits. */
  isInside: fc.boolean(),
  splits: fc.uniqueArray(VALUES.id as fc.Arbitrary<number>, { maxLength: 3 }),
});

test('query: random queries over random rows match a reference implementation', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  // Requests to regions that have moved are retried after a backoff.
  const run = <T>(answer: Promise<T>): Promise<T> => cluster.until(answer);
  await client.table({ name: 'first', columns: { id: 'int' }, primaryKey: 'id' });
  let tables = 1;
  const property = fc.property(table, fc.array(query, { minLength: 1, maxLength: 8 }), async (given, queries) => {
    const { primaryKey, indexes, splits, isInside } = given;
    coreOf(client).limitBatchSize(tables % 4 || undefined);
    const made = await run(
      client.table({
        name: `things ${++tables}`,
        columns: COLUMNS,
        primaryKey: primaryKey as 'id',
        indexes: Object.fromEntries(indexes.map((columns, i) => [`index${i}`, columns as [Name]])),
      }),
    );
    const txn = await client.begin();
    const things = isInside ? made.within(txn) : made;
    const keyOfRow = (found: Plain): string =>
      [primaryKey]
        .flat()
        .map((name) => String(key(name, found[name])))
        .join('/');
    const rows = [...new Map((given.rows as Plain[]).map((one) => [keyOfRow(one), one])).values()];
    await run(things.upsert(given.rows as never));
    // Table IDs are allocated sequentially.
    for (const id of splits) {
      const border = latin1(encodeBytes(concatBytes(rowPrefix(2 ** 40 + tables), orderedInt(BigInt(id)))));
      if (cluster.regionOf(border).start !== border) cluster.split(border);
    }
    cluster.reportToPd();
    for (const { wanted, order, limit, groups } of queries) {
      let asked = things.filter({});
      for (const { condition } of wanted) asked = asked.filter(plainFilter(condition));
      const kept = rows.filter((found) => all(wanted.map(({ holds }) => holds(found))) === true);
      const stored = (found: Plain): Plain => ({ ...found, real: Object.is(found['real'], -0) ? 0 : found['real'] });

      let sorted = asked;
      const full = [...order, ['name', 'ascending'], ['id', 'ascending']] as const;
      for (const [name, direction] of full) sorted = sorted.orderBy(name, direction);
      if (limit !== null) sorted = sorted.limit(limit);
      const inOrder = kept.toSorted((a, b) => {
        for (const [name, direction] of full) {
          const found = compare(name, a[name], b[name]);
          if (found !== 0) return direction === 'ascending' ? found : -found;
        }
        return 0;
      });
      assert.deepEqual(await run(sorted.all()), inOrder.slice(0, limit ?? undefined).map(stored));

      // Only these columns are needed, so an index may answer alone.
      for (const [name, direction] of [...order, ...indexes.map(([first]) => [first as Name, 'descending'] as const)]) {
        const found = await run(
          asked
            .orderBy(name, direction)
            .select(name)
            .limit(limit ?? 100)
            .all(),
        );
        const sign = direction === 'ascending' ? 1 : -1;
        const expected = kept.map((one) => one[name]).sort((a, b) => sign * compare(name, a, b));
        const namesOf = (values: readonly unknown[]): string[] => values.map((value) => groupName(name, value));
        assert.deepEqual(namesOf(found.map((one) => one[name])), namesOf(expected.slice(0, limit ?? undefined)));
        assert.ok(found.every((one) => kept.some((row) => isDeepStrictEqual(stored(row)[name], one[name]))));
      }

      const limited = limit === null ? asked : asked.limit(limit);
      assert.equal((await run(limited.all())).length, Math.min(limit ?? kept.length, kept.length));

      const aggregates = { rows: 'count', sum: { sum: 'id' }, least: { min: 'big' }, last: { max: 'at' } } as const;
      const found = await run(asked.groupBy(...groups).aggregate(aggregates));
      const byGroup = Map.groupBy(kept, (one) => groups.map((name) => groupName(name, one[name])).join('/'));
      if (groups.length === 0 && kept.length === 0) byGroup.set('', []);
      assert.equal(found.length, byGroup.size);
      for (const result of found) {
        const group = byGroup.get(groups.map((name) => groupName(name, result[name])).join('/')) ?? [];
        const values = (name: Name): unknown[] =>
          group
            .map((one) => one[name])
            .filter((value) => value !== null)
            .sort((a, b) => compare(name, a, b));
        const sum = group.length === 0 ? null : group.reduce((before, { id }) => before + (id as number), 0);
        const { rows: count, sum: total, least, last } = result;
        assert.deepEqual([count, total], [group.length, sum]);
        assert.deepEqual([least, last], [values('big')[0] ?? null, values('at').at(-1) ?? null]);
      }
    }
    await txn.rollback();
  });
  await fc.assert(property, { numRuns: 60 });
  await cluster.stop();
});

function groupName(name: Name, value: unknown): string {
  if (value === null) return 'null';
  const found = key(name, value);
  return `=${found instanceof Uint8Array ? Buffer.from(found).toString('hex') : String(found)}`;
}
