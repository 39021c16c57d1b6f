/** The steps of docs/operations/tiup.md. Their commands and topologies are read from the page. */
import assert from 'node:assert/strict';
import { Prng } from '@tessera/base';
import { readText } from '../../tools/house.ts';
import { until } from '../support/cluster.ts';
import { Bank, sql } from '../tidb/switch/bank.ts';
import { type Hosts, STAND_IN, VERSIONS } from './hosts.ts';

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
function block(marker: string | RegExp): string {
  const blocks = [...readText('docs/operations/tiup.md').matchAll(/^```\w+\n(.*?)^```/gms)];
  const found = blocks.find(([, text = '']) =>
    typeof marker === 'string' ? text.includes(marker) : marker.test(text),
  )?.[1];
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
  /** The number of instances, while all PD members and stores must be Tessera's. */
  instances?: number | undefined;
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

/** Checks the programs that run, those that a restart would run, and those that an upgrade would install. */
async function assertTessera({ hosts }: Run): Promise<void> {
  const { instances } = JSON.parse(await hosts.run('tiup cluster display db --format json'));
  const topology = await hosts.run(block('| grep'));
  const size = (await hosts.run('stat -c %s tessera/pd-server')).trim();
  for (const role of ['pd', 'tikv']) {
    const servers = instances.filter((instance: { role: string }) => instance.role.split(' ')[0] === role);
    assert.equal(topology.match(new RegExp(`source: tessera-${role}`, 'g'))?.length, servers.length, topology);
    for (const { id, deploy_dir: directory } of servers) {
      const [host, port] = id.split(':');
      const programs = `/proc/$(cat /var/lib/${role}-${port}.pid)/exe ${directory}/bin/${role}-server`;
      const sizes = await hosts.run(
        `ssh root@${host} 'test ! -e ${directory}/bin/${STAND_IN} && stat -Lc %s ${programs}'`,
      );
      assert.deepEqual(sizes.trim().split('\n'), [size, size], `${id} is not Tessera`);
    }
  }
}

/** TiUP prints some failures and continues. */
async function runCleanly({ hosts }: Run, script: string): Promise<void> {
  assert.deepEqual(
    (await hosts.run(`exec 2>&1\n${script}`)).match(/^.*\b(fail|error|ignore evicting|cannot).*$/gim),
    null,
  );
}

const upgrade: Step = {
  name: 'upgrade',
  interrupts: true,
  run: (run) => runCleanly(run, lines('cluster upgrade').slice(2).join('\n')),
};

const scaleOut: Step = {
  name: 'scale out',
  async run(run) {
    await run.hosts.run(saved('scale-out.yaml', block('host: h4')) + block('scale-out.yaml'));
    if (run.instances !== undefined) run.instances += 2;
  },
};

const scaleIn: Step = {
  name: 'scale in',
  async run(run) {
    const [remove = '', prune = ''] = lines('-N 10.0.0.4');
    await run.hosts.run(remove);
    await untilRemoved(/^10\.0\.0\.4:/);
    await run.hosts.run(prune);
    await untilSpread();
    if (run.instances !== undefined) run.instances -= 2;
  },
};

/** Returns the operations on a running cluster in the order of the seed. */
function operations(seed: number): Step[] {
  const remaining: Step[] = [
    { name: 'reload', run: (run) => runCleanly(run, block('cluster reload')) },
    { name: 'patch', run: (run) => runCleanly(run, block('patch db tessera-tikv')) },
    {
      name: 'stop and start PD',
      interrupts: true,
      run: (run) => runCleanly(run, 'tiup cluster stop db -R pd\ntiup cluster start db -R pd'),
    },
    upgrade,
    scaleOut,
    scaleOut,
  ];
  const random = new Prng(seed);
  const steps: Step[] = [];
  while (remaining.length > 0) steps.push(...remaining.splice(random.int(0, remaining.length), 1));
  return steps.with(steps.lastIndexOf(scaleOut), scaleIn);
}

/** Deploys the guide's topology without monitoring, with one store on each host, and without a `source`. */
async function deployWithoutSources(run: Run, more = ''): Promise<void> {
  const topology = block('global:')
    .replace(/^.*(20161|monitoring_servers|rule_dir).*\n|, source: [\w-]+/gm, '')
    .replace('  tikv:\n', `$&${TIKV_SETTINGS.map((setting) => `    ${setting}\n`).join('')}`);
  await run.hosts.run(`${saved('topology.yaml', topology + more)}${lines('cluster deploy').slice(2, 4).join('\n')}`);
  await startLoad(run);
}

const destroy: Step = {
  name: 'destroy',
  async run(run) {
    await run.bank?.stop();
    run.bank = undefined;
    run.instances = undefined;
    await run.hosts.run(block('cluster destroy'));
    assert.doesNotMatch(await run.hosts.run('for h in 1 2 3 4; do ssh root@10.0.0.$h ss -ltn; done'), /LISTEN/);
  },
};

export const PUBLISH: Step = {
  name: 'publish',
  run: ({ hosts }) =>
    hosts.run(
      ['~/tessera &&', 'mirror clone', 'publish tessera-tikv v8.5.5'].map(block).join('') +
        lines('cluster upgrade').slice(0, 2).join('\n'),
    ),
};

const lifecycle = (seed: number): Step[] => [
  {
    name: 'deploy',
    async run(run) {
      await run.hosts.run(saved('topology.yaml', block('global:')) + block('cluster deploy'));
      await startLoad(run);
      run.instances = 11;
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
  ...operations(seed),
  {
    name: 'TLS',
    interrupts: true,
    async run(run) {
      await run.hosts.run(block('tls db enable'));
      await assert.rejects(fetch(`${PD}/stores`));
      run.instances = 9;
    },
  },
  destroy,
];

const move = (seed: number): Step[] => [
  { name: 'deploy TiKV', run: (run) => deployWithoutSources(run) },
  {
    name: 'replace the stores',
    async run(run) {
      const { hosts, hasTikv } = run;
      const [prepare = '', add = '', migrate = '', display = ''] = lines('migrate prepare');
      await hosts.run(saved('stores.yaml', block(/^tikv_servers:/)) + (hasTikv ? `${prepare}\n` : '') + add);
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
      run.instances = 7;
      assert.match(await (await fetch('http://10.0.0.1:2379/metrics')).text(), /tessera_pd/);
      // As the guide says. TiUP no longer knows these directories, and the next part deploys to the same paths.
      await run.hosts.run(
        'for h in 1 2 3; do ssh root@10.0.0.$h rm -r /var/lib/tidb-deploy/successor /var/lib/tidb-data/pd-2379; done',
      );
    },
  },
  ...operations(seed),
  destroy,
];

const repair = (): Step[] => [
  {
    name: 'deploy with component_sources',
    run: (run) => deployWithoutSources(run, 'component_sources: { tikv: tessera-tikv, pd: tessera-pd }\n'),
  },
  scaleOut,
  {
    name: "install TiKV's PD, and recover",
    interrupts: true,
    async run(run) {
      const { hosts } = run;
      const clusterId = async (): Promise<number> => (await get<{ id: number }>(`${PD}/cluster`)).id;
      const onHosts = (command: string): Promise<string> =>
        hosts.run(`for h in 1 2 3; do ssh root@10.0.0.$h '${command}'; done`);
      const before = await clusterId();
      await assert.rejects(assertTessera(run));
      await hosts.run(`tiup cluster stop db\ntiup cluster upgrade db ${VERSIONS[1]} --offline --ignore-config-check`);

      const [data, deploy] = ['/var/lib/tidb-data/pd-2379', '/var/lib/tidb-deploy/pd-2379'];
      const checksums = (): Promise<string> => onHosts(`find ${data} -type f | sort | xargs cksum`);
      const files = await checksums();
      await onHosts(
        `runuser -u tidb ${deploy}/scripts/run_pd.sh || grep "failed to create snapshot directory" ${deploy}/log/pd.log`,
      );
      assert.equal(await checksums(), files);

      // The directories of earlier releases have no marker.
      await onHosts(`rm ${data}/member/snap; rm -f /var/lib/tidb-deploy/*/bin/${STAND_IN}; systemctl start pd-2379`);
      await until(
        "TiKV's PD serves another cluster",
        WAIT_MS,
        async () => ((await clusterId()) ?? before) !== before,
        1000,
      );
      await hosts.run(block('corrected.yaml') + block('member.tikv'));
      assert.equal(await clusterId(), before);
      await onHosts(`test -f ${data}/member/snap`);
      run.instances = 9;
    },
  },
  upgrade,
  destroy,
];

export const PARTS: Readonly<Record<string, (seed: number) => Step[]>> = { lifecycle, move, repair };

/** Runs a step, and checks that the transfers continue and that none that was acknowledged is lost. */
export async function runStep(step: Step, run: Run): Promise<void> {
  const beganMs = performance.now();
  await step.run(run);
  if (run.instances !== undefined) {
    await assertAllUp(run, run.instances);
    await assertTessera(run);
  }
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
