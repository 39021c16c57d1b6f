/** The `space` row of `large-store`: the engine on a disk in memory, with the store's compaction filter, under uniform overwrites. */

import { CF, LsmEngine, type LsmOptions, WriteBatch } from '@tessera/engine';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { mvccPolicy } from '@tessera/storage';
import { below, Entries } from './data.ts';

const BATCH = 20;
/** The number of overwrites, as a multiple of the number of keys. The first half fills the upper levels. */
const PASSES = 0.8;
/** The safe point trails the writes by this share of a pass: 20 minutes, if a pass takes a day and a half. */
const RETAINED_SHARE = 0.01;

export interface Space {
  /** The largest size of the live SST files, as a multiple of their size after a full compaction. */
  readonly amplification: number;
  /** The bytes that compactions wrote, as a multiple of the bytes flushed. */
  readonly writeAmplification: number;
  readonly levels: number;
}

export async function measureSpace(records: number, sizes: Partial<LsmOptions>): Promise<Space> {
  let [ts, safePoint] = [1n << 58n, 0n];
  const engine = await LsmEngine.open({
    directory: '/db',
    disk: new MemoryDisk(),
    tasks: microtasks,
    versionedFamilies: [CF.write],
    policy: { module: mvccPolicy, settings: () => ({ api: 'V1', nowSeconds: 0, safePoint }) },
    ...sizes,
  });
  const batch = new WriteBatch();
  const write = async (count: number, recordOf: (i: number) => number): Promise<number> => {
    let bytesMax = 0;
    for (let from = 0; from < count; from += BATCH) {
      const entries = new Entries(++ts, 0);
      safePoint = ts - BigInt(Math.ceil((records * RETAINED_SHARE) / BATCH));
      batch.clear();
      for (let i = from; i < Math.min(count, from + BATCH); i++) {
        entries.moveTo(recordOf(i));
        batch.put(CF.write, entries.key, entries.value);
      }
      engine.write(batch);
      if (engine.signals().immutableMemtables === 0) continue;
      await engine.flush();
      bytesMax = Math.max(bytesMax, engine.storedBytes);
      await engine.settle();
    }
    return bytesMax;
  };
  try {
    await write(records, (i) => i);
    await engine.compactRange(CF.write);
    await write((records * PASSES) / 2, () => below(records));
    const before = engine.stats();
    const bytesMax = await write((records * PASSES) / 2, () => below(records));
    const { compactionWrittenBytes, flushedBytes, levels } = engine.stats();
    safePoint = ts;
    await engine.compactRange(CF.write);
    return {
      amplification: bytesMax / engine.storedBytes,
      writeAmplification:
        (compactionWrittenBytes - before.compactionWrittenBytes) / (flushedBytes - before.flushedBytes),
      levels: levels[CF.write]?.slice(1).filter(({ files }) => files > 0).length ?? 0,
    };
  } finally {
    await engine.close();
  }
}
