/**
 * `npm run bench -- queries [everyday] [drawn]`: queries on 60,000 skewed rows of an embedded database, beside Node's SQLite with
 * the same indexes and prepared statements. `everyday` has fixed queries. `drawn` draws 40 more and their indexes from
 * `BENCH_SEED` (1). The last line of each has the geometric mean and the range of Tessera's CPU time divided by SQLite's.
 */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { Prng } from '@tessera/base';
import { op, open, type Query } from '@tessera/kv';
import {
  drawIndexes,
  drawQuery,
  drawRows,
  type Indexes,
  SKEWED_COLUMNS,
  sqliteTable,
} from '../../tests/support/drawn-queries.ts';
import type { Row } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';

type Things = Query<typeof SKEWED_COLUMNS>;
type Case = readonly [sql: string, run: (things: Things) => Promise<unknown>];

const ROWS = scaled(60_000);
/** V8 compiles on other threads, whose time counts too, so all queries first run for this long in turn. */
const WARM_UP_MS = scaled(20_000);
const WINDOW_MS = scaled(150);
const WINDOWS = 3;
const INDEXES: Indexes = {
  byState: ['state'],
  byOwner: ['owner'],
  byDue: ['due'],
  byName: ['name'],
  byTeam: ['team', 'due'],
};
const TEAMS = Array.from({ length: 20 }, (_, i) => 10 + i);
const IDS = Array.from({ length: ROWS / 30 }, (_, i) => (i * 7919) % ROWS);
const ALL = 'SELECT * FROM things WHERE';

const EVERYDAY: readonly Case[] = [
  [`${ALL} owner = 777`, (things) => things.filter({ owner: 777 }).all()],
  [`${ALL} team = 7`, (things) => things.filter({ team: 7 }).all()],
  [`${ALL} state = 'closed' AND owner = 777`, (things) => things.filter({ state: 'closed', owner: 777 }).all()],
  [`${ALL} owner = 500 OR owner = 900`, (things) => things.filter(op.or({ owner: 500 }, { owner: 900 })).all()],
  [
    `${ALL} owner = 500 OR due = 9000 ORDER BY id DESC LIMIT 20`,
    (things) =>
      things
        .filter(op.or({ owner: 500 }, { due: 9000 }))
        .orderBy('id', 'desc')
        .limit(20)
        .all(),
  ],
  [`${ALL} name LIKE 'abh%'`, (things) => things.filter({ name: op.startsWith('abh') }).all()],
  [
    `${ALL} team = 7 ORDER BY due DESC LIMIT 20`,
    (things) => things.filter({ team: 7 }).orderBy('due', 'desc').limit(20).all(),
  ],
  [`${ALL} owner = 777 ORDER BY due LIMIT 5`, (things) => things.filter({ owner: 777 }).orderBy('due').limit(5).all()],
  [
    `${ALL} team IN (${TEAMS}) ORDER BY due DESC LIMIT 20`,
    (things) =>
      things
        .filter({ team: op.in(TEAMS) })
        .orderBy('due', 'desc')
        .limit(20)
        .all(),
  ],
  [
    `${ALL} id IN (${IDS}) ORDER BY id`,
    (things) =>
      things
        .filter({ id: op.in(IDS) })
        .orderBy('id')
        .all(),
  ],
  ['SELECT max(due) FROM things', (things) => things.max('due')],
  ['SELECT count(*) FROM things', (things) => things.count()],
  ["SELECT count(*) FROM things WHERE state = 'closed'", (things) => things.filter({ state: 'closed' }).count()],
  ['SELECT count(*) FROM things WHERE owner = 777', (things) => things.filter({ owner: 777 }).count()],
  ["SELECT sum(score) FROM things WHERE state = 'closed'", (things) => things.filter({ state: 'closed' }).sum('score')],
  ['SELECT sum(score) FROM things WHERE team = 7', (things) => things.filter({ team: 7 }).sum('score')],
  [
    'SELECT owner, sum(team) total FROM things GROUP BY owner ORDER BY total DESC LIMIT 10',
    (things) =>
      things.groupBy('owner').aggregate({ total: { sum: 'team' } }, { orderBy: { total: 'desc' }, limit: 10 }),
  ],
];

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const prng = new Prng(Number(process.env['BENCH_SEED'] ?? 1));
  const rows = drawRows(prng, ROWS);
  const drawn = Array.from({ length: scaled(40) }, () => drawQuery(prng, rows));
  const sets = {
    everyday: { indexes: INDEXES, cases: EVERYDAY },
    drawn: { indexes: drawIndexes(prng), cases: drawn.map(({ sql, on }): Case => [sql, (things) => on(things).all()]) },
  };
  for (const [name, { indexes, cases }] of Object.entries(sets)) {
    if (wanted.length > 0 && !wanted.includes(name)) continue;
    using directory = mkdtempDisposableSync(join(tmpdir(), 'tessera-bench-queries-'));
    using sqlite = new DatabaseSync(join(directory.path, 'sqlite'));
    sqliteTable(sqlite, rows, indexes);
    await using db = await open(join(directory.path, 'tessera'));
    const definition = {
      name: 'things',
      columns: SKEWED_COLUMNS,
      primaryKey: 'id',
      uniqueIndexes: { byCode: ['code'] },
    } as const;
    const things = await db.table({ ...definition, indexes: indexes as Record<string, ['id']> });
    for (let at = 0; at < rows.length; at += 2000) await things.insert(rows.slice(at, at + 2000));
    await compare(name, things, sqlite, cases);
  }
  return [];
}

async function compare(name: string, things: Things, sqlite: DatabaseSync, cases: readonly Case[]): Promise<void> {
  for (const endMs = performance.now() + WARM_UP_MS; performance.now() < endMs;) {
    for (const [, query] of cases) await cpuUsOf(() => query(things), WARM_UP_MS / 10 / cases.length);
  }
  console.log(`${'Tessera µs'.padStart(10)} ${'SQLite µs'.padStart(10)} ${'ratio'.padStart(7)}  ${name}`);
  const ratios: number[] = [];
  let missed = 0;
  for (const [sql, query] of cases) {
    const statement = sqlite.prepare(sql);
    const [found, expected] = [await query(things), statement.all()];
    if (Array.isArray(found)) assert.equal(found.length, expected.length, sql);
    else assert.equal(found, Object.values(expected[0] ?? {})[0], sql);
    let [ours, theirs] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY];
    for (let window = 0; window < WINDOWS; window++) {
      ours = Math.min(ours, await cpuUsOf(() => query(things), WINDOW_MS));
      theirs = Math.min(theirs, await cpuUsOf(() => statement.all(), WINDOW_MS / 5));
    }
    ratios.push(ours / theirs);
    if (ours > Math.max(200, 10 * theirs)) missed++;
    const figures = [
      ours.toFixed(0).padStart(10),
      theirs.toFixed(0).padStart(10),
      (ours / theirs).toFixed(1).padStart(7),
    ];
    console.log(
      `${figures.join(' ')}  ${sql.replace(/\(([^,()]+,){3,}[^,()]+\)/g, (list) => `(${list.split(',').length} values)`)}`,
    );
  }
  const mean = Math.exp(ratios.reduce((sum, ratio) => sum + Math.log(ratio), 0) / ratios.length);
  const range = `${Math.min(...ratios).toFixed(1)} to ${Math.max(...ratios).toFixed(1)}`;
  console.log(
    `${name}: geometric mean ${mean.toFixed(1)}, range ${range}; ${missed} of ${cases.length} exceed both 10 times and 0.2 ms\n`,
  );
}

/** Returns the CPU time of all threads for one call. */
async function cpuUsOf(call: () => unknown, windowMs: number): Promise<number> {
  const [before, endMs] = [process.cpuUsage(), performance.now() + windowMs];
  let calls = 0;
  do {
    const result = call();
    if (result instanceof Promise) await result;
    calls++;
  } while (performance.now() < endMs);
  const { user, system } = process.cpuUsage(before);
  return (user + system) / calls;
}
