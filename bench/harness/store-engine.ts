/** A store's engine with all data in compacted, cached SST files, as in a warm store. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@tessera/base';
import { COLUMN_FAMILIES, type KvEngine, LsmEngine, runRead } from '@tessera/engine';
import { createNodeEnv } from '@tessera/env/node';

const ROOT = mkdtempSync(join(tmpdir(), 'tessera-bench-engine-'));
process.on('exit', () => rmSync(ROOT, { recursive: true, force: true }));

/** Creates a directory that is removed when the process exits. */
export function temporaryDirectory(): string {
  return mkdtempSync(join(ROOT, 'engine-'));
}

export async function openStoreEngine(): Promise<LsmEngine> {
  // Without helper threads, the engine returns copies, which is the mode for tests and the simulator.
  const { disk, tasks, helpers } = createNodeEnv({ log: silentLogger });
  const options = {
    directory: temporaryDirectory(),
    disk,
    tasks,
    helpers,
    compression: ['none'] as const,
    blockCacheBytes: 1024 ** 3,
  };
  return await LsmEngine.open(options);
}

/** Compacts the written data into SST files and loads them into the cache. */
export async function settle(engine: KvEngine): Promise<void> {
  if (!(engine instanceof LsmEngine)) return;
  await engine.flush();
  for (const cf of COLUMN_FAMILIES) {
    await engine.compactRange(cf);
    using snapshot = engine.snapshot();
    await runRead(engine, snapshot, () => {
      const iterator = snapshot.iterator(cf);
      for (iterator.seekToFirst(); iterator.valid;) iterator.nextRows();
    });
  }
}
