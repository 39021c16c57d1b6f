/** Concurrent compactions against a model. The test decides when each merge starts and ends. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { fromLatin1, latin1, Prng } from '@tessera/base';
import { HELPER_THREAD_BYTES, type Helpers, InlineHelpers, type Job, type JobCall, MemoryBudget } from '@tessera/env';
import { ManualClock, MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, type ColumnFamily, runRead } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { ExternalTableWriter } from '../external-table.ts';
import { LsmEngine } from '../lsm-engine.ts';
import type { LsmOptions } from '../options.ts';

const SEEDS = Number(process.env['TESSERA_CRASH_SEEDS'] ?? 3);
const KEYS = 600;
const keyOf = (i: number): string => `k${1000 + i}`;

/** Stops every compaction before and after its merge. */
class GatedHelpers implements Helpers {
  readonly gates: (() => void)[] = [];
  readonly threads: number;
  readonly #inline = new InlineHelpers(microtasks);

  constructor(threads: number) {
    this.threads = threads;
  }

  async run<I, O>(job: Job<I, O>, input: I, call: JobCall): Promise<O> {
    if (call.urgent === true) return await this.#inline.run(job, input, call);
    const gate = (): Promise<void> => new Promise((resolve) => this.gates.push(resolve));
    await gate();
    return await this.#inline.run(job, input, call).finally(gate);
  }

  async openOne(random: Prng): Promise<void> {
    if (this.gates.length > 0) this.gates.splice(this.gates.indexOf(random.pick(this.gates)), 1)[0]?.();
    await nextIteration();
  }

  async openUntil(work: Promise<unknown>, random = new Prng(1)): Promise<void> {
    const ended = work.then(() => true);
    while (!(await Promise.race([ended, nextIteration(false)]))) await this.openOne(random);
  }
}

async function rowsOf(engine: LsmEngine): Promise<Map<string, string>> {
  using snapshot = engine.snapshot();
  return await runRead(engine, snapshot, () => {
    const rows = new Map<string, string>();
    using iterator = snapshot.iterator(CF.default);
    for (iterator.seekToFirst(); iterator.valid; iterator.next()) {
      const value = snapshot.get(CF.default, iterator.key());
      rows.set(latin1(iterator.key()), value === undefined ? 'absent for a point read' : latin1(value));
    }
    return rows;
  });
}

for (let seed = 1; seed <= SEEDS; seed++) {
  test(`concurrent compactions: one column family with ingestions, range deletions, garbage and file replacement, seed ${seed}`, async () => {
    const random = new Prng(seed);
    const helpers = new GatedHelpers(9);
    const disk = new MemoryDisk();
    const options: LsmOptions = {
      directory: '/db',
      disk,
      tasks: microtasks,
      helpers,
      compactionsMax: 6,
      memtableBytes: 1 << 16,
      blockBytes: 256,
      tableBytes: 512,
      levelBaseBytes: 4096,
      levelSizeFactor: 2,
      level0CompactionTrigger: 2,
      compression: ['none'],
      staticLevelFamilies: seed % 2 === 0 ? [CF.default] : [],
      blobs: { mode: 'normal', minBytes: 30, discardableRatio: 0.3, compression: 'none' },
      garbage: { tombstonesMin: 5, tombstonesPercent: 30, redundantMin: 1, redundantPercent: 20 },
    };
    const engine = await LsmEngine.open(options);
    const model = new Map<string, string>();
    const background: Promise<void>[] = [];
    for (let step = 0; step < 100; step++) {
      const first = random.int(0, KEYS);
      const stride = random.pick([1, 1, 9]);
      const keys = Array.from({ length: random.int(2, 40) }, (_, i) => keyOf(first + i * stride));
      const batch = new WriteBatch();
      if (random.chance(0.15)) {
        const writer = await ExternalTableWriter.create(disk, `/${step}`, CF.default);
        for (const key of keys) writer.add(fromLatin1(key), fromLatin1(`${step}`));
        await writer.finish();
        await helpers.openUntil(engine.ingest([{ cf: CF.default, path: `/${step}` }]), random);
        for (const key of keys) model.set(key, `${step}`);
      } else if (random.chance(0.1)) {
        batch.deleteRange(CF.default, fromLatin1(keyOf(first)), fromLatin1(keyOf(first + 80)));
        for (let i = 0; i < 80; i++) model.delete(keyOf(first + i));
      } else if (random.chance(0.2)) {
        for (const key of keys) if (model.delete(key)) batch.delete(CF.default, fromLatin1(key));
      } else {
        for (const key of keys) {
          const value = `${step}`.padEnd(random.int(1, 34), '.');
          batch.put(CF.default, fromLatin1(key), fromLatin1(value));
          model.set(key, value);
        }
      }
      engine.write(batch);
      await engine.flush();
      if (step % 25 === 12) background.push(engine.collectGarbage());
      if (step % 40 === 39) background.push(engine.replaceFiles((await disk.list('/db')).slice(0, 3)));
      for (let i = random.int(0, 7); i > 0; i--) await helpers.openOne(random);
      if (step % 10 === 9) assert.deepEqual(await rowsOf(engine), model, `step ${step}`);
    }
    await helpers.openUntil(
      Promise.all(background).then(() => engine.settle()),
      random,
    );
    const { concurrentCompactions, failures } = engine.stats();
    assert.ok(concurrentCompactions > 10, `${concurrentCompactions} concurrent compactions`);
    assert.equal(failures, 0);
    await helpers.openUntil(engine.close());
    const reopened = await LsmEngine.open({ ...options, automaticCompaction: false });
    assert.deepEqual(await rowsOf(reopened), model);
    await reopened.close();
  });
}

/** Flushes 30 files of `cf` while a compaction of the default column family is stuck on the only pooled thread. */
async function level0During(cf: ColumnFamily, compactionsMax: number, capBytes: number): Promise<number> {
  const budget = new MemoryBudget({ clock: new ManualClock(), tasks: microtasks });
  const compactions = budget.share('compactions', { capBytes: () => capBytes });
  const shares = { compactions, memtables: budget.share('memtables'), blockReads: budget.share('block reads') };
  const helpers = new GatedHelpers(2);
  const options = { helpers, shares, compactionsMax, memtableBytes: 1 << 16 };
  const engine = await LsmEngine.open({ directory: '/db', disk: new MemoryDisk(), tasks: microtasks, ...options });
  let filesMax = 0;
  for (let i = 0; i < 34; i++) {
    const batch = new WriteBatch();
    batch.put(i < 4 ? CF.default : cf, fromLatin1('key'), fromLatin1(`${i}`));
    engine.write(batch);
    await engine.flush();
    filesMax = Math.max(filesMax, engine.version.level(cf, 0).length);
    for (await nextIteration(); helpers.gates.length > 1; await nextIteration()) {
      assert.equal(compactions.usedBytes, HELPER_THREAD_BYTES);
      helpers.gates.pop()?.();
    }
  }
  await helpers.openUntil(engine.close());
  assert.equal(compactions.usedBytes, 0);
  return filesMax;
}

test('concurrent compactions: level 0 stays small during a long compaction, if the limit and the memory allow it', async () => {
  assert.equal(await level0During(CF.write, 2, HELPER_THREAD_BYTES), 8);
  assert.equal(await level0During(CF.default, 2, HELPER_THREAD_BYTES), 8);
  assert.equal(await level0During(CF.write, 1, HELPER_THREAD_BYTES), 30);
  assert.equal(await level0During(CF.write, 2, HELPER_THREAD_BYTES - 1), 30);
});
