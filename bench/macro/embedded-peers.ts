/**
 * `npm run bench -- embedded-peers`: compares the embedded database with other in-process databases. Entries are 100 B,
 * and every write is durable when its call returns. SQLite is built into Node, and LMDB is included if its optional
 * package is installed. For LevelDB, install `classic-level` in any directory and set `BENCH_PEERS=DIRECTORY`.
 *
 * Rows for each peer: `get-64`, `put-64` and `put-1`. The number is the count of calls in flight.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { openEmbedded } from '@tessera/embedded';
import { peerModule } from '../harness/peer-module.ts';
import { type Figures, quantile, type Row, row, summary } from '../harness/row.ts';

const KEYS = 10_000;
const WINDOW_MS = 600;
const WINDOWS = 5;
const VALUE = 'v'.repeat(100);
const key = (i: number): string => `key-${String(i % KEYS).padStart(8, '0')}`;

interface Store {
  readonly name: string;
  get(key: string): unknown;
  put(key: string, value: string): unknown;
  close(): unknown;
}

async function ours(directory: string): Promise<Store> {
  const db = await openEmbedded(directory);
  return {
    name: 'tessera',
    get: (name) => db.raw.get(name),
    put: (name, value) => db.raw.put(name, value),
    close: () => db.close(),
  };
}

async function sqlite(directory: string): Promise<Store> {
  const db = new DatabaseSync(`${directory}.sqlite`);
  db.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL');
  db.exec('CREATE TABLE pairs (key TEXT PRIMARY KEY, value TEXT) WITHOUT ROWID');
  const get = db.prepare('SELECT value FROM pairs WHERE key = ?');
  const put = db.prepare('INSERT OR REPLACE INTO pairs VALUES (?, ?)');
  return {
    name: 'sqlite',
    get: (name) => get.get(name),
    put: (name, value) => put.run(name, value),
    close: () => db.close(),
  };
}

interface Lmdb {
  /** Resolves when the last commit is on disk. */
  readonly flushed: Promise<unknown>;
  get(name: string): unknown;
  put(name: string, value: string): Promise<unknown>;
  close(): Promise<void>;
}

async function lmdb(directory: string): Promise<Store> {
  const { open } = peerModule('lmdb') as { open(options: object): Lmdb };
  const db = open({ path: directory, encoding: 'string' });
  return {
    name: 'lmdb',
    get: (name) => db.get(name),
    // The first promise resolves on commit, and the second when the data is on disk.
    put: (name, value) => db.put(name, value).then(() => db.flushed),
    close: () => db.close(),
  };
}

interface Level {
  get(name: string): Promise<unknown>;
  put(name: string, value: string, options: object): Promise<void>;
  close(): Promise<void>;
}

async function level(directory: string): Promise<Store> {
  const { ClassicLevel } = peerModule('classic-level') as { ClassicLevel: new (path: string) => Level };
  const db = new ClassicLevel(directory);
  return {
    name: 'level',
    get: (name) => db.get(name),
    put: (name, value) => db.put(name, value, { sync: true }),
    close: () => db.close(),
  };
}

type Call = (store: Store, i: number) => unknown;
const CASES: readonly (readonly [name: string, inFlight: number, call: Call])[] = [
  ['get-64', 64, (store, i) => store.get(key(i * 7919))],
  ['put-64', 64, (store, i) => store.put(key(i), VALUE)],
  ['put-1', 1, (store, i) => store.put(key(i), VALUE)],
];

async function window(store: Store, inFlight: number, call: Call): Promise<Figures> {
  const latenciesMs: number[] = [];
  let calls = 0;
  const startedMs = performance.now();
  const cpu = process.cpuUsage();
  const worker = async (): Promise<void> => {
    while (performance.now() < startedMs + WINDOW_MS) {
      const sentMs = performance.now();
      await call(store, calls++);
      latenciesMs.push(performance.now() - sentMs);
    }
  };
  await Promise.all(Array.from({ length: inFlight }, worker));
  const { user, system } = process.cpuUsage(cpu);
  return {
    cpuUsPerOp: (user + system) / calls,
    opsPerSec: (calls * 1000) / (performance.now() - startedMs),
    p50Ms: quantile(latenciesMs, 0.5),
    p99Ms: quantile(latenciesMs, 0.99),
  };
}

export async function run(): Promise<Row[]> {
  const top = mkdtempSync(join(tmpdir(), 'tessera-bench-peers-'));
  const rows: Row[] = [];
  const own = await ours(join(top, 'tessera'));
  try {
    for (const [i, open] of [sqlite, lmdb, level].entries()) {
      let peer: Store;
      try {
        peer = await open(join(top, String(i)));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error;
        console.log(`${open.name} is left out: ${(error as Error).message}`);
        continue;
      }
      for (const store of [own, peer]) {
        const all = Array.from({ length: KEYS }, (_, at) => key(at));
        for (let at = 0; at < KEYS; at += 500)
          await Promise.all(all.slice(at, at + 500).map((name) => store.put(name, VALUE)));
      }
      for (const [name, inFlight, call] of CASES) {
        const figures: [Figures[], Figures[]] = [[], []];
        for (let at = 0; at < WINDOWS; at++) {
          figures[0].push(await window(own, inFlight, call));
          figures[1].push(await window(peer, inFlight, call));
        }
        rows.push(row(`${name} beside ${peer.name}`, summary(figures[0]), peer.name, summary(figures[1])));
      }
      await peer.close();
    }
    return rows;
  } finally {
    await own.close();
    rmSync(top, { recursive: true, force: true });
  }
}
