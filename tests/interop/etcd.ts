/** Runs etcd's official Go client against three PD members while their leader is killed repeatedly (`go/etcd`). */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { killAll } from '../integration/program.ts';
import { Cluster, pause } from '../support/cluster.ts';
import { runProgram } from './clients.ts';
import { mustRun, works } from './command.ts';
import { BUILD_TIMEOUT_MS, CACHE, type CaseResult, type ScenarioSuite } from './suite.ts';

const PROGRAM = join(CACHE, 'go-etcd');
const SECONDS_MIN = 45;
/** The pause between restarting one member and killing the next. */
const CALM_MS = 6000;
const KILLS_MIN = 3;

export const ETCD: ScenarioSuite = {
  name: 'etcd-client',
  missing: () => (works('go', 'version') ? undefined : 'Go is not installed'),
  async prepare() {
    const cwd = join(import.meta.dirname, 'go');
    await mustRun('go', ['build', '-o', PROGRAM, './etcd'], { cwd, timeoutMs: BUILD_TIMEOUT_MS });
  },
  async run(minutes) {
    const seconds = Math.max(SECONDS_MIN, minutes * 60);
    const directory = mkdtempSync(join(tmpdir(), 'tessera-interop-etcd-'));
    try {
      const cluster = await Cluster.start({ directory, stores: 0, pds: 3 });
      const untilMs = performance.now() + seconds * 1000;
      const killing = killLeaders(cluster, untilMs);
      const results = await runProgram(PROGRAM, [String(seconds), ...cluster.pds.map(({ address }) => address)], false);
      const kills = await killing;
      await cluster.stop();
      const isEnough = kills >= KILLS_MIN;
      const lived: CaseResult = { name: 'leaders-died', ...(!isEnough && { failure: `only ${kills} were killed` }) };
      return [...results, lived];
    } finally {
      killAll();
      rmSync(directory, { recursive: true, force: true });
    }
  },
};

async function killLeaders(cluster: Cluster, untilMs: number): Promise<number> {
  let kills = 0;
  while (performance.now() < untilMs - CALM_MS) {
    await pause(CALM_MS);
    const { name } = (await cluster.ask('leader')) as { readonly name: string };
    const leader = cluster.pds.find((member) => member.name === name);
    if (leader === undefined) continue;
    await leader.stop('SIGKILL');
    kills++;
    await pause(CALM_MS / 3);
    await leader.start();
  }
  return kills;
}
