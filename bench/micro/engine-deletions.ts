/**
 * `npm run bench -- engine-deletions`: a scan of ten rows that follow deleted rows (`BENCH_KEYS`, 400,000 by default),
 * compared with the same scan without any deleted rows. The rows cover a range deletion and point deletions:
 * immediately afterwards with a cold cache, after the flush, and after compactions. The duration of the deletions and
 * the remaining disk usage are printed above the table.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@tessera/base';
import { CF, LsmEngine, runRead, WriteBatch } from '@tessera/engine';
import { createNodeEnv } from '@tessera/env/node';
import { type Figures, type Row, row } from '../harness/row.ts';

const KEYS = Number(process.env['BENCH_KEYS'] ?? 400_000);
const ROWS = 10;
const SCANS = 20;
const value = new Uint8Array(100);

const keyOf = (i: number): Uint8Array => Buffer.from(`k${String(i).padStart(9, '0')}`);

export async function run(): Promise<Row[]> {
  const alone = await open('alone');
  await write(alone.engine, KEYS, KEYS + ROWS, (batch, key) => batch.put(CF.default, key, value));
  const nothing = await scans(alone.engine, SCANS);
  await alone.close();
  const rows: Row[] = [];
  for (const kind of ['range', 'single'] as const) {
    const { engine, close } = await open(kind);
    await write(engine, 0, KEYS + ROWS, (batch, key) => batch.put(CF.default, key, value));
    await engine.flush();
    const startMs = performance.now();
    if (kind === 'single') await write(engine, 0, KEYS, (batch, key) => batch.delete(CF.default, key));
    else {
      const batch = new WriteBatch();
      batch.deleteRange(CF.default, keyOf(0), keyOf(KEYS));
      engine.write(batch);
    }
    const deletedMs = performance.now() - startMs;
    rows.push(row(`${kind}-cold`, await scans(engine, 1), 'nothing deleted', nothing));
    await engine.flush();
    rows.push(row(`${kind}-flushed`, await scans(engine, 1), 'nothing deleted', nothing));
    await engine.settle();
    rows.push(row(`${kind}-settled`, await scans(engine, SCANS), 'nothing deleted', nothing));
    const bytes = [...engine.version.files()].reduce((sum, file) => sum + file.sizeBytes, 0);
    console.log(`${kind}: deleted in ${deletedMs.toFixed(1)} ms, ${(bytes / 2 ** 20).toFixed(1)} MiB are left on disk`);
    await close();
  }
  return rows;
}

async function open(name: string): Promise<{ engine: LsmEngine; close(): Promise<void> }> {
  const directory = mkdtempSync(join(tmpdir(), `tessera-bench-${name}-`));
  const { disk, tasks, clock, helpers } = createNodeEnv({ log: silentLogger });
  const engine = await LsmEngine.open({ directory, disk, tasks, clock, helpers });
  const close = async (): Promise<void> => {
    await engine.close();
    rmSync(directory, { recursive: true, force: true });
  };
  return { engine, close };
}

async function write(
  engine: LsmEngine,
  from: number,
  to: number,
  add: (batch: WriteBatch, key: Uint8Array) => void,
): Promise<void> {
  const batch = new WriteBatch();
  for (let i = from; i < to;) {
    batch.clear();
    for (let j = 0; j < 1000 && i < to; j++, i++) add(batch, keyOf(i));
    engine.write(batch);
    do await new Promise((resolve) => setImmediate(resolve));
    while (engine.signals().immutableMemtables > 4);
  }
}

async function scans(engine: LsmEngine, count: number): Promise<Figures> {
  const cpu0 = process.cpuUsage();
  const times: number[] = [];
  for (let i = 0; i < count; i++) {
    const startMs = performance.now();
    using snapshot = engine.snapshot();
    const found = await runRead(engine, snapshot, () => {
      using iterator = snapshot.iterator(CF.default);
      let rows = 0;
      for (iterator.seekToFirst(); iterator.valid && rows < ROWS; iterator.next()) rows++;
      return rows;
    });
    if (found !== ROWS) throw new Error(`${found} rows`);
    times.push(performance.now() - startMs);
  }
  const cpu = process.cpuUsage(cpu0);
  const sorted = times.sort((a, b) => a - b);
  const p50Ms = sorted[Math.floor(count / 2)] ?? 0;
  const cpuUsPerOp = (cpu.user + cpu.system) / count;
  return { cpuUsPerOp, opsPerSec: Math.round(1000 / p50Ms), p50Ms, p99Ms: sorted.at(-1) ?? 0 };
}
