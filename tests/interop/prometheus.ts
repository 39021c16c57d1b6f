/**
 * Runs Prometheus with the files in `etc/monitoring`, changing only addresses and durations. It must discover all
 * stores through PD and evaluate every alert rule. No alert may fire on a healthy cluster, and the expected ones must
 * fire when a store is killed, when it keeps restarting, and when PD loses its quorum.
 */

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startServer } from '../../bench/harness/server-process.ts';
import { ROOT } from '../../tools/house.ts';
import { killAll } from '../integration/program.ts';
import { Cluster, pause, unusedPort } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { works } from './command.ts';
import type { CaseResult, ScenarioSuite } from './suite.ts';

const FILES = join(ROOT, 'etc/monitoring');
const STORES = 3;
const WAIT_MS = 180_000;

interface Target {
  readonly health: string;
  readonly labels: { readonly job: string; readonly store?: string };
}

interface Rule {
  readonly name: string;
  readonly state: string;
  readonly health: string;
  readonly lastError?: string;
}

export const PROMETHEUS: ScenarioSuite = {
  name: 'prometheus',
  missing: () =>
    works('prometheus', '--version') ? undefined : 'Prometheus is not installed: apt-get install prometheus',
  prepare: async () => {},
  async run() {
    const directory = mkdtempSync(join(tmpdir(), 'tessera-interop-prometheus-'));
    await using parts = new AsyncDisposableStack();
    parts.defer(() => {
      killAll();
      rmSync(directory, { recursive: true, force: true });
    });
    const cluster = await Cluster.start({ directory, pds: 3, stores: STORES, status: true });
    await cluster.replicated(STORES, WAIT_MS);
    const address = `127.0.0.1:${await unusedPort()}`;
    const { server } = await startServer('prometheus', flagsOf(directory, cluster, address), /ready to receive/);
    parts.defer(() => server.stop());
    const results: CaseResult[] = [];
    for (const [name, work] of Object.entries(CASES)) {
      const failure = await work(`http://${address}/api/v1`, cluster).then(() => undefined, String);
      results.push(failure === undefined ? { name } : { name, failure });
    }
    return results;
  },
};

function flagsOf(directory: string, { pd, pds }: Cluster, address: string): string[] {
  const own = join(directory, 'prometheus');
  mkdirSync(own);
  const config = readFileSync(join(FILES, 'prometheus.yml'), 'utf8')
    .replace('["127.0.0.1:2379"]', JSON.stringify(pds.map(({ address }) => address)))
    .replaceAll('127.0.0.1:2379', pd.address);
  writeFileSync(join(own, 'prometheus.yml'), config.replaceAll(/_interval: \d+s/g, '_interval: 1s'));
  const alerts = readFileSync(join(FILES, 'alerts.yml'), 'utf8');
  writeFileSync(join(own, 'alerts.yml'), alerts.replaceAll('for: 1m', 'for: 2s'));
  return [`--config.file=${own}/prometheus.yml`, `--storage.tsdb.path=${own}/data`, `--web.listen-address=${address}`];
}

const CASES: Readonly<Record<string, (api: string, cluster: Cluster) => Promise<void>>> = {
  async targets(api) {
    await eventually(async () => {
      const { activeTargets } = (await ask(api, 'targets')) as { readonly activeTargets: readonly Target[] };
      const up = activeTargets.filter(({ health }) => health === 'up').map(({ labels }) => labels.store ?? labels.job);
      assert.equal(up.length, STORES + 3, `only ${up} answer`);
    });
  },
  async 'rules-are-quiet'(api) {
    await eventually(async () => {
      const rules = await rulesOf(api);
      assert.deepEqual(
        rules.filter(({ health }) => health !== 'ok'),
        [],
      );
    });
    assert.deepEqual(await firing(api), []);
  },
  async 'a-store-dies'(api, cluster) {
    await cluster.stores[0]?.stop('SIGKILL');
    await eventually(async () => assert.deepEqual(await firing(api), ['MetricsMissing', 'StoreAway']));
  },
  async 'a-store-keeps-restarting'(api, cluster) {
    await eventually(async () => {
      await cluster.stores[0]?.start();
      await pause(3000);
      await cluster.stores[0]?.stop('SIGKILL');
      assert.ok((await firing(api)).includes('ServerRestarting'));
    });
  },
  async 'pd-loses-its-quorum'(api, cluster) {
    assert.ok(!(await firing(api)).includes('PdWithoutLeader'));
    for (const member of cluster.pds.slice(1)) await member.stop('SIGKILL');
    await eventually(async () => assert.ok((await firing(api)).includes('PdWithoutLeader')));
  },
};

async function ask(api: string, path: string): Promise<unknown> {
  const response = await fetch(`${api}/${path}`);
  return ((await response.json()) as { readonly data: unknown }).data;
}

async function rulesOf(api: string): Promise<readonly Rule[]> {
  const { groups } = (await ask(api, 'rules')) as { readonly groups: readonly { readonly rules: readonly Rule[] }[] };
  const rules = groups.flatMap((group) => group.rules);
  assert.ok(rules.length > 0);
  return rules;
}

async function firing(api: string): Promise<readonly string[]> {
  const rules = await rulesOf(api);
  return rules
    .filter(({ state }) => state === 'firing')
    .map(({ name }) => name)
    .sort();
}
