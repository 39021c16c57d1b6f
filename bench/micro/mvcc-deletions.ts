/**
 * `npm run bench -- mvcc-deletions`: a KvScan of ten rows that follow deleted rows (`BENCH_KEYS`, 400,000 by default),
 * compared with the same scan without deletions. It uses a store's engine without network or replication. The rows
 * cover the first scan after the deletions, which iterates over all of them in time slices, the subsequent scans, and
 * scans after garbage collection.
 */
import { silentLogger } from '@tessera/base';
import { encodeWriteRecord, txnDataKey, versionedKey, WRITE_DEFAULTS } from '@tessera/codec';
import { CF, LsmEngine, WriteBatch } from '@tessera/engine';
import { createNodeEnv } from '@tessera/env/node';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { mvccPolicy, TxnStorage } from '@tessera/storage';
import { OneReplica, TERM } from '../harness/one-replica.ts';
import { type Figures, type Row, row } from '../harness/row.ts';
import { temporaryDirectory } from '../harness/store-engine.ts';

const KEYS = Number(process.env['BENCH_KEYS'] ?? 400_000);
const ROWS = 10;
const SCANS = 20;
const VALUE = new Uint8Array(100);

const keyOf = (i: number): Uint8Array => Buffer.from(`user${String(i).padStart(12, '0')}`);

class Fixture {
  safePoint = 0n;
  readonly engine: LsmEngine;
  readonly #kv: OneReplica;
  readonly #txn: TxnStorage;

  private constructor(engine: LsmEngine) {
    const { tasks, clock } = createNodeEnv({ log: silentLogger });
    this.engine = engine;
    this.#kv = new OneReplica(engine);
    const options = { clock, tasks, log: silentLogger, api: 'V1', maxKeySizeBytes: 8192 } as const;
    this.#txn = new TxnStorage({ ...options, kv: this.#kv, timestamp: async () => 1n });
    this.#txn.observer.leaderChanged(this.#kv.region, 1, 1, TERM);
  }

  static async open(): Promise<Fixture> {
    const { disk, tasks, clock, helpers } = createNodeEnv({ log: silentLogger });
    const settings = (): object => ({ safePoint: fixture.safePoint, api: 'V1', nowSeconds: 0 });
    const engine = await LsmEngine.open({
      directory: temporaryDirectory(),
      disk,
      tasks,
      clock,
      helpers,
      versionedFamilies: [CF.write, CF.default],
      policy: { module: mvccPolicy, settings },
    });
    const fixture = new Fixture(engine);
    return fixture;
  }

  /** Writes the records that single-key commits produce. */
  async commit(from: number, to: number, kind: 'put' | 'delete', ts: bigint): Promise<void> {
    const shortValue = kind === 'put' ? VALUE : undefined;
    const record = encodeWriteRecord({ ...WRITE_DEFAULTS, kind, startTs: ts - 1n, shortValue }).slice();
    const batch = new WriteBatch();
    for (let i = from; i < to;) {
      batch.clear();
      for (let j = 0; j < 1000 && i < to; j++, i++) {
        const key = txnDataKey(keyOf(i));
        batch.delete(CF.lock, key);
        batch.put(CF.write, versionedKey(key, ts), record);
      }
      this.#kv.write(new kvrpcpb.Context(), batch, { written: () => {} });
      do await new Promise((resolve) => setImmediate(resolve));
      while (this.engine.signals().immutableMemtables > 4);
    }
  }

  async scans(count: number): Promise<Figures> {
    const request = kvrpcpb.ScanRequest.decode(
      Uint8Array.from(kvrpcpb.ScanRequest.encode({ startKey: keyOf(0), limit: ROWS, version: 1000n })),
    );
    const before = process.cpuUsage();
    const times: number[] = [];
    for (let i = 0; i < count; i++) {
      const startMs = performance.now();
      await new Promise<void>((resolve) => {
        this.#txn.scan(request, { receivedMs: 0, done: () => resolve(), doneEncoded: () => resolve() });
      });
      times.push(performance.now() - startMs);
    }
    const cpu = process.cpuUsage(before);
    times.sort((a, b) => a - b);
    const p50Ms = times[Math.floor(count / 2)] as number;
    const cpuUsPerOp = (cpu.user + cpu.system) / count;
    return { cpuUsPerOp, opsPerSec: Math.round(1000 / p50Ms), p50Ms, p99Ms: times.at(-1) as number };
  }
}

export async function run(): Promise<Row[]> {
  const fixture = await Fixture.open();
  await fixture.commit(0, KEYS + ROWS, 'put', 100n);
  await fixture.engine.flush();
  await fixture.engine.settle();
  await fixture.scans(SCANS);
  const nothing = await fixture.scans(SCANS);
  await fixture.commit(0, KEYS, 'delete', 200n);
  const rows = [row('first', await fixture.scans(1), 'nothing deleted', nothing)];
  rows.push(row('next', await fixture.scans(SCANS), 'nothing deleted', nothing));
  fixture.safePoint = 500n;
  await fixture.engine.flush();
  await fixture.engine.collectGarbage();
  await fixture.engine.settle();
  rows.push(row('collected', await fixture.scans(SCANS), 'nothing deleted', nothing));
  await fixture.engine.close();
  return rows;
}
