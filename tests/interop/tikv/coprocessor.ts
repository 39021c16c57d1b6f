/** Starts one TiKV, and compares its responses to generated plans with Tessera's. `migration.ts` describes the variables. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCommand } from '../command.ts';
import { RUN_TIMEOUT_MS, type ScenarioSuite } from '../suite.ts';
import { MixedCluster } from './mixed-cluster.ts';

const PROGRAM = join(import.meta.dirname, '../../contract/coprocessor/differential.ts');
/** The number of plans of each kind. */
const PLANS_MIN = 200;
const PLANS_PER_MINUTE = 1000;

export const TIKV_COPROCESSOR: ScenarioSuite = {
  name: 'tikv-coprocessor',
  missing: () => (process.env['TIKV_BIN'] ? undefined : 'TIKV_BIN is not set to the path of a tikv-server'),
  prepare: async () => {},
  async run(minutes) {
    const { TIKV_BIN: tikv = '', PD_BIN: pd, PORT_BASE: port = '23000', SEED: seed = '1' } = process.env;
    const directory = mkdtempSync(join(tmpdir(), 'tessera-interop-tikv-'));
    const cluster = new MixedCluster({ directory, tikv, pd, firstPort: Number(port), settings: '' });
    const name = `generated plans of seed ${seed}`;
    try {
      await cluster.addStores('tikv', 1);
      await cluster.until('the region has a leader', async () =>
        (await cluster.regions()).some(({ leader }) => leader?.store_id !== undefined),
      );
      const count = Math.ceil(PLANS_MIN + minutes * PLANS_PER_MINUTE);
      const args = [PROGRAM, port, '--seed', seed, '--count', String(count)];
      // Some plans crash TiKV.
      using _restarts = setInterval(() => {
        for (const { server } of cluster.stores) if (server.hasExited) server.start();
      }, 100);
      const { code, output } = await runCommand(process.execPath, args, { timeoutMs: (1 + minutes) * RUN_TIMEOUT_MS });
      if (code === 0) console.log(output);
      return [code === 0 ? { name } : { name, failure: output }];
    } catch (error) {
      return [{ name, failure: String(error) }];
    } finally {
      await cluster.stop();
      rmSync(directory, { recursive: true });
    }
  },
};
