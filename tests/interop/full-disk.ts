/** Runs client-go against a store whose capacity is so small that it fills up (`go/fulldisk`). */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { killAll } from '../integration/program.ts';
import { Cluster } from '../support/cluster.ts';
import { runProgram } from './clients.ts';
import { mustRun, works } from './command.ts';
import { BUILD_TIMEOUT_MS, CACHE, type ScenarioSuite } from './suite.ts';

const PROGRAM = join(CACHE, 'go-fulldisk');
const STORE_CONFIG = '[raftstore]\ncapacity = "100MiB"\n';

export const FULL_DISK: ScenarioSuite = {
  name: 'client-go-full-disk',
  missing: () => (works('go', 'version') ? undefined : 'Go is not installed'),
  async prepare() {
    const cwd = join(import.meta.dirname, 'go');
    await mustRun('go', ['build', '-o', PROGRAM, './fulldisk'], { cwd, timeoutMs: BUILD_TIMEOUT_MS });
  },
  async run() {
    const directory = mkdtempSync(join(tmpdir(), 'tessera-interop-full-'));
    try {
      const cluster = await Cluster.start({ directory, stores: 1, storeConfig: STORE_CONFIG });
      const results = await runProgram(PROGRAM, [cluster.pd.address], false);
      await cluster.stop();
      return results;
    } finally {
      killAll();
      rmSync(directory, { recursive: true, force: true });
    }
  },
};
