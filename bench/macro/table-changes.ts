/**
 * `npm run bench -- table-changes [ROW...]`: changes to many rows of an embedded table with 60,000 rows and two indexes, compared
 * with Node's SQLite (WAL, `synchronous = FULL`). An operation is one changed row. `BENCH_RECORDS` sets the number of rows.
 *
 * Rows: `load`, `add-index`, `add-unique-index`, `fill-column`, `update-third` (of a column without an index), `update-indexed` and
 * `delete-third`. Each round has a new database, and the figures are medians of the rounds.
 *
 * With the suffix `-online`, as in `add-index-online`, a writer patches a random row every 5 ms during the change. The latencies are
 * those of the writer, and the CPU time includes it. SQLite would block a writer for the whole change, so that is its latency.
 */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as sleep } from 'node:timers/promises';
import { op } from '@tessera/client';
import { type Database, type KvMigration, type KvTable, open } from '@tessera/kv';
import { type Figures, quantile, type Row, row, summary } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';

const COUNT = scaled(Number(process.env['BENCH_RECORDS'] ?? 60_000));
const ROUNDS = scaled(3);
const WRITE_EVERY_MS = 5;
/** The work that a step leaves in the background, such as a flush, belongs to that step. */
const SETTLE_MS = 300;

const TICKETS = {
  name: 'tickets',
  columns: { id: 'int', state: 'text', owner: 'int', title: 'text', due: 'int', views: 'int' },
  primaryKey: 'id',
  indexes: { byState: ['state'], byOwner: ['owner'] },
} as const;
const SCHEMA = `PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;
  CREATE TABLE tickets (id INTEGER PRIMARY KEY, state TEXT, owner INTEGER, title TEXT, due INTEGER, views INTEGER);
  CREATE INDEX byState ON tickets (state); CREATE INDEX byOwner ON tickets (owner)`;
const ROWS = Array.from({ length: COUNT }, (_, id) => ({
  id,
  state: ['open', 'closed', 'held'][id % 3] as string,
  owner: (id * 7919) % 2000,
  title: `Ticket ${(id * 104_729) % 1_000_003} needs a reply`,
  due: (id * 15_485_863) % 100_000,
  views: 0,
}));

type Tickets = KvTable<typeof TICKETS>;

interface Change {
  readonly rows: number;
  readonly sql: string;
  run(db: Database, tickets: Tickets): Promise<unknown>;
}

const migration = (sql: string, up: KvMigration['up']): Change => ({
  rows: COUNT,
  sql,
  run: (db) => db.migrate([{ name: 'change', up }]),
});
const ofThird = (sql: string, change: (third: ReturnType<Tickets['filter']>) => Promise<unknown>): Change => ({
  rows: Math.floor(COUNT / 3),
  sql: `${sql} WHERE state = 'held'`,
  run: (_, tickets) => change(tickets.filter({ state: 'held' })),
});

const CHANGES: Readonly<Record<string, Change>> = {
  'add-index': migration('CREATE INDEX byDue ON tickets (due)', (m) => m.addIndex('tickets', 'byDue', ['due'])),
  'add-unique-index': migration('CREATE UNIQUE INDEX byTitle ON tickets (title)', (m) =>
    m.addIndex('tickets', 'byTitle', ['title'], { unique: true }),
  ),
  'fill-column': migration('ALTER TABLE tickets ADD slug TEXT; UPDATE tickets SET slug = lower(title)', (m) =>
    m.addColumn('tickets', 'slug', 'text?', { backfill: (ticket) => ticket['title'].toLowerCase() }),
  ),
  'update-third': ofThird('UPDATE tickets SET due = due + 1', (third) => third.patch({ due: op.increment(1) })),
  'update-indexed': ofThird("UPDATE tickets SET state = 'done'", (third) => third.patch({ state: 'done' })),
  'delete-third': ofThird('DELETE FROM tickets', (third) => third.delete()),
};

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const all = ['load', ...Object.keys(CHANGES), 'add-index-online', 'fill-column-online'];
  const rows: Row[] = [];
  for (const name of wanted.length > 0 ? wanted : all) {
    const change = CHANGES[name.replace(/-online$/, '')];
    if (change === undefined && name !== 'load') throw new Error(`unknown row ${name}; the rows are ${all.join(', ')}`);
    const [ours, theirs]: [Figures[], Figures[]] = [[], []];
    for (let round = 0; round < ROUNDS; round++) {
      using directory = mkdtempDisposableSync(join(tmpdir(), 'tessera-bench-changes-'));
      ours.push(await inTessera(join(directory.path, 'tessera'), change, name.endsWith('-online')));
      theirs.push(await inSqlite(join(directory.path, 'sqlite'), change));
    }
    rows.push(row(name, summary(ours), 'SQLite', summary(theirs)));
  }
  for (const { name, ours, peer } of rows) {
    console.log(`${name}: ${(ours.cpuUsPerOp / peer.cpuUsPerOp).toFixed(1)} times the CPU time of SQLite`);
  }
  return rows;
}

async function inTessera(path: string, change: Change | undefined, isOnline: boolean): Promise<Figures> {
  await using db = await open(path);
  const tickets = await db.table(TICKETS);
  const load = await measure(COUNT, SETTLE_MS, async () => {
    for (let at = 0; at < COUNT; at += 1000) await tickets.insert(ROWS.slice(at, at + 1000));
  });
  if (change === undefined) return load;
  const latencies: number[] = [];
  let isRunning = isOnline;
  const write = async (): Promise<void> => {
    for (let i = 0; isRunning; i++) {
      // A blocked event loop delays the timer, which counts as latency.
      const dueMs = performance.now() + WRITE_EVERY_MS;
      await sleep(WRITE_EVERY_MS);
      await tickets.patch((i * 32_452_843) % COUNT, { views: op.increment(1) });
      latencies.push(performance.now() - dueMs);
    }
  };
  const figures = await measure(change.rows, SETTLE_MS, () =>
    Promise.all([change.run(db, tickets).finally(() => (isRunning = false)), write()]),
  );
  return isOnline ? { ...figures, p50Ms: quantile(latencies, 0.5), p99Ms: quantile(latencies, 0.99) } : figures;
}

async function inSqlite(path: string, change: Change | undefined): Promise<Figures> {
  using db = new DatabaseSync(path);
  db.exec(SCHEMA);
  const insert = db.prepare('INSERT INTO tickets VALUES (:id, :state, :owner, :title, :due, :views)');
  const load = await measure(COUNT, 0, () => {
    for (let at = 0; at < COUNT; at += 1000) {
      db.exec('BEGIN');
      for (const ticket of ROWS.slice(at, at + 1000)) insert.run(ticket);
      db.exec('COMMIT');
    }
  });
  return change === undefined ? load : await measure(change.rows, 0, () => db.exec(change.sql));
}

/** The latencies are the duration of `work`. */
async function measure(rows: number, settleMs: number, work: () => unknown): Promise<Figures> {
  const [before, startMs] = [process.cpuUsage(), performance.now()];
  await work();
  const durationMs = performance.now() - startMs;
  if (settleMs > 0) await sleep(settleMs);
  const { user, system } = process.cpuUsage(before);
  return {
    cpuUsPerOp: (user + system) / rows,
    opsPerSec: (1000 * rows) / durationMs,
    p50Ms: durationMs,
    p99Ms: durationMs,
  };
}
