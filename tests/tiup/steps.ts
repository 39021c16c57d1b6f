/** The steps of docs/operations/tiup.md. Their commands and topologies are read from the page. */
import assert from 'node:assert/strict';
import { readText } from '../../tools/house.ts';
import { until } from '../support/cluster.ts';
import { Bank, sql } from '../tidb/switch/bank.ts';
import { type Hosts, VERSIONS } from './hosts.ts';

const TIDB = { address: '10.0.0.1:4000' };
const PD = 'http://10.0.0.1:2379/pd/api/v1';
const PROMETHEUS = 'http://10.0.0.2:9090/api/v1';
const WAIT_MS = 600_000;

/** Adapts the page to machines that share a root directory and a full disk, and to a mirror without Grafana and exporters. */
const CHANGES: readonly (readonly [string | RegExp, string])[] = [
  [/\/tidb-(deploy|data)/g, '/var/lib/tidb-$1'],
  ['memory-usage-limit: 4GiB', 'memory-usage-limit: 4GiB\n    raftstore.capacity: 10GiB'],
  ['- { host:', '- { ignore_exporter: true, host:'],
  [/^(grafana|alertmanager)_servers:\n.*\n/gm, ''],
  [`${VERSIONS[0]} --os`, `${VERSIONS.join(' ')} --os`],
];

/** The machines share their memory and disk, and cannot raise the limit of file descriptors as TiUP's units do. */
const TIKV_SETTINGS = [
  'storage.block-cache.capacity: 1GiB',
  'storage.reserve-space: 0KiB',
  'rocksdb.max-open-files: 4096',
  'raftdb.max-open-files: 1024',
];

/** Returns the page's first block that contains `marker`. */
function block(marker: string): string {
  const blocks = [...readText('docs/operations/tiup.md').matchAll(/^```\w+\n(.*?)^```/gms)];
  const found = blocks.find(([, text]) => text?.includes(marker))?.[1];
  assert.ok(found !== undefined, `the guide has no block with: ${marker}`);
  return CHANGES.reduce((text, [from, to]) => text.replaceAll(from, to), found);
}

const lines = (marker: string): string[] => block(marker).trim().split('\n');
const saved = (name: string, text: string): string => `cat >${name} <<'END'\n${text}END\n`;

async function get<T>(url: string): Promise<T> {
  return (await (await fetch(url)).json()) as T;
}

interface StoreJson {
  readonly id: number;
  readonly address: string;
  readonly state_name: string;
}

async function stores(): Promise<StoreJson[]> {
  return (await get<{ stores: { store: StoreJson }[] }>(`${PD}/stores`)).stores.map(({ store }) => store);
}

async function untilRemoved(address: RegExp): Promise<void> {
  const isGone = async (): Promise<boolean> => !(await stores()).some((store) => address.test(store.address));
  await until(`${address} is a tombstone`, WAIT_MS, isGone, 1000);
}

async function untilSpread(): Promise<void> {
  const isSpread = async (): Promise<boolean> => {
    const hosts = new Map((await stores()).map(({ id, address }) => [id, address.split(':')[0]]));
    const { regions } = await get<{ regions: { peers: { store_id: number }[] }[] }>(`${PD}/regions`);
    return regions.every(({ peers }) => new Set(peers.map((peer) => hosts.get(peer.store_id))).size === 3);
  };
  await until('every region is on three hosts', WAIT_MS, isSpread, 1000);
}

export interface Run {
  readonly hosts: Hosts;
  readonly hasTikv: boolean;
  /** The SQL load, while there is a cluster. */
  bank?: Bank | undefined;
}

export interface Step {
  readonly name: string;
  /** Whether transfers may fail, because TiDB restarts or PD is replaced. */
  readonly interrupts?: boolean;
  run(run: Run): Promise<unknown>;
}

async function startLoad(run: Run): Promise<void> {
  await until('TiDB serves', WAIT_MS, async () => (await sql(TIDB, 'select 1')).length > 0, 1000);
  run.bank = new Bank(TIDB);
  await run.bank.create();
  // Replicas move at the pace of a large cluster by default.
  await fetch(`${PD}/stores/limit`, { method: 'POST', body: '{"rate":600}' });
  await untilSpread();
  run.bank.start();
}

async function assertAllUp({ hosts }: Run, count: number): Promise<void> {
  await until('TiUP shows all instances as up', WAIT_MS / 5, async () => {
    const { instances } = JSON.parse(await hosts.run('tiup cluster display db --format json'));
    const statuses = instances.map(({ status }: { status: string }) => status.split('|')[0]);
    assert.deepEqual(statuses, new Array(count).fill('Up'));
    return true;
  });
}

const destroy: Step = {
  name: 'destroy',
  async run(run) {
    await run.bank?.stop();
    run.bank = undefined;
    await run.hosts.run(block('cluster destroy'));
    assert.doesNotMatch(await run.hosts.run('for h in 1 2 3 4; do ssh root@10.0.0.$h ss -ltn; done'), /LISTEN/);
  },
};

export const PUBLISH: Step = {
  name: 'publish',
  run: ({ hosts }) => hosts.run(['~/tessera &&', 'mirror clone', 'publish tessera-tikv v8.5.5'].map(block).join('')),
};

export const LIFECYCLE: readonly Step[] = [
  {
    name: 'deploy',
    async run(run) {
      await run.hosts.run(saved('topology.yaml', block('global:')) + block('cluster deploy'));
      await startLoad(run);
      await assertAllUp(run, 11);
    },
  },
  {
    name: 'monitoring',
    async run() {
      const isScraped = async (): Promise<boolean> => {
        const query = 'count(up{job=~"pd|tikv|tidb"} == 1) == 10 and sum(etcd_server_is_leader) == 1';
        const { data } = await get<{ data: { result: [] } }>(`${PROMETHEUS}/query?query=${encodeURIComponent(query)}`);
        return data.result.length > 0;
      };
      await until('Prometheus scrapes all servers', WAIT_MS, isScraped, 1000);
      const rules = JSON.stringify(await get(`${PROMETHEUS}/rules`));
      for (const name of ['PD_cluster_low_space', 'TiKV_low_space', 'StoreSaturated'])
        assert.ok(rules.includes(name), name);
    },
  },
  { name: 'reload', run: ({ hosts }) => hosts.run(block('cluster reload')) },
  { name: 'patch', run: ({ hosts }) => hosts.run(block('patch db tessera-tikv')) },
  { name: 'upgrade', interrupts: true, run: ({ hosts }) => hosts.run(block('cluster upgrade')) },
  {
    name: 'scale out',
    async run(run) {
      await run.hosts.run(saved('scale-out.yaml', block('host: h4')) + block('scale-out.yaml'));
      await assertAllUp(run, 13);
    },
  },
  {
    name: 'scale in',
    async run(run) {
      const [scaleIn = '', prune = ''] = lines('-N 10.0.0.4');
      await run.hosts.run(scaleIn);
      await untilRemoved(/^10\.0\.0\.4:/);
      await run.hosts.run(prune);
      await untilSpread();
      await assertAllUp(run, 11);
    },
  },
  {
    name: 'TLS',
    interrupts: true,
    async run(run) {
      await run.hosts.run(block('tls db enable'));
      await assert.rejects(fetch(`${PD}/stores`));
      await assertAllUp(run, 9);
    },
  },
  destroy,
];

export const MOVE: readonly Step[] = [
  {
    name: 'deploy TiKV',
    async run(run) {
      const topology = block('global:')
        .replace(/^.*(component_sources|20161|monitoring_servers|rule_dir).*\n/gm, '')
        .replace('  tikv:\n', `$&${TIKV_SETTINGS.map((setting) => `    ${setting}\n`).join('')}`);
      await run.hosts.run(`${saved('topology.yaml', topology)}${lines('cluster deploy').slice(2, 4).join('\n')}`);
      await startLoad(run);
    },
  },
  {
    name: 'replace the stores',
    async run(run) {
      const { hosts, hasTikv } = run;
      const [prepare = '', scaleOut = '', migrate = '', display = ''] = lines('migrate prepare');
      await hosts.run(saved('stores.yaml', block('20181, source')) + (hasTikv ? `${prepare}\n` : '') + scaleOut);
      if (hasTikv) await hosts.run(migrate);
      else {
        // `migrate` has nothing to do between Tessera's stores. This leaves the same tombstones.
        await fetch(`${PD}/stores/limit`, { method: 'POST', body: '{"rate":600}' });
        for (const { id, address } of await stores()) {
          if (address.endsWith(':20160')) await fetch(`${PD}/store/${id}`, { method: 'DELETE' });
        }
        await untilRemoved(/:20160$/);
      }
      assert.equal((await hosts.run(display)).match(/^\S+:20160 .* Tombstone /gm)?.length, 3);
      await hosts.run(block('--force'));
      await assertAllUp(run, 7);
    },
  },
  {
    name: 'replace PD',
    async run(run) {
      await run.hosts.run(['--take-over', 'migrate pd run', 'meta.yaml'].map(block).join(''));
      await assertAllUp(run, 7);
      assert.match(await (await fetch('http://10.0.0.1:2379/metrics')).text(), /tessera_pd/);
    },
  },
  { name: 'reload after the move', run: ({ hosts }) => hosts.run(block('cluster reload')) },
  {
    name: 'scale out after the move',
    async run(run) {
      await run.hosts.run(saved('scale-out.yaml', block('host: h4')) + block('scale-out.yaml'));
      await assertAllUp(run, 9);
    },
  },
  destroy,
];

/** Runs a step, and checks that the transfers continue and that none that was acknowledged is lost. */
export async function runStep(step: Step, run: Run): Promise<void> {
  const beganMs = performance.now();
  await step.run(run);
  let outcome = '';
  const { bank } = run;
  if (bank !== undefined) {
    const { transfers } = bank;
    await until('a transfer succeeds', WAIT_MS, async () => bank.transfers > transfers);
    await bank.audit();
    const { longestPauseMs, errors } = bank.takeReport();
    if (step.interrupts !== true) assert.deepEqual(errors, []);
    outcome = `, ${bank.transfers} transfers so far, ${errors.length} failed, longest pause ${Math.round(longestPauseMs)} ms`;
  }
  console.log(`ok ${step.name}: ${Math.round((performance.now() - beganMs) / 1000)} s${outcome}`);
}
