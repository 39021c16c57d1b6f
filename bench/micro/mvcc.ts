/**
 * `npm run bench -- mvcc`: the cost of MVCC, locks and the scheduler. It compares transactional and raw operations on
 * the same in-memory engine, without network or replication.
 *
 *   get       KvGet of a hot key with a short value                           against RawGet
 *   scan-N    one row of KvScan, reading the latest of N versions per key     against one row of RawScan
 *   1pc       one-phase commit of one key                                     against RawPut
 *   lock      an in-memory pessimistic lock and its rollback                  against RawPut
 *
 * With `BENCH_ENGINE=lsm`, both use the LSM engine and read compacted SST files from the block cache.
 */

import { silentLogger, utf8 } from '@tessera/base';
import type { KvEngine } from '@tessera/engine';
import { MemoryEngine } from '@tessera/engine/testing/memory-engine';
import { createTasks } from '@tessera/env';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { RawStorage, type Reply, TxnStorage } from '@tessera/storage';
import { OneReplica, TERM } from '../harness/one-replica.ts';
import { type Figures, type Row, row, summary } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';
import { openStoreEngine, settle } from '../harness/store-engine.ts';

const KEYS = 10_000;
/** The number of rows that a scan returns synchronously. */
const SCAN_ROWS = 250;
const WINDOWS = scaled(7);
const WINDOW_MS = 250;

class Sink implements Reply<object> {
  readonly receivedMs = 0;
  answers = 0;

  done(response: object): void {
    const { error, errors, regionError } = response as { error?: unknown; errors?: unknown[]; regionError?: unknown };
    if (error !== undefined || regionError !== undefined || (errors?.length ?? 0) > 0) {
      throw new Error(
        `the bench met an error: ${String(JSON.stringify(response, (_, v) => (typeof v === 'bigint' ? `${v}` : v)))}`,
      );
    }
    this.answers++;
  }

  doneEncoded(): void {
    this.answers++;
  }
}

interface Fixture {
  readonly txn: TxnStorage;
  readonly raw: RawStorage;
  readonly engines: readonly KvEngine[];
  readonly sink: Sink;
  ts: bigint;
}

const keyOf = (i: number): Uint8Array => utf8(`user${String(i).padStart(12, '0')}`);
const VALUE = new Uint8Array(100).fill(118);

/** The engines that the current row opened. They are closed when it finishes. */
const opened: KvEngine[] = [];

async function openEngine(): Promise<KvEngine> {
  if (process.env['BENCH_ENGINE'] !== 'lsm') return new MemoryEngine();
  const engine = await openStoreEngine();
  opened.push(engine);
  return engine;
}

async function fixture(): Promise<Fixture> {
  const [kv, rawKv] = [new OneReplica(await openEngine()), new OneReplica(await openEngine())];
  const clock = { wallMs: () => Date.now(), monotonicMs: () => 0, setTimer: () => ({ cancel() {} }) };
  // A time slice never ends, so that no command yields to the event loop.
  let ticks = 0;
  const tasks = createTasks({ monotonicMs: () => ticks++ }, queueMicrotask, Number.POSITIVE_INFINITY);
  const options = { clock, tasks, log: silentLogger, api: 'V1', maxKeySizeBytes: 8192 } as const;
  const txn = new TxnStorage({ ...options, kv, timestamp: async () => 1n });
  txn.observer.leaderChanged(kv.region, 1, 1, TERM);
  await new Promise((resolve) => setImmediate(resolve));
  const engines = [kv.engine, rawKv.engine];
  return { txn, raw: new RawStorage({ ...options, kv: rawKv }), engines, sink: new Sink(), ts: 10n };
}

function decode<Init, Q>(type: { encode(init: Init): Uint8Array; decode(bytes: Uint8Array): Q }, init: Init): Q {
  return type.decode(Uint8Array.from(type.encode(init)));
}

function put(w: Fixture, keys: readonly Uint8Array[]): void {
  const startVersion = (w.ts += 10n);
  const mutations = keys.map((key) => ({ op: kvrpcpb.Op.Put, key, value: VALUE }));
  w.txn.prewrite(
    decode(kvrpcpb.PrewriteRequest, { startVersion, primaryLock: keys[0], mutations, lockTtl: 3000 }),
    w.sink,
  );
  w.txn.commit(decode(kvrpcpb.CommitRequest, { startVersion, commitVersion: startVersion + 1n, keys }), w.sink);
}

async function fill(w: Fixture, count: number, versions: number): Promise<void> {
  for (let version = 0; version < versions; version++) {
    for (let i = 0; i < count; i += 500)
      put(
        w,
        Array.from({ length: Math.min(500, count - i) }, (_, n) => keyOf(i + n)),
      );
  }
  for (let i = 0; i < count; i++) {
    w.raw.put(decode(kvrpcpb.RawPutRequest, { key: keyOf(i), value: VALUE }), w.sink);
  }
  for (const engine of w.engines) await settle(engine);
  // Write once to each, because the snapshot that reads share is stale until the next write.
  put(w, [keyOf(0)]);
  w.raw.put(decode(kvrpcpb.RawPutRequest, { key: keyOf(0), value: VALUE }), w.sink);
}

/** One side of a comparison. Each call counts as `weight` operations. */
interface Side {
  readonly weight: number;
  run(i: number): void;
}

function window({ weight, run }: Side): Figures {
  const cpu = process.cpuUsage();
  const start = performance.now();
  let operations = 0;
  let now = start;
  while (now - start < WINDOW_MS) {
    for (let i = 0; i < 64; i++) run(operations++);
    now = performance.now();
  }
  const used = process.cpuUsage(cpu);
  const ops = operations * weight;
  const msPerOp = (now - start) / ops;
  return {
    cpuUsPerOp: (used.user + used.system) / ops,
    opsPerSec: (ops * 1000) / (now - start),
    p50Ms: msPerOp,
    p99Ms: msPerOp,
  };
}

function measure(name: string, peerName: string, ours: Side, peer: Side): Row {
  const [oursWindows, peerWindows]: [Figures[], Figures[]] = [[], []];
  window(ours);
  window(peer);
  for (let round = 0; round < WINDOWS; round++) {
    oursWindows.push(window(ours));
    peerWindows.push(window(peer));
  }
  return row(name, summary(oursWindows), peerName, summary(peerWindows));
}

async function getRow(): Promise<Row> {
  const w = await fixture();
  await fill(w, KEYS, 1);
  const version = w.ts + 100n;
  const gets = Array.from({ length: KEYS }, (_, i) => decode(kvrpcpb.GetRequest, { key: keyOf(i), version }));
  const raws = Array.from({ length: KEYS }, (_, i) => decode(kvrpcpb.RawGetRequest, { key: keyOf(i) }));
  return measure(
    'get',
    'RawGet',
    { weight: 1, run: (i) => w.txn.get(gets[(i * 7919) % KEYS] as kvrpcpb.GetRequest, w.sink) },
    { weight: 1, run: (i) => w.raw.get(raws[(i * 7919) % KEYS] as kvrpcpb.RawGetRequest, w.sink) },
  );
}

async function scanRow(versions: number): Promise<Row> {
  const w = await fixture();
  await fill(w, SCAN_ROWS, versions);
  const scan = decode(kvrpcpb.ScanRequest, { startKey: keyOf(0), limit: SCAN_ROWS, version: w.ts + 100n });
  const raw = decode(kvrpcpb.RawScanRequest, { startKey: keyOf(0), limit: SCAN_ROWS });
  return measure(
    `scan-${versions}`,
    'RawScan',
    { weight: SCAN_ROWS, run: () => w.txn.scan(scan, w.sink) },
    { weight: SCAN_ROWS, run: () => w.raw.scan(raw, w.sink) },
  );
}

async function writeRow(name: string, one: (w: Fixture, i: number) => void): Promise<Row> {
  const w = await fixture();
  const raws = Array.from({ length: KEYS }, (_, i) => decode(kvrpcpb.RawPutRequest, { key: keyOf(i), value: VALUE }));
  return measure(
    name,
    'RawPut',
    { weight: 1, run: (i) => one(w, i) },
    { weight: 1, run: (i) => w.raw.put(raws[i % KEYS] as kvrpcpb.RawPutRequest, w.sink) },
  );
}

function onePhase(w: Fixture, i: number): void {
  const startVersion = (w.ts += 10n);
  const key = keyOf(i % KEYS);
  const mutations = [Object.assign(new kvrpcpb.Mutation(), { op: kvrpcpb.Op.Put, key, value: VALUE })];
  const request = Object.assign(new kvrpcpb.PrewriteRequest(), { startVersion, primaryLock: key, mutations });
  w.txn.prewrite(Object.assign(request, { lockTtl: 3000, tryOnePc: true, minCommitTs: startVersion + 1n }), w.sink);
}

function lockAndRollBack(w: Fixture, i: number): void {
  const startVersion = (w.ts += 10n);
  const key = keyOf(i % KEYS);
  const mutations = [Object.assign(new kvrpcpb.Mutation(), { op: kvrpcpb.Op.PessimisticLock, key })];
  const lock = Object.assign(new kvrpcpb.PessimisticLockRequest(), {
    startVersion,
    forUpdateTs: startVersion,
    mutations,
  });
  w.txn.pessimisticLock(Object.assign(lock, { primaryLock: key, lockTtl: 3000, waitTimeout: -1 }), w.sink);
  const back = Object.assign(new kvrpcpb.PessimisticRollbackRequest(), { startVersion, forUpdateTs: startVersion });
  w.txn.pessimisticRollback(Object.assign(back, { keys: [key] }), w.sink);
}

export async function run(rows: readonly string[]): Promise<Row[]> {
  const all: Readonly<Record<string, () => Promise<Row>>> = {
    get: getRow,
    'scan-1': () => scanRow(1),
    'scan-10': () => scanRow(10),
    'scan-100': () => scanRow(100),
    '1pc': () => writeRow('1pc', onePhase),
    lock: () => writeRow('lock', lockAndRollBack),
  };
  const wanted = rows.length === 0 ? Object.keys(all) : rows;
  const results: Row[] = [];
  for (const name of wanted) {
    const one = all[name];
    if (one === undefined) throw new Error(`no row ${name}: ${Object.keys(all).join(', ')}`);
    results.push(await one());
    for (const engine of opened.splice(0)) await engine.close();
  }
  return results;
}
