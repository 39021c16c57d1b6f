/**
 * Fills Tessera's engine with keys in random order while helper threads flush and compact. It runs in its own process,
 * so that CPU time and memory are the engine's. Another engine is filled first, so that V8 has compiled the hot code,
 * as in a store that has run for a minute. `bench -- engine-background` runs it as `node fill-ours.ts KEYS DIRECTORY`.
 * It prints one JSON object, and its progress on stderr.
 */
import { rmSync } from 'node:fs';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout } from 'node:timers/promises';
import { Prng, silentLogger } from '@tessera/base';
import { CF, LsmEngine, WriteBatch } from '@tessera/engine';
import { createNodeEnv } from '@tessera/env/node';
import { quantile } from '../../harness/row.ts';
import { DRAWN, directoryBytes, FILL, FILL_BATCH, FILL_VALUE, fillKey, MIB, rowsBytes } from './fill-shape.ts';

export interface FilledOurs {
  /** The CPU time of the whole process per key. */
  readonly cpuUs: number;
  /** The CPU time of the helper threads per MiB written. */
  readonly backgroundUs: number;
  readonly batchP50Ms: number;
  readonly batchP99Ms: number;
  readonly loopP99Ms: number;
  readonly writeAmplification: number;
  readonly spaceAmplification: number;
  readonly startRssMib: number;
  readonly peakRssMib: number;
}

const ROUND_BATCHES = 20;
const PROGRESS_STEPS = 10;
const WARM_UP_KEYS = 1_000_000;
/** Small, so that each helper thread has flushed and compacted several times. */
const WARM_UP_SIZES = { ...FILL, memtableBytes: FILL.memtableBytes / 8, levelBaseBytes: FILL.levelBaseBytes / 8 };

/** Both engines share one environment, so that the helper threads are reused. */
const env = createNodeEnv({ log: silentLogger });

async function open(directory: string, sizes = FILL): Promise<LsmEngine> {
  const { disk, tasks, clock, helpers } = env;
  return await LsmEngine.open({ directory, disk, tasks, clock, helpers, compression: ['none'], ...sizes });
}

async function warmUp(directory: string): Promise<void> {
  const engine = await open(directory, WARM_UP_SIZES);
  await fill(engine, WARM_UP_KEYS);
  await engine.flush();
  await engine.settle();
  await engine.close();
  rmSync(directory, { recursive: true });
}

async function fillOurs(directory: string, keys: number): Promise<FilledOurs> {
  const startRssMib = process.memoryUsage.rss() / MIB;
  await warmUp(`${directory}-warm-up`);
  const engine = await open(directory);
  const delays = monitorEventLoopDelay({ resolution: 1 });
  delays.enable();
  const [process0, thread0] = [process.cpuUsage(), process.threadCpuUsage()];
  const batchMs = await fill(engine, keys);
  await engine.flush();
  await engine.settle();
  const [whole, loop] = [process.cpuUsage(process0), process.threadCpuUsage(thread0)];
  delays.disable();
  const wholeUs = whole.user + whole.system;
  const { flushedBytes, compactionWrittenBytes } = engine.stats();
  const written = flushedBytes + compactionWrittenBytes;
  await engine.close();
  return {
    cpuUs: wholeUs / keys,
    backgroundUs: (wholeUs - loop.user - loop.system) / (written / MIB),
    batchP50Ms: quantile(batchMs, 0.5),
    batchP99Ms: quantile(batchMs, 0.99),
    loopP99Ms: delays.percentile(99) / 1e6 - 1,
    writeAmplification: written / rowsBytes(keys),
    spaceAmplification: directoryBytes(directory) / rowsBytes(keys * DRAWN),
    startRssMib,
    peakRssMib: process.resourceUsage().maxRSS / 1024,
  };
}

/**
 * Writes as a store does: a few batches per event-loop iteration, waiting when the engine falls behind. Returns the
 * batch latencies.
 */
async function fill(engine: LsmEngine, keys: number): Promise<number[]> {
  const random = new Prng(7);
  const batch = new WriteBatch(64 * 1024);
  const batchMs: number[] = [];
  const step = Math.ceil(keys / PROGRESS_STEPS / FILL_BATCH) * FILL_BATCH;
  for (let i = 0; i < keys; i += FILL_BATCH) {
    batch.clear();
    for (let j = 0; j < FILL_BATCH; j++) batch.put(CF.default, fillKey(random.int(0, keys)), FILL_VALUE);
    const start = performance.now();
    engine.write(batch);
    batchMs.push(performance.now() - start);
    if ((i / FILL_BATCH) % ROUND_BATCHES === 0) {
      await new Promise((resolve) => setImmediate(resolve));
      while (engine.signals().immutableMemtables > 4) await setTimeout(1);
    }
    if (i > 0 && i % step === 0) console.error(`  ours: ${i} of ${keys} keys`);
  }
  return batchMs;
}

const [keys = '', directory = ''] = process.argv.slice(2);
console.log(JSON.stringify(await fillOurs(directory, Number(keys))));
