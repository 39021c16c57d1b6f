/**
 * `npm run suite -- tiup [PART...] [--seed N]` runs the commands of docs/operations/tiup.md with the real TiUP, on machines
 * that are Linux namespaces, while TiDB serves transfers. README.md lists what it needs.
 */
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { must } from '@tessera/base';
import { machinesUnavailable } from '../support/machines.ts';
import { needed, officialFile } from '../support/official-inputs.ts';
import { Hosts } from './hosts.ts';
import { PARTS, PUBLISH, type Run, runStep } from './steps.ts';

const options = { seed: { type: 'string' }, inside: { type: 'boolean' } } as const;
const { values, positionals } = parseArgs({ options, allowPositionals: true });
const seed = Number(values.seed ?? randomInt(2 ** 30));
if (!Number.isSafeInteger(seed)) throw new Error(`--seed must be an integer, got ${values.seed}`);
const names = Object.keys(PARTS);
const steps = (positionals.length > 0 ? positionals : names).flatMap((name) =>
  must(PARTS[name], `a part is one of ${names.join(', ')}`)(seed),
);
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
if (unavailable !== false) {
  console.error(`nothing has run: ${unavailable}`);
  process.exitCode = 1;
} else if (values.inside !== true) {
  const { status } = spawnSync('unshare', ['--net', ...process.argv, '--inside'], { stdio: 'inherit' });
  process.exitCode = status ?? 1;
} else {
  console.log(`seed ${seed}: ${steps.map(({ name }) => name).join('; ')}`);
  await using hosts = await Hosts.start(inputs);
  const run: Run = { hosts, hasTikv: inputs.tikv !== undefined };
  try {
    for (const step of [PUBLISH, ...steps]) await runStep(step, run);
  } finally {
    await run.bank?.stop();
  }
}
