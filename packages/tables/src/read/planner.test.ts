/**
 * Drawn queries on skewed tables. Every possible plan must return what SQLite returns, and the planner may read only a small
 * multiple of the keys of the best one.
 */
import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { mock, test } from 'node:test';
import { concatBytes, latin1, Prng } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';
import {
  drawIndexes,
  drawQuery,
  drawRows,
  SKEWED_COLUMNS,
  sqliteTable,
} from '../../../../tests/support/drawn-queries.ts';
import { op, plainFilter } from '../definition/filter.ts';
import { orderedInt } from '../definition/table-keys.ts';
import { QueryRun } from '../query/query-run.ts';
import { tableTest } from '../testing/table-test.ts';
import { accessesOf, unionOf } from './candidates.ts';
import { restrictionsOf } from './restrictions.ts';
import { RowSource } from './row-source.ts';
import { readAll, readerOf } from './table-read.ts';

const ROWS = 2500;
/** The race quadruples its budget, and counts from the start in each round. Its first round has a fixed size. */
const [FACTOR, ALLOWANCE] = [10, 400];
const SEEDS = process.env['PLANNER_SEEDS']?.split(',').map(Number) ?? [1, 2, 3, 4];

for (const seed of SEEDS) {
  test(`planner: drawn queries match SQLite with every plan, and read little more than the best (seed ${seed})`, async (t) => {
    const prng = new Prng(seed);
    const cluster = await TestCluster.start();
    t.after(() => cluster.stop());
    const opened = t.mock.method(QueryRun, 'open');
    const work = async (): Promise<void> => {
      const client = await cluster.client();
      const primaryKey = seed % 3 === 0 ? ['team', 'id'] : 'id';
      const indexes = drawIndexes(prng);
      const uniqueIndexes = { byCode: ['code'] };
      const definition = { name: 'things', columns: SKEWED_COLUMNS, primaryKey, indexes, uniqueIndexes };
      const stored = await client.table(
        definition as { name: string; columns: typeof SKEWED_COLUMNS; primaryKey: 'id' },
      );
      const rows = drawRows(prng, ROWS);
      await stored.insert(rows);
      using sqlite = new DatabaseSync(':memory:');
      sqliteTable(sqlite, rows, {});
      // With some seeds, a transaction has changed rows, or the table and its indexes have several regions.
      const txn = seed % 4 === 0 ? await client.begin() : undefined;
      const table = txn === undefined ? stored : stored.within(txn);
      if (txn !== undefined) {
        await table.filter(plainFilter({ id: { between: [100, 160] } })).patch({ owner: 1, state: 'new', due: null });
        await table.filter(plainFilter({ id: { between: [150, 200] } })).delete();
        sqlite.exec(`UPDATE things SET owner = 1, state = 'new', due = NULL WHERE id BETWEEN 100 AND 160;
          DELETE FROM things WHERE id BETWEEN 150 AND 200`);
      }
      await table.first();
      const { layout } = (await opened.mock.calls.at(-1)?.result)?.source ?? assert.fail();
      for (const prefix of seed % 2 === 0 ? [layout.rowPrefix, ...layout.indexes.map((index) => index.prefix)] : []) {
        const flag = prefix === layout.rowPrefix && layout.hasIntHandles ? [] : [3];
        for (const at of [3n, 700n])
          cluster.split(latin1(encodeBytes(concatBytes(prefix, Uint8Array.from(flag), orderedInt(at)))));
      }
      cluster.reportToPd();

      for (let i = 0; i < 40; i++) {
        const drawn = drawQuery(prng, rows);
        const about = `${drawn.sql.slice(0, 600)} with ${JSON.stringify(indexes)}`;
        const expected = sqlite
          .prepare(drawn.sql)
          .all()
          .map((row) => ({ ...row }));
        const allowed = new Set(
          sqlite
            .prepare(`SELECT id FROM things WHERE ${drawn.where}`)
            .all()
            .map(({ id }) => id),
        );
        const check = (found: readonly Record<string, unknown>[], plan: string): void => {
          const sortKeys = (all: typeof found) =>
            all.map((row) => drawn.order.map(([name]) => String(row[name]).toLowerCase()));
          assert.deepEqual(sortKeys(found), sortKeys(expected), `${plan}: ${about}`);
          assert.equal(new Set(found.map(({ id }) => id)).size, found.length, `${plan}: ${about}`);
          assert.ok(
            found.every(({ id }) => allowed.has(id as number)),
            `${plan}: ${about}`,
          );
          const byId = (all: typeof found) => all.toSorted((a, b) => Number(a['id']) - Number(b['id']));
          if (drawn.limit === undefined) assert.deepEqual(byId(found), byId(expected), `${plan}: ${about}`);
        };
        const query = drawn.on(table);
        check(await query.all(), 'the chosen plan');
        const { keysRead = 0, rowsReturned, ...chosen } = await query.explain({ analyze: true });
        assert.equal(rowsReturned, expected.length);

        const run = (await opened.mock.calls.at(-1)?.result) ?? assert.fail();
        const restrictions = restrictionsOf(run.query.terms);
        const union = unionOf(run.source, run.query, restrictions) ?? [];
        const plans = accessesOf(run.source, run.query, restrictions, []).map((access) => [access]);
        for (const at of union.length > 0 ? [0, -1] : [])
          plans.push(union.map(({ accesses }) => accesses.at(at) ?? assert.fail()));
        let best = Number.POSITIVE_INFINITY;
        for (const accesses of plans) {
          const meter = (run.source.meter = { keys: 0 });
          const reader = readerOf(
            run.source,
            run.query,
            accesses.map((access) => ({ access })),
          );
          check(
            await run.output(await readAll(reader)),
            accesses.map(({ index, order }) => `${index?.name} ${order}`).join(),
          );
          best = Math.min(best, meter.keys + accesses.reduce((sum, { rangeCount }) => sum + rangeCount, 0));
        }
        // Without an order, a plan that finds its rows early is merely lucky.
        const isLuck = drawn.limit !== undefined && drawn.order.length === 0 && plans.length > 1;
        assert.ok(
          isLuck || keysRead <= FACTOR * best + ALLOWANCE,
          `${keysRead} for ${best} keys: ${about}: ${JSON.stringify(chosen)}`,
        );

        const filtered = table.filter(drawn.filter);
        const aggregates = (list: string) => ({
          ...sqlite.prepare(`SELECT ${list} FROM things WHERE ${drawn.where}`).get(),
        });
        assert.deepEqual(
          await filtered.aggregate({ n: 'count', sum: { sum: 'owner' } }),
          aggregates('count(*) n, sum(owner) sum'),
          about,
        );
        assert.deepEqual(
          await filtered.aggregate({ a: { min: 'due' }, b: { max: 'id' } }),
          aggregates('min(due) a, max(id) b'),
          about,
        );
        if (drawn.order.length === 0 || i % 2 === 0) continue;
        let sorted = filtered;
        for (const [name, direction] of drawn.order) sorted = sorted.orderBy(name, direction);
        const first = await sorted.page({ limit: 7 });
        const rest = first.cursor === undefined ? [] : (await sorted.page({ limit: 7, cursor: first.cursor })).rows;
        const total = [...drawn.order, ...[primaryKey].flat().map((name) => [name, drawn.order.at(-1)?.[1]])];
        const pages = sqlite.prepare(
          `SELECT id FROM things WHERE ${drawn.where} ORDER BY ${total.map((one) => one.join(' '))} LIMIT 14`,
        );
        assert.deepEqual(
          [...first.rows, ...rest].map(({ id }) => id),
          pages.all().map(({ id }) => id),
          about,
        );
      }
      await txn?.rollback();
    };
    await cluster.until(work(), Number.POSITIVE_INFINITY);
  });
}

tableTest('planner: a prefix uses an index under every collation, and finds what a scan finds', async (client) => {
  const words = [
    'a',
    'a ',
    'A b',
    'a\u00a0',
    'a\u00a0b',
    'a\0',
    'ä',
    'Äb',
    'ß',
    'ssa',
    'a_b',
    'a%',
    'a\\',
    '😀',
    '😁x',
    'b',
    '',
    '\u{10ffff}',
  ];
  for (const collation of ['0900_bin', 'general_ci', 'unicode_ci', '0900_ai_ci']) {
    const type = `text collate utf8mb4_${collation}` as 'text';
    const table = await client.table({
      name: collation,
      columns: { id: 'int', a: type, b: type },
      primaryKey: 'id',
      indexes: { byA: ['a'] },
    });
    await table.insert(words.map((word, id) => ({ id, a: word, b: word })));
    for (const like of words.flatMap((word) => [`${word}%`, `${word.replace(/[\\%_]/g, '\\$&')}%`, `${word}_`])) {
      const ids = async (condition: object) =>
        (await table.filter(plainFilter(condition)).all()).map(({ id }) => id).sort();
      assert.deepEqual(await ids({ a: { like } }), await ids({ b: { like } }), `${collation} ${like}`);
      assert.deepEqual(
        await ids({ not: { a: { like } } }),
        await ids({ not: { b: { like } } }),
        `${collation} ${like}`,
      );
    }
    const { index, keysRead } = await table.filter(plainFilter({ a: { like: 'b%' } })).explain({ analyze: true });
    assert.deepEqual([index, keysRead], ['byA', 2]);
  }
});

tableTest('planner: counts, extrema and related rows read only the keys that they need', async (client) => {
  const indexes = { byState: ['state'], byDue: ['due'], byTeam: ['team', 'due'] } as const;
  const things = await client.table({ name: 'things', columns: SKEWED_COLUMNS, primaryKey: 'id', indexes });
  const rows = drawRows(new Prng(5), 2000);
  await things.insert(rows);
  using _ = { [Symbol.dispose]: () => mock.restoreAll() };
  const noted = mock.method(RowSource.prototype, 'noteKeys');
  const open = QueryRun.open;
  mock.method(QueryRun, 'open', async (...args: Parameters<typeof open>) => {
    const run = await open(...args);
    run.source.meter = { keys: 0 };
    return run;
  });
  const measured = async <T>(call: Promise<T>): Promise<[T, number]> => {
    noted.mock.resetCalls();
    return [await call, noted.mock.calls.reduce((sum, { arguments: [keys] }) => sum + keys, 0)];
  };
  const closed = rows.filter(({ state }) => state === 'closed');
  assert.deepEqual(await measured(things.filter({ state: 'closed' }).count()), [closed.length, closed.length]);
  assert.deepEqual(await measured(things.max('due')), [Math.max(...rows.map(({ due }) => due ?? 0)), 1]);
  assert.deepEqual(await measured(things.min('due')), [Math.min(...rows.map(({ due }) => due ?? 1e9)), 1]);
  const newest = things.orderBy('due', 'desc').limit(3);
  const [found, keys] = await measured(things.limit(5).includeMany('peers', newest, { team: 'team' }).all());
  const dues = (team: number) =>
    rows.flatMap((row) => (row.team === team ? [row.due ?? -1] : [])).sort((a, b) => b - a);
  assert.deepEqual(
    found.map(({ peers }) => peers.map(({ due }) => due)),
    found.map(({ team }) => dues(team).slice(0, 3)),
  );
  assert.ok(keys <= 5 + 5 * 6, `${keys} keys`);
  await using txn = await client.begin();
  await things.within(txn).patch(7, { score: 1 });
  assert.ok(((await things.within(txn).limit(3).explain({ analyze: true })).keysRead ?? 0) <= 6);
  const wide = await things.filter({ state: 'closed' }).explain();
  assert.deepEqual(
    [wide.access, wide.estimates.map(({ index, keys }) => [index, keys])],
    [
      'full scan',
      [
        ['byState', closed.length],
        [undefined, 2000],
      ],
    ],
  );
});

tableTest('groupBy: takes days and months, and a condition, an order and a limit of its results', async (client) => {
  const columns = {
    id: 'int',
    at: 'datetime?',
    on: 'date',
    cents: 'int',
    price: 'decimal(6,2)',
    big: 'bigint',
  } as const;
  const sales = await client.table({ name: 'sales', columns, primaryKey: 'id' });
  const times = ['2027-01-31T23:59:59.999Z', '2027-02-01T00:00Z', '2027-02-01T12:00Z', '2027-02-03T00:00Z', null];
  const row = (at: string | null, id: number) => ({
    id,
    at: at === null ? null : new Date(at),
    on: at?.slice(0, 10) ?? '0001-01-01',
    cents: id + 1,
    price: `${9 + id}.50`,
    big: 2n ** 62n,
  });
  await sales.insert(times.map(row));
  const totals = { rows: 'count', cents: { sum: 'cents' } } as const;
  assert.deepEqual(await sales.groupBy({ month: 'at' }).aggregate(totals), [
    { month: null, rows: 1, cents: 5 },
    { month: '2027-01', rows: 1, cents: 1 },
    { month: '2027-02', rows: 3, cents: 9 },
  ]);
  const days = sales.groupBy({ day: 'on' });
  const daysOf = (found: readonly { day: string }[]) => found.map(({ day }) => day);
  assert.deepEqual(daysOf(await days.aggregate(totals, { orderBy: { cents: 'desc' }, limit: 3 })), [
    '0001-01-01',
    '2027-02-01',
    '2027-02-03',
  ]);
  assert.deepEqual(daysOf(await days.aggregate(totals, { having: { rows: op.gt(1) } })), ['2027-02-01']);
  assert.deepEqual(daysOf(await days.aggregate(totals, { having: op.or({ cents: 1 }, { day: op.lt('2') }) })), [
    '0001-01-01',
    '2027-01-31',
  ]);
  const exact = { price: { sum: 'price' }, mean: { avg: 'price' }, big: { sum: 'big' } } as const;
  const options = { having: { mean: op.gt('9.5') }, orderBy: { big: 'desc', price: 'asc' } } as const;
  assert.deepEqual(daysOf(await days.aggregate(exact, options)), ['2027-02-01', '2027-02-03', '0001-01-01']);
  for (const [wrong, message] of [
    [{ having: { cent: 1 } }, /no result "cent"/],
    [{ having: { rows: { '>': 1 } } }, /expected a value or an operator/],
    [{ having: { day: op.startsWith('2') } }, /cannot test a pattern/],
    [{ orderBy: 'cents' }, /expected an object/],
    [{ orderBy: { cents: 'down' } }, /direction/],
    [{ limit: -1 }, /non-negative/],
    [{ top: 1 }, /top/],
  ] as const)
    await assert.rejects(days.aggregate(totals, wrong as never), message);
  await assert.rejects(sales.groupBy({ day: 'cents' } as never).aggregate(totals), /has no day/);
  await assert.rejects(sales.groupBy({ week: 'at' } as never).aggregate(totals), /expected a column name/);
  await assert.rejects(sales.groupBy({ day: 'at' }, { day: 'on' }).aggregate(totals), /two properties/);
});
