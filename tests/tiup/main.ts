/**
 * `npm run test:tiup -- [lifecycle | move]` runs the commands of docs/operations/tiup.md with the real TiUP, on machines
 * that are Linux namespaces, while TiDB serves transfers. README.md lists what it needs.
 */
import { spawnSync } from 'node:child_process';
import { machinesUnavailable } from '../support/machines.ts';
import { needed, officialFile } from '../support/official-inputs.ts';
import { Hosts } from './hosts.ts';
import { LIFECYCLE, MOVE, PUBLISH, type Run, runStep } from './steps.ts';

const INSIDE = '--inside';
const inputs = {
  tiup: needed('TIUP_BIN'),
  tiupCluster: needed('TIUP_CLUSTER_BIN'),
  tidb: needed('TIDB_BIN'),
  pd: needed('PD_BIN'),
  tikv: process.env['TIKV_BIN'],
  prometheus: needed('PROMETHEUS_BIN'),
  promtool: needed('PROMTOOL_BIN'),
  rules: [officialFile('PD', 'alertmanager/pd.rules.yml'), officialFile('TIKV', 'alertmanager/tikv.rules.yml')],
  packages: needed('TIUP_PACKAGES'),
};

const unavailable = machinesUnavailable();
if (unavailable !== false) console.log(`skipped: ${unavailable}`);
else if (!process.argv.includes(INSIDE)) {
  const { status } = spawnSync('unshare', ['--net', ...process.argv, INSIDE], { stdio: 'inherit' });
  process.exitCode = status ?? 1;
} else {
  await using hosts = await Hosts.start(inputs);
  const run: Run = { hosts, hasTikv: inputs.tikv !== undefined };
  const [lifecycle, move] = ['lifecycle', 'move'].map((part) => process.argv.includes(part));
  try {
    for (const step of [PUBLISH, ...(lifecycle || !move ? LIFECYCLE : []), ...(move || !lifecycle ? MOVE : [])]) {
      await runStep(step, run);
    }
  } finally {
    await run.bank?.stop();
  }
}
