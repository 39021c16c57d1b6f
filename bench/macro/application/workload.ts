/**
 * One side of the `application` benchmark. Arguments: the side, the built module, an empty directory, and the rows to
 * measure (default: all). It prints the figures as JSON. It runs from a temporary copy, so it imports only types and
 * Node's modules.
 */
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import type * as embedded from '@tessera/embedded';
import type * as kv from '@tessera/kv';
import type { AbstractLevel } from 'abstract-level';

const ROWS = 100_000;
const ROWS_PER_TRANSACTION = 500;
const VALUE = 'v'.repeat(100);
const WARM_UP_MS = 1500;
const WINDOW_MS = 500;

const [side = '', module = '', directory = '', ...wanted] = process.argv.slice(2);
const figures: Record<string, number> = {};

const key = (i: number): string => `user/${String(i).padStart(9, '0')}`;
const row = (i: number) => ({ id: i, email: `u${i}@example.org`, team: i % 1000, score: i % 97 });
const range = (from: number, count: number): number[] => Array.from({ length: count }, (_, i) => from + i);

function cpuUs(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

type Operation = (i: number) => unknown;

interface Database extends Record<'get' | 'scan' | 'set' | 'update' | 'byKey' | 'byUnique' | 'byIndex', Operation> {
  load(ids: number[]): unknown;
  insert(ids: number[]): unknown;
  remove(ids: number[]): unknown;
  close(): unknown;
}

/** Loads an entry point of the measured build. */
const built = (file: string) => createRequire(module)(join(dirname(module), file));
const installed = (name: string) => createRequire(join(process.cwd(), 'index.js'))(name);
const openClient = () => (built('embedded.js') as typeof embedded).openEmbedded(directory);
const openKv = () => (built('kv.js') as typeof kv).open(directory);

async function tableOf(db: Pick<Awaited<ReturnType<typeof openClient>>, 'table'>) {
  const users = await db.table({
    name: 'users',
    columns: { id: 'int', email: 'text', team: 'int', score: 'int' },
    primaryKey: 'id',
    indexes: { byTeam: ['team'] },
    uniqueIndexes: { byEmail: ['email'] },
  });
  return {
    insert: (ids: number[]) => users.insert(ids.map(row)),
    byKey: (i: number) => users.get(i),
    byUnique: (i: number) => users.filter({ email: row(i).email }).first(),
    byIndex: (i: number) =>
      users
        .filter({ team: i % 1000 })
        .limit(20)
        .all(),
  };
}

async function entries(): Promise<Database> {
  const db = await openKv();
  return {
    ...(await tableOf(db)),
    load: (ids) =>
      db.transaction(async (tx) => {
        for (const i of ids) await tx.set(['user', i], VALUE);
      }),
    remove: (ids) =>
      db.transaction(async (tx) => {
        for (const i of ids) await tx.delete(['user', i]);
      }),
    get: (i) => db.get(['user', i]),
    scan: (i) => db.list({ prefix: ['user'], start: ['user', i], limit: 20 }).toArray(),
    set: (i) => db.set(['user', i], VALUE),
    update: (i) =>
      db.transaction(async (tx) => {
        await tx.get(['user', i]);
        await tx.set(['user', i], VALUE);
      }),
    close: () => db.close(),
  };
}

async function client(): Promise<Database> {
  const db = await openClient();
  return {
    ...(await tableOf(db)),
    load: (ids) =>
      db.transaction(async (txn) => {
        for (const i of ids) await txn.put(key(i), VALUE);
      }),
    remove: (ids) =>
      db.transaction(async (txn) => {
        for (const i of ids) await txn.delete(key(i));
      }),
    get: async (i) => (await db.snapshot()).get(key(i)),
    scan: async (i) => Array.fromAsync((await db.snapshot()).scan({ start: key(i), end: 'user0', limit: 20 })),
    set: (i) => db.transaction((txn) => txn.put(key(i), VALUE)),
    update: (i) =>
      db.transaction(async (txn) => {
        await txn.get(key(i));
        await txn.put(key(i), VALUE);
      }),
    close: () => db.close(),
  };
}

async function openSqlite(): Promise<DatabaseSync> {
  const db = new (await import('node:sqlite')).DatabaseSync(join(directory, 'db'));
  db.exec(`PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;
    CREATE TABLE IF NOT EXISTS kv (k TEXT PRIMARY KEY, v TEXT) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS users (id INTEGER PRIMARY KEY, email TEXT UNIQUE, team INT, score INT);
    CREATE INDEX IF NOT EXISTS by_team ON users (team)`);
  return db;
}

async function sqlite(): Promise<Database> {
  const db = await openSqlite();
  const put = db.prepare('INSERT OR REPLACE INTO kv VALUES (?, ?)');
  const get = db.prepare('SELECT v FROM kv WHERE k = ?');
  const remove = db.prepare('DELETE FROM kv WHERE k = ?');
  const scan = db.prepare('SELECT * FROM kv WHERE k >= ? LIMIT 20');
  const insert = db.prepare('INSERT INTO users VALUES (?, ?, ?, ?)');
  const byKey = db.prepare('SELECT * FROM users WHERE id = ?');
  const byUnique = db.prepare('SELECT * FROM users WHERE email = ?');
  const byIndex = db.prepare('SELECT * FROM users WHERE team = ? LIMIT 20');
  const transaction = (body: () => void): void => {
    db.exec('BEGIN');
    body();
    db.exec('COMMIT');
  };
  return {
    load: (ids) =>
      transaction(() => {
        for (const i of ids) put.run(key(i), VALUE);
      }),
    remove: (ids) =>
      transaction(() => {
        for (const i of ids) remove.run(key(i));
      }),
    set: (i) => put.run(key(i), VALUE),
    get: (i) => get.get(key(i)),
    scan: (i) => scan.all(key(i)),
    update: (i) =>
      transaction(() => {
        get.get(key(i));
        put.run(key(i), VALUE);
      }),
    insert: (ids) =>
      transaction(() => {
        for (const i of ids) insert.run(...Object.values(row(i)));
      }),
    byKey: (i) => byKey.get(i),
    byUnique: (i) => byUnique.get(row(i).email),
    byIndex: (i) => byIndex.all(i % 1000),
    close: () => db.close(),
  };
}

/** LMDB or LevelDB, which have only keys. Every write is durable when its call returns. */
function keyValuePeer(name: string): Database {
  const library = installed(name);
  const db =
    name === 'lmdb' ? library.open({ path: directory, encoding: 'string' }) : new library.ClassicLevel(directory);
  const put = (i: number): Promise<unknown> =>
    name === 'lmdb' ? db.put(key(i), VALUE).then(() => db.flushed) : db.put(key(i), VALUE, { sync: true });
  const get = (i: number): unknown => db.get(key(i));
  const update = async (i: number): Promise<unknown> => (await get(i)) && (await put(i));
  const keys: Partial<Database> = { load: (ids) => Promise.all(ids.map(put)), get, update, close: () => db.close() };
  return keys as Database;
}

const isWanted = (name: string): boolean => wanted.length === 0 || wanted.includes(name);

async function fill(name: string, write: (ids: number[]) => unknown): Promise<void> {
  const before = cpuUs();
  for (let from = 0; from < ROWS; from += ROWS_PER_TRANSACTION) await write(range(from, ROWS_PER_TRANSACTION));
  figures[name] = (cpuUs() - before) / ROWS;
}

/** Records the median of three windows after a warm-up. */
async function measure(
  name: string,
  operation: Operation,
  callers: number,
  isRight: (result: unknown, i: number) => boolean = () => true,
): Promise<void> {
  if (!isWanted(name)) return;
  const window = async (durationMs: number): Promise<number> => {
    const [endMs, before] = [performance.now() + durationMs, cpuUs()];
    let count = 0;
    const caller = async (): Promise<void> => {
      for (; performance.now() < endMs; count++) {
        const i = Math.floor(Math.random() * (ROWS - 20));
        if (!isRight(await operation(i), i)) throw new Error(`${name} returned a wrong result for ${i}`);
      }
    };
    await Promise.all(range(0, callers).map(caller));
    return (cpuUs() - before) / count;
  };
  await window(WARM_UP_MS);
  const windows = [await window(WINDOW_MS), await window(WINDOW_MS), await window(WINDOW_MS)];
  figures[name] = windows.sort((a, b) => a - b)[1] as number;
}

const exists = (value: unknown): boolean => value !== undefined;
const isRow = (found: unknown, i: number): boolean => (found as { id: number }).id === i;
const areTwenty = (rows: unknown): boolean => (rows as unknown[]).length === 20;

async function measureStart(name: string): Promise<void> {
  const db = await (side === 'sqlite' ? openSqlite() : side === 'open' ? openKv() : openClient());
  figures[name] = cpuUs() / 1000;
  await db.close();
}

const SIDES: Record<string, () => Promise<Database>> = { open: entries, client, sqlite };

async function measureOperations(): Promise<void> {
  const db = await (SIDES[side]?.() ?? keyValuePeer(side));
  await fill('load', db.load);
  await measure('get-1', db.get, 1, exists);
  await measure('get-64', db.get, 64, exists);
  await measure('scan20-1', db.scan, 1, areTwenty);
  await measure('set-1', db.set, 1);
  await measure('set-64', db.set, 64);
  await measure('update-1', db.update, 1);
  await measure('update-64', db.update, 64);
  if (['insert-rows', 'row-by-key', 'row-by-unique', 'rows20-by-index'].some(isWanted))
    await fill('insert-rows', db.insert);
  await measure('row-by-key', db.byKey, 1, isRow);
  await measure('row-by-unique', db.byUnique, 1, isRow);
  await measure('rows20-by-index', db.byIndex, 1, areTwenty);
  figures['memory'] = process.memoryUsage.rss() / 2 ** 20;
  if (isWanted('delete')) await fill('delete', db.remove);
  await db.close();
}

async function measureLevel(): Promise<void> {
  const owner = side === 'TesseraLevel' ? await openKv() : undefined;
  const db: AbstractLevel<Uint8Array> =
    owner === undefined ? new (installed(side).ClassicLevel)(directory) : new (built('level.js').TesseraLevel)(owner);
  await db.open();
  await fill('level-load', (ids) => db.batch(ids.map((i) => ({ type: 'put', key: key(i), value: VALUE }))));
  await measure('level-get-1', (i) => db.get(key(i)), 1, exists);
  await measure('level-scan20-1', (i) => db.iterator({ gte: key(i), limit: 20 }).all(), 1, areTwenty);
  const before = cpuUs();
  await db.clear();
  figures['level-clear'] = (cpuUs() - before) / ROWS;
  if ((await db.keys().all()).length > 0) throw new Error('clear has left keys');
  await db.close();
  await owner?.close();
}

const start = wanted.find((name) => name.includes('open'));
if (start !== undefined) await measureStart(start);
else await (wanted[0]?.startsWith('level') ? measureLevel() : measureOperations());
console.log(JSON.stringify(figures));
